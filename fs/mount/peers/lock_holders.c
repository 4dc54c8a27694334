/* lock_holders: the table of holders, and their requests to the metadata.
 *
 * A thread that works for a holder marks it as busy, and then uses it without t->lock. Other
 * threads read a busy holder only under that lock, so its fields change only under it. */
#include "fs/mount/peers/lock_holders.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/base/table.h"
#include "common/os/worker.h"
#include "fs/mount/inode/read_report.h"
#include "fs/mount/peers/feed_follow.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#define HOLDERS_MAX 65536
#define SWEEP_NS    VS_NS_PER_S

/* The fields of a holder that are in the `name` of its record. */
struct holder_origin {
    uint64_t fh;
    int32_t session, pid;
    uint8_t is_flock;
};

struct holder {
    struct vs_list link;
    struct locked_node *node;
    struct handover_record *record; /* may be NULL */
    uint64_t number, owner, ino;
    struct holder_origin origin;
    bool is_busy;
    bool is_new;       /* no lock has been granted to it yet */
    bool is_exclusive; /* it has had an exclusive lock, and counts in fs->exclusive_holders */
    bool is_lost;      /* another mount has got that lock */
    bool is_closing;   /* a close that releases its locks has arrived */
    /* Its owner has no locks any more, but the metadata may still have them, or get them late. */
    bool is_released;
    int64_t doubt_until_ns; /* a late request may be applied until then; 0: it is not in doubt */
    int64_t closed_ns;      /* time of the last close() of its handle; or 0 */
    int64_t swept_ns;       /* start of the last sweep that has visited it */
};

struct locked_node {
    uint64_t id;
    struct vs_list holders; /* never empty */
    UT_hash_handle hh;
};

struct lock_holders {
    struct vsfs *fs;
    const struct lock_holders_ops *ops;
    struct vs_worker sweeper;
    pthread_mutex_t lock;
    pthread_cond_t idle; /* a holder is no longer busy */
    struct locked_node *nodes;
};

static int64_t now_ns(void)
{
    return vs_now_ns(&vs_clock_system);
}

/* ---- the table; all under t->lock ---- */

static struct locked_node *node_find(struct lock_holders *t, uint64_t id)
{
    struct locked_node *node;

    HASH_FIND(hh, t->nodes, &id, sizeof(id), node);
    return node;
}

/* Add a copy of `fields`. NULL when out of memory. */
static struct holder *holder_add(struct lock_holders *t, uint64_t id, const struct holder *fields)
{
    VS_AUTO_FREE struct holder *h = malloc(sizeof(*h));
    struct locked_node *node = node_find(t, id);

    if (h == NULL)
        return NULL;
    if (node == NULL) {
        node = calloc(1, sizeof(*node));
        if (node == NULL)
            return NULL;
        node->id = id;
        vs_list_init(&node->holders);
        if (!vs_table_add(t->nodes, id, sizeof(node->id), node)) {
            free(node);
            return NULL;
        }
    }
    *h = *fields;
    h->node = node;
    vs_list_add_tail(&node->holders, &h->link);
    t->fs->lock_holders++;
    t->fs->exclusive_holders += h->is_exclusive;
    vs_worker_wake(&t->sweeper, SWEEP_NS);
    return vs_take(&h);
}

static void holder_remove(struct lock_holders *t, struct holder *h)
{
    vs_list_del(&h->link);
    if (vs_list_empty(&h->node->holders)) {
        HASH_DEL(t->nodes, h->node);
        free(h->node);
    }
    t->fs->lock_holders--;
    t->fs->exclusive_holders -= h->is_exclusive;
    handover_free(h->record);
    free(h);
}

static struct holder *holder_of_owner(struct lock_holders *t, const struct lock_request *q)
{
    struct locked_node *node = node_find(t, q->node);
    struct holder *h;

    if (node == NULL)
        return NULL;
    vs_list_each (h, &node->holders, link)
        if (!h->is_released && h->owner == q->owner && h->origin.is_flock == q->lock.is_flock)
            return h;
    return NULL;
}

