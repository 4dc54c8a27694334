/* rebuild: makes a metadata directory. */
#include "meta/rescue/rebuild.h"
#include "common/base/cleanup.h"
#include "common/base/crc.h"
#include "common/base/err.h"
#include "common/base/mix.h"
#include "common/base/rand.h"
#include "meta/acceptor/codec.h"
#include "meta/model/entry.h"
#include "meta/model/record.h"
#include "meta/model/schema.h"
#include "meta/names/read.h"
#include "meta/names/store.h"
#include "meta/replica/history_gate.h"
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BATCH_BYTES (1u << 20)
#define INC_FIRST   (1u << 24)
#define INC_SPREAD  (1u << 30)
#define PID_FIRST   256u /* Lower ids are those that users give to the replicas of a new cluster. */

uint16_t meta_rebuild_pid(const uint8_t seen[META_REBUILD_PIDS / 8])
{
    uint32_t pid;

    do {
        vs_rand_system(&pid, sizeof(pid));
        pid = PID_FIRST + pid % (META_REBUILD_PIDS - PID_FIRST);
    } while ((seen[pid / 8] >> pid % 8 & 1) != 0);
    return (uint16_t)pid;
}

/* The ballot is the same in every directory, so that the replicas agree about each register. */
static const struct paxos_ballot rebuild_ballot = { .round = 1, .pid = 1 };

static int rebuild_kv(struct meta_rebuild *b, const char *name, enum kv_kind kind, struct kv **ret)
{
    VS_AUTO_FREE char *path = NULL;

    if (asprintf(&path, "%s/%s", b->part, name) < 0)
        return -ENOMEM;
    return kv_rocks_open(ret, path, true, kind);
}

static void rebuild_remove(const struct meta_rebuild *b)
{
    static const char *const names[] = { "namespace", "acceptor" };
    char history[sizeof(b->part) + sizeof(HISTORY_FILE ".new")];

    for (unsigned i = 0; i < 2; i++) {
        VS_AUTO_FREE char *path = NULL;

        if (asprintf(&path, "%s/%s", b->part, names[i]) >= 0)
            (void)kv_rocks_remove(path);
    }
    snprintf(history, sizeof(history), "%s/" HISTORY_FILE, b->part);
    (void)unlink(history);
    snprintf(history, sizeof(history), "%s/" HISTORY_FILE ".new", b->part);
    (void)unlink(history);
    (void)rmdir(b->part);
}

/* Return an incarnation that no earlier directory of this replica is likely to have had. */
static uint32_t rebuild_incarnation(void)
{
    uint32_t inc;

    vs_rand_system(&inc, sizeof(inc));
    return INC_FIRST + inc % INC_SPREAD;
}

static int rebuild_make_parents(struct meta_rebuild *b)
{
    char path[META_REBUILD_PATH_MAX];

    for (size_t i = 1; b->dir[i] != '\0'; i++) {
        if (b->dir[i] != '/')
            continue;
        snprintf(path, sizeof(path), "%.*s", (int)i, b->dir);
        if (access(path, F_OK) == 0)
            continue;
        if (mkdir(path, 0700) < 0)
            return -errno;
        b->parents_made++;
    }
    return 0;
}

static void rebuild_remove_parents(struct meta_rebuild *b)
{
    char path[META_REBUILD_PATH_MAX], *parent = path;

    memcpy(path, b->dir, sizeof(path));
    for (; b->parents_made > 0; b->parents_made--) {
        parent = dirname(parent);
        (void)rmdir(parent);
    }
}

/* Make the empty directory DIR.part. */
static int rebuild_make_part(struct meta_rebuild *b, const char *dir)
{
    size_t len = strlen(dir);
    int r;

    while (len > 1 && dir[len - 1] == '/')
        len--;
    if (len == 0 || len >= sizeof(b->dir))
        return len == 0 ? -ENOENT : -ENAMETOOLONG;
    snprintf(b->dir, sizeof(b->dir), "%.*s", (int)len, dir);
    snprintf(b->part, sizeof(b->part), "%s.part", b->dir);
    if (rmdir(b->dir) < 0 && errno != ENOENT) /* An empty directory is removed. */
        return errno == ENOTEMPTY ? -EEXIST : -errno;
    rebuild_remove(b); /* This is the directory of an interrupted rebuild. */
    r = rebuild_make_parents(b);
    if (r == 0 && mkdir(b->part, 0700) < 0)
        r = -errno;
    if (r < 0)
        rebuild_remove_parents(b);
    return r;
}

