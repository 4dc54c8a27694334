/* names: what programs know of snapshots (docs/guide/TRASH.md, "Snapshots"). */
#ifndef VS_FS_MOUNT_TRASH_SNAPSHOT_NAMES_H
#define VS_FS_MOUNT_TRASH_SNAPSHOT_NAMES_H

#include <stdint.h>

#define SNAPSHOT_DIR_NAME   "snapshots" /* in `.vstack` */
/* A symlink in that directory, to a snapshot of the moment at which it is looked up. */
#define SNAPSHOT_NOW_NAME   "now"
/* With the cut of a seal (fs/mount/trash/keeper/seal.h), this names the target of that symlink. */
#define SNAPSHOT_NOW_PREFIX "now-"
/* With the seq of a record of the trash, this names the snapshot just before that change. */
#define SNAPSHOT_SEQ_PREFIX "change-"

/* The lowest node id, and the directory `snapshots`. They are among those of `.vstack`. */
#define SNAPSHOT_NODE_FIRST (UINT64_C(5) << 61)
#define SNAPSHOT_NODE_TOP   (UINT64_C(6) << 61)
#define SNAPSHOT_INO_BITS   38 /* Each restore of a backup adds 2^32 to new inode numbers. */

static inline bool snapshot_owns(uint64_t node)
{
    return node >= SNAPSHOT_NODE_FIRST;
}

/* Return the inode of the library for a node id or an st_ino, which may be that of a snapshot. */
static inline uint64_t snapshot_ino(uint64_t node)
{
    return snapshot_owns(node) ? node & ((UINT64_C(1) << SNAPSHOT_INO_BITS) - 1) : node;
}

#endif
