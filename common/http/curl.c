/* The exchanges of the HTTP client, on libcurl; common/http/curl_loop.c drives them.
 *
 * Happy path: per slot one easy handle is set up once and used
 * again for exchange after exchange; connections are kept by the multi handle. The body of an
 * answer is copied once, from libcurl's buffer to where the caller wants it.
 * Failure modes: every length off the wire is compared with the room there is before a byte is
 * copied; the first thing that does not fit ends the exchange, and its connection is not used
 * again. The queue (common/http/client.c) enforces deadlines; only the time-out of a connect is set
 * here. */
#include "common/http/curl_impl.h"

#include "common/base/assert.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/http/cluster_format.h"
#include "common/http/identity.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define REST_BYTES_MAX      (2u << 20) /* a fragment of a film is shorter */
#define RECEIVE_BYTES_MIN   (16L << 10)
#define RECEIVE_BYTES_MAX   (256L << 10)
#define SEND_BUFFER_BYTES   (256L << 10)
/* libcurl's time for a connection includes the TLS handshake, which takes processor time on both
 * sides: seconds where many begin at once on a busy machine. */
#define HANDSHAKE_MS        5000
/* Time for which new connections reuse a member's resolved name. libcurl's default is a minute,
 * after which the fragments of a node that has moved would be rebuilt. */
#define MEMBER_NAME_CACHE_S 2L
#define SILENCE_S           10L
#define UNSENT_BYTES_MAX    (128 << 10)
#define URL_BYTES           (HTTP_ORIGIN_BYTES_MAX + HTTP_PATH_BYTES_MAX)

/* ---- sockets that libcurl asks for ---- */

/* Open sockets with SOCK_CLOEXEC, because child processes must not inherit connections. */
static curl_socket_t on_open_socket(void *arg, curlsocktype purpose, struct curl_sockaddr *a)
{
    (void)arg;
    (void)purpose;
    return socket(a->family, a->socktype | SOCK_CLOEXEC, a->protocol);
}

/* libcurl takes it for silence while the kernel sends what it has buffered, which on a slow line
 * lasts longer than SILENCE_S. So the kernel gets little at a time. */
static int on_foreign_socket(void *arg, curl_socket_t fd, curlsocktype purpose)
{
    const int bytes = UNSENT_BYTES_MAX;

    (void)arg;
    (void)purpose;
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &bytes, sizeof(bytes));
    return CURL_SOCKOPT_OK;
}

/* ---- answers that libcurl receives ---- */

static size_t slot_accept(struct http_slot *s, int e, size_t len)
{
    http_host_note_received(s->request->host, len);
    if (s->identity != NULL && vs_list_empty(&s->unread))
        vs_list_add_tail(&s->transport->unread, &s->unread);
    if (e == 0)
        return len;
    s->why = e;
    return 0; /* With this result libcurl ends the exchange. */
}

/* Handle one header line, which is not NUL-terminated. */
static size_t on_header(char *line, size_t one, size_t len, void *arg)
{
    struct http_slot *s = arg;

    (void)one; /* libcurl always passes 1 */
    return slot_accept(s, http_answer_header(&s->answer, line, len), len);
}

static size_t on_body(char *bytes, size_t one, size_t len, void *arg)
{
    struct http_slot *s = arg;
    long code = 0;

    (void)one; /* libcurl always passes 1 */
    curl.easy_getinfo(s->easy, CURLINFO_RESPONSE_CODE, &code);
    return slot_accept(s, http_answer_body(&s->answer, code, bytes, len), len);
}

/* ---- slots: a libcurl handle for one exchange at a time ---- */

bool http_slot_check_option(struct http_slot *s, const char *option, CURLcode result)
{
    if (result != CURLE_OK && result != CURLE_OUT_OF_MEMORY) {
        snprintf(s->error, sizeof(s->error), "%s: %s", option, curl.easy_strerror(result));
        s->why = -EINVAL;
    }
    return result == CURLE_OK;
}

/* Fail a request for the reason in s->error, which lies on this machine. */
static int slot_fail_locally(struct http_slot *s, struct http_request *r)
{
    snprintf(r->error, sizeof(r->error), "%s", s->error);
    /* The owners of other requests fail over to another server and report no reason. */
    if (r->keys == NULL && http_transport_may_warn(s->transport))
        vs_warn("local libcurl error: %s -> the request was not sent", s->error);
    return -EINVAL;
}

