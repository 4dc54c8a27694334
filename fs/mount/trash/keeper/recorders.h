/* recorders: keeps the flows of the folders that lose files which were written there
 * (meta/retention/turnover.h).
 *
 * Happy path: the intake of a folder is what it has now, and what it has lost. The second part is
 * kept in memory, and read from the log after a start. Failure: the folder is no recorder's, so its
 * clips are last copies.
 *
 * Threads: one at a time, but any for recorders_include(). The functions block. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_RECORDERS_H
#define VS_FS_MOUNT_TRASH_KEEPER_RECORDERS_H

#include "fs/mount/inode/vsfs.h"
#include "meta/model/trash.h"
#include "meta/retention/turnover.h"

struct recorders;

/* NULL when out of memory. */
struct recorders *recorders_new(struct vsfs *fs, const _Atomic bool *is_stopping);
void recorders_free(struct recorders *all); /* NULL is allowed. */

/* The tree may have changed since the last call. */
void recorders_begin_turn(struct recorders *all);
/* Set the flow and the oldest file of the folder that has this path of a file. False: it is no
 * recorder's. */
bool recorders_find(struct recorders *all, const char *path, size_t len,
                    struct retention_recorder *ret);
/* A file that was written in its folder has left it without a successor. */
void recorders_note_loss(struct recorders *all, const struct trash_record *t,
                         const struct retention_file *file);
/* Say whether the directory is known to be a recorder's folder, or to have one below it. */
bool recorders_include(struct recorders *all, uint64_t dir);

#endif
