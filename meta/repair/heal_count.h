/* heal_count: keeps the fault tolerance of all chunks (meta/inventory/census_keeper.h) up to date
 * for observers without a mount, such as `vstackfs status --cluster`. It runs in the leading
 * replica.
 *
 * Failure: the last result stays until a count succeeds.
 *
 * Threads: the owner serialises its calls. */
#ifndef VS_META_REPAIR_HEAL_COUNT_H
#define VS_META_REPAIR_HEAL_COUNT_H

#include "meta/inventory/census_keeper.h"

struct heal_count {
    struct census_keeper_config config;
    struct census_keeper *keeper; /* NULL before the first step */
    int64_t rest_until_ns;
    struct tolerance result;
};

void heal_count_init(struct heal_count *c, struct meta_client *meta, struct store_set *stores);
void heal_count_close(struct heal_count *c);

/* The stores have changed: the result is unknown until the next step. */
void heal_count_forget(struct heal_count *c);
/* Update c->result. This may wait for the metadata and the stores. */
void heal_count_step(struct heal_count *c);

#endif
