/* inflight: tracks, abandons and defers FUSE requests.
 *
 * Lock order: table.lock, then the lock of the inode table. The lock is not held while /proc is
 * read or the kernel is called. */
#include "fs/mount/fuse/inflight.h"
#include "common/base/cleanup.h"
#include "common/os/min_timeout.h"
#include "fs/mount/fuse/reply.h"
#include "fs/mount/fuse/resent.h"
#include "fs/mount/fuse/wire.h"
#include "fs/mount/inode/caller.h"
#include "fs/mount/inode/notify.h"
#include <errno.h>
#include <linux/fuse.h>
#include <stdlib.h>
#include <string.h>

#define INFLIGHT_BUCKETS          256
#define INFLIGHT_POLL_NS          (250 * VS_NS_PER_MS)
/* Callers that one poll examines. An overloaded mount has thousands of overdue requests. */
#define INFLIGHT_POLL_CALLERS_MAX 64

enum request_kind {
    REQUEST_READS,   /* changes nothing */
    REQUEST_WRITES,  /* changes or commits an open file */
    REQUEST_CHANGES, /* changes an inode or directory that was found by its name */
    REQUEST_REMOVES, /* removes or replaces a name */
    REQUEST_RELEASES,
};

/* `table.lock` guards all fields that change. */
struct request {
    struct vs_list by_unique, by_age;
    struct vs_list by_state; /* link in table.abandoned or table.deferred */
    struct fuse_in_header in;
    enum request_kind kind;
    uint32_t write_bytes;
    bool is_writeback; /* pages of a shared mapping, for which no caller waits */
    bool is_accepted, is_interrupted, is_deferred, is_abandoned;
    bool follows_removal; /* whether it has waited for an abandoned removal */
    int64_t began_ns;
    int64_t signalled_ns; /* since when the caller has been asked to stop, or 0 */
    uint64_t round;       /* the last one that has examined it */
    struct inode *node;   /* of an abandoned request, which the kernel may forget; or NULL */
    uint8_t *copy;        /* in.len bytes, if it was deferred or removes a name; or NULL */
};

static struct {
    pthread_mutex_t lock;
    struct vsfs *fs;
    struct vs_exec *exec; /* has one thread */
    struct vs_job poll_job, resume_job;
    bool is_polling, is_resuming; /* whether these jobs are submitted */
    uint64_t round;               /* one pass over all overdue requests, in one or more polls */
    struct vs_list buckets[INFLIGHT_BUCKETS], by_age, abandoned, deferred;
} table = { .lock = PTHREAD_MUTEX_INITIALIZER, .round = 1 };

static thread_local uint64_t current_unique; /* of the request whose callback runs here */

static struct vs_list *bucket_of(uint64_t unique)
{
    return &table.buckets[unique / 2 % INFLIGHT_BUCKETS]; /* The kernel counts in steps of 2. */
}

static struct request *request_find(uint64_t unique)
{
    struct request *r;

    vs_list_each (r, bucket_of(unique), by_unique)
        if (r->in.unique == unique)
            return r;
    return NULL;
}

static void request_unlink(struct request *r)
{
    vs_list_del(&r->by_unique);
    vs_list_del(&r->by_age);
    vs_list_del(&r->by_state);
}

static bool releases_file(const struct request *r)
{
    return r->in.opcode == FUSE_RELEASE && !control_owns(r->in.nodeid);
}

static void request_free(struct request *r)
{
    table.fs->releases -= releases_file(r);
    fuse_resent_count(r->in.unique, -1);
    inode_put(table.fs->inodes, r->node);
    free(r->copy);
    free(r);
}

static enum request_kind kind_of(const struct fuse_in_header *in, const void *request)
{
    struct fuse_open_in open;

    switch (in->opcode) {
    case FUSE_WRITE:
    case FUSE_FLUSH:
    case FUSE_FSYNC:
    case FUSE_FALLOCATE:
        return REQUEST_WRITES;
    case FUSE_OPEN:
        fuse_wire_arg(request, in->len, &open, sizeof(open));
        return files_open_writes((int)open.flags) ? REQUEST_CHANGES : REQUEST_READS;
    case FUSE_SETATTR:
    case FUSE_SETXATTR:
    case FUSE_REMOVEXATTR:
    case FUSE_CREATE:
    case FUSE_MKNOD:
    case FUSE_MKDIR:
    case FUSE_SYMLINK:
    case FUSE_LINK:
        return REQUEST_CHANGES;
    case FUSE_UNLINK:
    case FUSE_RMDIR:
    case FUSE_RENAME:
    case FUSE_RENAME2:
        return REQUEST_REMOVES;
    case FUSE_RELEASE:
    case FUSE_RELEASEDIR:
        return REQUEST_RELEASES;
    default:
        return REQUEST_READS;
    }
}

