/* fstab: the lines of /etc/fstab for the disks. Lines are only added, never changed or removed.
 *
 * Failure: `why` is a sentence, and the file is as before. Threads: one; calls block. */
#ifndef VS_FS_ADMIN_DISKS_FSTAB_H
#define VS_FS_ADMIN_DISKS_FSTAB_H

#include "fs/admin/disks/list.h"

#define FSTAB_PATH "/etc/fstab"

/* Find the mount point of the disk's file system, however its line names that. */
bool fstab_find_mount_point(const struct host_disk *d, char ret[DISK_PATH_BYTES]);

/* Return whether a line names a file system as TAG=VALUE, such as UUID=... `value` may be "". */
bool fstab_has_tag(const char *tag, const char *value);

/* Append a line for the disk. Needs machine_lock(). */
int fstab_add(const struct host_disk *d, char why[VS_WHY_BYTES]);

#endif
