/* control_folder: the commands of `.vstack/control` for the settings of folders
 * (fs/mount/folders/setting.h).
 *
 *   {"command":"folder","inode":N,"set":{"limit":"8000000000000","mirror":"no"}}
 *       changes the settings in "set", which may be missing, and answers with "folder". If one is
 *       invalid, none is changed.
 *   {"command":"folders"}
 *       answers with "folders": all that have a setting
 *
 * A folder has "path", "inode" and its own settings, with "trash" and "redundancy".
 *
 * Threads: any that may block. */
#ifndef VS_FS_MOUNT_REPORT_CONTROL_FOLDER_H
#define VS_FS_MOUNT_REPORT_CONTROL_FOLDER_H

#include "common/base/json.h"
#include "fs/mount/inode/vsfs.h"

int control_folder(struct vsfs *fs, uint64_t dir, const struct vs_json *command,
                   struct vs_json *answer, char why[VS_WHY_BYTES]);
int control_folders(struct vsfs *fs, struct vs_json *answer);

#endif
