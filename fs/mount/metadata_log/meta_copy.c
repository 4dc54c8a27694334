/* meta_copy: makes copies of the metadata on the stores. */
#include "fs/mount/metadata_log/meta_copy.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/min_timeout.h"
#include "common/os/worker.h"
#include "fs/mount/inode/handover.h"
#include "fs/mount/metadata_log/meta_copy_check.h"
#include "fs/mount/metadata_log/meta_tail.h"
#include "fs/mount/read/content.h"
#include "ingest/put/wait.h"
#include "meta/client/root_attr.h"
#include "meta/fence/id_fence.h"
#include "meta/inventory/store_domains.h"
#include "meta/rescue/backup.h"
#include "meta/tiering/redundancy_config.h"
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define COPY_NAME        "metadata"
#define COPY_POLL_NS     VS_NS_PER_S
#define RETRY_FREE_BYTES (1u << 20)

#define AWAIT_PAUSE_US_MIN 1000
#define AWAIT_PAUSE_US_MAX 100000

struct meta_copy {
    struct vsfs *fs;
    struct vs_worker turn;
    struct meta_tail *tail;
    _Atomic unsigned failures;      /* number since the newest copy; only the first one is logged */
    _Atomic bool has_await_expired; /* the last call of meta_copy_await() has waited in vain */
    _Atomic bool is_copying;
    _Atomic bool has_copied; /* since the start */
    _Atomic bool is_hurried; /* meta_copy_compact() waits */
    _Atomic uint64_t bytes;  /* size of the newest copy */
    /* Only the periodic run uses the fields from here on. */
    int64_t next_ns;           /* monotonic time before which no copy is made */
    uint64_t slot;             /* last slot of the journal that it has */
    unsigned up_count;         /* number of stores that were up at the last failure */
    unsigned usable;           /* number of failure domains that accepted data then */
    struct node_set draining;  /* entries that have been draining since before the newest copy */
    uint64_t retry_free_bytes; /* after -ENOSPC: free space at which to retry at once; else 0 */
    int64_t check_ns;          /* monotonic time of the next copy_check() */
    uint64_t lost;             /* lost chunks of the library, at the last check */
    uint64_t lost_before;      /* how many of them were lost before the newest copy */
    bool was_for_loss;         /* the newest copy was made because of lost chunks */
    bool is_place_checked, is_misplaced;
    bool was_behind; /* the previous mount has stopped with changes that the nodes lack */
};

/* A copy that is being made. */
struct copying {
    struct vsfs *fs;
    struct upload_session *session;
    struct upload *upload;
    struct content *base; /* content of the previous copy; NULL when there is none */
    struct mf_chunk *old;
    size_t old_count;
    struct upload_flush flush;
    struct manifest_write manifest;
    struct vs_buf keys; /* text of the key slots; empty if the store is not encrypted */
    struct vs_id *released;
    size_t released_count;
};

/* ---- uploading the bytes of a copy ---- */

static int copy_append(void *arg, const void *bytes, size_t len)
{
    struct copying *c = arg;

    return upload_append_wait(c->upload, bytes, len, NULL);
}

static int copy_upload(struct copying *c, struct meta_backup_result *ret)
{
    struct upload_config config = { .ino = NS_INO_COPY,
                                    .name = COPY_NAME,
                                    .name_len = strlen(COPY_NAME) };
    int r = upload_session_new(&c->session, c->fs->uploads);

    config.session = c->session;
    if (r == 0)
        upload_session_set_metadata(c->session);
    if (r == 0)
        r = upload_new(&c->upload, c->fs->uploads, &config);
    if (r == 0)
        r = meta_backup(c->fs->meta, true, vs_real_ns(c->fs->clock), copy_append, c, ret);
    return r < 0 ? r : upload_flush_wait(c->upload, &c->flush);
}

/* ---- the manifest of a copy ---- */

static int copy_describe(struct copying *c, uint64_t base_version)
{
    struct file_about about = { .ino = NS_INO_COPY,
                                .name = COPY_NAME,
                                .name_len = strlen(COPY_NAME),
                                .base_version = base_version,
                                .mode = S_IFREG | 0400,
                                .mtime = vsfs_now(c->fs) };
    int r = c->fs->key != NULL ? root_attr_read(c->fs->meta, NS_KEYS_XATTR, &c->keys) : 0;

    if (r < 0)
        return r;
    c->manifest = (struct manifest_write){ .session = c->session,
                                           .chunks = c->flush.chunks,
                                           .chunk_count = c->flush.chunk_count,
                                           .sha = c->flush.sha_known ? c->flush.sha256 : NULL,
                                           .about = &about,
                                           .keys = c->keys };
    return manifest_write_wait(c->fs->uploads, &c->manifest);
}

