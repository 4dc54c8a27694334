/* node_faults: reads or sets the faults that a node injects (docs/API.md).
 *
 * Threads: that of a command, which waits for the response. */
#ifndef VS_FS_ADMIN_UP_NODE_FAULTS_H
#define VS_FS_ADMIN_UP_NODE_FAULTS_H

#include "common/base/err.h"
#include "common/cluster/json.h"
#include "common/http/one_request.h"

/* `plan` is JSON, or NULL to read. Results as for one_request_ask(). */
int node_faults_request(const struct cluster_member *node, const char *plan,
                        char why[VS_WHY_BYTES]);

#endif
