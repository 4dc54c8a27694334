/* Passwords and signatures through libcrypto. */
#include "common/crypt/secret.h"

#include <errno.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <string.h>

static uint64_t memory_of(const struct secret_cost *cost)
{
    return ((uint64_t)128 * cost->r) << cost->log_n;
}

bool secret_cost_is_valid(const struct secret_cost *cost)
{
    return cost->log_n >= 1 && cost->log_n <= 24 && cost->r >= 1 && cost->r <= 64 && cost->p >= 1 &&
           cost->p <= SECRET_P_MAX && memory_of(cost) <= SECRET_MEMORY_BYTES_MAX;
}

int secret_hash(const char *password, const uint8_t salt[SECRET_SALT_BYTES],
                const struct secret_cost *cost, uint8_t ret[SECRET_BYTES])
{
    /* The library also counts its blocks of r and p. */
    uint64_t memory_max = memory_of(cost) + (1 << 20);

    if (!secret_cost_is_valid(cost))
        return -EINVAL;
    return EVP_PBE_scrypt(password, strlen(password), salt, SECRET_SALT_BYTES,
                          UINT64_C(1) << cost->log_n, cost->r, cost->p, memory_max, ret,
                          SECRET_BYTES) == 1
               ? 0
               : -ENOMEM;
}

int secret_hmac(const void *key, size_t key_len, const void *bytes, size_t len,
                uint8_t ret[SECRET_BYTES])
{
    return HMAC(EVP_sha256(), key, (int)key_len, bytes, len, ret, NULL) != NULL ? 0 : -ENOMEM;
}

int secret_sign(const uint8_t key[SECRET_BYTES], const void *bytes, size_t len,
                uint8_t ret[SECRET_BYTES])
{
    return secret_hmac(key, SECRET_BYTES, bytes, len, ret);
}

bool secret_is_same(const uint8_t *a, const uint8_t *b, size_t len)
{
    return CRYPTO_memcmp(a, b, len) == 0;
}
