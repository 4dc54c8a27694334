/* fingerprint: tells from the metadata whether two files have the same bytes.
 *
 * Only a file that was written in one pass has a SHA-256. Others are compared by the CRC-32C of
 * their content, which follows from those of their chunks, wherever these were cut.
 *
 * Errors are those of the metadata. Threads: any that may block. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_FINGERPRINT_H
#define VS_FS_MOUNT_TRASH_KEEPER_FINGERPRINT_H

#include "common/base/sha.h"
#include "fs/mount/inode/vsfs.h"
#include "meta/model/manifest.h"

struct fingerprint {
    uint64_t size;
    uint32_t crc;
    bool has_sha;
    uint8_t sha256[VS_SHA256_BYTES];
};

/* Describe the first `size` bytes of a file or version. For less than all, this reads a part of one
 * chunk. -ESTALE: it is shorter. */
int fingerprint_load(struct vsfs *fs, uint64_t ino, uint64_t size, struct fingerprint *ret);
/* Unless both have a SHA-256, a match is too weak as evidence for a deletion. */
bool fingerprint_matches(const struct fingerprint *a, const struct fingerprint *b);

#endif
