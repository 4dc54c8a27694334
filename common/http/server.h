/* server: HTTP/1.1 requests, found by a table of routes, answered from any thread.
 *
 * Happy path: one thread accepts, looks at the first bytes of a connection and hands it to one of
 * two thread pools: "quick" routes have threads of their own, so that a ping is answered while
 * every other thread is busy. The headers of a request choose its route: begin(); the body is
 * copied once, to memory that the request keeps, and body() sees each piece as it arrives; run()
 * has the whole request and replies, at once or later from any thread; end() frees the handler's
 * state. Failure: a faulty request is answered by a JSON sentence, {"error": ..., "code": ...}; a
 * client that exceeds a time limit is cut off, after a 408 where that is possible; too many
 * connections or bodies are refused with 503 and Retry-After. The limits are in the
 * configuration; the size of a body is checked before memory is taken.
 *
 * Threads: begin, body, run and end run on the server's threads, one after the other for one
 * request, and must not block. http_reply*() from any thread, once per request: in begin (refuse),
 * in run, or between run and end. */
#ifndef VS_COMMON_HTTP_SERVER_H
#define VS_COMMON_HTTP_SERVER_H

#include "common/base/err.h"
#include "common/http/identity.h"
#include "common/http/method.h"
#include "common/http/site_cert.h"
#include <stddef.h>
#include <stdint.h>

#define HTTP_CONNECTIONS_DEFAULT 12000
#define HTTP_CONNECTIONS_MAX     60000
#define HTTP_THREADS_MAX         32
/* limit of one request body, also for a route that allows more */
#define HTTP_BODY_BYTES_MAX      (64u << 20)
#define HTTP_RETRY_AFTER_S       1

struct http_server;
struct http_req; /* a request; the pointer is valid from `begin` until `end` has returned */
struct vs_json;

typedef void http_req_fn(struct http_req *q);
typedef void http_body_fn(struct http_req *q, const void *bytes, size_t len);

struct http_route {
    const char *path; /* the whole path, or a prefix that ends in '/' */
    unsigned methods; /* set of enum http_method */
    /* set of enum http_role: who may ask, where the server has an identity */
    unsigned callers;
    /* whether a connection whose first request has this route gets a quick thread */
    bool quick;
    bool is_between_members; /* A request must name the cluster format (cluster_format.h). */
    uint32_t body_bytes_max; /* A body needs a Content-Length; 0 allows none. */
    /* called when the headers have arrived; it replies only to refuse; may be NULL */
    http_req_fn *begin;
    /* called for each piece of the body, in memory that stays until `end`; may be NULL */
    http_body_fn *body;
    http_req_fn *run;
    /* called exactly once after `begin`, with or without an answer; may be NULL */
    http_req_fn *end;
};

struct http_server_config {
    const char *listen;   /* "HOST:PORT" or "[::1]:PORT"; port 0 chooses a free one */
    bool beyond_loopback; /* whether it may listen on addresses that other machines can reach */
    int listen_fd; /* unless 0: a socket of http_listen() to take over, in place of these two */
    bool serves_browsers; /* whether headers may be large: cookies of all services of the host */
    /* Speak TLS 1.3 with members of this cluster alone; NULL: plain HTTP with everybody. */
    const struct http_identity *identity;
    /* Speak TLS 1.3 with everybody, and show this certificate; not together with `identity`. */
    struct http_site_cert *site_cert;
    const struct http_route *routes;
    unsigned route_count;
    void *arg;

    /* Called first for each request, before its route is chosen. It replies only to refuse, and may
     * add headers, which every answer then has. NULL admits all. */
    http_req_fn *admit;

    /* For each field from here on, 0 means the default. */
    /* number of threads for other than quick routes; default: number of processors, 2 .. 16 */
    unsigned threads;
    /* number of threads for quick routes; default 2, which is the minimum */
    unsigned quick_threads;
    unsigned connections_max; /* default HTTP_CONNECTIONS_DEFAULT */
    /* time that a connection of a stranger to the cluster may be without a request, and that a
     * client may pause while it receives a file; default 120000 */
    unsigned idle_ms;
    /* time from the first byte to the end of the headers; default 10000 */
    unsigned head_ms;
    unsigned grace_ms; /* longest pause within a body; default 10000 */
    /* A whole body, or an answer from memory, may take grace_ms and the time that its bytes need at
     * this rate. Default 262144. */
    unsigned rate_bytes_per_s_min;
    uint64_t body_memory_bytes_max; /* for all request bodies together; default 256 MiB */
    const struct vs_clock *clock;   /* for the time limits above; default vs_clock_system */
};

/* Start the server. `routes` and `arg` must stay valid until http_server_stop() returns. -EINVAL:
 * the address or a limit is invalid; -EACCES: the address is beyond loopback; -EADDRINUSE and other
 * errors of bind(2). On error `why` is a sentence. */
int http_server_start(struct http_server **ret, const struct http_server_config *config,
                      char why[VS_WHY_BYTES]);

/* Return the port that the server listens on. */
uint16_t http_server_port(const struct http_server *s);

/* Accept no more connections, answer the requests that have arrived, and free the server. Requests
 * that are still arriving get at most `drain_ms`. NULL is allowed. */
