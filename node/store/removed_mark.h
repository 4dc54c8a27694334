/* removed_mark: a node that was removed from its library records that in its own directory or
 * bucket, because metadata from before the removal would fill it again.
 *
 * A marked store is STORE_READONLY: it serves reads and deletes, and refuses puts with -EROFS.
 *
 * Threads: any that may block, except those of the store. */
#ifndef VS_NODE_STORE_REMOVED_MARK_H
#define VS_NODE_STORE_REMOVED_MARK_H

#include "node/store/chunk_store.h"

/* the `why` in the health of a marked store */
#define REMOVED_MARK_WHY                                                                           \
    "It was removed from its library, and accepts no new fragments. Metadata that still lists it " \
    "is old: if files are missing, run `vstackfs recover`. To keep the node in this library, run " \
    "`vstackfs node use ID`."

/* Set or clear the mark, durably; 0 also if it already has that value. -EOPNOTSUPP: the store is a
 * node of an older version; -ESTALE: its place now holds another store; -VS_EDOWN; I/O errors. */
int chunk_store_set_removed(struct chunk_store *s, bool is_removed);

#endif
