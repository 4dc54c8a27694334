/* lock: decodes the requests for locks, lets them wait, and commits what their holders have
 * written.
 *
 * These requests wait for the kernel to take invalidations, which may wait for other requests. So
 * they have their own threads. */
#include "fs/mount/fuse/lock.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "fs/mount/fuse/calls.h"
#include "fs/mount/fuse/inflight.h"
#include "fs/mount/fuse/wire.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/peers/lock_holders.h"

#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#define LOCK_THREADS       16
#define POLL_NS_MIN        (2 * VS_NS_PER_MS)
#define POLL_NS_MAX        (200 * VS_NS_PER_MS)
#define POLL_SHARE_OF_WAIT 8  /* A pause is this fraction of the time waited so far. */
#define DEADLOCK_STEPS_MAX 10 /* as in Linux */

struct lock_call {
    struct vs_job job;
    fuse_req_t req;
    uint64_t unique;
    struct file *file;
    struct lock_request q;
    bool may_wait;
    bool has_met_conflict;
    int64_t began_ns;
    /* locks.lock guards the fields from here on. */
    struct vs_list link; /* in locks.calls */
    bool is_sleeping;
    unsigned releases; /* counts those of locks on its file, on this mount */
    bool has_blocker;  /* it waits for a fcntl lock of the owner `blocker` on this mount */
    uint64_t blocker;
};

static struct {
    struct vsfs *fs;
    struct lock_holders *holders; /* NULL: the kernel keeps the locks */
    struct vs_exec *exec;
    pthread_mutex_t lock;
    struct vs_list calls; /* the requests to set a lock that have no reply yet */
    bool is_cancelled;
} locks = { .lock = PTHREAD_MUTEX_INITIALIZER, .calls = VS_LIST_INIT(locks.calls) };

/* ---- what a holder has written ---- */

static int commit_if_dirty(struct vsfs *fs, uint64_t ino, bool is_locked, bool is_exclusive)
{
    struct inode *i = inode_find(fs->inodes, ino);
    int r = 0;

    /* Other holders of a shared lock may be asking for the size (fs/mount/inode/size_doubt.h). */
    if (is_exclusive && i != NULL && inode_state(i).writers > 0) {
        notify_pages(fs->notify, ino); /* The kernel writes the pages of shared mappings back. */
        notify_wait(fs->notify);
    }
    if (i != NULL && wfile_dirty(i)) {
        /* An fsync would end the keyframe cuts of a video that is being copied beside the lock, and
         * replace its old version with half of the new one. */
        const bool is_video_copy = !is_locked && wfile_whole_bytes(fs, i) > 0;

        r = files_commit(fs, i, is_video_copy ? WFILE_CHECKPOINT : WFILE_FSYNC);
    }
    inode_put(fs->inodes, i);
    return r;
}

/* A lock file protects other files, which its holder may keep open. They are those that were opened
 * in its session: that includes its threads and the commands of its script, but no recorder or
 * download beside it, which every release would hold up. */
static int commit_written(struct vsfs *fs, uint64_t ino, pid_t session, bool is_exclusive)
{
    VS_AUTO_FREE uint64_t *inos = NULL;
    const int64_t count = fuse_handles_list_written(session, &inos);
    bool commits_locked_file = is_exclusive;

    if (count < 0)
        return (int)count;
    for (int64_t n = 0; n < count; n++) {
        if (inos[n] == ino)
            commits_locked_file = true;
        else if (is_exclusive)
            (void)commit_if_dirty(fs, inos[n], false, true); /* Its writer gets the error. */
    }
    return commits_locked_file ? commit_if_dirty(fs, ino, true, is_exclusive) : 0;
}

/* Find the inode by which all mounts know an open file. A new file has to be committed for that. If
 * another mount has created it at the same time, both lock the one that got the name. */
