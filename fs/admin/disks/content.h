/* content: finds out what a disk holds, and sets its content and note.
 *
 * Failure: the disk is DISK_REFUSED. Threads: one; calls block, and write nothing. */
#ifndef VS_FS_ADMIN_DISKS_CONTENT_H
#define VS_FS_ADMIN_DISKS_CONTENT_H

#include "fs/admin/disks/list.h"

/* For a mounted disk: look at host_disk_directory(). */
void disk_content_read_directory(struct host_disk *d);

/* For a disk that is not mounted. `signature` only words a refusal, and may be "". A file system
 * that was not unmounted cleanly may have more files than this sees, so look again after mounting.
 */
void disk_content_read_device(struct host_disk *d, const char *signature);
/* That calls a disk blank by its ends. Make the whole check of those, and refuse any that fail. */
void disk_content_confirm_blank(struct disk_list *list);

#endif
