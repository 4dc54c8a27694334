/* mount: the process of a mount, from its command line to its exit. */
#ifndef VS_FS_DAEMON_MOUNT_H
#define VS_FS_DAEMON_MOUNT_H

/* Mount a library. `argv` is without the program's name. Returns the exit code of the process: in
 * the background once the mount serves, or 1 after one sentence on stderr. */
int mount_main(int argc, char **argv);

#define MOUNT_NOT_STARTED_WORD "--not-started"

/* Send the alert of a mount with these arguments that its unit does not start. */
int mount_not_started_main(const char *reason, int argc, char **argv);

/* The kernel's read-ahead, which a mount sets if it may. With less, a copy takes more CPU time.
 * With more, a player fetches more before its first frame, and a scan more of each video. */
#define MOUNT_READ_AHEAD_KB 384

#endif
