/* frag_digest: the 32 bytes that describe the content of a fragment, in the fields named `sha256`
 * of records, registers and requests. They are its SHA-256, or a marker of 24 bytes and its CRC-64
 * (docs/FORMAT.md, "Fragment digests"). Code that only copies a digest need not know its kind.
 * A store that cannot keep a CRC-64 replaces it, in the put, by the SHA-256.
 *
 * Readers verify the CRC table and never the digest. Scrub and repair use it as a second,
 * independent check. A CRC-64 detects accidents, but not a forgery.
 *
 * Pure. Threads: one at a time per object. */
#ifndef VS_NODE_STORE_FRAG_DIGEST_H
#define VS_NODE_STORE_FRAG_DIGEST_H

#include "common/base/sha.h"

#define FRAG_CRC64_TEXT_BYTES 17 /* 16 hex digits and a NUL */

/* A digest in progress. A zeroed struct computes a CRC-64. */
struct frag_digest {
    struct vs_sha *sha;
    uint64_t crc64;
};

/* The only error is -ENOMEM. Pair with frag_digest_close(). */
int frag_digest_init(struct frag_digest *d, bool is_crc64);
void frag_digest_update(struct frag_digest *d, const void *bytes, size_t len);
void frag_digest_final(struct frag_digest *d, uint8_t ret[VS_SHA256_BYTES]);
void frag_digest_close(struct frag_digest *d);

bool frag_digest_is_crc64(const uint8_t digest[VS_SHA256_BYTES]);
/* Say whether the payload has this digest, whichever kind it is. */
bool frag_digest_matches(const uint8_t digest[VS_SHA256_BYTES], const void *payload, size_t len);

/* Convert a digest of the kind CRC-64 to and from 16 hex digits. -EINVAL. */
void frag_crc64_to_text(const uint8_t digest[VS_SHA256_BYTES], char ret[FRAG_CRC64_TEXT_BYTES]);
int frag_crc64_from_text(const char *text, uint8_t ret[VS_SHA256_BYTES]);

#endif
