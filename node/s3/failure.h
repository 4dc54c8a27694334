/* failure: the unresolved failure of each kind of request to a bucket. For this folder only.
 *
 * Threads: any. Functions named _locked need the lock of the store; the others take it. */
#ifndef VS_NODE_S3_FAILURE_H
#define VS_NODE_S3_FAILURE_H

#include "common/base/err.h"
#include "node/s3/call.h"
#include "node/s3/place.h"

/* The health reports the first kind that has a failure. */
enum s3_failure_kind {
    S3_FAILURE_WRITE,
    S3_FAILURE_READ,
    S3_FAILURE_LIST,
    S3_FAILURE_DELETE,
    S3_FAILURE_KINDS
};

struct s3_failure {
    bool is_set;
    bool is_checking; /* The request is being repeated. */
    enum s3_verdict verdict;
    struct frag_key key;      /* the object of the request */
    size_t bytes;             /* size of the largest refused write */
    size_t about_bytes;       /* length of the description of the last refused write */
    int64_t pause_ns, due_ns; /* of the next repetition */
    char why[VS_WHY_BYTES];
    char code[S3_CODE_BYTES]; /* never empty */
};

/* Record the failure of a finished call. `key` is NULL if it was not about a fragment. */
void s3_failure_record(const struct s3_call *c, enum s3_failure_kind kind,
                       const struct frag_key *key);
/* Clear the failure of this kind if it is about `key`. */
void s3_failure_resolve(struct s3_store *s, enum s3_failure_kind kind, const struct frag_key *key);
/* An object was stored: clear the failure of a write that was no larger. */
void s3_failure_stored(struct s3_store *s, size_t bytes);
void s3_failure_clear_locked(struct s3_store *s, enum s3_failure_kind kind);
/* The whole store is down: forget the failures that this explains. */
void s3_failures_outage_locked(struct s3_store *s);

/* Repeat the failed requests that are due. The caller is the `done` of a call. */
void s3_failures_recheck(struct s3_store *s);
/* Return when the next one is due, or INT64_MAX. */
int64_t s3_failures_due_ns_locked(const struct s3_store *s);

/* Adjust the state, the reason and the free space that `ret` already has. */
void s3_failures_health_locked(const struct s3_store *s, struct store_health *ret);

#endif