static bool close_releases(const struct lock_close *c, const struct holder *h)
{
    if (h->is_released)
        return false;
    if (c->is_last)
        return h->origin.fh == c->fh;
    return !h->origin.is_flock && h->owner == c->owner;
}

static struct holder *holder_of_close(struct lock_holders *t, const struct lock_close *c)
{
    struct locked_node *node = node_find(t, c->node);
    struct holder *h;

    if (node == NULL)
        return NULL;
    vs_list_each (h, &node->holders, link)
        if (close_releases(c, h))
            return h;
    return NULL;
}

static void holder_save(const struct holder *h)
{
    const uint32_t exclusive = h->is_exclusive ? HANDOVER_EXCLUSIVE : 0;
    const uint32_t in_doubt = h->doubt_until_ns != 0 ? HANDOVER_IN_DOUBT : 0;
    const uint32_t released = h->is_released ? HANDOVER_RELEASED : 0;

    handover_set_flags(h->record, UINT32_MAX, exclusive | in_doubt | released);
}

/* Add a busy holder for a request. */
static int holder_new(struct lock_holders *t, const struct lock_request *q, struct holder **ret)
{
    struct holder fields = {
        .number = q->unique,
        .owner = q->owner,
        .ino = q->ino,
        .origin = { q->fh, q->session, (int32_t)q->lock.pid, q->lock.is_flock },
        .is_busy = true,
        .is_new = true,
    };

    if (t->fs->lock_holders >= HOLDERS_MAX ||
        handover_new(&fields.record, HANDOVER_LOCK, q->unique) < 0)
        return -ENOLCK;
    if (fields.record != NULL) {
        fields.record->target = q->ino;
        fields.record->count = q->owner;
        handover_set_name(fields.record, q->node, (const char *)&fields.origin,
                          sizeof(fields.origin));
    }
    *ret = holder_add(t, q->node, &fields);
    if (*ret != NULL)
        return 0;
    handover_free(fields.record);
    return -ENOLCK;
}

/* ---- taking turns ---- */

/* Return the holder of a request, which is then busy; NULL for a release by an owner that has no
 * locks. */
static int holder_take(struct lock_holders *t, const struct lock_request *q, struct holder **ret)
{
    struct holder *h;

    VS_LOCK_SCOPE(&t->lock);
    while ((h = holder_of_owner(t, q)) != NULL && h->is_busy)
        pthread_cond_wait(&t->idle, &t->lock);
    if (h == NULL && q->lock.type != FILE_LOCK_NONE)
        return holder_new(t, q, ret);
    if (h != NULL)
        h->is_busy = true;
    *ret = h;
    return 0;
}

/* End the turn. `has_no_locks`: the metadata has said so. */
static void holder_put(struct lock_holders *t, struct holder *h, bool has_no_locks)
{
    VS_LOCK_SCOPE(&t->lock);
    VS_ASSERT(h->is_busy);
    h->is_busy = false;
    h->is_released |= has_no_locks;
    if (has_no_locks && h->is_lost) {
        h->is_lost = false;
        t->fs->lost_lock_pid = 0; /* The next sweep finds another one. */
        t->fs->may_have_lost_locks = true;
    }
    holder_save(h);
    if (has_no_locks && h->doubt_until_ns <= now_ns())
        holder_remove(t, h);
    pthread_cond_broadcast(&t->idle);
}

/* ---- requests to the metadata ---- */

static int send_lock(struct vsfs *fs, uint64_t ino, const struct file_lock *lock,
                     struct ns_answer *ret)
{
    struct ns_entry e = { .kind = NS_E_LOCK, .ino = ino };
    struct vs_buf value = { 0 };
    int r = file_locks_encode(lock, 1, &value);

    e.value = value.data;
    e.value_len = value.len;
    if (r == 0)
        r = vsfs_change(fs, &e, ret);
    vs_buf_close(&value);
    return r;
}

/* Say whether the metadata has not applied a LOCK, and never will. */
static bool is_refusal(int r)
{
    return r == -EBUSY || r == -ESTALE || r == -ENOLCK;
}

