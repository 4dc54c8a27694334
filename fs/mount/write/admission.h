/* admission: accepts written bytes only if the nodes have space for them, so that a program which
 * trusts write() loses nothing when the library is full.
 *
 * The free space is that of the nodes and of the trash that may yield, less the bytes that this
 * mount has buffered or staged. Writers take their bytes from a credit, which is half of the free
 * space and is renewed at least once a second. Nothing is reserved on the nodes, so another mount
 * or program can still take the space.
 *
 * Failure: while the free space is unknown, because too few nodes or the metadata are unavailable,
 * bytes are accepted, and their upload reports any error.
 *
 * Threads: any; the functions marked "(waits)" block. */
#ifndef VS_FS_MOUNT_WRITE_ADMISSION_H
#define VS_FS_MOUNT_WRITE_ADMISSION_H

#include "fs/mount/inode/vsfs.h"

/* Take `bytes` from the credit. False: call admission_take_wait(). */
bool admission_take(struct vsfs *fs, uint64_t bytes);
/* -ENOSPC. (waits) */
int admission_take_wait(struct vsfs *fs, uint64_t bytes);
/* Say whether this many further bytes would be accepted. (waits) */
bool admission_has_room(struct vsfs *fs, uint64_t bytes);
/* Say whether this many of the accepted bytes still fit. (waits) */
bool admission_can_store(struct vsfs *fs, uint64_t bytes);

#endif
