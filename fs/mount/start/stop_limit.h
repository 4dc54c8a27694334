/* stop_limit: makes sure that a mount ends within STOP_LIMIT_MS after it was told to stop, even if
 * its metadata or stores do not answer.
 *
 * Happy path: stop_limit_end() is called in time, and nothing happens. Otherwise the FUSE
 * connection is aborted, which ends every system call on the mount with an error, the mount point
 * is freed, and the process exits. The next start finds the same state as after a crash, with
 * everything that was acknowledged.
 *
 * There is one limit per process. Threads: any. */
#ifndef VS_FS_MOUNT_START_STOP_LIMIT_H
#define VS_FS_MOUNT_START_STOP_LIMIT_H

#define STOP_LIMIT_MS 4000 /* plus a spin-up, if a disk may be in standby */

/* Start a limit of `ms`. `mountpoint` must stay valid until stop_limit_unmounted(). If no thread
 * can be started, there is no limit. */
void stop_limit_start(const char *mountpoint, unsigned ms);
void stop_limit_unmounted(void); /* From now on another mount may use the mount point. */
void stop_limit_end(void);       /* Allowed also if the limit was not started. */

#endif