static int find_shared_inode(struct lock_call *c)
{
    struct inode *i = c->file->inode;
    struct meta_req winner = { .op = META_LOOKUP };
    struct inode_state state;
    int r;

    c->q.ino = i != NULL ? i->ino : c->q.node;
    if (i == NULL || c->q.lock.type == FILE_LOCK_NONE)
        return 0;
    state = inode_state(i);
    /* A file that replaces another must not do so before it has its content. */
    if (!state.provisional || state.replace)
        return 0;
    r = files_commit(locks.fs, i, WFILE_FSYNC);
    if (r != -EEXIST)
        return r < 0 ? -ENOLCK : 0;
    winner.ino = state.parent;
    winner.name = state.name;
    winner.name_len = state.len;
    if (meta_call(locks.fs->meta, &winner) < 0)
        return -ENOLCK;
    c->q.ino = winner.attr.ino;
    return 0;
}

/* ---- waiting ---- */

/* Under locks.lock. */
static void call_wake(struct lock_call *c)
{
    if (c->is_sleeping && vs_exec_cancel_after(locks.exec, &c->job) == 1)
        vs_exec_submit(locks.exec, &c->job);
    c->is_sleeping = false;
}

static void note_release(uint64_t ino)
{
    struct lock_call *c;

    VS_LOCK_SCOPE(&locks.lock);
    vs_list_each (c, &locks.calls, link) {
        if (c->q.ino != ino)
            continue;
        c->releases++;
        c->has_blocker = false;
        call_wake(c);
    }
}

/* Say whether the owner that `c` waits for waits for that of `c`, directly or through others. Under
 * locks.lock. */
static bool closes_cycle(const struct lock_call *c)
{
    uint64_t owner = c->blocker;

    for (unsigned step = 0; step < DEADLOCK_STEPS_MAX; step++) {
        const struct lock_call *other, *next = NULL;

        vs_list_each (other, &locks.calls, link)
            if (other->has_blocker && other->q.owner == owner)
                next = other;
        if (next == NULL)
            return false;
        if (next->blocker == c->q.owner)
            return true;
        owner = next->blocker;
    }
    return false;
}

/* Say whether a request that must not wait does so for a moment, because the holder of the lock may
 * have closed its file already. On ext4 the request would then succeed. */
static bool awaits_close(const struct lock_call *c, const struct lock_conflict *conflict)
{
    if (conflict->is_local)
        return conflict->is_releasing;
    return c->q.lock.is_flock && vs_now_ns(&vs_clock_system) - c->began_ns < LOCK_CLOSE_GRACE_NS;
}

/* Let a request run again later. `conflict` may be NULL; `releases` is c->releases from before it
 * was read. After a result of 0 the call belongs to the executor. */
static int call_sleep(struct lock_call *c, const struct lock_conflict *conflict, unsigned releases)
{
    int64_t pause_ns = (vs_now_ns(&vs_clock_system) - c->began_ns) / POLL_SHARE_OF_WAIT;

    if (fuse_inflight_is_interrupted(c->unique))
        return -EINTR;
    VS_LOCK_SCOPE(&locks.lock);
    if (locks.is_cancelled)
        return -ENOLCK;
    if (c->releases != releases) {
        vs_exec_submit(locks.exec, &c->job);
        return 0;
    }
    if (conflict != NULL && !c->may_wait && !awaits_close(c, conflict))
        return -EAGAIN;
    c->has_blocker =
        conflict != NULL && conflict->is_local && !conflict->is_releasing && !c->q.lock.is_flock;
    if (c->has_blocker)
        c->blocker = conflict->owner;
    if (c->has_blocker && closes_cycle(c)) {
        c->has_blocker = false;
        return -EDEADLK;
    }
    if (pause_ns < POLL_NS_MIN)
        pause_ns = POLL_NS_MIN;
    if (pause_ns > POLL_NS_MAX)
        pause_ns = POLL_NS_MAX;
    c->is_sleeping = true;
    vs_exec_after(locks.exec, &c->job, pause_ns);
    return 0;
}

/* ---- requests ---- */

static void call_free(struct lock_call *c)
{
    free(c);
    fuse_end();
}

/* Returns 0, 1 with a conflict, or an error of lock_holders_set(). A request that has met a
 * conflict only reads until that has gone, because each attempt is an entry of the journal. */
