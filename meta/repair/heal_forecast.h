/* heal_forecast: what the repair will do if the nodes that are down stay down. It makes the
 * repair's own plan (meta/repair/heal_plan.h) for each set of chunks in the sums, so its time does
 * not depend on the number of chunks.
 *
 * No I/O. Threads: any. */
#ifndef VS_META_REPAIR_HEAL_FORECAST_H
#define VS_META_REPAIR_HEAL_FORECAST_H

#include "meta/model/chunk_sums.h"
#include "meta/repair/heal_stores.h"

/* Chunks that can be read, and have a fragment on a node that is down. */
struct heal_forecast {
    uint64_t planned;       /* Other nodes can take all their missing fragments. */
    uint64_t planned_bytes; /* of those fragments */
    uint64_t blocked;       /* The failure domains or the free space are not enough. */
};

/* -ENOMEM. */
int heal_forecast_make(const struct heal_stores *now, const struct chunk_sums *sums,
                       struct heal_forecast *ret);

#endif
