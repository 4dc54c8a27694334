/* census: counts the chunks by how many of their fragments are left, in either of two ways.
 *
 * census_from_sums() derives the count from the totals of the metadata and the states of the nodes,
 * in a time that does not depend on the number of chunks. census_audit() compares each register
 * with the stores' lists. meta/inventory/census_keeper.h decides which is needed.
 *
 * Threads: any. An audit waits for the metadata and the stores, but touches no data disk. */
#ifndef VS_META_INVENTORY_CENSUS_H
#define VS_META_INVENTORY_CENSUS_H

#include "meta/inventory/chunk_walk.h"
#include "meta/inventory/tolerance.h"
#include "meta/model/form_sums.h"

#define CENSUS_LOST_MAX (1u << 18)

struct census {
    uint64_t chunks; /* registers that are LIVE or cannot be read */
    /* chunks that can be read, but have fewer fragments than were written, or a weaker
     * redundancy */
    uint64_t degraded;
    uint64_t lost; /* chunks with fewer than k fragments */
    uint64_t gone; /* lost chunks that stay so when the stores that are down are back */
    /* degraded chunks that have all their fragments, but were coded for fewer stores */
    uint64_t weak;
    struct tolerance tolerates; /* of the worst-placed chunk */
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

struct census_audit {
    struct census census;
    uint64_t missing[NODES_MAX + 1]; /* fragments that were not listed, by node number */
    struct vs_buf lost;              /* ids of the first CENSUS_LOST_MAX lost chunks, ascending */
    uint64_t page_digest;            /* of the last page, see meta/inventory/catch_up.h */
    unsigned stores_away;            /* that were down, or stopped responding during the audit */
};

/* Called after each page. A negative code ends the audit, which returns it. */
typedef int census_page_fn(void *arg, const struct chunk_walk *walk, bool is_last);
/* Chunks that are written or deleted meanwhile do not count as lost. `fn` may be NULL. The caller
 * closes ret->lost, even after an error. */
int census_audit(struct meta_client *meta, struct store_set *stores, struct census_audit *ret,
                 census_page_fn *fn, void *arg);

#endif
