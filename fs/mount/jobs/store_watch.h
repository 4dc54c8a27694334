/* store_watch: logs when a store of the mount goes down, becomes read-only, or is up again.
 *
 * Reads and uploads do not need it: the log tells users which disk has failed, since when, and what
 * to do. Happy path: every STORE_WATCH_S the health of each store is compared with the last one,
 * and a change is logged in one line. Stores that were down at the start of the mount were logged
 * then.
 *
 * Threads: start and stop by the thread that starts and stops the mount; the checks run on
 * fs->ops. */
#ifndef VS_FS_MOUNT_JOBS_STORE_WATCH_H
#define VS_FS_MOUNT_JOBS_STORE_WATCH_H

#include "fs/mount/inode/vsfs.h"

#define STORE_WATCH_S 2

struct store_watch;

int store_watch_start(struct store_watch **ret, struct vsfs *fs);
/* Wait for a running check, and stop. NULL is allowed. */
void store_watch_stop(struct store_watch *w);

#endif
