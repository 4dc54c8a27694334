/* place: where a store is: a bucket at an endpoint, and a prefix in it.
 *
 *   s3://BUCKET/PREFIX                                what people type, beside an endpoint
 *   s3+https://HOST:PORT/BUCKET/PREFIX?region=R&size=N&keys=FILE
 *                                                     the same with everything in it, as the
 *                                                     metadata records it; each option may miss
 *
 * Pure. Threads: any. */
#ifndef VS_NODE_S3_PLACE_H
#define VS_NODE_S3_PLACE_H

#include "common/base/err.h"
#include <stddef.h>
#include <stdint.h>

#define S3_PLACE_BYTES  256 /* room for the full text and a NUL */
#define S3_BUCKET_BYTES 64
#define S3_PREFIX_BYTES 81 /* a listing names it twice in its path, each '/' as three letters */
#define S3_REGION_BYTES 48
#define S3_REGION_USUAL "us-east-1" /* what most servers call their only region */

struct s3_place {
    char origin[S3_PLACE_BYTES]; /* such as "https://HOST:PORT" */
    char bucket[S3_BUCKET_BYTES];
    char prefix[S3_PREFIX_BYTES]; /* without a '/' at either end; "" is the whole bucket */
    char region[S3_REGION_BYTES];
    char keys[S3_PLACE_BYTES]; /* file with the keys; "" for the usual places */
    uint64_t size_bytes;       /* what the store may hold; 0: all that the object store takes */
};

/* What people give beside s3://BUCKET/PREFIX; each may be NULL. */
struct s3_place_options {
    const char *endpoint; /* such as "https://HOST:PORT" */
    const char *region;
    const char *keys; /* absolute path of a file */
    const char *size; /* such as "500G" */
};

/* Say whether a text names a bucket, in either form, and no directory. */
bool s3_place_is(const char *text);
/* Write the full form of `text`. -EINVAL: `why` is a sentence that says what is missing or wrong.
 */
int s3_place_complete(const char *text, const struct s3_place_options *options,
                      char ret[S3_PLACE_BYTES], char why[VS_WHY_BYTES]);
/* Say whether two full forms are the same place, whatever their options are. */
bool s3_place_same(const char *a, const char *b);
/* Parse the full form. -EINVAL, with a sentence. */
int s3_place_parse(const char *text, struct s3_place *ret, char why[VS_WHY_BYTES]);

#endif
