/* heal_forecast: plans one chunk of each set, and takes the space from a copy of the nodes' map. */
#include "meta/repair/heal_forecast.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/ec.h"
#include "meta/repair/heal_plan.h"
#include <errno.h>
#include <sys/param.h>

static struct placement_place *place_of(struct placement_map *map, uint32_t node)
{
    const struct placement_place *p = placement_find(map, node);

    VS_ASSERT(p != NULL); /* The plan has chosen it from this map. */
    return &map->places[p - map->places];
}

/* Take the space for up to `chunks` chunks from the targets of a plan, and close those that are
 * full then. Returns for how many it was enough. */
static uint64_t space_take(struct placement_map *map, const struct heal_plan *plan,
                           uint64_t fragment_bytes, uint64_t chunks, struct heal_forecast *ret)
{
    const unsigned count = (unsigned)plan->red.k + plan->red.m;

    for (unsigned i = 0; i < count; i++)
        if (plan->frag[i].step == HEAL_MOVE)
            chunks =
                MIN(chunks, (uint64_t)place_of(map, plan->frag[i].to)->weight / fragment_bytes);
    for (unsigned i = 0; i < count; i++) {
        struct placement_place *p;

        if (plan->frag[i].step != HEAL_MOVE)
            continue;
        p = place_of(map, plan->frag[i].to);
        p->weight -= (double)(chunks * fragment_bytes);
        p->weight = (uint64_t)p->weight < fragment_bytes ? 0 : p->weight;
        ret->planned_bytes += chunks * fragment_bytes;
    }
    ret->planned += chunks;
    return chunks;
}

static void set_forecast(const struct heal_stores *now, struct placement_map *map,
                         const struct chunk_set *set, struct heal_forecast *ret)
{
    const struct vs_id any = { { 0 } };
    const uint64_t fragment_bytes = set->stored_bytes / set->chunks / set->key.node_count + 1;
    struct place_value v = { .state = PLACE_LIVE, .red = set->key.red };
    enum heal_frag state[VS_EC_N_MAX];
    unsigned down = 0;
    uint64_t left = set->chunks;

    for (unsigned f = 0; f < set->key.node_count; f++) {
        const struct heal_store_now *n = heal_stores_find(now, set->key.node[f]);
        const bool is_down =
            n == NULL || n->state == HEAL_STORE_AWAY || n->state == HEAL_STORE_GONE;

        v.frag[f].node = set->key.node[f];
        state[f] = is_down ? HEAL_FRAG_GONE : HEAL_FRAG_THERE;
        down += is_down;
    }
    if (down == 0 || down > set->key.red.m)
        return;
    /* Each round but the last fills a node. */
    for (unsigned round = 0; left > 0 && round <= map->count; round++) {
        struct heal_plan plan;

        heal_plan_make_on(&any, &v, state, map, NULL, NULL, &plan);
        if (plan.verdict != HEAL_WORK || plan.no_place > 0)
            break;
        left -= space_take(map, &plan, fragment_bytes, left, ret);
    }
    ret->blocked += left;
}

int heal_forecast_make(const struct heal_stores *now, const struct chunk_sums *sums,
                       struct heal_forecast *ret)
{
    VS_AUTO_FREE struct placement_map *map = malloc(sizeof(*map));

    if (map == NULL)
        return -ENOMEM;
    *map = now->map;
    *ret = (struct heal_forecast){ .planned = 0 };
    for (uint32_t i = 0; i < sums->set_count; i++) {
        const struct chunk_set *set = &sums->sets[i];

        if (set->chunks > 0 && set->key.node_count > 0)
            set_forecast(now, map, set, ret);
        else if ((unsigned)set->key.red.k + set->key.red.m > map->domains_usable)
            ret->blocked += set->chunks; /* Of a remainder, only the width is known. */
    }
    return 0;
}
