/* connection: writes to the `abort` file of a connection in the fusectl file system. */
#include "fs/mount/point/connection.h"
#include "common/base/cleanup.h"
#include "common/base/log.h"
#include "fs/mount/point/mount_copy.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#define FUSECTL_PATH "/sys/fs/fuse/connections"

static int open_abort_file(int fusectl, dev_t device)
{
    char path[32];
    int fd;

    snprintf(path, sizeof(path), "%u/abort", minor(device));
    fd = openat(fusectl, path, O_WRONLY | O_CLOEXEC);
    return fd < 0 ? -errno : fd;
}

int connection_open(dev_t device)
{
    VS_AUTO_FD int mounted = open(FUSECTL_PATH, O_PATH | O_DIRECTORY | O_CLOEXEC);
    VS_AUTO_FD int context = -1;
    VS_AUTO_FD int detached = -1;
    int fd = mounted >= 0 ? open_abort_file(mounted, device) : -errno;

    if (fd >= 0)
        return fd;
    /* Containers and systems without systemd do not mount fusectl. Root needs no mount point. */
    context = fsopen("fusectl", FSOPEN_CLOEXEC);
    if (context >= 0 && fsconfig(context, FSCONFIG_CMD_CREATE, NULL, NULL, 0) == 0)
        detached = fsmount(context, FSMOUNT_CLOEXEC, 0);
    return detached >= 0 ? open_abort_file(detached, device) : fd;
}

int connection_abort(int fd)
{
    return write(fd, "1", 1) < 0 ? -errno : 0;
}

int connection_cut(const char *mountpoint)
{
    struct mount_identity id;
    VS_AUTO_FD int fd = -1;

    if (umount2(mountpoint, MNT_FORCE | MNT_DETACH | UMOUNT_NOFOLLOW) == 0)
        return 0;
    if (mount_copy_identify(mountpoint, &id))
        fd = connection_open(id.device);
    if (fd < 0 || connection_abort(fd) < 0)
        vs_warn("mount %s: cannot abort its FUSE connection -> if programs hang on it, root can "
                "write 1 to its file `abort` in " FUSECTL_PATH,
                mountpoint);
    return mount_point_detach(mountpoint, true);
}
