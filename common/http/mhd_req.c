/* One request on libmicrohttpd: from its headers to the handlers of its route, and the functions
 * that tell the handlers about it.
 *
 * Happy path: find the route, call begin(), get memory for the body, receive the body, call run().
 * Failure modes: every refusal is a reply; the body of a refused request is discarded as it
 * arrives, so that the client reads the answer and can use the connection again. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/http/cluster_format.h"
#include "common/http/host.h"
#include "common/http/impl.h"

#include <microhttpd.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* ---- checks of the headers ---- */

static const struct {
    const char *word;
    enum http_method method;
} methods[] = {
    { "GET", HTTP_GET },       { "HEAD", HTTP_HEAD }, { "PUT", HTTP_PUT },
    { "DELETE", HTTP_DELETE }, { "POST", HTTP_POST }, { "OPTIONS", HTTP_OPTIONS },
};
#define METHODS (sizeof(methods) / sizeof(methods[0]))

static enum http_method method_of(const char *word)
{
    for (unsigned i = 0; i < METHODS; i++)
        if (strcmp(methods[i].word, word) == 0)
            return methods[i].method;
    return 0;
}

/* Find the route of a path and a method, or NULL. *ret_allowed is the set of methods that the path
 * knows, 0 when there is no such path. A route for GET answers HEAD, too, because the library
 * leaves out the body. */
static const struct http_route *route_of(const struct http_server *s, const char *path,
                                         enum http_method method, const char **ret_tail,
                                         unsigned *ret_allowed)
{
    const struct http_route *found = NULL;
    bool all = strcmp(path, "*") == 0;

    *ret_allowed = 0;
    for (unsigned i = 0; i < s->config.route_count; i++) {
        const struct http_route *r = &s->config.routes[i];
        unsigned known = r->methods | ((r->methods & HTTP_GET) != 0 ? HTTP_HEAD : 0);
        size_t n = strlen(r->path);

        if (!all && (strncmp(path, r->path, n) != 0 || (r->path[n - 1] != '/' && path[n] != '\0')))
            continue;
        *ret_allowed |= known | HTTP_OPTIONS;
        if (!all && found == NULL && (known & method) != 0) {
            found = r;
            *ret_tail = path + n;
        }
    }
    return found;
}

static void allow_header(struct http_req *q, unsigned allowed)
{
    char text[64] = "";

    for (unsigned i = 0; i < METHODS; i++) {
        size_t n = strlen(text);

        if ((allowed & methods[i].method) != 0)
            snprintf(text + n, sizeof(text) - n, "%s%s", n > 0 ? ", " : "", methods[i].word);
    }
    http_reply_header(q, MHD_HTTP_HEADER_ALLOW, text);
}

struct header_count {
    const char *name;
    unsigned count;
};

static enum MHD_Result count_header(void *arg, enum MHD_ValueKind kind, const char *name,
                                    const char *value)
{
    struct header_count *c = arg;

    (void)kind;
    (void)value;
    c->count += strcasecmp(name, c->name) == 0;
    return MHD_YES;
}

/* Count how often a header occurs in the request. */
static unsigned header_count(const struct http_req *q, const char *name)
{
    struct header_count c = { .name = name };

    (void)MHD_get_connection_values(q->mhd, MHD_HEADER_KIND, count_header, &c);
    return c.count;
}

/* Set body_bytes by the headers; false when they announce no body. SIZE_MAX: there are two lengths,
 * or a Transfer-Encoding. A proxy could then see the end of the body, and so the next request, at
 * another place (request smuggling: RFC 9112, 6.3 and 11.2). The library has checked that a length
 * is a number. */
static bool body_length(struct http_req *q)
{
    const char *length = http_req_header(q, MHD_HTTP_HEADER_CONTENT_LENGTH);

    if (header_count(q, MHD_HTTP_HEADER_CONTENT_LENGTH) > 1 ||
        http_req_header(q, MHD_HTTP_HEADER_TRANSFER_ENCODING) != NULL) {
        q->body_bytes = SIZE_MAX;
        return true;
    }
    q->body_bytes = length != NULL ? strtoull(length, NULL, 10) : 0;
    return length != NULL;
}

/* Check that the route takes a body of the announced length. Otherwise reply and return false. */
static bool body_allowed(struct http_req *q, bool announced)
{
    uint32_t max = q->route->body_bytes_max;

    if (q->body_bytes == SIZE_MAX || (max > 0 && !announced)) {
        http_reply_error(q, 400, "length",
                         "Send exactly one Content-Length header and no Transfer-Encoding.");
        return false;
    }
    if (max == 0 && q->body_bytes > 0) {
        http_reply_error(q, 400, "body", "This request takes no body; send it without one.");
        return false;
    }
    if (q->body_bytes > max) {
        http_reply_error(q, 413, "too-long", "The body has %zu bytes; the limit is %u.",
                         q->body_bytes, (unsigned)max);
        return false;
    }
    return true;
}

