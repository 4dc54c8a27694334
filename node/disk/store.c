/* The superblock store: opens and stops it, takes its requests, reports its health.
 *
 * Happy path: a request is counted and becomes a job of the I/O threads, or of the commit thread if
 * it is a delete. A stop waits until all requests are answered, truncates the unused end of the
 * active file and writes a clean checkpoint.
 * Failure modes: a store that is down answers every request with -VS_EDOWN, also those in flight,
 * and does not touch its files any more. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/rand.h"
#include "common/os/device.h"
#include "common/os/thread.h"
#include "node/disk/checkpoint.h"
#include "node/disk/faults.h"
#include "node/disk/ident.h"
#include "node/disk/replay.h"
#include "node/store/removed_mark.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define IO_THREADS_MAX           16
#define RESERVE_PERCENT_MAX      50
#define CHECKPOINT_BYTES_DEFAULT (128u << 20) /* under a second of a hard disk */
#define SCRUB_PERIOD_S_DEFAULT   (14u * 24 * 3600)
/* by default a superblock file has this fraction of the file system's size */
#define FILE_BYTES_DIVISOR       256

static const struct chunk_store_ops sb_store_ops;

/* ---- state and health of the store ---- */

void sb_store_fail(struct sb_store *s, int err, const char *fmt, ...)
{
    char what[160];
    va_list args;
    VS_LOCK_SCOPE(&s->lock);

    if (s->state == STORE_DOWN)
        return;
    va_start(args, fmt);
    vsnprintf(what, sizeof(what), fmt, args);
    va_end(args);
    snprintf(s->why, sizeof(s->why), "%s: %s. It is down until it can be reopened.", what,
             vs_err_text(err));
    s->state = STORE_DOWN;
    s->fault_err = sb_fault_counts(err) ? -err : 0;
    pthread_cond_broadcast(&s->wake);
    pthread_cond_broadcast(&s->changed);
    pthread_cond_broadcast(&s->scrubber.wake);
}

bool sb_store_is_down(struct sb_store *s)
{
    VS_LOCK_SCOPE(&s->lock);

    return s->state == STORE_DOWN;
}

bool sb_store_is_readonly(struct sb_store *s)
{
    VS_LOCK_SCOPE(&s->lock);

    return s->state == STORE_READONLY || s->is_removed;
}

/* Open store.id for writing. This is the only call that shows, without a write, that a file system
 * has become read-only or writable, or was shut down because its device is gone. */
static void store_check_access(struct sb_store *s)
{
    struct vs_file *f = NULL;
    int r;

    if (s->config.is_read_only)
        return;
    r = vs_io_open(s->io, SB_IDENT_NAME, VS_IO_WRITE, &f);
    sb_stall_note_check(s, true);
    if (r == 0 && vs_file_fd(f) >= 0 && pwrite(vs_file_fd(f), "", 0, 0) < 0)
        r = -errno; /* It writes nothing, but waits while the file system is frozen. */
    sb_stall_note_check(s, false);
    vs_file_close(f);
    if (r == -EIO || (r == -EROFS && !s->is_immutable))
        sb_store_fail(s, r, "Its file system has failed");
    VS_LOCK_SCOPE(&s->lock);
    s->should_reopen = s->is_immutable && r == 0;
}

void sb_store_check_directory(struct sb_store *s)
{
    struct vs_io_space space = { 0 };
    int64_t now_ns;
    bool was_used;
    int r;

    if (sb_store_is_down(s))
        return;
    r = s->ident != NULL ? vs_file_linked(s->ident) : 1;
    if (r != 1) {
        sb_store_fail(s, r < 0 ? r : -ENOENT, "Its directory was removed or emptied");
        return;
    }
    r = vs_io_space(s->io, &space);
    if (r < 0) {
        sb_store_fail(s, r, "%s",
                      r == -ENODEV ? "Its disk was removed or is offline"
                                   : "Its directory cannot be read");
        return;
    }
    store_check_access(s);
    sb_faults_check_cleared(s);
    sb_history_check(s);
    sb_space_check_limit(s);
    VS_LOCK_SCOPE(&s->lock);
    now_ns = vs_now_ns(&vs_clock_system);
    was_used = space.io_count != s->space.io_count;
    s->space = space;
    s->standby.synced = s->synced_seq;
    sb_standby_note(&s->standby, space.standby_s, space.io_count, now_ns);
    sb_probe_tick(s, was_used, now_ns);
}

