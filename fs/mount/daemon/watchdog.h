/* watchdog: tells systemd that a mount still answers (common/os/watchdog.h).
 *
 * Happy path: a child process asks the kernel for the free space of the mount. The kernel asks the
 * mount, whose answer passes through the threads that serve players, too. A thread of the mount
 * must not ask: if the mount hangs, the thread could not be killed, and the mount neither.
 * Failure: a child that ends is started again. It ends with the mount, whose pipe it reads.
 *
 * Threads: one at a time. */
#ifndef VS_FS_MOUNT_DAEMON_WATCHDOG_H
#define VS_FS_MOUNT_DAEMON_WATCHDOG_H

#include "common/os/child.h"
#include "common/os/watchdog.h"

#define WATCHDOG_CHILD_WORD "--watchdog"

struct mount_watchdog {
    struct vs_watchdog watchdog; /* All fields are private to watchdog.c. */
    const char *mountpoint;
    struct vs_child child;
    _Atomic bool is_stopping;
    _Atomic int64_t asked_ns; /* may be read: start of the probe that has no answer yet, or 0 */
};

/* Start to ask, if systemd watches this process. -ENOMEM, -EAGAIN: no thread. */
int mount_watchdog_start(struct mount_watchdog *w, const char *mountpoint);
/* Stop asking. A zeroed struct is allowed. */
void mount_watchdog_stop(struct mount_watchdog *w);

/* The main function of the child. argv[0] is WATCHDOG_CHILD_WORD. */
int watchdog_child_main(int argc, char **argv);

#endif
