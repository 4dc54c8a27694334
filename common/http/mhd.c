/* The HTTP server on libmicrohttpd: its daemons, and the calls that come from them. The door to
 * that library, together with common/http/mhd_req.c and common/http/mhd_reply.c.
 *
 * Happy path: two daemons without a listening socket, each a pool of epoll threads; connections
 * are added by the accept thread. The library calls on_request() when the headers are there, for
 * each piece of the body, and when the request is complete; a request without a reply by then is
 * suspended until there is one. What does not block is answered without a change of thread.
 * Failure modes: without memory for a request its connection is closed. All time limits are kept
 * by http_conns, not by the library: it knows only the time since the last byte, which a client
 * that sends one byte per second never lets grow. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/hex.h"
#include "common/crypt/cpu_aes.h"
#include "common/http/certificate.h"
#include "common/http/host.h"
#include "common/http/impl.h"
#include "common/http/listen.h"
#include "common/os/memory_size.h"
#include "common/os/thread.h"

#include <microhttpd.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>

/* The library's buffer per connection: headers of request and answer, and a piece of a body. */
#define CONNECTION_MEMORY_BYTES 16384u
/* The same for browsers. The library keeps cookies twice, and 64 bytes for each. */
#define BROWSER_MEMORY_BYTES    65536u
/* The library makes a thread pool only if it has at least two threads. */
#define THREADS_MIN             2u
#define THREADS_DEFAULT_MAX     16u
#define DRAIN_STEP_MS           50
#define QUICK_NICE_STEP         5
/* TLS 1.3 alone. The client chooses the cipher, unless this processor lacks AES. */
#define TLS_PRIORITIES          "NORMAL:-VERS-ALL:+VERS-TLS1.3"
#define TLS_PRIORITIES_NO_AES                                                                      \
    TLS_PRIORITIES                                                                                 \
    ":-CIPHER-ALL:+CHACHA20-POLY1305:+AES-128-GCM:+AES-256-GCM"                                    \
    ":-GROUP-ALL:+GROUP-X25519:+GROUP-SECP256R1:+GROUP-SECP384R1:%SERVER_PRECEDENCE"
#define TLS_OPTIONS 4 /* number of options that only a server with a certificate has */

/* ---- calls from libmicrohttpd ---- */

static enum MHD_Result on_begin(struct http_server *s, struct MHD_Connection *mhd, const char *url,
                                const char *method, void **con_cls)
{
    struct http_req *q = http_req_new(s, mhd, url, method);

    if (q == NULL)
        return MHD_NO;
    *con_cls = q;
    /* The request is refused already. If its body is too long to discard, or the client waits for a
     * 100 Continue before it sends it, answer now: the library then closes the connection. */
    if (http_req_replied(q) && q->body_bytes > 0) {
        const char *expect = MHD_lookup_connection_value(mhd, MHD_HEADER_KIND, "Expect");

        if (expect != NULL || q->body_bytes > HTTP_DISCARD_BYTES_MAX)
            return http_reply_send(q) ? MHD_YES : MHD_NO;
    }
    return MHD_YES;
}

static enum MHD_Result on_complete(struct http_req *q)
{
    if (!q->ran) {
        q->ran = true;
        http_req_run(q);
    }
    pthread_mutex_lock(&q->lock);
    if (q->response == NULL) {
        q->suspended = true;
        MHD_suspend_connection(q->mhd);
        pthread_mutex_unlock(&q->lock);
        return MHD_YES;
    }
    pthread_mutex_unlock(&q->lock);
    return http_reply_send(q) ? MHD_YES : MHD_NO;
}

static enum MHD_Result on_request(void *cls, struct MHD_Connection *mhd, const char *url,
                                  const char *method, const char *version, const char *upload,
                                  size_t *upload_bytes, void **con_cls)
{
    struct http_req *q = *con_cls;

    (void)version;
    if (q == NULL)
        return on_begin(cls, mhd, url, method, con_cls);
    if (*upload_bytes > 0) {
        http_req_take(q, upload, *upload_bytes);
        *upload_bytes = 0;
        return MHD_YES;
    }
    return on_complete(q);
}

static void on_completed(void *cls, struct MHD_Connection *mhd, void **con_cls,
                         enum MHD_RequestTerminationCode why)
{
    struct http_server *s = cls;
    struct http_req *q = *con_cls;
    struct http_conn *c;
    unsigned idle_ms;

    (void)mhd;
    if (q == NULL)
        return;
    *con_cls = NULL;
    c = q->conn;
    q->sent = why == MHD_REQUEST_TERMINATED_COMPLETED_OK;
    http_linger_add(&s->conns, c, q->linger);
    http_req_free(q);
    idle_ms = c != NULL && c->caller != NULL ? HTTP_MEMBER_IDLE_MS : s->config.idle_ms;
    (void)http_conn_enter(c, HTTP_IDLE, vs_now_ns(s->config.clock) + idle_ms * VS_NS_PER_MS);
    VS_LOCK_SCOPE(&s->lock);
    s->in_flight--;
    if (s->in_flight == 0)
        pthread_cond_broadcast(&s->idle);
}

