/* mount_probe: the call is made by a child, because a request that a worker has read cannot be
 * interrupted, not even by SIGKILL. */
#include "fs/mount/point/mount_probe.h"
#include "common/base/cleanup.h"
#include "common/os/min_timeout.h"
#include "fs/mount/point/mount_point.h"
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

/* The lock is checked at this interval, and not before the call: the data directory of a live mount
 * may have been replaced, or be in another mount namespace. */
#define LOCK_CHECK_MS 1000
#define SILENCE_MS    10000

/* The owner of the mount chose the path, so links and devices are not trusted. */
static bool lock_is_free(const char *data)
{
    char path[MOUNT_POINT_PATH_BYTES + 8];
    VS_AUTO_FD int fd = -1;

    snprintf(path, sizeof(path), "%s/lock", data);
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY);
    return fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) == 0;
}

static void probe_in_child(const char *path, int result_fd)
{
    char result = MOUNT_PROBE_ALIVE;
    struct statvfs st;

    /* This process may outlive its parent, and must not keep the caller's pipes open. */
    dup2(result_fd, 0);
    closefrom(1);
    /* stat() could be answered from the kernel's cache. */
    if (statvfs(path, &st) < 0 && (errno == ENOTCONN || errno == ECONNABORTED))
        result = MOUNT_PROBE_DEAD;
    _exit(write(0, &result, 1) == 1 ? 0 : 1);
}

static int await_result(int result_fd, const char *data)
{
    struct pollfd p = { .fd = result_fd, .events = POLLIN };
    char result;

    for (unsigned ms = 0; ms < vs_timeout_ms(SILENCE_MS); ms += LOCK_CHECK_MS) {
        if (poll(&p, 1, LOCK_CHECK_MS) == 1)
            return read(result_fd, &result, 1) == 1 ? result : MOUNT_PROBE_SILENT;
        if (lock_is_free(data))
            return MOUNT_PROBE_ABANDONED;
    }
    return MOUNT_PROBE_SILENT;
}

int mount_probe(const char *path, const char *data)
{
    int fds[2], r;
    pid_t pid;

    if (pipe2(fds, O_CLOEXEC) < 0)
        return -errno;
    pid = fork();
    if (pid == 0)
        probe_in_child(path, fds[1]);
    r = pid < 0 ? -errno : 0;
    close(fds[1]);
    if (pid > 0) {
        r = await_result(fds[0], data);
        kill(pid, SIGKILL);
        /* Only a child that has reported its result is certain to end. */
        (void)waitpid(pid, NULL, r == MOUNT_PROBE_ALIVE || r == MOUNT_PROBE_DEAD ? 0 : WNOHANG);
    }
    close(fds[0]);
    return r;
}
