/* guard: aborts the FUSE connection of a mount (fs/mount/point/connection.h) when its supervisor
 * ends.
 *
 * Happy path: the supervisor aborts it before it exits. If it is killed, a child process does; that
 * child holds nothing else of the mount. Failure: if both are
 * killed, the next mount on that directory aborts it (fs/mount/point/mount_ask.h).
 *
 * Threads: one at a time. */
#ifndef VS_FS_DAEMON_GUARD_H
#define VS_FS_DAEMON_GUARD_H

#include <sys/types.h>

#define GUARD_CHILD_WORD "--guard"

struct mount_guard {
    bool is_started; /* All fields are private to guard.c. */
    int abort_fd;
    pid_t pid; /* 0: there is no child */
};

/* Guard the mount with this device number; `mountpoint` is only for ps(1). Errors: those of
 * connection_open() and of starting a process. mount_guard_stop() is due after an error, too. */
int mount_guard_start(struct mount_guard *g, const char *mountpoint, dev_t device);
/* Abort the connection, and end the child. A zeroed struct is allowed. */
void mount_guard_stop(struct mount_guard *g);

/* The main function of the child. */
int guard_child_main(void);

#endif
