/* frag_sum: the number of chunk fragments in a set, and a digest of their keys that does not depend
 * on their order. A store keeps it for what it holds, and the metadata for what the registers name
 * on that node (meta/model/chunk_sums.h). If the two are equal, so are the sets. This detects
 * accidents; it is not collision-resistant. Copies of manifest segments are left out, because no
 * register names their nodes.
 *
 * Pure. A zeroed struct is the empty set. */
#ifndef VS_NODE_STORE_FRAG_SUM_H
#define VS_NODE_STORE_FRAG_SUM_H

#include "common/base/mix.h"
#include "node/store/frag.h"
#include <endian.h>
#include <string.h>

struct frag_sum {
    uint64_t count, digest;
};

/* Return 1 if this fragment belongs in a sum, otherwise 0. */
static inline unsigned frag_sum_counts(const struct frag_key *key)
{
    return vs_id_type(&key->chunk) == VS_ID_CHUNK;
}

/* Add a fragment if `sign` is 1, or remove it if it is -1. The digest is specified in
 * docs/FORMAT.md, "Chunk sums". */
static inline void frag_sum_change(struct frag_sum *s, const struct frag_key *key, int sign)
{
    uint64_t id[2], hash = vs_mix64((uint64_t)key->generation << 8 | key->fragment);

    if (!frag_sum_counts(key))
        return;
    memcpy(id, key->chunk.b, sizeof(id));
    hash = vs_mix64(vs_mix64(hash ^ le64toh(id[0])) ^ le64toh(id[1]));
    s->count += (uint64_t)sign;
    s->digest += (uint64_t)sign * hash;
}

static inline bool frag_sum_same(const struct frag_sum *a, const struct frag_sum *b)
{
    return a->count == b->count && a->digest == b->digest;
}

#endif
