/* mount_copy: finds the other places where a mount is attached: bind mounts, and mounts in other
 * mount namespaces, such as containers. The kernel ends a FUSE session only when the last of them
 * is unmounted.
 *
 * No function sends a request to a mount. Processes that the caller may not inspect are skipped.
 * Linux only. Threads: any. */
#ifndef VS_FS_MOUNT_POINT_MOUNT_COPY_H
#define VS_FS_MOUNT_POINT_MOUNT_COPY_H

#include "fs/mount/point/mount_point.h"
#include <sys/types.h>

/* Identifies a mounted file system. The device number alone is reused after an unmount. */
struct mount_identity {
    dev_t device;
    char data[MOUNT_POINT_PATH_BYTES]; /* its data directory */
    long user;                         /* uid of its owner, or -1 */
};

/* Identify the topmost V-Stack mount on `path`. False: there is none. */
bool mount_copy_identify(const char *path, struct mount_identity *ret);

/* Find a mount point of the file system in the mount namespace of a process. False: none. */
bool mount_copy_find(const struct mount_identity *id, pid_t pid, char ret[MOUNT_POINT_PATH_BYTES]);

/* Return a process of another mount namespace in which the file system is mounted, or 0. */
pid_t mount_copy_in_container(const struct mount_identity *id);
/* Return a process of another mount namespace that has one of its files open, or 0. */
pid_t mount_copy_open_in_container(const struct mount_identity *id);

#endif
