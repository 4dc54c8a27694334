/* notify: invalidates the kernel's caches of names and inodes.
 *
 * Attributes are invalidated at once, on the caller's thread, because a program that changes a file
 * through the inbox must not get the old ones. To invalidate names and pages, the kernel takes the
 * lock of the directory or page, which a request in flight may hold. So a separate thread sends
 * these messages. It holds no lock, and only file locks wait for it. Failure: when the queue is
 * full or memory is out, the message is dropped, which is logged once; the kernel's cache then
 * expires by its time-outs.
 *
 * Threads: any; callers of notify_attr() may hold inode->names, no other lock. Every function
 * except notify_fence() allows NULL and then does nothing, because tests have no mount. */
#ifndef VS_FS_MOUNT_INODE_NOTIFY_H
#define VS_FS_MOUNT_INODE_NOTIFY_H

#include "common/os/exec.h"
#include <stddef.h>
#include <stdint.h>

#define NOTIFY_QUEUE_MAX 65536

struct notify;
struct fuse_session;

/* Functions that send messages to the kernel. fs/mount/fuse/ops.c has the real ones, tests have
 * their own. */
struct notify_ops {
    /* An `offset` below 0 invalidates only attributes. -ENOENT: the kernel does not know the inode,
     * or not yet. */
    int (*inode)(void *ctx, uint64_t ino, int64_t offset);
    /* `name` ends with a NUL. */
    void (*entry)(void *ctx, uint64_t parent, const char *name, size_t len);
    /* Invalidates all names. -EINVAL: this kernel does not support that. */
    int (*names)(void *ctx);
};

int notify_start(struct notify **ret, const struct notify_ops *ops, void *ctx);
/* Send nothing from now on, and wait for messages that are being sent. Each of them may wait for a
 * lock that a FUSE request holds, so requests must be answered until this returns. */
void notify_close(struct notify *n);
/* Send the queued messages, unless notify_close() was called, and free `n`. The FUSE session must
 * still be open. */
void notify_stop(struct notify *n);

/* Invalidate attributes before this returns. -ENOENT: the kernel does not know the inode, but may
 * learn of it by an answer that is in flight. */
int notify_attr(struct notify *n, uint64_t ino);
void notify_pages(struct notify *n, uint64_t ino); /* Invalidate attributes and content. */
void notify_entry(struct notify *n, uint64_t parent, const char *name, size_t len);
/* Invalidate all names before this returns. -EINVAL: this kernel does not support that; it is older
 * than 6.16. */
int notify_names(struct notify *n);
/* Run the job after all messages that were queued before. */
void notify_fence(struct notify *n, struct vs_job *job);
/* Wait until those messages are sent. The caller must not be serving a read, a write or a lookup.
 */
void notify_wait(struct notify *n);

#endif
