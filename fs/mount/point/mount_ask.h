/* mount_ask: sends requests to a mount that may hang, and never blocks on it.
 *
 * Happy path: a child process makes the system calls, and returns their result. A thread would not
 * do: once a mount has read a request, no signal ends the wait for its reply, not even SIGKILL, and
 * a process with such a thread cannot exit.
 * Failure: the caller stops waiting, and the child is left behind without any descriptor of its
 * parent. VSTACK_MIN_TIMEOUT raises the time limits.
 *
 * Threads: any. */
#ifndef VS_FS_MOUNT_POINT_MOUNT_ASK_H
#define VS_FS_MOUNT_POINT_MOUNT_ASK_H

/* Read the whole text of MOUNT/.vstack/NAME; the caller frees it. Returns a negative errno; -ETIME:
 * the mount does not respond in time for a command to answer within 5 s. */
int mount_ask_report(const char *mount, const char *name, char **ret);
/* Read the file `path` in a mount without a time limit. -ECANCELED: *is_stopping was set. */
int mount_ask_file(const char *path, const _Atomic bool *is_stopping, char **ret);
/* For a mount that does not respond: write_check() of its data directory, with a short deadline.
 * Returns 0, -ETIMEDOUT, -EROFS or -EIO. */
int mount_ask_disk(const char *data);

enum mount_state {
    MOUNT_ALIVE,
    MOUNT_DEAD,      /* Its connection has ended. */
    MOUNT_ABANDONED, /* Its processes have exited, but calls still wait for them. */
    MOUNT_SILENT,    /* It does not respond, and may have a process. */
};

/* Find the state of the mount on `path`. If it does not respond, the lock of its data directory
 * decides: the supervisor and every worker hold it, so a free lock proves that none of them is
 * left. Returns an enum mount_state, or a negative errno if no process can be started. */
int mount_ask_state(const char *path, const char *data);

/* Wait without a time limit for a response of the mount on `path`, which may be an error. False:
 * *is_stopping was set, or no process can be started. */
bool mount_ask_response(const char *path, const _Atomic bool *is_stopping);

#endif
