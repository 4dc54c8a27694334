/* Group commit: one fdatasync() for all written records, then the index is changed, then the
 * requests are answered.
 *
 * Happy path: the commit thread sleeps until a record is written, waits a little for records that
 * are being written, writes one TOMB for all waiting deletes, syncs, makes the group visible and
 * answers its requests. Twice a second it also checks that the directory still exists.
 * Failure modes: a failed sync, or a file that has lost its name, takes the store down; all
 * requests in flight end with -VS_EDOWN, because nobody knows which of their records are on the
 * disk. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/thread.h"
#include "node/disk/faults.h"
#include "node/disk/impl.h"

#include <inttypes.h>

#define PUNCH_NOW_MAX 64u

/* ---- committing one group ---- */

/* Say whether this record may go into the next group. The caller holds s->lock. */
static bool group_takes(const struct sb_store *s, const struct sb_append *a)
{
    return a->written && !(s->replacing_paused && a->put != NULL && a->replaced.sb != 0);
}

/* Collect the written records in the order of their places, and return their number. */
static unsigned group_collect(struct sb_store *s)
{
    struct sb_append *a;
    unsigned n = 0;
    VS_LOCK_SCOPE(&s->lock);

    vs_list_each (a, &s->outstanding, link)
        if (group_takes(s, a) && n < SB_GROUP_MAX)
            s->group[n++] = a;
    return n;
}

static int file_sync(struct sb_store *s, struct sb_file *f)
{
    int r;

    r = vs_file_fdatasync(f->fd);
    if (r < 0) {
        sb_store_fail(s, r, "Syncing superblock file %" PRIu64 " failed", f->id);
        return r;
    }
    r = vs_file_linked(f->fd);
    if (r == 1)
        r = vs_file_linked(s->ident);
    if (r == 1)
        return 0;
    sb_store_fail(s, r < 0 ? r : -ENOENT, "Its directory or a file in it was removed");
    return -VS_EDOWN;
}

/* Sync each file of the group once. Records of a file are neighbours, because the group is in the
 * order of places. */
static int group_sync(struct sb_store *s, unsigned n)
{
    const struct sb_file *synced = NULL;

    if (sb_store_is_down(s))
        return -VS_EDOWN;
    for (unsigned i = 0; i < n; i++) {
        struct sb_file *f = s->group[i]->file;

        if (f == synced)
            continue;
        if (file_sync(s, f) < 0)
            return -VS_EDOWN;
        synced = f;
    }
    return 0;
}

/* Make the entry of a durable put visible. The caller holds s->lock. */
static void put_apply(struct sb_store *s, const struct sb_append *a)
{
    const struct store_put *p = a->put;
    struct sb_entry e;

    VS_ASSERT(sb_index_find(&s->index, &p->key, &e) && (e.flags & SB_BUSY) != 0);
    if (a->status < 0) {
        e.flags &= (uint8_t)~SB_BUSY;
        if ((e.flags & SB_LIVE) == 0) {
            VS_ASSERT(sb_index_remove(&s->index, &p->key) == 0);
        } else {
            VS_ASSERT(sb_index_set(&s->index, &e) == 0);
            s->tombs.reserved--;
        }
        return;
    }
    if ((e.flags & SB_LIVE) != 0) {
        struct sb_file *old = sb_files_find(&s->files, e.sb);
        struct sb_tomb_work w = { .tomb = a->replaced, .payload_bytes = a->replaced_payload };

        VS_ASSERT(old != NULL && old->live > 0);
        old->live--;
        old->live_bytes -= e.payload_bytes;
        s->live--;
        store_held_change(&s->held, &p->key, (e.flags & SB_BAD) != 0, -1);
        s->live_bytes -= e.payload_bytes;
        w.tomb.birth = a->seq;
        sb_tombs_add_reserved(&s->tombs, &w);
    }
    e.sb = (uint32_t)a->file->id;
    e.offset_block = (uint32_t)(a->offset / SB_BLOCK_BYTES);
    e.payload_bytes = (uint32_t)p->bytes;
    e.flags = SB_LIVE;
    sb_entry_set_birth(&e, a->seq);
    VS_ASSERT(sb_index_set(&s->index, &e) == 0);
    sb_changes_add(&s->changes, &p->key);
    a->file->live++;
    a->file->live_bytes += e.payload_bytes;
    s->live++;
    store_held_change(&s->held, &p->key, (e.flags & SB_BAD) != 0, 1);
    s->live_bytes += e.payload_bytes;
}