/* ---- deferring requests ---- */

/* Say whether `r` must wait for an abandoned request. The inode that a removal affects is not
 * known here, so it holds up all changes by name: a file that was rewritten meanwhile would be
 * lost. Those changes need the metadata, for which the removal waits, anyway. */
static bool request_conflicts(const struct request *r, const struct request *abandoned)
{
    bool is_same_node = r->in.nodeid == abandoned->in.nodeid;

    if (r->kind == REQUEST_RELEASES)
        return is_same_node;
    if (r->kind == REQUEST_READS || abandoned->kind == REQUEST_READS)
        return false;
    return is_same_node || (abandoned->kind == REQUEST_REMOVES && r->kind != REQUEST_WRITES &&
                            !control_owns(r->in.nodeid));
}

static bool request_must_wait(struct request *r)
{
    struct request *abandoned;
    bool must_wait = false;

    vs_list_each (abandoned, &table.abandoned, by_state) {
        if (!request_conflicts(r, abandoned))
            continue;
        must_wait = true;
        r->follows_removal |= abandoned->kind == REQUEST_REMOVES;
    }
    return must_wait;
}

static void run_callback(uint64_t unique, void *request, size_t len)
{
    current_unique = unique;
    fuse_wire_process(table.fs->se, request, len);
}

/* Take a deferred request that may run now. Returns its bytes, which the caller frees, or NULL.
 * *ret_is_stale: it opens an inode that may have lost its name, so the lookup must be repeated. */
static uint8_t *take_resumable(struct fuse_in_header *ret, bool *ret_is_stale)
{
    struct request *r;

    VS_LOCK_SCOPE(&table.lock);
    vs_list_each (r, &table.deferred, by_state) {
        uint8_t *bytes = r->copy;

        if (request_must_wait(r))
            continue;
        vs_list_del(&r->by_state);
        r->is_deferred = false;
        /* The reply frees `r`, perhaps before the callback returns. A removal has two copies. */
        r->copy = r->kind == REQUEST_REMOVES ? malloc(r->in.len) : NULL;
        if (r->copy != NULL)
            memcpy(r->copy, bytes, r->in.len);
        *ret = r->in;
        *ret_is_stale = r->in.opcode == FUSE_OPEN && r->follows_removal;
        return bytes;
    }
    table.is_resuming = false;
    return NULL;
}

/* Deferred requests need no order among themselves, because none of them has had a reply. */
static void resume_deferred(struct vs_job *job)
{
    struct fuse_in_header in;
    uint8_t *bytes;
    bool is_stale;

    (void)job;
    while ((bytes = take_resumable(&in, &is_stale)) != NULL) {
        if (!is_stale)
            run_callback(in.unique, bytes, in.len);
        else if (fuse_inflight_finish(in.unique))
            fuse_wire_reply(table.fs->se, in.unique, -ESTALE, NULL, 0);
        free(bytes);
        fuse_end();
    }
}

/* ---- abandoning requests ---- */

/* Say whether this is the close() by a process that has just left a request on the same file. */
static bool is_close_after_signal(const struct request *r)
{
    struct request *abandoned;

    vs_list_each (abandoned, &table.abandoned, by_state)
        if (r->in.opcode == FUSE_FLUSH && abandoned->in.nodeid == r->in.nodeid &&
            abandoned->in.pid == r->in.pid)
            return true;
    return false;
}

static bool request_is_due(struct request *r, enum caller_state caller, int64_t now_ns)
{
    bool fails_write = r->in.opcode == FUSE_WRITE && !r->is_accepted && !r->is_deferred;
    bool is_signalled = caller == CALLER_STOPPING || is_close_after_signal(r) ||
                        (caller == CALLER_UNKNOWN && r->is_interrupted);

    if (caller == CALLER_DYING)
        return true;
    if (!is_signalled || r->signalled_ns == 0)
        r->signalled_ns = is_signalled ? now_ns : 0;
    return is_signalled &&
           now_ns - r->signalled_ns >= vs_timeout_ns(fails_write || caller == CALLER_UNKNOWN
                                                         ? INFLIGHT_LONG_GRACE_NS
                                                         : INFLIGHT_GRACE_NS);
}

/* Return the result of the early reply. EINTR means "nothing was done" to a program, which may
 * repeat an append, and most take it for success in close(). So a change in progress gets EIO. */
