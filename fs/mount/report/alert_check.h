/* alert_check: gets the status of a mount in the form that fs/mount/alerts/alert.h compares.
 *
 * Threads: as for status_json(). */
#ifndef VS_FS_MOUNT_REPORT_ALERT_CHECK_H
#define VS_FS_MOUNT_REPORT_ALERT_CHECK_H

#include "fs/mount/alerts/alert.h"

/* Its argument is a struct vsfs. */
alert_check_fn alert_check_mount;

/* Fill in the rest of `s`, which has its verdict, from the report of fs/mount/report/status.h. */
void alert_status_read(struct alert_status *s, const struct vs_json *report);

#endif
