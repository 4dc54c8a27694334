/* sign: AWS Signature Version 4 for the one request that libcurl cannot sign.
 *
 * libcurl 8.14 signs "%2B" in a query as "%20" (curl issue 20543), and continuation tokens often
 * contain it. libcurl leaves a request alone that has an Authorization header.
 *
 * Threads: any. */
#ifndef VS_NODE_S3_SIGN_H
#define VS_NODE_S3_SIGN_H

#include "node/s3/keys.h"

struct s3_signature {
    char date[sizeof("20130524T000000Z")];                    /* value of x-amz-date */
    char authorization[S3_KEY_BYTES + S3_REGION_BYTES + 256]; /* value of Authorization */
};

/* Sign a GET with an unsigned payload. It must be sent with the headers Host, x-amz-content-sha256,
 * x-amz-date and, for temporary keys, x-amz-security-token. `target` is the path and the query in
 * canonical form: percent-encoded, with sorted parameters. -EINVAL, -ENOMEM. */
int s3_sign_get(const struct s3_keys *k, const char *host, const char *target, int64_t now_s,
                struct s3_signature *ret);

#endif
