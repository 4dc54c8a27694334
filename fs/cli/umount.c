/* vstackfs umount [--force] MNT: unmounts, and waits until everything is on the disks. */
#include "fs/cli/cli.h"
#include "fs/mounts/mount_point.h"
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define UMOUNT_WAIT_S     120
#define UMOUNT_BUSY_TRIES 10 /* within half a second */

_Static_assert(CLI_PATH_BYTES == MOUNT_POINT_PATH_BYTES, "a mount point is a path");

/* Open DATA/lock of a mount. Returns -1 if it cannot be opened. The mount may belong to another
 * user, who chose the path: no link leads root from there to a file or device of the system. */
static int umount_lock_fd(const char *mount)
{
    char data[CLI_PATH_BYTES], path[CLI_PATH_BYTES + 8];
    long user;
    int fd;

    if (!mount_point_find(mount, data, &user))
        return -1;
    snprintf(path, sizeof(path), "%s/lock", data);
    fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    return fd < 0 && errno == EROFS ? open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW) : fd;
}

/* Wait for the end of the mount's process. It releases its lock last. */
static int umount_wait(int lock_fd, const char *mount)
{
    for (int i = 0; i < UMOUNT_WAIT_S * 20; i++) {
        if (flock(lock_fd, LOCK_EX | LOCK_NB) == 0)
            return 0;
        usleep(50 * 1000);
    }
    return cli_fail("%s is unmounted, but after %d s its process is still writing to the disks; "
                    "keep the machine running until it ends",
                    mount, UMOUNT_WAIT_S);
}

int cli_umount(int argc, char **argv)
{
    char mount[CLI_PATH_BYTES], word[CLI_QUOTED_BYTES];
    struct cli_args a;
    int fd, r;

    if (!cli_parse(&a, argc, argv))
        return 1;
    if (a.rest_count != 1)
        return cli_fail("which mount? vstackfs umount MNT");
    mount_point_resolve(a.rest[0], mount);
    if (!mount_point_is_ours(mount))
        return cli_fail("%s is not a V-Stack mount", mount);
    fd = a.force ? -1 : umount_lock_fd(mount);
    /* The web page and programs that look around have files open for a moment. */
    for (int i = 0; (r = mount_point_detach(mount, a.force)) == -EBUSY && i < UMOUNT_BUSY_TRIES;
         i++)
        usleep(50 * 1000);
    if (r == -EBUSY)
        cli_fail("%s is in use; close what is open there (fuser -vm %s), or add --force", mount,
                 cli_quote(mount, word));
    else if (r == -EPERM)
        cli_fail("%s was mounted by another user, who can unmount it, as root can: sudo vstackfs "
                 "umount %s",
                 mount, cli_quote(mount, word));
    else if (r < 0)
        cli_fail("%s: %s", mount, strerror(-r));
    else if (fd >= 0)
        r = umount_wait(fd, mount);
    if (fd >= 0)
        close(fd);
    return r == 0 ? 0 : 1;
}
