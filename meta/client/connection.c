/* connection: starts and stops the threads of a command's metadata client. */
#include "meta/client/connection.h"
#include "common/base/err.h"

int meta_connection_open(struct meta_connection *c, const struct cluster_json *file)
{
    const char *origins[CLUSTER_METAS_MAX];
    struct meta_http_config config = { .origins = origins, .cluster = file->cluster };
    int r;

    *c = (struct meta_connection){ .meta = NULL };
    for (unsigned i = 0; i < file->metas_count; i++)
        if (file->metas[i].url[0] != '\0')
            origins[config.origin_count++] = file->metas[i].url;
    r = config.origin_count > 0 ? vs_exec_start(&c->exec, "meta", 1) : -VS_EDOWN;
    if (r == 0)
        r = http_client_start(&c->client, c->exec);
    config.exec = c->exec;
    config.client = c->client;
    return r < 0 ? r : meta_http_open(&c->meta, &config);
}

void meta_connection_close(struct meta_connection *c)
{
    meta_client_stop(c->meta);
    http_client_stop(c->client);
    vs_exec_stop(c->exec);
    *c = (struct meta_connection){ .meta = NULL };
}
