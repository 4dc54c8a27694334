/* Adds hosts to an HTTP client, and keeps their addresses.
 *
 * Failure modes: an invalid origin or limit is refused, and nothing changes. */
#include "common/http/client_queue.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Accept only a scheme that fits the identity of this process, and a host with or without a port,
 * because libcurl gives a meaning to other parts of a URL. */
static bool origin_ok(const char *origin, bool is_foreign)
{
    const char *host = http_origin_host(origin);

    return host != NULL && strlen(origin) < HTTP_ORIGIN_BYTES_MAX &&
           (is_foreign || http_origin_is_tls(origin) == (http_identity() != NULL)) &&
           host[0] != '\0' &&
           host[strspn(host, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                             "0123456789.-_:[]")] == '\0';
}

/* With TLS the URL names the member, so that the certificate is compared with that and not with an
 * address. A quick host has such a name without TLS, too: libcurl shares its connections among all
 * requests whose URLs have the same host, and ignores a `connect_to` that repeats that host. */
static void host_set_origin(struct http_host *h, const char *origin)
{
    struct host_address *to = &h->address;
    const char *scheme = http_origin_is_tls(origin) ? "https" : "http";
    const char *port = strrchr(origin, ':');

    if (h->member[0] == '\0') {
        snprintf(to->origin, sizeof(to->origin), "%s", origin);
        return;
    }
    /* Without the port, libcurl would keep the connections to all members of one machine in one
     * list, and check each of them for each request. */
    snprintf(to->origin, sizeof(to->origin), "%s://%s%.6s", scheme, h->member,
             strpbrk(port, "/]") == NULL ? port : "");
    snprintf(to->connect_to, sizeof(to->connect_to), "::%s", http_origin_host(origin));
}

int http_host_move(struct http_host *h, const char *origin)
{
    VS_LOCK_SCOPE(&h->client->lock);

    if (h->config.foreign || !origin_ok(origin, false))
        return -EINVAL;
    host_set_origin(h, origin);
    return 0;
}

void http_host_note_received(struct http_host *h, size_t bytes)
{
    h->received_bytes += bytes;
}

uint64_t http_host_received_bytes(const struct http_host *h)
{
    return h->received_bytes;
}

static int client_add_host(struct http_client *c, struct http_host *h)
{
    VS_LOCK_SCOPE(&c->lock);

    if (c->hosts_count == HTTP_CLIENT_HOSTS_MAX)
        return -ENOBUFS;
    c->hosts_count++;
    vs_list_add_tail(&c->hosts, &h->link);
    return 0;
}

int http_host_open(struct http_host **ret, struct http_client *c,
                   const struct http_host_config *config)
{
    struct http_host *h;
    int e;

    if (config->connections_max < 1 || config->connections_max > HTTP_CLIENT_CONNECTIONS_MAX ||
        config->queue_max < 1 || config->queue_max > HTTP_CLIENT_QUEUE_MAX ||
        config->connect_timeout_ms < 1 || config->connect_timeout_ms > HTTP_CLIENT_TIMEOUT_MS_MAX ||
        !origin_ok(config->origin, config->foreign))
        return -EINVAL;
    h = calloc(1, sizeof(*h));
    if (h == NULL)
        return -ENOMEM;
    h->slots_free = calloc(config->connections_max, sizeof(h->slots_free[0]));
    if (h->slots_free == NULL) {
        free(h);
        return -ENOMEM;
    }
    h->client = c;
    h->config = *config;
    h->config.origin = h->config.member = NULL;
    if (!config->foreign && (config->quick || http_origin_is_tls(config->origin)))
        http_member_host(config->member != NULL ? config->member : "member", config->quick,
                         h->member);
    host_set_origin(h, config->origin);
    vs_list_init(&h->waiting);
    vs_list_init(&h->active);
    e = client_add_host(c, h);
    if (e < 0) {
        free(h->slots_free);
        free(h);
        return e;
    }
    *ret = h;
    return 0;
}