void sb_puts_waiting_add(struct sb_store *s, int change)
{
    if (change < 0 || s->puts_waiting == 0)
        s->put_progress_ns = vs_now_ns(&vs_clock_system);
    s->puts_waiting += (unsigned)change;
}

static void sb_store_health(struct chunk_store *base, struct store_health *ret)
{
    struct sb_store *s = sb_store_of(base);
    VS_LOCK_SCOPE(&s->lock);

    ret->state = s->state;
    ret->place = VS_PLACE_DISK;
    ret->is_immutable = s->is_immutable;
    sb_stall_health(s, ret);
    ret->should_reopen = s->should_reopen;
    memcpy(ret->why, s->why, sizeof(ret->why));
    if (s->is_removed && s->state != STORE_DOWN) {
        ret->state = STORE_READONLY;
        snprintf(ret->why, sizeof(ret->why), REMOVED_MARK_WHY);
    }
    ret->fragments = s->live;
    ret->held = s->held;
    ret->payload_bytes = s->live_bytes;
    ret->total_bytes = s->space.total_bytes;
    ret->free_bytes = s->unused_bytes + sb_space_free_bytes(s);
    ret->device = s->space.device;
    ret->disks = s->space.disks;
    ret->machine = device_machine();
    ret->corrupt_records = s->corrupt_records;
    ret->condition = s->history.condition;
    sb_scrubber_health(s, ret);
}

/* Make the commit thread check the directory now and not at its next tick. */
static uint64_t sb_store_health_ask(struct chunk_store *base)
{
    struct sb_store *s = sb_store_of(base);
    VS_LOCK_SCOPE(&s->lock);

    s->tick_ns = 0;
    pthread_cond_signal(&s->wake);
    /* A check that has begun already may miss the latest change, so the caller waits for the next
     * one. */
    return s->checks_begun + 1;
}

static void sb_store_health_wait(struct chunk_store *base, uint64_t asked, int64_t until_ns)
{
    struct sb_store *s = sb_store_of(base);
    VS_LOCK_SCOPE(&s->lock);

    while (s->checks_done < asked && s->state != STORE_DOWN)
        if (!vs_cond_wait_until(&s->changed, &s->lock, until_ns))
            return;
}

/* ---- taking requests ---- */

/* Count an accepted request. Returns 0, or the error with which to answer the request at once. */
static int store_enter(struct sb_store *s, bool put)
{
    VS_LOCK_SCOPE(&s->lock);

    VS_ASSERT(!s->stopping);
    if (s->in_flight++ == 0)
        s->standby.busy_ns = vs_now_ns(&vs_clock_system);
    if (put)
        sb_puts_waiting_add(s, 1);
    if (s->state == STORE_DOWN)
        return -VS_EDOWN;
    return s->in_flight > CHUNK_STORE_QUEUE_MAX ? -EAGAIN : 0;
}

void sb_store_leave(struct sb_store *s, unsigned count)
{
    VS_LOCK_SCOPE(&s->lock);

    VS_ASSERT(s->in_flight >= count);
    s->in_flight -= count;
    s->standby.answered += count;
    if (s->in_flight > 0)
        return;
    s->standby.busy_ns = 0;
    pthread_cond_broadcast(&s->changed);
}

static void sb_store_put(struct chunk_store *base, struct store_put *p)
{
    struct sb_store *s = sb_store_of(base);

    p->store = s;
    p->table_crc = 0;
    p->status = store_enter(s, true);
    p->job.fn = sb_put_job;
    vs_exec_submit(s->exec, &p->job);
}

