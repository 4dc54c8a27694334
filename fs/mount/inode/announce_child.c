/* announce_child: the process that causes inotify events by system calls.
 *
 * The child uses a private copy of the mount (open_tree), which does not prevent an unmount.
 * Without the privilege for that copy, the mount is busy during each call. */
#include "fs/mount/inode/announce_child.h"
#include "common/base/cleanup.h"
#include <fcntl.h>
#include <linux/openat2.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

#define FUSE_MAGIC 0x65735546 /* value of FUSE_SUPER_MAGIC */

static bool read_order(struct announce_order *ret)
{
    size_t got = 0;

    while (got < sizeof(*ret)) {
        ssize_t n = read(ANNOUNCE_FD_IN, (char *)ret + got, sizeof(*ret) - got);

        if (n <= 0)
            return false;
        got += (size_t)n;
    }
    ret->dir[sizeof(ret->dir) - 1] = ret->name[sizeof(ret->name) - 1] = '\0';
    return true;
}

/* Open the directory of an order. This fails if the path leaves the mount, or enters another file
 * system that is mounted inside it. */
static int open_dir(const char *mountpoint, const char *dir)
{
    struct open_how how = { .flags = O_PATH | O_DIRECTORY | O_CLOEXEC,
                            .resolve = RESOLVE_BENEATH | RESOLVE_NO_XDEV | RESOLVE_NO_SYMLINKS };
    VS_AUTO_FD int root = open_tree(AT_FDCWD, mountpoint, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
    struct statfs st;

    if (root < 0)
        root = open(mountpoint, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (root < 0 || fstatfs(root, &st) < 0 || st.f_type != FUSE_MAGIC)
        return -1;
    return (int)syscall(SYS_openat2, root, dir[0] != '\0' ? dir : ".", &how, sizeof(how));
}

static void announce_content(int dir, const char *name)
{
    const struct timespec times[] = { { 0, UTIME_OMIT }, { 0, 0 } };
    VS_AUTO_FD int fd = openat(dir, name, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

    if (fd >= 0)
        /* Changing mtime alone causes IN_MODIFY, and the close IN_CLOSE_WRITE. */
        (void)futimens(fd, times);
}

static void carry_out(const char *mountpoint, const struct announce_order *o)
{
    const struct timespec times[] = { { 0, 0 }, { 0, 0 } };
    VS_AUTO_FD int dir = open_dir(mountpoint, o->dir);
    int fd, r = 0;

    if (dir < 0)
        return;
    switch (o->kind) {
    case ANNOUNCE_FILE:
        fd = openat(dir, o->name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        if (fd >= 0)
            close(fd);
        break;
    case ANNOUNCE_DIR:
        r = mkdirat(dir, o->name, 0700);
        break;
    case ANNOUNCE_LINK:
        r = symlinkat("-", dir, o->name);
        break;
    case ANNOUNCE_GONE:
        r = unlinkat(dir, o->name, 0);
        break;
    case ANNOUNCE_CONTENT:
        announce_content(dir, o->name);
        break;
    case ANNOUNCE_ATTR:
        r = utimensat(dir, o->name, times, AT_SYMLINK_NOFOLLOW);
        break;
    }
    (void)r; /* After a failure the name has changed again, and that change has its own event. */
}

int announce_child_main(int argc, char **argv)
{
    struct announce_order o;

    if (argc != 2)
        return 1;
    /* Ctrl-C in the terminal reaches this process, too, but the mount decides when it ends. */
    signal(SIGINT, SIG_IGN);
    signal(SIGPIPE, SIG_IGN);
    while (read_order(&o)) {
        carry_out(argv[1], &o);
        if (write(ANNOUNCE_FD_OUT, "", 1) != 1)
            break;
    }
    return 0;
}
