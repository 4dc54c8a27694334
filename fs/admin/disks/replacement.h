/* replacement: finds out before a disk is formatted whether it can take the place of a node.
 *
 * The replacement itself checks again, with the real file system. Threads: any. */
#ifndef VS_FS_ADMIN_DISKS_REPLACEMENT_H
#define VS_FS_ADMIN_DISKS_REPLACEMENT_H

#include "common/base/err.h"
#include "common/base/json.h"

/* Return the share of a new disk that would stay free if it took the place of this node. */
unsigned replacement_reserve_percent(const struct vs_json *node);

/* `node` is an element of "nodes" in the status. -EBUSY: it works, and has data; -ENOSPC: the disk
 * is too small. `why` is a sentence. */
int replacement_check(const struct vs_json *node, uint64_t disk_bytes, char why[VS_WHY_BYTES]);

#endif