void http_server_stop(struct http_server *s, unsigned drain_ms);

struct http_server_stats {
    uint64_t accepted, refused; /* connections; `refused` counts those above the limit */
    /* connections that were cut off because they exceeded a time limit */
    uint64_t timeouts;
    uint64_t requests; /* requests whose headers have arrived */
    /* request bodies that were refused with 503 because memory was short */
    uint64_t out_of_memory;
    /* TLS handshakes of members, and requests refused because of who sent them */
    uint64_t handshakes, strangers;
    unsigned connections;       /* open connections at the moment */
    unsigned in_flight;         /* requests at the moment */
    uint64_t body_memory_bytes; /* memory that requests use at the moment */
    uint64_t body_memory_spare; /* memory that is kept for the next requests */
    uint64_t body_memory_bytes_max;
};
void http_server_stats(struct http_server *s, struct http_server_stats *ret);
/* Write these numbers as metric families of a Prometheus text. */
struct vs_metrics_text;
void http_server_metrics(struct http_server *http, struct vs_metrics_text *t);

/* List up to `max` members that are connected and whose newest certificate ends before `before_s`,
 * in seconds since 1970. Returns their number. */
unsigned http_server_ending(struct http_server *s, int64_t before_s, struct http_member *ret,
                            unsigned max);

/* ---- what a handler may ask about its request ---- */

void *http_req_arg(const struct http_req *q); /* Return `arg` of the configuration. */
/* Return who sent the request; NULL: the server speaks plain HTTP, so nobody knows. */
const struct http_member *http_req_caller(const struct http_req *q);
/* Log and count that the caller is refused. `what` follows its name: "may not ...". No reply. */
void http_req_note_refusal(struct http_req *q, const char *what);
bool http_req_require_format(struct http_req *q); /* Refuse a request that does not name it. */
void http_req_set_state(struct http_req *q, void *state);
void *http_req_state(const struct http_req *q);
enum http_method http_req_method(const struct http_req *q);
/* Return the part of the path after the prefix of the route; "" when the route is a whole path. */
const char *http_req_tail(const struct http_req *q);
/* Return the value of a header, or of an argument of the query; NULL when there is none. The text
 * is valid until the reply. */
const char *http_req_header(const struct http_req *q, const char *name);
const char *http_req_query(const struct http_req *q, const char *name);
/* Return the whole body. A handler may call this from `run` on. */
const void *http_req_body(const struct http_req *q, size_t *ret_bytes);
/* Return the length of the body that the headers announce. */
size_t http_req_body_bytes(const struct http_req *q);
/* Say whether a quick thread serves the request. Such a thread must never block, so a reply with a
 * file is not allowed. */
bool http_req_quick(const struct http_req *q);
/* Return the socket, so that epoll can tell when the client hangs up; -1: it is not known. A
 * handler may use it until the reply. */
int http_req_fd(const struct http_req *q);
/* Return memory that counts as that of a request body and is freed after `end`. It may be used once
 * per request, and only if the request has no body. NULL: no memory is left, so answer 503. */
void *http_req_memory(struct http_req *q, size_t bytes);
/* For `end`: the monotonic time at which the request began, and the status that was sent. The
 * status is 0 if the client was gone or cut off before the answer was complete. */
int64_t http_req_started_ns(const struct http_req *q);
int http_req_sent_status(const struct http_req *q);

/* ---- answers of a handler ---- */

/* Add a header to the answer. Call this before the reply. */
void http_reply_header(struct http_req *q, const char *name, const char *value);
/* Reply with bytes. http_reply() copies them; http_reply_lent() needs them until `end`. Without a
 * `type` there is no Content-Type. */
void http_reply(struct http_req *q, int status, const char *type, const void *bytes, size_t len);
void http_reply_lent(struct http_req *q, int status, const char *type, const void *bytes,
                     size_t len);
/* Reply with a range of a file, by sendfile(2). Takes ownership of `fd` in every case. `done`,
 * which may be NULL, runs exactly once, on any thread, maybe long after `end`. Until then the bytes
 * of the file must not change. */
typedef void http_file_done_fn(void *arg);
void http_reply_file(struct http_req *q, int status, const char *type, int fd, uint64_t offset,
                     uint64_t len, http_file_done_fn *done, void *arg);
/* Reply with bytes that are made while they are sent. The function writes up to `max` bytes from
 * position `pos` on, and returns their number (at least 1) or a negative value, which cuts off the
 * connection. The server's threads call it until `end`, and it must not block. It may be NULL, and
 * is not called, for an answer that gives its length but has no body: HEAD, 304. */
typedef int64_t http_fill_fn(struct http_req *q, uint64_t pos, void *dst, size_t max);
void http_reply_fill(struct http_req *q, int status, const char *type, http_fill_fn *fill,
                     uint64_t len);
/* Close the connection without an answer. */
void http_reply_cut(struct http_req *q);
/* Reply to a HEAD request with the length of the body. */
void http_reply_head(struct http_req *q, int status, const char *type, uint64_t len);
/* Takes ownership of `j`. */
void http_reply_json(struct http_req *q, int status, struct vs_json *j);
/* Reply with {"error": sentence, "code": word}. A 503 carries Retry-After. */
void http_reply_error(struct http_req *q, int status, const char *code, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

#endif
