/* Computes and compares both kinds of fragment digests. Failure modes: -ENOMEM, invalid text.
 * Pure. */
#include "node/store/frag_digest.h"

#include "common/base/crc.h"
#include "common/base/hex.h"

#include <endian.h>
#include <errno.h>
#include <string.h>

/* Finding a payload whose SHA-256 begins with these bytes takes 2^192 attempts. */
static const uint8_t marker[VS_SHA256_BYTES - sizeof(uint64_t)] = "VSCRC64";

int frag_digest_init(struct frag_digest *d, bool is_crc64)
{
    *d = (struct frag_digest){ 0 };
    return is_crc64 ? 0 : vs_sha_new(&d->sha);
}

void frag_digest_update(struct frag_digest *d, const void *bytes, size_t len)
{
    if (d->sha != NULL)
        vs_sha_update(d->sha, bytes, len);
    else
        d->crc64 = vs_crc64(d->crc64, bytes, len);
}

static void crc64_encode(uint64_t crc64, uint8_t ret[VS_SHA256_BYTES])
{
    const uint64_t big = htobe64(crc64);

    memcpy(ret, marker, sizeof(marker));
    memcpy(ret + sizeof(marker), &big, sizeof(big));
}

void frag_digest_final(struct frag_digest *d, uint8_t ret[VS_SHA256_BYTES])
{
    if (d->sha != NULL)
        vs_sha_final(d->sha, ret);
    else
        crc64_encode(d->crc64, ret);
}

void frag_digest_close(struct frag_digest *d)
{
    vs_sha_free(d->sha);
    d->sha = NULL;
}

bool frag_digest_is_crc64(const uint8_t digest[VS_SHA256_BYTES])
{
    return memcmp(digest, marker, sizeof(marker)) == 0;
}

bool frag_digest_matches(const uint8_t digest[VS_SHA256_BYTES], const void *payload, size_t len)
{
    uint8_t actual[VS_SHA256_BYTES];

    if (frag_digest_is_crc64(digest))
        crc64_encode(vs_crc64(0, payload, len), actual);
    else
        vs_sha256(payload, len, actual);
    return memcmp(actual, digest, sizeof(actual)) == 0;
}

void frag_crc64_to_text(const uint8_t digest[VS_SHA256_BYTES], char ret[FRAG_CRC64_TEXT_BYTES])
{
    vs_hex(digest + sizeof(marker), sizeof(uint64_t), ret);
}

int frag_crc64_from_text(const char *text, uint8_t ret[VS_SHA256_BYTES])
{
    uint64_t big;

    if (vs_hex_bytes(text, (uint8_t *)&big, sizeof(big)) < 0 || text[2 * sizeof(big)] != '\0')
        return -EINVAL;
    crc64_encode(be64toh(big), ret);
    return 0;
}
