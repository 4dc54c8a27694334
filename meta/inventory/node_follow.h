/* node_follow: keeps a set of stores in line with the list of storage nodes in the metadata.
 *
 * Happy path: the list is read every NODE_FOLLOW_S. A node that joined becomes one store more; one
 * that moved is used at its new address; one that is drained or gone gets no new fragments; one
 * that the metadata has not heard lately gets only those that cannot be placed well without it.
 * Failure: while the metadata does not answer, nothing changes. A node without an address is down.
 * A node for which the set of stores is full is not used; one that moved and cannot be used at its
 * new address keeps its old one. Such a failure is logged once, not each time the list is read.
 *
 * What this process observes itself wins over the list: a store that does not answer gets no
 * requests, whatever the list says.
 *
 * Threads: start and stop by the owner's; the list is read on config.exec, by one job at a time. */
#ifndef VS_META_INVENTORY_NODE_FOLLOW_H
#define VS_META_INVENTORY_NODE_FOLLOW_H

#include "common/base/err.h"
#include "meta/client/client.h"
#include "node/store/store_set.h"

#define NODE_FOLLOW_S 2

struct node_follow;

struct node_follow_config {
    struct meta_client *meta;
    /* Nodes that join are added to this set; nodes that move are changed in it. */
    struct store_set *stores;
    /* runs jobs that block; if it is NULL, the list is only read by node_follow_take() */
    struct vs_exec *exec;
    /* Opens the store of a node and writes its address to `path`. If the result is negative, `why`
     * says why the store is down. */
    int (*open)(void *arg, const struct ns_node *node, char path[256], struct chunk_store **ret,
                char why[VS_WHY_BYTES]);
    void *arg;
};

int node_follow_start(struct node_follow **ret, const struct node_follow_config *config);
/* Stop. Waits for a job that runs. NULL is allowed. */
void node_follow_stop(struct node_follow *w);

/* Apply a list of `count` nodes to the stores. `now` is their health, or NULL. */
void node_follow_take(struct node_follow *w, const struct ns_node *nodes,
                      const struct health_now *now, unsigned count);

#endif
