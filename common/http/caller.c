/* Knows who calls a server that has an identity, and refuses strangers.
 *
 * Happy path: the certificate of a connection is judged at its first request, and the result is
 * kept with the connection until more certificates are revoked. Failure modes: a stranger can
 * connect, because the library does not end a handshake for its certificate, but every request gets
 * 403 and a sentence, before a route sees it. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/http/certificate.h"
#include "common/http/impl.h"

#include <arpa/inet.h>
#include <microhttpd.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#define LOG_AGAIN_NS (60 * VS_NS_PER_S)

void http_caller_log(struct http_server *s, int fd, const char *why)
{
    char host[INET6_ADDRSTRLEN] = "?", text[VS_WHY_BYTES];
    int64_t now_ns = vs_now_ns(&vs_clock_system);
    struct sockaddr_storage peer;
    socklen_t len = sizeof(peer);

    atomic_fetch_add(&s->strangers, 1);
    if (getpeername(fd, (struct sockaddr *)&peer, &len) == 0)
        (void)getnameinfo((struct sockaddr *)&peer, len, host, sizeof(host), NULL, 0,
                          NI_NUMERICHOST);
    snprintf(text, sizeof(text), "caller %s: %.400s", host, why);
    VS_LOCK_SCOPE(&s->lock);
    if (strcmp(text, s->refusal) == 0 && now_ns < s->refusal_ns + LOG_AGAIN_NS)
        return;
    memcpy(s->refusal, text, sizeof(text));
    s->refusal_ns = now_ns;
    vs_warn("%s -> refused", text);
}

/* Judge the certificate of a connection at its first request. */
static bool caller_judge(struct http_req *q, char why[VS_WHY_BYTES])
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(q->mhd, MHD_CONNECTION_INFO_GNUTLS_SESSION);
    struct http_member caller, *kept;

    vs_why_printf(why, "unknown connection");
    if (q->conn == NULL || info == NULL ||
        http_certificate_judge(info->tls_session, &caller, why) < 0)
        return false;
    kept = malloc(sizeof(*kept));
    if (kept == NULL) {
        vs_why_printf(why, "out of memory");
        return false;
    }
    *kept = caller;
    pthread_mutex_lock(&q->server->conns.lock); /* for http_server_ending() */
    q->conn->caller = kept;
    pthread_mutex_unlock(&q->server->conns.lock);
    atomic_fetch_add(&q->server->handshakes, 1);
    return true;
}

/* Check that the certificate of the caller was not revoked, also since its first request. */
static bool caller_cleared(struct http_req *q, char why[VS_WHY_BYTES])
{
    const struct http_identity *me = http_identity_newest(q->server->config.identity);
    const struct http_member *caller = http_req_caller(q);

    if (q->conn->cleared_by == me)
        return true;
    if (http_identity_refuses(me, caller)) {
        vs_why_printf(
            why,
            "the certificate of %s was revoked; to readmit that member, invite it again (vstackfs "
            "cluster invite)",
            caller->name);
        return false;
    }
    q->conn->cleared_by = me;
    return true;
}

bool http_caller_known(struct http_req *q)
{
    char why[VS_WHY_BYTES];

    if (q->server->config.identity == NULL ||
        ((http_req_caller(q) != NULL || caller_judge(q, why)) && caller_cleared(q, why)))
        return true;
    http_caller_log(q->server, http_req_fd(q), why);
    http_reply_error(q, 403, "stranger",
                     "Only members of the cluster are served, not this caller: %s.", why);
    return false;
}

bool http_caller_allowed(struct http_req *q)
{
    const struct http_member *caller = http_req_caller(q);
    char why[VS_WHY_BYTES];

    if (caller == NULL || (q->route->callers & caller->role) != 0)
        return true;
    vs_why_printf(why, "%s may not access %s; its role does not permit it", caller->name,
                  q->route->path);
    http_caller_log(q->server, http_req_fd(q), why);
    http_reply_error(q, 403, "role", "%s.", why);
    return false;
}

void http_req_note_refusal(struct http_req *q, const char *what)
{
    char why[VS_WHY_BYTES];

    vs_why_printf(why, "%s %s", http_req_caller(q)->name, what);
    http_caller_log(q->server, http_req_fd(q), why);
}

const struct http_member *http_req_caller(const struct http_req *q)
{
    return q->conn != NULL ? q->conn->caller : NULL;
}

/* Say whether a member has connected with a certificate that ends later. The caller holds the lock
 * of the connections. */
static bool has_later(struct http_conns *t, const struct http_member *m)
{
    struct http_conn *c;

    vs_list_each (c, &t->all, link)
        if (c->caller != NULL && c->caller->ends_s > m->ends_s &&
            strcmp(c->caller->name, m->name) == 0)
            return true;
    return false;
}

unsigned http_server_ending(struct http_server *s, int64_t before_s, struct http_member *ret,
                            unsigned max)
{
    struct http_conn *c;
    unsigned count = 0;
    VS_LOCK_SCOPE(&s->conns.lock);

    vs_list_each (c, &s->conns.all, link) {
        unsigned at = 0;

        if (c->caller == NULL || c->caller->ends_s >= before_s ||
            (c->caller->role & HTTP_ROLE_ANY) == 0)
            continue;
        while (at < count && strcmp(ret[at].name, c->caller->name) != 0)
            at++;
        if (at == count && count < max && !has_later(&s->conns, c->caller))
            ret[count++] = *c->caller;
    }
    return count;
}
