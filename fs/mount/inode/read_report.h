/* read_report: logs that a part of a file cannot be read, with the file's path.
 *
 * Threads: any; the functions never block. */
#ifndef VS_FS_MOUNT_INODE_READ_REPORT_H
#define VS_FS_MOUNT_INODE_READ_REPORT_H

#include "fs/mount/inode/inode_table.h"

#define READ_REPORT_PATH_BYTES 4096
#define READ_REPORT_DEPTH_MAX  256
/* there is at most one line per file in this time */
#define READ_REPORT_EVERY_NS   (5 * VS_NS_PER_S)
#define READ_REPORT_FILES_MAX  64 /* number of files whose last line is remembered */

/* Return the path of an inode below the mount point, as far as this mount knows its directories;
 * "inode N" if it knows none. */
void read_report_path(struct vsfs *fs, struct inode *i, char path[READ_REPORT_PATH_BYTES]);

/* Log that the bytes [offset, offset + bytes) of a file cannot be read because of the error
 * `status`. */
void read_report(struct vsfs *fs, struct inode *i, uint64_t offset, uint64_t bytes, int status);

#endif
