/* chunk_sums: totals over the registers of all chunks, from which reports are made without reading
 * any register. Each acceptor maintains them (meta/acceptor/sums.h).
 *
 * There is one sum per node, and one per scheme and set of nodes. To bound memory and the time of a
 * report, there are at most CHUNK_SETS_MAX sets; further chunks are added to their scheme's
 * remainder, which names no nodes.
 *
 * Pure; the decoder allocates, and accepts any bytes. docs/FORMAT.md, "Chunk sums". */
#ifndef VS_META_MODEL_CHUNK_SUMS_H
#define VS_META_MODEL_CHUNK_SUMS_H

#include "common/base/codec.h"
#include "common/base/node_set.h"
#include "meta/model/place_value.h"
#include "node/store/frag_sum.h"

#define CHUNK_SETS_MAX       32768
#define CHUNK_SUMS_BYTES_MAX (4u << 20) /* encoded */
/* The sums are read as attributes of inode 0, which does not exist. */
#define CHUNK_SUMS_INO       0
#define CHUNK_SUMS_ALL       "sums"
#define CHUNK_SUMS_NODES     "sums.nodes" /* without the sets */

/* It has no padding, and unused members are zero, so keys can be compared as bytes. */
struct chunk_set_key {
    struct vs_redundancy red;   /* VS_RED_NONE: registers that cannot be decoded */
    uint8_t node_count;         /* k + m; 0 for a remainder */
    uint16_t node[VS_EC_N_MAX]; /* ascending; 0 for a number that no node can have */
};

struct chunk_set {
    struct chunk_set_key key;
    /* The sizes are exact only in total for each scheme, if it has a remainder. */
    uint64_t chunks, bytes, stored_bytes;
};

struct chunk_node_sum {
    struct frag_sum named; /* the fragments that registers name on this node */
    uint64_t added;        /* how many were added since the acceptor was opened */
};

struct chunk_sums {
    uint32_t pid, inc; /* the acceptor that has counted */
    bool is_complete;  /* false while the sums are being built */
    uint64_t chunks;
    struct chunk_node_sum node[NODES_MAX + 1]; /* by node number */
    uint32_t set_count;
    struct chunk_set sets[];
};

/* Return the set that consists of one chunk. `v` is LIVE, or NULL if it cannot be decoded. */
struct chunk_set chunk_set_of(const struct place_value *v);

vs_fields_fn chunk_set_key_fields; /* for struct chunk_set_key */
vs_fields_fn chunk_set_fields;     /* for struct chunk_set */

/* Write everything except the sets. The caller appends s->set_count sets (chunk_set_fields). */
void chunk_sums_write_head(struct vs_wr *w, const struct chunk_sums *s);
/* The caller frees *ret. -VS_ECORRUPT, -VS_ENEWER, -ENOMEM. */
int chunk_sums_decode(const void *bytes, size_t len, struct chunk_sums **ret);

/* Estimate the bytes of the fragments that registers name on a node. `s` needs its sets. */
uint64_t chunk_sums_node_bytes(const struct chunk_sums *s, uint32_t node);

/* Say whether some chunks are in a remainder. */
bool chunk_sums_has_remainder(const struct chunk_sums *s);

#endif
