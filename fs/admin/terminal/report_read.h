/* report_read: reads a report of a mount, and gives up in time for a command to answer within 5 s.
 * VSTACK_MIN_TIMEOUT raises the limit.
 *
 * Threads: any. */
#ifndef VS_FS_ADMIN_TERMINAL_REPORT_READ_H
#define VS_FS_ADMIN_TERMINAL_REPORT_READ_H

/* Read the whole text of MOUNT/.vstack/NAME; the caller frees it. Returns a negative errno; -ETIME:
 * the mount does not respond. */
int report_read_timed(const char *mount, const char *name, char **ret);
/* For a mount that does not respond: write_check() of its data directory, with a short deadline.
 * Returns 0, -ETIMEDOUT, -EROFS or -EIO. */
int report_check_disk(const char *dir);

#endif
