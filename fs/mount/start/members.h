/* members: the host of a mount's own disks and buckets (meta/inventory/node_admin.h). A replaced
 * node keeps its name. A mount of a cluster can only change the state of a node, because it cannot
 * start processes.
 *
 * Threads: any that may block, such as ops threads and the start of a mount. */
#ifndef VS_FS_MOUNT_START_MEMBERS_H
#define VS_FS_MOUNT_START_MEMBERS_H

#include "common/base/err.h"
#include "fs/mount/start/dir.h"
#include "meta/inventory/node_admin.h"

/* Run node_admin_run() for this mount. -EOPNOTSUPP: the change needs the host of a cluster. */
int data_member_change(struct vsfs *fs, const struct node_change *c, struct ns_node *ret,
                       char why[VS_WHY_BYTES]);

#endif
