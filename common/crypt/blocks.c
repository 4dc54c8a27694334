/* blocks: AES-256-GCM through libcrypto's EVP interface. */
#include "common/crypt/blocks.h"
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/base/rand.h"
#include "common/crypt/secret.h"
#include <openssl/evp.h>
#include <pthread.h>
#include <string.h>

#define MAGIC_BYTES 4
#define NONCE_BYTES 12
#define TAG_BYTES   16
#define ABOUT_BYTES 16 /* the length and the place of a block, which are not stored again */

static_assert(MAGIC_BYTES + NONCE_BYTES + TAG_BYTES == CRYPT_EXTRA_BYTES, "all parts");
static_assert(CRYPT_KEY_BYTES == SECRET_BYTES, "the key of a chunk is a signature");

static const char magic[MAGIC_BYTES] = { 'V', 'S', 'E', '1' };

/* Fetched once for all threads, because a fetch takes a lock and a search. NULL: no provider. */
static const EVP_CIPHER *aes, *aes_ecb;
static pthread_once_t aes_once = PTHREAD_ONCE_INIT;

static void aes_fetch(void)
{
    aes = EVP_CIPHER_fetch(NULL, "AES-256-GCM", NULL);
    aes_ecb = EVP_CIPHER_fetch(NULL, "AES-256-ECB", NULL);
}

/* HKDF-Expand (RFC 5869, 2.3) for one block of output: the key of the store is random. */
static int derive(const struct crypt_key *key, const char purpose[8], const struct vs_id *id,
                  uint8_t ret[SECRET_BYTES])
{
    uint8_t info[8 + VS_ID_BYTES + 1];

    memcpy(info, purpose, 8);
    memcpy(info + 8, id->b, VS_ID_BYTES);
    info[8 + VS_ID_BYTES] = 1;
    return secret_sign(key->bytes, info, sizeof(info), ret);
}

/* Create a cipher context with the key of the object `id`. Free it with EVP_CIPHER_CTX_free(). */
static int cipher_new(EVP_CIPHER_CTX **ret, const struct crypt_key *key, const struct vs_id *id,
                      bool encrypts)
{
    uint8_t own[SECRET_BYTES];
    EVP_CIPHER_CTX *ctx;
    int r;

    pthread_once(&aes_once, aes_fetch);
    if (aes == NULL)
        return -ELIBACC;
    ctx = EVP_CIPHER_CTX_new();
    r = ctx != NULL ? derive(key, "vs chunk", id, own) : -ENOMEM;
    if (r == 0 && EVP_CipherInit_ex(ctx, aes, NULL, own, NULL, encrypts) != 1)
        r = -ENOMEM;
    explicit_bzero(own, sizeof(own));
    if (r < 0)
        EVP_CIPHER_CTX_free(ctx);
    else
        *ret = ctx;
    return r;
}

/* Encrypt or decrypt the block that begins at `at` of `len` bytes. False: out of memory, or the
 * tag is wrong. */
static bool run_block(EVP_CIPHER_CTX *ctx, bool encrypts, uint64_t len, uint64_t at,
                      const uint8_t *from, uint8_t *to, size_t bytes, const uint8_t *nonce,
                      uint8_t *tag)
{
    uint8_t about[ABOUT_BYTES];
    int n;

    for (unsigned i = 0; i < 8; i++) {
        about[i] = (uint8_t)(len >> 8 * i);
        about[8 + i] = (uint8_t)(at >> 8 * i);
    }
    return EVP_CipherInit_ex(ctx, NULL, NULL, NULL, nonce, encrypts) == 1 &&
           EVP_CipherUpdate(ctx, NULL, &n, about, ABOUT_BYTES) == 1 &&
           EVP_CipherUpdate(ctx, to, &n, from, (int)bytes) == 1 &&
           (encrypts || EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_SET_TAG, TAG_BYTES, tag) == 1) &&
           EVP_CipherFinal_ex(ctx, to + bytes, &n) == 1 &&
           (!encrypts || EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_GET_TAG, TAG_BYTES, tag) == 1);
}

