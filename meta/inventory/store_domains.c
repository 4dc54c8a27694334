/* store_domains: counts the failure domains of the stores. */
#include "meta/inventory/store_domains.h"
#include "common/base/assert.h"
#include "meta/model/placement.h"
#include <string.h>

static const struct vs_redundancy widest = { VS_RED_RS, 3, 2 };

/* Count the domains of the stores in one place. A store whose place is not known yet may be in
 * it. */
static void count(struct store_set *set, enum vs_place place, struct placement_map *ret)
{
    placement_clear(ret);
    for (unsigned i = 0; i < set->count; i++) {
        const struct store_set_entry *e = &set->entries[i];
        struct store_health h;

        store_set_health(set, i, &h);
        if (store_set_counts(set, i, h.place) &&
            (place == VS_PLACE_ANY || h.place == VS_PLACE_ANY || h.place == place))
            VS_ASSERT(placement_add_on(ret, h.machine, i + 1, store_domain(e, i), h.place, 1,
                                       h.state == STORE_UP &&
                                           atomic_load(&e->takes) != STORE_TAKES_NOTHING) == 0);
    }
}

/* Count the domains with a store that is not known to be almost full. */
static unsigned count_roomy(struct store_set *set, struct placement_map *map)
{
    placement_clear(map);
    for (unsigned i = 0; i < set->count; i++) {
        struct store_health h;

        store_set_health(set, i, &h);
        if (store_set_counts(set, i, h.place) &&
            (h.state != STORE_UP || h.total_bytes == 0 || h.free_bytes >= PLACEMENT_ROOM_BYTES))
            VS_ASSERT(placement_add(map, i + 1, store_domain(&set->entries[i], i), h.place, 1,
                                    true) == 0);
    }
    return map->domains_known;
}

struct store_domains store_domains(struct store_set *set)
{
    struct store_domains ret = { .usable = 0 };
    struct placement_map map;
    struct vs_redundancy red;
    const unsigned roomy = count_roomy(set, &map);

    for (unsigned place = VS_PLACE_ANY; place < VS_PLACES; place++) {
        count(set, (enum vs_place)place, &map);
        ret.known.of[place] = map.domains_known;
        if (place != VS_PLACE_ANY)
            continue;
        ret.known.full = map.domains_known > roomy ? map.domains_known - roomy : 0;
        ret.usable = map.domains_usable;
        memcpy(ret.slots, map.slots_usable, sizeof(ret.slots));
        ret.width = placement_width(&map);
        ret.known.is_narrow = placement_is_narrow(&map, map.slots_known);
        ret.known.may_be_narrow = map.machines > 0 &&
                                  map.machines + map.unknown >= PLACEMENT_MACHINES_SAFE &&
                                  !placement_spreads(map.slots_known, &widest);
        red = placement_form(&widest, ret.width, map.domains_known);
        ret.spreads = red.kind != VS_RED_NONE && placement_spreads(map.slots_usable, &red);
    }
    return ret;
}

struct vs_redundancy store_domains_form(const struct store_domains *d)
{
    return placement_form(&widest, d->width, d->known.of[VS_PLACE_ANY]);
}

struct vs_redundancy store_domains_fit(const struct store_domains *d,
                                       const struct vs_redundancy *configured)
{
    const unsigned known = d->known.of[VS_PLACE_ANY];
    const unsigned roomy = d->usable > d->known.full ? d->usable - d->known.full : 0;
    struct vs_redundancy red = placement_narrow(configured, roomy, known, d->slots);

    if (red.kind != VS_RED_NONE)
        return red;
    red = placement_narrow(configured, d->usable, known, d->slots);
    if (red.kind == VS_RED_NONE || roomy > red.m)
        red = store_domains_form(d);
    return d->known.full > 0 && roomy > red.m ? placement_form(&red, roomy, d->usable) : red;
}

bool store_domains_spread(const struct store_domains *d, const struct vs_redundancy *red)
{
    return placement_spreads(d->slots, red);
}
