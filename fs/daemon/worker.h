/* worker: the process that serves a mount, under its supervisor (fs/daemon/supervisor.h). The
 * first one is started by fs/daemon/mount.c. Threads: the main thread. */
#ifndef VS_FS_DAEMON_WORKER_H
#define VS_FS_DAEMON_WORKER_H

#include "fs/mount/inode/vsfs.h"

/* Set the limits, allocator options and umask of the process. */
void worker_set_limits(void);
/* Report to the supervisor, serve the mounted file system until it ends, and unmount it. Returns
 * the exit code. For a restart the process exits within this call. */
int worker_serve(struct vsfs *fs, int link, const char *greeting);

/* The main function of a worker that follows another one. argv[0] is the descriptor of its link
 * (fs/daemon/link.h); the command line of the mount follows. */
int worker_main(int argc, char **argv);

#endif