int meta_rebuild_check(const char *dir)
{
    struct meta_rebuild b = { .pid = 0 };
    int r = rebuild_make_part(&b, dir);

    if (r == 0) {
        (void)rmdir(b.part);
        rebuild_remove_parents(&b);
    }
    return r;
}

int meta_rebuild_begin(struct meta_rebuild *b, const char *dir, uint16_t id, uint16_t fresh)
{
    int r;

    *b = (struct meta_rebuild){ .pid = id != 0 ? id : fresh, .is_member = id != 0 };
    b->inc = id != 0 ? rebuild_incarnation() : 0;
    r = rebuild_make_part(b, dir);
    if (r < 0)
        return r;
    r = rebuild_kv(b, "namespace", KV_NAMESPACE, &b->ns);
    if (r == 0)
        r = rebuild_kv(b, "acceptor", KV_ACCEPTOR, &b->acceptor);
    if (r == 0)
        r = kv_batch_new(&b->batch);
    if (r < 0)
        meta_rebuild_close(b);
    return r;
}

static int rebuild_put(struct meta_rebuild *b, const void *key, size_t key_len)
{
    int r = 0;

    kv_batch_put(b->batch, key, key_len, b->record.data, b->record.len);
    b->bytes += key_len + b->record.len;
    if (b->bytes < BATCH_BYTES)
        return 0;
    r = kv_write(b->acceptor, b->batch, false);
    kv_batch_clear(b->batch);
    b->bytes = 0;
    return r;
}

int meta_rebuild_register(struct meta_rebuild *b, const struct vs_id *id, const void *value,
                          size_t len)
{
    struct paxos_reg reg = { .promised = rebuild_ballot,
                             .ballot = rebuild_ballot,
                             .accepted = { .version = 1, .value = value, .value_len = len } };
    uint8_t key[ACCEPTOR_REG_KEY_BYTES];
    int r = acceptor_encode(acceptor_reg_fields, &reg, &b->record);

    if (r < 0)
        return r;
    acceptor_reg_key(id, key);
    b->registers++;
    /* A sum, so that the order of the registers does not matter. */
    b->registers_digest += vs_mix64(vs_crc64(vs_crc64(0, key, sizeof(key)), value, len));
    return rebuild_put(b, key, sizeof(key));
}

static int drop_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    (void)value;
    (void)value_len;
    kv_batch_del(arg, key, key_len);
    return 0;
}

int meta_rebuild_drop(struct kv *ns, const struct ns_key *prefix)
{
    struct kv_batch *batch;
    int r = kv_batch_new(&batch);

    if (r < 0)
        return r;
    r = ns_read_prefix(ns, prefix, drop_item, batch);
    if (r == 0)
        r = kv_write(ns, batch, false);
    kv_batch_free(batch);
    return r;
}

/* ---- finishing the directory ---- */

static int rebuild_brake(struct meta_rebuild *b, const struct ns_state *state, const char *why)
{
    struct ns_key key = ns_key(NS_T_BRAKE);
    struct kv_batch *batch;
    int r = kv_batch_new(&batch);

    if (r < 0)
        return r;
    kv_batch_put(batch, key.b, key.len, why, strlen(why));
    r = kv_write(b->ns, batch, false);
    kv_batch_free(batch);
    if (r == 0)
        r = ns_store_set_base(b->ns, state->slot);
    return r < 0 ? r : kv_flush(b->ns);
}

/* Let the journal continue after the slot that the namespace has. The entry of that slot itself is
 * a no-op. */
