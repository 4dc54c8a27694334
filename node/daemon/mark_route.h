/* mark_route: POST /mark-removed and /mark-in-use, which set and clear the mark of a removed node
 * (node/store/removed_mark.h), and POST /raise-version (node/store/store_version.h).
 *
 * Happy path: 204 once the change is durable. Failure modes: those of the store; -EAGAIN while
 * another such request is running.
 *
 * Threads: the server's threads must not block, so each request gets its own. */
#ifndef VS_NODE_DAEMON_MARK_ROUTE_H
#define VS_NODE_DAEMON_MARK_ROUTE_H

#include "node/daemon/node.h"

enum node_mark { NODE_MARK_REMOVED, NODE_MARK_IN_USE, NODE_MARK_RAISED };

void node_mark_run(struct http_req *q, enum node_mark mark);

#endif
