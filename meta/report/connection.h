/* connection: a command's client of the metadata replicas that a cluster.json names.
 *
 * That file may be outdated. The replicas report the current list, and commands keep it beside the
 * file, if they may write there (common/cluster/member_file.h). So the cluster is still found when
 * no replica is left at an address in cluster.json.
 *
 * Threads: those of meta/client/http.h. */
#ifndef VS_META_REPORT_CONNECTION_H
#define VS_META_REPORT_CONNECTION_H

#include "common/cluster/json.h"
#include "meta/client/http.h"
#include "meta/report/metas_ask.h"

struct meta_connection {
    struct vs_exec *exec;
    struct http_client *client;
    struct meta_client *meta;
};

/* Connect to the replicas of `file`, which was loaded from `path`. Errors are those of
 * meta_http_open(). Call meta_connection_close() also after an error. */
int meta_connection_open(struct meta_connection *c, const struct cluster_json *file,
                         const char *path);
void meta_connection_close(struct meta_connection *c);

/* Ask the current replicas of `file` for their state, and return their number. */
unsigned meta_connection_ask(struct http_client *client, const struct cluster_json *file,
                             const char *path, struct meta_replica_status ret[CLUSTER_METAS_MAX]);

#endif
