/* accept: the thread that accepts connections, waits for their first bytes, and hands them to
 * one of two pools, chosen by these bytes. For this folder only.
 *
 * Plain HTTP on a port with TLS is answered here, and so is TLS on a port without.
 *
 * A connection that sends nothing costs a descriptor and forty bytes here, nothing in a pool.
 *
 * libmicrohttpd can accept connections itself, but worse than this thread. At its limit of
 * connections, or without descriptors, it lets clients wait instead of answering 503. And a
 * connection stays with the thread that accepted it: beside 100 readers half of the pings took 5 ms
 * and more, instead of 0.7.
 *
 * Threads: one of its own. `hand_over` runs on it. */
#ifndef VS_COMMON_HTTP_ACCEPT_H
#define VS_COMMON_HTTP_ACCEPT_H

#include "common/http/conns.h"

/* number of bytes that `hand_over` sees */
#define HTTP_PEEK_BYTES 4096

struct http_accept;

struct http_accept_config {
    int listen_fd; /* http_accept_start() takes ownership, also when it fails */
    struct http_conns *conns;
    int64_t idle_ns, head_ns;
    void *arg;
    /* Take over a connection. `first` is a copy: the bytes are still to be read from the socket. */
    void (*hand_over)(void *arg, struct http_conn *c, const char *first, size_t len);
    /* Take note of a client that speaks plain HTTP, and is refused. NULL: all do, and are served.
     */
    void (*on_plain)(void *arg, int fd);
    /* A connection of http_accept_watch() has something to read, or was cut off. */
    void (*on_watched)(struct http_conn *c);
};

int http_accept_start(struct http_accept **ret, const struct http_accept_config *config);
/* Accept no more connections, and cut off those without a request. Deadlines are still enforced. */
void http_accept_quiesce(struct http_accept *a);
/* Stop the thread and free `a`. NULL is allowed. */
void http_accept_stop(struct http_accept *a);
/* Wait for the next bytes of a connection that was handed over, then call on_watched(). `pause` is
 * called before, if that is possible: the thread ends only when nothing is watched any more. Any
 * thread. */
void http_accept_watch(struct http_accept *a, struct http_conn *c,
                       void (*pause)(struct http_conn *c));
void http_accept_counts(struct http_accept *a, uint64_t *ret_accepted, uint64_t *ret_refused);

#endif