uint64_t sb_committed_to(const struct sb_store *s, const struct sb_file *f, uint64_t *ret_last_seq)
{
    const struct sb_append *a;

    vs_list_each (a, &s->outstanding, link) {
        if (f->pending == 0)
            break;
        if (a->file != f)
            continue;
        *ret_last_seq = a->seq - 1;
        return a->offset;
    }
    *ret_last_seq = f->last_seq;
    return f->append;
}

void sb_commit_retry_blocked(struct sb_store *s)
{
    struct store_put *p;

    vs_list_splice_tail(&s->dels, &s->blocked_dels);
    while ((p = vs_list_first(&s->blocked_puts, struct store_put, job.link)) != NULL) {
        vs_list_del(&p->job.link);
        sb_puts_waiting_add(s, 1);
        vs_exec_submit(s->exec, &p->job);
    }
}

/* Note a durable record for the SEAL of its file and for the next checkpoint. Without memory the
 * SEAL is made from the file. The caller holds s->lock. */
static void record_note(struct sb_store *s, const struct sb_append *a)
{
    struct sb_file *f = a->file;

    if (vs_array_room(f->listed, f->listed_count, f->listed_cap) == 0)
        f->listed[f->listed_count++] = a->written_as;
    s->changes.replay_bytes += SB_BLOCK_BYTES + sb_padded(a->written_as.payload_bytes);
    if (a->tombs != NULL)
        s->changes.replay_bytes += SB_SEEK_BYTES + (uint64_t)a->tombs->count * SB_TOMB_REPLAY_BYTES;
}

static void group_apply(struct sb_store *s, unsigned n, int status)
{
    VS_LOCK_SCOPE(&s->lock);

    for (unsigned i = 0; i < n; i++) {
        struct sb_append *a = s->group[i];

        if (a->status == 0)
            a->status = status;
        vs_list_del(&a->link);
        VS_ASSERT(a->file->pending > 0);
        a->file->pending--;
        if (a->file->to_seal && a->file->pending == 0)
            s->maint_wanted = true;
        if (a->status == 0)
            record_note(s, a);
        if (a->put != NULL)
            put_apply(s, a);
        else
            sb_delete_apply(s, a);
    }
    if (status == 0) {
        const struct sb_append *first = vs_list_first(&s->outstanding, struct sb_append, link);

        s->synced_seq = first != NULL ? first->seq - 1 : s->next_seq - 1;
    }
    sb_commit_retry_blocked(s);
    pthread_cond_broadcast(&s->changed);
}

/* Drop what a long upload has written from the page cache, so that it does not push out everything
 * else. */
static void cache_drop_behind(struct sb_file *f, uint64_t written_to)
{
    uint64_t to = written_to > SB_CACHE_BEHIND_BYTES ? written_to - SB_CACHE_BEHIND_BYTES : 0;

    if (to < f->dropped_to + SB_CACHE_STEP_BYTES)
        return;
    vs_file_drop_cache(f->fd, f->dropped_to, to - f->dropped_to);
    f->dropped_to = to;
}

static void answer_one(struct sb_store *s, struct sb_append *a)
{
    cache_drop_behind(a->file, a->offset);
    sb_files_unpin(&s->files, a->file);
    if (a->put == NULL) {
        sb_store_leave(s, sb_delete_answer(a));
        return;
    }
    a->put->status = a->status;
    a->put->done(a->put);
    free(a);
    sb_store_leave(s, 1);
}

/* Punch a few holes before deletes are answered, because users look at the free space right after a
 * delete. Puts are answered first. If maintenance is running, it punches the holes. */
static void punch_now(struct sb_store *s)
{
    if (pthread_mutex_trylock(&s->maint_lock) != 0)
        return;
    sb_maint_punch(s, PUNCH_NOW_MAX);
    pthread_mutex_unlock(&s->maint_lock);
}

