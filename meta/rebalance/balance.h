/* balance: decides which fragments move to emptier stores, until all stores are equally full.
 *
 * Happy path: balance_begin() gives each store a target, its share of all bytes by its size. Since
 * a failure domain holds at most one fragment of a chunk, no domain's target exceeds the bytes that
 * it could hold so. Then balance_choose_file() is called for each file, and chooses the move
 * between the two stores that differ most, if they differ less after it. So no fragment moves back.
 *
 * Failure: a store that takes no new fragments is left as it is. Nothing moves to a store that is
 * more than half full and fuller than the source, as the small ones among unequal disks are.
 *
 * Pure. */
#ifndef VS_META_REBALANCE_BALANCE_H
#define VS_META_REBALANCE_BALANCE_H

#include "meta/model/file_set.h"

/* Moves begin when the fullest and the emptiest store differ by more than this share of their
 * targets, and go on until no two stores differ by more than the second one. The gap between them
 * keeps new and deleted files from causing a few moves each day. */
#define BALANCE_BEGIN_PERCENT 5
#define BALANCE_END_PERCENT   2
/* Moves begin only when the difference is more than so many bytes, about one fragment. */
#define BALANCE_BYTES_MIN     (UINT64_C(2) << 20)

struct balance_move {
    uint32_t from, to; /* nodes */
    uint64_t bytes;    /* of the fragments that move */
    float gain;        /* difference between the two stores, as a share of their targets */
};

struct balance {
    /* The owner may set this: then no move makes a machine crowded. Not owned. */
    const struct placement_map *machines;
    unsigned count;
    struct balance_store {
        uint32_t node;
        uint64_t domain;
        bool takes;  /* The store accepts new fragments, so it takes part. */
        double used; /* bytes of its fragments, with all moves that were chosen */
        double size; /* bytes that it could hold */
        double target;
    } at[PLACEMENT_NODES_MAX];
};

void balance_clear(struct balance *b);
/* Add a store. `domain` is the number of its failure domain, `free_bytes` what it can still
 * take. There are at most PLACEMENT_NODES_MAX. */
void balance_add(struct balance *b, uint32_t node, uint64_t domain, uint64_t used_bytes,
                 uint64_t free_bytes, bool takes);

/* Compute the targets, and say whether the stores differ so much that fragments should move.
 * `width` is the number of fragments of a chunk. */
bool balance_begin(struct balance *b, unsigned width, uint64_t bytes_min);

/* Choose a move for a file, which has `bytes` on each node of its set, and count it as done. The
 * move replaces one node of `set`. Returns false if no move of this file is useful. */
bool balance_choose_file(struct balance *b, struct file_set *set, uint64_t bytes,
                         struct balance_move *ret);

#endif