int crypt_encrypt(const struct crypt_key *key, const struct vs_id *id, const void *bytes,
                  size_t len, uint8_t *ret)
{
    const uint8_t *from = bytes;
    EVP_CIPHER_CTX *ctx;
    int r = cipher_new(&ctx, key, id, true);

    if (r < 0)
        return r;
    for (size_t at = 0; r == 0 && at < len; at += CRYPT_DATA_BYTES) {
        size_t n = len - at < CRYPT_DATA_BYTES ? len - at : CRYPT_DATA_BYTES;
        uint8_t *nonce = ret + MAGIC_BYTES, *data = nonce + NONCE_BYTES;

        memcpy(ret, magic, MAGIC_BYTES);
        vs_rand_system(nonce, NONCE_BYTES);
        if (!run_block(ctx, true, len, at, from + at, data, n, nonce, data + n))
            r = -ENOMEM;
        ret += n + CRYPT_EXTRA_BYTES;
    }
    EVP_CIPHER_CTX_free(ctx);
    return r;
}

int crypt_decrypt(const struct crypt_key *key, const struct vs_id *id, uint64_t len, uint64_t from,
                  uint64_t to, const uint8_t *stored, uint8_t *ret)
{
    EVP_CIPHER_CTX *ctx;
    int r = cipher_new(&ctx, key, id, false);

    VS_ASSERT(from % CRYPT_DATA_BYTES == 0 && to <= len);
    if (r < 0)
        return r;
    for (uint64_t at = from; r == 0 && at < to; at += CRYPT_DATA_BYTES) {
        size_t n = to - at < CRYPT_DATA_BYTES ? (size_t)(to - at) : CRYPT_DATA_BYTES;
        const uint8_t *nonce = stored + MAGIC_BYTES, *data = nonce + NONCE_BYTES;
        uint8_t tag[TAG_BYTES];

        memcpy(tag, data + n, TAG_BYTES);
        if (memcmp(stored, magic, MAGIC_BYTES) != 0 ||
            !run_block(ctx, false, len, at, data, ret + (at - from), n, nonce, tag))
            r = -VS_ECORRUPT;
        stored += n + CRYPT_EXTRA_BYTES;
    }
    EVP_CIPHER_CTX_free(ctx);
    return r;
}

bool crypt_is_block(const void *bytes, size_t len)
{
    return len > CRYPT_EXTRA_BYTES && len <= CRYPT_BLOCK_BYTES &&
           memcmp(bytes, magic, MAGIC_BYTES) == 0;
}

static int mask_number(const struct crypt_key *key, const char purpose[8], const struct vs_id *id,
                       uint64_t *number)
{
    uint8_t own[SECRET_BYTES];
    uint64_t mask = 0;
    int r = derive(key, purpose, id, own);

    for (unsigned i = 0; r == 0 && i < 8; i++)
        mask |= (uint64_t)own[i] << 8 * i;
    *number ^= mask;
    explicit_bzero(own, sizeof(own));
    return r;
}

int crypt_number(const struct crypt_key *key, const struct vs_id *id, uint64_t *number)
{
    return mask_number(key, "vs inode", id, number);
}

int crypt_crc(const struct crypt_key *key, const struct vs_id *id, uint32_t *crc)
{
    uint64_t number = *crc;
    const int r = mask_number(key, "vs check", id, &number);

    *crc = (uint32_t)number;
    return r;
}

/* The halves of a hash repeat only if the whole hash does, so ECB reveals nothing else. */
static int run_hash(const struct crypt_key *key, bool encrypts, const uint8_t *from, uint8_t *to)
{
    uint8_t own[SECRET_BYTES];
    EVP_CIPHER_CTX *ctx;
    int r, len = 0;

    pthread_once(&aes_once, aes_fetch);
    if (aes_ecb == NULL)
        return -ELIBACC;
    ctx = EVP_CIPHER_CTX_new();
    r = ctx != NULL ? derive(key, "vs whole", &(struct vs_id){ 0 }, own) : -ENOMEM;
    if (r == 0 && EVP_CipherInit_ex(ctx, aes_ecb, NULL, own, NULL, encrypts) == 1 &&
        EVP_CIPHER_CTX_set_padding(ctx, 0) == 1)
        (void)EVP_CipherUpdate(ctx, to, &len, from, CRYPT_HASH_BYTES);
    explicit_bzero(own, sizeof(own));
    EVP_CIPHER_CTX_free(ctx);
    return len == CRYPT_HASH_BYTES ? 0 : -ENOMEM;
}

int crypt_hash_encrypt(const struct crypt_key *key, const uint8_t hash[CRYPT_HASH_BYTES],
                       uint8_t ret[CRYPT_HASH_BYTES])
{
    return run_hash(key, true, hash, ret);
}

int crypt_hash_decrypt(const struct crypt_key *key, const uint8_t stored[CRYPT_HASH_BYTES],
                       uint8_t ret[CRYPT_HASH_BYTES])
{
    return run_hash(key, false, stored, ret);
}
