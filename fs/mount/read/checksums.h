/* checksums: the checksums of a manifest, which an encrypted library stores under its key, because
 * they would confirm a guess at the content. Older manifests have them in plain.
 *
 * Failure: -VS_ECORRUPT: the checksum needs a key, and `key` is NULL; otherwise the errors of
 * common/crypt/blocks.h. Threads: any. */
#ifndef VS_FS_MOUNT_READ_CHECKSUMS_H
#define VS_FS_MOUNT_READ_CHECKSUMS_H

#include "common/crypt/blocks.h"
#include "meta/model/manifest.h"

/* 1: `ret` is the SHA-256 of the file; 0: it is not known. */
int checksum_of_file(const struct crypt_key *key, const struct mf_head *head,
                     uint8_t ret[VS_SHA256_BYTES]);
/* Find the CRC-32C of the bytes of these chunks and holes. */
int checksum_of_chunks(const struct crypt_key *key, const struct mf_chunk *chunks, size_t count,
                       uint32_t *ret);

#endif
