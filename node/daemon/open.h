/* open: makes, locks and checks the directory of a storage node, and opens its store.
 *
 * DIR/node.name holds the name of its node, so that a disk in the place of another node's is
 * noticed. An empty directory becomes a new store; anything else without a store in it is
 * refused. */
#ifndef VS_NODE_DAEMON_OPEN_H
#define VS_NODE_DAEMON_OPEN_H

#include "common/base/err.h"
#include "node/daemon/node.h"
#include "node/daemon/options.h"

/* Open the directory and fill in name, domain, data, ids and store of `node`. The caller closes
 * *ret_lock_fd, the descriptor of node->dir, after it has stopped the store. Waits up to 10 s for
 * an earlier process to end. If the result is negative, `why` is a sentence. */
int node_open(struct node *node, const struct node_options *o, int *ret_lock_fd,
              char why[VS_WHY_BYTES]);

#endif