/* ---- replacing the previous copy ---- */

static int copy_load_old(struct copying *c)
{
    int r = content_load_wait(c->fs->meta, NS_INO_COPY, &c->base, NULL);

    if (r == -ENOENT)
        return 0;
    return r < 0 ? r : content_chunks_wait(c->base, &c->old, &c->old_count);
}

static int copy_release(struct copying *c)
{
    uint32_t segments = c->base != NULL ? c->base->head.segment_count : 0;
    VS_AUTO_FREE struct vs_id *given_up = NULL;
    size_t count = 0;
    int r = upload_session_given_up(c->session, &given_up, &count);

    if (r < 0)
        return r;
    c->released = calloc(c->old_count + segments + count + 1, sizeof(*c->released));
    if (c->released == NULL)
        return -ENOMEM;
    for (size_t i = 0; i < c->old_count; i++)
        c->released[c->released_count++] = c->old[i].id;
    for (uint32_t i = 0; i < segments; i++)
        c->released[c->released_count++] = c->base->head.segments[i].id;
    for (size_t i = 0; i < count; i++)
        c->released[c->released_count++] = given_up[i];
    return c->released_count > NS_RELEASED_MAX ? -EFBIG : 0;
}

static int copy_swap(struct copying *c, uint64_t base_version)
{
    struct ns_entry e = { .kind = NS_E_SWAP, .ino = NS_INO_COPY, .base_version = base_version };
    int r = copy_release(c);

    if (r < 0)
        return r;
    e.content = (struct ns_new_content){ .kind = NS_CONTENT_CHUNKS,
                                         .bytes = c->manifest.encoded.data,
                                         .bytes_len = c->manifest.encoded.len,
                                         .size = c->manifest.head.size,
                                         .data_bytes = c->manifest.head.size,
                                         .stored_bytes = c->flush.stored_bytes,
                                         .session = upload_session_number(c->session),
                                         .flushed = true,
                                         .released = c->released,
                                         .released_count = c->released_count };
    r = meta_change(c->fs->meta, c->fs->clock, &e, NULL);
    if (r == 0)
        upload_session_committed(c->session);
    return r;
}

/* Make a copy that includes the slot `slot` of the journal. -EAGAIN: the replica that was asked has
 * not applied that slot, or the log needs a new session. `tail` may be NULL. */
static int copy_make(struct vsfs *fs, struct meta_tail *tail, uint64_t slot,
                     struct meta_backup_result *ret)
{
    struct copying c = { .fs = fs };
    uint64_t version;
    int r = copy_load_old(&c);

    version = c.base != NULL ? c.base->version : 0;
    if (r == 0)
        r = copy_upload(&c, ret);
    if (r == 0 && ret->slot < slot)
        r = -EAGAIN;
    if (r == 0 && tail != NULL)
        r = meta_tail_check_block(tail, upload_session_number(c.session));
    if (r == 0)
        r = copy_describe(&c, version);
    if (r == 0)
        r = copy_swap(&c, version);
    mf_head_close(&c.manifest.head);
    vs_buf_close(&c.manifest.encoded);
    vs_buf_close(&c.keys);
    free(c.manifest.dropped);
    upload_free(c.upload);
    upload_session_free(c.session);
    content_put(c.base);
    free(c.old);
    free(c.released);
    if (fs->collect != NULL) /* Failed attempts must not pile up on the nodes either. */
        collect_wake(fs->collect);
    return r;
}

/* ---- when a copy is due ---- */

/* Make a copy, and begin a new tail after it. `tail` is NULL if the mount stops, because then
 * nothing changes any more. */
static int copy_with_tail(struct vsfs *fs, struct meta_tail *tail, struct meta_backup_result *ret)
{
    uint64_t slot = 0;
    int r = tail != NULL ? meta_tail_begin_session(tail, &slot) : 0;

    if (r == 0)
        r = copy_make(fs, tail, slot, ret);
    if (fs->collect != NULL && (tail == NULL || !meta_tail_state(tail).is_complete))
        collect_set_need(fs->collect, COLLECT_FOR_LOG, r == -ENOSPC);
    if (r < 0)
        return r;
    if (fs->collect != NULL)
        collect_set_logged(fs->collect, ret->slot);
    if (tail != NULL)
        meta_tail_copied(tail, ret->slot);
    else
        meta_tail_drop(fs);
    return 0;
}

