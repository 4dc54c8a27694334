/* sign: builds the canonical request and the string to sign; libcrypto does the cryptography. */
#include "node/s3/sign.h"

#include "common/base/hex.h"
#include "common/base/sha.h"
#include "common/crypt/secret.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#define HEX_BYTES (2 * SECRET_BYTES + 1)
#define DAY_BYTES 8

static const char *signed_headers(const struct s3_keys *k)
{
    return k->token[0] != '\0' ? "host;x-amz-content-sha256;x-amz-date;x-amz-security-token"
                               : "host;x-amz-content-sha256;x-amz-date";
}

static int hash_request(const struct s3_keys *k, const char *host, const char *target,
                        const char *date, char ret[HEX_BYTES])
{
    char text[HTTP_PATH_BYTES_MAX + S3_TOKEN_BYTES + S3_PLACE_BYTES + 256];
    const char *query = strchr(target, '?');
    bool has_token = k->token[0] != '\0';
    uint8_t digest[VS_SHA256_BYTES];
    int len;

    if (query == NULL)
        return -EINVAL;
    len = snprintf(text, sizeof(text),
                   "GET\n%.*s\n%s\nhost:%s\nx-amz-content-sha256:UNSIGNED-PAYLOAD\nx-amz-date:%s\n"
                   "%s%s%s\n%s\nUNSIGNED-PAYLOAD",
                   (int)(query - target), target, query + 1, host, date,
                   has_token ? "x-amz-security-token:" : "", k->token, has_token ? "\n" : "",
                   signed_headers(k));
    if (len < 0 || (size_t)len >= sizeof(text))
        return -EINVAL;
    vs_sha256(text, (size_t)len, digest);
    vs_hex(digest, sizeof(digest), ret);
    return 0;
}

int s3_sign_get(const struct s3_keys *k, const char *host, const char *target, int64_t now_s,
                struct s3_signature *ret)
{
    char day[DAY_BYTES + 1], scope[S3_REGION_BYTES + 32], hex[HEX_BYTES];
    char to_sign[sizeof(scope) + HEX_BYTES + 64], key[S3_KEY_BYTES + 4];
    const char *const steps[] = { day, k->region, "s3", "aws4_request", to_sign };
    size_t key_len;
    uint8_t mac[SECRET_BYTES];
    time_t now = now_s;
    struct tm tm;
    int r;

    if (gmtime_r(&now, &tm) == NULL ||
        strftime(ret->date, sizeof(ret->date), "%Y%m%dT%H%M%SZ", &tm) == 0)
        return -EINVAL;
    r = hash_request(k, host, target, ret->date, hex);
    if (r < 0)
        return r;
    snprintf(day, sizeof(day), "%.*s", DAY_BYTES, ret->date);
    snprintf(scope, sizeof(scope), "%s/%s/s3/aws4_request", day, k->region);
    snprintf(to_sign, sizeof(to_sign), "AWS4-HMAC-SHA256\n%s\n%s\n%s", ret->date, scope, hex);
    key_len = (size_t)snprintf(key, sizeof(key), "AWS4%s", k->secret);
    /* Each result is the key of the next step; the last one is the signature. */
    for (size_t i = 0; r == 0 && i < sizeof(steps) / sizeof(steps[0]); i++) {
        r = secret_hmac(key, key_len, steps[i], strlen(steps[i]), mac);
        memcpy(key, mac, sizeof(mac));
        key_len = sizeof(mac);
    }
    explicit_bzero(key, sizeof(key));
    if (r < 0)
        return r;
    vs_hex(mac, sizeof(mac), hex);
    snprintf(ret->authorization, sizeof(ret->authorization),
             "AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=%s", k->key, scope,
             signed_headers(k), hex);
    return 0;
}
