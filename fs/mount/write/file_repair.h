/* file_repair: gives a damaged file new chunks from a copy outside the library. It is a repack
 * (fs/mount/write/repack.h), so the file keeps its inode, links and times, and is unchanged after
 * any failure.
 *
 * Threads: any that may block for as long as a copy takes. */
#ifndef VS_FS_MOUNT_WRITE_FILE_REPAIR_H
#define VS_FS_MOUNT_WRITE_FILE_REPAIR_H

#include "fs/mount/inode/vsfs.h"

/* -EILSEQ: the copy has other bytes than the file's checksums say; -EBUSY: it is being written. */
int file_repair(struct vsfs *fs, uint64_t ino, const char *copy_path);

#endif