static int try_to_set(struct lock_call *c, struct lock_conflict *conflict)
{
    int r;

    if (!c->has_met_conflict) {
        r = lock_holders_set(locks.holders, &c->q);
        if (r != -EBUSY)
            return r;
        c->has_met_conflict = true;
    }
    r = lock_holders_find_conflict(locks.holders, &c->q, conflict);
    return r != 0 ? r : lock_holders_set(locks.holders, &c->q);
}

static void set_again(struct vs_job *job)
{
    struct lock_call *c = vs_container_of(job, struct lock_call, job);
    struct lock_conflict conflict;
    unsigned releases;
    int r;

    pthread_mutex_lock(&locks.lock);
    c->is_sleeping = false;
    releases = c->releases;
    pthread_mutex_unlock(&locks.lock);
    r = try_to_set(c, &conflict);
    if (r == 1 || r == -EBUSY || r == -EINPROGRESS) {
        r = call_sleep(c, r == 1 ? &conflict : NULL, releases);
        if (r == 0)
            return;
    }
    pthread_mutex_lock(&locks.lock);
    vs_list_del(&c->link);
    pthread_mutex_unlock(&locks.lock);
    fuse_reply_error(c->req, r);
    call_free(c);
}

static void set_first(struct vs_job *job)
{
    struct lock_call *c = vs_container_of(job, struct lock_call, job);
    const int r = find_shared_inode(c);

    if (r < 0) {
        fuse_reply_error(c->req, r);
        call_free(c);
        return;
    }
    c->job.fn = set_again;
    pthread_mutex_lock(&locks.lock);
    vs_list_add_tail(&locks.calls, &c->link);
    pthread_mutex_unlock(&locks.lock);
    set_again(job);
}

static void get(struct vs_job *job)
{
    struct lock_call *c = vs_container_of(job, struct lock_call, job);
    const struct inode *i = c->file->inode;
    struct flock reply = { .l_type = F_UNLCK };
    struct lock_conflict conflict;
    int r;

    c->q.ino = i != NULL ? i->ino : c->q.node;
    r = lock_holders_find_conflict(locks.holders, &c->q, &conflict);
    if (r == 1) {
        reply.l_type = conflict.lock.type == FILE_LOCK_SHARED ? F_RDLCK : F_WRLCK;
        reply.l_start = (off_t)conflict.lock.first;
        if (conflict.lock.last != FILE_LOCK_END)
            reply.l_len = (off_t)(conflict.lock.last - conflict.lock.first + 1);
        if (conflict.lock.mount == locks.fs->mount) /* Another pid would name a stranger here. */
            reply.l_pid = (pid_t)conflict.lock.pid;
    }
    if (r < 0)
        fuse_reply_error(c->req, r);
    else
        fuse_reply_lock(c->req, &reply);
    call_free(c);
}

static void call_start(fuse_req_t req, fuse_ino_t ino, const struct fuse_file_info *fi,
                       const struct file_lock *lock, bool may_wait, vs_job_fn *fn)
{
    struct file *file = fuse_file(req, fi);
    struct lock_call *c;

    VS_ASSERT(locks.holders != NULL);
    if (file == NULL)
        return;
    c = calloc(1, sizeof(*c));
    if (c == NULL) {
        fuse_reply_err(req, ENOLCK);
        return;
    }
    c->req = req;
    c->unique = fuse_wire_unique();
    c->file = file;
    c->q = (struct lock_request){ .unique = c->unique & ~FUSE_WIRE_RESENT,
                                  .node = ino,
                                  .fh = fi->fh,
                                  .owner = fi->lock_owner,
                                  .session = fuse_caller_session(req),
                                  .lock = *lock };
    c->may_wait = may_wait;
    c->began_ns = vs_now_ns(&vs_clock_system);
    fuse_begin();
    vs_exec_run(locks.exec, &c->job, fn);
}

static struct file_lock lock_of_fcntl(const struct flock *l)
{
    struct file_lock lock = { .first = (uint64_t)l->l_start,
                              .last = FILE_LOCK_END,
                              .pid = (uint32_t)l->l_pid };

