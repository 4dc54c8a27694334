/* agent: the service vstack-agent, which follows the list of machines and applies it to this one.
 *
 * Happy path: it reads the list every AGENT_POLL_MS, and applies a new revision. It reports a new
 * disk that it cannot use in that disk's `error`. If the metadata has an older list than this
 * machine, as after a restore from a backup, it stores this machine's. It follows a
 * recovery (fs/admin/machines/recovery_watch.h), and then confirms that in the list.
 *
 * Failure: it logs each new error once, and tries again. It listens on no port. */
#ifndef VS_FS_ADMIN_MACHINES_AGENT_H
#define VS_FS_ADMIN_MACHINES_AGENT_H

#include "common/base/err.h"
#include "fs/admin/machines/list.h"

#define AGENT_POLL_MS 1000

/* Run until the process is killed, which is safe at any moment. Returns only if it cannot start. */
int machine_agent_run(char why[VS_WHY_BYTES]);

#endif
