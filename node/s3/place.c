/* The two texts of a place. Failure: a part that a request could not carry as it is written, or a
 * text that is too long for the metadata, is refused with a sentence. */
#include "node/s3/place.h"

#include "common/base/err.h"
#include "common/os/conf.h"

#include <stdio.h>
#include <string.h>

#define SHORT   "s3://"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

bool s3_place_is(const char *text)
{
    return strncmp(text, SHORT, strlen(SHORT)) == 0 || strncmp(text, "s3+http://", 10) == 0 ||
           strncmp(text, "s3+https://", 11) == 0;
}

/* Copy `len` characters that are all in `letters`. */
static bool take(char *to, size_t cap, const char *from, size_t len, const char *letters)
{
    if (len >= cap)
        return false;
    memcpy(to, from, len);
    to[len] = '\0';
    return strspn(to, letters) == len;
}

/* Copy a prefix. Other characters would have to be escaped, which servers sign differently; and a
 * client or a proxy may change "//" and "..". */
static bool take_prefix(char to[S3_PREFIX_BYTES], const char *from, size_t len)
{
    while (len > 0 && from[len - 1] == '/')
        len--;
    if (!take(to, S3_PREFIX_BYTES, from, len, LETTERS "-._~/") || strstr(to, "//") != NULL)
        return false;
    for (const char *part = to; part != NULL; part = strchr(part, '/')) {
        size_t n;

        part += part != to || *part == '/';
        n = strcspn(part, "/");
        if ((n == 1 && part[0] == '.') || (n == 2 && strncmp(part, "..", 2) == 0))
            return false;
    }
    return to[0] != '/';
}

/* Parse "region=R&size=N&keys=FILE", in any order. */
static int options_parse(const char *text, struct s3_place *p, char *why)
{
    while (*text != '\0') {
        size_t len = strcspn(text, "&");

        if (strncmp(text, "region=", 7) == 0) {
            if (len == 7 || !take(p->region, sizeof(p->region), text + 7, len - 7, LETTERS "-_"))
                return vs_explain(-EINVAL, why, "%.*s is not a valid region", (int)len, text);
        } else if (strncmp(text, "keys=/", 6) == 0) {
            snprintf(p->keys, sizeof(p->keys), "%.*s", (int)(len - 5), text + 5);
        } else if (strncmp(text, "size=", 5) == 0) {
            char size[24];

            if (!take(size, sizeof(size), text + 5, len - 5, LETTERS) ||
                vs_conf_size(size, &p->size_bytes) < 0 || p->size_bytes == 0)
                return vs_explain(-EINVAL, why,
                                  "%.*s: the size of a bucket node must be a number of bytes, "
                                  "optionally with K, M, G or T, such as 500G",
                                  (int)(len < 40 ? len : 40), text);
        } else {
            return vs_explain(-EINVAL, why,
                              "%.*s: the parameters of a bucket are region=NAME, size=SIZE and "
                              "keys=/FILE",
                              (int)len, text);
        }
        text += len + (text[len] == '&');
    }
    return 0;
}

int s3_place_parse(const char *text, struct s3_place *ret, char why[VS_WHY_BYTES])
{
    struct s3_place p = { .region = S3_REGION_USUAL };
    const char *host = strstr(text, "://"), *bucket, *prefix, *options;
    size_t host_len, bucket_len;

    if (!s3_place_is(text) || strncmp(text, SHORT, strlen(SHORT)) == 0 ||
        strlen(text) >= S3_PLACE_BYTES)
        return vs_explain(-EINVAL, why, "%.150s is not a bucket URL with an endpoint", text);
    host += 3;
    host_len = strcspn(host, "/?");
    snprintf(p.origin, sizeof(p.origin), "%.*s", (int)(host + host_len - text - 3), text + 3);
    bucket = host + host_len + (host[host_len] == '/');
    bucket_len = strcspn(bucket, "/?");
    prefix = bucket + bucket_len + (bucket[bucket_len] == '/');
    options = prefix + strcspn(prefix, "?");
    if (host_len == 0 || strcspn(host, "@") < host_len)
        return vs_explain(
            -EINVAL, why,
            "%.150s: the endpoint must be http://HOST:PORT or https://HOST, without keys",
            p.origin);
    if (bucket_len < 3 || !take(p.bucket, sizeof(p.bucket), bucket, bucket_len, LETTERS "-._"))
        return vs_explain(
            -EINVAL, why,
            "%.*s is not a valid bucket name: use 3 to 63 letters, digits, '-' and '.'",
            (int)(bucket_len < 80 ? bucket_len : 80), bucket);
    if (!take_prefix(p.prefix, prefix, (size_t)(options - prefix)))
        return vs_explain(-EINVAL, why,
                          "%.*s cannot be a prefix: use up to %d letters, digits and -._~ with "
                          "single '/' between",
                          (int)(options - prefix < 80 ? options - prefix : 80), prefix,
                          S3_PREFIX_BYTES - 1);
    if (*options == '?' && options_parse(options + 1, &p, why) < 0)
        return -EINVAL;
    *ret = p;
    return 0;
}

bool s3_place_same(const char *a, const char *b)
{
    struct s3_place x, y;
    char why[VS_WHY_BYTES];

    return s3_place_parse(a, &x, why) == 0 && s3_place_parse(b, &y, why) == 0 &&
           strcmp(x.origin, y.origin) == 0 && strcmp(x.bucket, y.bucket) == 0 &&
           strcmp(x.prefix, y.prefix) == 0;
}

int s3_place_complete(const char *text, const struct s3_place_options *o, char ret[S3_PLACE_BYTES],
                      char why[VS_WHY_BYTES])
{
    const char *mark = strchr(text, '?') != NULL ? "&" : "?";
    char full[2 * S3_PLACE_BYTES];
    struct s3_place p;
    int n;

    if (strncmp(text, SHORT, strlen(SHORT)) != 0) {
        n = snprintf(full, sizeof(full), "%s", text);
    } else if (o->endpoint == NULL || (strncmp(o->endpoint, "http://", 7) != 0 &&
                                       strncmp(o->endpoint, "https://", 8) != 0)) {
        return vs_explain(-EINVAL, why,
                          "%.100s needs the address of its object store: --endpoint https://HOST",
                          text);
    } else {
        size_t len = strlen(o->endpoint);

        n = snprintf(full, sizeof(full), "s3+%.*s/%s",
                     (int)(o->endpoint[len - 1] == '/' ? len - 1 : len), o->endpoint,
                     text + strlen(SHORT));
    }
    if (o->region != NULL && n < (int)sizeof(full)) {
        n += snprintf(full + n, sizeof(full) - (size_t)n, "%sregion=%s", mark, o->region);
        mark = "&";
    }
    if (o->size != NULL && n < (int)sizeof(full)) {
        n += snprintf(full + n, sizeof(full) - (size_t)n, "%ssize=%s", mark, o->size);
        mark = "&";
    }
    if (o->keys != NULL && n < (int)sizeof(full))
        n += snprintf(full + n, sizeof(full) - (size_t)n, "%skeys=%s", mark, o->keys);
    if (n >= S3_PLACE_BYTES)
        return vs_explain(
            -EINVAL, why,
            "%.100s: endpoint, bucket, prefix and the path of the keys are longer than %d "
            "characters in total; use a shorter prefix",
            text, S3_PLACE_BYTES - 1);
    if (s3_place_parse(full, &p, why) < 0)
        return -EINVAL;
    memcpy(ret, full, (size_t)n + 1);
    return 0;
}
