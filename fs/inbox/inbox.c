/* inbox: starts and stops the inbox, runs its timer, and lets lookups wait for a publish. */
#include "fs/inbox/inbox.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/inbox/parts.h"
#include "fs/inbox/rules.h"
#include <stdlib.h>
#include <string.h>

static void inbox_tick(struct vs_job *job);
static struct inbox_waiting *waiting_find(struct inbox *b, uint64_t ino);
static void waiting_end_now(struct inbox *b, struct inbox_waiting *w);

static bool is_inbox_dir(struct vsfs *fs, uint64_t dir)
{
    return inbox_has_dir(fs->inbox, dir);
}

int inbox_start(struct inbox **ret, struct vsfs *fs)
{
    static const struct ns_attr root = { .ino = NS_INO_INBOX };
    struct inbox *b = calloc(1, sizeof(*b));

    if (b == NULL)
        return -ENOMEM;
    b->results = calloc(INBOX_RESULTS_MAX, sizeof(*b->results));
    if (b->results == NULL) {
        free(b);
        return -ENOMEM;
    }
    b->fs = fs;
    b->swept = true;
    b->tick_job.fn = inbox_tick;
    pthread_mutex_init(&b->lock, NULL);
    pthread_cond_init(&b->changed, NULL);
    vs_list_init(&b->expected);
    vs_list_init(&b->waits);
    vs_list_init(&b->waiting);
    inbox_touch(b);
    inbox_dir_seen(b, NS_INO_ROOT, "inbox", 5, &root);
    if (!inbox_has_dir(b, NS_INO_INBOX)) {
        inbox_stop(b);
        return -ENOMEM;
    }
    *ret = b;
    fs->is_inbox_dir = is_inbox_dir;
    fs->not_stored = inbox_not_stored;
    fs->check_overwrite = inbox_check_overwrite;
    return 0;
}

static void inbox_free_lists(struct inbox *b)
{
    struct inbox_expected *x;
    struct inbox_waiting *w;

    while ((x = vs_list_first(&b->expected, struct inbox_expected, link)) != NULL) {
        vs_list_del(&x->link);
        free(x);
    }
    while ((w = vs_list_first(&b->waiting, struct inbox_waiting, link)) != NULL) {
        vs_list_del(&w->link);
        free(w);
    }
}

void inbox_quiesce(struct inbox *b)
{
    VS_LOCK_SCOPE(&b->lock);
    b->stopping = true;
    if (b->ticking && vs_exec_cancel_after(b->fs->exec, &b->tick_job) == 1) {
        b->ticking = false;
        b->jobs--;
    }
    while (b->jobs > 0)
        pthread_cond_wait(&b->changed, &b->lock);
}

void inbox_stop(struct inbox *b)
{
    if (b == NULL)
        return;
    inbox_quiesce(b);
    inbox_aliases_expire(b, INT64_MAX);
    inbox_videos_clear(b);
    inbox_dirs_close(b);
    inbox_free_lists(b);
    pthread_cond_destroy(&b->changed);
    pthread_mutex_destroy(&b->lock);
    free(b->results);
    free(b);
}

/* ---- jobs on fs->ops ---- */

bool inbox_job_start(struct inbox *b, struct vs_job *job, vs_job_fn *fn)
{
    VS_LOCK_SCOPE(&b->lock);
    if (b->stopping)
        return false;
    b->jobs++;
    job->fn = fn;
    vs_exec_submit(b->fs->ops, job);
    return true;
}

void inbox_job_end(struct inbox *b)
{
    VS_LOCK_SCOPE(&b->lock);
    b->jobs--;
    pthread_cond_broadcast(&b->changed);
}

struct inbox_call {
    struct vs_job job;
    struct vsfs *fs;
    void (*fn)(struct vsfs *fs);
};

static void call_run(struct vs_job *job)
{
    struct inbox_call *c = vs_container_of(job, struct inbox_call, job);
    struct inbox *b = c->fs->inbox;

    c->fn(c->fs);
    free(c);
    inbox_job_end(b);
}

void inbox_call_soon(struct vsfs *fs, void (*fn)(struct vsfs *fs))
{
    struct inbox_call *c = malloc(sizeof(*c));

    if (c == NULL)
        return;
    c->fs = fs;
    c->fn = fn;
    if (!inbox_job_start(fs->inbox, &c->job, call_run))
        free(c);
}