static int64_t retry_ns(const struct meta_copy *m)
{
    int64_t s = META_COPY_RETRY_S;

    for (unsigned n = 1; n < m->failures && s < META_COPY_RETRY_S_MAX; n++)
        s *= 2;
    s = s < META_COPY_RETRY_S_MAX ? s : META_COPY_RETRY_S_MAX;
    return (s + (int64_t)(m->bytes / META_COPY_BYTES_S)) * VS_NS_PER_S;
}

static struct node_set draining_now(const struct store_set *stores)
{
    struct node_set draining = { 0 };

    for (unsigned i = 0; i < stores->count; i++)
        if (atomic_load(&stores->entries[i].takes) == STORE_TAKES_NOTHING)
            node_set_add(&draining, i);
    return draining;
}

/* Say whether a new drain might never finish without a new tail. Fragments of an interrupted write
 * to the tail are neither moved nor removed while its session is open. And if the library shrinks
 * to fewer nodes than the tail has fragments, repair converts only files to the narrower scheme. */
static bool tail_blocks_drain(struct meta_copy *m)
{
    const struct node_set draining = draining_now(&m->fs->stores);
    struct vs_redundancy usual, configured;
    struct store_domains domains;
    bool has_new = false, has_fragments = false;

    for (unsigned i = 0; i < m->fs->stores.count; i++) {
        struct store_health health;

        if (!node_set_has(&draining, i)) {
            node_set_remove(&m->draining, i);
        } else if (!node_set_has(&m->draining, i)) {
            store_set_health(&m->fs->stores, i, &health);
            has_new = true;
            has_fragments = has_fragments || health.fragments > 0;
        }
    }
    if (!has_new)
        return false;
    domains = store_domains(&m->fs->stores);
    usual = redundancy_usual(&domains.known);
    if (domains.usable >= (unsigned)usual.k + usual.m)
        return has_fragments;
    configured = redundancy_of_new_files(m->fs->meta, &domains.known);
    return configured.kind != VS_RED_NONE &&
           (unsigned)configured.k + configured.m <= domains.usable;
}

static uint64_t free_bytes(struct store_set *stores)
{
    uint64_t sum = 0;

    for (unsigned i = 0; i < stores->count; i++) {
        struct store_health health;

        store_set_health(stores, i, &health);
        if (health.place != VS_PLACE_BUCKET)
            sum += health.free_bytes;
    }
    return sum;
}

static void copy_now(struct meta_copy *m)
{
    const struct node_set draining = draining_now(&m->fs->stores);
    struct meta_backup_result made = { 0 };
    int r = copy_with_tail(m->fs, m->tail, &made);
    int64_t now_ns = vs_now_ns(&vs_clock_system);

    /* -ESTALE: another mount has just made a copy; -EAGAIN: see copy_make(). */
    if (r == -ESTALE || r == -EAGAIN) {
        m->next_ns = now_ns + VS_NS_PER_S;
        return;
    }
    if (r < 0) {
        if (m->failures++ == 0)
            vs_warn("metadata snapshot on the nodes: %s -> retrying", vs_err_text(r));
        m->up_count = store_set_up_count(&m->fs->stores);
        m->usable = store_domains(&m->fs->stores).usable;
        m->next_ns = now_ns + retry_ns(m);
        m->retry_free_bytes = 0;
        if (r == -ENOSPC) /* The fragments of this attempt will be freed, which does not count. */
            m->retry_free_bytes = free_bytes(&m->fs->stores) + RETRY_FREE_BYTES + 2 * made.bytes;
        return;
    }
    m->failures = 0;
    m->has_copied = true;
    m->draining = draining;
    m->was_for_loss = m->lost > m->lost_before;
    m->lost_before = m->lost;
    m->is_place_checked = true;
    m->is_misplaced = false;
    m->bytes = made.bytes;
    m->slot = made.slot;
    m->next_ns = now_ns + (int64_t)(made.bytes / META_COPY_BYTES_S) * VS_NS_PER_S;
}

/* Return the size of the newest copy, which an earlier mount may have made; 0 if it is unknown. */
static uint64_t copy_bytes(struct meta_copy *m)
{
    struct meta_req r = { .op = META_GETATTR, .ino = NS_INO_COPY };

    if (m->bytes == 0 && meta_call(m->fs->meta, &r) == 0)
        m->bytes = r.attr.size;
    return m->bytes;
}

/* Every snapshot, also the one at the unmount, needs this permission. The first snapshot of
 * rebuilt metadata locks out all earlier metadata, so it waits for a change by a user. */
static bool copy_is_allowed(const struct meta_copy *m, const struct meta_tail_state *t)
{
    return t->is_ours && id_fence_is_open(m->fs->fence);
}

