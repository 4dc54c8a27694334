/* cluster_view: the state of a cluster as its metadata replicas report it, without any mount.
 *
 * Happy path: at least one replica answers, with its list of the nodes. Failure: a sentence for the
 * user. The wait is bounded (meta/report/metas_ask.h), even if processes are dead or stopped.
 *
 * Threads: one, that of a command. */
#ifndef VS_FS_ADMIN_SUPPORT_CLUSTER_VIEW_H
#define VS_FS_ADMIN_SUPPORT_CLUSTER_VIEW_H

#include "common/base/err.h"
#include "common/base/json.h"

/* Ask the replicas of `cluster_file`. With `metas`, the list from the status of a mount, only the
 * nodes are requested, and the rest of the result is incomplete. The caller frees *ret. It has the
 * members state, advice, cluster, metadata, metas (metas_ask_to_json()), nodes_said_by (id of a
 * replica) and nodes (meta/report/nodes_report.h). On failure `why` is a sentence; -VS_EDOWN means
 * that no replica answers. */
int cluster_view(const char *cluster_file, const struct vs_json *metas, struct vs_json **ret,
                 char why[VS_WHY_BYTES]);

#endif