/* Set the options that are the same for every exchange. */
static bool slot_set_up(struct http_slot *s, const struct http_host_config *host)
{
    bool ok = true;

    SET(CURLOPT_PRIVATE, s);
    SET(CURLOPT_NOSIGNAL, 1L);
    /* An exchange that ends while libcurl's thread still looks up the name must not wait for that
     * thread, because the exchanges of all hosts would wait, too. The thread frees what it has. */
    SET(CURLOPT_QUICK_EXIT, 1L);
    if (!host->foreign || !host->use_proxy)
        SET(CURLOPT_PROXY, "");
    SET(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
    SET(CURLOPT_PROTOCOLS_STR, "http,https");
    SET(CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    SET(CURLOPT_UPLOAD_BUFFERSIZE, SEND_BUFFER_BYTES);
    SET(CURLOPT_OPENSOCKETFUNCTION, on_open_socket);
    SET(CURLOPT_HEADERFUNCTION, on_header);
    SET(CURLOPT_HEADERDATA, s);
    SET(CURLOPT_WRITEFUNCTION, on_body);
    SET(CURLOPT_WRITEDATA, s);
    SET(CURLOPT_ERRORBUFFER, s->error);
    if (host->foreign) {
        const char *ca = getenv("SSL_CERT_FILE"); /* else the CAs that the system trusts */

        if (ca != NULL && ca[0] != '\0')
            SET(CURLOPT_CAINFO, ca);
        SET(CURLOPT_SOCKOPTFUNCTION, on_foreign_socket);
        return ok;
    }
    SET(CURLOPT_DNS_CACHE_TIMEOUT, MEMBER_NAME_CACHE_S);
    return ok && (http_identity() == NULL || http_slot_set_identity(s, http_identity()));
}

int http_slot_new(struct http_slot **ret, struct http_transport *t,
                  const struct http_host_config *host)
{
    struct http_slot *s = calloc(1, sizeof(*s));

    if (s == NULL)
        return -ENOMEM;
    s->transport = t;
    s->is_foreign = host->foreign;
    vs_list_init(&s->unread);
    s->easy = curl.easy_init();
    s->is_unusable = s->easy == NULL || !slot_set_up(s, host);
    if (s->is_unusable && s->why != -EINVAL) {
        http_slot_free(s);
        return -ENOMEM;
    }
    *ret = s;
    return 0;
}

void http_slot_free(struct http_slot *s)
{
    if (s == NULL)
        return;
    VS_ASSERT(s->request == NULL);
    if (s->easy != NULL)
        curl.easy_cleanup(s->easy);
    free(s);
}

static bool slot_add_line(struct http_slot *s, const char *line)
{
    struct curl_slist *longer = curl.slist_append(s->headers, line);

    if (longer == NULL)
        return false;
    s->headers = longer;
    return true;
}

static bool slot_add_header(struct http_slot *s, const char *name, const char *value)
{
    char line[HTTP_HEADER_BYTES_MAX];
    int n = snprintf(line, sizeof(line), "%s:%s%s", name, value[0] != '\0' ? " " : "", value);

    VS_ASSERT(n > 0 && (size_t)n < sizeof(line) && strpbrk(line, "\r\n") == NULL);
    return slot_add_line(s, line);
}

/* Set the headers, and the keys with which libcurl signs them. */
static bool slot_set_headers(struct http_slot *s, const struct http_request *r)
{
    const struct http_keys *k = r->keys;
    bool ok = true, has_type = false;
    char how[128];

    snprintf(how, sizeof(how), "aws:amz:%s:s3", k != NULL ? k->region : "");
    SET(CURLOPT_AWS_SIGV4, k != NULL ? how : NULL);
    /* libcurl 8.14 refuses to sign a path that it may not normalize. Normalizing only removes "."
     * and ".." segments, which object names never have (node/s3/place.c). */
    SET(CURLOPT_PATH_AS_IS, k != NULL ? 0L : 1L);
    SET(CURLOPT_USERNAME, k != NULL ? k->key : NULL);
    SET(CURLOPT_PASSWORD, k != NULL ? k->secret : NULL);
    SET(CURLOPT_LOW_SPEED_LIMIT, k != NULL ? 1L : 0L);
    SET(CURLOPT_LOW_SPEED_TIME, k != NULL ? SILENCE_S : 0L);
    if (!s->is_foreign)
        ok = ok && slot_add_line(s, CLUSTER_FORMAT_LINE);
    for (unsigned i = 0; ok && i < r->headers_count; i++) {
        ok = slot_add_header(s, r->headers[i].name, r->headers[i].value);
        has_type = has_type || strcmp(r->headers[i].name, "Content-Type") == 0;
    }
    if (r->method == HTTP_PUT || r->method == HTTP_POST) {
        /* Without this, libcurl sends "Expect: 100-continue", which costs a round trip. It only
         * pays where servers often refuse a body, as object stores do. */
        ok = ok && (r->keys != NULL || slot_add_header(s, "Expect", "")) &&
             (has_type || slot_add_header(s, "Content-Type", "application/octet-stream"));
    }
    SET(CURLOPT_HTTPHEADER, s->headers);
    return ok;
}

static bool slot_set_method(struct http_slot *s, const struct http_request *r)
{
    bool ok = true;

    SET(CURLOPT_CUSTOMREQUEST, NULL);
    switch (r->method) {
    case HTTP_GET:
    case HTTP_DELETE:
    case HTTP_OPTIONS:
        SET(CURLOPT_HTTPGET, 1L);
        if (r->method != HTTP_GET)
            SET(CURLOPT_CUSTOMREQUEST, r->method == HTTP_DELETE ? "DELETE" : "OPTIONS");
        break;
    case HTTP_HEAD:
        SET(CURLOPT_NOBODY, 1L);
        break;
    case HTTP_PUT:
    case HTTP_POST:
        SET(CURLOPT_POST, 1L);
        SET(CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)r->send_bytes);
        SET(CURLOPT_POSTFIELDS, r->send_bytes > 0 ? r->send : "");
        if (r->method == HTTP_PUT)
            SET(CURLOPT_CUSTOMREQUEST, "PUT");
        break;
    }
    return ok;
}

/* Choose the size of libcurl's buffer. libcurl allocates one for each exchange, and a large one
 * costs more than a short answer. */
static long receive_bytes(const struct http_request *r)
{
    if (r->body == NULL || r->body_cap < RECEIVE_BYTES_MIN)
        return RECEIVE_BYTES_MIN;
    return r->body_cap < RECEIVE_BYTES_MAX ? (long)r->body_cap : RECEIVE_BYTES_MAX;
}

static void slot_end(struct http_slot *s)
{
    curl.slist_free_all(s->headers);
    curl.slist_free_all(s->connect_to);
    s->headers = s->connect_to = NULL;
    s->request = NULL;
    vs_list_del(&s->unread);
}

int http_slot_begin(struct http_slot *s, struct http_request *r, const char *origin,
                    const char *connect_to, unsigned connect_timeout_ms)
{
    char url[URL_BYTES];
    bool ok = true;

    if (s->is_unusable)
        return slot_fail_locally(s, r);
    s->why = 0;
    if (s->identity != NULL && http_identity_newest(s->identity) != s->identity)
        ok = http_slot_set_identity(s, http_identity_newest(s->identity));
    s->request = r;
    s->fd = -1;
    s->tried_again = false;
    http_answer_start(&s->answer, r);
    snprintf(url, sizeof(url), "%s%s", origin, r->path);
    SET(CURLOPT_URL, url);
    if (connect_to[0] != '\0') {
        connect_timeout_ms += s->identity != NULL ? HANDSHAKE_MS : 0;
        s->connect_to = curl.slist_append(NULL, connect_to);
        ok = ok && s->connect_to != NULL;
        SET(CURLOPT_CONNECT_TO, s->connect_to);
        /* A reverse proxy in front of the server does not know the name in the URL. */
        if (s->identity == NULL)
            ok = ok && slot_add_header(s, "Host", connect_to + strlen("::"));
    }
    /* After a name has failed to resolve, libcurl 7.88 keeps that exchange's buffer, and refuses
     * another size until an exchange has used it. Any size works. */
    (void)curl.easy_setopt(s->easy, CURLOPT_BUFFERSIZE, receive_bytes(r));
    SET(CURLOPT_CONNECTTIMEOUT_MS, (long)connect_timeout_ms);
    s->connect_until_ns = vs_scheduled_ns() + connect_timeout_ms * VS_NS_PER_MS / 2;
    SET(CURLOPT_FRESH_CONNECT, r->own_connection ? 1L : 0L);
    SET(CURLOPT_FORBID_REUSE, r->own_connection ? 1L : 0L);
    if (!ok || !slot_set_method(s, r) || !slot_set_headers(s, r) ||
        curl.multi_add_handle(s->transport->multi, s->easy) != CURLM_OK) {
        slot_end(s);
        return s->why == -EINVAL ? slot_fail_locally(s, r) : -ENOMEM;
    }
    s->transport->exchanges++;
    s->transport->begun_ns = vs_now_ns(&vs_clock_system);
    return 0;
}

bool http_slot_leave(struct http_slot *s, struct http_request *rest)
{
    const struct http_request *r = s->request;

    /* With TLS a new connection takes a handshake. libcurl has copied what a GET sends. */
    if (s->identity == NULL || r->method != HTTP_GET || r->own_connection ||
        r->body_cap - r->body_bytes > REST_BYTES_MAX)
        return false;
    rest->method = r->method;
    rest->body_cap = r->body_cap;
    rest->body_bytes = r->body_bytes;
    s->request = s->answer.request = rest;
    return true;
}

void http_slot_abort(struct http_slot *s)
{
    curl.multi_remove_handle(s->transport->multi, s->easy);
    s->transport->exchanges--;
    s->is_connected = false;
    slot_end(s);
}

/* ---- results of an exchange ---- */

/* Retry a request that failed on a kept connection before any byte of an answer: the server was
 * just closing that connection. libcurl retries by itself, but counts its retries over the life of
 * a handle and gives up at the sixth. */
static bool slot_try_again(struct http_slot *s, CURLcode result)
{
    long connects = 1;

    if (s->tried_again || s->answer.headers_bytes > 0 || libcurl_status(result) != -ECONNRESET ||
        curl.easy_getinfo(s->easy, CURLINFO_NUM_CONNECTS, &connects) != CURLE_OK || connects > 0)
        return false;
    s->tried_again = true;
    curl.multi_remove_handle(s->transport->multi, s->easy);
    curl.easy_setopt(s->easy, CURLOPT_FRESH_CONNECT, 1L);
    return curl.multi_add_handle(s->transport->multi, s->easy) == CURLM_OK;
}

/* libcurl measures the time for a connection by the system's clock. Begin again if this process has
 * lost more than half of it. The deadline of the request still applies. */
static bool slot_connect_again(struct http_slot *s, CURLcode result)
{
    if (result != CURLE_OPERATION_TIMEDOUT || s->request->keys != NULL ||
        s->answer.headers_bytes > 0)
        return false;
    lost_time_update(&s->transport->meter);
    if (vs_scheduled_ns() >= s->connect_until_ns)
        return false;
    curl.multi_remove_handle(s->transport->multi, s->easy);
    return curl.multi_add_handle(s->transport->multi, s->easy) == CURLM_OK;
}

static void slot_warn_other_format(struct http_slot *s)
{
    const char *url = NULL;

    (void)curl.easy_getinfo(s->easy, CURLINFO_EFFECTIVE_URL, &url);
    if (http_transport_may_warn(s->transport))
        vs_warn("server at %s: it does not have cluster format " CLUSTER_FORMAT_TEXT
                " -> not used; " CLUSTER_FORMAT_REMEDY,
                s->connect_to != NULL ? s->connect_to->data + strlen("::") : url);
}

static struct http_request *slot_done(struct http_slot *s, CURLcode result)
{
    struct http_request *r = s->request;
    long code = 0;

    curl.easy_getinfo(s->easy, CURLINFO_RESPONSE_CODE, &code);
    r->http_status = code > 0 ? (unsigned)code : 0;
    r->status = result != CURLE_OK && s->why != 0 ? s->why : libcurl_status(result);
    if (r->status == 0)
        r->status = http_answer_whole(&s->answer, code);
    if (r->status == 0 && !s->is_foreign && http_answer_has_other_format(&s->answer, code)) {
        r->status = -VS_EOTHER_FORMAT;
        slot_warn_other_format(s);
    }
    /* libcurl uses some of these codes for a malformed response, too. */
    if (libcurl_is_local_error(result) && s->answer.headers_bytes == 0) {
        if (s->error[0] == '\0')
            snprintf(s->error, sizeof(s->error), "%s", curl.easy_strerror(result));
        r->status = slot_fail_locally(s, r);
    }
    if (r->status == -EKEYREJECTED && s->identity != NULL) {
        r->status = -ECONNREFUSED; /* One that is no member of the cluster counts as unreachable. */
        http_slot_warn_distrust(s);
    }
    http_slot_abort(s); /* libcurl keeps the connection of a finished exchange. */
    s->is_connected = result == CURLE_OK && !r->own_connection;
    return r;
}

struct http_request *http_transport_next_done(struct http_transport *t)
{
    const CURLMsg *msg;
    int left;

    while ((msg = curl.multi_info_read(t->multi, &left)) != NULL) {
        CURLcode result = msg->data.result; /* `msg` is invalid once the handle is removed. */
        struct http_slot *s;

        if (msg->msg != CURLMSG_DONE)
            continue;
        VS_ASSERT(curl.easy_getinfo(msg->easy_handle, CURLINFO_PRIVATE, (char **)&s) == CURLE_OK);
        if (!slot_try_again(s, result) && !slot_connect_again(s, result))
            return slot_done(s, result);
    }
    return NULL;
}
