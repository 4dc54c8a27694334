/* maintenance_watch: follows the announced maintenance (meta/client/maintenance.h) for one replica,
 * and ends it when the machine is back.
 *
 * Happy path: the announcement is read each second, and passed to the repair. Once each of its
 * nodes has restarted and is up, it is removed from the metadata. Failure: it expires at its time,
 * with or without a quorum.
 *
 * Threads: one of its own; any may call maintenance_watch_get(). */
#ifndef VS_META_DAEMON_MAINTENANCE_WATCH_H
#define VS_META_DAEMON_MAINTENANCE_WATCH_H

#include "meta/client/maintenance.h"

struct maintenance_watch;
struct meta_server;

/* m->meta, m->nodes and m->care must stay valid until the stop. -ENOMEM, -EAGAIN. */
int maintenance_watch_start(struct maintenance_watch **ret, struct meta_server *m);
void maintenance_watch_stop(struct maintenance_watch *w); /* NULL is allowed. */

/* Return whether there is a maintenance now. `w` may be NULL. */
bool maintenance_watch_get(struct maintenance_watch *w, struct maintenance *ret);

#endif