static void on_connection(void *cls, struct MHD_Connection *mhd, void **socket_context,
                          enum MHD_ConnectionNotificationCode what)
{
    struct http_server *s = cls;
    const union MHD_ConnectionInfo *info;

    if (what == MHD_CONNECTION_NOTIFY_STARTED) {
        info = MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_CONNECTION_FD);
        *socket_context = info != NULL ? http_conns_find(&s->conns, info->connect_fd) : NULL;
        /* The daemon has the certificate of its start, and there may be a new one. */
        info = MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_GNUTLS_SESSION);
        if (info != NULL && *socket_context != NULL)
            http_tls_begin(s, *socket_context, mhd, info->tls_session);
        if (s->config.identity != NULL && info != NULL)
            http_certificate_show(info->tls_session, http_identity_newest(s->config.identity));
        else if (s->config.site_cert != NULL && info != NULL)
            http_site_cert_show(s->config.site_cert, info->tls_session);
    } else {
        http_conns_remove(&s->conns, *socket_context);
        *socket_context = NULL;
    }
}

/* Decode %XX in place. %00 is left as it is: a NUL would hide what comes after it. */
static size_t on_unescape(void *cls, struct MHD_Connection *mhd, char *text)
{
    char *to = text;

    (void)cls;
    (void)mhd;
    for (const char *pos = text; *pos != '\0'; pos++) {
        int high = *pos == '%' ? vs_hex_digit(pos[1]) : -1;
        int low = high >= 0 ? vs_hex_digit(pos[2]) : -1;

        if (low >= 0 && (high | low) != 0) {
            *to++ = (char)(high << 4 | low);
            pos += 2;
        } else {
            *to++ = *pos;
        }
    }
    *to = '\0';
    return (size_t)(to - text);
}

/* ---- the hand-over of accepted connections ---- */

/* Say whether the first line of a connection, such as "GET /ping HTTP/1.1", names a quick route. */
static bool is_quick(const struct http_server *s, const char *first, size_t len)
{
    const char *path = memchr(first, ' ', len);
    size_t left, skip;

    if (path == NULL)
        return false;
    path++;
    left = len - (size_t)(path - first);
    skip = http_host_prefix_bytes(path, left);
    path += skip;
    left -= skip;
    for (unsigned i = 0; i < s->config.route_count; i++) {
        const struct http_route *r = &s->config.routes[i];
        size_t n = strlen(r->path);

        if (r->quick && left > n && memcmp(path, r->path, n) == 0 &&
            (path[n] == ' ' || path[n] == '?' || r->path[n - 1] == '/'))
            return true;
    }
    return false;
}

static void hand_over(void *arg, struct http_conn *c, const char *first, size_t len)
{
    struct http_server *s = arg;
    struct sockaddr_storage peer = { .ss_family = AF_INET };
    socklen_t peer_len = sizeof(peer);
    int fd = c->fd;

    /* With TLS the path cannot be read yet, but the name that the client asks for (RFC 6066, 3). */
    c->quick = s->conns.tls ? memmem(first, len, HTTP_QUICK_HOST, strlen(HTTP_QUICK_HOST)) != NULL
                            : is_quick(s, first, len);
    if (getpeername(fd, (struct sockaddr *)&peer, &peer_len) < 0) {
        http_conns_remove(&s->conns, c);
        close(fd);
    } else if (MHD_add_connection(c->quick ? s->quick : s->pool, fd, (struct sockaddr *)&peer,
                                  peer_len) != MHD_YES) {
        http_conns_remove(&s->conns, c); /* The library has closed the descriptor. */
    }
}

/* ---- start of a server ---- */

