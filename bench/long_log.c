/* long_log: writes what meta/names/trash_log.c would. */
#include "bench/long_log.h"
#include "bench/bench.h"
#include "bench/meta_load.h"
#include "common/base/err.h"
#include "meta/model/record.h"
#include "meta/model/trash.h"
#include "meta/names/read.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define CAMERAS     8
#define DAYS        5
#define BATCH_CLIPS 4096

struct log {
    struct kv_batch *batch;
    struct vs_buf value;
    struct ns_state state;
    struct trash_state trash;
    uint64_t dirs[CAMERAS], daily_clips;
    int64_t start_s;
};

static void check(int r)
{
    if (r < 0)
        bench_die("the namespace: %s", vs_err_text(r));
}

static void put(struct log *l, struct ns_key key, const void *record)
{
    l->value.len = 0;
    check(ns_record_encode(key.b[0], record, &l->value));
    kv_batch_put(l->batch, key.b, key.len, l->value.data, l->value.len);
}

static struct ns_time time_of(const struct log *l, uint64_t clip)
{
    return (struct ns_time){ .s = l->start_s + (int64_t)(clip * TRASH_DAY_S / l->daily_clips) };
}

static void clip_log(struct log *l, enum trash_kind kind, uint64_t clip, struct ns_time now)
{
    char path[64];
    const int len = snprintf(path, sizeof(path), "camera%u/clip-%08llu.ts",
                             (unsigned)(clip % CAMERAS), (unsigned long long)(clip / CAMERAS));
    const char *name = strchr(path, '/') + 1;
    const struct trash_record t = {
        .seq = l->trash.next_seq++,
        .time = now,
        .kind = (uint8_t)kind,
        .flags = kind == TRASH_REMOVED ? TRASH_F_KEPT : 0,
        .ino = l->state.next_ino + clip,
        .mode = S_IFREG | 0644,
        .mtime = time_of(l, clip),
        .place = { l->dirs[clip % CAMERAS], name, path, strlen(name), (size_t)len, now },
    };
    const struct ns_inode inode = {
        .attr = { .ino = t.ino, .generation = 1, .mode = t.mode, .mtime = t.mtime, .version = 1 }
    };

    put(l, ns_key_u64(NS_T_TRASH_LOG, t.seq), &t);
    trash_count(&l->trash, &t, 1);
    if (kind != TRASH_REMOVED)
        return;
    put(l, ns_key_u64(NS_T_INODE, t.ino), &inode);
    put(l, ns_key_u64(NS_T_TRASH_INODE, t.ino), &(struct trash_inode){ .removed_seq = t.seq });
}

void long_log_write(struct meta_client *meta, const char *data, uint64_t records)
{
    const struct ns_key state = ns_key(NS_T_STATE), trash = ns_key(NS_T_TRASH);
    struct log l = { .daily_clips = (records / 2 / DAYS / CAMERAS + 1) * CAMERAS };
    char text[4096];
    struct kv *kv;

    for (unsigned n = 0; n < CAMERAS; n++) {
        snprintf(text, sizeof(text), "camera%u", n);
        l.dirs[n] = meta_load_mkdir(meta, text);
    }
    meta_client_stop(meta);
    l.start_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S + 1;
    snprintf(text, sizeof(text), "%s/meta/namespace", data);
    check(kv_rocks_open(&kv, text, false, KV_NAMESPACE));
    check(kv_batch_new(&l.batch));
    check(ns_read_record(kv, &state, NULL, &l.state));
    check(ns_read_record(kv, &trash, NULL, &l.trash));
    for (uint64_t clip = 0; clip < (DAYS + 1) * l.daily_clips; clip++) {
        if (clip < DAYS * l.daily_clips)
            clip_log(&l, TRASH_ADDED, clip, time_of(&l, clip));
        if (clip >= l.daily_clips)
            clip_log(&l, TRASH_REMOVED, clip - l.daily_clips, time_of(&l, clip));
        if (clip % BATCH_CLIPS == 0) {
            check(kv_write(kv, l.batch, false));
            kv_batch_clear(l.batch);
        }
    }
    l.state.next_ino += DAYS * l.daily_clips;
    put(&l, state, &l.state);
    put(&l, trash, &l.trash);
    check(kv_write(kv, l.batch, false));
    check(kv_flush(kv));
    kv_batch_free(l.batch);
    vs_buf_close(&l.value);
    kv_close(kv);
}