static void sb_store_get(struct chunk_store *base, struct store_get *g)
{
    struct sb_store *s = sb_store_of(base);

    g->store = s;
    g->got_bytes = g->payload_bytes = 0;
    g->status = store_enter(s, false);
    g->job.fn = sb_get_job;
    sb_read_submit(s, &g->job, &g->key, g->priority);
}

static void refused_del_job(struct vs_job *job)
{
    struct store_del *d = vs_container_of(job, struct store_del, job);
    struct sb_store *s = d->store;

    d->done(d);
    sb_store_leave(s, 1);
}

static void sb_store_del(struct chunk_store *base, struct store_del *d)
{
    struct sb_store *s = sb_store_of(base);

    d->store = s;
    d->status = store_enter(s, false);
    if (d->status == 0 && s->is_immutable)
        d->status = -EROFS;
    if (d->status < 0) {
        d->job.fn = refused_del_job;
        vs_exec_submit(s->exec, &d->job);
        return;
    }
    VS_LOCK_SCOPE(&s->lock);
    vs_list_add_tail(&s->dels, &d->job.link);
    pthread_cond_signal(&s->wake);
}

static void sb_store_stat(struct chunk_store *base, struct store_stat *st)
{
    struct sb_store *s = sb_store_of(base);

    st->store = s;
    st->status = store_enter(s, false);
    st->job.fn = sb_stat_job;
    vs_exec_submit(s->read_exec, &st->job);
}

static void sb_store_list(struct chunk_store *base, struct store_list *l)
{
    struct sb_store *s = sb_store_of(base);

    l->store = s;
    l->keys_count = 0;
    l->status = store_enter(s, false);
    l->job.fn = sb_list_job;
    vs_exec_submit(s->read_exec, &l->job);
}

static void sb_store_hold(struct chunk_store *base, struct store_hold *h)
{
    struct sb_store *s = sb_store_of(base);

    h->store = s;
    h->status = store_enter(s, false);
    h->job.fn = sb_hold_job;
    sb_read_submit(s, &h->job, &h->key, h->priority);
}

static int sb_store_hold_now(struct chunk_store *base, struct store_hold *h)
{
    struct sb_store *s = sb_store_of(base);

    h->store = s;
    h->status = store_enter(s, false);
    if (h->status == 0)
        h->status = sb_hold_now(s, h);
    sb_store_leave(s, 1);
    return h->status;
}

static void sb_store_unhold(struct chunk_store *base, struct store_hold *h)
{
    sb_hold_end(sb_store_of(base), h);
}

/* ---- stop ---- */

static void store_drain(struct sb_store *s)
{
    if (s->config.serial != NULL)
        s->config.serial->run(&s->base);
    pthread_mutex_lock(&s->lock);
    s->stopping = true;
    pthread_cond_broadcast(&s->scrubber.wake);
    while (s->in_flight > 0)
        pthread_cond_wait(&s->changed, &s->lock);
    pthread_mutex_unlock(&s->lock);
    sb_scrubber_stop(s);
    pthread_mutex_lock(&s->lock);
    while (s->maint_running)
        pthread_cond_wait(&s->changed, &s->lock);
    /* The commit thread ends last, because a checkpoint of scrub or maintenance waits for it. */
    s->quit = true;
    pthread_cond_broadcast(&s->wake);
    pthread_mutex_unlock(&s->lock);
    if (s->threads)
        pthread_join(s->committer, NULL);
    s->threads = false;
}

/* Finish maintenance, truncate the active file after its last record, and write a clean
 * checkpoint. */
static void store_close_clean(struct sb_store *s)
{
    struct sb_file *f;
    int r = 0;

    /* This must come before the active file is truncated. If there is no room for the TOMBs, the
     * checkpoint tries again. */
    (void)sb_commit_tombs(s);
    sb_maint_run(s);
    if (sb_store_is_down(s))
        return;
    f = s->active;
    if (f != NULL && f->allocated_to > f->append) {
        r = vs_file_truncate(f->fd, f->append);
        if (r == 0)
            r = vs_file_fdatasync(f->fd);
        f->allocated_to = f->append;
    }
    if (r < 0)
        return; /* Without a checkpoint the next start treats this as an unclean stop. */
    VS_LOCK_SCOPE(&s->maint_lock);
    (void)sb_checkpoint_write(s, SB_CKPT_AT_STOP);
}

