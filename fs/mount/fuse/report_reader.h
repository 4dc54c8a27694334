/* report_reader: identifies the caller of a request as the reader of a report.
 *
 * Failure: a caller whose supplementary groups are unknown has none. Threads: any that may block.
 */
#ifndef VS_FS_MOUNT_FUSE_REPORT_READER_H
#define VS_FS_MOUNT_FUSE_REPORT_READER_H

#include "fs/mount/fuse/reply.h"
#include "fs/mount/report/reader.h"

/* Returns `ret`. */
const struct report_reader *fuse_report_reader(const struct fuse_call *c,
                                               struct report_reader *ret);

#endif