/* Check that there is at most one header Host, in a valid form (RFC 9112, 3.2). Otherwise reply and
 * return false. A request in HTTP/1.1 without a Host was refused by the library. */
static bool host_allowed(struct http_req *q)
{
    const char *host = http_req_header(q, MHD_HTTP_HEADER_HOST);

    if (header_count(q, MHD_HTTP_HEADER_HOST) <= 1 && (host == NULL || http_host_is_valid(host)))
        return true;
    http_reply_error(q, 400, "host", "Send the Host header once, as HOST or HOST:PORT.");
    return false;
}

bool http_req_require_format(struct http_req *q)
{
    const char *format = http_req_header(q, CLUSTER_FORMAT_HEADER);

    if (format != NULL && strcmp(format, CLUSTER_FORMAT_TEXT) == 0)
        return true;
    http_caller_log(q->server, http_req_fd(q),
                    "it does not have cluster format " CLUSTER_FORMAT_TEXT
                    " (" CLUSTER_FORMAT_REMEDY ")");
    http_reply_error(q, CLUSTER_FORMAT_HTTP_REFUSED, "other-format",
                     "This server has cluster format " CLUSTER_FORMAT_TEXT
                     ", and the request does not; " CLUSTER_FORMAT_REMEDY ".");
    return false;
}

static bool format_allowed(struct http_req *q)
{
    const bool names_format = http_req_header(q, CLUSTER_FORMAT_HEADER) != NULL;

    if (!names_format && !q->route->is_between_members)
        return true;
    return http_req_require_format(q);
}

/* Ask the owner of the server. False: the request was refused. */
static bool admitted(struct http_req *q)
{
    if (q->server->config.admit != NULL)
        q->server->config.admit(q);
    return !http_req_replied(q);
}

/* Refuse a change that depends on a condition: this server checks none, and must not ignore them
 * (RFC 9110, 13.1.1). Replies and returns false if there is a condition. */
static bool conditions_allowed(struct http_req *q)
{
    if ((q->method & (HTTP_GET | HTTP_HEAD)) != 0 ||
        (http_req_header(q, MHD_HTTP_HEADER_IF_MATCH) == NULL &&
         http_req_header(q, MHD_HTTP_HEADER_IF_UNMODIFIED_SINCE) == NULL))
        return true;
    http_reply_error(q, 400, "condition",
                     "This server supports no conditional changes, so nothing was changed; send "
                     "the request without If-Match and If-Unmodified-Since.");
    return false;
}

/* Set the route of the request by its method and target. Replies and returns false if there is
 * none. */
static bool route_take(struct http_req *q, const char *target)
{
    const char *path = target + http_host_prefix_bytes(target, strlen(target));
    unsigned allowed;

    if (q->method == 0) {
        http_reply_error(q, 501, "method",
                         "Only GET, HEAD, PUT, POST, DELETE and OPTIONS are supported.");
        return false;
    }
    q->route = route_of(q->server, path, q->method, &q->tail, &allowed);
    if (q->route != NULL)
        return true;
    if (allowed == 0 || (path[0] == '*' && q->method != HTTP_OPTIONS)) {
        http_reply_error(q, 404, "path", "Not found: %.100s; check the path.", path);
        return false;
    }
    allow_header(q, allowed);
    if (q->method == HTTP_OPTIONS)
        http_reply(q, 204, NULL, "", 0);
    else
        http_reply_error(q, 405, "method", "Method not allowed on %.100s; see the Allow header.",
                         path);
    return false;
}

/* Check everything that the headers tell, before the body arrives. */
static void req_begin(struct http_req *q, const char *target, bool draining)
{
    bool announced = body_length(q);

    http_reply_header(q, CLUSTER_FORMAT_HEADER, CLUSTER_FORMAT_TEXT);
    if (draining) {
        http_reply_error(q, 503, "stopping",
                         "This server is shutting down; use another one, or retry soon.");
        return;
    }
    if (!http_caller_known(q) || !host_allowed(q) || !admitted(q) || !route_take(q, target) ||
        !http_caller_allowed(q) || !conditions_allowed(q))
        return;
    if (!format_allowed(q) || !body_allowed(q, announced))
        return;
    q->begun = true;
    if (q->route->begin != NULL)
        q->route->begin(q);
    if (!http_req_replied(q) && q->body_bytes > 0 &&
        http_memory_get(&q->server->memory, q->body_bytes, &q->block) < 0)
        http_reply_error(q, 503, "busy",
                         "The memory for request bodies is exhausted; retry in a second.");
}

