/* mount_probe: finds out whether a V-Stack mount is alive, and never blocks on it.
 *
 * Happy path: a child process calls statvfs(), which the mount answers or the kernel refuses. If
 * the call does not return, the lock of the data directory decides: the supervisor and every worker
 * hold it, so a free lock proves that none of them is left. Failure: see MOUNT_PROBE_SILENT.
 *
 * Threads: any. */
#ifndef VS_FS_MOUNT_POINT_MOUNT_PROBE_H
#define VS_FS_MOUNT_POINT_MOUNT_PROBE_H

enum mount_probe_result {
    MOUNT_PROBE_ALIVE,
    MOUNT_PROBE_DEAD,      /* Its connection has ended. */
    MOUNT_PROBE_ABANDONED, /* Its processes have exited, but calls still wait for them. */
    MOUNT_PROBE_SILENT,    /* It does not respond, and may have a process. */
};

/* Probe the mount on `path`, whose data directory is `data`. Returns an enum mount_probe_result, or
 * a negative errno if no process can be started. */
int mount_probe(const char *path, const char *data);

#endif
