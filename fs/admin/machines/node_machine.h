/* node_machine: the host of the nodes of a cluster that `vstackfs setup` created
 * (meta/inventory/node_admin.h). It changes the list of machines, and the agent of the node's
 * machine starts or stops the node (fs/admin/machines/agent.h).
 *
 * Failure: if the agent refuses the directory or does not respond, the entry is removed again.
 * Threads: one. */
#ifndef VS_FS_ADMIN_MACHINES_NODE_MACHINE_H
#define VS_FS_ADMIN_MACHINES_NODE_MACHINE_H

#include "common/base/err.h"
#include "fs/admin/machines/admin.h"
#include "meta/inventory/node_admin.h"

/* Run node_admin_run(). If c->machine is NULL, c->place is on this machine. */
int node_machine_change(struct admin *a, const struct node_change *c, struct ns_node *ret,
                        char why[VS_WHY_BYTES]);

#endif
