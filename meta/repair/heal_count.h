/* heal_count: the repair's view of the count that reports show (meta/inventory/census_keeper.h).
 *
 * It notices damage that no event has announced, such as a node that has returned with too few
 * fragments, so that whatever a report finds degraded gets into the queue. It also keeps the fault
 * tolerance for observers without a mount, such as `vstackfs status --cluster`.
 *
 * Failure: the last result stays until a count succeeds.
 *
 * Threads: the owner serialises its calls. */
#ifndef VS_META_REPAIR_HEAL_COUNT_H
#define VS_META_REPAIR_HEAL_COUNT_H

#include "meta/inventory/census_keeper.h"

struct heal_count {
    struct census_keeper *keeper;
    struct store_set *stores;
    struct tolerance result;
    uint64_t lost;         /* chunks, by the count of `result` */
    bool is_loss_in_trash; /* as in struct repair_report */
    unsigned parity_min;   /* as in struct repair_report; it is known even without a result */
    uint64_t degraded;     /* by the count of the last call; UINT64_MAX if it had none */
    /* private from here on */
    uint64_t found;           /* damage without a plan, at the last check */
    uint64_t unplanned;       /* the part of it that a pass has seen */
    uint64_t repaired_before; /* the last pass that the count called for */
    bool has_new_pass;        /* since the last check */
    int64_t rest_until_ns;
};

/* The `describe_lost` of a keeper that serves only this count. `meta` is its client. */
char *heal_count_describe_lost(void *meta, const struct vs_id *ids, size_t count);

/* The nodes have changed: the result is unknown until the next count. */
void heal_count_forget(struct heal_count *c);
/* Update c->result while the repair is at work. This may wait for the metadata and the nodes. */
void heal_count_update(struct heal_count *c);
/* The same while the repair has nothing to do, and knows of `waiting` degraded chunks. Returns
 * whether there is new damage, which calls for a pass. `repaired` counts chunks since the start. */
bool heal_count_finds_damage(struct heal_count *c, uint64_t waiting, uint64_t repaired);
/* A pass will check the damage that was just found, so it is no longer new. */
void heal_count_accept(struct heal_count *c, uint64_t repaired);

#endif
