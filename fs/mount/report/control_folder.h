/* control_folder: the commands of `.vstack/control` for the settings of folders
 * (fs/mount/folders/setting.h).
 *
 *   {"command":"folder","inode":N,"set":{"limit":"8000000000000","mirror":"no"}}
 *       changes the settings in "set", which may be missing, and answers with "folder". If one is
 *       invalid, none is changed. A limit below the usage needs "force":true.
 *       "dry_run":true only checks them.
 *   {"command":"folders"}
 *       answers with "folders": all that have a setting
 *   {"command":"restoring","inode":N}
 *       no limit refuses a write to this new file until it is closed
 *
 * A folder has "path", "inode" and its own settings, with "trash" and "redundancy". With
 * "usage":true in the command it has "used_bytes", for which a folder without a limit is walked,
 * and one that has only grants is not listed.
 *
 * Threads: any that may block. */
#ifndef VS_FS_MOUNT_REPORT_CONTROL_FOLDER_H
#define VS_FS_MOUNT_REPORT_CONTROL_FOLDER_H

#include "common/base/json.h"
#include "fs/mount/report/control_command.h"
#include "fs/mount/report/reader.h"

int control_folder_run(struct vsfs *fs, const struct control_command *c,
                       const struct vs_json *command, struct vs_json *answer,
                       char why[VS_WHY_BYTES]);

/* Set the member "full_folders" of the status, unless it would be empty: each with "path",
 * "limit_bytes" and "used_bytes". It leaves out the paths that the reader may not see. */
void control_folder_add_full(struct vsfs *fs, const struct report_reader *reader,
                             struct vs_json *report);

#endif
