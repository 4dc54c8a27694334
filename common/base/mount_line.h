/* mount_line: one line of /proc/self/mountinfo (proc(5)), which describes a mount.
 *
 * Pure. Threads: any. */
#ifndef VS_COMMON_BASE_MOUNT_LINE_H
#define VS_COMMON_BASE_MOUNT_LINE_H

#include <stdbool.h>
#include <stddef.h>

struct mount_line {
    unsigned long long id;
    bool is_shared; /* mount events propagate to its peers */
    char *type;
    char *path;         /* the mount point */
    char *source;       /* the mounted device, or for FUSE the name that the program gives */
    long user;          /* uid of the owner of a FUSE mount; otherwise -1 */
    unsigned device[2]; /* major and minor number of st_dev, without a system call on the mount */
};

/* Parse a line. False: the type of its file system is not `fstype`, unless that is NULL. The texts
 * of *ret point into `line`, which is changed: fields are separated, and escapes such as \\040 are
 * decoded. */
bool mount_line_parse(char *line, const char *fstype, struct mount_line *ret);

#endif
