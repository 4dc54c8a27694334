/* place_value: the value of a chunk's register, which says where the fragments of the chunk are.
 *
 * A LIVE value names every fragment with its node, its generation, the digest of its payload and
 * the CRC-32C of its CRC table. A TOMB means that the chunk was deleted for ever. A manifest
 * segment's register holds the encoded segment itself (meta/model/manifest.h) after the same state
 * byte.
 *
 * Pure. docs/FORMAT.md has every byte. */
#ifndef VS_META_MODEL_PLACE_VALUE_H
#define VS_META_MODEL_PLACE_VALUE_H

#include "common/base/buf.h"
#include "common/base/ec.h"
#include "common/base/id.h"
#include "common/base/sha.h"

enum place_state { PLACE_LIVE = 1, PLACE_TOMB = 2, PLACE_SEGMENT = 3 };

#define PLACE_VALUE_BYTES_MAX (64u << 10)

struct place_frag {
    uint32_t node;
    /* generation of the placement when the fragment was written; a repair writes only lost
     * fragments again */
    uint32_t generation;
    uint32_t table_crc; /* frag_table_crc() */
    uint8_t sha256[VS_SHA256_BYTES];
};

struct place_value {
    uint8_t state; /* PLACE_LIVE or PLACE_TOMB */
    uint64_t session;
    /* number of this placement; the first is 1, and no fragment has a higher one */
    uint32_t generation;
    uint32_t chunk_bytes;
    struct vs_redundancy red;
    struct place_frag frag[VS_EC_N_MAX]; /* red.k + red.m fragments */
};

/* False if the fragment was missing when salvage rebuilt the register. Its node and generation are
 * then a guess, and no reader can use it until meta/inventory/relocate.h has found it. */
bool place_frag_has_checksums(const struct place_frag *f);

/* A fragment is *unread* if salvage has found it in the index of its node. It is there, and counts
 * as having checksums, but those are only in its own header until it is written again. */
void place_frag_set_unread(struct place_frag *f);
bool place_frag_is_unread(const struct place_frag *f);
/* Return the `table_crc` that the fragment must have; `own` is the one that its node reports. */
uint32_t place_frag_table_crc(const struct place_frag *f, uint32_t own);

/* Append the encoded value to `ret`. A TOMB is written without redundancy and fragments. -EINVAL,
 * -ENOMEM. */
int place_value_encode(const struct place_value *v, struct vs_buf *ret);
/* Decode a value. -VS_ECORRUPT: also if it is the value of a segment; -VS_ENEWER. */
int place_value_decode(const void *bytes, size_t len, struct place_value *ret);

#endif
