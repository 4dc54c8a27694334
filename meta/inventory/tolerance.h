/* tolerance: how many physical disks, and how many machines, may fail without the loss of a chunk,
 * whichever they are.
 *
 * A node counts as lost with any one of its disks, so for nodes on RAID the result is a lower
 * bound. An object store counts as one disk. The metadata is not considered.
 *
 * Threads: one at a time per map. Nothing blocks. */
#ifndef VS_META_INVENTORY_TOLERANCE_H
#define VS_META_INVENTORY_TOLERANCE_H

#include "common/base/json.h"
#include "meta/model/place_value.h"
#include "node/store/store_set.h"

struct tolerance {
    unsigned disks, machines;       /* that may fail */
    unsigned of_disks, of_machines; /* that hold a node which is not down */
    bool has_machines; /* false if a node of an older version does not report its own */
};

/* The nodes that are not down, with their hardware. */
struct tolerance_map {
    unsigned count;
    struct tolerance_node {
        uint32_t node;
        uint64_t domain;
        struct disk_set disks, machine;
    } nodes[STORE_SET_MAX];
    /* Results. Before the first chunk they are those of the worst placement of a new chunk. */
    struct tolerance worst;
    bool has_chunks;
};

void tolerance_map_init(struct tolerance_map *m, struct store_set *stores);
/* Count a chunk in m->worst. Bit f of `present` is set if fragment f can be read. */
void tolerance_map_add(struct tolerance_map *m, const struct place_value *v, uint64_t present);

/* {"disks":..,"of_disks":..,"machines":..,"of_machines":..}; the last two may be missing. */
struct vs_json *tolerance_json(const struct tolerance *t);

#endif
