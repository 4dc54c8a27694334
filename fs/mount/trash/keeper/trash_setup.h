/* trash_setup: turns the trash on, upgrades that of an earlier release, and corrects its times.
 *
 * Errors are those of the metadata. Threads: any that may block. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_TRASH_SETUP_H
#define VS_FS_MOUNT_TRASH_KEEPER_TRASH_SETUP_H

#include "fs/mount/inode/vsfs.h"

/* Turn the trash on if the library has never had one, for VSTACK_TRASH_DAYS of the environment or
 * the default. Otherwise upgrade it. */
void trash_setup_library(struct vsfs *fs);
/* Give a trash without classes its classes, and the new default unless `is_retention_chosen`. */
int trash_setup_upgrade(struct vsfs *fs, bool is_retention_chosen);
/* Correct the times of the log if the clock has returned from the future, or if the user has
 * confirmed it. */
int trash_setup_redate(struct vsfs *fs, bool is_confirmed);

#endif
