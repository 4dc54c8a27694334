/* daemon: background processes of V-Stack: check whether a recorded process number is still that of
 * one, and end it.
 *
 * The kernel may have given the number to another process since. So a process is ours only if it
 * runs the program of that name with a given argument (say, its data directory), and it is
 * signalled through a pidfd, which never changes to another process (pidfd_open(2)). Linux only.
 * Threads: any. */
#ifndef VS_FS_ADMIN_UP_DAEMON_H
#define VS_FS_ADMIN_UP_DAEMON_H

#include <sys/types.h>

/* Say whether this process runs `program` with `arg` among its arguments. */
bool daemon_is(pid_t pid, const char *program, const char *arg);

/* Say whether the process has exited. True for a zombie, too. Its file locks may be released only a
 * moment later. */
bool daemon_has_ended(pid_t pid);

/* Open a pidfd of the process if daemon_is() is true of it; the caller closes it. -ESRCH means that
 * daemon_is() is false. */
int daemon_open(pid_t pid, const char *program, const char *arg);
/* Open a pidfd without checking the program: of a child, or of a process that is exiting.
 * The caller closes it. */
int daemon_open_child(pid_t pid);
int daemon_signal(int pidfd, int sig);
/* Wait until the process has ended. Returns 0 or -ETIMEDOUT. */
int daemon_wait(int pidfd, unsigned timeout_ms);

#endif
