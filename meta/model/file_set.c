/* file_set: finds the disk set of a file by majority, and the moves that bring a chunk there. */
#include "meta/model/file_set.h"

#include "common/base/assert.h"

#include <string.h>

static unsigned width_of(const struct vs_redundancy *red)
{
    return (unsigned)red->k + red->m;
}

void file_tally_init(struct file_tally *t, const struct vs_redundancy *red)
{
    memset(t, 0, sizeof(*t));
    t->is_scheme_fixed = red != NULL && red->kind != VS_RED_NONE;
    if (t->is_scheme_fixed)
        t->red = *red;
}

static void vote_add(struct file_vote votes[], uint32_t node, uint64_t bytes)
{
    struct file_vote *least = votes;
    uint64_t cancelled;

    for (unsigned n = 0; n < FILE_TALLY_NODES; n++) {
        if (votes[n].node == node) {
            votes[n].bytes += bytes;
            return;
        }
        if (votes[n].bytes < least->bytes)
            least = &votes[n];
    }
    cancelled = least->bytes < bytes ? least->bytes : bytes;
    for (unsigned n = 0; n < FILE_TALLY_NODES; n++)
        votes[n].bytes -= cancelled;
    if (least->bytes == 0)
        *least = (struct file_vote){ node, bytes - cancelled };
}

void file_tally_add(struct file_tally *t, const struct place_value *v)
{
    uint64_t bytes;

    if (v->state != PLACE_LIVE)
        return;
    if (!t->is_scheme_fixed && width_of(&v->red) > width_of(&t->red)) {
        file_tally_init(t, NULL);
        t->red = v->red;
    }
    if (!vs_redundancy_same(&v->red, &t->red))
        return;
    bytes = vs_ec_fragment_bytes(v->chunk_bytes, v->red.k);
    t->bytes += bytes;
    for (unsigned i = 0; i < width_of(&v->red); i++)
        vote_add(t->votes[i], v->frag[i].node, bytes);
}

static bool may_keep(const struct file_set *set, const struct placement_map *map,
                     const struct node_set *lost, unsigned i, uint32_t node)
{
    const struct placement_place *p = map != NULL ? placement_find(map, node) : NULL;

    for (unsigned f = 0; f < width_of(&set->red); f++)
        if (set->node[f] == node)
            return false;
    return map == NULL || (p != NULL && !node_set_has(lost, (unsigned)(p - map->places)) &&
                           placement_allows(map, &set->red, set->node, i, node));
}

/* Give the fragments their nodes, those with the most bytes first. `map` may be NULL. */
static void votes_take(const struct file_tally *t, const struct placement_map *map,
                       const struct node_set *lost, struct file_set *ret)
{
    *ret = (struct file_set){ .red = t->red };
    for (;;) {
        const struct file_vote *best = NULL;
        unsigned fragment = 0;

        for (unsigned i = 0; i < width_of(&t->red); i++) {
            for (unsigned n = 0; n < FILE_TALLY_NODES && ret->node[i] == 0; n++) {
                const struct file_vote *v = &t->votes[i][n];

                if (v->node == 0 || (best != NULL && v->bytes <= best->bytes) ||
                    !may_keep(ret, map, lost, i, v->node))
                    continue;
                best = v;
                fragment = i;
            }
        }
        if (best == NULL)
            return;
        ret->node[fragment] = best->node;
    }
}

void file_tally_set(const struct file_tally *t, struct file_set *ret)
{
    votes_take(t, NULL, NULL, ret);
}

void file_set_choose(const struct file_tally *t, const struct placement_map *map,
                     const struct node_set *lost, uint64_t key, struct file_set *ret)
{
    const struct vs_id id = vs_id_make(0, 0, key, VS_ID_CHUNK);

    votes_take(t, map, lost, ret);
    /* The map knows all nodes that were kept, so this cannot fail. */
    VS_ASSERT(placement_refill(map, &id, &ret->red, ret->node) >= 0);
}

static bool may_move(const struct placement_map *map, uint32_t from, uint32_t to)
{
    const struct placement_place *source = placement_find(map, from);

    return source != NULL && source->weight > 0 && source->place != VS_PLACE_BUCKET &&
           placement_has_room(map, to) && placement_find(map, to)->place != VS_PLACE_BUCKET;
}

bool file_set_gathers(const struct file_set *set, const struct placement_map *map,
                      const struct place_value *v, uint32_t nodes[])
{
    const unsigned count = width_of(&v->red);
    uint32_t to[VS_EC_N_MAX] = { 0 };
    unsigned moves = 0;

    if (v->state != PLACE_LIVE || !vs_redundancy_same(&v->red, &set->red))
        return false;
    for (unsigned i = 0; i < count; i++) {
        to[i] = v->frag[i].node;
        if (set->node[i] != to[i] && may_move(map, to[i], set->node[i])) {
            to[i] = set->node[i];
            moves++;
        }
    }
    /* A fragment that stays may be in the way of another one, which then stays, too. */
    for (unsigned i = 0; i < count;) {
        if (to[i] == v->frag[i].node || placement_allows(map, &v->red, to, i, to[i])) {
            i++;
            continue;
        }
        to[i] = v->frag[i].node;
        moves--;
        i = 0;
    }
    if (moves == 0 || placement_is_crowded(map, &v->red, to))
        return false;
    if (nodes != NULL)
        memcpy(nodes, to, count * sizeof(to[0]));
    return true;
}