static int early_result(const struct request *r)
{
    if (r->is_accepted || r->kind == REQUEST_RELEASES)
        return 0;
    if (r->in.opcode == FUSE_FLUSH)
        return -EIO;
    return r->kind == REQUEST_READS || r->is_deferred ? -EINTR : -EIO;
}

/* Send the early reply. The caller holds the lock, which this releases for a moment. */
static void request_abandon(struct request *r)
{
    struct fuse_write_out written = { .size = r->write_bytes };
    bool is_dropped = r->is_deferred && r->kind != REQUEST_RELEASES;
    size_t len = r->is_accepted ? sizeof(written) : 0;
    uint64_t unique = r->in.unique;
    int result = early_result(r);

    r->is_abandoned = true;
    if (is_dropped) {
        request_unlink(r);
    } else if (r->kind != REQUEST_RELEASES) {
        r->node = inode_find(table.fs->inodes, r->in.nodeid);
        vs_list_add_tail(&table.abandoned, &r->by_state);
    }
    pthread_mutex_unlock(&table.lock);
    fuse_wire_reply(table.fs->se, unique, result, &written, len);
    if (is_dropped) {
        request_free(r);
        fuse_end();
    }
    pthread_mutex_lock(&table.lock);
}

/* Return the oldest request that has waited long enough, and that this round has not examined. */
static struct request *next_overdue(int64_t now_ns)
{
    unsigned releases = 0;
    struct request *r;

    vs_list_each (r, &table.by_age, by_age) {
        if (now_ns - r->began_ns < vs_timeout_ns(INFLIGHT_PATIENCE_NS))
            break;
        if (r->is_abandoned || r->is_writeback || r->round == table.round ||
            (r->kind == REQUEST_RELEASES && ++releases <= INFLIGHT_RELEASES_MAX))
            continue;
        r->round = table.round;
        return r;
    }
    return NULL;
}

static void poll_callers(struct vs_job *job)
{
    int64_t now_ns = vs_now_ns(&vs_clock_system);
    unsigned callers = 0;
    struct request *r;

    VS_LOCK_SCOPE(&table.lock);
    while (callers < INFLIGHT_POLL_CALLERS_MAX && (r = next_overdue(now_ns)) != NULL) {
        struct fuse_in_header in = r->in;
        enum caller_state caller;

        if (r->kind == REQUEST_RELEASES) {
            request_abandon(r);
            continue;
        }
        pthread_mutex_unlock(&table.lock);
        caller = caller_state((pid_t)in.pid);
        callers++;
        pthread_mutex_lock(&table.lock);
        r = request_find(in.unique);
        if (r != NULL && request_is_due(r, caller, now_ns))
            request_abandon(r);
    }
    if (callers < INFLIGHT_POLL_CALLERS_MAX)
        table.round++;
    table.is_polling = !vs_list_empty(&table.by_age);
    if (table.is_polling)
        vs_exec_after(table.exec, job, INFLIGHT_POLL_NS);
}

/* The kernel has not learnt of an abandoned removal, and may have cached its names again. */
static void invalidate_names(const struct request *r)
{
    const char *name = (const char *)r->copy + sizeof(r->in), *end = (char *)r->copy + r->in.len;
    struct fuse_rename_in rename = { 0 };
    size_t fixed = r->in.opcode == FUSE_RENAME    ? sizeof(struct fuse_rename_in)
                   : r->in.opcode == FUSE_RENAME2 ? sizeof(struct fuse_rename2_in)
                                                  : 0;
    size_t len;

    if (fixed >= (size_t)(end - name))
        return;
    name += fixed;
    len = strnlen(name, (size_t)(end - name));
    notify_entry(table.fs->notify, r->in.nodeid, name, len);
    if (fixed == 0 || len + 1 >= (size_t)(end - name))
        return;
    name += len + 1;
    fuse_wire_arg(r->copy, r->in.len, &rename, sizeof(rename));
    notify_entry(table.fs->notify, rename.newdir, name, strnlen(name, (size_t)(end - name)));
    notify_pages(table.fs->notify, rename.newdir);
}

bool fuse_inflight_finish(uint64_t unique)
{
    struct request *r;
    bool is_abandoned;

    {
        VS_LOCK_SCOPE(&table.lock);
        r = request_find(unique);
        if (r == NULL)
            return true;
        request_unlink(r);
        if (r->is_abandoned && !table.is_resuming) {
            table.is_resuming = true;
            vs_exec_run(table.exec, &table.resume_job, resume_deferred);
        }
    }
    is_abandoned = r->is_abandoned;
    if (is_abandoned && r->kind == REQUEST_REMOVES && r->copy != NULL)
        invalidate_names(r);
    if (is_abandoned && r->kind != REQUEST_READS && r->kind != REQUEST_RELEASES)
        notify_pages(table.fs->notify, r->in.nodeid);
    request_free(r);
    return !is_abandoned;
}

