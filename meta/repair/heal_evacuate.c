/* heal_evacuate: starts the drain of a disk that reports its own failure.
 *
 * A drain that cannot finish would only narrow the scheme of new files. So it starts only if the
 * repair's own forecast finds a place for every fragment on disks without a warning, and while no
 * other node is down or being emptied. The node is never removed. */
#include "common/base/cleanup.h"
#include "common/base/log.h"
#include "meta/client/sums_read.h"
#include "meta/repair/heal_impl.h"
#include "meta/tiering/redundancy_config.h"

#define HEALTHY_NODES_MIN 3 /* so that new files still survive two failures */
#define RETRY_LOOKS       5

/* Return the entry to drain, or now->count. */
static unsigned failed_node(const struct heal *h)
{
    const struct heal_stores *now = &h->now;
    /* During a deletion hold, a drained node keeps its fragments after they were copied. */
    const bool are_drains_copied = now->has_deletion_hold && h->pass.waiting == 0;
    unsigned chosen = now->count, healthy = 0;

    for (unsigned i = 0; i < now->count; i++) {
        const struct heal_store_now *n = &now->at[i];
        const bool is_draining = n->state == HEAL_STORE_LEAVING && n->left > 0;

        if (n->state == HEAL_STORE_AWAY || (is_draining && !are_drains_copied))
            return now->count;
        healthy += n->takes_data && !n->has_warning;
        if (chosen == now->count && n->state == HEAL_STORE_UP && n->has_failed)
            chosen = i;
    }
    return healthy >= HEALTHY_NODES_MIN ? chosen : now->count;
}

static bool others_have_space(struct heal *h, unsigned entry)
{
    VS_AUTO_FREE struct heal_stores *without = malloc(sizeof(*without));
    VS_AUTO_FREE struct chunk_sums *sums = NULL;
    struct heal_forecast forecast;

    if (without == NULL || meta_sums_read(h->config.meta, SUMS_WITH_SETS, &sums) < 0 ||
        !sums->is_complete)
        return false;
    *without = h->now;
    without->at[entry].state = HEAL_STORE_GONE;
    for (unsigned i = 0; i < without->map.count; i++) {
        const struct heal_store_now *n = heal_stores_find(without, without->map.places[i].node);

        if (n != NULL && n->has_warning)
            without->map.places[i].weight = 0;
    }
    return heal_forecast_make(without, sums, &forecast) == 0 && forecast.blocked == 0;
}

void heal_evacuate(struct heal *h, int64_t now_ns)
{
    const unsigned entry = failed_node(h);
    struct node_change change = { .state = NS_NODE_DRAINING };
    struct redundancy_rules rules;
    char why[VS_WHY_BYTES] = "";

    if (entry == h->now.count || h->config.change_node == NULL || now_ns < h->evacuate_at_ns)
        return;
    h->evacuate_at_ns = now_ns + RETRY_LOOKS * h->config.look_ns;
    if (redundancy_config_read(h->config.meta, &rules) < 0 || !rules.drain_failing ||
        !others_have_space(h, entry))
        return;
    change.name = h->config.stores->entries[entry].name;
    if (h->config.change_node(h->config.arg, &change, why) < 0)
        vs_warn("node %s: its disk reports its own failure, but cannot be drained: %s", change.name,
                why);
    else
        vs_warn("node %s: its disk reports its own failure -> moving its data to other disks",
                change.name);
}