/* Release all locks of a holder, or with inode 0 those of the mount. */
static int send_release(struct vsfs *fs, uint64_t ino, uint64_t holder)
{
    const struct file_lock all = { .mount = fs->mount, .holder = holder, .last = FILE_LOCK_END };
    const int r = send_lock(fs, ino, &all, NULL);

    return is_refusal(r) ? 0 : r; /* Only a cluster format without locks refuses it. */
}

static int read_locks(struct vsfs *fs, uint64_t ino, struct file_locks *ret)
{
    struct meta_req req = { .op = META_GETXATTR,
                            .ino = ino,
                            .name = FILE_LOCKS_XATTR,
                            .name_len = strlen(FILE_LOCKS_XATTR) };
    int r = meta_call(fs->meta, &req);

    if (r == 0)
        r = file_locks_decode(req.bytes.data, req.bytes.len, ret->at, FILE_LOCKS_MAX);
    else if (r == -ENODATA)
        r = 0;
    vs_buf_close(&req.bytes);
    if (r < 0)
        return r;
    ret->count = (size_t)r;
    return 0;
}

/* Release all locks of a busy holder, and end its turn. After a failure the sweep repeats that. */
static void holder_release(struct lock_holders *t, struct holder *h)
{
    const uint64_t ino = h->ino;
    int r;

    pthread_mutex_lock(&t->lock);
    h->is_released = true;
    holder_save(h);
    pthread_mutex_unlock(&t->lock);
    r = send_release(t->fs, ino, h->number);
    holder_put(t, h, r == 0);
    t->ops->released(ino);
}

static int holder_commit(struct lock_holders *t, const struct holder *h)
{
    return t->ops->commit(t->fs, h->ino, h->origin.session, h->is_exclusive);
}

/* Note the result of a LOCK for one range. */
static void holder_note_result(struct lock_holders *t, struct holder *h, uint8_t type, int r)
{
    VS_LOCK_SCOPE(&t->lock);
    if (r < 0 && !is_refusal(r))
        h->doubt_until_ns = now_ns() + VSFS_LOST_ANSWER_NS;
    if (r == 0 && type == FILE_LOCK_EXCLUSIVE && !h->is_exclusive) {
        h->is_exclusive = true;
        t->fs->exclusive_holders++;
    }
    h->is_new &= r < 0;
    holder_save(h);
}

/* Change one range of a busy holder, and end its turn. */
static int holder_change(struct lock_holders *t, struct holder *h, struct file_lock lock)
{
    const uint64_t ino = h->ino;
    const bool was_new = h->is_new;
    struct ns_answer answer;
    bool has_no_locks;
    int r;

    if (h->doubt_until_ns != 0) {
        holder_put(t, h, false);
        return -ENOLCK;
    }
    lock.mount = t->fs->mount;
    lock.holder = h->number;
    r = send_lock(t->fs, ino, &lock, &answer);
    holder_note_result(t, h, lock.type, r);
    has_no_locks = r == 0 ? answer.session == 0 : was_new && is_refusal(r);
    if (r == 0 && lock.type != FILE_LOCK_NONE &&
        feed_follow_catch_up(t->fs->follow, answer.first) < 0)
        r = -ENOLCK;
    if (r < 0 && was_new && !has_no_locks) /* Its owner gets an error, so it must have no lock. */
        holder_release(t, h);
    else
        holder_put(t, h, has_no_locks);
    if (r == 0 && !was_new)
        t->ops->released(ino);
    if (r == -ESTALE)
        return -EINPROGRESS;
    return r == 0 || r == -EBUSY ? r : -ENOLCK;
}

static bool releases_all(const struct file_lock *lock)
{
    return lock->type == FILE_LOCK_NONE && lock->first == 0 && lock->last == FILE_LOCK_END;
}

int lock_holders_set(struct lock_holders *t, const struct lock_request *q)
{
    struct holder *h;
    int r = holder_take(t, q, &h), committed = 0;

    if (r < 0 || h == NULL)
        return r;
    if (!h->is_new && q->lock.type != FILE_LOCK_EXCLUSIVE)
        committed = holder_commit(t, h);
    if (releases_all(&q->lock)) {
        holder_release(t, h);
        return committed;
    }
    r = holder_change(t, h, q->lock);
    if (r == -EBUSY && q->lock.is_flock) {
        /* flock(2) gives up the old lock, or two upgrades would wait for each other. */
        struct lock_request release = *q;

        release.lock.type = FILE_LOCK_NONE;
        if (holder_take(t, &release, &h) == 0 && h != NULL)
            holder_release(t, h);
    }
    return r < 0 ? r : committed;
}

