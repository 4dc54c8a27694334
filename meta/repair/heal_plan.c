/* heal_plan: decides where the missing fragments of a chunk are written. */
#include "meta/repair/heal_plan.h"
#include "common/base/assert.h"
#include "common/base/mix.h"
#include "common/base/mutant.h"
#include "meta/model/redundancy.h"
#include <string.h>

static bool is_readable(enum heal_frag state)
{
    return state == HEAL_FRAG_THERE || state == HEAL_FRAG_LEAVING;
}

/* Say whether the fragment may be written again where it was. */
static bool may_return(const struct placement_map *map, uint32_t node, enum heal_frag state)
{
    const struct placement_place *p = placement_find(map, node);

    return state == HEAL_FRAG_MISSING && p != NULL && p->weight > 0;
}

/* Say whether a fragment can have its present node, at least for now. */
static bool may_stay(const struct placement_map *map, uint32_t node, enum heal_frag state)
{
    return placement_find(map, node) != NULL &&
           (is_readable(state) || state == HEAL_FRAG_AWAY || may_return(map, node, state));
}

struct vs_form heal_plan_form(const struct place_value *v, const struct placement_map *map)
{
    bool is_in[VS_PLACES] = { false };
    struct vs_form form = { .red = v->red, .place = VS_PLACE_ANY };

    for (unsigned i = 0; i < (unsigned)v->red.k + v->red.m; i++) {
        const struct placement_place *p = placement_find(map, v->frag[i].node);

        is_in[p != NULL ? p->place : VS_PLACE_ANY] = true;
    }
    if (is_in[VS_PLACE_DISK] != is_in[VS_PLACE_BUCKET])
        form.place = is_in[VS_PLACE_DISK] ? VS_PLACE_DISK : VS_PLACE_BUCKET;
    return form;
}

/* Say whether a fragment before this one is in the same failure domain. */
static bool is_crowded(const struct placement_map *map, const uint32_t nodes[], unsigned i)
{
    const struct placement_place *p = placement_find(map, nodes[i]), *other;

    for (unsigned j = 0; p != NULL && j < i && PX_MUTANT != 34; j++) {
        other = placement_find(map, nodes[j]);
        if (other != NULL && other->domain == p->domain)
            return true;
    }
    return false;
}

static void nodes_of(const struct place_value *v, uint32_t ret[VS_EC_N_MAX])
{
    for (unsigned i = 0; i < VS_EC_N_MAX; i++)
        ret[i] = i < (unsigned)v->red.k + v->red.m ? v->frag[i].node : 0;
}

bool heal_plan_is_crowded(const struct place_value *v, const struct placement_map *map)
{
    uint32_t nodes[VS_EC_N_MAX];

    nodes_of(v, nodes);
    return placement_is_crowded(map, &v->red, nodes);
}

bool heal_plan_can_part(const struct place_value *v, const struct placement_map *map)
{
    const struct vs_id any = { { 0 } }; /* The id decides which node it is, not if there is one. */
    unsigned count = (unsigned)v->red.k + v->red.m;
    uint32_t nodes[VS_EC_N_MAX];

    nodes_of(v, nodes);
    for (unsigned i = 0; i < count; i++)
        if ((map->domains_usable >= count && is_crowded(map, nodes, i)) ||
            placement_spread(map, &any, &v->red, nodes, i) != 0)
            return true;
    return false;
}

/* The stores that the fragments of a chunk may go to. */
struct stores {
    const struct placement_map *map;
    struct file_set set;        /* nodes that come first */
    struct vs_id id;            /* of the chunk */
    struct vs_id key;           /* decides between the others */
    enum vs_place place;        /* where the chunk belongs */
    struct placement_map there; /* `map`, with new fragments in that place only */
};

/* Chunks on the same nodes get the same key, so a file stays on one set even if that is unknown. */
static struct vs_id key_of(const struct place_value *v)
{
    uint64_t hash = 0;

