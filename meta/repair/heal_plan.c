/* heal_plan: decides where the missing fragments of a chunk are written. */
#include "meta/repair/heal_plan.h"
#include "common/base/assert.h"
#include "common/base/mutant.h"

static bool is_readable(enum heal_frag state)
{
    return state == HEAL_FRAG_THERE || state == HEAL_FRAG_LEAVING;
}

static const struct placement_place *place_of(const struct placement_map *map, uint32_t node)
{
    for (unsigned i = 0; i < map->count; i++)
        if (map->places[i].node == node)
            return &map->places[i];
    return NULL;
}

/* Say whether the fragment may be written again where it was. */
static bool may_return(const struct placement_map *map, uint32_t node, enum heal_frag state)
{
    const struct placement_place *p = place_of(map, node);

    return state == HEAL_FRAG_MISSING && p != NULL && p->weight > 0;
}

/* Say whether a fragment can have its present node, at least for now. */
static bool may_stay(const struct placement_map *map, uint32_t node, enum heal_frag state)
{
    return place_of(map, node) != NULL &&
           (is_readable(state) || state == HEAL_FRAG_AWAY || may_return(map, node, state));
}

struct vs_form heal_plan_form(const struct place_value *v, const struct placement_map *map)
{
    bool is_in[VS_PLACES] = { false };
    struct vs_form form = { .red = v->red, .place = VS_PLACE_ANY };

    for (unsigned i = 0; i < (unsigned)v->red.k + v->red.m; i++) {
        const struct placement_place *p = place_of(map, v->frag[i].node);

        is_in[p != NULL ? p->place : VS_PLACE_ANY] = true;
    }
    if (is_in[VS_PLACE_DISK] != is_in[VS_PLACE_BUCKET])
        form.place = is_in[VS_PLACE_DISK] ? VS_PLACE_DISK : VS_PLACE_BUCKET;
    return form;
}

/* Plan to code the chunk anew with the redundancy `want`. `there` has the stores where it belongs.
 * Returns false if there are too few domains, or if a machine would be crowded and the chunk gains
 * no parity by it. */
static bool plan_form(const struct vs_id *id, const struct placement_map *there,
                      const struct vs_form *want, struct heal_plan *plan)
{
    struct placement p;

    if (placement_choose(there, id, &want->red, &p) < 0 ||
        (p.verdict != PLACEMENT_AS_ASKED && PX_MUTANT != 35))
        return false;
    if (p.is_crowded && want->red.m <= plan->red.m && want->place != VS_PLACE_BUCKET)
        return false;
    plan->verdict = HEAL_WORK;
    plan->red = want->red;
    for (unsigned i = 0; i < p.count; i++) {
        plan->frag[i].step = HEAL_MOVE;
        plan->frag[i].to = p.node[i];
    }
    return true;
}

