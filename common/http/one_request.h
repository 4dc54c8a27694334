/* one_request: sends requests one after the other, each to a server of its own choice, and waits
 * for the answer. For threads and commands that have nothing else to do meanwhile.
 *
 * Threads: one asks; any other may cancel. */
#ifndef VS_COMMON_HTTP_ONE_REQUEST_H
#define VS_COMMON_HTTP_ONE_REQUEST_H

#include "common/base/err.h"
#include "common/http/client.h"
#include "common/os/waiter.h"

struct one_request {
    struct http_client *client; /* private from here on */
    struct waiter waiter;
    struct http_request req;
    pthread_mutex_t lock;
    bool is_asking, is_cancelled; /* under `lock` */
};

/* What to ask. */
struct one_question {
    const char *origin; /* as http_host_config takes it */
    const char *member; /* likewise */
    enum http_method method;
    const char *path;
    const char *text; /* body of a POST; else "" */
    unsigned timeout_ms;
    /* These may be left 0. */
    size_t text_bytes;                /* if `text` is binary */
    const struct http_header *header; /* one more header to send */
    struct http_pick *pick;           /* a header of the response to keep */
};

int one_request_open(struct one_request *o);
/* Returns the HTTP status or a negative code. 200: the answer is in `body`, as text; it may have
 * `cap` - 1 bytes. With a NULL `body` it is discarded. Else `why` is a sentence. */
int one_request_ask(struct one_request *o, const struct one_question *question, char *body,
                    size_t cap, char why[VS_WHY_BYTES]);
/* The same with a client of its own. */
int one_request_once(const struct one_question *question, char *body, size_t cap,
                     char why[VS_WHY_BYTES]);
/* Send a request with these headers to a server outside the cluster. Returns the HTTP status or a
 * negative code. `text` gets the beginning of the body; of a long 2xx response it may be "". */
int one_request_foreign(struct one_request *o, const struct one_question *question,
                        const struct http_header *headers, unsigned header_count,
                        char text[HTTP_ERROR_BODY_BYTES]);
/* End the question in flight, and each later one, with -ECANCELED. */
void one_request_cancel(struct one_request *o);
void one_request_close(struct one_request *o);

#endif
