/* known_mounts: the mount points on which the library's nodes have been, one per line in
 * DATA/mount-points. The unit waits for them (packaging/unit-helper.sh), and while one has no disk,
 * no node is created below it.
 *
 * Happy path: a mount point is added when a node is first opened there. Only the user removes one.
 * Failure: if the file cannot be read or written, those two guards are missing, and nothing else.
 *
 * Threads: any that may block. */
#ifndef VS_FS_MOUNT_START_KNOWN_MOUNTS_H
#define VS_FS_MOUNT_START_KNOWN_MOUNTS_H

#include "common/base/err.h"
#include "fs/mount/start/path.h"

/* Record the mount point of the node in `path`, unless the data directory is below it too. */
void known_mounts_add(const struct vsfs *fs, const char *path);

/* Check that `path` may get a new node. -ENODEV: the disk that was there is not mounted. */
int known_mounts_check(const struct vsfs *fs, const char *path, char why[VS_WHY_BYTES]);

#endif
