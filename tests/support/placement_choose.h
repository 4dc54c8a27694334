/* placement_choose: the scheme and the nodes of a new chunk in one call, for tests and simulations.
 */
#ifndef VS_TESTS_SUPPORT_PLACEMENT_CHOOSE_H
#define VS_TESTS_SUPPORT_PLACEMENT_CHOOSE_H

#include "common/base/assert.h"
#include "meta/model/placement.h"
#include <errno.h>

enum placement_verdict {
    /* There are too few domains for any redundancy: the chunk must not be stored. */
    PLACEMENT_REFUSED,
    PLACEMENT_AS_ASKED, /* The chunk gets the requested redundancy. */
    /* The chunk gets less redundancy than requested, as much as the domains allow. Tell the
     * user. */
    PLACEMENT_DOWNGRADED,
};

struct placement {
    enum placement_verdict verdict;
    struct vs_redundancy asked;
    struct vs_redundancy red; /* VS_RED_NONE when the chunk is refused */
    unsigned domains_usable, domains_known;
    bool is_crowded;            /* see placement_is_crowded() */
    unsigned count;             /* red.k + red.m; 0 when the chunk is refused */
    uint32_t node[VS_EC_N_MAX]; /* node of each fragment */
};

/* -EINVAL: `asked` is no valid redundancy. */
static inline int placement_choose(const struct placement_map *map, const struct vs_id *id,
                                   const struct vs_redundancy *asked, struct placement *ret)
{
    if (vs_redundancy_check(asked) < 0)
        return -EINVAL;
    *ret = (struct placement){
        .asked = *asked,
        .red = placement_form(asked, map->domains_usable, map->domains_known),
        .domains_usable = map->domains_usable,
        .domains_known = map->domains_known,
    };
    if (ret->red.kind == VS_RED_NONE)
        return 0; /* The verdict is PLACEMENT_REFUSED. */
    ret->verdict = ret->red.kind == asked->kind && ret->red.k == asked->k && ret->red.m == asked->m
                       ? PLACEMENT_AS_ASKED
                       : PLACEMENT_DOWNGRADED;
    ret->count = (unsigned)ret->red.k + ret->red.m;
    VS_ASSERT(placement_refill(map, id, &ret->red, ret->node) == 0);
    ret->is_crowded = placement_is_crowded(map, &ret->red, ret->node);
    return 0;
}

#endif