static int options(struct http_server *s, const struct http_server_config *config)
{
    struct http_server_config *c = &s->config;
    long cores = sysconf(_SC_NPROCESSORS_ONLN);

    *c = *config;
    if (c->threads == 0)
        c->threads = cores > (long)THREADS_DEFAULT_MAX ? THREADS_DEFAULT_MAX : (unsigned)cores;
    c->threads = c->threads < THREADS_MIN ? THREADS_MIN : c->threads;
    c->quick_threads = c->quick_threads < THREADS_MIN ? THREADS_MIN : c->quick_threads;
    c->connections_max = c->connections_max > 0 ? c->connections_max : HTTP_CONNECTIONS_DEFAULT;
    c->idle_ms = c->idle_ms > 0 ? c->idle_ms : 120000;
    c->head_ms = c->head_ms > 0 ? c->head_ms : 10000;
    c->grace_ms = c->grace_ms > 0 ? c->grace_ms : 10000;
    c->rate_bytes_per_s_min = c->rate_bytes_per_s_min > 0 ? c->rate_bytes_per_s_min : 262144;
    if (c->body_memory_bytes_max == 0)
        c->body_memory_bytes_max = memory_scale(256 << 20, HTTP_BODY_BYTES_MAX);
    c->clock = c->clock != NULL ? c->clock : &vs_clock_system;
    if (c->threads > HTTP_THREADS_MAX || c->quick_threads > HTTP_THREADS_MAX ||
        c->connections_max > HTTP_CONNECTIONS_MAX)
        return -EINVAL;
    for (unsigned i = 0; i < c->route_count; i++)
        VS_ASSERT(c->routes[i].run != NULL && c->routes[i].body_bytes_max <= HTTP_BODY_BYTES_MAX &&
                  (c->identity == NULL || c->routes[i].callers != 0));
    return 0;
}

static struct MHD_Daemon *daemon_start(struct http_server *s, bool quick)
{
    unsigned threads = quick ? s->config.quick_threads : s->config.threads;
    const struct http_identity *me = s->config.identity;
    const struct http_site_cert *site = s->config.site_cert;
    const char *cert = me != NULL ? me->cert : site != NULL ? http_site_cert_chain(site) : NULL;
    const char *key = me != NULL ? me->key : site != NULL ? http_site_cert_key(site) : NULL;
    unsigned flags = MHD_USE_EPOLL_INTERNAL_THREAD | MHD_USE_ITC | MHD_USE_NO_LISTEN_SOCKET |
                     MHD_ALLOW_SUSPEND_RESUME | (cert != NULL ? MHD_USE_TLS : 0);
    size_t memory = s->config.serves_browsers ? BROWSER_MEMORY_BYTES : CONNECTION_MEMORY_BYTES;
    struct MHD_OptionItem tls[] = {
        { MHD_OPTION_HTTPS_MEM_CERT, 0, (void *)(uintptr_t)cert },
        { MHD_OPTION_HTTPS_MEM_KEY, 0, (void *)(uintptr_t)key },
        { MHD_OPTION_HTTPS_PRIORITIES, 0,
          cpu_has_aes() ? (char *)TLS_PRIORITIES : (char *)TLS_PRIORITIES_NO_AES },
        /* With this the library asks for a certificate; caller.c judges it. */
        { me != NULL ? MHD_OPTION_HTTPS_MEM_TRUST : MHD_OPTION_END, 0,
          me != NULL ? (void *)(uintptr_t)me->ca : NULL },
        { MHD_OPTION_END, 0, NULL },
    };

    /* The library divides this limit among its threads, and one thread may get all connections.
     * http_conns enforces the real limit. */
    return MHD_start_daemon(
        flags, 0, NULL, NULL, on_request, s, MHD_OPTION_THREAD_POOL_SIZE, threads,
        MHD_OPTION_CONNECTION_LIMIT, (s->config.connections_max + 1) * threads,
        MHD_OPTION_CONNECTION_TIMEOUT, 0u, MHD_OPTION_CONNECTION_MEMORY_LIMIT, memory,
        MHD_OPTION_NOTIFY_CONNECTION, on_connection, s, MHD_OPTION_NOTIFY_COMPLETED, on_completed,
        s, MHD_OPTION_SIGPIPE_HANDLED_BY_APP, 1, MHD_OPTION_STRICT_FOR_CLIENT, 1,
        MHD_OPTION_UNESCAPE_CALLBACK, on_unescape, s, MHD_OPTION_ARRAY,
        cert != NULL ? tls : &tls[TLS_OPTIONS], MHD_OPTION_END);
}

/* Threads inherit the priority of the one that starts them (nice(2) is per thread on Linux). Those
 * that accept and answer pings get a higher one than those that move bytes, where the system allows
 * it. Returns the priority to restore. */
static int priority_raise(void)
{
    int before = getpriority(PRIO_PROCESS, 0);

    (void)setpriority(PRIO_PROCESS, 0, before - QUICK_NICE_STEP);
    return before;
}

static void on_plain(void *arg, int fd)
{
    http_caller_log(arg, fd, "it uses plain HTTP, but this port accepts only HTTPS");
}

static int start_accept(struct http_server *s, int listen_fd)
{
    struct http_accept_config config = {
        .listen_fd = listen_fd,
        .conns = &s->conns,
        .idle_ns = s->config.idle_ms * VS_NS_PER_MS,
        .head_ns = s->config.head_ms * VS_NS_PER_MS,
        .arg = s,
        .hand_over = hand_over,
        .on_plain = s->conns.tls ? on_plain : NULL,
        .on_watched = http_tls_go_on,
    };

    return http_accept_start(&s->accept, &config);
}

