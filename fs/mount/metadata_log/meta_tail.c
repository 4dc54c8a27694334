/* meta_tail: writes journal entries to the stores. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/thread.h"
#include "fs/mount/metadata_log/meta_tail_impl.h"
#include "fs/mount/metadata_log/tail_effects_fetch.h"
#include "fs/mount/metadata_log/tail_owner.h"
#include "fs/mount/metadata_log/tail_resume.h"
#include "ingest/put/wait.h"
#include "meta/fence/fence_client.h"
#include "meta/fence/id_fence.h"
#include "meta/model/fence_state.h"
#include "meta/model/tail_record.h"
#include <stdlib.h>
#include <string.h>

#define TAIL_NAME   "metadata tail"
#define WAIT_MS     2000
#define OWNER_NS    (2 * VS_NS_PER_S)
/* least time between two journal entries that report the progress */
#define PROGRESS_NS VS_NS_PER_S

#define FAILURES_MAX 4

/* Effects take the rest of a record. That of an empty file is several times its entry. */
#define RECORD_ENTRIES_BYTES (TAIL_RECORD_BYTES_MAX / 8)
static_assert(TAIL_ENTRY_BYTES_MAX + TAIL_HEAD_BYTES <= TAIL_RECORD_BYTES_MAX, "one entry fits");

static_assert(META_TAIL_SESSION_RECORDS < NS_SESSION_RANGES_MAX, "each record may be a range");

/* ---- writing one record ---- */

static int put_bytes(struct meta_tail *t, const struct vs_buf *bytes, uint64_t *ret_stored)
{
    struct upload_config config = {
        .session = t->session, .ino = NS_INO_TAIL, .name = TAIL_NAME, .name_len = strlen(TAIL_NAME)
    };
    struct mf_chunk chunk;
    /* Salvage takes each chunk for one record. */
    int r = upload_chunk_wait(t->fs->uploads, config, NULL, bytes, &chunk, ret_stored);

    if (r == 0)
        *ret_stored += (uint64_t)META_TAIL_FRAG_BYTES * VS_EC_N_MAX;
    return r;
}

/* Return how many bytes from the front of `pending` fit into a record as complete entries. The
 * caller holds the lock. */
static size_t front_len(const struct meta_tail *t, uint64_t *ret_upto)
{
    struct vs_rd rd = vs_rd_init(t->pending.data, t->pending.len);
    struct tail_entry e;
    size_t len = 0;

    *ret_upto = t->state.durable;
    while (tail_entry_next(&rd, &e) > 0) {
        size_t end = t->pending.len - vs_rd_left(&rd);

        if (len > 0 && end > RECORD_ENTRIES_BYTES)
            break;
        len = end;
        *ret_upto = e.slot;
    }
    return len;
}

/* Remove entries that are on the stores now from the front of `pending`. The caller holds the
 * lock. */
static void front_drop(struct meta_tail *t, size_t len, uint64_t upto, uint64_t stored)
{
    if (t->pending.len > len) /* With a length of 0 `data` may be NULL. */
        memmove(t->pending.data, t->pending.data + len, t->pending.len - len);
    t->pending.len -= len;
    t->state.durable = upto;
    t->state.stored += stored;
    if (!tail_has_needed_entry(t->pending.data, t->pending.len))
        t->state.needed_ns = 0;
}

/* Set the run of the slot before the record, and *ret_last to that of its last slot. The caller
 * holds t->writing. */
static int record_set_run(struct meta_tail *t, struct tail_record *rec, struct stamp *ret_last)
{
    struct vs_rd rd = vs_rd_init(rec->entries, rec->entries_len);
    struct tail_entry e;
    int r = 0;

    if (t->last.run != 0 && t->last.slot == rec->after)
        rec->run = t->last.run;
    else
        r = fence_client_run_at(t->fs->meta, rec->after, &rec->run);
    rec->has_run = r == 0;
    *ret_last = (struct stamp){ rec->run, rec->upto };
    while (rec->has_run && tail_entry_next(&rd, &e) > 0)
        if (tail_entry_run(&e) != 0)
            ret_last->run = tail_entry_run(&e);
    return r == -ENODATA ? 0 : r;
}

/* Write one record from the front of `pending`, even without entries. The caller holds
 * t->writing. */
