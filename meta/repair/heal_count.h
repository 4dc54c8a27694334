/* heal_count: keeps the fault tolerance of all chunks (meta/inventory/tolerance.h) up to date for
 * observers without a mount, such as `vstackfs status --cluster`.
 *
 * Happy path: a walk over all chunks counts it, one page per step. Placements that are stored later
 * can only lower it. So while it is lower than the nodes allow, a change of any chunk causes
 * another walk; these take at most 1/HEAL_COUNT_REST of the time. Buckets are not listed for it.
 * Failure: a walk that fails is repeated.
 *
 * Threads: the owner serialises its calls; heal_count_changed() may be called by any. */
#ifndef VS_META_REPAIR_HEAL_COUNT_H
#define VS_META_REPAIR_HEAL_COUNT_H

#include "meta/inventory/chunk_walk.h"
#include "meta/inventory/tolerance.h"
#include <pthread.h>

#define HEAL_COUNT_REST 20

struct heal_count {
    struct meta_client *meta;
    struct store_set *stores;
    const struct vs_clock *clock;
    struct chunk_walk walk;
    bool is_due; /* The owner may set this; the result stays until the walk has finished. */
    bool is_walking;
    int64_t began_ns, rest_until_ns;
    struct tolerance result; /* of the last complete walk, and the placements since */
    pthread_mutex_t lock;
    /* `lock` guards the fields from here on. */
    struct tolerance_map map;
    bool has_changed; /* A chunk has changed since the walk began. */
};

/* `c` must not move until heal_count_close(). */
void heal_count_init(struct heal_count *c, struct meta_client *meta, struct store_set *stores,
                     const struct vs_clock *clock);
void heal_count_close(struct heal_count *c);

/* The stores have changed: the result is unknown until the next walk has finished. */
void heal_count_forget(struct heal_count *c);
/* A chunk has changed. `v` is its new placement, or NULL if it has none. */
void heal_count_changed(struct heal_count *c, const struct place_value *v);
/* Update c->result. Returns true if a walk is in progress. This waits for the metadata. */
bool heal_count_step(struct heal_count *c);

#endif
