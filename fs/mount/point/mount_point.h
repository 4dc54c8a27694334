/* mount_point: prepares the directory for a mount, and finds the V-Stack mounts of this machine in
 * /proc/self/mountinfo (Linux only). */
#ifndef VS_FS_MOUNT_POINT_MOUNT_POINT_H
#define VS_FS_MOUNT_POINT_MOUNT_POINT_H

#include "common/base/err.h"
#include "common/os/mount_table.h"
#include <limits.h>
#include <stddef.h>
#include <sys/types.h>

#define MOUNT_POINT_FSTYPE     MOUNT_TABLE_LIBRARY
#define MOUNT_POINT_PATH_BYTES 4096

/* The web page, the announcer and programs that look around use a mount for a moment. So commands
 * repeat an unmount that fails with -EBUSY. */
#define MOUNT_POINT_BUSY_TRIES    10
#define MOUNT_POINT_BUSY_PAUSE_US 50000

/* Prepare `path` for a mount. If a dead V-Stack mount is on it, whose process has ended, it is
 * detached. Then `path` must be an existing directory without files. If the result is negative,
 * `why` (512 bytes) is a sentence. */
int mount_point_prepare(const char *path, char why[VS_WHY_BYTES]);
/* 1: there is nothing below `path` but directories that are not mount points; 0: there is, in the
 * entry `ret_other`, which may be NULL; or a negative errno. */
int mount_point_hides_nothing(const char *path, char ret_other[NAME_MAX + 1]);

/* Called for each V-Stack mount, until it returns a value other than 0. The source of a mount is
 * its data directory. */
typedef int mount_point_fn(void *arg, const struct mount_line *mount);
int mount_point_each(mount_point_fn *fn, void *arg);
/* The same for the mount namespace of a process. */
int mount_point_each_of(pid_t pid, mount_point_fn *fn, void *arg);

bool mount_point_is_ours(const char *path);
/* Find the topmost V-Stack mount on `path`. `data` gets its data directory, and *ret_user the uid
 * of its owner, or -1. False: there is none. */
bool mount_point_find(const char *path, char data[MOUNT_POINT_PATH_BYTES], long *ret_user);
/* Find the mount point of the mount with this data directory. False: there is none. */
bool mount_point_of(const char *data, char path[MOUNT_POINT_PATH_BYTES]);

/* Return the absolute path without symbolic links, as the kernel lists it. If `path` is a dead
 * mount or does not exist, only its parent directory is resolved. If that fails, too, `path` is
 * returned unchanged. */
void mount_point_resolve(const char *path, char ret[MOUNT_POINT_PATH_BYTES]);

/* Replace the flags of a mount by these flags of mount(2), which only root may do. Negative
 * errno. */
int mount_point_set_flags(const char *path, unsigned long flags);

/* Detach a mount: as root by a system call, otherwise with fusermount3. -EPERM: it belongs to
 * another user. */
int mount_point_detach(const char *path, bool lazy);

#endif
