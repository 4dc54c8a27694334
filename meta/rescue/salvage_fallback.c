/* Reads the namespace of a backup or an old metadata directory, for nodes without a complete
 * snapshot. Neither source is changed.
 *
 * Happy path: both are read once to check them, and the newer one again to fill the namespace.
 * Failure: a source that is damaged, or of another library, is reported and not used. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "meta/kv/dump_kv.h"
#include "meta/names/read.h"
#include "meta/rescue/salvage_impl.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define READ_BYTES (1u << 20)

struct fallback_reading {
    struct salvage *s;
    struct salvage_fallback found;
    struct dump_kv_in out; /* `out.kv` is NULL if the source is only checked */
    uint64_t pairs;
};

static const char *source_path(const struct salvage *s, enum salvage_base source)
{
    if (source == SALVAGE_BASE_PRESENT)
        return s->config->present;
    return source == SALVAGE_BASE_BACKUP ? s->config->base_backup : s->config->base_meta;
}

static int64_t time_ns(struct ns_time t)
{
    const int64_t limit = INT64_MAX / VS_NS_PER_S - 1;

    return t.s < 0 || t.s > limit ? 0 : t.s * VS_NS_PER_S + t.ns;
}

static int pair_note(struct salvage_fallback *found, const uint8_t *key, size_t key_len,
                     const uint8_t *value, size_t value_len)
{
    const struct ns_key slots =
        ns_key_named(NS_T_XATTR, NS_INO_ROOT, NS_KEYS_XATTR, strlen(NS_KEYS_XATTR));
    const struct ns_key fence = fence_state_key();
    struct ns_inode i;

    if (key_len == fence.len && memcmp(key, fence.b, key_len) == 0)
        return fence_state_decode(value, value_len, &found->fence);
    if (key_len == 1 && key[0] == NS_T_STATE)
        return ns_record_decode(NS_T_STATE, value, value_len, &found->state);
    if (key_len == slots.len && memcmp(key, slots.b, key_len) == 0)
        return vs_buf_append(&found->keys, value, value_len, KEY_SLOTS_TEXT_MAX);
    if (key_len > 0 && key[0] == NS_T_INODE &&
        ns_record_decode(NS_T_INODE, value, value_len, &i) == 0 &&
        time_ns(i.attr.ctime) > found->made_ns)
        found->made_ns = time_ns(i.attr.ctime);
    return 0;
}

static int namespace_pair(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                          size_t value_len)
{
    struct fallback_reading *f = arg;

    salvage_progress(f->s, "reading the old metadata", f->pairs++, 0);
    if (f->out.kv != NULL)
        return dump_kv_in_pair(&f->out, key, key_len, value, value_len);
    return pair_note(&f->found, key, key_len, value, value_len);
}

static int backup_pair(void *arg, uint8_t section, const uint8_t *key, size_t key_len,
                       const uint8_t *value, size_t value_len)
{
    return section == DUMP_NAMESPACE ? namespace_pair(arg, key, key_len, value, value_len) : 0;
}

static int backup_read(struct fallback_reading *f, const char *path)
{
    VS_AUTO_FREE uint8_t *bytes = malloc(READ_BYTES);
    VS_AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct dump_in in;
    ssize_t n;
    int r;

    if (fd < 0)
        return -errno;
    r = bytes != NULL ? dump_in_init(&in) : -ENOMEM;
    if (r < 0)
        return r;
    while (r == 0 && (n = read(fd, bytes, READ_BYTES)) != 0)
        r = n < 0 ? -errno : dump_in_feed(&in, bytes, (size_t)n, backup_pair, f);
    if (r == 0)
        r = dump_in_done(&in);
    if (r == 0 && in.head.kind != DUMP_BACKUP)
        r = -VS_ECORRUPT;
    f->found.made_ns = in.head.made_ns;
    dump_in_close(&in);
    return r;
}

static int directory_read(struct fallback_reading *f, const char *dir)
{
    char path[META_REBUILD_PATH_MAX + 16];
    struct kv *kv;
    int r;

    snprintf(path, sizeof(path), "%s/namespace", dir);
    r = kv_rocks_open_read_only(&kv, path, KV_NAMESPACE);
    if (r < 0)
        return r;
    r = kv_scan(kv, "", 0, NULL, 0, namespace_pair, f);
    kv_close(kv);
    return r;
}

static int source_read(struct fallback_reading *f, enum salvage_base source)
{
    const char *path = source_path(f->s, source);

    return source == SALVAGE_BASE_META ? directory_read(f, path) : backup_read(f, path);
}