static int record_put(struct meta_tail *t)
{
    struct tail_record rec = { .cluster = t->fs->cluster, .continues = t->continues };
    struct vs_buf entries = { 0 }, effects = { 0 }, bytes = { 0 };
    struct stamp last = { 0 };
    uint64_t stored = 0;
    bool is_plain = false;
    int r;

    pthread_mutex_lock(&t->lock);
    rec.after = t->state.durable;
    rec.entries_len = front_len(t, &rec.upto);
    r = vs_buf_append(&entries, t->pending.data, rec.entries_len, TAIL_RECORD_BYTES_MAX);
    pthread_mutex_unlock(&t->lock);
    rec.entries = entries.data;
    if (r == 0)
        r = record_set_run(t, &rec, &last);
    if (r == 0) {
        tail_effects_fetch(t->fs->meta, &rec, &effects);
        is_plain = !rec.has_effects && rec.entries_len > 0;
        r = tail_record_encode(&rec, &bytes);
    }
    vs_buf_close(&entries);
    vs_buf_close(&effects);
    t->records++;
    if (r == 0)
        r = put_bytes(t, &bytes, &stored);
    vs_buf_close(&bytes);
    /* While the log is incomplete, the need of its snapshot stays. */
    if (t->fs->collect != NULL && (r == -ENOSPC || meta_tail_state(t).is_complete))
        collect_set_need(t->fs->collect, COLLECT_FOR_LOG, r == -ENOSPC);
    if (r < 0)
        return r;
    t->number = upload_session_number(t->session);
    t->last = last;
    if (is_plain)
        t->plain_slot = rec.upto;
    VS_LOCK_SCOPE(&t->lock);
    t->state.lacks_effects = t->plain_slot > t->copy_slot;
    front_drop(t, rec.entries_len, rec.upto, stored);
    return 0;
}

/* ---- upload sessions of the tail ---- */

/* Leave the session open, because the mount that makes the next copy aborts it. The caller holds
 * t->writing. */
static void session_leave(struct meta_tail *t)
{
    if (t->session != NULL)
        upload_session_committed(t->session);
    upload_session_free(t->session);
    t->session = NULL;
    t->number = 0;
    t->records = 0;
    t->copy_session = 0;
}

/* Entries were lost or dropped, so the tail ends here. The caller holds the lock. */
static void tail_break(struct meta_tail *t)
{
    t->state.is_missed = t->state.is_missed || t->state.needed_ns != 0;
    t->pending.len = 0;
    t->state.durable = t->seen;
    t->state.needed_ns = 0;
    if (t->state.is_complete)
        t->state.since_ns = vs_now_ns(&vs_clock_system);
    t->state.is_complete = false;
}

static void session_break(struct meta_tail *t)
{
    VS_LOCK_SCOPE(&t->writing);

    session_leave(t);
    t->continues = 0;
    VS_LOCK_SCOPE(&t->lock);
    tail_break(t);
}

/* Begin a new session. The caller holds t->writing. */
static int session_begin(struct meta_tail *t)
{
    struct upload_session *next;
    int r = upload_session_new(&next, t->fs->uploads);

    if (r < 0)
        return r;
    upload_session_set_mount(next, t->owner);
    upload_session_set_metadata(next);
    upload_session_set_single_ids(next);
    t->continues = t->number;
    session_leave(t);
    t->session = next;
    r = record_put(t);
    if (r == 0)
        return 0;
    /* Without a record the session is useless, so this aborts it. */
    upload_session_free(t->session);
    t->session = NULL;
    t->continues = 0;
    VS_LOCK_SCOPE(&t->lock);
    tail_break(t);
    return r;
}

int meta_tail_begin_session(struct meta_tail *t, uint64_t *ret_slot)
{
    VS_LOCK_SCOPE(&t->writing);
    /* If a copy has failed, the session that was begun for it is used for the next copy. Otherwise
     * each failed copy would leave a session. */
    int r = 0;

    if (t->copy_session == 0) {
        r = session_begin(t);
        t->copy_session = t->number;
    }
    VS_LOCK_SCOPE(&t->lock);
    *ret_slot = t->state.durable;
    return r;
}

/* Begin a session that continues one that was resumed or is full. The caller holds t->writing. */
static int session_continue(struct meta_tail *t)
{
    const uint64_t previous = t->number, copy_session = t->copy_session;
    uint64_t before = 0;
    int r = session_begin(t);
    /* A late raise of the fence moves the sessions to another block. Salvage applies only the
     * records in the block of a snapshot, so a new snapshot is needed then. */
    const bool is_same_block = t->number / FENCE_BLOCK == previous / FENCE_BLOCK;

    if (r == 0)
        r = tail_owner_session_before(t->fs, t->number, &before);
    if (r == 0 && before == previous && is_same_block) {
        t->copy_session = copy_session;
        return 0;
    }
    /* Another mount may have made a copy meanwhile, to which this session does not belong. */
    VS_LOCK_SCOPE(&t->lock);
    tail_break(t);
    t->state.is_missed = true;
    return r;
}