/* Stop and free a server, also one that has started only in part. */
static void server_free(struct http_server *s)
{
    http_accept_stop(s->accept);
    if (s->pool != NULL)
        MHD_stop_daemon(s->pool);
    if (s->quick != NULL)
        MHD_stop_daemon(s->quick);
    http_reply_close(s);
    if (s->conns.by_fd != NULL)
        http_linger_close(&s->conns);
    http_conns_close(&s->conns);
    http_memory_close(&s->memory);
    pthread_cond_destroy(&s->idle);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

static int server_start(struct http_server *s, char why[VS_WHY_BYTES])
{
    int fd = s->config.listen_fd, r = 0, before;

    if (fd == 0)
        r = http_listen(s->config.listen, s->config.beyond_loopback, &fd, &s->port, why);
    if (r < 0)
        return r;
    r = http_conns_init(&s->conns, s->config.connections_max, s->config.grace_ms * VS_NS_PER_MS,
                        s->config.clock);
    s->conns.tls = s->config.identity != NULL || s->config.site_cert != NULL;
    if (r == 0)
        r = http_reply_init(s);
    if (r == 0) {
        s->pool = daemon_start(s, false);
        r = s->pool == NULL ? -EAGAIN : 0;
    }
    before = priority_raise();
    if (r == 0) {
        s->quick = daemon_start(s, true);
        r = s->quick == NULL ? -EAGAIN : 0;
    }
    if (r == 0)
        r = start_accept(s, fd);
    else
        close(fd);
    (void)setpriority(PRIO_PROCESS, 0, before);
    return r;
}

int http_server_start(struct http_server **ret, const struct http_server_config *config,
                      char why[VS_WHY_BYTES])
{
    struct http_server *s = calloc(1, sizeof(*s));
    int r;

    why[0] = '\0';
    if (s == NULL)
        return -ENOMEM;
    pthread_mutex_init(&s->lock, NULL);
    vs_cond_init(&s->idle);
    *ret = s; /* Set before the threads run, because the handler of a request may already use it. */
    r = options(s, config);
    if (r == 0) {
        http_memory_init(&s->memory, s->config.body_memory_bytes_max);
        r = server_start(s, why);
    }
    if (r < 0) {
        if (why[0] == '\0')
            vs_why_printf(why, "cannot start the HTTP server: %s", vs_err_text(r));
        *ret = NULL;
        server_free(s);
        return r;
    }
    return 0;
}

uint16_t http_server_port(const struct http_server *s)
{
    return s->port;
}

/* ---- stop of a server ---- */

static unsigned in_flight(struct http_server *s)
{
    VS_LOCK_SCOPE(&s->lock);

    return s->in_flight;
}

/* Wait until no request is in flight, but only for a moment. */
static void wait_idle(struct http_server *s)
{
    int64_t until_ns = vs_now_ns(&vs_clock_system) + DRAIN_STEP_MS * VS_NS_PER_MS;
    VS_LOCK_SCOPE(&s->lock);

    if (s->in_flight > 0)
        vs_cond_wait_until(&s->idle, &s->lock, until_ns);
}

void http_server_stop(struct http_server *s, unsigned drain_ms)
{
    int64_t until_ns;

    if (s == NULL)
        return;
    /* Once this lock was held, a new request is either counted in `in_flight` or sees
     * `draining`. */
    pthread_mutex_lock(&s->lock);
    atomic_store(&s->draining, true);
    pthread_mutex_unlock(&s->lock);
    http_accept_quiesce(s->accept);
    until_ns = vs_now_ns(&vs_clock_system) + drain_ms * VS_NS_PER_MS;
    /* Complete requests get their answer, however long their handlers take. */
    while (in_flight(s) > 0) {
        wait_idle(s);
        http_conns_cut(&s->conns, vs_now_ns(&vs_clock_system) >= until_ns);
    }
    server_free(s);
}

void http_server_stats(struct http_server *s, struct http_server_stats *ret)
{
    *ret = (struct http_server_stats){ 0 };
    http_accept_counts(s->accept, &ret->accepted, &ret->refused);
    ret->timeouts = atomic_load(&s->conns.timeouts);
    ret->handshakes = atomic_load(&s->handshakes);
    ret->strangers = atomic_load(&s->strangers);
    ret->connections = http_conns_count(&s->conns);
    pthread_mutex_lock(&s->memory.lock);
    ret->body_memory_bytes = s->memory.lent;
    ret->body_memory_spare = s->memory.spare;
    ret->body_memory_bytes_max = s->memory.max;
    ret->out_of_memory = s->memory.refused;
    pthread_mutex_unlock(&s->memory.lock);
    VS_LOCK_SCOPE(&s->lock);
    ret->in_flight = s->in_flight;
    ret->requests = s->requests;
}
