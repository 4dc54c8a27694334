/* open_writers: finds the files that are open for writing on any mount, which the metadata does not
 * know.
 *
 * Happy path: the asking mount sets the attribute "user.vstack.writers" of the root to a number.
 * The others see that in the change feed, and each sets "user.vstack.writers:MOUNT" to that number
 * and its inodes, all as little-endian u64. The asking mount reads and removes them. Failure: a
 * mount that is down does not respond.
 *
 * Threads: any that may block. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_OPEN_WRITERS_H
#define VS_FS_MOUNT_TRASH_KEEPER_OPEN_WRITERS_H

#include "fs/mount/inode/vsfs.h"

struct open_writers {
    /* ascending; for a file that is not committed yet, also its directory */
    uint64_t *inos;
    size_t count, cap;
    bool is_incomplete; /* a mount has not responded */
};

/* The caller closes `ret`, also after an error. */
int open_writers_find(struct vsfs *fs, struct open_writers *ret);
/* Return 1 if another mount has the file open for writing, or 0. -EHOSTUNREACH: it is unknown. */
int open_writers_elsewhere(struct vsfs *fs, uint64_t ino);
bool open_writers_has(const struct open_writers *w, uint64_t ino);
void open_writers_close(struct open_writers *w);

/* Respond to a query of another mount, unless it is *last_query, which is updated. The
 * response also tells a mount that is making a seal that this one has seen it. */
void open_writers_respond(struct vsfs *fs, uint64_t *last_query);

#endif
