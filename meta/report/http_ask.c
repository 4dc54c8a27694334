/* http_ask: requests JSON reports from several processes at once. */
#include "meta/report/http_ask.h"
#include "common/base/err.h"
#include "common/os/min_timeout.h"

#define CONNECT_TIMEOUT_MS 1000

static void ask_done(struct http_request *r)
{
    struct http_ask *a = vs_container_of(r, struct http_ask, req);

    a->status = r->status;
    if (r->status == 0 &&
        (r->http_status != 200 || vs_json_parse(a->body, r->body_bytes, &a->json) < 0))
        a->status = -EBADMSG;
    waiter_wake(&a->waiter);
}

static void ask_start(struct http_client *client, struct http_ask *a)
{
    const struct http_host_config host = {
        .origin = a->origin,
        .connections_max = 1,
        .queue_max = 1,
        .connect_timeout_ms = vs_timeout_ms(CONNECT_TIMEOUT_MS),
    };

    a->status = a->origin[0] != '\0' ? http_host_open(&a->host, client, &host) : -ENOENT;
    if (a->status < 0)
        return;
    a->req = (struct http_request){
        .method = a->is_post ? HTTP_POST : HTTP_GET,
        .path = a->path,
        .body = a->body,
        .body_cap = sizeof(a->body),
        /* A server hands the connection to its quick threads, where other requests are slow. With
         * TLS it chooses by the host name, and the connection is an ordinary one. */
        .own_connection = !a->is_post && !http_origin_is_tls(a->origin),
        .timeout_ms = vs_timeout_ms(a->timeout_ms),
        .done = ask_done,
    };
    http_client_submit(a->host, &a->req);
}

void http_ask_all(struct http_client *client, struct http_ask *asks, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        asks[i].waiter = (struct waiter)WAITER_INIT;
        asks[i].host = NULL;
        asks[i].json = NULL;
        ask_start(client, &asks[i]);
    }
    for (unsigned i = 0; i < count; i++) {
        if (asks[i].host != NULL)
            waiter_wait(&asks[i].waiter); /* Each request has a deadline, so this wait ends. */
        http_host_close(asks[i].host);
        asks[i].host = NULL;
    }
}
