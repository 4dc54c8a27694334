/* connection: a command's client of the metadata replicas that a cluster.json names.
 *
 * Threads: those of meta/client/http.h. */
#ifndef VS_META_CLIENT_CONNECTION_H
#define VS_META_CLIENT_CONNECTION_H

#include "common/cluster/json.h"
#include "meta/client/http.h"

struct meta_connection {
    struct vs_exec *exec;
    struct http_client *client;
    struct meta_client *meta;
};

/* Errors are those of meta_http_open(). Call meta_connection_close() also after an error. */
int meta_connection_open(struct meta_connection *c, const struct cluster_json *file);
void meta_connection_close(struct meta_connection *c);

#endif
