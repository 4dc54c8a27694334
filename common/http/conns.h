/* conns: the connections of a server, by descriptor, and the time each has for what it is
 * doing. For this folder only.
 *
 *   phase    when                                  time limit, and what follows
 *   PEEK     accepted, no byte yet                 idle_ms, then closed without an answer
 *   HEAD     first byte seen, handed over          head_ms, then 408
 *   IDLE     answered, waiting for the next one    idle_ms, then closed without an answer
 *   BODY     headers are complete                  grace since the last piece, and grace + bytes at
 *                                                  the least rate for all of it, then 408
 *   WORK     request is complete                   none: the answer will come
 *   SEND     answer is being sent from memory      grace + bytes at the least rate, then cut off
 *            the same of a file, however long it is  idle_ms since the client last took a byte,
 * then cut off CUT      cut off                               none: its owner closes it
 *
 * Cutting off is shutdown(2): the descriptor belongs to the accept thread in PEEK, afterwards to
 * the pool that serves it; its owner finds the end of the stream and closes it.
 *
 * Threads: any. Phase and deadline are atomic; the table and the list are under one lock. */
#ifndef VS_COMMON_HTTP_CONNS_H
#define VS_COMMON_HTTP_CONNS_H

#include "common/base/buf.h"
#include "common/base/clock.h"
#include "common/base/list.h"
#include "common/http/identity.h"
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>

enum http_phase {
    HTTP_PEEK,
    HTTP_HEAD_READ,
    HTTP_IDLE,
    HTTP_BODY,
    HTTP_WORK,
    HTTP_SEND,
    HTTP_CUT,
};

struct http_server;
struct MHD_Connection;

struct http_conn {
    struct vs_list link; /* guarded by the lock of struct http_conns */
    int fd;
    /* whether the threads for quick routes serve it; set before it is handed to a pool */
    bool quick;
    /* who called, on the heap; NULL with plain HTTP and until the certificate was accepted, which
     * is before a handler sees a request. It stays the same from then on. */
    struct http_member *caller;
    /* identity of this process whose list of revoked certificates does not have that of `caller`;
     * only the thread of the connection uses it */
    const struct http_identity *cleared_by;
    /* number of files that it is sending (common/http/linger.h); guarded by the lock of struct
     * http_conns */
    unsigned lingers;
    /* Only the thread of the connection uses these, for common/http/mhd_tls.c. */
    struct http_server *server;
    struct MHD_Connection *mhd;
    bool has_asked;         /* a request has come, so the handshake is over */
    uint64_t unsent_bytes;  /* of the body of the answer that is being sent */
    struct vs_buf gathered; /* records of it that the socket has not got yet */
    size_t gathered_sent;   /* bytes at the front of `gathered` that it has got */
    /* whether the accept thread waits for its next bytes, see http_accept_watch() */
    _Atomic bool is_watched;
    _Atomic int phase;
    /* monotonic time at which it is cut off; INT64_MAX when there is no deadline */
    _Atomic int64_t deadline_ns;
    /* For http_conn_send_long(): at the deadline the client gets another `pause_ns`, if it has
     * received more than `received` bytes since it connected. 0: it does not. */
    _Atomic int64_t pause_ns;
    _Atomic uint64_t received;
};

struct http_conns {
    const struct vs_clock *clock; /* of all deadlines */
    pthread_mutex_t lock;
    struct vs_list all;
    struct http_conn **by_fd; /* connection of each descriptor, or NULL; `fd_max` entries */
    unsigned fd_max, count, count_max;
    bool tls;          /* what is sent is encrypted by the library; set before any other thread */
    int64_t linger_ns; /* how long files are kept after their connection was closed */
    struct vs_list lingers; /* files that are being sent, as struct http_linger */
    unsigned lingers_count;
    _Atomic uint64_t timeouts;
};

/* The only error is -ENOMEM. */
int http_conns_init(struct http_conns *t, unsigned count_max, int64_t linger_ns,
                    const struct vs_clock *clock);
/* Free the table. Call http_linger_close() before. A zeroed struct is allowed. */
void http_conns_close(struct http_conns *t);

/* Add an accepted descriptor. -EMFILE: there are too many connections; -ENOMEM. On error the
 * descriptor stays open. */
int http_conns_add(struct http_conns *t, int fd, int64_t deadline_ns, struct http_conn **ret);
/* Remove and free a connection. Call this before its descriptor is closed. NULL is allowed. */
void http_conns_remove(struct http_conns *t, struct http_conn *c);
struct http_conn *http_conns_find(struct http_conns *t, int fd);
unsigned http_conns_count(struct http_conns *t);

/* Enter a phase. False: the connection was cut off before. For NULL the result is true. */
bool http_conn_enter(struct http_conn *c, enum http_phase phase, int64_t deadline_ns);

/* Enter HTTP_SEND for an answer that may take any time, but the client must take some of it in each
 * `pause_ns`. */
bool http_conn_send_long(struct http_conn *c, int64_t now_ns, int64_t pause_ns);

/* Set a new deadline without changing the phase. NULL is allowed. */
void http_conn_extend(struct http_conn *c, int64_t deadline_ns);

/* Cut off the connections past their deadline. */
void http_conns_sweep(struct http_conns *t, int64_t now_ns);
/* Cut off all connections in the phases PEEK, HEAD and IDLE; with `hard` also those in BODY and
 * SEND. */
void http_conns_cut(struct http_conns *t, bool hard);

/* Write a whole answer straight to a socket, without waiting: what does not fit into its send
 * buffer is lost. For connections that no pool answers. `headers` is "" or lines that end with
 * CRLF. */
#define HTTP_SAY_BYTES_MAX 512
void http_send_raw(int fd, const char *status, const char *headers, const char *body);

#endif
