/* child: a process that does a part of this program's work, and two pipes to talk to it.
 *
 * Happy path: vs_child_start(), then bytes to `to_fd` and answers from `from_fd`, vs_child_end().
 * Failure: an error code, and nothing is left of the child.
 *
 * Threads: one at a time; any may read `pid`. */
#ifndef VS_COMMON_OS_CHILD_H
#define VS_COMMON_OS_CHILD_H

#include <sys/types.h>

struct vs_child {
    _Atomic pid_t pid; /* process id; 0 when there is no child */
    int to_fd, from_fd;
};

/* Execute `program`, without this environment and with no signal blocked. It reads from
 * descriptor `child_fd` and writes to `child_fd` + 1. argv ends with NULL. */
int vs_child_start(struct vs_child *ret, const char *program, char *const argv[], int child_fd);

/* The two steps of vs_child_start(). vs_child_pipe() opens a pipe above the descriptors that a
 * child uses. vs_child_exec() starts a child with `in` and `out` as `child_fd` and `child_fd` + 1;
 * `in` and `out` stay open in this process. */
int vs_child_pipe(int fds[2]);
int vs_child_exec(const char *program, char *const argv[], int child_fd, int in, int out,
                  pid_t *ret);

/* Kill the child and close the pipes; `to_fd` may be -1 if it was closed before. `pid` becomes 0
 * before the system can give that number to another process. A zeroed struct is allowed. */
void vs_child_end(struct vs_child *c);

#endif
