/* census: counts the chunks by how many of their fragments are left, from the sums of the metadata
 * and the states of the nodes. The time does not depend on the number of chunks.
 *
 * Threads: any. Nothing blocks. */
#ifndef VS_META_INVENTORY_CENSUS_H
#define VS_META_INVENTORY_CENSUS_H

#include "meta/inventory/tolerance.h"
#include "meta/model/form_sums.h"

struct census {
    uint64_t chunks; /* registers that are LIVE or cannot be read */
    /* chunks that can be read, but have fewer fragments than were written, or a weaker
     * redundancy */
    uint64_t degraded;
    uint64_t lost; /* chunks with fewer than k fragments */
    uint64_t gone; /* lost chunks that stay so when the stores that are down are back */
    /* degraded chunks that have all their fragments, but were coded for fewer stores */
    uint64_t weak;
    struct tolerance tolerates; /* of the worst-placed chunk that is not gone */
    struct form_sums forms;     /* without the chunks whose register cannot be read */
};

/* What the sums leave open. */
struct census_doubt {
    uint64_t lost_max; /* `lost` counts the chunks that are lost for certain; these may be */
    /* The chunks of the remainders may tolerate more than is reported. The others tolerate
     * `of_sets`. */
    bool is_tolerance_low;
    struct tolerance of_sets;
};

/* missing[n] is the number of fragments that node n lacks although it is up. Which ones is unknown,
 * so `degraded` is then an upper bound, and `tolerates` a lower one. -ENOMEM. */
int census_from_sums(const struct chunk_sums *sums, struct store_set *stores,
                     const uint64_t missing[NODES_MAX + 1], struct census *ret,
                     struct census_doubt *ret_doubt);

#endif
