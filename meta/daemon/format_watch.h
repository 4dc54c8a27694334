/* format_watch: raises the cluster format (meta/model/format.h) once every replica supports a newer
 * one.
 *
 * Happy path: each replica announces the newest format that it supports in /health. While the
 * cluster uses an older format than this replica's, it polls all other members. When all of them
 * respond in one round, the lowest of their formats becomes the cluster format. A cluster that uses
 * the newest format is never polled.
 * Failure modes: a member that does not respond holds the cluster at its current format.
 *
 * Threads: the main thread starts and stops it; it polls on its own thread. */
#ifndef VS_META_DAEMON_FORMAT_WATCH_H
#define VS_META_DAEMON_FORMAT_WATCH_H

#include "meta/daemon/peers.h"

#define FORMAT_WATCH_POLL_MS 500

struct format_watch;

/* Return the newest format that this process may use: FORMAT_NEWEST, or VSTACK_MAX_FORMAT of the
 * environment. -EINVAL: that is not a format of this version. */
int format_watch_limit(void);

/* `peers` must outlive the stop. *ret is NULL if there is nothing to wait for. -ENOMEM, -EAGAIN,
 * -EMFILE. */
int format_watch_start(struct format_watch **ret, struct meta_peers *peers,
                       const struct vs_id *cluster);
/* NULL is allowed. */
void format_watch_stop(struct format_watch *w);

#endif