void inbox_touch(struct inbox *b)
{
    b->last_use_ns = vs_now_ns(b->fs->clock);
}

/* ---- files that will be published soon ---- */

/* Return the entry of this file, or NULL. The caller holds b->lock. */
static struct inbox_expected *expected_find(struct inbox *b, uint64_t ino)
{
    struct inbox_expected *x;

    vs_list_each (x, &b->expected, link) {
        if (x->ino == ino)
            return x;
    }
    return NULL;
}

/* Wake the lookups that wait for the file `x`, which may be NULL, and all whose time is over. The
 * caller holds b->lock. */
static void waits_wake(struct inbox *b, const struct inbox_expected *x, int64_t now_ns)
{
    struct inbox_wait *w;

    vs_list_each (w, &b->waits, link) {
        bool mine = x != NULL && w->dir == x->dir && w->name_len == x->name_len &&
                    memcmp(w->name, x->name, x->name_len) == 0;

        if (!mine && w->until_ns > now_ns)
            continue;
        vs_list_del(&w->link);
        vs_exec_submit(b->fs->exec, &w->job);
    }
}

void inbox_expect(struct vsfs *fs, uint64_t ino, uint64_t parent, const char *name, size_t len)
{
    struct inbox *b = fs->inbox;
    struct inbox_expected *x;
    uint64_t dir = inbox_dir_mirror(b, parent);

    if (dir == 0 || inbox_is_temporary(name, len))
        return;
    x = calloc(1, sizeof(*x));
    if (x == NULL)
        /* Without this entry a lookup may find nothing although the file is about to be
         * published. */
        return;
    x->ino = ino;
    x->dir = dir;
    x->name_len = (uint8_t)len;
    memcpy(x->name, name, len);
    pthread_mutex_lock(&b->lock);
    if (b->expected_count < INBOX_EXPECTED_MAX && expected_find(b, ino) == NULL) {
        vs_list_add_tail(&b->expected, &x->link);
        b->expected_count++;
        x = NULL;
    }
    pthread_mutex_unlock(&b->lock);
    free(x);
}

void inbox_flushed(struct vsfs *fs, struct inode *i)
{
    struct inode_state at = inode_state(i);

    if (at.is_stored && inbox_has_dir(fs->inbox, at.parent))
        inbox_expect(fs, i->ino, at.parent, at.name, at.len);
}

/* Remove and free `x`. The caller holds b->lock. */
static void expected_drop(struct inbox *b, struct inbox_expected *x)
{
    vs_list_del(&x->link);
    b->expected_count--;
    waits_wake(b, x, INT64_MIN);
    free(x);
}

void inbox_unexpect(struct vsfs *fs, uint64_t ino)
{
    struct inbox_expected *x;

    VS_LOCK_SCOPE(&fs->inbox->lock);
    x = expected_find(fs->inbox, ino);
    if (x != NULL)
        expected_drop(fs->inbox, x);
}

static void wait_job(struct vs_job *job)
{
    struct inbox_wait *w = vs_container_of(job, struct inbox_wait, job);

    w->done(w);
}

/* Return the file that will be published with this name, or NULL. The caller holds b->lock. */
static struct inbox_expected *expected_at(struct inbox *b, uint64_t dir, const char *name,
                                          size_t len)
{
    struct inbox_expected *x;

    vs_list_each (x, &b->expected, link) {
        if (x->dir == dir && x->name_len == len && memcmp(x->name, name, len) == 0)
            return x;
    }
    return NULL;
}

void inbox_unexpect_name(struct vsfs *fs, uint64_t parent, const char *name, size_t len)
{
    uint64_t dir = inbox_dir_mirror(fs->inbox, parent);
    struct inbox_expected *x;

    VS_LOCK_SCOPE(&fs->inbox->lock);
    x = dir != 0 ? expected_at(fs->inbox, dir, name, len) : NULL;
    if (x != NULL)
        expected_drop(fs->inbox, x);
}

bool inbox_expects(struct vsfs *fs, uint64_t dir, const char *name, size_t len)
{
    VS_LOCK_SCOPE(&fs->inbox->lock);
    return expected_at(fs->inbox, dir, name, len) != NULL;
}

