/* new_disk: decides which --disk options of an existing library become new nodes.
 *
 * Options outlive disks: after a replacement, the old option names an empty mount point. So a
 * directory is skipped, with a warning, if a node has been there before, or if /etc/fstab expects a
 * disk there that is not mounted. `vstackfs node add` is explicit, and is refused only for the
 * second reason.
 *
 * Threads: any that may block. */
#ifndef VS_FS_MOUNT_START_NEW_DISK_H
#define VS_FS_MOUNT_START_NEW_DISK_H

#include "common/base/err.h"
#include "fs/mount/start/dir.h"

/* Create a node for each new --disk, and count it in d->added. `nodes` includes removed ones. */
int new_disks_add(struct data_dir *d, struct vsfs *fs, const struct ns_node nodes[], unsigned count,
                  char why[VS_WHY_BYTES]);

/* Durably record the present place of a node that is about to get another one. */
int new_disk_exclude(const struct vsfs *fs, const struct ns_node *node);

#endif
