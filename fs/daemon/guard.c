/* guard: the child has a pidfd of the supervisor as its standard input, and the `abort` file as its
 * output. That pidfd becomes readable after the worker has got its SIGKILL, so the worker does not
 * take the abort for an unmount. */
#include "fs/daemon/guard.h"
#include "common/base/cleanup.h"
#include "common/os/child.h"
#include "fs/mount/point/connection.h"
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

int mount_guard_start(struct mount_guard *g, const char *mountpoint, dev_t device)
{
    const char *const argv[] = { "vstackfs", GUARD_CHILD_WORD, mountpoint, NULL };
    struct vs_spawn spawn = { .program = "/proc/self/exe", .argv = argv };
    VS_AUTO_FD int self = -1;
    int r = connection_open(device);

    *g = (struct mount_guard){ .is_started = r >= 0, .abort_fd = r };
    if (r < 0)
        return r;
    self = (int)syscall(SYS_pidfd_open, getpid(), 0);
    if (self < 0)
        return -errno;
    spawn.fds[spawn.fd_count++] = (struct vs_child_fd){ self, STDIN_FILENO };
    spawn.fds[spawn.fd_count++] = (struct vs_child_fd){ g->abort_fd, STDOUT_FILENO };
    return vs_child_spawn(&spawn, &g->pid);
}

void mount_guard_stop(struct mount_guard *g)
{
    if (!g->is_started)
        return;
    (void)connection_abort(g->abort_fd); /* It cannot fail once the file is open. */
    close(g->abort_fd);
    if (g->pid != 0) {
        kill(g->pid, SIGKILL);
        (void)vs_child_wait(g->pid);
    }
    *g = (struct mount_guard){ 0 };
}

int guard_child_main(void)
{
    struct pollfd supervisor = { .fd = STDIN_FILENO, .events = POLLIN };
    sigset_t all;

    /* Signals for the mount's terminal, process group or name must not end this process first. */
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, NULL);
    (void)setsid();
    return poll(&supervisor, 1, -1) == 1 && connection_abort(STDOUT_FILENO) == 0 ? 0 : 1;
}