/* Store a resume point if the session is new, or the log has advanced by more than `slots`, or past
 * a change of the keys; meta_tail_has_keys() waits for that. */
static void point_store(struct meta_tail *t, uint64_t slots)
{
    VS_LOCK_SCOPE(&t->writing);
    const struct meta_tail_state s = meta_tail_state(t);
    const struct tail_resume point = { t->number, s.durable, s.stored, t->nodes, !s.lacks_effects };
    const bool has_new_keys = t->point.slot < s.keys_slot && s.keys_slot <= point.slot;

    /* Keys that are newer than the copy call for a new one, which the next start must notice. */
    if (!s.is_complete || t->copy_session != 0 || s.keys_slot > t->copy_slot)
        return;
    if (point.session == t->point.session && point.slot <= t->point.slot + slots && !has_new_keys)
        return;
    if (tail_resume_store(t->fs, &point) == 0)
        t->point = point;
}

/* Continue the tail of an earlier mount if possible. Nothing is written before the next change. */
static void tail_resume(struct meta_tail *t)
{
    struct meta_req kept = { .op = META_ENTRIES };
    struct tail_resume point;
    int r;
    VS_LOCK_SCOPE(&t->writing);

    if (t->number != 0 || tail_resume_load(t->fs, &point) < 0)
        return;
    kept.after = point.slot;
    r = meta_call(t->fs->meta, &kept);
    vs_buf_close(&kept.bytes);
    if (r < 0 || kept.reset || kept.slot <= point.slot)
        return;
    t->point = point;
    t->number = point.session;
    t->nodes = point.nodes;
    t->copy_slot = point.slot;
    t->plain_slot = point.has_effects ? 0 : point.slot + 1;
    VS_LOCK_SCOPE(&t->lock);
    t->pending.len = 0;
    t->seen = point.slot;
    t->state = (struct meta_tail_state){ .is_complete = true,
                                         .since_ns = vs_now_ns(&vs_clock_system),
                                         .stored = point.stored,
                                         .durable = point.slot,
                                         .lacks_effects = !point.has_effects };
}

static void copy_in_place(struct meta_tail *t, uint64_t slot)
{
    VS_LOCK_SCOPE(&t->writing);

    if (t->copy_session == 0)
        return; /* The session was ended meanwhile. */
    tail_owner_abort_older(t->fs, t->copy_session);
    t->copy_session = 0;
    t->copy_slot = slot;
    t->nodes = tail_resume_nodes(t->fs);
    VS_LOCK_SCOPE(&t->lock);
    if (!t->state.is_complete)
        t->state.since_ns = vs_now_ns(&vs_clock_system);
    t->state.is_complete = true;
    t->state.is_missed = false;
    t->state.lacks_effects = t->plain_slot > slot;
    t->state.stored = 0;
}

static void owner_check(struct meta_tail *t)
{
    int64_t now_ns = vs_now_ns(&vs_clock_system);
    bool was, replaced;
    uint64_t slot;
    int r;

    if (t->owner_ns != 0 && now_ns - t->owner_ns < OWNER_NS)
        return;
    pthread_mutex_lock(&t->writing);
    r = tail_owner_is_us(t->fs, t->owner, t->number, &replaced);
    pthread_mutex_unlock(&t->writing);
    if (r < 0)
        return;
    t->owner_ns = now_ns;
    was = meta_tail_state(t).is_ours;
    if (r == 1 && !was)
        tail_resume(t);
    pthread_mutex_lock(&t->lock);
    t->state.is_ours = r == 1;
    pthread_mutex_unlock(&t->lock);
    if (r == 0 ? was : replaced)
        session_break(t);
    if (r == 1 && replaced) {
        VS_LOCK_SCOPE(&t->lock);
        t->state.is_missed = true; /* The records of an aborted session are deleted. */
    }
    if (r == 0 || t->fs->mount == 0 || !meta_tail_state(t).is_complete)
        return;
    /* The last report may have failed, or an earlier owner may have sent its own one later. */
    r = tail_owner_load_progress(t->fs, &slot);
    if (r == -ENODATA || (r == 0 && slot < t->progress_slot))
        t->has_new_progress = true;
}

