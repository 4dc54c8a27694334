/* mount_unit: finds out whether vstackfs.service runs a mount, so that advice names the commands
 * and files that apply to it. Anything that cannot be read counts as "no". Threads: any. */
#ifndef VS_FS_MOUNT_POINT_MOUNT_UNIT_H
#define VS_FS_MOUNT_POINT_MOUNT_UNIT_H

#include <sys/types.h>

#define MOUNT_UNIT_STOP    "systemctl stop vstackfs"
#define MOUNT_UNIT_RESTART "systemctl restart vstackfs"
#define MOUNT_UNIT_CONF    "/etc/vstack/mount.conf"
#define MOUNT_UNIT_ANSWERS "/etc/vstack/setup.conf" /* exists after `vstackfs setup` */

#define MOUNT_UNIT_NAME_BYTES 256

/* Find the system's service or mount unit that runs the mount with this data directory. */
bool mount_unit_of_data(const char *data, char ret[MOUNT_UNIT_NAME_BYTES]);

bool mount_unit_has_process(pid_t pid);
/* Return whether the unit runs the mount that has this data directory, or is on this path. */
bool mount_unit_has_data(const char *data);
bool mount_unit_has_mount(const char *path);

#endif
