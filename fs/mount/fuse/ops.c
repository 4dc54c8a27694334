/* ops: the FUSE session.
 *
 * These features are negotiated with the kernel: no writeback cache, so that writes arrive in order
 * and close() reports their errors; suid and sgid are cleared by this program, which saves a
 * request before each write; parallel directory operations; O_TRUNC as part of the open, because an
 * inbox node must notice it; cached symlinks; file locks that all mounts of a cluster share; file
 * handles that stay valid when the kernel drops its caches; entries and attributes that are cached
 * for long (FUSE_TREE_TIMEOUT_S); ACLs, with the umask left to this program, because a default ACL
 * overrides it. */
#include "fs/mount/fuse/ops.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/memory_size.h"
#include "common/os/waiter.h"
#include "fs/mount/fuse/calls.h"
#include "fs/mount/fuse/inflight.h"
#include "fs/mount/fuse/lock.h"
#include "fs/mount/fuse/loop.h"
#include "fs/mount/fuse/takeover.h"
#include "fs/mount/fuse/view.h"
#include "fs/mount/fuse/wire.h"
#include "fs/mount/inbox/inbox.h"
#include "fs/mount/inode/announce.h"
#include "fs/mount/inode/listing_cache.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/peers/feed_follow.h"
#include "fs/mount/point/mount_copy.h"
#include "fs/mount/start/stop_limit.h"
#include "fs/mount/write/checkpoints.h"
#include "fs/mount/write/orphan.h"
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* A sequential reader has two requests in flight. Beyond this limit readers wait in the kernel,
 * which knows no deadlines. Each asynchronous write may take 1 MiB of memory, so the limit is one
 * request for each 8 MiB of memory. */
#define FUSE_BACKGROUND_MAX          8192
#define FUSE_BACKGROUND_MIN          64
#define FUSE_BACKGROUND_MEMORY_BYTES (8u << 20)

static unsigned background_limit(void)
{
    uint64_t limit = memory_size("") / FUSE_BACKGROUND_MEMORY_BYTES;

    if (limit < FUSE_BACKGROUND_MIN)
        return FUSE_BACKGROUND_MIN;
    return limit < FUSE_BACKGROUND_MAX ? (unsigned)limit : FUSE_BACKGROUND_MAX;
}

static void ops_want(struct fuse_conn_info *conn, unsigned flag)
{
    conn->want |= conn->capable & flag;
}

static void ops_init(void *userdata, struct fuse_conn_info *conn)
{
    fuse_acl_root_forget();
    conn->max_write = FUSE_OPS_BYTES_MAX;
    conn->max_background = background_limit();
    conn->time_gran = 1;
    ops_want(conn, FUSE_CAP_ASYNC_READ | FUSE_CAP_PARALLEL_DIROPS | FUSE_CAP_ATOMIC_O_TRUNC |
                       FUSE_CAP_READDIRPLUS | FUSE_CAP_READDIRPLUS_AUTO | FUSE_CAP_CACHE_SYMLINKS |
                       FUSE_CAP_ASYNC_DIO | FUSE_CAP_EXPORT_SUPPORT | FUSE_CAP_POSIX_ACL |
                       FUSE_CAP_DONT_MASK);
    conn->want &=
        ~(unsigned)(FUSE_CAP_WRITEBACK_CACHE | FUSE_CAP_AUTO_INVAL_DATA | FUSE_CAP_HANDLE_KILLPRIV |
                    FUSE_CAP_POSIX_LOCKS | FUSE_CAP_FLOCK_LOCKS | FUSE_CAP_SPLICE_READ |
                    FUSE_CAP_SPLICE_WRITE | FUSE_CAP_SPLICE_MOVE | FUSE_CAP_IOCTL_DIR);
    if (fuse_locks_are_shared(userdata))
        ops_want(conn, FUSE_CAP_POSIX_LOCKS | FUSE_CAP_FLOCK_LOCKS);
}

