/* repacker: repacks fragmented files in the background (fs/mount/write/repack.h), one at a time.
 *
 * A file is queued whenever it is closed, by a writer or a reader, so nothing needs to survive a
 * restart. Its turn comes when no writer has closed it for one and a half checkpoint intervals.
 * Like a repair, the work pauses while users keep the disks busy. Failure: the file is left as it
 * is until it is closed again. That is also so while a node is down, or space is short.
 *
 * In an encrypted library it also walks the names after each start, and encrypts the small files
 * that are in plain. The walk is repeated, with growing pauses, until it has left none.
 *
 * Threads: its own; any may call the functions, which do not block, except for the stop. */
#ifndef VS_FS_MOUNT_WRITE_REPACKER_H
#define VS_FS_MOUNT_WRITE_REPACKER_H

#include "fs/mount/inode/inode_table.h"

#define REPACKER_QUEUE_MAX 4096

struct repacker;

int repacker_start(struct repacker **ret, struct vsfs *fs);
/* Abandon the current file, and free the repacker. NULL is allowed. */
void repacker_stop(struct repacker *r);

/* A handle of this file is being closed. `r` may be NULL. */
void repacker_note_close(struct repacker *r, struct inode *i, bool is_writer);

#endif
