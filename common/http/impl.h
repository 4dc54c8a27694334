/* The structs of a server and of a request, which the files of the HTTP server share. For this
 * folder only.
 *
 *   accept -> hand -> pool -> begin -> body ... -> run -> (suspended) -> reply -> send -> end
 *
 * Only the thread of its connection works on a request, except for the fields under its lock: a
 * reply may come from any thread. If there is no reply when run returns, the connection is
 * suspended until there is one, so that nothing else can happen to it. */
#ifndef VS_COMMON_HTTP_IMPL_H
#define VS_COMMON_HTTP_IMPL_H

#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/http/accept.h"
#include "common/http/linger.h"
#include "common/http/memory.h"
#include "common/http/server.h"

struct MHD_Connection;
struct MHD_Daemon;
struct MHD_Response;

/* Limit of the body of a refused request, which is discarded; a longer one ends the connection. */
#define HTTP_DISCARD_BYTES_MAX (64ull << 20)
#define HTTP_HEADERS_BYTES_MAX 8192u /* limit of the headers of one answer */
/* Members of the cluster may keep a connection for so long without a request, because a new one
 * costs a handshake. They close it first (common/http/curl.c), so that no request meets its end. */
#define HTTP_MEMBER_IDLE_MS    (65u * 60000)

struct http_server {
    struct http_server_config config; /* configuration with the defaults filled in */
    uint16_t port;
    struct http_conns conns;
    struct http_memory memory;
    struct http_accept *accept;
    struct MHD_Daemon *pool, *quick;
    /* an answer 500 that is made at the start, because later there may be no memory for it */
    struct MHD_Response *no_memory;
    pthread_mutex_t lock;
    pthread_cond_t idle;
    _Atomic uint64_t handshakes, strangers; /* TLS connections accepted; requests refused */
    /* `lock` guards the fields from here on. */
    char refusal[VS_WHY_BYTES]; /* the last one in the log */
    int64_t refusal_ns;         /* monotonic time at which it was logged */
    unsigned in_flight;
    uint64_t requests;
    _Atomic bool draining;
};

struct http_req {
    struct http_server *server;
    struct http_conn *conn; /* NULL when the server's table does not have the connection */
    struct MHD_Connection *mhd;
    /* NULL when the request was refused before its route was found */
    const struct http_route *route;
    enum http_method method;
    const char *tail;
    void *state;
    bool begun; /* the request passed all checks before route->begin, so route->end must run */
    bool ran;
    bool sent; /* whether the answer was sent completely */
    int64_t started_ns;
    /* monotonic time until which the body must have arrived at the lowest rate allowed */
    int64_t body_until_ns;
    struct http_block block; /* memory of the body, or of http_req_memory() */
    size_t body_bytes, got;  /* length that the headers announce; bytes that have arrived */
    uint64_t discarded;
    struct vs_buf headers; /* headers of the answer: name, NUL, value, NUL and so on */
    http_fill_fn *fill;
    struct http_linger *linger; /* keeps the file that is sent as an answer */
    pthread_mutex_t lock;
    /* `lock` guards the fields from here on. */
    struct MHD_Response *response; /* the reply; NULL until there is one */
    int status;
    uint64_t reply_bytes;
    bool suspended;
};

/* ---- functions of common/http/mhd_req.c ---- */

/* Make a request from its headers; NULL when out of memory. The new request may be refused
 * already. */
struct http_req *http_req_new(struct http_server *s, struct MHD_Connection *mhd, const char *url,
                              const char *method);
/* Take the next bytes of the body. */
void http_req_take(struct http_req *q, const void *bytes, size_t len);
/* Run the handler of a request whose body is complete. */
void http_req_run(struct http_req *q);
/* Free a request that was answered or whose connection is lost. */
void http_req_free(struct http_req *q);

/* ---- functions of common/http/mhd_tls.c ---- */

/* Prepare a connection whose handshake has not begun. `session` is a gnutls_session_t. */
void http_tls_begin(struct http_server *s, struct http_conn *c, struct MHD_Connection *mhd,
                    void *session);
/* The other side of a handshake has sent something. */
void http_tls_go_on(struct http_conn *c);

/* ---- functions of common/http/caller.c ---- */

/* Check that a member of the cluster has sent the request; with plain HTTP, always true. Replies
 * and returns false if not. */
bool http_caller_known(struct http_req *q);
/* Check that the route is open to the role of the caller. Replies and returns false if not. */
bool http_caller_allowed(struct http_req *q);
/* Write to the log that a client was refused. The same sentence is written once in a while. */
void http_caller_log(struct http_server *s, int fd, const char *why);

/* ---- functions of common/http/mhd_reply.c ---- */

/* Queue the reply on the connection. False: the connection must be closed. */
bool http_reply_send(struct http_req *q);
bool http_req_replied(struct http_req *q);
/* http_reply_init() makes server->no_memory, http_reply_close() frees it. */
int http_reply_init(struct http_server *s);
void http_reply_close(struct http_server *s);

/* Return the monotonic time until which `bytes` more bytes must have been sent from memory or
 * received. */
int64_t http_deadline_ns(const struct http_server *s, uint64_t bytes);

#endif