/* Report the progress to the mounts that do not keep the tail. */
static void progress_store(struct meta_tail *t)
{
    struct meta_tail_state s;
    uint64_t number;

    if (t->fs->mount == 0)
        return;
    {
        VS_LOCK_SCOPE(&t->writing);
        s = meta_tail_state(t);
        number = t->number;
    }
    if (s.is_complete)
        tail_owner_store_progress(t->fs, number, s.durable);
}

void meta_tail_copied(struct meta_tail *t, uint64_t slot)
{
    copy_in_place(t, slot);
    point_store(t, 0);
    progress_store(t);
}

void meta_tail_drop(struct vsfs *fs)
{
    tail_owner_abort_older(fs, UINT64_MAX);
}

/* ---- reading the journal ---- */

/* Read the entries after `seen`. 1: there may be more; 0: there are no more now. */
static int follow(struct meta_tail *t, uint32_t wait_ms)
{
    struct meta_req r = { .op = META_ENTRIES, .allow_stale = true, .wait_ms = wait_ms };
    uint64_t keys_slot = 0;
    int64_t now_ns;
    bool needed;
    int err;

    pthread_mutex_lock(&t->lock);
    r.after = t->seen;
    pthread_mutex_unlock(&t->lock);
    err = meta_call(t->fs->meta, &r);
    /* The answer is from a replica that is behind the others. */
    if (err == 0 && !r.reset && r.slot < r.after)
        r.slot = r.after;
    now_ns = vs_now_ns(&vs_clock_system);
    needed = err == 0 && (r.reset || tail_has_needed_entry(r.bytes.data, r.bytes.len));
    if (err == 0 && t->fs->key != NULL)
        keys_slot = r.reset ? r.slot : tail_last_keys_slot(r.bytes.data, r.bytes.len);
    pthread_mutex_lock(&t->lock);
    if (err == 0 && !r.reset)
        err = vs_buf_append(&t->pending, r.bytes.data, r.bytes.len,
                            META_TAIL_PENDING_BYTES + TAIL_ENTRY_BYTES_MAX);
    if (err == 0) {
        t->seen = r.slot;
        if (keys_slot != 0)
            t->state.keys_slot = keys_slot;
        t->state.is_missed = t->state.is_missed || (needed && !t->state.is_complete);
        if (needed && t->state.needed_ns == 0)
            t->state.needed_ns = now_ns;
    }
    pthread_mutex_unlock(&t->lock);
    vs_buf_close(&r.bytes);
    if (err == 0 && r.reset)
        session_break(t);
    return err < 0 ? err : !r.reset && r.slot > r.after;
}

/* Sleep until `until_ns`, or until the tail stops. */
static void sleep_until(struct meta_tail *t, int64_t until_ns)
{
    VS_LOCK_SCOPE(&t->lock);

    while (!t->stop && vs_cond_wait_until(&t->woken, &t->lock, until_ns))
        ;
}

/* Write pending entries if a user would miss one of them, or there are many. With `all` the mount
 * stops: write until none is due, and leave no more than the next start can read again. */
static int write_due(struct meta_tail *t, bool all)
{
    bool due, more = true;
    int r = 0;

    VS_LOCK_SCOPE(&t->writing);
    while (r == 0 && more) {
        const bool has_session = t->session != NULL && t->records < META_TAIL_SESSION_RECORDS;

        pthread_mutex_lock(&t->lock);
        due = t->state.needed_ns != 0 || t->pending.len > META_TAIL_DISPENSABLE_BYTES ||
              (all && t->seen - t->state.durable > TAIL_RESUME_SLOTS);
        /* Another mount keeps the tail, and this one only reads the journal. */
        if (t->number == 0) {
            t->state.durable = t->seen;
            t->pending.len = 0;
            t->state.needed_ns = 0;
            due = false;
        }
        pthread_mutex_unlock(&t->lock);
        due = due && id_fence_is_open(t->fs->fence);
        if (due)
            r = has_session ? record_put(t) : session_continue(t);
        more = due && all;
    }
    return r;
}