/* Say whether a fragment before this one is in the same failure domain. */
static bool is_crowded(const struct placement_map *map, const uint32_t nodes[], unsigned i)
{
    const struct placement_place *p = place_of(map, nodes[i]), *other;

    for (unsigned j = 0; p != NULL && j < i && PX_MUTANT != 34; j++) {
        other = place_of(map, nodes[j]);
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

/* Choose a node for each fragment whose entry is 0, as far as there are places. */
static void refill(const struct placement_map *map, const struct vs_id *id,
                   const struct vs_redundancy *red, uint32_t nodes[])
{
    /* The map knows all nodes that are not 0, so this cannot fail. */
    VS_ASSERT(placement_refill(map, id, red, nodes) >= 0);
}

/* The stores of a chunk that keeps its redundancy. */
struct stores {
    const struct placement_map *map;
    enum vs_place place;        /* where the chunk belongs */
    struct placement_map there; /* `map`, with new fragments in that place only */
};

/* Say whether the node is in another place than the one where the chunk belongs. */
static bool is_elsewhere(const struct stores *s, uint32_t node)
{
    const struct placement_place *p = place_of(s->map, node);

    return s->place != VS_PLACE_ANY && p != NULL && p->place != VS_PLACE_ANY &&
           p->place != s->place && PX_MUTANT != 39;
}

/* Choose the nodes of all fragments. Lost ones come first: they get any place rather than none.
 * Then those that can still be read leave a store that is being emptied, or a domain that has
 * another fragment, or a place where the chunk does not belong, if there is a node for them.
 * Last, fragments leave a crowded machine. */
static void choose_nodes(const struct vs_id *id, const struct place_value *v,
                         const enum heal_frag state[], const struct stores *s, uint32_t nodes[])
{
    unsigned count = (unsigned)v->red.k + v->red.m;

    for (unsigned i = 0; i < count; i++)
        nodes[i] = may_stay(s->map, v->frag[i].node, state[i]) ? v->frag[i].node : 0;
    refill(&s->there, id, &v->red, nodes);
    if (PX_MUTANT != 40)
        refill(s->map, id, &v->red, nodes);
    for (unsigned i = 0; i < count; i++) {
        bool must_leave = state[i] == HEAL_FRAG_LEAVING ||
                          (state[i] == HEAL_FRAG_THERE && is_crowded(s->map, nodes, i));

        if (!must_leave && (state[i] != HEAL_FRAG_THERE || !is_elsewhere(s, nodes[i])))
            continue;
        nodes[i] = 0;
        refill(&s->there, id, &v->red, nodes);
        if (must_leave)
            refill(s->map, id, &v->red, nodes);
        if (nodes[i] == 0)
            nodes[i] = v->frag[i].node;
    }
    for (unsigned i = count; i-- > 0 && PX_MUTANT != 41;) {
        uint32_t to =
            state[i] == HEAL_FRAG_THERE ? placement_spread(&s->there, id, &v->red, nodes, i) : 0;

        nodes[i] = to != 0 ? to : nodes[i];
    }
}

/* Plan the steps that bring each fragment to its place. Returns their number. */
static unsigned plan_fragments(const struct vs_id *id, const struct place_value *v,
                               const enum heal_frag state[], const struct stores *s,
                               struct heal_plan *plan)
{
    unsigned count = (unsigned)v->red.k + v->red.m, steps = 0;
    const struct placement_map *map = s->map;
    uint32_t nodes[VS_EC_N_MAX];

    choose_nodes(id, v, state, s, nodes);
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

void heal_plan_make(const struct vs_id *id, const struct place_value *v,
                    const enum heal_frag state[], const struct placement_map *map,
                    const struct vs_form *want, struct heal_plan *ret)
{
    unsigned count = (unsigned)v->red.k + v->red.m, readable = 0;
    const struct vs_form has = heal_plan_form(v, map), goal = want != NULL ? *want : has;
    struct stores s; /* not cleared, because `there` is large */

    s.map = map;
    s.place = (enum vs_place)goal.place;
    placement_clear(&s.there);
    VS_ASSERT(v->state == PLACE_LIVE && count <= VS_EC_N_MAX);
    for (unsigned i = 0; i < count; i++)
        readable += is_readable(state[i]);
    *ret = (struct heal_plan){ .verdict = HEAL_LOST, .red = v->red };
    if (readable < v->red.k)
        return;
    ret->spare = readable - v->red.k;
    placement_limit(map, s.place, &s.there);
    if (!vs_redundancy_same(&goal.red, &v->red)) {
        if (plan_form(id, &s.there, &goal, ret))
            return;
        s.place = VS_PLACE_ANY; /* It moves when it can be coded anew. */
    }
    if (plan_fragments(id, v, state, &s, ret) > 0)
        ret->verdict = HEAL_WORK;
    else
        ret->verdict = readable < count || ret->no_place > 0 ? HEAL_WAIT : HEAL_WHOLE;
    ret->is_elsewhere =
        ret->verdict != HEAL_WORK && goal.place != VS_PLACE_ANY && !vs_form_is_met(&goal, &has);
}

void heal_plan_balance(const struct place_value *v, const struct placement_map *map,
                       const struct balance_move *move, struct heal_plan *plan)
{
    const struct placement_place *to = place_of(map, move->to);
    unsigned count = (unsigned)v->red.k + v->red.m, moved = count;
    uint32_t nodes[VS_EC_N_MAX];

    if (plan->verdict != HEAL_WHOLE || to == NULL || to->weight <= 0)
        return;
    for (unsigned i = 0; i < count; i++) {
        const struct placement_place *has = place_of(map, v->frag[i].node);

        if (v->frag[i].node == move->from)
            moved = i;
        else if (has == NULL || has->domain == to->domain)
            return;
    }
    nodes_of(v, nodes);
    if (moved == count || !placement_machine_takes(map, &v->red, nodes, moved, move->to))
        return;
    plan->frag[moved].step = HEAL_MOVE;
    plan->frag[moved].to = move->to;
    plan->verdict = HEAL_WORK;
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
