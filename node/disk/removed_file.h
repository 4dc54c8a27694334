/* removed_file: the mark of a removed node (node/store/removed_mark.h) on a disk. It is the empty
 * file `removed` in the store's directory, which older versions ignore. */
#ifndef VS_NODE_DISK_REMOVED_FILE_H
#define VS_NODE_DISK_REMOVED_FILE_H

#include "node/disk/impl.h"

#define SB_REMOVED_NAME "removed"

/* Set s->is_removed when the store opens. The only error is -ENOMEM. */
int sb_removed_file_read(struct sb_store *s);
/* See chunk_store_set_removed(). */
int sb_removed_file_set(struct chunk_store *base, bool is_removed);

#endif
