/* call: one request to an object store, signed, and sent until it is answered or its time is over.
 *
 * It is on the heap, and the first member of something larger, which `done` frees or uses for the
 * next request. For this folder only. */
#ifndef VS_NODE_S3_CALL_H
#define VS_NODE_S3_CALL_H

#include "common/base/hex.h"
#include "common/base/sha.h"
#include "common/http/client.h"
#include "node/s3/answers.h"
#include "node/s3/sign.h"
#include "node/store/store_cost.h"

#define S3_DATE_BYTES 48

struct s3_store;
struct s3_call;
typedef void s3_done_fn(struct s3_call *c);

enum s3_call_state {
    S3_CALL_IDLE,
    S3_CALL_WAITING, /* for one of the store's connections */
    S3_CALL_PAUSING, /* until its timer runs */
    S3_CALL_SENT,    /* The HTTP client has it. */
};

struct s3_call {
    struct http_request req;
    struct s3_store *store;
    s3_done_fn *done;
    enum store_cost_kind kind;
    enum s3_verdict verdict; /* result */
    int status;              /* result: what that is in the terms of chunk_store.h */
    char code[S3_CODE_BYTES];
    char date[S3_DATE_BYTES]; /* result: clock of the server */
    char md5[VS_BASE64_TEXT_BYTES(VS_MD5_BYTES)];
    char path[HTTP_PATH_BYTES_MAX];
    struct http_header headers[HTTP_REQUEST_HEADERS_MAX];
    struct http_pick picks[4];
    struct s3_signature signature; /* if libcurl cannot sign the request */
    unsigned headers_count;        /* without those that are added when it is sent */
    unsigned timeout_ms, extra_ms; /* time for its exchanges, and for the bytes of each */
    bool is_optional;              /* Its failure says nothing about the health of the store. */
    struct vs_job timer;
    /* store->lock guards the fields from here on. */
    struct vs_list link;
    enum s3_call_state state;
    int64_t until_ns; /* when its time is over; it begins with the first exchange */
    int64_t sent_ns;  /* when its last exchange began */
    unsigned sent;    /* how often it was sent */
    bool is_cancelled;
    bool were_keys_refused; /* in an earlier exchange */
};

/* Allocate an operation of `bytes` bytes that begins with a struct s3_call. NULL: out of memory. */
void *s3_call_new(struct s3_store *s, size_t bytes);
/* Prepare the next request of an operation: `name` stands behind PREFIX/, or NULL for the bucket
 * itself. Afterwards add headers, and set the body. */
void s3_call_prepare(struct s3_call *c, enum http_method method, const char *name,
                     s3_done_fn *done);
void s3_call_header(struct s3_call *c, const char *name, const char *value);
void s3_call_pick(struct s3_call *c, const char *name, char *text, size_t cap);
/* Give a prepared request little time, and let the health ignore its failure. */
void s3_call_make_optional(struct s3_call *c);
/* Send it until there is an answer. `done` runs once, on another thread or later. */
void s3_call_start(struct s3_call *c);
/* End it soon, with -ECANCELED or its own result. The caller ensures that `done` has not ended. */
void s3_call_cancel(struct s3_call *c);

/* End all waits and pauses, because the store is stopping, or soon will. The caller holds its lock.
 */
void s3_calls_wake_locked(struct s3_store *s);

/* Answer a request of the vtable without asking the server: run `fn` as a job, which S3_REFUSED
 * defines. */
void s3_answer(struct s3_store *s, struct vs_job *job, vs_job_fn *fn);
void s3_answered(struct s3_store *s);
#define S3_REFUSED(op)                                                                             \
    static void op##_refused(struct vs_job *job)                                                   \
    {                                                                                              \
        struct store_##op *request = vs_container_of(job, struct store_##op, job);                 \
        struct s3_store *s = request->store;                                                       \
                                                                                                   \
        request->done(request);                                                                    \
        s3_answered(s);                                                                            \
    }

#endif
