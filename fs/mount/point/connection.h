/* connection: aborts the FUSE connection of a mount. Every call into the mount then ends with an
 * error, even one that would otherwise wait for ever.
 *
 * The kernel does that by itself when the last descriptor of /dev/fuse is closed. But a killed
 * worker can keep one: its thread that invalidates a name or a page waits, uninterruptibly, for a
 * lock whose owner waits for a reply from that worker.
 *
 * Threads: any. */
#ifndef VS_FS_MOUNT_POINT_CONNECTION_H
#define VS_FS_MOUNT_POINT_CONNECTION_H

#include <sys/types.h>

/* Open the `abort` file of the mount with this device number. The descriptor refers to that
 * connection alone, even after an unmount and when the number is reused. Negative errno: the caller
 * is neither root nor the owner, or is not root and /sys/fs/fuse/connections is not mounted. */
int connection_open(dev_t device);
/* Abort the connection of that descriptor, if it still exists. Negative errno. */
int connection_abort(int fd);

/* Abort the connection of the V-Stack mount on `mountpoint`, and detach the mount. A failure to
 * abort is logged. Returns the result of mount_point_detach(). */
int connection_cut(const char *mountpoint);

#endif
