/* node_cluster: changes the nodes of a cluster from a command (meta/inventory/node_admin.h). The
 * nodes of `vstackfs setup` are started and stopped by their machines
 * (fs/admin/machines/node_machine.h). Those of `vstackfs up` are started or stopped, and recorded
 * in cluster.json.
 *
 * Threads: one. */
#ifndef VS_FS_ADMIN_UP_NODE_CLUSTER_H
#define VS_FS_ADMIN_UP_NODE_CLUSTER_H

#include "meta/inventory/node_admin.h"

/* Returns the exit code; if it is not 0, the reason is on stderr. */
int node_cluster_change(const char *cluster_file, const struct node_change *c, struct ns_node *ret);

/* Return the bytes that a replacement of this node has to hold; 0 if that cannot be found out. */
uint64_t node_cluster_stored_bytes(const char *cluster_file, const char *name);

#endif