/* Free a store. It may have been opened only in part. */
static void store_free(struct sb_store *s)
{
    if (s->active != NULL)
        sb_files_unpin(&s->files, s->active);
    if (s->read_exec != s->exec)
        vs_exec_stop(s->read_exec);
    vs_exec_stop(s->exec);
    sb_tombs_close(&s->tombs);
    free(s->dead);
    free(s->changes.keys);
    sb_index_close(&s->index);
    sb_files_close(&s->files);
    vs_file_close(s->ident);
    vs_io_free(s->io);
    pthread_cond_destroy(&s->wake);
    pthread_cond_destroy(&s->changed);
    pthread_cond_destroy(&s->scrubber.wake);
    pthread_mutex_destroy(&s->lock);
    pthread_mutex_destroy(&s->append_lock);
    pthread_mutex_destroy(&s->maint_lock);
    free(s);
}

static void sb_store_stop(struct chunk_store *base)
{
    struct sb_store *s = sb_store_of(base);

    store_drain(s);
    VS_ASSERT(s->holds == NULL);
    if (!s->is_immutable)
        store_close_clean(s);
    sb_history_close(s);
    sb_faults_record(s);
    store_free(s);
}

/* ---- open ---- */

static void store_init(struct sb_store *s, const struct sb_store_config *config)
{
    s->base.ops = &sb_store_ops;
    s->config = *config;
    s->io = config->io;
    pthread_mutex_init(&s->maint_lock, NULL);
    pthread_mutex_init(&s->append_lock, NULL);
    pthread_mutex_init(&s->lock, NULL);
    vs_cond_init(&s->wake);
    vs_cond_init(&s->changed);
    vs_cond_init(&s->scrubber.wake);
    read_queue_init(&s->reads);
    vs_list_init(&s->outstanding);
    vs_list_init(&s->dels);
    vs_list_init(&s->blocked_dels);
    vs_list_init(&s->blocked_puts);
    sb_files_init(&s->files, s->io);
    s->next_sb = 1;
    s->next_seq = s->run_seq = 1;
}

/* Check the options and fill in their defaults. The only error is -EINVAL. */
static int store_options(struct sb_store *s)
{
    struct sb_store_config *c = &s->config;

    if (c->clock == NULL)
        c->clock = &vs_clock_system;
    if (c->io_threads == 0)
        c->io_threads = SB_IO_THREADS_DEFAULT;
    if (c->checkpoint_bytes == 0)
        c->checkpoint_bytes = CHECKPOINT_BYTES_DEFAULT;
    if (c->scrub_period_s == 0)
        c->scrub_period_s = SCRUB_PERIOD_S_DEFAULT;
    if (c->file_bytes == 0) {
        c->file_bytes = s->space.total_bytes / FILE_BYTES_DIVISOR;
        c->file_bytes = c->file_bytes < SB_FILE_BYTES_MIN ? SB_FILE_BYTES_MIN : c->file_bytes;
        c->file_bytes = c->file_bytes > SB_FILE_BYTES_MAX ? SB_FILE_BYTES_MAX : c->file_bytes;
    }
    c->file_bytes -= c->file_bytes % SB_BLOCK_BYTES;
    if (c->io_threads > IO_THREADS_MAX || c->reserve_percent > RESERVE_PERCENT_MAX ||
        c->file_bytes > SB_FILE_BYTES_MAX)
        return -EINVAL;
    return 0;
}

static void store_make_immutable(struct sb_store *s)
{
    s->is_immutable = true;
    s->files.how = VS_IO_READ;
    s->config.scrub_bytes_s = 0; /* A scrub repairs what it finds. */
    s->state = STORE_READONLY;
    snprintf(s->why, sizeof(s->why),
             "Its file system is read-only. Check the disk (dmesg, fsck), then remount it "
             "read-write, or replace it.");
}

