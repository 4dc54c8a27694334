/* connection: aborts the FUSE connection of a mount. Root can force an unmount. Other users write
 * to the `abort` file of their connection, if /sys/fs/fuse/connections is mounted. */
#include "fs/mounts/connection.h"
#include "common/base/cleanup.h"
#include "common/base/log.h"
#include "fs/mounts/mount_point.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <unistd.h>

struct connection_wanted {
    const char *mountpoint;
    /* name of its directory in /sys/fs/fuse/connections, which is the minor device number; -1 if it
     * was not found */
    int number;
};

static int connection_find(void *arg, const struct mount_line *mount)
{
    struct connection_wanted *w = arg;

    if (strcmp(mount->path, w->mountpoint) == 0)
        w->number = (int)mount->device[1]; /* The last match is the mount on top. */
    return 0;
}

void connection_cut(const char *mountpoint, bool detach)
{
    struct connection_wanted w = { .mountpoint = mountpoint, .number = -1 };
    char path[64];
    VS_AUTO_FD int fd = -1;
    /* While a descriptor on the mount point is open, umount2() cannot unmount it and only aborts
     * the connection. */
    VS_AUTO_FD int use = detach ? -1 : open(mountpoint, O_PATH | O_CLOEXEC);

    if (umount2(mountpoint, MNT_FORCE | (detach ? MNT_DETACH : 0) | UMOUNT_NOFOLLOW) == 0 ||
        errno == EBUSY)
        return;
    (void)mount_point_each(connection_find, &w);
    snprintf(path, sizeof(path), "/sys/fs/fuse/connections/%d/abort", w.number);
    fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0 || write(fd, "1", 1) < 0)
        vs_warn("mount %s: cannot abort its FUSE connection -> if its process hangs, umount -f %s "
                "frees it",
                mountpoint, mountpoint);
    if (detach)
        /* If this fails, the next mount on that directory does it. */
        (void)mount_point_detach(mountpoint, true);
}
