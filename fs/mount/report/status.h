/* status: the state of a mount as JSON: `.vstack/status`, `vstackfs status --json`.
 *
 * Threads: any that may block for EVIDENCE_MS (fs/mount/report/evidence.h). */
#ifndef VS_FS_MOUNT_REPORT_STATUS_H
#define VS_FS_MOUNT_REPORT_STATUS_H

#include "common/base/json.h"
#include "fs/mount/report/reader.h"
#include "meta/report/verdict.h"

/* Make the report, with the names that `reader` may see; its state and causes are the same for all
 * readers. NULL and a negative *ret_status: out of memory. */
struct vs_json *status_json(struct vsfs *fs, const struct report_reader *reader, int *ret_status);
/* The same for those who ask every few seconds: the numbers of chunks may be older
 * (census_keeper_get()), and so may the names of lost files. */
struct vs_json *status_json_recent(struct vsfs *fs, const struct report_reader *reader,
                                   int *ret_status);
/* Return both the report, as status_json_recent() or status_json() does, and its verdict. The
 * call must return before vsfs_stop() begins. */
struct vs_json *status_json_with_verdict(struct vsfs *fs, const struct report_reader *reader,
                                         bool is_recent_enough, struct verdict *ret);

#endif
