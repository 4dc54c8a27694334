/* report_poll: reads a report of a mount again and again in the background, so that the terminal
 * responds to keys while the mount does not respond.
 *
 * Happy path: report_poll_fd() is readable whenever there is news, and report_poll_take() gets it.
 * Failure: a report that cannot be read is an error code; the next one is tried all the same.
 *
 * Threads: one owner. report_poll_stop() never waits for the mount. */
#ifndef VS_FS_ADMIN_TERMINAL_REPORT_POLL_H
#define VS_FS_ADMIN_TERMINAL_REPORT_POLL_H

#include "fs/admin/terminal/past.h"

struct report_poll;

/* Read the file `path` at once, and again `every_ns` after each answer. */
int report_poll_start(struct report_poll **ret, const char *path, int64_t every_ns);
void report_poll_stop(struct report_poll *f); /* NULL is allowed. */

int report_poll_fd(const struct report_poll *f);
/* Add the next report to `p`, after report_poll_fd() was readable. Otherwise the error with which
 * it could not be read. */
int report_poll_take(struct report_poll *f, struct past *p);

#endif
