/* supervisor: the process that keeps a mount alive while its worker is replaced.
 *
 * The worker serves all requests. The supervisor holds what must outlive it: a descriptor of
 * /dev/fuse, so that callers wait instead of failing; the lock of the data directory; the key of an
 * encrypted library; and the records of fs/mount/inode/handover.h. It is the process that systemd,
 * the lock file and signals mean by "the mount", and it runs the web page and the watchdog.
 *
 * Happy path: the first worker is a fork, which mounts. After a crash the kernel resends the
 * unanswered requests, and the same program is executed again. For `vstackfs restart` the installed
 * program is executed first; once it runs, the old worker commits its files and exits. Failure: a
 * new program that cannot start is replaced by the old one. If workers keep crashing
 * (fs/daemon/crash_policy.h), or the kernel cannot resend, the supervisor exits, and callers
 * get ENOTCONN. When a supervisor ends, its worker is killed and its connection is aborted
 * (fs/daemon/guard.h).
 *
 * The supervisor never accesses the mount. Threads: the main thread. */
#ifndef VS_FS_DAEMON_SUPERVISOR_H
#define VS_FS_DAEMON_SUPERVISOR_H

#include "common/base/err.h"
#include "fs/daemon/mount_options.h"
#include "fs/mount/start/dir.h"

struct supervisor_config {
    const struct mount_options *options;
    int argc; /* of the mount's command line, without the program */
    char **argv;
    const struct data_dir *data; /* locked */
    /* Called when the first worker serves, with the lines for the user. */
    void (*mounted)(void *arg, const char *greeting);
    void *arg;
};

struct supervisor;

/* Fork the first worker; call this before any thread is started. In the worker *ret is NULL, and
 * the result is its end of the link (fs/daemon/link.h). Negative errno. */
int supervisor_fork(struct supervisor **ret, const struct supervisor_config *config);
/* Supervise until the mount ends, free `s`, and return the exit code. */
int supervisor_run(struct supervisor *s);

/* In a new worker: die with the process at the other end of the link. */
void supervisor_bind_worker(int link);

#endif