/* ---- new requests ---- */

void fuse_inflight_write_accepted(void)
{
    struct request *r;

    VS_LOCK_SCOPE(&table.lock);
    r = request_find(current_unique);
    if (r != NULL) /* Otherwise it has its reply already. */
        r->is_accepted = true;
}

bool fuse_inflight_is_interrupted(uint64_t unique)
{
    const struct request *r;

    VS_LOCK_SCOPE(&table.lock);
    r = request_find(unique);
    return r == NULL || r->is_interrupted || r->is_abandoned;
}

static void note_interrupt(const struct fuse_in_header *in, const void *request)
{
    struct fuse_interrupt_in arg;
    struct request *r;

    fuse_wire_arg(request, in->len, &arg, sizeof(arg));
    {
        VS_LOCK_SCOPE(&table.lock);
        r = request_find(arg.unique);
        if (r != NULL) {
            r->is_interrupted = true;
            return;
        }
    }
    /* Another thread may be about to register it. If so, the kernel repeats the interrupt. */
    fuse_wire_reply(table.fs->se, in->unique, -EAGAIN, NULL, 0);
}

/* Add a request to the table. 1: it may run; 0: it is deferred; -ENOMEM. */
static int request_add(const struct fuse_in_header *in, const void *request)
{
    VS_AUTO_FREE struct request *r = calloc(1, sizeof(*r));
    struct fuse_write_in write = { 0 };
    bool is_deferred;

    if (r == NULL)
        return -ENOMEM;
    if (in->opcode == FUSE_WRITE)
        fuse_wire_arg(request, in->len, &write, sizeof(write));
    r->in = *in;
    r->kind = kind_of(in, request);
    r->write_bytes = write.size;
    r->is_writeback = (write.write_flags & FUSE_WRITE_CACHE) != 0;
    r->began_ns = vs_now_ns(&vs_clock_system);
    vs_list_init(&r->by_state);
    VS_LOCK_SCOPE(&table.lock);
    is_deferred = r->is_deferred = request_must_wait(r);
    if (is_deferred || r->kind == REQUEST_REMOVES) {
        r->copy = malloc(in->len);
        if (r->copy == NULL)
            return -ENOMEM;
        memcpy(r->copy, request, in->len);
    }
    if (is_deferred) {
        fuse_begin();
        vs_list_add_tail(&table.deferred, &r->by_state);
    }
    fuse_resent_count(in->unique, 1);
    table.fs->releases += releases_file(r);
    vs_list_add_tail(bucket_of(in->unique), &r->by_unique);
    vs_list_add_tail(&table.by_age, &r->by_age);
    r = NULL;
    if (!table.is_polling)
        vs_exec_after(table.exec, &table.poll_job, INFLIGHT_PATIENCE_NS);
    table.is_polling = true;
    return !is_deferred;
}

void fuse_inflight_process(void *request, size_t len)
{
    struct fuse_in_header in;
    int r = 1;

    if (len < sizeof(in))
        return;
    memcpy(&in, request, sizeof(in));
    in.len = (uint32_t)len;
    if (in.opcode == FUSE_INTERRUPT) {
        note_interrupt(&in, request);
        return;
    }
    if (fuse_wire_has_reply(in.opcode) && in.opcode != FUSE_INIT) {
        r = fuse_resent_admit(table.fs, in.opcode, in.unique, in.pid);
        if (r == 0)
            r = request_add(&in, request);
    }
    if (r < 0)
        fuse_wire_reply(table.fs->se, in.unique, r, NULL, 0);
    else if (r == 1)
        run_callback(in.unique, request, len);
}

int fuse_inflight_start(struct vsfs *fs)
{
    for (unsigned n = 0; n < INFLIGHT_BUCKETS; n++)
        vs_list_init(&table.buckets[n]);
    vs_list_init(&table.by_age);
    vs_list_init(&table.abandoned);
    vs_list_init(&table.deferred);
    table.fs = fs;
    table.poll_job = (struct vs_job){ .fn = poll_callers };
    table.is_polling = table.is_resuming = false;
    return vs_exec_start(&table.exec, "inflight", 1);
}

void fuse_inflight_stop(void)
{
    vs_exec_stop(table.exec);
    table.exec = NULL;
}
