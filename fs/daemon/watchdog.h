/* watchdog: tells systemd that a mount still answers (common/os/watchdog.h).
 *
 * Happy path: it requests the free space of the mount (fs/mount/point/mount_ask.h). The response
 * passes through the threads that serve players, too. Failure: without one, systemd hears nothing.
 *
 * Threads: one at a time. */
#ifndef VS_FS_DAEMON_WATCHDOG_H
#define VS_FS_DAEMON_WATCHDOG_H

#include "common/os/watchdog.h"

struct mount_watchdog {
    struct vs_watchdog watchdog; /* All fields are private to watchdog.c. */
    const char *mountpoint;
    _Atomic bool is_stopping;
    _Atomic int64_t asked_ns; /* may be read: start of the probe that has no answer yet, or 0 */
};

/* Start to ask, if systemd watches this process. -ENOMEM, -EAGAIN: no thread. */
int mount_watchdog_start(struct mount_watchdog *w, const char *mountpoint);
/* Stop asking. A zeroed struct is allowed. */
void mount_watchdog_stop(struct mount_watchdog *w);

#endif
