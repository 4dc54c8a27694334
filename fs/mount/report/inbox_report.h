/* inbox_report: the list of the inbox, with the files that its reader may see: `.vstack/inbox`.
 *
 * Threads: any that may block. */
#ifndef VS_FS_MOUNT_REPORT_INBOX_REPORT_H
#define VS_FS_MOUNT_REPORT_INBOX_REPORT_H

#include "fs/mount/report/reader.h"

/* Returns NULL if inbox_list() does. */
struct vs_json *inbox_report_json(struct vsfs *fs, const struct report_reader *reader);

#endif
