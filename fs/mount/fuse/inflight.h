/* inflight: the table of FUSE requests that have no reply yet. It lets a process that is being
 * terminated leave a request that waits for a hung disk, node or bucket (DISK_RULES.md).
 *
 * A thread that waits for a disk cannot be cancelled, so a request is *abandoned* instead: the
 * kernel gets its reply early, the operation continues, and its own reply is dropped with ENOENT.
 *
 * FUSE_INTERRUPT alone cannot decide this. The kernel sends it for any signal, once per request
 * (so not for a SIGKILL after a SIGALRM), and never for asynchronous direct I/O. So the signals of
 * a caller that has waited for INFLIGHT_PATIENCE_NS are polled (fs/mount/inode/caller.h), and
 * FUSE_INTERRUPT decides only for callers that are not visible in /proc.
 *
 * With the early reply the kernel releases its locks and the file handle. So later requests that
 * could overtake an abandoned one, or free its handle, are *deferred* until it has finished.
 *
 * One session per process. Threads: any. */
#ifndef VS_FS_MOUNT_FUSE_INFLIGHT_H
#define VS_FS_MOUNT_FUSE_INFLIGHT_H

#include "common/base/clock.h"
#include <stddef.h>

/* VSTACK_MIN_TIMEOUT raises these three times. */
#define INFLIGHT_PATIENCE_NS   VS_NS_PER_S
/* Time from a SIGINT or SIGTERM that the caller handles to the early reply. */
#define INFLIGHT_GRACE_NS      (3 * VS_NS_PER_S)
/* The same if the reply fails a write in progress, or the signal is unknown. */
#define INFLIGHT_LONG_GRACE_NS (30 * VS_NS_PER_S)
/* Releases count against the kernel's limit of background requests, which read-ahead needs too.
 * Waiting releases beyond this number get their reply early; the kernel ignores its result. */
#define INFLIGHT_RELEASES_MAX  8

struct vsfs;

/* -ENOMEM, -EAGAIN. */
int fuse_inflight_start(struct vsfs *fs);
/* Call this after fuse_wait_all(). Allowed also without a start. */
void fuse_inflight_stop(void);

/* Register a request that was read from the kernel, and run its callback unless it is deferred. */
void fuse_inflight_process(void *request, size_t len);
/* Note that the bytes of this thread's write request were accepted, and only its reply waits for
 * buffer space. An early reply then reports success. This is valid only within the callback. */
void fuse_inflight_write_accepted(void);
/* Say whether the caller of a request has received a signal, or has had its reply. */
bool fuse_inflight_is_interrupted(uint64_t unique);
/* Remove a request whose reply is about to be sent. False: it was abandoned, so drop the reply. */
bool fuse_inflight_finish(uint64_t unique);

#endif
