/* frag: the key of a fragment, the description in its record, and the checksums of its payload.
 *
 * Pure. Threads: any. */
#ifndef VS_NODE_STORE_FRAG_H
#define VS_NODE_STORE_FRAG_H

#include "common/base/ec.h"
#include "common/base/id.h"
#include <stddef.h>
#include <stdint.h>

/* The CRC table has one checksum for each so many bytes of the payload. */
#define FRAG_BLOCK_BYTES    65536u
#define FRAG_BYTES_MAX      (16u << 20) /* largest payload of a fragment */
#define FRAG_BLOCKS_MAX     (FRAG_BYTES_MAX / FRAG_BLOCK_BYTES)
#define FRAG_NAME_BYTES_MAX 255
#define FRAG_SHA256_BYTES   32

struct frag_key {
    struct vs_id chunk;
    uint8_t fragment; /* number of the fragment in its chunk, 0 .. k+m-1 */
    /* number of the placement that the fragment was written for; the first is 1 */
    uint32_t generation;
};

/* The description of the chunk in the record of a fragment. It is enough to rebuild the namespace
 * from the stores alone. */
struct frag_note {
    struct vs_redundancy red; /* all zero when it is unknown */
    uint32_t chunk_bytes;     /* length of the whole chunk without padding */
    uint64_t session;         /* id of the upload that wrote the fragment */
    uint64_t inode;
    uint32_t chunk_seq;   /* position of the chunk in its file */
    uint64_t file_offset; /* offset of the chunk's first byte in its file */
    uint16_t name_bytes;  /* length of `name`, at most FRAG_NAME_BYTES_MAX */
    /* name of the file when the chunk was written; not NUL-terminated */
    char name[FRAG_NAME_BYTES_MAX];
};

/* Compare two keys by chunk, then fragment, then generation. */
int frag_key_cmp(const struct frag_key *a, const struct frag_key *b);

/* -EINVAL unless `generation` is at least 1, name and payload are within the limits above, and the
 * redundancy is either unknown or has a fragment of this number. */
int frag_check(const struct frag_key *key, const struct frag_note *note, size_t bytes);

/* Return the number of blocks of a payload of `bytes` bytes. */
static inline unsigned frag_blocks(size_t bytes)
{
    return (unsigned)((bytes + FRAG_BLOCK_BYTES - 1) / FRAG_BLOCK_BYTES);
}

/* Return the length of block `i` of a payload; the last block may be shorter. */
static inline size_t frag_block_bytes(size_t bytes, unsigned i)
{
    size_t left = bytes - (size_t)i * FRAG_BLOCK_BYTES;

    return left < FRAG_BLOCK_BYTES ? left : FRAG_BLOCK_BYTES;
}

/* Write the CRC table of a payload, one CRC-32C per block. Returns the number of blocks. */
unsigned frag_crc_table(const void *payload, size_t bytes, uint32_t crc[FRAG_BLOCKS_MAX]);
/* Return the CRC-32C of the table in little-endian form. The register of a chunk keeps this value
 * for each fragment. */
uint32_t frag_table_crc(const uint32_t crc[], unsigned blocks);

#endif