/* Slots are comparable only within a history, whose sessions are above those of earlier ones. */
static bool is_state_newer(const struct ns_state *a, const struct ns_state *b)
{
    if (a->next_session != b->next_session)
        return a->next_session > b->next_session;
    return a->slot > b->slot;
}

static int source_consider(struct salvage *s, enum salvage_base source)
{
    struct fallback_reading f = { .s = s, .found = { .source = source } };
    const char *path = source_path(s, source);
    const int r = path != NULL ? source_read(&f, source) : 0;

    if (r < 0) {
        salvage_say(s, SALVAGE_INFO, "%s: %s; it is not used", path, vs_err_text(r));
    } else if (path != NULL && vs_id_cmp(&f.found.state.cluster, &s->cluster) != 0) {
        salvage_say(s, SALVAGE_INFO, "%s: not of this library; it is not used", path);
    } else if (path != NULL && is_state_newer(&f.found.state, &s->fallback.state)) {
        vs_buf_close(&s->fallback.keys);
        s->fallback = f.found;
        return 0;
    }
    vs_buf_close(&f.found.keys);
    return r == -ENOMEM ? r : 0;
}

int salvage_fallback_choose(struct salvage *s)
{
    int r;

    if (s->has_chosen_fallback)
        return 0;
    s->has_chosen_fallback = true;
    if (s->config->present != NULL)
        return source_consider(s, SALVAGE_BASE_PRESENT);
    r = source_consider(s, SALVAGE_BASE_BACKUP);
    return r < 0 ? r : source_consider(s, SALVAGE_BASE_META);
}

/* Metadata that the fence has rejected would refuse the newer files. */
static int rejection_clear(struct salvage *s)
{
    const struct ns_key key = fence_state_key();
    struct fence_state fence;
    const int r = ns_read_fence_record(s->rebuild.ns, &fence);

    if (r < 0 || fence.mode != FENCE_REJECTED)
        return r;
    s->fallback.was_rejected = true;
    return meta_rebuild_drop(s->rebuild.ns, &key);
}

static int source_load(struct salvage *s)
{
    struct fallback_reading f = { .s = s };
    int r = dump_kv_in_begin(&f.out, s->rebuild.ns);

    if (r == 0)
        r = source_read(&f, s->fallback.source);
    if (r == 0)
        r = dump_kv_in_end(&f.out);
    dump_kv_in_close(&f.out);
    if (r == 0)
        r = rejection_clear(s);
    if (r < 0)
        return r;
    s->result->base = s->fallback.source;
    s->result->has_copy = true;
    s->result->copy_slot = s->fallback.state.slot;
    s->result->copy_ns = s->fallback.made_ns;
    s->history.block = salvage_block(s->fallback.state.next_session);
    return 0;
}

int salvage_present_load(struct salvage *s)
{
    int r = salvage_fallback_choose(s);

    if (r < 0)
        return r;
    if (s->fallback.source != SALVAGE_BASE_PRESENT)
        return salvage_fail(s, -VS_ECORRUPT,
                            "the present metadata cannot be read; nothing was changed");
    s->fallback.fence.next_seq = s->fallback.state.next_seq;
    if (fence_is_deferred(&s->fallback.fence))
        return 0;
    r = source_load(s);
    return r < 0 ? r : 1;
}

int salvage_fallback_load(struct salvage *s)
{
    int r = salvage_fallback_choose(s);

    if (r < 0 || s->fallback.source == SALVAGE_BASE_NONE)
        return r;
    r = source_load(s);
    if (r < 0)
        return r;
    s->fallback.is_loaded = true;
    salvage_say(s, SALVAGE_INFO, "these nodes have no complete metadata snapshot, so %s is used",
                source_path(s, s->fallback.source));
    return 1;
}

/* Say whether the nodes have anything that was written after `state`. */
static bool has_later_writes(const struct salvage *s, const struct ns_state *state)
{
    for (unsigned i = 0; i < s->store_count; i++)
        for (uint64_t k = 0; k < s->stores[i].scan.count; k++) {
            const struct sb_scan_frag *f = &s->stores[i].scan.frags[k];

            /* A session of the log is opened after the entries of its first record. */
            if (f->header != NULL && f->header->session >= state->next_session &&
                f->header->session != s->log_session)
                return true;
        }
    return false;
}

void salvage_fallback_report(struct salvage *s)
{
    const enum salvage_base base = s->result->base;

    if (!s->fallback.is_loaded || s->is_temporary)
        return;
    /* The rejection has used slots of the journal, so the log's entries in those were skipped. */
    if (s->fallback.was_rejected || has_later_writes(s, &s->base))
        salvage_say(s, SALVAGE_LOST,
                    "%s is older than these nodes: small files, folders, renames and removals "
                    "since then may be missing; give all available nodes",
                    source_path(s, base));
}
