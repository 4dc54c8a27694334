/* s3_store: a chunk store in a bucket of an object store that speaks Amazon's S3.
 *
 * A fragment is an object (node/s3/object.h): PREFIX/chunk/NAME. Put, get, delete and stat need no
 * listing, and reports for people are made from memory (node/s3/known.h). PREFIX/store.id says
 * whose store this is; two clusters cannot use one prefix.
 *
 * Happy path: a put is one PUT that fails if the object exists, and the server checks its SHA-256;
 * a get is one GET of a range; deletes that arrive while others are under way go together, up to
 * 1,000 in one request. Failure: a request without an answer, or with one that asks for patience,
 * is sent again with growing pauses until its time is over; a put that may have been stored is then
 * compared with what is there. When a request fails for good, the store's identity is asked for,
 * and what is wrong with that becomes the sentence of chunk_store_health(): keys refused, clocks
 * that differ, no bucket. If the identity can be read, the health reports the failed request
 * instead, until a repetition succeeds (node/s3/failure.h).
 *
 * Threads: the calls from any thread; callbacks on threads of the store. */
#ifndef VS_NODE_S3_S3_STORE_H
#define VS_NODE_S3_S3_STORE_H

#include "common/base/clock.h"
#include "common/base/err.h"
#include "node/s3/place.h"
#include "node/store/chunk_store.h"

struct s3_store_config {
    const char *place; /* full form, see node/s3/place.h */
    struct vs_id cluster, store;
    /* For each field from here on, 0 means the default. */
    unsigned get_timeout_ms; /* time for a get, with repetitions; default 30000 */
    unsigned put_timeout_ms; /* time for a put or delete, with repetitions; default 120000 */
    /* Pause between looks at the identity while nothing else happens; default 60000. A store
     * that is used is listed again after one such pause, and one more for each 1,000 objects. */
    unsigned look_ms;
    int64_t first_listing_ns; /* by `clock`; only a failed request causes an earlier one */
    /* Decides when these times are over; default vs_clock_system. A single exchange and the pauses
     * between exchanges always take real time. */
    const struct vs_clock *clock;
};

/* Open a store. It need not be reachable: then its health says why. If the result is negative,
 * `why` is a sentence: keys that cannot be read, a bad place, out of memory. */
int s3_store_open(struct chunk_store **ret, const struct s3_store_config *config,
                  char why[VS_WHY_BYTES]);

/* Make the identity of an empty store. -ENOTEMPTY: there is a store already, or objects of one. */
int s3_store_format(const char *place, const struct vs_id *cluster, const struct vs_id *store,
                    char why[VS_WHY_BYTES]);
/* Read the identity. -ENOENT: there is no store. */
int s3_store_identify(const char *place, struct vs_id *ret_cluster, struct vs_id *ret_store,
                      char why[VS_WHY_BYTES]);
/* Remove the identity that s3_store_format() made. Returns 0 also if there is none. -ENOTEMPTY: the
 * store has objects; -ESTALE: it belongs to another cluster. */
int s3_store_unformat(const char *place, const struct vs_id *cluster, char why[VS_WHY_BYTES]);

#endif
