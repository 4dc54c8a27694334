/* child: starts processes, and waits for them. No other file calls fork() or posix_spawn().
 *
 * Happy path: vs_child_spawn() runs a program, vs_child_fork() copies this process, and
 * vs_child_wait() collects either. struct vs_child adds two pipes to a program.
 * Failure: a negative errno, and no child or descriptor is left.
 *
 * Threads: any, except where stated. */
#ifndef VS_COMMON_OS_CHILD_H
#define VS_COMMON_OS_CHILD_H

#include <signal.h>
#include <sys/types.h>

#define VS_CHILD_FDS_MAX 3
#define VS_CHILD_NULL    (-1) /* as parent_fd: /dev/null */

struct vs_child_fd {
    int parent_fd; /* stays open in this process */
    int child_fd;  /* its number in the child */
};

/* How to run a program. By default it inherits the standard streams, but no other descriptor, no
 * environment variable and no blocked signal. */
struct vs_spawn {
    const char *program;     /* its path; /proc/self/fd/N implies `inherits_fds` */
    const char *const *argv; /* ends with NULL; every user can read it, so it holds no secret */
    char *const *env;        /* ends with NULL, such as `environ` */
    struct vs_child_fd fds[VS_CHILD_FDS_MAX];
    unsigned fd_count;
    const char *directory;   /* its working directory; NULL: that of this process */
    const sigset_t *blocked; /* its signal mask; NULL: empty */
    bool searches_path;      /* `program` may be a name in PATH */
    bool inherits_fds;       /* those without FD_CLOEXEC, because argv may name /dev/fd/N */
    bool is_detached;        /* It leads a new session and process group, and ignores no signal. */
};

/* Returns when the program runs. -ENOENT, -EACCES and others: it cannot be executed. */
int vs_child_spawn(const struct vs_spawn *s, pid_t *ret);

/* Copy this process. Returns the child's id, 0 in the child, or a negative errno.
 *
 * link_type  SOCK_STREAM or SOCK_SEQPACKET; ignored if ret_link is NULL
 * ret_link   in each process, its end of a socket pair with FD_CLOEXEC. The other end is closed.
 * Threads    If there are others, the child may only make system calls, because their locks stay
 *            locked. A child that uses stdio needs fflush(NULL) before this call. */
pid_t vs_child_fork(int link_type, int *ret_link);

/* Wait until a child has exited, and collect it. Returns its wait status (wait(2)), which is 0
 * after success, or a negative errno. */
int vs_child_wait(pid_t pid);
/* Wait without collecting it, so that the caller can withdraw `pid` before it is reused. */
void vs_child_await_exit(pid_t pid);

/* ---- a program with two pipes; one thread at a time, but any may read `pid` ---- */

struct vs_child {
    _Atomic pid_t pid; /* process id; 0 when there is no child */
    int to_fd, from_fd;
};

/* Run `program` with the defaults of struct vs_spawn. It reads from descriptor `child_fd` and
 * writes to `child_fd` + 1. argv ends with NULL. */
int vs_child_start(struct vs_child *ret, const char *program, char *const argv[], int child_fd);

/* Kill the child and close the pipes; `to_fd` may be -1 if it was closed before. `pid` becomes 0
 * before the system can give that number to another process. A zeroed struct is allowed. */
void vs_child_end(struct vs_child *c);

#endif
