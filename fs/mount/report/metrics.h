/* metrics: the figures of a mount as Prometheus text: `.vstack/metrics`, and /metrics of its page.
 *
 * They are made from the same report that people see (fs/mount/report/live.h). What the report does
 * not have is left out: there are no numbers of chunks while the metadata cannot be reached.
 *
 * No I/O. Threads: any. */
#ifndef VS_FS_MOUNT_REPORT_METRICS_H
#define VS_FS_MOUNT_REPORT_METRICS_H

#include "common/base/json.h"
#include "common/os/metrics.h"

void metrics_write(struct vs_metrics_text *t, const struct vs_json *live);

#endif
