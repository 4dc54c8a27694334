/* cluster: the stores of a mount with --cluster FILE, which are storage nodes that it reaches over
 * HTTP.
 *
 * Happy path: the file has the addresses of the nodes, and each is asked for its identity. The
 * metadata has the uuid of each node's store, and every request includes it. Failure: a node counts
 * as down, with a sentence, if it cannot be reached, is not the expected one, or has another store
 * because its disk was emptied or replaced. It is asked again each second, and is used as soon as
 * it answers correctly, but its store is never made again. The first mount of a cluster needs all
 * nodes, with empty stores.
 *
 * Threads: only the one that starts and stops the mount. */
#ifndef VS_FS_MOUNT_START_CLUSTER_H
#define VS_FS_MOUNT_START_CLUSTER_H

#include "common/base/err.h"
#include "common/cluster/json.h"
#include "fs/mount/start/dir.h"

struct data_cluster;

/* Read fs->opt.cluster_file, start the HTTP client, and ask every node for its identity. This sets
 * fs->nodes, and blocks for at most DATA_CLUSTER_ASK_MS; DATA_CLUSTER_ASK_TLS_MS with certificates,
 * because handshakes take processor time, and all begin at once. */
#define DATA_CLUSTER_ASK_MS     3000
#define DATA_CLUSTER_ASK_TLS_MS 15000
int data_cluster_start(struct vsfs *fs, char why[VS_WHY_BYTES]);
/* Call this after the stores were stopped. Allowed without a start, and twice. */
void data_cluster_stop(struct vsfs *fs);

/* Return the cluster file, which is valid until the stop. */
const struct cluster_json *data_cluster_file(const struct vsfs *fs);

/* Return the client for requests to its members, which is valid until the stop. */
struct http_client *data_cluster_client(const struct vsfs *fs);

/* Say whether a node of this cluster has fragments; `path` names it. */
bool data_cluster_used(const struct vsfs *fs, char path[256]);
/* Make the record of the node number `n`, from 1 on, for a new cluster. The node must have answered
 * with the right identity. If the result is negative, `why` is a sentence. */
int data_cluster_node(const struct vsfs *fs, unsigned n, struct ns_node *node,
                      char why[VS_WHY_BYTES]);

/* If the node has answered at its address in the file, use that: a node that has just been started
 * may not have told the metadata its new address yet. For the start of a mount. */
void data_cluster_locate(const struct vsfs *fs, struct ns_node *node);
/* Make the store of a recorded node; `path` becomes its URL. If the result is negative, `why` has
 * the reason why it stays down. */
int data_cluster_store(struct vsfs *fs, const struct ns_node *node, char path[256],
                       struct chunk_store **ret, char why[VS_WHY_BYTES]);
/* Wait until the stores of all nodes that have answered are up, but no longer than that. Returns
 * the number of stores that serve reads. */
unsigned data_cluster_wait(struct vsfs *fs);

#endif
