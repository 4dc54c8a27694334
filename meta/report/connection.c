/* connection: starts and stops the threads of a command's metadata client. */
#include "meta/report/connection.h"
#include "common/base/err.h"
#include "common/cluster/member_file.h"
#include <limits.h>
#include <stdio.h>
#include <string.h>

static const char *directory_of(const char *path, char dir[PATH_MAX])
{
    const char *slash = strrchr(path, '/');

    snprintf(dir, PATH_MAX, "%.*s.", slash != NULL ? (int)(slash - path) + 1 : 0, path);
    return dir;
}

unsigned meta_connection_ask(struct http_client *client, const struct cluster_json *file,
                             const char *path, struct meta_replica_status ret[CLUSTER_METAS_MAX])
{
    struct member_set kept = { .count = 0 }, now;
    unsigned count = file->metas_count;
    bool is_found = false;
    char dir[PATH_MAX];

    (void)member_file_load(directory_of(path, dir), &kept);
    for (unsigned i = 0; i < count; i++) {
        ret[i] = (struct meta_replica_status){ .reachable = false };
        memcpy(ret[i].id, file->metas[i].id, sizeof(ret[i].id));
        memcpy(ret[i].url, file->metas[i].url, sizeof(ret[i].url));
    }
    count = metas_ask_current(client, &file->cluster, ret, count, &now);
    for (unsigned i = 0; i < count; i++)
        is_found |= ret[i].reachable;
    for (unsigned i = 0; !is_found && i < kept.count; i++) {
        ret[i] = (struct meta_replica_status){ .reachable = false };
        snprintf(ret[i].id, sizeof(ret[i].id), "%u", kept.member[i].pid);
        memcpy(ret[i].url, kept.member[i].url, sizeof(ret[i].url));
    }
    if (!is_found && kept.count > 0)
        count = metas_ask_current(client, &file->cluster, ret, kept.count, &now);
    if (now.count > 0 && !member_set_same(&now, &kept))
        (void)member_file_save(dir, &now);
    return count;
}

int meta_connection_open(struct meta_connection *c, const struct cluster_json *file,
                         const char *path)
{
    const char *origins[CLUSTER_METAS_MAX + MEMBER_SET_MAX];
    struct meta_http_config config = { .origins = origins, .cluster = file->cluster };
    struct member_set kept = { .count = 0 };
    char dir[PATH_MAX];
    int r;

    *c = (struct meta_connection){ .meta = NULL };
    (void)member_file_load(directory_of(path, dir), &kept);
    for (unsigned i = 0; i < file->metas_count + kept.count; i++) {
        const char *url =
            i < file->metas_count ? file->metas[i].url : kept.member[i - file->metas_count].url;
        bool is_new = url[0] != '\0' && http_origin_is_tls(url) == (http_identity() != NULL);

        for (unsigned k = 0; k < config.origin_count; k++)
            is_new &= strcmp(origins[k], url) != 0;
        if (is_new)
            origins[config.origin_count++] = url;
    }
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
