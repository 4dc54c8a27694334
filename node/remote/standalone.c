/* standalone: a store_http that owns its HTTP client. */
#include "node/remote/standalone.h"

#include "common/base/err.h"
#include "common/base/json.h"
#include "common/base/list.h"
#include "common/http/one_request.h"
#include "common/os/min_timeout.h"
#include "node/remote/store_http.h"
#include "node/remote/wire.h"

#include <stdlib.h>
#include <string.h>

#define HEALTH_BYTES 16384
#define HEALTH_MS    10000
#define READ_MS      60000 /* No other node can answer instead, and a hard disk may be asleep. */

struct standalone {
    struct chunk_store base;
    struct chunk_store *remote;
    struct http_client *client;
    struct vs_exec *exec;
};

static struct chunk_store *remote_of(struct chunk_store *base)
{
    return vs_container_of(base, struct standalone, base)->remote;
}

static void standalone_get(struct chunk_store *base, struct store_get *g)
{
    chunk_store_get(remote_of(base), g);
}

static void standalone_stat(struct chunk_store *base, struct store_stat *st)
{
    chunk_store_stat(remote_of(base), st);
}

static void standalone_list(struct chunk_store *base, struct store_list *l)
{
    chunk_store_list(remote_of(base), l);
}

static void standalone_stop(struct chunk_store *base)
{
    struct standalone *s = vs_container_of(base, struct standalone, base);

    chunk_store_stop(s->remote);
    http_client_stop(s->client);
    vs_exec_stop(s->exec);
    free(s);
}

static const struct chunk_store_ops standalone_ops = {
    .get = standalone_get,
    .stat = standalone_stat,
    .list = standalone_list,
    .stop = standalone_stop,
};

static bool read_id(const struct vs_json *j, const char *key, struct vs_id *ret)
{
    const char *text = vs_json_get_text(j, key);

    return text != NULL && vs_id_from_text(text, ret) == 0;
}

static int identify(const char *origin, struct vs_id *ret_cluster, struct vs_id *ret_uuid)
{
    const struct one_question q = { .origin = origin,
                                    .member = "node",
                                    .method = HTTP_GET,
                                    .path = NODE_HEALTH_PATH,
                                    .text = "",
                                    .timeout_ms = vs_timeout_ms(HEALTH_MS) };
    char body[HEALTH_BYTES], why[VS_WHY_BYTES];
    struct vs_json *j = NULL;
    struct one_request ask;
    int r = one_request_open(&ask);

    if (r == 0)
        r = one_request_ask(&ask, &q, body, sizeof(body), why);
    one_request_close(&ask);
    if (r < 0)
        return r;
    if (r != 200 || vs_json_parse(body, strlen(body), &j) < 0 ||
        !read_id(j, "cluster", ret_cluster) || !read_id(j, "uuid", ret_uuid))
        r = -EBADMSG;
    vs_json_free(j);
    return r < 0 ? r : 0;
}

int store_standalone_open(struct chunk_store **ret, const char *origin, struct vs_id *ret_cluster,
                          struct vs_id *ret_uuid)
{
    struct store_http_config config = { .origin = origin,
                                        .store = ret_uuid,
                                        .connect_timeout_ms = HEALTH_MS,
                                        .get_timeout_ms = READ_MS,
                                        .health_timeout_ms = READ_MS };
    struct standalone *s;
    int r = identify(origin, ret_cluster, ret_uuid);

    if (r < 0)
        return r;
    s = calloc(1, sizeof(*s));
    if (s == NULL)
        return -ENOMEM;
    s->base.ops = &standalone_ops;
    r = vs_exec_start(&s->exec, "vs-remote", 1);
    if (r == 0)
        r = http_client_start(&s->client, s->exec);
    config.client = s->client;
    config.exec = s->exec;
    if (r == 0)
        r = store_http_new(&s->remote, &config);
    if (r < 0)
        standalone_stop(&s->base);
    else
        *ret = &s->base;
    return r;
}
