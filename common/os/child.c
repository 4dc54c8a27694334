/* child: starts a process with two pipes, and ends it. */
#include "common/os/child.h"
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* The pipes get numbers from here on, above the descriptors that the child uses. */
#define SPARE_FD 16

static void pipe_close(const int fds[2])
{
    for (int i = 0; i < 2; i++)
        if (fds[i] >= 0)
            close(fds[i]);
}

int vs_child_pipe(int fds[2])
{
    int low[2];

    if (pipe2(low, O_CLOEXEC) < 0)
        return -errno;
    for (int i = 0; i < 2; i++)
        fds[i] = fcntl(low[i], F_DUPFD_CLOEXEC, SPARE_FD);
    pipe_close(low);
    if (fds[0] >= 0 && fds[1] >= 0)
        return 0;
    pipe_close(fds);
    return -EMFILE;
}

/* This is the only variable that a child inherits. Without it, the web server of a test would see
 * the real disks (fs/admin/disks/list.h). */
static char *find_test_disks(void)
{
    static const char prefix[] = "VSTACK_TEST_DISKS=";

    for (char **variable = environ; *variable != NULL; variable++)
        if (strncmp(*variable, prefix, strlen(prefix)) == 0)
            return *variable;
    return NULL;
}

int vs_child_exec(const char *program, char *const argv[], int child_fd, int in, int out,
                  pid_t *ret)
{
    char *env[] = { find_test_disks(), NULL };
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attr;
    sigset_t none;
    int r;

    sigemptyset(&none);
    posix_spawnattr_init(&attr);
    posix_spawnattr_setsigmask(&attr, &none);
    posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETSIGMASK);
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, in, child_fd);
    posix_spawn_file_actions_adddup2(&actions, out, child_fd + 1);
    r = posix_spawn(ret, program, &actions, &attr, argv, env);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attr);
    return -r;
}

int vs_child_start(struct vs_child *ret, const char *program, char *const argv[], int child_fd)
{
    int to[2], from[2] = { -1, -1 }, r = vs_child_pipe(to);
    pid_t pid;

    if (r < 0)
        return r;
    r = vs_child_pipe(from);
    if (r == 0)
        r = vs_child_exec(program, argv, child_fd, to[0], from[1], &pid);
    if (r < 0) {
        pipe_close(to);
        pipe_close(from);
        return r;
    }
    close(to[0]);
    close(from[1]);
    ret->to_fd = to[1];
    ret->from_fd = from[0];
    ret->pid = pid; /* The store is atomic, because another thread may read `pid` at this moment. */
    return 0;
}

void vs_child_end(struct vs_child *c)
{
    pid_t pid = c->pid;
    siginfo_t dead;

    if (pid == 0)
        return;
    if (c->to_fd >= 0)
        close(c->to_fd);
    close(c->from_fd);
    kill(pid, SIGKILL);
    while (waitid(P_PID, (id_t)pid, &dead, WEXITED | WNOWAIT) < 0 && errno == EINTR)
        ;
    c->pid = 0;
    while (waitpid(pid, NULL, 0) < 0 && errno == EINTR)
        ;
}
