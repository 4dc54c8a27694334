/* run_workers: lets a mount finish its background work now, so that a test need not poll for it.
 *
 * Happy path: closed files are released, videos are described, all workers run until they are idle
 * (common/os/worker.h), the nodes get the metadata log, and the garbage collector deletes what is
 * released. No deadline moves: retention times, leases, --repair-after and the inbox's waiting
 * times stay in force, and so does a deletion hold. In a cluster, each node and replica that
 * responds runs its workers first. Heartbeats keep their pace, so the list of nodes on a replica
 * may lag.
 *
 * Threads: any, but no worker's function. */
#ifndef VS_FS_MOUNT_REPORT_RUN_WORKERS_H
#define VS_FS_MOUNT_REPORT_RUN_WORKERS_H

#include "common/base/err.h"
#include <stdint.h>

#define RUN_WORKERS_S 60 /* VSTACK_MIN_TIMEOUT raises it. */

struct vsfs;

/* After an error, such as -ETIMEDOUT, `why` names the work that is unfinished. */
int run_workers(struct vsfs *fs, char why[VS_WHY_BYTES]);
/* Wait only until closed files are released, and videos are described. -ETIMEDOUT. */
int run_workers_media(struct vsfs *fs, int64_t timeout_ns);

#endif
