/* An object store: its start and stop.
 *
 * Happy path: place and keys are read, an HTTP client of its own is started, and the first look at
 * the identity is under way when the open returns. Failure: only what this machine lacks; a server
 * that does not answer is a matter of the store's health. */
#include "node/s3/impl.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/thread.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define THREADS                4 /* for callbacks, which check answers */
#define CONNECT_TIMEOUT_MS     5000
#define GET_TIMEOUT_MS_DEFAULT 30000
#define PUT_TIMEOUT_MS_DEFAULT 120000
#define LOOK_MS_DEFAULT        60000

static void s3_store_costs(struct chunk_store *base, struct store_costs *ret)
{
    struct s3_store *s = s3_store_of(base);
    VS_LOCK_SCOPE(&s->lock);

    *ret = s->costs;
}

static void s3_store_hurry(struct chunk_store *base)
{
    struct s3_store *s = s3_store_of(base);
    VS_LOCK_SCOPE(&s->lock);

    s->is_hurried = true;
    s3_calls_wake_locked(s);
}

static void s3_store_stop(struct chunk_store *base)
{
    s3_disconnect(s3_store_of(base));
}

static const struct chunk_store_ops s3_store_ops = {
    .put = s3_store_put,
    .get = s3_store_get,
    .del = s3_store_del,
    .stat = s3_store_stat,
    .list = s3_store_list,
    .health = s3_store_health,
    .health_ask = s3_store_health_ask,
    .health_wait = s3_store_health_await,
    .cancel = s3_store_cancel,
    .costs = s3_store_costs,
    .hurry = s3_store_hurry,
    .set_removed = s3_store_set_removed,
    .raise_version = s3_store_raise_version,
    .stop = s3_store_stop,
};

static void config_fill(struct s3_store *s, const struct s3_store_config *config)
{
    struct s3_store_config *c = &s->config;

    *c = *config;
    if (c->clock == NULL)
        c->clock = &vs_clock_system;
    c->place = NULL; /* s->place has it. */
    if (c->get_timeout_ms == 0)
        c->get_timeout_ms = GET_TIMEOUT_MS_DEFAULT;
    if (c->put_timeout_ms == 0)
        c->put_timeout_ms = PUT_TIMEOUT_MS_DEFAULT;
    if (c->look_ms == 0)
        c->look_ms = LOOK_MS_DEFAULT;
}

static int client_open(struct s3_store *s)
{
    const struct http_host_config host = {
        .origin = s->place.origin,
        .foreign = true,
        .use_proxy = true,
        .connections_max = S3_CONNECTIONS_MAX,
        .queue_max = HTTP_CLIENT_QUEUE_MAX,
        .connect_timeout_ms = CONNECT_TIMEOUT_MS,
    };
    int r = vs_exec_start(&s->exec, "s3", THREADS);

    if (r == 0)
        r = http_client_start(&s->client, s->exec);
    if (r == 0)
        r = http_host_open(&s->reads.host, s->client, &host);
    return r < 0 ? r : http_host_open(&s->writes.host, s->client, &host);
}

int s3_connect(struct s3_store **ret, const struct s3_store_config *config, char *why)
{
    struct s3_store *s = calloc(1, sizeof(*s));
    uint64_t seed;
    int r;

    if (s == NULL)
        return vs_explain(-ENOMEM, why, "out of memory");
    s->base.ops = &s3_store_ops;
    pthread_mutex_init(&s->lock, NULL);
    vs_cond_init(&s->changed);
    vs_list_init(&s->pausing);
    vs_list_init(&s->reads.waiting);
    vs_list_init(&s->writes.waiting);
    s->reads.large_max = S3_CONNECTIONS_MAX;
    s->writes.large_max = S3_LARGE_FIRST;
    vs_list_init(&s->dels);
    vs_rand_system(&seed, sizeof(seed));
    vs_rand_init(&s->rand, seed);
    config_fill(s, config);
    r = s3_place_parse(config->place, &s->place, why);
    if (r == 0)
        r = s3_keys_load(&s->keys, &s->place, why);
    if (r == 0) {
        snprintf(s->root, sizeof(s->root), "/%s/%s%s", s->place.bucket, s->place.prefix,
                 s->place.prefix[0] != '\0' ? "/" : "");
        r = client_open(s);
        if (r < 0)
            vs_explain(r, why, "the address %.150s cannot be used: %s", s->place.origin,
                       vs_err_text(r));
    }
    if (r < 0) {
        s3_disconnect(s);
        return r;
    }
    *ret = s;
    return 0;
}

void s3_disconnect(struct s3_store *s)
{
    pthread_mutex_lock(&s->lock);
    s->stopping = true;
    pthread_cond_broadcast(&s->changed);
    s3_calls_wake_locked(s);
    pthread_mutex_unlock(&s->lock);
    /* This cancels the requests in flight. None is sent from now on. */
    http_host_close(s->reads.host);
    http_host_close(s->writes.host);
    pthread_mutex_lock(&s->lock);
    while (s->calls > 0)
        pthread_cond_wait(&s->changed, &s->lock);
    pthread_mutex_unlock(&s->lock);
    http_client_stop(s->client);
    vs_exec_stop(s->exec);
    s3_known_close(&s->known);
    s3_keys_free(s->keys);
    pthread_cond_destroy(&s->changed);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

int s3_store_open(struct chunk_store **ret, const struct s3_store_config *config,
                  char why[VS_WHY_BYTES])
{
    struct s3_store *s;
    int r;

    why[0] = '\0';
    r = s3_connect(&s, config, why);
    if (r < 0)
        return r;
    s3_health_start(s);
    *ret = &s->base;
    return 0;
}