    for (unsigned i = 0; i < (unsigned)v->red.k + v->red.m; i++)
        hash = vs_mix64(hash + v->frag[i].node);
    return vs_id_make(0, 0, hash >> 32, VS_ID_CHUNK);
}

/* Choose a node of `map` for each fragment whose entry is 0, as far as there are places. */
static void refill(const struct placement_map *map, const struct stores *s,
                   const struct vs_redundancy *red, uint32_t nodes[])
{
    const unsigned count = (unsigned)s->set.red.k + s->set.red.m;

    placement_prefer(map, red, s->set.node, count, false, nodes);
    placement_prefer(map, red, s->set.node, count, true, nodes);
    /* The map knows all nodes that are not 0, so this cannot fail. */
    VS_ASSERT(placement_refill(map, &s->key, red, nodes) >= 0);
}

/* Plan to code the chunk anew with the redundancy `want`, on s->there. Returns false if there are
 * too few domains, or if a machine would be crowded and the chunk gains no parity by it. */
static bool plan_form(const struct stores *s, const struct vs_form *want, struct heal_plan *plan)
{
    const unsigned count = (unsigned)want->red.k + want->red.m;
    uint32_t nodes[VS_EC_N_MAX] = { 0 };

    if (vs_redundancy_check(&want->red) < 0 || (s->there.domains_usable < count && PX_MUTANT != 35))
        return false;
    refill(&s->there, s, &want->red, nodes);
    /* If a domain spans machines, other nodes than those of the file may avoid that. */
    if (placement_is_crowded(&s->there, &want->red, nodes)) {
        uint32_t others[VS_EC_N_MAX] = { 0 };

        if (placement_refill(&s->there, &s->id, &want->red, others) == 0 &&
            !placement_is_crowded(&s->there, &want->red, others))
            memcpy(nodes, others, sizeof(nodes));
    }
    if (placement_is_crowded(&s->there, &want->red, nodes) && want->red.m <= plan->red.m &&
        want->place != VS_PLACE_BUCKET)
        return false;
    plan->verdict = HEAL_WORK;
    plan->red = want->red;
    for (unsigned i = 0; i < count && nodes[i] != 0; i++) {
        plan->frag[i].step = HEAL_MOVE;
        plan->frag[i].to = nodes[i];
    }
    return true;
}

/* Say whether the node is in another place than the one where the chunk belongs. */
static bool is_elsewhere(const struct stores *s, uint32_t node)
{
    const struct placement_place *p = placement_find(s->map, node);

    return s->place != VS_PLACE_ANY && p != NULL && p->place != VS_PLACE_ANY &&
           p->place != s->place && PX_MUTANT != 39;
}

/* A missing fragment would return to its node. If that is almost full, as a replacement that is
 * too small will be, it goes to a node with space instead, if there is one. */
static void avoid_full_node(const struct stores *s, const struct vs_redundancy *red,
                            uint32_t nodes[], unsigned i)
{
    const uint32_t own = nodes[i];
    const struct placement_place *p = placement_find(s->map, own);
    struct placement_map roomy;

    if (p == NULL || p->weight >= s->map->weight_min)
        return;
    placement_limit_roomy(s->map, s->place, s->map->weight_min, &roomy);
    nodes[i] = 0;
    refill(&roomy, s, red, nodes);
    if (nodes[i] == 0 || placement_is_crowded(s->map, red, nodes))
        nodes[i] = own;
}

/* Choose the nodes of all fragments. Lost ones come first: they get any place rather than none.
 * Then those that can still be read leave a store that is being emptied, or a domain that has
 * another fragment, or a place where the chunk does not belong, if there is a node for them.
 * Last, fragments leave a crowded machine. */
