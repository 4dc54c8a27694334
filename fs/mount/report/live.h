/* live: what a mount does at this moment, as JSON: `.vstack/live`, which `vstackfs top` and the
 * metrics (fs/mount/report/metrics.h) show.
 *
 * It has the members of the status (fs/mount/report/status.h), and
 *   streams  open files that play or are copied: path, kind ("playback" or "copy"), size, position,
 *            bytes_per_second, stalls, and if they are known: film_ms, position_ms, buffered_ms
 *            and node_bytes: what each node has served of the file in the last minute
 *   uploads  files that are being written: inode, path, size, and if its container says it:
 *            whole_size, the least size of the complete file
 *   streams_count, uploads_count  numbers of them; the lists end after LIVE_LIST_MAX
 *
 * Threads: those of fs->ops, because this blocks. */
#ifndef VS_FS_MOUNT_REPORT_LIVE_H
#define VS_FS_MOUNT_REPORT_LIVE_H

#include "common/base/json.h"
#include "fs/mount/report/reader.h"

#define LIVE_LIST_MAX 256

/* Make the report. NULL and a negative *ret_status: the metadata cannot be reached. */
struct vs_json *live_json(struct vsfs *fs, const struct report_reader *reader, int *ret_status);

#endif
