/* checksums: undoes what ingest/put has done to them. */
#include "fs/mount/read/checksums.h"
#include "common/base/crc_join.h"
#include "common/base/err.h"
#include <string.h>

int checksum_of_file(const struct crypt_key *key, const struct mf_head *head,
                     uint8_t ret[VS_SHA256_BYTES])
{
    int r = 0;

    if (!head->has_sha)
        return 0;
    if (!head->is_sha_keyed)
        memcpy(ret, head->sha256, VS_SHA256_BYTES);
    else
        r = key != NULL ? crypt_hash_decrypt(key, head->sha256, ret) : -VS_ECORRUPT;
    return r < 0 ? r : 1;
}

int checksum_of_chunks(const struct crypt_key *key, const struct mf_chunk *chunks, size_t count,
                       uint32_t *ret)
{
    uint32_t crc = 0;

    for (const struct mf_chunk *c = chunks; c < chunks + count; c++) {
        uint32_t own = c->crc;
        int r = 0;

        if (c->is_crc_keyed)
            r = key != NULL ? crypt_crc(key, &c->id, &own) : -VS_ECORRUPT;
        if (r < 0)
            return r;
        if (vs_id_is_zero(&c->id))
            crc = vs_crc32c_zeros(crc, c->bytes);
        else
            crc = vs_crc32c_join(crc, own, c->bytes);
    }
    *ret = crc;
    return 0;
}
