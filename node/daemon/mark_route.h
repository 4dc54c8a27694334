/* mark_route: POST /mark-removed and /mark-in-use, which set and clear the mark of a removed node
 * (node/store/removed_mark.h).
 *
 * Happy path: 204 once the change is durable. Failure modes: those of the store; -EAGAIN while
 * another such request is running.
 *
 * Threads: the server's threads must not block, so each request gets its own. */
#ifndef VS_NODE_DAEMON_MARK_ROUTE_H
#define VS_NODE_DAEMON_MARK_ROUTE_H

#include "node/daemon/node.h"

void node_mark_run(struct http_req *q, bool is_removed);

#endif
