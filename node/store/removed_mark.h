/* removed_mark: a node that was removed from its library records that in its own directory or
 * bucket, because metadata from before the removal would fill it again.
 *
 * A marked store is STORE_READONLY: it serves reads and deletes, and refuses puts with -EROFS.
 *
 * Threads: any that may block, except those of the store. */
#ifndef VS_NODE_STORE_REMOVED_MARK_H
#define VS_NODE_STORE_REMOVED_MARK_H

#include "node/store/chunk_store.h"

/* The `why` in the health of a marked store. In every version, it has REMOVED_MARK_WORDS. */
#define REMOVED_MARK_WORDS "was removed from its library"
#define REMOVED_MARK_WHY   "It " REMOVED_MARK_WORDS ", and accepts no new fragments."

/* Set or clear the mark, durably; 0 also if it already has that value. -ESTALE: its place now
 * holds another store; -VS_EDOWN; I/O errors. */
int chunk_store_set_removed(struct chunk_store *s, bool is_removed);

#endif