bool inbox_wait(struct vsfs *fs, struct inbox_wait *w)
{
    struct inbox *b = fs->inbox;
    struct inbox_expected *x;
    struct inbox_waiting *held;

    VS_LOCK_SCOPE(&b->lock);
    x = expected_at(b, w->dir, w->name, w->name_len);
    if (b->stopping || x == NULL)
        return false;
    held = waiting_find(b, x->ino);
    if (held != NULL && (held->why == INBOX_FOR_START || held->why == INBOX_FOR_VIDEO))
        /* A lookup in the library needs this file, so it is published without the rest of its
         * wait. */
        waiting_end_now(b, held);
    w->until_ns = vs_now_ns(fs->clock) + w->wait_ms * VS_NS_PER_MS;
    w->job.fn = wait_job;
    vs_list_add_tail(&b->waits, &w->link);
    inbox_tick_by(b, w->until_ns);
    return true;
}

/* ---- the timer ---- */

void inbox_tick_by(struct inbox *b, int64_t due_ns)
{
    int64_t delay = due_ns - vs_now_ns(b->fs->clock);

    if (b->stopping || (b->ticking && b->tick_due_ns <= due_ns))
        return;
    if (b->tick_runs) {
        b->tick_due_ns = due_ns;
        return;
    }
    if (b->ticking && vs_exec_cancel_after(b->fs->exec, &b->tick_job) != 1)
        return; /* The timer is about to run, and then checks everything. */
    if (!b->ticking)
        b->jobs++;
    b->ticking = true;
    b->tick_due_ns = due_ns;
    vs_exec_after(b->fs->exec, &b->tick_job, delay > 0 ? delay : 0);
}

/* Return the wait of this file, or NULL. The caller holds b->lock. */
static struct inbox_waiting *waiting_find(struct inbox *b, uint64_t ino)
{
    struct inbox_waiting *w;

    vs_list_each (w, &b->waiting, link) {
        if (w->ino == ino)
            return w;
    }
    return NULL;
}

/* Remove earlier waits of this file, and of another file that had its name. The caller holds
 * b->lock. */
static void waiting_forget(struct inbox *b, const struct inbox_waiting *of)
{
    struct inbox_waiting *w;

    vs_list_each (w, &b->waiting, link) {
        if (w->ino != of->ino && (w->parent != of->parent || w->name_len != of->name_len ||
                                  memcmp(w->name, of->name, w->name_len) != 0))
            continue;
        vs_list_del(&w->link);
        free(w);
        b->waiting_count--;
    }
}

/* End the wait of a file now. The caller holds b->lock. */
static void waiting_end_now(struct inbox *b, struct inbox_waiting *w)
{
    vs_list_del(&w->link);
    w->due_ns = w->latest_ns = vs_now_ns(b->fs->clock);
    vs_list_add(&b->waiting, &w->link);
    inbox_tick_by(b, w->due_ns);
}

/* The caller holds b->lock. */
static void waiting_insert(struct inbox *b, struct inbox_waiting *w)
{
    struct vs_list *at = b->waiting.prev;

    while (at != &b->waiting && vs_container_of(at, struct inbox_waiting, link)->due_ns > w->due_ns)
        at = at->prev;
    vs_list_add(at, &w->link);
}

int inbox_waiting_add(struct inbox *b, struct inbox_waiting *w)
{
    VS_LOCK_SCOPE(&b->lock);
    waiting_forget(b, w);
    if (b->waiting_count >= INBOX_WAITING_MAX) {
        free(w);
        return -ENOBUFS;
    }
    waiting_insert(b, w);
    b->waiting_count++;
    inbox_tick_by(b, w->due_ns);
    return 0;
}

bool inbox_waiting_find(struct inbox *b, uint64_t ino, struct inbox_waiting *ret)
{
    struct inbox_waiting *w;

    VS_LOCK_SCOPE(&b->lock);
    w = waiting_find(b, ino);
    if (w != NULL)
        *ret = *w;
    return w != NULL;
}

bool inbox_waiting_playlist(struct inbox *b, uint64_t dir, struct inbox_waiting *ret)
{
    struct inbox_waiting *w;

    VS_LOCK_SCOPE(&b->lock);
    vs_list_each (w, &b->waiting, link) {
        if (w->why == INBOX_FOR_PLAYLIST && w->parent == dir) {
            *ret = *w;
            return true;
        }
    }
    return false;
}

