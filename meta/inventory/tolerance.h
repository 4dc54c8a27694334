/* tolerance: how many physical disks, and how many machines, may fail without the loss of a chunk,
 * whichever they are.
 *
 * A node counts as lost with any one of its disks, so for nodes on RAID the result is a lower
 * bound. An object store counts as one disk. The metadata is not considered. Every statement about
 * the tolerance comes from here: those of `status`, `safe` and the copy commands.
 *
 * Threads: one at a time per map. Nothing blocks. */
#ifndef VS_META_INVENTORY_TOLERANCE_H
#define VS_META_INVENTORY_TOLERANCE_H

#include "meta/model/chunk_sums.h"
#include "meta/model/placement.h"
#include "meta/report/tolerance_report.h"
#include "node/store/store_set.h"

/* The nodes that are not down, with their hardware. */
struct tolerance_map {
    unsigned count;
    struct tolerance_node {
        uint32_t node;
        uint64_t domain;
        struct disk_set disks, machine;
        unsigned entry; /* in the set of stores */
        bool is_bucket, is_draining;
    } nodes[STORE_SET_MAX];
    uint16_t index[NODES_MAX + 1];   /* by node number: 1 + its place in `nodes`, or 0 */
    unsigned slots[VS_EC_M_MAX + 1]; /* slots_known of their placement_map */
    struct tolerance of_new;         /* of the worst placement of a new chunk */
    struct tolerance worst;          /* of the chunks; `of_new` before the first one */
    bool has_chunks;
};

void tolerance_map_init(struct tolerance_map *m, struct store_set *stores);
/* Count a chunk in m->worst. Bit f of `present` is set if fragment f can be read. */
void tolerance_map_add(struct tolerance_map *m, const struct place_value *v, uint64_t present);
/* The same for a set of chunks; bit f stands for its node f. */
void tolerance_map_add_set(struct tolerance_map *m, const struct chunk_set *set, uint64_t present);
/* The same for chunks of which it is only known that each lacks at most `missing` fragments, and
 * has the others on different candidate nodes. The worst such placement is assumed. */
void tolerance_map_add_anywhere(struct tolerance_map *m, const struct chunk_set *set,
                                const bool is_candidate[NODES_MAX + 1], unsigned missing);

/* Return whether `t` promises less than `other` in any respect. */
bool tolerance_is_lower(const struct tolerance *t, const struct tolerance *other);
/* Reduce `t`, so that it promises nothing that `limit` does not. */
void tolerance_limit(struct tolerance *t, const struct tolerance *limit);

#endif