static const struct fuse_lowlevel_ops ops_table = {
    .init = ops_init,
    .lookup = fuse_view_lookup,
    .forget = fuse_call_forget,
    .forget_multi = fuse_call_forget_multi,
    .getattr = fuse_view_getattr,
    .setattr = fuse_announce_setattr,
    .readlink = fuse_call_readlink,
    .mknod = fuse_call_mknod,
    .mkdir = fuse_announce_mkdir,
    .symlink = fuse_announce_symlink,
    .link = fuse_call_link,
    .unlink = fuse_announce_unlink,
    .rmdir = fuse_call_rmdir,
    .rename = fuse_call_rename,
    .create = fuse_announce_create,
    .open = fuse_announce_open,
    .read = fuse_call_read,
    .write = fuse_call_write,
    .flush = fuse_lock_flush,
    .release = fuse_lock_release,
    .getlk = fuse_lock_get,
    .setlk = fuse_lock_set,
    .flock = fuse_lock_flock,
    .fsync = fuse_call_fsync,
    .fallocate = fuse_call_fallocate,
    .lseek = fuse_call_lseek,
    .ioctl = fuse_call_ioctl,
    .opendir = fuse_call_opendir,
    .readdir = fuse_view_readdir,
    .readdirplus = fuse_view_readdirplus,
    .releasedir = fuse_call_releasedir,
    .fsyncdir = fuse_call_fsyncdir,
    .statfs = fuse_call_statfs,
    .setxattr = fuse_call_setxattr,
    .getxattr = fuse_view_getxattr,
    .listxattr = fuse_call_listxattr,
    .removexattr = fuse_call_removexattr,
};

/* ---- messages to the kernel ---- */

/* An invalidation of pages or of a name waits, uninterruptibly, for locks that unanswered requests
 * hold. A killed worker would then keep its descriptors, and with them the locks of the metadata
 * and the nodes, while only the next worker could answer those requests. So these messages are sent
 * by a thread that has its own descriptor table, with nothing but /dev/fuse in it. */
static _Atomic(struct vs_exec *) sender; /* NULL without a supervisor */

struct message {
    struct vs_job job;
    struct waiter sent;
    struct vsfs *fs;
    uint64_t ino;
    int64_t offset;
    const char *name; /* NULL: the message concerns the inode */
    size_t len;
    int result;
};

static int sender_start(void)
{
    struct vs_exec *exec;
    int r = vs_exec_start(&exec, "invalidate", 1);

    if (r == 0)
        sender = exec;
    return r;
}

static void message_send(struct vs_job *job)
{
    struct message *m = vs_container_of(job, struct message, job);

    m->result = m->name != NULL
                    ? fuse_lowlevel_notify_inval_entry(m->fs->se, m->ino, m->name, m->len)
                    : fuse_lowlevel_notify_inval_inode(m->fs->se, m->ino, m->offset, 0);
    waiter_wake(&m->sent);
}

/* An idle thread of an executor exits, and its successor shares the table of the process again. */
static void message_send_isolated(struct vs_job *job)
{
    static __thread bool is_isolated;
    const struct message *m = vs_container_of(job, struct message, job);
    const unsigned fd = (unsigned)fuse_session_fd(m->fs->se);

    if (!is_isolated && close_range(fd + 1, ~0U, CLOSE_RANGE_UNSHARE) == 0 && fd > 0)
        close_range(0, fd - 1, 0);
    is_isolated = true;
    message_send(job);
}

static int kernel_send(struct vsfs *fs, uint64_t ino, int64_t offset, const char *name, size_t len)
{
    struct message m = {
        .sent = WAITER_INIT, .fs = fs, .ino = ino, .offset = offset, .name = name, .len = len
    };

    if (sender != NULL && offset >= 0)
        vs_exec_run(sender, &m.job, message_send_isolated);
    else
        message_send(&m.job);
    waiter_wait(&m.sent);
    return m.result;
}

/* The kernel may know a file as two nodes, that of the library and that of the inbox. */
static int kernel_inode(void *arg, uint64_t ino, int64_t offset)
{
    struct vsfs *fs = arg;
    struct inode *i = inode_find(fs->inodes, ino);
    int r;

    if (i != NULL) /* The kernel forgets its ACLs, and may ask for them without a getattr. */
        i->absent_acls = 0;
    inode_put(fs->inodes, i);
    if (ino == NS_INO_ROOT)
        fuse_acl_root_forget();
    r = kernel_send(fs, ino, offset, NULL, 0);
    if (inode_is_known(fs->inodes, INODE_INBOX_FIRST + ino))
        kernel_send(fs, INODE_INBOX_FIRST + ino, offset, NULL, 0);
    return r;
}

static void kernel_entry(void *arg, uint64_t parent, const char *name, size_t len)
{
    struct vsfs *fs = arg;

    listing_cache_note_change(fs->listings);
    kernel_send(fs, parent, 0, name, len);
}

static int kernel_names(void *arg)
{
    const struct vsfs *fs = arg;

    listing_cache_note_change(fs->listings);
    return fuse_wire_forget_names(fs->se);
}

static const struct notify_ops kernel_messages = { kernel_inode, kernel_entry, kernel_names };

/* ---- mount and unmount ---- */

