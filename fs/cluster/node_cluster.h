/* node_cluster: adds, replaces, drains and removes storage nodes of a local cluster, which are
 * separate processes. For commands with --cluster.
 *
 * Happy path: the change is recorded by a metadata replica; if the node begins or ends, so does its
 * process, and cluster.json is saved. Then the replicas rebuild or move fragments
 * (meta/daemon/care.h). Failure: a sentence on stderr, and exit code 1.
 *
 * Threads: one. */
#ifndef VS_FS_CLUSTER_NODE_CLUSTER_H
#define VS_FS_CLUSTER_NODE_CLUSTER_H

/* These functions return the exit code. `dir` is the absolute path of an empty directory on this
 * machine, or a bucket (node/s3/place.h). `domain` is the failure domain; NULL: one of its own. */
int node_cluster_add(const char *cluster_file, const char *dir, const char *domain);
int node_cluster_replace(const char *cluster_file, const char *id, const char *dir,
                         const char *domain);
int node_cluster_remove(const char *cluster_file, const char *id);
/* `state` is "in" or "draining". */
int node_cluster_state(const char *cluster_file, const char *id, const char *state);

#endif
