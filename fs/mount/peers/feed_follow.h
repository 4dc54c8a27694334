/* feed_follow: gets the changes by other mounts of the cluster, and invalidates the caches of this
 * mount and its kernel.
 *
 * Happy path: a thread requests changes from the metadata, one request after the other. Most are
 * long polls, which any replica answers. Every FEED_FOLLOW_STRICT_MS there is a strict request,
 * whose answer has every change that was acknowledged to any client before. Changes by others are
 * noted (fs/mount/inode/cache_guard.h), and invalidate the caches of this mount and the kernel.
 * When the kernel has received all messages, the mount is "live" for a while, and may cache.
 * Changes by this mount are skipped, because the kernel got them as answers to its own requests.
 *
 * Failure: without an answer for CACHE_GUARD_LIVE_NS, or if the answer is "reset", all caches of
 * the kernel are invalidated, and nothing may be cached until the mount is live again. A change by
 * this mount whose answer was lost may still be applied later: so for VSFS_LOST_ANSWER_NS its own
 * changes are treated like those of others.
 *
 * Kernels before 6.16 cannot invalidate all names at once, so there names are cached for only
 * FEED_FOLLOW_NAMES_S, and a later scan of a directory is prefetched again
 * (fs/mount/inode/dir_view.h).
 *
 * Threads: it has its own thread, which shares its work with feed_follow_catch_up(). */
#ifndef VS_FS_MOUNT_PEERS_FEED_FOLLOW_H
#define VS_FS_MOUNT_PEERS_FEED_FOLLOW_H

#include "fs/mount/inode/vsfs.h"

#define FEED_FOLLOW_WAIT_MS   250
#define FEED_FOLLOW_STRICT_MS 300
#define FEED_FOLLOW_AGAIN_NS  (50 * VS_NS_PER_MS) /* pause after a failed request */
#define FEED_FOLLOW_NAMES_S   1.0

struct feed_follow;

/* This needs fs->guard and fs->notify. It waits for one request to the metadata, so that every
 * later change causes an inotify event. -ENOMEM, -EAGAIN. */
int feed_follow_start(struct feed_follow **ret, struct vsfs *fs);
/* Call this before the client of the metadata and fs->notify are stopped. NULL is allowed. */
void feed_follow_stop(struct feed_follow *w);

/* Return when neither this mount nor its kernel has cached anything that was changed up to this
 * slot of the journal. This blocks. Errors are those of the metadata. */
int feed_follow_catch_up(struct feed_follow *w, uint64_t slot);

/* Say whether names may be cached for long, because the kernel can invalidate all of them at once.
 * True for NULL, because then no other mount changes names. */
bool feed_follow_names_long(const struct feed_follow *w);

#endif