static int ops_session(struct vsfs *fs, const char *opts)
{
    struct fuse_args args = FUSE_ARGS_INIT(0, NULL);
    int r = 0;

    if (fuse_opt_add_arg(&args, "vstackfs") < 0 || fuse_opt_add_arg(&args, "-o") < 0 ||
        fuse_opt_add_arg(&args, opts) < 0)
        r = -ENOMEM;
    if (r == 0)
        fs->se = fuse_session_new(&args, &ops_table, sizeof(ops_table), fs);
    if (r == 0 && fs->se == NULL)
        r = -EINVAL;
    fuse_opt_free_args(&args);
    return r;
}

static dev_t own_device; /* of this process's mount; 0 if unknown */

static dev_t device_at_mount_point(const struct vsfs *fs)
{
    struct mount_identity id;

    return mount_copy_identify(fs->opt.mountpoint, &id) ? id.device : 0;
}

/* A container can keep the session alive after the unmount, and the path may lead to another file
 * system by now. libfuse unmounts that path unless its descriptor reports POLLERR, so the
 * descriptor is replaced with a pipe that has no reader. */
static void ops_unmount_if_ours(struct vsfs *fs)
{
    int fds[2];

    if (handover_is_takeover()) /* libfuse has not mounted, so the supervisor unmounts. */
        return;
    if (own_device != 0 && device_at_mount_point(fs) != own_device && pipe2(fds, O_CLOEXEC) == 0) {
        (void)dup3(fds[1], fuse_session_fd(fs->se), O_CLOEXEC);
        close(fds[0]);
        close(fds[1]);
    }
    fuse_session_unmount(fs->se);
}

static int ops_begin(struct vsfs *fs, const char *opts)
{
    int r = ops_session(fs, opts);

    fuse_loop_catch_signals();
    if (r == 0)
        r = fuse_pools_start();
    if (r == 0)
        r = fuse_snapshots_start(fs);
    fuse_views_start(fs);
    if (r == 0)
        r = fuse_inflight_start(fs);
    if (r == 0)
        r = fuse_locks_start(fs);
    return r;
}

static int ops_start_followers(struct vsfs *fs)
{
    int r = fs->shared ? feed_follow_start(&fs->follow, fs) : 0;

    if (r == 0)
        announce_start(fs->announce);
    return r;
}

int fuse_ops_mount(struct vsfs *fs, const char *opts)
{
    int r = ops_begin(fs, opts);

    if (r == 0)
        r = notify_start(&fs->notify, &kernel_messages, fs);
    if (r == 0 && fuse_session_mount(fs->se, fs->opt.mountpoint) < 0)
        r = -EIO;
    own_device = r == 0 ? device_at_mount_point(fs) : 0;
    if (r == 0)
        r = fuse_wire_attach(fs->se, fuse_session_fd(fs->se));
    if (r == 0 && handover_header() != NULL)
        r = sender_start();
    if (r == 0 && handover_header() != NULL)
        r = fuse_wire_init(fs->se);
    if (r == 0)
        r = ops_start_followers(fs);
    if (r < 0)
        fuse_ops_unmount(fs);
    return r;
}

int fuse_ops_take_over(struct vsfs *fs, int fd)
{
    int r = ops_begin(fs, "subtype=vstackfs");

    if (r == 0)
        r = fuse_wire_attach(fs->se, fd);
    if (r == 0)
        r = sender_start();
    if (r < 0)
        return r;
    fuse_wire_replay_init(fs->se);
    r = notify_start(&fs->notify, &kernel_messages, fs);
    if (r == 0)
        r = fuse_takeover_restore(fs);
    return r < 0 ? r : ops_start_followers(fs);
}

int fuse_ops_fd(const struct vsfs *fs)
{
    return fuse_session_fd(fs->se);
}

void fuse_ops_unmount(struct vsfs *fs)
{
    struct notify *notify = fs->notify;
    struct feed_follow *follow = fs->follow;

    fuse_loop_release_signals();
    if (fs->se == NULL)
        return;
    fuse_locks_cancel();
    fuse_wait_all(); /* Replies need the session. */
    fuse_inflight_stop();
    fs->follow = NULL;
    feed_follow_stop(follow);
    checkpoints_stop(fs->checkpoints);
    fuse_locks_stop();
    inbox_quiesce(fs->inbox);
    orphan_wait();
    fs->notify = NULL;
    notify_stop(notify);
    vs_exec_stop(sender);
    sender = NULL;
    ops_unmount_if_ours(fs);
    stop_limit_unmounted();
    fuse_session_destroy(fs->se);
    fs->se = NULL;
    fuse_pools_stop();
    fuse_snapshots_stop();
    fuse_handles_drop_all();
}
