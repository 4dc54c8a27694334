/* known: which objects a bucket has, as far as its answers have told, in memory.
 *
 * Reports for people are made from this, since a listing is slow and costs money. Every answer adds
 * to it: that of a put, a delete, a read, and each page of a listing. Answers arrive in any order,
 * so each fact has a time at which it was true, and an older fact never replaces a newer one.
 * It never decides that something is repaired or removed. 11 to 15 bytes for each object.
 *
 * Pure; allocates. Times are monotonic and not negative. No lock: the owner serialises calls. */
#ifndef VS_NODE_S3_KNOWN_H
#define VS_NODE_S3_KNOWN_H

#include "node/disk/index.h"
#include "node/store/frag_sum.h"

/* That an object is gone is remembered for this time, which is longer than any answer takes. */
#define S3_KNOWN_GONE_MS 3600000

struct s3_known {
    struct sb_index index;   /* `birth` is the time of the fact */
    uint64_t objects, bytes; /* without those that are gone */
    struct frag_sum sum;     /* likewise */
    bool is_incomplete;      /* Memory was lacking for some object. The owner may clear this. */
};

/* A zeroed struct knows of no object, and so does a closed one. */
void s3_known_close(struct s3_known *k);

void s3_known_there(struct s3_known *k, const struct frag_key *key, uint32_t bytes, int64_t at_ms);
void s3_known_gone(struct s3_known *k, const struct frag_key *key, int64_t at_ms);
/* A listing had no object between these two. `before` is NULL behind the last object. */
void s3_known_gap(struct s3_known *k, const struct frag_key *after, const struct frag_key *before,
                  int64_t at_ms);

/* Replace *key by that of the next object. False: there is none. */
bool s3_known_next(const struct s3_known *k, struct frag_key *key);

#endif