struct http_req *http_req_new(struct http_server *s, struct MHD_Connection *mhd, const char *url,
                              const char *method)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    struct http_req *q = calloc(1, sizeof(*q));
    bool draining;

    if (q == NULL)
        return NULL;
    q->server = s;
    q->mhd = mhd;
    q->conn = info != NULL ? info->socket_context : NULL;
    q->method = method_of(method);
    q->tail = "";
    q->started_ns = vs_now_ns(&vs_clock_system);
    pthread_mutex_init(&q->lock, NULL);
    pthread_mutex_lock(&s->lock);
    s->in_flight++;
    s->requests++;
    draining = atomic_load(&s->draining);
    pthread_mutex_unlock(&s->lock);
    if (q->conn != NULL)
        q->conn->has_asked = true;
    http_linger_next_request(&s->conns, q->conn);
    req_begin(q, url, draining);
    q->body_until_ns = http_deadline_ns(s, q->body_bytes != SIZE_MAX ? q->body_bytes : 0);
    (void)http_conn_enter(q->conn, HTTP_BODY, http_deadline_ns(s, 0));
    return q;
}

/* ---- receiving the body ---- */

void http_req_take(struct http_req *q, const void *bytes, size_t len)
{
    int64_t stall_ns = http_deadline_ns(q->server, 0);

    http_conn_extend(q->conn, stall_ns < q->body_until_ns ? stall_ns : q->body_until_ns);
    if (http_req_replied(q)) {
        q->discarded += len;
        return;
    }
    /* This should not happen, because the library ends a body at its Content-Length. */
    if (len > q->body_bytes - q->got) {
        http_reply_error(q, 400, "length", "The body is longer than its Content-Length.");
        return;
    }
    memcpy(q->block.data + q->got, bytes, len);
    if (q->route->body != NULL)
        q->route->body(q, q->block.data + q->got, len);
    q->got += len;
}

void http_req_run(struct http_req *q)
{
    (void)http_conn_enter(q->conn, HTTP_WORK, INT64_MAX);
    if (http_req_replied(q))
        return;
    if (q->got == q->body_bytes)
        q->route->run(q);
    else
        http_reply_error(q, 400, "length", "The body is shorter than its Content-Length.");
}

void http_req_free(struct http_req *q)
{
    VS_ASSERT(!q->suspended);
    if (q->begun && q->route->end != NULL)
        q->route->end(q);
    if (q->response != NULL && q->response != q->server->no_memory)
        MHD_destroy_response(q->response);
    http_memory_put(&q->server->memory, &q->block);
    vs_buf_close(&q->headers);
    pthread_mutex_destroy(&q->lock);
    free(q);
}

/* ---- functions for handlers ---- */

void *http_req_arg(const struct http_req *q)
{
    return q->server->config.arg;
}

void http_req_set_state(struct http_req *q, void *state)
{
    q->state = state;
}

void *http_req_state(const struct http_req *q)
{
    return q->state;
}

enum http_method http_req_method(const struct http_req *q)
{
    return q->method;
}

const char *http_req_tail(const struct http_req *q)
{
    return q->tail;
}

const char *http_req_header(const struct http_req *q, const char *name)
{
    return MHD_lookup_connection_value(q->mhd, MHD_HEADER_KIND, name);
}

const char *http_req_query(const struct http_req *q, const char *name)
{
    return MHD_lookup_connection_value(q->mhd, MHD_GET_ARGUMENT_KIND, name);
}

const void *http_req_body(const struct http_req *q, size_t *ret_bytes)
{
    *ret_bytes = q->got;
    return q->block.data;
}

size_t http_req_body_bytes(const struct http_req *q)
{
    return q->body_bytes;
}

bool http_req_quick(const struct http_req *q)
{
    return q->conn != NULL && q->conn->quick;
}

int http_req_fd(const struct http_req *q)
{
    return q->conn != NULL ? q->conn->fd : -1;
}

void *http_req_memory(struct http_req *q, size_t bytes)
{
    VS_ASSERT(q->block.data == NULL && q->body_bytes == 0);
    return http_memory_get(&q->server->memory, bytes, &q->block) == 0 ? q->block.data : NULL;
}

int64_t http_req_started_ns(const struct http_req *q)
{
    return q->started_ns;
}

int http_req_sent_status(const struct http_req *q)
{
    return q->sent ? q->status : 0;
}

bool http_req_replied(struct http_req *q)
{
    VS_LOCK_SCOPE(&q->lock);

    return q->response != NULL;
}
