/* mount_table: what /etc/fstab and the kernel's list of mounts say about a directory; the
 * wrapper of libmount.
 *
 * Failure: if a table cannot be read, the result is false.
 *
 * Threads: any. */
#ifndef VS_COMMON_OS_MOUNT_TABLE_H
#define VS_COMMON_OS_MOUNT_TABLE_H

#include <limits.h>

#define MOUNT_TABLE_OWN      "/proc/self/mountinfo"
/* types of file systems */
#define MOUNT_TABLE_LIBRARY  "fuse.vstackfs"
#define MOUNT_TABLE_MERGERFS "fuse.mergerfs"

/* One line of a mountinfo file (proc(5)). */
struct mount_line {
    unsigned long long id;
    bool is_shared;     /* mount events propagate to its peers */
    bool allows_others; /* It is a FUSE mount with allow_other. */
    const char *type;
    const char *path;   /* the mount point */
    const char *source; /* the mounted device, or for FUSE the name that the program gives */
    long user;          /* uid of the owner of a FUSE mount; otherwise -1 */
    unsigned device[2]; /* major and minor number of st_dev, without a system call on the mount */
};

/* `mount` is valid during the call. A result other than 0 ends the list, and is returned. */
typedef int mount_table_fn(void *arg, const struct mount_line *mount);
/* Call `fn` for each mount in a mountinfo file; with an `fstype`, only for those of that type. A
 * negative errno if the file cannot be opened. */
int mount_table_each(const char *mountinfo, const char *fstype, mount_table_fn *fn, void *arg);

/* Return whether `path` is at or below `mount_point`, by their texts. */
bool mount_table_is_below(const char *path, const char *mount_point);

/* Find the longest mount point at or above the absolute `path`, which is not accessed. */
bool mount_table_find_holder(const char *path, char ret[PATH_MAX]);

struct mount_place {
    char path[PATH_MAX];        /* without symbolic links, if at least its parent exists */
    char mount_point[PATH_MAX]; /* the longest one that is a prefix of `path` */
};

/* The same after resolving `path`, which need not exist if it is absolute. */
bool mount_table_locate(const char *path, struct mount_place *ret);

/* Return whether /etc/fstab has an entry with this mount point. */
bool mount_table_fstab_has(const char *mount_point);

/* Return whether /etc/fstab expects a file system at or above `path` that is not mounted. Then
 * `ret` is its mount point. Only the parent of `path` needs to exist. */
bool mount_table_disk_is_missing(const char *path, char ret[PATH_MAX]);

/* Return whether the /etc/fstab entry for the file system of the absolute `path` stops the boot in
 * emergency mode if its disk is dead. Then `ret` is its mount point. The system's own file systems
 * do not count. `path` is not accessed. */
bool mount_table_disk_blocks_boot(const char *path, char ret[PATH_MAX]);

/* Return whether a file system of this type is mounted at or above `path`, even if another one is
 * mounted in between. Then `ret` is its mount point. Only the parent of `path` needs to exist. */
bool mount_table_find_above(const char *path, const char *fstype, char ret[PATH_MAX]);

/* Return whether the absolute `path` is on the root file system. A path that the list of mounts
 * places elsewhere is not accessed, so a hung disk does not block this. */
bool mount_table_is_on_system_disk(const char *path);

#endif
