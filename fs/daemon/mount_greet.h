/* mount_greet: the lines that a mount prints once it serves. At the first start they say where the
 * store is and what to do next, later how many stores are down. */
#ifndef VS_FS_DAEMON_MOUNT_GREET_H
#define VS_FS_DAEMON_MOUNT_GREET_H

#include "fs/mount/start/dir.h"

/* Return a few lines of text, or ""; the caller frees it. NULL means that there is no memory.
 * `data` is the data directory as this start has opened it. */
char *mount_greet(struct vsfs *fs, const struct data_dir *data);

#endif
