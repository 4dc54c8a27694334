/* setup_recover: recovers a cluster from `vstackfs setup` after the loss of its metadata. */
#ifndef VS_FS_ADMIN_RECOVER_SETUP_RECOVER_H
#define VS_FS_ADMIN_RECOVER_SETUP_RECOVER_H

#include "fs/admin/recover/recover_driver.h"

/* Salvage one replica from the nodes, and make the cluster use it instead of all others. `disks`
 * are nodes that were moved here from a lost machine. -EALREADY: they have a quorum, and lack
 * nothing; -VS_EDOWN: something is silent that `lost` does not name; -ENODATA: there are losses.
 * After these errors nothing has changed. */
int setup_recover(const struct recover_options *options, struct salvage_result *result,
                  char why[VS_WHY_BYTES]);

#endif