static void choose_nodes(const struct place_value *v, const enum heal_frag state[],
                         const struct stores *s, uint32_t nodes[])
{
    unsigned count = (unsigned)v->red.k + v->red.m;

    for (unsigned i = 0; i < count; i++)
        nodes[i] = may_stay(s->map, v->frag[i].node, state[i]) ? v->frag[i].node : 0;
    refill(&s->there, s, &v->red, nodes);
    if (PX_MUTANT != 40)
        refill(s->map, s, &v->red, nodes);
    for (unsigned i = 0; i < count; i++)
        if (state[i] == HEAL_FRAG_MISSING && nodes[i] == v->frag[i].node)
            avoid_full_node(s, &v->red, nodes, i);
    for (unsigned i = 0; i < count; i++) {
        bool must_leave = state[i] == HEAL_FRAG_LEAVING ||
                          (state[i] == HEAL_FRAG_THERE && is_crowded(s->map, nodes, i));

        if (!must_leave && (state[i] != HEAL_FRAG_THERE || !is_elsewhere(s, nodes[i])))
            continue;
        nodes[i] = 0;
        refill(&s->there, s, &v->red, nodes);
        if (must_leave)
            refill(s->map, s, &v->red, nodes);
        if (nodes[i] == 0)
            nodes[i] = v->frag[i].node;
    }
    for (unsigned i = count; i-- > 0 && PX_MUTANT != 41;) {
        uint32_t to = state[i] == HEAL_FRAG_THERE
                          ? placement_spread(&s->there, &s->key, &v->red, nodes, i)
                          : 0;

        nodes[i] = to != 0 ? to : nodes[i];
    }
}

/* Plan the steps that bring each fragment to its place. Returns their number. */
static unsigned plan_fragments(const struct place_value *v, const enum heal_frag state[],
                               const struct stores *s, struct heal_plan *plan)
{
    unsigned count = (unsigned)v->red.k + v->red.m, steps = 0;
    const struct placement_map *map = s->map;
    uint32_t nodes[VS_EC_N_MAX];

    choose_nodes(v, state, s, nodes);
    for (unsigned i = 0; i < count; i++) {
        bool moves = nodes[i] != v->frag[i].node || !may_stay(map, nodes[i], state[i]);

        plan->no_place += nodes[i] == 0 || (!moves && state[i] == HEAL_FRAG_LEAVING);
        if (nodes[i] == 0 || (!moves && !may_return(map, nodes[i], state[i])))
            continue;
        plan->frag[i].step = moves ? HEAL_MOVE : HEAL_PUT_BACK;
        plan->frag[i].to = nodes[i];
        steps++;
    }
    return steps;
}

/* Plan the moves of a whole chunk to the set of its file. */
static void plan_gather(const struct place_value *v, const struct stores *s, struct heal_plan *plan)
{
    uint32_t nodes[VS_EC_N_MAX];

    if (!file_set_gathers(&s->set, s->map, v, nodes))
        return;
    plan->verdict = HEAL_WORK;
    for (unsigned i = 0; i < (unsigned)v->red.k + v->red.m; i++) {
        if (nodes[i] == v->frag[i].node)
            continue;
        plan->frag[i].step = HEAL_MOVE;
        plan->frag[i].to = nodes[i];
    }
}

/* Return the free space that a node needs for a fragment of the new scheme. A wider scheme is how a
 * full library regains space, and a narrower one may be the only way off a draining node, so these
 * may use almost full nodes. */
static double free_bytes_needed(const struct place_value *v, const enum heal_frag state[],
                                const struct placement_map *map, const struct vs_redundancy *goal)
{
    const double two_fragments = (double)(2 * vs_ec_fragment_bytes(v->chunk_bytes, goal->k));
    bool is_urgent = goal->k > v->red.k;

    for (unsigned i = 0; i < (unsigned)v->red.k + v->red.m; i++)
        is_urgent = is_urgent || state[i] == HEAL_FRAG_LEAVING;
    return is_urgent && two_fragments < map->weight_min ? two_fragments : map->weight_min;
}

void heal_plan_make_on(const struct vs_id *id, const struct place_value *v,
                       const enum heal_frag state[], const struct placement_map *map,
                       const struct vs_form *want, const struct file_set *set,
                       struct heal_plan *ret)
{
    unsigned count = (unsigned)v->red.k + v->red.m, readable = 0;
    const struct vs_form has = heal_plan_form(v, map), goal = want != NULL ? *want : has;
    struct stores s; /* not cleared, because `there` is large */

