/* mount: the process of a mount, from its command line to its exit. */
#ifndef VS_FS_MOUNT_DAEMON_MOUNT_H
#define VS_FS_MOUNT_DAEMON_MOUNT_H

/* Mount a library. `argv` is without the program's name. Returns the exit code of the process: in
 * the background once the mount serves, or 1 after one sentence on stderr. */
int mount_main(int argc, char **argv);

#endif
