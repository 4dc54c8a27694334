/* history: the mount's metrics of the last hour, as JSON: `.vstack/history`.
 *
 * "samples" has one object every HISTORY_PERIOD_S, the oldest first, and one for this moment:
 *   at_ms                              milliseconds since 1970
 *   read_bytes, written_bytes, stalls  totals since the start of the mount
 *   chunks_to_repair, chunks_repaired  left out if the repairer could not be asked
 *   latency_us                         by node name; without nodes that are down or not measured
 *
 * Sampling reads counters in memory, so idle disks and buckets stay idle. A process has one mount,
 * and one history. Threads: any that may block. */
#ifndef VS_FS_MOUNT_REPORT_HISTORY_H
#define VS_FS_MOUNT_REPORT_HISTORY_H

#include "common/base/json.h"
#include "fs/mount/inode/vsfs.h"

#define HISTORY_PERIOD_S 10
#define HISTORY_SAMPLES  360

int history_start(struct vsfs *fs);
void history_stop(void); /* allowed without a start */

/* Add a sample, in place of the oldest one if the history is full. */
void history_record(struct vsfs *fs);
struct vs_json *history_json(struct vsfs *fs);

#endif
