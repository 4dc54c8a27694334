/* census: classifies sets of chunks by the states of their nodes, or single chunks by the lists. */
#include "meta/inventory/census.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/inventory/catch_up.h"
#include <stdlib.h>

/* ---- from the sums ---- */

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
        if (h.state == STORE_DOWN)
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

    for (unsigned f = 0; f < key->node_count; f++) {
        count[t->node[key->node[f]].has]++;
        buckets += t->node[key->node[f]].is_bucket;
        present |= (uint64_t)(t->node[key->node[f]].has == HAS_ALL) << f;
        t->node[key->node[f]].in_remainders -= set->chunks;
    }
    tolerance_map_add_set(&t->map, set, present);
    up = count[HAS_ALL] + count[HAS_SOME];
    t->doubt->lost_max += count[HAS_ALL] < k ? set->chunks : 0;
    if (up < k) {
        c->lost += set->chunks;
        c->gone += up + count[HAS_AWAY] < k ? set->chunks : 0;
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
    ret_doubt->is_tolerance_low = ret->tolerates.disks < ret_doubt->of_sets.disks ||
                                  ret->tolerates.machines < ret_doubt->of_sets.machines;
    return 0;
}

/* ---- by an audit ---- */

struct auditing {
    struct census_audit *result;
    struct chunk_walk walk;
    struct tolerance_map map;
};

static void audit_chunk(void *arg, const struct vs_id *id, const struct place_value *v,
                        enum chunk_left left)
{
    const struct chunk_set one = chunk_set_of(v->state == PLACE_LIVE ? v : NULL);
    struct auditing *a = arg;
    struct census *c = &a->result->census;
    const uint64_t present =
        left <= CHUNK_WEAK ? UINT64_MAX : frag_lists_present(&a->walk.lists, id, v);

    form_sums_add(&c->forms, &one);
    tolerance_map_add(&a->map, v, present);
    for (unsigned f = 0; f < one.key.node_count; f++)
        if ((present >> f & 1) == 0 && v->frag[f].node <= NODES_MAX)
            a->result->missing[v->frag[f].node]++;
    if (left == CHUNK_LOST) /* After an error one id is missing. */
        (void)vs_buf_append(&a->result->lost, id, sizeof(*id), CENSUS_LOST_MAX * sizeof(*id));
    a->result->page_digest += v->state == PLACE_LIVE ? catch_up_hash(id, v) : 0;
    c->chunks++;
    c->lost += left == CHUNK_LOST;
    c->gone += left == CHUNK_LOST && !frag_lists_returns(&a->walk.lists, id, v);
    c->degraded += left == CHUNK_DEGRADED || left == CHUNK_WEAK;
    c->weak += left == CHUNK_WEAK;
}

static unsigned lists_away(const struct frag_lists *l)
{
    unsigned away = 0;

    for (unsigned i = 0; i < l->count; i++)
        away += l->list[i].is_away;
    return away;
}

int census_audit(struct meta_client *meta, struct store_set *stores, struct census_audit *ret,
                 census_page_fn *fn, void *arg)
{
    VS_AUTO_FREE struct auditing *a = malloc(sizeof(*a));
    int r, more = 1;

    *ret = (struct census_audit){ .stores_away = 0 };
    if (a == NULL)
        return -ENOMEM;
    a->result = ret;
    a->walk =
        (struct chunk_walk){ .meta = meta, .found = audit_chunk, .arg = a, .from_memory = true };
    tolerance_map_init(&a->map, stores);
    r = chunk_walk_open(&a->walk, stores);
    while (r == 0 && more > 0) {
        ret->page_digest = 0;
        more = chunk_walk_page(&a->walk);
        r = more < 0 ? more : fn != NULL ? fn(arg, &a->walk, more == 0) : 0;
    }
    ret->census.tolerates = a->map.worst;
    ret->stores_away = lists_away(&a->walk.lists);
    chunk_walk_close(&a->walk);
    return r;
}
