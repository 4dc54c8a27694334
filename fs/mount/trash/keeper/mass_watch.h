/* mass_watch: holds the last copies of a top folder, or of the library, when they add up to a mass
 * change (meta/retention/mass.h).
 *
 * It keeps no state: each call reads the stock of 30 days. Errors are those of the metadata, and
 * -ENOMEM. Threads: any that may block. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_MASS_WATCH_H
#define VS_FS_MOUNT_TRASH_KEEPER_MASS_WATCH_H

#include "fs/mount/inode/vsfs.h"

int mass_watch_run(struct vsfs *fs, const _Atomic bool *is_stopping);

#endif