    s.map = map;
    s.key = s.id = *id;
    s.set = (struct file_set){ .red.kind = VS_RED_NONE };
    /* The chunk keeps its nodes, unless it becomes whole copies, which go to the fastest ones. */
    if (goal.red.kind == VS_RED_RS || vs_redundancy_same(&goal.red, &v->red)) {
        s.key = key_of(v);
        s.set.red = v->red;
        nodes_of(v, s.set.node);
    }
    if (set != NULL)
        s.set = *set;
    s.place = (enum vs_place)goal.place;
    placement_clear(&s.there);
    VS_ASSERT(v->state == PLACE_LIVE && count <= VS_EC_N_MAX);
    for (unsigned i = 0; i < count; i++)
        readable += is_readable(state[i]);
    *ret = (struct heal_plan){ .verdict = HEAL_LOST, .red = v->red };
    if (readable < v->red.k)
        return;
    ret->spare = readable - v->red.k;
    if (!vs_redundancy_same(&goal.red, &v->red)) {
        placement_limit_roomy(map, s.place, free_bytes_needed(v, state, map, &goal.red), &s.there);
        if (plan_form(&s, &goal, ret))
            return;
    }
    placement_limit(map, s.place, &s.there);
    if (!vs_redundancy_same(&goal.red, &v->red)) {
        /* Only more parity is worth the last free space of a node. */
        if (goal.red.m > v->red.m && plan_form(&s, &goal, ret))
            return;
        s.place = VS_PLACE_ANY; /* It moves when it can be coded anew. */
    }
    if (plan_fragments(v, state, &s, ret) > 0)
        ret->verdict = HEAL_WORK;
    else
        ret->verdict = readable < count || ret->no_place > 0 ? HEAL_WAIT : HEAL_WHOLE;
    ret->is_elsewhere =
        ret->verdict != HEAL_WORK && goal.place != VS_PLACE_ANY && !vs_form_is_met(&goal, &has);
    if (ret->verdict == HEAL_WHOLE)
        plan_gather(v, &s, ret);
}

/* Return whether a conversion to `want` counts as a repair. `repair` keeps the present scheme. */
static bool is_conversion_a_repair(const struct vs_redundancy *has,
                                   const struct vs_redundancy *want, const struct heal_plan *repair)
{
    const bool adds_redundancy = want->m + repair->no_place > has->m;
    /* Uploads fall back to two copies during an outage, and these count as degraded. */
    const bool replaces_fallback = has->k == 1 && has->m == 1 && redundancy_is_single_parity(want);

    return adds_redundancy || replaces_fallback;
}

void heal_plan_make_in_hold(const struct vs_id *id, const struct place_value *v,
                            const enum heal_frag state[], const struct placement_map *map,
                            const struct vs_form *want, struct heal_plan *ret)
{
    struct heal_plan converted;

    heal_plan_make_on(id, v, state, map, NULL, NULL, ret);
    if (want == NULL || !is_conversion_a_repair(&v->red, &want->red, ret))
        return;
    heal_plan_make_on(id, v, state, map, want, NULL, &converted);
    if (!vs_redundancy_same(&converted.red, &v->red))
        *ret = converted;
}

bool heal_plan_value(const struct heal_plan *plan, const struct place_value *v,
                     struct place_value *ret)
{
    bool moves = false;

    *ret = *v;
    ret->red = plan->red;
    for (unsigned i = 0; i < (unsigned)plan->red.k + plan->red.m; i++) {
        if (plan->frag[i].step != HEAL_MOVE)
            continue;
        ret->frag[i].node = plan->frag[i].to;
        if (PX_MUTANT != 32)
            ret->frag[i].generation = v->generation + 1;
        moves = true;
    }
    ret->generation += moves && PX_MUTANT != 33;
    return moves;
}
