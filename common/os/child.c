/* child: programs are started by posix_spawn(3), so none of our code runs between fork and exec. */
#include "common/os/child.h"
#include "common/base/assert.h"
#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define OWN_FDS "/proc/self/fd/"

static void close_all(const int *fds, unsigned count)
{
    for (unsigned i = 0; i < count; i++)
        if (fds[i] >= 0)
            close(fds[i]);
}

/* ---- a program ---- */

/* This is the only variable that every child inherits. Without it, the web server of a test would
 * see the real disks (fs/admin/disks/list.h). */
static char *find_test_disks(void)
{
    static const char prefix[] = "VSTACK_TEST_DISKS=";

    for (char **variable = environ; *variable != NULL; variable++)
        if (strncmp(*variable, prefix, strlen(prefix)) == 0)
            return *variable;
    return NULL;
}

static int highest_child_fd(const struct vs_spawn *s)
{
    int highest = STDERR_FILENO;

    for (unsigned i = 0; i < s->fd_count; i++)
        if (s->fds[i].child_fd > highest)
            highest = s->fds[i].child_fd;
    return highest;
}

static bool is_passed(const struct vs_spawn *s, int child_fd)
{
    for (unsigned i = 0; i < s->fd_count; i++)
        if (s->fds[i].child_fd == child_fd)
            return true;
    return false;
}

/* Returns a positive errno, like posix_spawn(). The descriptors are passed as `copies` above the
 * child's numbers, so that none is overwritten before its turn. The caller closes those. */
static int add_descriptors(const struct vs_spawn *s, posix_spawn_file_actions_t *actions,
                           int copies[VS_CHILD_FDS_MAX])
{
    const int highest = highest_child_fd(s);
    int r = 0;

    for (unsigned i = 0; r == 0 && i < s->fd_count; i++) {
        const struct vs_child_fd *fd = &s->fds[i];

        if (fd->parent_fd == VS_CHILD_NULL) {
            r = posix_spawn_file_actions_addopen(actions, fd->child_fd, "/dev/null", O_RDWR, 0);
            continue;
        }
        copies[i] = fcntl(fd->parent_fd, F_DUPFD_CLOEXEC, highest + 1);
        if (copies[i] < 0)
            return errno;
        r = posix_spawn_file_actions_adddup2(actions, copies[i], fd->child_fd);
    }
    if (s->inherits_fds || strncmp(s->program, OWN_FDS, strlen(OWN_FDS)) == 0)
        return r;
    /* A child with /dev/fuse or a lock file open would outlive an unmount with them. */
    for (int fd = STDERR_FILENO + 1; r == 0 && fd < highest; fd++)
        if (!is_passed(s, fd))
            r = posix_spawn_file_actions_addclose(actions, fd);
    return r != 0 ? r : posix_spawn_file_actions_addclosefrom_np(actions, highest + 1);
}

static void attributes_init(posix_spawnattr_t *attributes, const struct vs_spawn *s)
{
    short flags = POSIX_SPAWN_SETSIGMASK; /* Our threads block all signals. */
    sigset_t none, all;

    sigemptyset(&none);
    sigfillset(&all);
    if (s->is_detached)
        flags |= POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGDEF;
    posix_spawnattr_init(attributes);
    posix_spawnattr_setsigmask(attributes, s->blocked != NULL ? s->blocked : &none);
    posix_spawnattr_setsigdefault(attributes, &all);
    posix_spawnattr_setflags(attributes, flags);
}

int vs_child_spawn(const struct vs_spawn *s, pid_t *ret)
{
    char *const default_env[] = { find_test_disks(), NULL };
    char *const *env = s->env != NULL ? s->env : default_env;
    char *const *argv = (char *const *)s->argv;
    int copies[VS_CHILD_FDS_MAX] = { -1, -1, -1 }, r;
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    pid_t pid = 0;

    VS_ASSERT(s->fd_count <= VS_CHILD_FDS_MAX);
    attributes_init(&attributes, s);
    posix_spawn_file_actions_init(&actions);
    r = add_descriptors(s, &actions, copies);
    if (r == 0 && s->directory != NULL)
        r = posix_spawn_file_actions_addchdir_np(&actions, s->directory);
    if (r == 0 && s->searches_path)
        r = posix_spawnp(&pid, s->program, &actions, &attributes, argv, env);
    else if (r == 0)
        r = posix_spawn(&pid, s->program, &actions, &attributes, argv, env);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    close_all(copies, s->fd_count);
    if (r == 0)
        *ret = pid;
    return -r;
}

/* ---- a copy of this process ---- */

pid_t vs_child_fork(int link_type, int *ret_link)
{
    int pair[2] = { -1, -1 };
    pid_t pid;

    if (ret_link != NULL && socketpair(AF_UNIX, link_type | SOCK_CLOEXEC, 0, pair) < 0)
        return -errno;
    pid = fork();
    if (pid < 0) {
        pid = -errno;
        close_all(pair, 2);
    } else if (ret_link != NULL) {
        const int own = pid == 0 ? 1 : 0;

        close(pair[1 - own]);
        *ret_link = pair[own];
    }
    return pid;
}

/* ---- waiting ---- */

int vs_child_wait(pid_t pid)
{
    int status = 0;

    VS_ASSERT(pid > 0);
    return TEMP_FAILURE_RETRY(waitpid(pid, &status, 0)) < 0 ? -errno : status;
}

void vs_child_await_exit(pid_t pid)
{
    siginfo_t exited;

    VS_ASSERT(pid > 0);
    (void)TEMP_FAILURE_RETRY(waitid(P_PID, (id_t)pid, &exited, WEXITED | WNOWAIT));
}

/* ---- a program with two pipes ---- */

int vs_child_start(struct vs_child *ret, const char *program, char *const argv[], int child_fd)
{
    struct vs_spawn spawn = { .program = program, .argv = (const char *const *)argv };
    int to[2] = { -1, -1 }, from[2] = { -1, -1 }, r = 0;
    pid_t pid = 0;

    if (pipe2(to, O_CLOEXEC) < 0 || pipe2(from, O_CLOEXEC) < 0)
        r = -errno;
    spawn.fds[spawn.fd_count++] = (struct vs_child_fd){ to[0], child_fd };
    spawn.fds[spawn.fd_count++] = (struct vs_child_fd){ from[1], child_fd + 1 };
    if (r == 0)
        r = vs_child_spawn(&spawn, &pid);
    if (r < 0) {
        close_all(to, 2);
        close_all(from, 2);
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
    const pid_t pid = c->pid;

    if (pid == 0)
        return;
    if (c->to_fd >= 0)
        close(c->to_fd);
    close(c->from_fd);
    kill(pid, SIGKILL);
    vs_child_await_exit(pid);
    c->pid = 0;
    (void)vs_child_wait(pid);
}
