/* admin: what an administrator's command knows of a cluster, from any machine that has a
 * cluster.json with a client certificate: its nodes, replicas and machines, and what the absence of
 * some of them would mean.
 *
 * Threads: one; every call blocks. On failure `why` is a sentence for the user. */
#ifndef VS_FS_ADMIN_MACHINES_ADMIN_H
#define VS_FS_ADMIN_MACHINES_ADMIN_H

#include "common/base/err.h"
#include "fs/admin/machines/local.h"
#include "fs/admin/machines/registry.h"
#include "meta/report/connection.h"

struct admin {
    char path[4096]; /* of cluster.json */
    struct cluster_json file;
    struct meta_connection connection;
    struct registry registry;
    struct machine_list list; /* revision 0: the cluster was not created by `vstackfs setup` */
    /* set by admin_read_nodes(); including removed nodes */
    struct ns_node nodes[NS_NODE_NUMBER_MAX];
    struct health_now health[NS_NODE_NUMBER_MAX];
    unsigned node_count;
    /* set by admin_ask_replicas() */
    struct meta_replica_status replicas[CLUSTER_METAS_MAX];
    unsigned replica_count;
};

/* Load cluster.json; with `path` NULL that of this machine. Call admin_free() also after an error.
 */
int admin_load(struct admin **ret, const char *path, char why[VS_WHY_BYTES]);
/* Connect, and read the machines and nodes. */
int admin_connect(struct admin *a, char why[VS_WHY_BYTES]);
/* Both of these. */
int admin_new(struct admin **ret, const char *path, char why[VS_WHY_BYTES]);
void admin_free(struct admin *a); /* NULL is allowed. */

int admin_read_nodes(struct admin *a, char why[VS_WHY_BYTES]);
void admin_ask_replicas(struct admin *a);

/* Read the nodes and ask the replicas, waiting a few seconds if the state of one is in flux: a node
 * that is neither up nor down, or a replica that responds and lags behind. */
int admin_settle(struct admin *a, char why[VS_WHY_BYTES]);

/* Call `is_done` at intervals until it returns other than 0, and return that; or -ETIMEDOUT. */
int admin_await(struct admin *a, unsigned ms, int (*is_done)(struct admin *a, void *arg),
                void *arg);

/* Return the index of a node, or -1 if it is unknown or removed. */
int admin_find_node(const struct admin *a, const char *name);
/* Say whether the node with this index sends heartbeats. -1 is allowed. */
bool admin_node_is_up(const struct admin *a, int i);
/* Return the replica with this id, or NULL. */
const struct meta_replica_status *admin_replica(const struct admin *a, unsigned id);
/* Return a listed machine. NULL: there is none of that name. */
const struct machine *admin_machine(const struct admin *a, const char *name,
                                    char why[VS_WHY_BYTES]);

/* Count the replicas besides `without` that follow the leader and can write. */
unsigned admin_healthy_replicas(const struct admin *a, unsigned without);
/* Count the chunks that can be read only with one of these nodes, by index, given those that are
 * up. This reads all placements. */
int admin_count_dependent(struct admin *a, const bool nodes[NS_NODE_NUMBER_MAX], uint64_t *ret,
                          char why[VS_WHY_BYTES]);
/* Find the largest number of fragments that a chunk has. This reads all placements. */
int admin_widest_chunk(struct admin *a, unsigned *ret, char why[VS_WHY_BYTES]);

#endif
