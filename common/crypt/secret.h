/* secret: what is left of a password in a file (scrypt, RFC 7914), and signatures (HMAC-SHA256, RFC
 * 2104). The door to these functions of libcrypto.
 *
 * Threads: any. */
#ifndef VS_COMMON_CRYPT_SECRET_H
#define VS_COMMON_CRYPT_SECRET_H

#include <stddef.h>
#include <stdint.h>

#define SECRET_BYTES      32
#define SECRET_SALT_BYTES 16

/* The parameters of scrypt: it takes 128 * r * 2^log_n bytes of memory, and its time grows with p,
 * too. */
struct secret_cost {
    uint32_t log_n, r, p;
};
#define SECRET_MEMORY_BYTES_MAX (256u << 20)
#define SECRET_P_MAX            16u

/* Say whether scrypt can be asked for that, within these two limits. */
bool secret_cost_is_valid(const struct secret_cost *cost);

/* Hash a password. -ENOMEM; -EINVAL: the cost is not valid. */
int secret_hash(const char *password, const uint8_t salt[SECRET_SALT_BYTES],
                const struct secret_cost *cost, uint8_t ret[SECRET_BYTES]);

/* Sign bytes with a key. Errors: -ENOMEM. */
int secret_sign(const uint8_t key[SECRET_BYTES], const void *bytes, size_t len,
                uint8_t ret[SECRET_BYTES]);

/* Like secret_sign(), with a key of any length. */
int secret_hmac(const void *key, size_t key_len, const void *bytes, size_t len,
                uint8_t ret[SECRET_BYTES]);

/* Compare two secrets of `len` bytes in a time that does not tell where they differ. */
bool secret_is_same(const uint8_t *a, const uint8_t *b, size_t len);

#endif
