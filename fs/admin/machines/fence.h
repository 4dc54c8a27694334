/* fence: separates this machine from the replicas that a recovery has superseded.
 *
 * Such a replica may come back with its metadata, and even with a quorum. It must not reach a node,
 * where it would delete what it does not know, and no mount may use it. Replica ids are never
 * reused, so all ids below machine_list_first_replica() are revoked for good.
 *
 * Both functions do nothing in a cluster that was never recovered, and can be repeated.
 *
 * Threads: one, which holds machine_lock(). On failure `why` is a sentence for the user. */
#ifndef VS_FS_ADMIN_MACHINES_FENCE_H
#define VS_FS_ADMIN_MACHINES_FENCE_H

#include "common/base/err.h"
#include "fs/admin/machines/local.h"

/* Add the superseded replicas to the revocation list in a member's certificate directory. */
int fence_member(const struct machine_list *list, const char *dir, char why[VS_WHY_BYTES]);

/* Restart the mount in the background, once for each recovery: its caches, sessions and reserved
 * ids belong to the lost metadata. */
int fence_mount(const struct machine_list *list, char why[VS_WHY_BYTES]);

#endif
