/* blocks: how an encrypted store keeps the content of a chunk, or any bytes that have an id.
 *
 * The bytes are divided into blocks of CRYPT_DATA_BYTES. Each is encrypted with AES-256-GCM and
 * stored as CRYPT_BLOCK_BYTES (the last one may be shorter), so a range can be read without the
 * rest. The key of a chunk is made of the key of the store and the id of the chunk; the nonce of
 * each block is random. A block that was changed, cut, or moved from another place or chunk is
 * noticed. docs/FORMAT.md, "Encrypted blocks", has every byte.
 *
 * Happy path: one expanded key serves all blocks of a call.
 * Failure: -VS_ECORRUPT: the bytes were changed, or the key is another one; -ELIBACC: libcrypto
 * does not provide the cipher; -ENOMEM. Threads: any. */
#ifndef VS_COMMON_CRYPT_BLOCKS_H
#define VS_COMMON_CRYPT_BLOCKS_H

#include "common/base/id.h"
#include <stddef.h>
#include <stdint.h>

#define CRYPT_KEY_BYTES   32
#define CRYPT_HASH_BYTES  32
#define CRYPT_BLOCK_BYTES 65536u
#define CRYPT_EXTRA_BYTES 32u /* what a stored block has besides its data */
#define CRYPT_DATA_BYTES  (CRYPT_BLOCK_BYTES - CRYPT_EXTRA_BYTES)

struct crypt_key {
    uint8_t bytes[CRYPT_KEY_BYTES];
};

/* Return the number of bytes that are stored for the first `bytes` bytes of data. */
static inline uint64_t crypt_stored_bytes(uint64_t bytes)
{
    return bytes + (bytes + CRYPT_DATA_BYTES - 1) / CRYPT_DATA_BYTES * CRYPT_EXTRA_BYTES;
}

/* Return the number of bytes of data for which `stored` bytes are stored. */
static inline uint64_t crypt_data_bytes(uint64_t stored)
{
    uint64_t extra = (stored + CRYPT_BLOCK_BYTES - 1) / CRYPT_BLOCK_BYTES * CRYPT_EXTRA_BYTES;

    return stored > extra ? stored - extra : 0;
}

/* Encrypt all `len` bytes, at least 1, of what has this id. `ret` has room for
 * crypt_stored_bytes(len). */
int crypt_encrypt(const struct crypt_key *key, const struct vs_id *id, const void *bytes,
                  size_t len, uint8_t *ret);

/* Decrypt bytes [from, to) of `len` bytes that were encrypted together. `from` is a multiple of
 * CRYPT_DATA_BYTES, and `to` is another one, or `len`. `stored` has the blocks of this range alone.
 * After an error the content of `ret` must not be used. */
int crypt_decrypt(const struct crypt_key *key, const struct vs_id *id, uint64_t len, uint64_t from,
                  uint64_t to, const uint8_t *stored, uint8_t *ret);

/* Say whether these bytes have the form of one encrypted block. */
bool crypt_is_block(const void *bytes, size_t len);

/* Change a number that is stored beside what has this id, so that it means nothing without the
 * key. The same call changes it back. */
int crypt_number(const struct crypt_key *key, const struct vs_id *id, uint64_t *number);
/* The same for the CRC of its bytes. */
int crypt_crc(const struct crypt_key *key, const struct vs_id *id, uint32_t *crc);

/* Encrypt a SHA-256. Equal hashes stay equal, so that the journal finds duplicates without the key.
 */
int crypt_hash_encrypt(const struct crypt_key *key, const uint8_t hash[CRYPT_HASH_BYTES],
                       uint8_t ret[CRYPT_HASH_BYTES]);
int crypt_hash_decrypt(const struct crypt_key *key, const uint8_t stored[CRYPT_HASH_BYTES],
                       uint8_t ret[CRYPT_HASH_BYTES]);

#endif