    if (l->l_len > 0)
        lock.last = lock.first + (uint64_t)l->l_len - 1;
    if (l->l_type != F_UNLCK)
        lock.type = l->l_type == F_RDLCK ? FILE_LOCK_SHARED : FILE_LOCK_EXCLUSIVE;
    return lock;
}

void fuse_lock_get(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock)
{
    const struct file_lock wanted = lock_of_fcntl(lock);

    call_start(req, ino, fi, &wanted, false, get);
}

void fuse_lock_set(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, struct flock *lock,
                   int may_wait)
{
    const struct file_lock wanted = lock_of_fcntl(lock);

    call_start(req, ino, fi, &wanted, may_wait != 0, set_first);
}

void fuse_lock_flock(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, int op)
{
    struct file_lock wanted = { .last = FILE_LOCK_END,
                                .pid = (uint32_t)fuse_req_ctx(req)->pid,
                                .is_flock = true };

    if ((op & LOCK_UN) == 0)
        wanted.type = (op & LOCK_EX) != 0 ? FILE_LOCK_EXCLUSIVE : FILE_LOCK_SHARED;
    call_start(req, ino, fi, &wanted, (op & LOCK_NB) == 0, set_first);
}

/* ---- closing files ---- */

struct close_call {
    struct vs_job job;
    fuse_req_t req;
    struct fuse_file_info fi;
    struct lock_close close;
};

static void close_file(struct close_call *c)
{
    if (c->close.is_last)
        fuse_call_release(c->req, c->close.node, &c->fi);
    else
        fuse_call_flush(c->req, c->close.node, &c->fi);
}

static void close_with_locks(struct vs_job *job)
{
    struct close_call *c = vs_container_of(job, struct close_call, job);

    lock_holders_close(locks.holders, &c->close);
    close_file(c);
    free(c);
    fuse_end();
}

static void close_start(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi, bool is_last)
{
    struct close_call call = { .req = req,
                               .fi = *fi,
                               .close = { ino, fi->fh, fi->lock_owner, is_last } };
    struct close_call *c;

    if (locks.holders == NULL || !lock_holders_note_close(locks.holders, &call.close)) {
        close_file(&call);
        return;
    }
    c = malloc(sizeof(*c));
    if (c == NULL) { /* The kernel does not repeat a close, so this thread has to wait. */
        lock_holders_close(locks.holders, &call.close);
        close_file(&call);
        return;
    }
    *c = call;
    fuse_begin();
    vs_exec_run(locks.exec, &c->job, close_with_locks);
}

void fuse_lock_flush(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    close_start(req, ino, fi, false);
}

void fuse_lock_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    close_start(req, ino, fi, true);
}

/* ---- start and stop ---- */

bool fuse_locks_are_shared(const struct vsfs *fs)
{
    return fs->lease != NULL;
}

int fuse_locks_start(struct vsfs *fs)
{
    static const struct lock_holders_ops ops = { commit_written, note_release };
    int r;

    if (!fuse_locks_are_shared(fs))
        return 0;
    locks.fs = fs;
    locks.is_cancelled = false;
    r = vs_exec_start(&locks.exec, "locks", LOCK_THREADS);
    return r < 0 ? r : lock_holders_start(&locks.holders, fs, &ops);
}

int fuse_locks_restore(struct handover_record *record)
{
    VS_ASSERT(locks.holders != NULL);
    return lock_holders_restore(locks.holders, record);
}

bool fuse_locks_have_waiter(void)
{
    const struct lock_call *c;

    VS_LOCK_SCOPE(&locks.lock);
    vs_list_each (c, &locks.calls, link)
        if (c->is_sleeping && c->may_wait)
            return true;
    return false;
}

void fuse_locks_cancel(void)
{
    struct lock_call *c;

    VS_LOCK_SCOPE(&locks.lock);
    locks.is_cancelled = true;
    vs_list_each (c, &locks.calls, link)
        call_wake(c);
}

void fuse_locks_stop(void)
{
    lock_holders_stop(vs_take(&locks.holders));
    vs_exec_stop(vs_take(&locks.exec));
}