/* Look for damage. What cannot be determined now is left to the next check. */
static void copy_check(struct meta_copy *m)
{
    m->check_ns = vs_now_ns(&vs_clock_system) + META_COPY_CHECK_S * VS_NS_PER_S;
    if (meta_copy_count_lost(m->fs, &m->lost) == 0 && m->lost < m->lost_before)
        m->lost_before = m->lost;
    if (!m->is_place_checked) {
        const int r = meta_copy_is_misplaced(m->fs);

        m->is_place_checked = r >= 0;
        m->is_misplaced = r > 0;
    }
}

/* Any chunk that was lost since the newest snapshot may be one of it or of its log. */
static bool copy_may_be_damaged(struct meta_copy *m)
{
    return m->lost > m->lost_before && store_set_up_count(&m->fs->stores) > 0;
}

/* The old keys must not open the nodes any more. */
static bool copy_has_old_keys(const struct meta_copy *m, const struct meta_tail_state *t)
{
    return t->keys_slot > m->slot;
}

static bool log_is_long(struct meta_copy *m, const struct meta_tail_state *t)
{
    return t->is_complete && t->stored > META_COPY_TAIL_BYTES && t->stored > 2 * copy_bytes(m);
}

/* A mount that lasts for seconds cannot wait for a count to say whether its log has lost a record.
 */
static bool needs_compacting(struct meta_copy *m, const struct meta_tail_state *t)
{
    return log_is_long(m, t) || (!m->has_copied && meta_copy_may_lack_fragments(m->fs));
}

/* Say whether the pause after the last attempt ends early. */
static bool copy_is_urgent(struct meta_copy *m, const struct meta_tail_state *t)
{
    struct store_set *stores = &m->fs->stores;

    /* A scrub that finds one lost chunk after another must not lift the limit of the rate. */
    if (m->failures == 0)
        return copy_has_old_keys(m, t) || (copy_may_be_damaged(m) && !m->was_for_loss);
    if (m->retry_free_bytes != 0 && free_bytes(stores) >= m->retry_free_bytes)
        return true;
    return store_set_up_count(stores) > m->up_count || store_domains(stores).usable > m->usable;
}

static bool copy_is_due(struct meta_copy *m, const struct meta_tail_state *t)
{
    const int64_t now_ns = vs_now_ns(&vs_clock_system);

    if (m->is_hurried && m->failures == 0 && needs_compacting(m, t))
        return true;
    if (now_ns < m->next_ns && !copy_is_urgent(m, t))
        return false;
    if (copy_has_old_keys(m, t) || copy_may_be_damaged(m))
        return true;
    if (m->is_misplaced || tail_blocks_drain(m))
        return true;
    if (!t->is_complete)
        return t->is_missed || now_ns - t->since_ns >= META_COPY_REST_S * VS_NS_PER_S;
    return t->lacks_effects || log_is_long(m, t);
}

static void copy_turn(struct vs_worker *p)
{
    struct meta_copy *m = vs_container_of(p, struct meta_copy, turn);
    const struct meta_tail_state t = meta_tail_state(m->tail);

    if (!copy_is_allowed(m, &t))
        return;
    if (vs_now_ns(&vs_clock_system) >= m->check_ns)
        copy_check(m);
    if (!copy_is_due(m, &t))
        return;
    m->is_copying = true;
    copy_now(m);
    m->is_copying = m->is_hurried = false;
}

bool meta_copy_compact(struct meta_copy *m, int64_t timeout_ns)
{
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + timeout_ns;

    for (;;) {
        const struct meta_tail_state t = meta_tail_state(m->tail);
        const bool is_due = m->failures == 0 && copy_is_allowed(m, &t) && needs_compacting(m, &t);

        if (!is_due && !m->is_copying)
            return true;
        if (vs_now_ns(&vs_clock_system) >= until_ns)
            return false;
        if (is_due && !atomic_exchange(&m->is_hurried, true))
            vs_worker_wake(&m->turn, 0);
        usleep(AWAIT_PAUSE_US_MAX);
    }
}

/* ---- start and stop ---- */

/* Create or remove the file from which `vstackfs umount` learns that the nodes are behind. Returns
 * whether that succeeded. */
