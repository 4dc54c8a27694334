/* keys: the keys of an object store, from where people keep them:
 *
 *   1. the file that --credentials names,
 *   2. else AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN in the environment,
 *   3. else the profile AWS_PROFILE, or "default", of ~/.aws/credentials.
 *
 * Files have the form of ~/.aws/credentials. Only their owner may have access to them. No other
 * source is asked, above all no address of a machine's metadata.
 *
 * Threads: any; getenv() is not called after the start of a program has changed the environment. */
#ifndef VS_NODE_S3_KEYS_H
#define VS_NODE_S3_KEYS_H

#include "common/base/err.h"
#include "common/http/client.h"
#include "node/s3/place.h"

#define S3_KEY_BYTES   256
#define S3_TOKEN_BYTES 4096 /* session tokens have up to 2 KB and more */

struct s3_keys {
    struct http_keys http; /* points into this struct */
    char key[S3_KEY_BYTES], secret[S3_KEY_BYTES];
    char token[S3_TOKEN_BYTES]; /* "" when the keys are not temporary */
    char region[S3_REGION_BYTES];
    struct s3_keys *older; /* keys that a request in flight may still use */
};

/* Read the keys for a place. *ret is on the heap. If the result is negative, `why` is a sentence
 * without any part of a key. */
int s3_keys_load(struct s3_keys **ret, const struct s3_place *place, char why[VS_WHY_BYTES]);
bool s3_keys_same(const struct s3_keys *a, const struct s3_keys *b);
/* Overwrite and free the keys and all older ones. NULL is allowed. */
void s3_keys_free(struct s3_keys *k);

/* Take the keys of a profile from a file. Lines before the first [profile] count for each profile.
 * -EINVAL: they are not there, or too long. */
struct edited_file;
int s3_keys_parse(struct edited_file *f, const char *profile, struct s3_keys *k,
                  char why[VS_WHY_BYTES]);

#endif
