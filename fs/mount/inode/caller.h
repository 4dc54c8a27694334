/* caller: finds out the capabilities and pending signals of the process that made a request.
 *
 * Threads: any; reads a file of /proc, which never waits for the process. */
#ifndef VS_FS_MOUNT_INODE_CALLER_H
#define VS_FS_MOUNT_INODE_CALLER_H

#include <stdint.h>
#include <sys/types.h>

/* Say whether the process has CAP_SYS_ADMIN. Root in most containers does not have it. If the
 * process cannot be examined, because `pid` is 0 or it has ended, root counts as having it. */
bool caller_is_admin(uint32_t uid, pid_t pid);

/* Say whether it is Samba or an NFS server, which act for their clients. False if it cannot be
 * examined. */
bool caller_is_file_server(pid_t tid);

enum caller_state {
    CALLER_UNKNOWN,  /* not visible: in another PID namespace (`tid` is 0), hidden, or gone */
    CALLER_RUNNING,  /* also with any other signal pending, and while it exits with status 0 */
    CALLER_STOPPING, /* a SIGINT or SIGTERM is pending, for which it has a handler */
    CALLER_DYING,    /* a fatal signal is pending, or it exits with a signal or a failure status */
};

/* Examine a thread that waits for a reply. */
enum caller_state caller_state(pid_t tid);

#endif
