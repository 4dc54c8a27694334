/* probe: finds out what the file system of a destination cannot keep, by trying it on an empty
 * file. The type would not tell: it depends on the driver and the mount options.
 *
 * The file is deleted, and the directory keeps its mtime. The next probe deletes what a killed one
 * has left. Failure: an error that says nothing about the file system, such as a full disk, sets no
 * limit, so the copy stays strict. Threads: one for each destination. */
#ifndef VS_FS_ADMIN_COPY_PROBE_H
#define VS_FS_ADMIN_COPY_PROBE_H

#include "fs/admin/copy/copy.h"

/* Set `limits` and `is_read_only` of each destination, and print one warning for each that has
 * limits. Call it between copy_open_roots() and copy_scan(). */
void copy_probe_export(struct copy *c);

/* Refuse a file system that cannot hold a mirror. The caller has locked `destination`. Returns the
 * exit code. */
int copy_probe_check_mirror(const struct copy_root *destination);

#endif