int lock_holders_find_conflict(struct lock_holders *t, const struct lock_request *q,
                               struct lock_conflict *ret)
{
    VS_AUTO_FREE struct file_locks *locks = malloc(sizeof(*locks));
    struct file_lock wanted = q->lock;
    const struct file_lock *held;
    struct locked_node *node;
    struct holder *h;

    if (locks == NULL || read_locks(t->fs, q->ino, locks) < 0)
        return -ENOLCK;
    VS_LOCK_SCOPE(&t->lock);
    h = holder_of_owner(t, q);
    wanted.mount = t->fs->mount;
    wanted.holder = h != NULL ? h->number : q->unique;
    held = file_locks_find_conflict(locks, &wanted);
    if (held == NULL)
        return 0;
    *ret = (struct lock_conflict){ .lock = *held };
    node = node_find(t, q->node);
    if (held->mount != t->fs->mount || node == NULL)
        return 1;
    vs_list_each (h, &node->holders, link) {
        if (h->number != held->holder)
            continue;
        ret->is_local = true;
        ret->owner = h->owner;
        ret->is_releasing =
            h->is_closing || h->is_released || now_ns() - h->closed_ns < LOCK_CLOSE_GRACE_NS;
    }
    return 1;
}

/* ---- closing files ---- */

bool lock_holders_note_close(struct lock_holders *t, const struct lock_close *c)
{
    struct locked_node *node;
    bool releases = false;
    struct holder *h;

    if (t->fs->lock_holders == 0)
        return false;
    VS_LOCK_SCOPE(&t->lock);
    node = node_find(t, c->node);
    if (node == NULL)
        return false;
    vs_list_each (h, &node->holders, link) {
        if (h->origin.fh == c->fh)
            h->closed_ns = now_ns();
        if (close_releases(c, h))
            releases = h->is_closing = true;
    }
    return releases;
}

static struct holder *holder_take_closed(struct lock_holders *t, const struct lock_close *c)
{
    struct holder *h;

    VS_LOCK_SCOPE(&t->lock);
    while ((h = holder_of_close(t, c)) != NULL && h->is_busy)
        pthread_cond_wait(&t->idle, &t->lock);
    if (h != NULL)
        h->is_busy = true;
    return h;
}

void lock_holders_close(struct lock_holders *t, const struct lock_close *c)
{
    struct holder *h;

    while ((h = holder_take_closed(t, c)) != NULL) {
        (void)holder_commit(t, h); /* Each file keeps its error for its own close(). */
        holder_release(t, h);
    }
}

/* ---- the sweep: releases that have failed, and locks that were lost ---- */

/* Return a holder that this sweep has to visit, which is then busy; or NULL. */
static struct holder *holder_take_due(struct lock_holders *t, int64_t sweep_ns, bool checks_losses)
{
    struct locked_node *node, *next;
    struct holder *h;

    VS_LOCK_SCOPE(&t->lock);
    HASH_ITER (hh, t->nodes, node, next) {
        vs_list_each (h, &node->holders, link) {
            const bool is_due = h->is_released || (checks_losses && h->is_exclusive);

            if (!is_due || h->swept_ns == sweep_ns)
                continue;
            h->swept_ns = sweep_ns;
            if (!h->is_busy) {
                h->is_busy = true;
                return h;
            }
            if (checks_losses)
                t->fs->may_have_lost_locks = true;
        }
    }
    return NULL;
}

static void holder_report_loss(struct lock_holders *t, struct holder *h)
{
    struct inode *i = inode_get(t->fs->inodes, h->ino);
    char path[READ_REPORT_PATH_BYTES] = "a file";

    if (i != NULL)
        read_report_path(t->fs, i, path);
    inode_put(t->fs->inodes, i);
    vs_error("%s: another mount got the lock of process %d while the lease of this one had expired "
             "-> nothing can be changed here until that process releases the lock or exits",
             path, (int)h->origin.pid);
    VS_LOCK_SCOPE(&t->lock);
    h->is_lost = true;
}