static void group_answer(struct sb_store *s, unsigned n)
{
    unsigned deletes = 0;

    for (unsigned i = 0; i < n; i++) {
        if (s->group[i]->put != NULL)
            answer_one(s, s->group[i]);
        else
            s->group[deletes++] = s->group[i];
    }
    if (deletes > 0)
        punch_now(s);
    for (unsigned i = 0; i < deletes; i++)
        answer_one(s, s->group[i]);
}

bool sb_commit_once(struct sb_store *s)
{
    bool wrote = sb_delete_write(s);
    unsigned n = group_collect(s);

    if (n == 0)
        return wrote;
    group_apply(s, n, group_sync(s, n));
    group_answer(s, n);
    return true;
}

int sb_commit_tombs(struct sb_store *s)
{
    VS_LOCK_SCOPE(&s->lock);

    s->tombs_postponed = false; /* There may be room for the TOMB by now. */
    while (s->state != STORE_DOWN && (s->tombs.count > 0 || s->tombs_busy)) {
        if (s->tombs_postponed)
            return -ENOSPC;
        if (s->threads) {
            pthread_cond_signal(&s->wake);
            pthread_cond_wait(&s->changed, &s->lock);
        } else {
            pthread_mutex_unlock(&s->lock);
            sb_commit_once(s);
            pthread_mutex_lock(&s->lock);
        }
    }
    return s->state == STORE_DOWN ? -VS_EDOWN : 0;
}

void sb_commit_pause_replacing(struct sb_store *s, bool hold)
{
    VS_LOCK_SCOPE(&s->lock);

    s->replacing_paused = hold;
    pthread_cond_signal(&s->wake);
}

/* ---- the commit thread ---- */

/* Say whether the commit thread has work. The caller holds s->lock. */
static bool commit_wanted(const struct sb_store *s)
{
    const struct sb_append *a;

    if (!vs_list_empty(&s->dels) || (s->tombs.count > 0 && !s->tombs_postponed))
        return true;
    vs_list_each (a, &s->outstanding, link)
        if (group_takes(s, a))
            return true;
    return false;
}

/* Wait up to `gather_us` for puts that are being written, to sync them together. The caller holds
 * s->lock. */
static void commit_gather(struct sb_store *s)
{
    int64_t due_ns = vs_now_ns(&vs_clock_system) + (int64_t)s->config.gather_us * 1000;

    while (s->puts_waiting > 0 && s->state != STORE_DOWN)
        if (s->config.gather_us == 0 || !vs_cond_wait_until(&s->wake, &s->lock, due_ns))
            return;
}

/* Start maintenance on an I/O thread if it is due. The caller holds s->lock. */
static void commit_start_maint(struct sb_store *s)
{
    if (s->maint_running || s->quit || !sb_maint_due(s))
        return;
    s->maint_running = true;
    s->maint_job.fn = sb_maint_job;
    vs_exec_submit(s->exec, &s->maint_job);
}

void *sb_commit_main(void *arg)
{
    struct sb_store *s = arg;

    pthread_setname_np(pthread_self(), "sb-commit");
    pthread_mutex_lock(&s->lock);
    while (!s->quit) {
        int64_t now_ns = vs_now_ns(&vs_clock_system);

        s->round_ns = now_ns;
        if (now_ns >= s->tick_ns) {
            s->tick_ns = now_ns + SB_TICK_NS;
            s->tombs_postponed = s->punch_postponed = false;
            s->checks_begun++;
            pthread_mutex_unlock(&s->lock);
            sb_store_check_directory(s);
            pthread_mutex_lock(&s->lock);
            s->checks_done = s->checks_begun;
            pthread_cond_broadcast(&s->changed);
        }
        if (s->fault_err != 0) {
            pthread_mutex_unlock(&s->lock);
            sb_faults_record(s);
            pthread_mutex_lock(&s->lock);
        }
        commit_start_maint(s);
        if (!commit_wanted(s)) {
            vs_cond_wait_until(&s->wake, &s->lock, s->tick_ns);
            continue;
        }
        commit_gather(s);
        pthread_mutex_unlock(&s->lock);
        sb_commit_once(s);
        pthread_mutex_lock(&s->lock);
    }
    pthread_mutex_unlock(&s->lock);
    return NULL;
}
