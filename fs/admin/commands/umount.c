/* vstackfs umount [--force] MNT: unmounts, and waits until everything is on the disks.
 *
 * The mount's process normally exits when the kernel ends its session. A container that has the
 * mount bound keeps the session alive, so the process is then stopped with SIGTERM. */
#include "common/base/cleanup.h"
#include "common/os/dir.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/up/daemon.h"
#include "fs/mount/metadata_log/meta_copy.h"
#include "fs/mount/point/mount_copy.h"
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define UMOUNT_WAIT_S 120

static_assert(CLI_PATH_BYTES == MOUNT_POINT_PATH_BYTES, "a mount point is a path");

/* Open DATA/lock of a mount. Returns -1 if it cannot be opened. The mount may belong to another
 * user, who chose the path: no link leads root from there to a file or device of the system. */
static int umount_lock_fd(const struct mount_identity *id)
{
    char path[CLI_PATH_BYTES + 8];
    int fd;

    snprintf(path, sizeof(path), "%s/lock", id->data);
    fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    return fd < 0 && errno == EROFS ? open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW) : fd;
}

/* Wait for the end of the mount's process. It releases its lock last. */
static int umount_wait(int lock_fd, const char *mount)
{
    if (vs_dir_lock(lock_fd, UMOUNT_WAIT_S * 1000) == 0)
        return 0;
    return cli_fail("%s is unmounted, but after %d s its process is still writing to the disks; "
                    "keep the machine running until it exits",
                    mount, UMOUNT_WAIT_S);
}

static void umount_warn_if_behind(const struct mount_identity *id, const char *mount)
{
    char path[CLI_PATH_BYTES + sizeof("/" META_COPY_BEHIND_FILE)];
    struct stat st;

    snprintf(path, sizeof(path), "%s/" META_COPY_BEHIND_FILE, id->data);
    if (lstat(path, &st) == 0)
        (void)cli_fail(
            "warning: %s is unmounted, but its latest changes could not be written to the "
            "nodes; keep the metadata and any previous keys, and mount again when the nodes "
            "accept data",
            mount);
}

static bool runs_as(pid_t pid, long user)
{
    char path[64], line[256];
    long real_uid = -1;
    FILE *f;

    snprintf(path, sizeof(path), "/proc/%d/status", (int)pid);
    f = fopen(path, "re");
    while (f != NULL && real_uid < 0 && fgets(line, sizeof(line), f) != NULL)
        if (strncmp(line, "Uid:", 4) == 0)
            real_uid = strtol(line + 4, NULL, 10);
    if (f != NULL)
        fclose(f);
    return real_uid >= 0 && real_uid == user;
}

/* Return the process that serves the mount, or 0. The number in DATA/lock is not trusted by itself:
 * it may be from another PID namespace, or chosen by the user whose mount root is unmounting. */
static pid_t umount_find_server(const struct mount_identity *id, int lock_fd)
{
    char text[16] = "", line[256], holder[32], inode[32];
    bool holds_lock = false;
    struct stat st;
    pid_t pid;
    FILE *locks;

    if (pread(lock_fd, text, sizeof(text) - 1, 0) <= 0 || fstat(lock_fd, &st) < 0)
        return 0;
    pid = (pid_t)strtol(text, NULL, 10);
    /* A line is "1: FLOCK  ADVISORY  WRITE PID MAJOR:MINOR:INODE 0 EOF". */
    snprintf(holder, sizeof(holder), " WRITE %d ", (int)pid);
    snprintf(inode, sizeof(inode), ":%llu ", (unsigned long long)st.st_ino);
    locks = fopen("/proc/locks", "re");
    while (locks != NULL && !holds_lock && fgets(line, sizeof(line), locks) != NULL)
        holds_lock = strstr(line, holder) != NULL && strstr(line, inode) != NULL;
    if (locks != NULL)
        fclose(locks);
    return pid > 0 && holds_lock && runs_as(pid, id->user) ? pid : 0;
}

/* After the unmount, stop the process if only containers keep it running. Returns 1 if it exits, 0
 * if it must go on serving another mount point, and -1 after an error message. */
static int umount_release_copies(const struct mount_identity *id, const char *mount)
{
    char other[MOUNT_POINT_PATH_BYTES];
    VS_AUTO_FD int lock_fd = -1;
    VS_AUTO_FD int server_fd = -1;
    pid_t container, server;

    if (mount_copy_find(id, getpid(), other)) {
        printf("%s is unmounted; the library is still mounted on %s\n", mount, other);
        return 0;
    }
    container = mount_copy_in_container(id);
    if (container == 0)
        return 1;
    lock_fd = umount_lock_fd(id);
    server = umount_find_server(id, lock_fd);
    if (server > 0 && mount_copy_find(id, server, other)) {
        printf("%s is unmounted; the library is still mounted on %s in the mount namespace of "
               "process %d\n",
               mount, other, (int)server);
        return 0;
    }
    if (server > 0)
        server_fd = daemon_open_child(server);
    if (server_fd >= 0 && daemon_signal(server_fd, SIGTERM) == 0)
        return 1;
    if (!mount_copy_find(id, container, other) || flock(lock_fd, LOCK_SH | LOCK_NB) == 0)
        return 1; /* The container or the mount's process has exited meanwhile. */
    cli_fail("%s is unmounted, but the container of process %d still has it on %s, which keeps the "
             "library in use; stop that container",
             mount, (int)container, other);
    return -1;
}

/* Unmount unless files are open. Returns the exit code. */
static int umount_detach(const struct mount_identity *id, const char *mount, bool force)
{
    char word[CLI_QUOTED_BYTES];
    pid_t user = 0;
    int r = -EBUSY;

    for (int i = 0; r == -EBUSY && i <= MOUNT_POINT_BUSY_TRIES; i++) {
        if (i > 0)
            usleep(MOUNT_POINT_BUSY_PAUSE_US);
        /* The kernel does not count files that were opened through a bind mount. */
        user = force ? 0 : mount_copy_open_in_container(id);
        r = user > 0 ? -EBUSY : mount_point_detach(mount, force);
    }
    if (user > 0)
        return cli_fail("%s is in use by process %d in a container; stop it, or add --force", mount,
                        (int)user);
    if (r == -EBUSY)
        return cli_fail("%s is in use; close what is open there (fuser -vm %s), or add --force",
                        mount, cli_quote(mount, word));
    if (r == -EPERM)
        return cli_fail("%s was mounted by another user; unmount it as that user or as root: sudo "
                        "vstackfs umount %s",
                        mount, cli_quote(mount, word));
    return r < 0 ? cli_fail("%s: %s", mount, strerror(-r)) : 0;
}

int cli_umount(struct cli_args *a)
{
    char mount[CLI_PATH_BYTES];
    struct mount_identity id;
    VS_AUTO_FD int lock_fd = -1;
    int exits;

    mount_point_resolve(a->rest[0], mount);
    if (!mount_copy_identify(mount, &id))
        return cli_fail("%s is not a V-Stack mount", mount);
    if (!a->force)
        lock_fd = umount_lock_fd(&id);
    if (umount_detach(&id, mount, a->force) != 0)
        return 1;
    exits = umount_release_copies(&id, mount);
    if (exits < 0)
        return 1;
    if (exits == 0 || lock_fd < 0)
        return 0;
    if (umount_wait(lock_fd, mount) != 0)
        return 1;
    umount_warn_if_behind(&id, mount);
    return 0;
}