static bool behind_file_set(const struct vsfs *fs, bool is_behind)
{
    VS_AUTO_FD int dir_fd = -1;
    VS_AUTO_FD int fd = -1;

    if (fs->data_pinned != NULL)
        dir_fd = open(fs->data_pinned, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (dir_fd < 0)
        return false;
    if (!is_behind)
        return unlinkat(dir_fd, META_COPY_BEHIND_FILE, 0) == 0;
    fd = openat(dir_fd, META_COPY_BEHIND_FILE, O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    return fd >= 0;
}

int meta_copy_start(struct meta_copy **ret, struct vsfs *fs)
{
    struct meta_copy *m = calloc(1, sizeof(*m));
    int r = m != NULL ? meta_tail_start(&m->tail, fs) : -ENOMEM;

    if (r < 0) {
        free(m);
        return r;
    }
    m->was_behind = behind_file_set(fs, false);
    m->fs = fs;
    *ret = m;
    vs_worker_start(&m->turn, "vs-snapshot", COPY_POLL_NS, COPY_POLL_NS, copy_turn);
    return 0;
}

/* A backup has one copy of the snapshot's segment, which has the keys. Each of its runs ends here.
 */
static bool copy_lacks_segment(struct meta_copy *m)
{
    return m->fs->opt.is_backup && meta_copy_check_segments(m->fs, NS_INO_COPY) == -VS_ECORRUPT;
}

/* Write a last snapshot if the log is not enough. Returns whether the nodes have every change. */
static bool copy_at_stop(struct meta_copy *m, const struct meta_tail_state *t)
{
    struct store_set *stores = &m->fs->stores;
    const bool lacks_change = (!t->is_complete && t->is_missed) || copy_has_old_keys(m, t);
    const bool may_succeed = m->failures == 0 || store_set_up_count(stores) == stores->count;
    struct meta_backup_result made;

    if (may_succeed &&
        (lacks_change || t->lacks_effects || copy_may_be_damaged(m) || copy_lacks_segment(m)) &&
        copy_with_tail(m->fs, NULL, &made) == 0)
        return true;
    return !lacks_change && t->needed_ns == 0;
}

void meta_copy_stop(struct meta_copy *m)
{
    struct meta_tail_state t;

    if (m == NULL)
        return;
    vs_worker_stop(&m->turn);
    t = meta_tail_stop(m->tail);
    t.is_missed |= handover_is_takeover(); /* The previous worker exited without this step. */
    t.is_missed |= m->was_behind;
    if (copy_is_allowed(m, &t) && !copy_at_stop(m, &t)) {
        vs_warn("metadata log on the nodes: the latest changes are missing -> they are only in the "
                "metadata until the next mount");
        (void)behind_file_set(m->fs, true);
    }
    free(m);
}

int64_t meta_copy_lag_ms(struct meta_copy *m)
{
    if (id_fence_status(m->fs->fence) == ID_FENCE_DEFERRED) /* No user has changed anything. */
        return 0;
    return meta_tail_lag_ms(m->tail);
}

static bool is_failing(const struct meta_copy *m, const struct meta_tail_state *t)
{
    return t->is_ours && (t->is_complete ? t->has_failed : m->failures > 0);
}

int meta_copy_await(struct meta_copy *m)
{
    /* A directory of many files must not take the whole time for each. */
    const int64_t wait_ns =
        m->has_await_expired ? 0 : vs_timeout_ns(META_COPY_AWAIT_S * VS_NS_PER_S);
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + wait_ns;
    struct meta_req stats = { .op = META_STATS };
    unsigned pause_us = AWAIT_PAUSE_US_MIN;

    if (id_fence_status(m->fs->fence) == ID_FENCE_DEFERRED) /* No user has changed anything. */
        return 0;
    if (meta_call(m->fs->meta, &stats) < 0)
        return stats.status;
    while (!meta_tail_has_slot(m->tail, stats.stats.applied_slot)) {
        const struct meta_tail_state t = meta_tail_state(m->tail);

        if (is_failing(m, &t) || !id_fence_is_open(m->fs->fence))
            return -ETIMEDOUT;
        if (vs_now_ns(&vs_clock_system) >= until_ns) {
            m->has_await_expired = true;
            return -ETIMEDOUT;
        }
        usleep(pause_us);
        if (pause_us < AWAIT_PAUSE_US_MAX)
            pause_us += pause_us / 2;
    }
    m->has_await_expired = false;
    return 0;
}

int64_t meta_copy_stalled_s(struct meta_copy *m)
{
    const struct meta_tail_state t = meta_tail_state(m->tail);
    const int64_t since_ns = t.is_complete ? t.needed_ns : t.since_ns;
    const bool lacks_change = t.is_complete ? t.needed_ns != 0 : t.is_missed || m->was_behind;
    const int64_t seconds = (vs_now_ns(&vs_clock_system) - since_ns) / VS_NS_PER_S;

    return lacks_change && is_failing(m, &t) && seconds >= META_COPY_STALL_S ? seconds : 0;
}

bool meta_copy_has_keys(struct meta_copy *m)
{
    return meta_tail_has_keys(m->tail);
}