static int rebuild_journal(struct meta_rebuild *b, const struct ns_state *state)
{
    struct acceptor_identity id = { .cluster = state->cluster, .pid = b->pid, .inc = b->inc };
    struct acceptor_journal journal = { .promised = rebuild_ballot, .first = state->slot };
    const struct ns_entry nothing = { .kind = NS_E_NOP };
    uint8_t key[ACCEPTOR_SLOT_KEY_BYTES];
    struct vs_buf entry = { 0 };
    int r = ns_entry_encode(&nothing, &entry);
    const struct acceptor_slot slot = { rebuild_ballot, entry.data, entry.len };
    const uint64_t count = 1;

    acceptor_slot_key(state->slot, key);
    if (r == 0)
        r = acceptor_encode(acceptor_slot_fields, &slot, &b->record);
    if (r == 0)
        r = rebuild_put(b, key, sizeof(key));
    if (r == 0)
        r = acceptor_encode(acceptor_journal_fields, &journal, &b->record);
    if (r == 0)
        r = rebuild_put(b, ACCEPTOR_KEY_JOURNAL, ACCEPTOR_KEY_BYTES);
    if (r == 0)
        r = acceptor_encode(acceptor_count_fields, &count, &b->record);
    if (r == 0)
        r = rebuild_put(b, ACCEPTOR_KEY_COUNT, ACCEPTOR_KEY_BYTES);
    if (r == 0)
        r = acceptor_encode(acceptor_identity_fields, &id, &b->record);
    if (r == 0)
        r = rebuild_put(b, ACCEPTOR_KEY_IDENTITY, ACCEPTOR_KEY_BYTES);
    vs_buf_close(&entry);
    if (r == 0)
        r = kv_write(b->acceptor, b->batch, true);
    return r < 0 ? r : kv_flush(b->acceptor);
}

/* Digest what tells two sources apart. The rest of the namespace follows from it, except for the
 * paths of nodes, which may depend on the machine. */
static uint64_t rebuild_origin(const struct meta_rebuild *b, const struct ns_state *state)
{
    const uint64_t facts[] = { state->slot,     state->next_ino, state->next_session,
                               state->next_seq, state->files,    state->logical_bytes,
                               state->run,      b->source };
    uint64_t digest = b->registers_digest;

    for (unsigned i = 0; i < sizeof(facts) / sizeof(facts[0]); i++)
        digest = vs_mix64(digest + facts[i]);
    return digest | 1; /* 0 stands for metadata that was never rebuilt. */
}

static int rebuild_history(struct meta_rebuild *b, const struct ns_state *state)
{
    struct history_id history = { .count = 1, .directories = { { .pid = b->pid } } };

    history.origin = rebuild_origin(b, state);
    vs_rand_system(&history.directories[0].id, sizeof(history.directories[0].id));
    return history_file_save(b->part, &history);
}

static int sync_path(const char *path)
{
    VS_AUTO_FD int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    return fd < 0 || fsync(fd) < 0 ? -errno : 0;
}

static int rebuild_name(struct meta_rebuild *b)
{
    VS_AUTO_FREE char *parent = NULL;
    int r = sync_path(b->part);

    if (r < 0)
        return r;
    if (rename(b->part, b->dir) < 0)
        return -errno;
    if (asprintf(&parent, "%s/..", b->dir) < 0)
        return -ENOMEM;
    return sync_path(parent);
}

int meta_rebuild_end(struct meta_rebuild *b, const char *why)
{
    struct ns_key key = ns_key(NS_T_STATE);
    struct ns_state state;
    int r = ns_read_record(b->ns, &key, NULL, &state);

    if (r == 0)
        r = rebuild_brake(b, &state, why);
    if (r == 0)
        r = rebuild_journal(b, &state);
    if (r == 0 && b->is_member)
        r = rebuild_history(b, &state);
    if (r < 0)
        return r;
    kv_close(b->ns);
    kv_close(b->acceptor);
    b->ns = b->acceptor = NULL;
    r = rebuild_name(b);
    if (r == 0)
        b->part[0] = '\0';
    return r;
}

void meta_rebuild_close(struct meta_rebuild *b)
{
    kv_close(b->ns);
    kv_close(b->acceptor);
    kv_batch_free(b->batch);
    vs_buf_close(&b->record);
    if (b->part[0] != '\0') {
        rebuild_remove(b);
        rebuild_remove_parents(b);
    }
    *b = (struct meta_rebuild){ .pid = 0 };
}
