/* The structs of a chunk store over HTTP: the store, and one operation in flight. For this folder
 * only. */
#ifndef VS_NODE_REMOTE_IMPL_H
#define VS_NODE_REMOTE_IMPL_H

#include "node/remote/store_http.h"
#include "node/remote/wire.h"
#include "node/store/frag_text.h"

#include <pthread.h>

#define STORE_HTTP_PATH_BYTES       512
#define STORE_HTTP_HEALTH_BYTES_MAX 65536u
#define STORE_HTTP_NUMBER_BYTES     24
#define STORE_HTTP_RANGE_BYTES      64
#define STORE_HTTP_WORD_BYTES       32

struct store_http {
    struct chunk_store base;
    struct store_http_config config; /* configuration with the defaults filled in */
    struct http_host *host;
    /* a second connection to the same node, so that health requests do not wait behind others */
    struct http_host *health_host;
    char origin[HTTP_ORIGIN_BYTES_MAX];
    char name[STORE_HTTP_NAME_BYTES]; /* name of the node; "" when unknown */
    char store[VS_ID_TEXT_BYTES];     /* uuid of the node's store as hex digits; "" when unknown */
    _Atomic bool takes_crc64;         /* as a digest, by the last valid health report */
    /* It is locked before the lock of the HTTP client. */
    pthread_mutex_t lock;
    pthread_cond_t idle;
    /* `lock` guards the fields from here on. */
    struct store_health health;
    int64_t reported_ns; /* when the node has last reported its health */
    bool has_bucket;     /* by that report */
    bool is_hurried;     /* see chunk_store_hurry() */
    bool stopping;
    bool polling;   /* whether a health request is in flight, or the timer for the next one runs */
    bool poll_sent; /* whether a health request is in flight */
    /* whether another health request must follow as soon as this one is answered */
    bool poll_again;
    int64_t poll_ns;              /* when the last health request was sent */
    uint64_t poll_received_bytes; /* of `host` at that time */
    uint64_t polls_sent, polls_done;
    pthread_cond_t reported; /* signalled when polls_done has increased, or polling has ended */
    /* number of operations that are being answered without an HTTP request */
    unsigned refused;
    struct vs_job timer; /* timer of the next health request */
    struct http_request poll;
    char poll_body[STORE_HTTP_HEALTH_BYTES_MAX];
};

/* One HTTP request of an operation. Each operation is on the heap and embeds this as its first
 * member. */
struct http_op {
    struct http_request req;
    struct store_http *store;
    char path[STORE_HTTP_PATH_BYTES];
    char error_word[STORE_HTTP_WORD_BYTES];
    struct http_header headers[7];
    struct http_pick picks[7];
};

static inline struct store_http *store_http_of(struct chunk_store *s)
{
    return vs_container_of(s, struct store_http, base);
}

/* Allocate an operation of `bytes` bytes. Its request names the node and asks for the error word of
 * the answer. NULL when out of memory. */
void *http_op_new(struct store_http *s, size_t bytes, enum http_method method, http_done_fn *done);
void http_op_path(struct http_op *op, const struct frag_key *key);
void http_op_header(struct http_op *op, const char *name, const char *value);
/* Ask for one more header of the answer. `text`, which has room for `cap` bytes and belongs to
 * `op`, will hold its value. */
struct http_pick *http_op_pick(struct http_op *op, const char *name, char *text, size_t cap);
void http_op_send(struct http_op *op);
/* Return the result of a finished request: 0 for a status 2xx, otherwise a code of the chunk store.
 * If the node could not be reached, its health is asked for at once. */
int http_op_status(struct http_op *op);

/* Answer an operation without an HTTP request. The job runs `fn`, which STORE_HTTP_REFUSED
 * defines. */
void store_http_refuse(struct store_http *s, struct vs_job *job, vs_job_fn *fn);
void store_http_refuse_done(struct store_http *s);
#define STORE_HTTP_REFUSED(op)                                                                     \
    static void op##_refused(struct vs_job *job)                                                   \
    {                                                                                              \
        struct store_##op *request = vs_container_of(job, struct store_##op, job);                 \
        struct store_http *s = request->store;                                                     \
                                                                                                   \
        request->done(request);                                                                    \
        store_http_refuse_done(s);                                                                 \
    }

/* functions of node/remote/read.c */
void store_http_get(struct chunk_store *base, struct store_get *g);
void store_http_cancel(struct chunk_store *base, struct store_get *g);
void store_http_stat(struct chunk_store *base, struct store_stat *st);
/* function of node/remote/list.c */
void store_http_list(struct chunk_store *base, struct store_list *l);

/* functions of node/remote/health.c */
void store_http_health_start(struct store_http *s);
void store_http_health_stop(struct store_http *s); /* Call this before the host is closed. */
void store_http_health_wait(struct store_http *s); /* Call this after the host is closed. */
void store_http_health(struct chunk_store *base, struct store_health *ret);
uint64_t store_http_health_ask(struct chunk_store *base);
void store_http_health_await(struct chunk_store *base, uint64_t asked, int64_t until_ns);
/* Ask for the node's health now, because a request could not reach it. */
void store_http_hurry(struct chunk_store *base);
/* Return the timeout of a new request. It is longer if the disk may be in standby. In that case the
 * node's health is requested, too, which shows whether the disk or the node is silent. */
unsigned store_http_timeout_ms(struct store_http *s, unsigned usual_ms);
bool store_http_has_bucket(struct store_http *s);
void store_http_check_health_now(struct store_http *s);

#endif