void inbox_waiting_release(struct inbox *b, uint64_t dir, const char *name, size_t len)
{
    size_t stem = inbox_video_stem(name, len);
    bool is_playlist = inbox_is_playlist(name, len);
    struct inbox_waiting *w;

    VS_LOCK_SCOPE(&b->lock);
    vs_list_each (w, &b->waiting, link) {
        if (w->parent != dir)
            continue;
        if ((w->why == INBOX_FOR_PARTS && is_playlist) ||
            (w->why == INBOX_FOR_VIDEO && inbox_is_sidecar(w->name, w->name_len, stem) &&
             memcmp(w->name, name, stem) == 0))
            waiting_end_now(b, w);
    }
}

/* Take the next file whose wait has ended. NULL: there is none, and *ret_due_ns is the time at
 * which the next wait ends. */
static struct inbox_waiting *waiting_take(struct inbox *b, int64_t now_ns, int64_t *ret_due_ns)
{
    struct inbox_waiting *w;

    VS_LOCK_SCOPE(&b->lock);
    while ((w = vs_list_first(&b->waiting, struct inbox_waiting, link)) != NULL &&
           w->due_ns <= now_ns) {
        const struct inbox_dir *d = inbox_dir_find(b, w->parent);

        vs_list_del(&w->link);
        w->due_ns = now_ns + INBOX_SIDECAR_WAIT_S * VS_NS_PER_S;
        if (w->latest_ns <= now_ns || d == NULL ||
            now_ns - d->active_ns >= INBOX_SIDECAR_WAIT_S * VS_NS_PER_S) {
            b->waiting_count--;
            return w;
        }
        waiting_insert(b, w);
    }
    *ret_due_ns = w != NULL ? w->due_ns : INT64_MAX;
    return NULL;
}

/* Settle the files whose wait has ended. Returns the time at which the next wait ends. */
static int64_t waiting_due(struct inbox *b, int64_t now_ns)
{
    struct inbox_waiting *w;
    int64_t due_ns = INT64_MAX;

    while ((w = waiting_take(b, now_ns, &due_ns)) != NULL) {
        inbox_settle_soon(b->fs, &(struct inbox_settle){ .ino = w->ino,
                                                         .parent = w->parent,
                                                         .name = w->name,
                                                         .len = w->name_len,
                                                         .due_version = w->version });
        free(w);
    }
    return due_ns;
}

static void sweep(struct vsfs *fs)
{
    (void)inbox_dirs_sweep(fs, NS_INO_INBOX, 0);
}

/* Remove emptied directories if the inbox was not used for INBOX_DIR_WAIT_S. Returns the time at
 * which that will be true. */
static int64_t sweep_when_due(struct inbox *b, int64_t now_ns)
{
    int64_t due = b->last_use_ns + INBOX_DIR_WAIT_S * VS_NS_PER_S;
    bool now;

    pthread_mutex_lock(&b->lock);
    now = !b->swept && due <= now_ns;
    if (b->swept)
        due = INT64_MAX;
    b->swept = b->swept || now;
    pthread_mutex_unlock(&b->lock);
    if (!now)
        return due;
    inbox_call_soon(b->fs, sweep);
    return INT64_MAX;
}

static void inbox_tick(struct vs_job *job)
{
    struct inbox *b = vs_container_of(job, struct inbox, tick_job);
    int64_t now = vs_now_ns(b->fs->clock), due, soonest;
    struct vs_list *pos, *next;

    pthread_mutex_lock(&b->lock);
    b->tick_runs = true;
    b->tick_due_ns = INT64_MAX;
    pthread_mutex_unlock(&b->lock);
    soonest = inbox_aliases_expire(b, now);
    due = waiting_due(b, now);
    soonest = due < soonest ? due : soonest;
    due = sweep_when_due(b, now);
    soonest = due < soonest ? due : soonest;

    VS_LOCK_SCOPE(&b->lock);
    waits_wake(b, NULL, now);
    vs_list_for_each (pos, next, &b->waits) {
        due = vs_container_of(pos, struct inbox_wait, link)->until_ns;
        soonest = due < soonest ? due : soonest;
    }
    soonest = b->tick_due_ns < soonest ? b->tick_due_ns : soonest;
    b->ticking = b->tick_runs = false;
    b->ticks++;
    if (soonest != INT64_MAX)
        inbox_tick_by(b, soonest);
    b->jobs--;
    pthread_cond_broadcast(&b->changed);
}
