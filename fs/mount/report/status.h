/* status: the state of a mount as JSON: `.vstack/status`, `vstackfs status --json`.
 *
 * Threads: any that may block for EVIDENCE_MS (fs/mount/report/evidence.h). */
#ifndef VS_FS_MOUNT_REPORT_STATUS_H
#define VS_FS_MOUNT_REPORT_STATUS_H

#include "common/base/json.h"
#include "fs/mount/inode/vsfs.h"
#include "meta/report/verdict.h"

/* Make the report. NULL and a negative *ret_status: out of memory. */
struct vs_json *status_json(struct vsfs *fs, int *ret_status);
/* The same for those who ask every few seconds: the numbers of chunks may be older
 * (census_keeper_get()), and lost files need not be named. */
struct vs_json *status_json_recent(struct vsfs *fs, int *ret_status);
/* Return both the report, as status_json_recent() or status_json() does, and its verdict. The
 * call must return before vsfs_stop() begins. */
struct vs_json *status_json_with_verdict(struct vsfs *fs, bool is_recent_enough,
                                         struct verdict *ret);

#endif