/* Check that the directory holds the expected store. Its identity file stays open. */
static int store_identify(struct sb_store *s)
{
    struct sb_ident id;
    bool damaged;
    int r;

    r = sb_ident_find(s->io, &id, &damaged);
    if (r < 0)
        return r;
    if (vs_id_cmp(&id.cluster, &s->config.cluster) != 0 ||
        vs_id_cmp(&id.node, &s->config.node) != 0)
        return -ESTALE;
    s->ident_version = id.version;
    if (s->config.is_read_only) {
        store_make_immutable(s);
        r = vs_io_open(s->io, SB_IDENT_NAME, VS_IO_READ, &s->ident);
        return r == -ENOENT ? 0 : r;
    }
    if (damaged) {
        r = sb_ident_write(s->io, &id);
        if (r == -ENOSPC && vs_io_unlink(s->io, SB_BALLAST_NAME) == 0)
            r = sb_ident_write(s->io, &id);
    }
    if (r == 0)
        r = vs_io_open(s->io, SB_IDENT_NAME, VS_IO_WRITE, &s->ident);
    if (r == -EROFS)
        store_make_immutable(s);
    if (r == -EROFS || ((r == -EACCES || r == -EPERM) && !damaged))
        r = vs_io_open(s->io, SB_IDENT_NAME, VS_IO_READ, &s->ident);
    return r == -ENOENT && s->is_immutable ? 0 : r;
}

static int store_start(struct sb_store *s)
{
    int r;

    if (s->config.serial != NULL) {
        r = s->config.serial->exec_new(&s->exec);
        s->read_exec = s->exec;
        return r;
    }
    r = vs_exec_start(&s->exec, "sb-io", s->config.io_threads);
    if (r == 0)
        r = vs_exec_start(&s->read_exec, "sb-read", s->config.io_threads);
    if (r < 0)
        return r;
    /* This is set before the thread runs, because the thread starts maintenance, which reads it. */
    s->threads = true;
    r = vs_thread_start(&s->committer, sb_commit_main, s);
    if (r < 0) {
        s->threads = false;
        return r;
    }
    return sb_scrubber_start(s);
}

/* Free a store whose open failed with `err`. */
static void store_abandon(struct sb_store *s, int err)
{
    if (s->threads)
        store_drain(s);
    if (err == -EIO)
        s->fault_err = EIO;
    sb_faults_record(s);
    store_free(s);
}

int sb_store_open(struct chunk_store **ret, const struct sb_store_config *config,
                  struct sb_recovery *ret_recovery)
{
    struct sb_recovery recovery = { 0 };
    struct sb_store *s = calloc(1, sizeof(*s));
    int r;

    if (s == NULL) {
        vs_io_free(config->io);
        return -ENOMEM;
    }
    store_init(s, config);
    vs_rand_system(&s->held.run, sizeof(s->held.run));
    s->held.run |= 1;
    r = vs_io_space(s->io, &s->space);
    if (r == 0)
        r = store_options(s);
    if (r == 0)
        r = store_identify(s);
    if (r == 0)
        r = sb_ident_read_removed(s);
    if (r == 0 && !s->is_immutable)
        r = sb_faults_open(s);
    if (r == 0)
        r = sb_recover(s, &recovery);
    if (r == 0) {
        sb_history_open(s);
        r = store_start(s);
    }
    if (r < 0) {
        store_abandon(s, r);
        return r;
    }
    if (ret_recovery != NULL)
        *ret_recovery = recovery;
    *ret = &s->base;
    return 0;
}

static const struct chunk_store_ops sb_store_ops = {
    .put = sb_store_put,
    .get = sb_store_get,
    .del = sb_store_del,
    .stat = sb_store_stat,
    .list = sb_store_list,
    .hold = sb_store_hold,
    .hold_now = sb_store_hold_now,
    .unhold = sb_store_unhold,
    .health = sb_store_health,
    .health_ask = sb_store_health_ask,
    .health_wait = sb_store_health_wait,
    .scrub = sb_scrubber_request,
    .acknowledge = sb_history_acknowledge,
    .set_removed = sb_ident_set_removed,
    .raise_version = sb_ident_raise_version,
    .stop = sb_store_stop,
};
