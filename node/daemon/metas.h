/* metas: a storage node tells the metadata of its cluster that it is there: it registers, and sends
 * a heartbeat each second, to every replica by itself (docs/API.md).
 *
 * Happy path: one registration and then heartbeats, to each replica on a connection of its own.
 * Failure: a replica that does not answer, refuses or is frozen is asked again and again, less
 * often, and holds up nobody: not the other replicas, and not the node, which serves meanwhile. A
 * replica that was started anew says that it does not know the node, which then registers again.
 * What is refused for good (the store of another cluster) is logged once, and tried again in case
 * somebody corrects it.
 *
 * Replicas answer with the current list of replicas. The node registers with those that are new,
 * and sends nothing more to those that were replaced. The list is kept in the node's directory
 * (metas.json): the next start begins with it and the command line, until a replica answers. A
 * node that reaches no replica also accepts the list that the leader announces.
 *
 * Threads: one thread calls start and stop; a thread of this module, and those of the HTTP client,
 * do the rest. Any thread may call node_metas_offer(), also before the start and after the stop. */
#ifndef VS_NODE_DAEMON_METAS_H
#define VS_NODE_DAEMON_METAS_H

#include "common/base/err.h"
#include "common/cluster/member_set.h"
#include "node/daemon/node.h"

#define NODE_METAS_MAX              7 /* most replicas that the command line may name */
/* most replicas that are remembered, including replaced ones */
#define NODE_METAS_REPLICAS_MAX     32
#define NODE_METAS_BACKOFF_MS_MAX   4000
#define NODE_METAS_URL_BYTES        256
#define NODE_METAS_DOMAIN_BYTES_MAX 63 /* longest failure domain that the metadata can store */

struct node_metas;

struct node_metas_times {
    unsigned beat_ms; /* from one heartbeat to the next */
    unsigned beat_timeout_ms;
    /* pause after a failed registration; it doubles with each further failure, up to
     * NODE_METAS_BACKOFF_MS_MAX */
    unsigned backoff_ms;
    unsigned register_timeout_ms;
};

/* The times of vstack-node. */
extern const struct node_metas_times node_metas_default_times;

/* Parse "URL,URL,...", each http://HOST:PORT or https://HOST:PORT. Only addresses of this machine
 * are valid, unless `beyond_loopback` is set. Returns the number of URLs, or -EINVAL and a
 * sentence. */
int node_metas_parse(const char *text, bool beyond_loopback,
                     char urls[NODE_METAS_MAX][NODE_METAS_URL_BYTES], char why[VS_WHY_BYTES]);

/* Write the URL of a server that listens on `listen` at `port`. -EINVAL means that it listens on
 * all addresses, so that nobody knows which one to use. */
int node_metas_own_url(const char *listen, unsigned port, char url[NODE_METAS_URL_BYTES]);

/* Start to register and send heartbeats. `node` must stay valid until the stop. Errors: -ENOMEM,
 * -EMFILE, -EAGAIN, -EINVAL. */
int node_metas_start(struct node_metas **ret, struct node *node,
                     char urls[NODE_METAS_MAX][NODE_METAS_URL_BYTES], unsigned count,
                     const char *own_url, const struct node_metas_times *times);
/* Stop. Waits until the requests in flight are cancelled. NULL is allowed. */
void node_metas_stop(struct node_metas *n);

/* Use an announced list if it is newer and the last request to every known replica has failed.
 * Returns whether it is used. The second condition keeps replicas from before a restore, whose
 * epoch may be higher, from taking over a node of the restored cluster. */
bool node_metas_offer(struct node *node, const struct member_set *set);

#endif
