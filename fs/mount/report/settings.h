/* settings: the settings that a mirror keeps, as the JSON of two attributes (docs/FORMAT.md).
 *
 * Errors are those of the metadata. Threads: any that may block. */
#ifndef VS_FS_MOUNT_REPORT_SETTINGS_H
#define VS_FS_MOUNT_REPORT_SETTINGS_H

#include "common/base/json.h"
#include "fs/mount/inode/vsfs.h"

/* Set "trash", "redundancy" and the settings of fs/mount/folders/setting.h, as far as they are set
 * on this file or directory itself. -ENODATA: none is. */
int settings_of_inode(struct vsfs *fs, uint64_t ino, struct vs_json *ret);
/* The same with the policy and scheme that a directory inherits, and the library's "days", "rules"
 * and "prices". */
int settings_of_library(struct vsfs *fs, uint64_t dir, struct vs_json *ret);

#endif
