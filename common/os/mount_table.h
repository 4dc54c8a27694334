/* mount_table: what /etc/fstab and the kernel's list of mounts say about a directory.
 *
 * Failure: if a table cannot be read, the result is false.
 *
 * Threads: any. */
#ifndef VS_COMMON_OS_MOUNT_TABLE_H
#define VS_COMMON_OS_MOUNT_TABLE_H

#include <limits.h>
#include <stdbool.h>

/* Return whether /etc/fstab expects a file system at or above `path` that is not mounted. Then
 * `ret` is its mount point. Only the parent of `path` needs to exist. */
bool mount_table_disk_is_missing(const char *path, char ret[PATH_MAX]);

/* Return whether the absolute `path` is on the root file system. A path that the list of mounts
 * places elsewhere is not accessed, so a hung disk does not block this. */
bool mount_table_is_on_system_disk(const char *path);

#endif