static void write_failed(struct meta_tail *t, int r)
{
    bool said, is_over;

    pthread_mutex_lock(&t->lock);
    said = t->failures > 0;
    t->failures = r < 0 ? t->failures + 1 : 0;
    is_over = r == -ECANCELED || r == -EIO || t->failures == FAILURES_MAX;
    t->state.is_missed = t->state.is_missed || is_over; /* Its records may have been deleted. */
    pthread_mutex_unlock(&t->lock);
    if (r < 0 && !said)
        vs_warn("metadata log on the nodes: %s -> retrying", vs_err_text(r));
    /* The copy of another mount has aborted the session, or the session can get no more ids. */
    if (is_over)
        session_break(t);
    if (r < 0)
        sleep_until(t, vs_now_ns(&vs_clock_system) + META_TAIL_RETRY_MS * VS_NS_PER_MS);
}

/* Report the progress if it is due. Reports are limited, because each costs a journal entry, as
 * much as storing a small file. */
static void progress_store_due(struct meta_tail *t)
{
    int64_t now_ns = vs_now_ns(&vs_clock_system);

    if (!t->has_new_progress || now_ns - t->progress_ns < PROGRESS_NS)
        return;
    t->has_new_progress = false;
    t->progress_ns = now_ns;
    t->progress_slot = meta_tail_state(t).durable;
    progress_store(t);
}

static void tail_step(struct meta_tail *t)
{
    uint32_t wait_ms = t->has_new_progress ? PROGRESS_NS / VS_NS_PER_MS : WAIT_MS;
    struct meta_tail_state s;
    int r = 0;

    owner_check(t);
    if (!meta_tail_state(t).is_full)
        r = follow(t, wait_ms);
    s = meta_tail_state(t);
    if (s.needed_ns != 0 && r >= 0) {
        meta_tail_gather_until(t, s.needed_ns + META_TAIL_GATHER_MS * VS_NS_PER_MS);
        for (r = 1; r == 1 && !meta_tail_state(t).is_full;)
            r = follow(t, 0);
    }
    if (r < 0) {
        sleep_until(t, vs_now_ns(&vs_clock_system) + META_TAIL_RETRY_MS * VS_NS_PER_MS);
        return;
    }
    r = write_due(t, false);
    meta_tail_notify_collector(t);
    write_failed(t, r);
    t->has_new_progress = t->has_new_progress || (r == 0 && s.needed_ns != 0);
    progress_store_due(t);
    point_store(t, TAIL_RESUME_SLOTS);
}

static void *tail_main(void *arg)
{
    struct meta_tail *t = arg;
    bool stop;

    do {
        tail_step(t);
        pthread_mutex_lock(&t->lock);
        stop = t->stop;
        pthread_mutex_unlock(&t->lock);
    } while (!stop);
    return NULL;
}

/* ---- start and stop ---- */

int meta_tail_start(struct meta_tail **ret, struct vsfs *fs)
{
    struct meta_req stats = { .op = META_STATS };
    struct meta_tail *t;
    int r = meta_call(fs->meta, &stats);

    if (r < 0)
        return r;
    t = calloc(1, sizeof(*t));
    if (t == NULL)
        return -ENOMEM;
    t->fs = fs;
    t->owner = fs->mount | NS_MOUNT_TAIL;
    t->seen = t->state.durable = stats.stats.applied_slot;
    t->state.since_ns = vs_now_ns(&vs_clock_system);
    pthread_mutex_init(&t->writing, NULL);
    pthread_mutex_init(&t->lock, NULL);
    vs_cond_init(&t->woken);
    r = vs_thread_start(&t->thread, tail_main, t);
    if (r < 0) {
        free(t);
        return r;
    }
    *ret = t;
    return 0;
}

struct meta_tail_state meta_tail_stop(struct meta_tail *t)
{
    struct ns_entry e = { .kind = NS_E_SESSION_TOUCH, .mount = t->owner };
    struct meta_tail_state last;

    pthread_mutex_lock(&t->lock);
    t->stop = true;
    pthread_cond_broadcast(&t->woken);
    pthread_mutex_unlock(&t->lock);
    /* This makes a new entry of the journal, which ends the thread's long poll. */
    vsfs_change(t->fs, &e, NULL);
    pthread_join(t->thread, NULL);
    while (follow(t, 0) == 1)
        ;
    write_due(t, true);
    meta_tail_notify_collector(t);
    progress_store(t);
    point_store(t, 0);
    last = meta_tail_state(t);
    session_leave(t);
    vs_buf_close(&t->pending);
    pthread_cond_destroy(&t->woken);
    pthread_mutex_destroy(&t->lock);
    pthread_mutex_destroy(&t->writing);
    free(t);
    return last;
}
