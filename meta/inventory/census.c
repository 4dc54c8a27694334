/* census: classifies sets of chunks by the states of their nodes. */
#include "meta/inventory/census.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/inventory/frag_lists.h"
#include <stdlib.h>

enum node_has {
    HAS_NOTHING, /* removed, unknown or empty */
    HAS_AWAY,    /* down */
    HAS_SOME,
    HAS_ALL,
    HAS_KINDS,
};

struct tally {
    struct census *census;
    struct census_doubt *doubt;
    struct tolerance_map map;
    unsigned losses;
    uint64_t at_risk; /* chunks that are whole unless they are among those that a node lacks */
    struct {
        enum node_has has;
        bool is_bucket;
        uint64_t in_remainders; /* fragments */
    } node[NODES_MAX + 1];
};

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* Returns the number of fragments that the nodes with HAS_SOME lack. */
static uint64_t tally_nodes(struct tally *t, const struct chunk_sums *sums,
                            struct store_set *stores, const uint64_t *missing)
{
    uint64_t lacking = 0;

    for (unsigned n = 0; n <= NODES_MAX; n++)
        t->node[n].in_remainders = sums->node[n].named.count;
    for (unsigned i = 0; i < stores->count; i++) {
        const uint32_t n = stores->entries[i].node;
        struct store_health h;

        if (n > NODES_MAX)
            continue;
        store_set_health(stores, i, &h);
        t->node[n].is_bucket = h.place == VS_PLACE_BUCKET;
        if (!store_health_is_readable(&h))
            t->node[n].has = store_set_is_removed(stores, i) ? HAS_NOTHING : HAS_AWAY;
        else if (missing[n] == 0)
            t->node[n].has = HAS_ALL;
        else if (missing[n] < sums->node[n].named.count)
            t->node[n].has = HAS_SOME;
        lacking += t->node[n].has == HAS_SOME ? missing[n] : 0;
    }
    return lacking;
}

static void tally_set(struct tally *t, const struct chunk_set *set)
{
    const struct chunk_set_key *key = &set->key;
    const unsigned k = key->node_count > 0 ? key->red.k : 1; /* An unreadable register is lost. */
    unsigned count[HAS_KINDS] = { 0 }, buckets = 0, up;
    struct census *c = t->census;
    uint64_t present = 0;
    bool is_gone;

    for (unsigned f = 0; f < key->node_count; f++) {
        count[t->node[key->node[f]].has]++;
        buckets += t->node[key->node[f]].is_bucket;
        present |= (uint64_t)(t->node[key->node[f]].has == HAS_ALL) << f;
        t->node[key->node[f]].in_remainders -= set->chunks;
    }
    up = count[HAS_ALL] + count[HAS_SOME];
    is_gone = up + count[HAS_AWAY] < k;
    if (!is_gone)
        tolerance_map_add_set(&t->map, set, present);
    t->doubt->lost_max += count[HAS_ALL] < k ? set->chunks : 0;
    if (up < k) {
        c->lost += set->chunks;
        c->gone += is_gone ? set->chunks : 0;
    } else if (up < key->node_count) {
        c->degraded += set->chunks;
    } else if (buckets < up && chunk_scheme_is_weak(&key->red, t->losses)) {
        c->degraded += set->chunks;
        c->weak += set->chunks;
    } else if (count[HAS_SOME] > 0) {
        t->at_risk += set->chunks;
    }
}

/* Any chunk of a remainder may be on any of the nodes that the sets do not account for. */
static void tally_remainder(struct tally *t, const struct chunk_set *set)
{
    uint64_t fragments[HAS_KINDS] = { 0 }, degraded;
    bool is_candidate[NODES_MAX + 1], has_bucket = false;
    unsigned faulty = 0;

    for (unsigned n = 0; n <= NODES_MAX; n++) {
        const bool is_used = t->node[n].in_remainders > 0;

        fragments[t->node[n].has] += t->node[n].in_remainders;
        is_candidate[n] = is_used && t->node[n].has == HAS_ALL;
        faulty += is_used && !is_candidate[n];
        has_bucket = has_bucket || (is_used && t->node[n].is_bucket);
    }
    tolerance_map_add_anywhere(&t->map, set, is_candidate, faulty);
    t->doubt->lost_max += faulty > set->key.red.m ? set->chunks : 0;
    degraded = least(set->chunks, fragments[HAS_NOTHING] + fragments[HAS_AWAY]);
    if (!has_bucket && chunk_scheme_is_weak(&set->key.red, t->losses)) {
        t->census->weak += set->chunks - degraded;
        degraded = set->chunks;
    }
    t->census->degraded += degraded;
    t->at_risk += least(set->chunks - degraded, fragments[HAS_SOME]);
}

static bool is_remainder(const struct chunk_set *set)
{
    return set->key.node_count == 0 && set->key.red.kind != VS_RED_NONE;
}

int census_from_sums(const struct chunk_sums *sums, struct store_set *stores,
                     const uint64_t missing[NODES_MAX + 1], struct census *ret,
                     struct census_doubt *ret_doubt)
{
    VS_AUTO_FREE struct tally *t = calloc(1, sizeof(*t));
    uint64_t lacking;

    if (t == NULL)
        return -ENOMEM;
    *ret = (struct census){ .chunks = sums->chunks };
    *ret_doubt = (struct census_doubt){ .lost_max = 0 };
    t->census = ret;
    t->doubt = ret_doubt;
    t->losses = chunk_losses_wanted(stores);
    tolerance_map_init(&t->map, stores);
    lacking = tally_nodes(t, sums, stores, missing);
    for (uint32_t i = 0; i < sums->set_count; i++) {
        form_sums_add(&ret->forms, &sums->sets[i]);
        if (sums->sets[i].chunks > 0 && !is_remainder(&sums->sets[i]))
            tally_set(t, &sums->sets[i]);
    }
    ret_doubt->of_sets = t->map.worst;
    for (uint32_t i = 0; i < sums->set_count; i++)
        if (sums->sets[i].chunks > 0 && is_remainder(&sums->sets[i]))
            tally_remainder(t, &sums->sets[i]);
    ret->degraded += least(t->at_risk, lacking);
    ret->tolerates = t->map.worst;
    ret_doubt->is_tolerance_low = tolerance_is_lower(&ret->tolerates, &ret_doubt->of_sets);
    return 0;
}
