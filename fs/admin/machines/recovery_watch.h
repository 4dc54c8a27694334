/* recovery_watch: finds out that another machine has recovered the cluster.
 *
 * The agent listens on no port, and the replicas that it knows are then gone. Or they have come
 * back, and respond as if nothing had happened. So it looks on every listed machine for a replica
 * that the list does not have there. If that one has the list of a later recovery, the list is
 * saved as machines.json. The agent is then executed again, so that it applies that list at once,
 * and has no request or connection to an old replica left.
 *
 * Failure: nothing is logged, and it looks again. Threads: one of its own, so that a machine that
 * is off does not delay the agent. */
#ifndef VS_FS_ADMIN_MACHINES_RECOVERY_WATCH_H
#define VS_FS_ADMIN_MACHINES_RECOVERY_WATCH_H

#include "fs/admin/machines/list.h"

#define RECOVERY_WATCH_MS 3000

/* Watch for a recovery that is later than `current`, until the process exits. Its identity must be
 * loaded. -ENOMEM, -EAGAIN. */
int recovery_watch_start(const struct vs_id *cluster, const struct machine_list *current);

#endif
