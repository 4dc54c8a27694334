/* known_id: asks the metadata replicas whether they already have a node of this id. If so, an empty
 * directory is that node's missing disk, and must not become a new node.
 *
 * Failure: without a response the id counts as new, because nodes may start before the replicas.
 * These then refuse the registration, so that such a node gets no data.
 *
 * Threads: one; the call blocks. */
#ifndef VS_NODE_DAEMON_KNOWN_ID_H
#define VS_NODE_DAEMON_KNOWN_ID_H

#include "node/daemon/options.h"

bool node_id_is_known(const struct node_options *o);

#endif
