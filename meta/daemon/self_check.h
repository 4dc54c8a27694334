/* self_check: what a replica finds out about itself for the verdict (MONITORING.md): whether
 * its disk accepts writes, and whether its directory was emptied.
 *
 * The disk is checked each second (common/os/write_check.h). A replica that starts with --new asks
 * the others before it listens. If one of them has heard from it, it has lost its state, although
 * it may catch up with the journal. The file `emptied` in its directory records that.
 *
 * Threads: the main thread starts and stops; any thread may get the report. */
#ifndef VS_META_DAEMON_SELF_CHECK_H
#define VS_META_DAEMON_SELF_CHECK_H

#include "meta/daemon/server.h"

#define SELF_CHECK_HUNG_MS 5000 /* a check that takes so long means that the disk hangs */

/* Call this after the metadata is open, and before the server listens. -ENOMEM, -EAGAIN. */
int self_check_start(struct self_check **ret, struct meta_server *m, const struct meta_options *o);
void self_check_stop(struct self_check *c); /* NULL is allowed. */

/* Add `disk` ("hung", "read-only" or "failed") and `emptied` to a health report, if they apply.
 * This never blocks. */
void self_check_report(struct self_check *c, struct vs_json *health);

#endif