static void holder_check_loss(struct lock_holders *t, struct holder *h)
{
    VS_AUTO_FREE struct file_locks *locks = malloc(sizeof(*locks));

    if (locks == NULL || read_locks(t->fs, h->ino, locks) < 0) {
        t->fs->may_have_lost_locks = true;
        return;
    }
    for (const struct file_lock *l = locks->at; l < locks->at + locks->count; l++) {
        const bool is_own = l->mount == t->fs->mount && l->holder == h->number;

        if (!is_own || !l->is_lost || l->type != FILE_LOCK_EXCLUSIVE)
            continue;
        if (!h->is_lost)
            holder_report_loss(t, h);
        t->fs->lost_lock_pid = h->origin.pid > 0 ? h->origin.pid : -1;
    }
}

static void sweep(struct vs_worker *worker)
{
    struct lock_holders *t = vs_container_of(worker, struct lock_holders, sweeper);
    const bool checks_losses = atomic_exchange(&t->fs->may_have_lost_locks, false);
    const int64_t sweep_ns = now_ns();
    struct holder *h;

    while (vs_worker_sleep(worker, 0) &&
           (h = holder_take_due(t, sweep_ns, checks_losses)) != NULL) {
        if (h->is_released) {
            holder_release(t, h);
            continue;
        }
        holder_check_loss(t, h);
        holder_put(t, h, false);
    }
    worker->pause_ns = t->fs->lock_holders > 0 ? SWEEP_NS : VS_WORKER_NEVER;
}

/* ---- start and stop ---- */

int lock_holders_start(struct lock_holders **ret, struct vsfs *fs,
                       const struct lock_holders_ops *ops)
{
    const int r = handover_is_takeover() ? 0 : send_release(fs, 0, 0);
    struct lock_holders *t;

    VS_ASSERT(fs->mount != 0);
    if (r < 0)
        return r;
    t = calloc(1, sizeof(*t));
    if (t == NULL)
        return -ENOMEM;
    t->fs = fs;
    t->ops = ops;
    pthread_mutex_init(&t->lock, NULL); /* These calls cannot fail on Linux. */
    pthread_cond_init(&t->idle, NULL);
    vs_worker_start(&t->sweeper, "locks", VS_WORKER_NEVER, VS_WORKER_NEVER, sweep);
    *ret = t;
    return 0;
}

int lock_holders_restore(struct lock_holders *t, struct handover_record *record)
{
    struct holder fields = {
        .record = record,
        .number = record->id,
        .owner = record->count,
        .ino = record->target,
        .is_exclusive = handover_has(record, HANDOVER_EXCLUSIVE),
        .is_released = handover_has(record, HANDOVER_RELEASED),
    };

    VS_ASSERT(record != NULL);
    if (record->name_len != sizeof(fields.origin)) { /* The worker died before its first request. */
        handover_free(record);
        return 0;
    }
    memcpy(&fields.origin, record->name, sizeof(fields.origin));
    if (handover_has(record, HANDOVER_IN_DOUBT))
        fields.doubt_until_ns = now_ns() + VSFS_LOST_ANSWER_NS;
    t->fs->may_have_lost_locks = true;
    VS_LOCK_SCOPE(&t->lock);
    return holder_add(t, record->parent, &fields) != NULL ? 0 : -ENOMEM;
}

void lock_holders_stop(struct lock_holders *t)
{
    if (t == NULL)
        return;
    vs_worker_stop(&t->sweeper);
    if (t->fs->lock_holders > 0)
        (void)send_release(t->fs, 0, 0); /* If this fails, they end with the lease. */
    while (t->nodes != NULL)
        holder_remove(t, vs_list_first(&t->nodes->holders, struct holder, link));
    pthread_cond_destroy(&t->idle);
    pthread_mutex_destroy(&t->lock);
    free(t);
}
