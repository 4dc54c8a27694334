/* SHA-256 (FIPS 180-4), streaming, through OpenSSL.
 * Threads: one at a time per object. Pure. */
#ifndef VS_COMMON_BASE_SHA_H
#define VS_COMMON_BASE_SHA_H

#include <stddef.h>
#include <stdint.h>

#define VS_SHA256_BYTES 32

struct vs_sha; /* A digest in progress; only sha.c knows its content. */

/* The only error is -ENOMEM. Pair with vs_sha_free(). */
int vs_sha_new(struct vs_sha **ret);
void vs_sha_update(struct vs_sha *s, const void *bytes, size_t len);
/* Add `count` zero bytes to the message, such as a hole of a file, without a buffer of zeros. */
void vs_sha_update_zeros(struct vs_sha *s, uint64_t count);
/* Write the digest of the message. The object is ready for a new message afterwards. */
void vs_sha_final(struct vs_sha *s, uint8_t digest[VS_SHA256_BYTES]);
/* Write the digest of the bytes added until now; more may be added afterwards. Always returns 0. */
int vs_sha_peek(const struct vs_sha *s, uint8_t digest[VS_SHA256_BYTES]);
void vs_sha_free(struct vs_sha *s);

/* Write the digest of a message that is in memory as a whole. */
void vs_sha256(const void *bytes, size_t len, uint8_t digest[VS_SHA256_BYTES]);

/* Write the MD5 of a message, for protocols that want one against accidents on the way. */
#define VS_MD5_BYTES 16
void vs_md5(const void *bytes, size_t len, uint8_t digest[VS_MD5_BYTES]);

#endif
