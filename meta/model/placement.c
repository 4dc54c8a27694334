/* placement: chooses the storage nodes for the fragments of a chunk.
 *
 * Happy path: a time is drawn for each node, and the nodes with the earliest times get the
 * fragments, one node per failure domain and, if possible, at most m per machine.
 * Failure modes: with too few domains the chunk gets less redundancy or is refused; two fragments
 * never go to one domain. */
#include "meta/model/placement.h"

#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/base/mix.h"

#include <math.h>
#include <stddef.h>
#include <string.h>

uint64_t placement_domain(const char *name)
{
    uint64_t h = UINT64_C(0xcbf29ce484222325); /* FNV-1a, whose result is then mixed */

    for (; *name != '\0'; name++)
        h = (h ^ (uint8_t)*name) * UINT64_C(0x100000001b3);
    h = vs_mix64(h);
    return h != 0 ? h : 1;
}

void placement_clear(struct placement_map *map)
{
    memset(map, 0, offsetof(struct placement_map, places));
}

static uint64_t key_of(const struct placement_place *p, enum placement_key by)
{
    return by == PLACEMENT_BY_NODE ? p->node : by == PLACEMENT_BY_DOMAIN ? p->named : p->machine_id;
}

static unsigned bucket_of(uint64_t key)
{
    return (unsigned)(vs_mix64(key) % PLACEMENT_BUCKETS);
}

/* Return the link to the first place with this key, or 0. */
static unsigned index_find(const struct placement_map *map, enum placement_key by, uint64_t key)
{
    unsigned link = map->bucket[by][bucket_of(key)];

    while (link != 0 && key_of(&map->places[link - 1], by) != key)
        link = map->places[link - 1].next[by];
    return link;
}

/* Return the first place with the same key as the new place `p`, which may be `p` itself. */
static struct placement_place *index_add(struct placement_map *map, enum placement_key by,
                                         struct placement_place *p)
{
    uint16_t *bucket = &map->bucket[by][bucket_of(key_of(p, by))];
    unsigned link = index_find(map, by, key_of(p, by));

    if (link != 0)
        return &map->places[link - 1];
    p->next[by] = *bucket;
    *bucket = (uint16_t)(p - map->places + 1);
    return p;
}

/* Number the machine of a new node, and count the slots that it adds. `domain` is the first place
 * of its domain. */
static void machine_add(struct placement_map *map, struct placement_place *p,
                        struct placement_place *domain)
{
    bool is_known_slot = !domain->has_known_slot;
    bool is_usable_slot = !domain->has_usable_slot && p->weight > 0;
    struct placement_place *machine;

    map->unknown += p->machine_id == 0 && p->place != VS_PLACE_BUCKET;
    if (p->machine_id == 0)
        return;
    machine = index_add(map, PLACEMENT_BY_MACHINE, p);
    p->machine = machine == p ? (uint16_t)++map->machines : machine->machine;
    for (unsigned m = 1; m <= VS_EC_M_MAX; m++) {
        map->slots_known[m] += is_known_slot && machine->machine_known < m;
        map->slots_usable[m] += is_usable_slot && machine->machine_usable < m;
    }
    machine->machine_known += is_known_slot;
    machine->machine_usable += is_usable_slot;
    domain->has_known_slot = true;
    domain->has_usable_slot = domain->has_usable_slot || is_usable_slot;
}

int placement_add(struct placement_map *map, uint32_t node, uint64_t domain, enum vs_place place,
                  uint64_t weight, bool usable)
{
    return placement_add_on(map, 0, node, domain, place, weight, usable);
}

int placement_add_on(struct placement_map *map, uint64_t machine, uint32_t node, uint64_t domain,
                     enum vs_place place, uint64_t weight, bool usable)
{
    struct placement_place *p = &map->places[map->count], *first;

    if (map->count == PLACEMENT_NODES_MAX || node == 0 || domain == 0 ||
        index_find(map, PLACEMENT_BY_NODE, node) != 0)
        return -EINVAL;
    *p = (struct placement_place){ .node = node,
                                   .machine_id = machine,
                                   .domain = (uint16_t)map->domains_known,
                                   .place = (uint8_t)place,
                                   .weight = usable ? (double)weight : 0,
                                   .named = domain };
    (void)index_add(map, PLACEMENT_BY_NODE, p);
    first = index_add(map, PLACEMENT_BY_DOMAIN, p);
    p->domain = first->domain;
    map->domains_known += first == p;
    map->domains_usable += p->weight > 0 && !first->is_served;
    first->is_served = first->is_served || p->weight > 0;
    machine_add(map, p, first);
    map->count++;
    return 0;
}

void placement_limit_roomy(const struct placement_map *map, enum vs_place place, double weight_min,
                           struct placement_map *ret)
{
    placement_clear(ret);
    ret->weight_min = map->weight_min;
    for (unsigned i = 0; i < map->count; i++) {
        const struct placement_place *p = &map->places[i];

        VS_ASSERT(placement_add_on(ret, p->machine_id, p->node, p->named, (enum vs_place)p->place,
                                   (uint64_t)p->weight,
                                   (place == VS_PLACE_ANY || p->place == place) &&
                                       p->weight >= weight_min) == 0);
    }
}

void placement_limit(const struct placement_map *map, enum vs_place place,
                     struct placement_map *ret)
{
    placement_limit_roomy(map, place, 0, ret);
}

struct vs_redundancy placement_form(const struct vs_redundancy *asked, unsigned usable,
                                    unsigned known)
{
    if (usable >= (unsigned)asked->k + asked->m)
        return *asked;
    /* A chunk that should have more copies is stored as a single copy only if there has only ever
     * been one domain. */
    if (usable == 0 || (usable == 1 && known > 1))
        return (struct vs_redundancy){ VS_RED_NONE, 0, 0 };
    if (asked->kind == VS_RED_RS && usable >= 5)
        return (struct vs_redundancy){ VS_RED_RS, 3, 2 };
    if (asked->kind == VS_RED_RS && usable == 4)
        return (struct vs_redundancy){ VS_RED_RS, 2, 2 };
    return (struct vs_redundancy){ VS_RED_REPLICATE, 1, (uint8_t)(usable - 1) };
}

struct vs_redundancy placement_narrow(const struct vs_redundancy *asked, unsigned usable,
                                      unsigned known, const unsigned slots[])
{
    const unsigned m = asked->m, width = asked->k + m, width_min = m + (m == 2 ? 4 : 2);

    if (usable >= width)
        return *asked;
    if (asked->kind != VS_RED_RS)
        return (struct vs_redundancy){ VS_RED_NONE, 0, 0 };
    if (slots[m] >= m + 2 && slots[m] < usable && slots[m] + (known - usable) >= width)
        usable = slots[m];
    if (usable < width_min)
        return (struct vs_redundancy){ VS_RED_NONE, 0, 0 };
    return (struct vs_redundancy){ VS_RED_RS, (uint8_t)(usable - m), (uint8_t)m };
}

bool placement_spreads(const unsigned slots[], const struct vs_redundancy *red)
{
    return red->m <= VS_EC_M_MAX && slots[red->m] >= (unsigned)red->k + red->m;
}

bool placement_is_narrow(const struct placement_map *map, const unsigned slots[])
{
    return map->machines + (map->unknown > 0) >= PLACEMENT_MACHINES_SAFE &&
           !placement_spreads(slots, &(struct vs_redundancy){ VS_RED_RS, 3, 2 });
}

unsigned placement_width(const struct placement_map *map)
{
    return map->domains_usable > PLACEMENT_NARROW_WIDTH &&
                   placement_is_narrow(map, map->slots_usable)
               ? PLACEMENT_NARROW_WIDTH
               : map->domains_usable;
}

const struct placement_place *placement_find(const struct placement_map *map, uint32_t node)
{
    unsigned link = index_find(map, PLACEMENT_BY_NODE, node);

    return link != 0 ? &map->places[link - 1] : NULL;
}

bool placement_has_room(const struct placement_map *map, uint32_t node)
{
    const struct placement_place *p = placement_find(map, node);

    return p != NULL && p->weight > 0 && p->weight >= map->weight_min;
}

/* Hash an id. The ids of one owner differ only in a few low bits, so they are mixed well. */
static uint64_t id_hash(const struct vs_id *id)
{
    uint64_t half[2] = { 0, 0 };

    for (unsigned i = 0; i < VS_ID_BYTES; i++)
        half[i / 8] = half[i / 8] << 8 | id->b[i];
    return vs_mix64(vs_mix64(half[0] + UINT64_C(0x9e3779b97f4a7c15)) ^ half[1]);
}

/* Draw a time for the node from an exponential distribution of rate `weight`. So the probability
 * that a node is the earliest one is its share of all weights. */
static double draw(uint64_t hash, uint32_t node, double weight)
{
    uint64_t h = vs_mix64(hash + node * UINT64_C(0x9e3779b97f4a7c15));
    double u = ((double)(h >> 11) + 0.5) / (double)(UINT64_C(1) << 53); /* uniform in (0, 1) */

    return -log(u) / weight;
}

struct race {
    const struct placement_map *map;
    /* drawn time of each node; INFINITY if it takes no new data */
    double when[PLACEMENT_NODES_MAX];
    bool taken[PLACEMENT_NODES_MAX]; /* domains that have a fragment already */
    /* fragments that a machine should get at most; 0 if there are too few machines for that */
    unsigned cap;
    uint8_t held[PLACEMENT_NODES_MAX + 1]; /* fragments on each machine */
};

static void race_init(struct race *r, const struct placement_map *map, const struct vs_id *id,
                      const struct vs_redundancy *red)
{
    uint64_t hash = id_hash(id);
    double largest = 0; /* weight of a disk */

    r->map = map;
    r->cap = placement_spreads(map->slots_known, red) ? red->m : 0;
    memset(r->taken, 0, map->domains_known * sizeof(r->taken[0]));
    memset(r->held, 0, (map->machines + 1) * sizeof(r->held[0]));
    for (unsigned i = 0; i < map->count; i++)
        if (map->places[i].place != VS_PLACE_BUCKET)
            largest = fmax(largest, map->places[i].weight);
    for (unsigned i = 0; i < map->count; i++) {
        const struct placement_place *p = &map->places[i];
        bool is_limited = p->place == VS_PLACE_BUCKET && largest > 0;
        double weight = is_limited ? fmin(p->weight, largest) : p->weight;

        r->when[i] = weight > 0 ? draw(hash, p->node, weight) : INFINITY;
    }
}

static void race_take(struct race *r, const struct placement_place *p)
{
    r->taken[p->domain] = true;
    r->held[p->machine] += p->machine != 0;
}

/* Return the earliest node whose domain has no fragment yet, and mark it. With `within_cap` its
 * machine must have fewer than r->cap. 0: there is none. */
static uint32_t race_pick(struct race *r, bool within_cap)
{
    const struct placement_place *best = NULL;
    double when = INFINITY;

    for (unsigned i = 0; i < r->map->count; i++) {
        const struct placement_place *p = &r->map->places[i];

        if (r->taken[p->domain] || r->when[i] >= when ||
            (within_cap && (r->held[p->machine] >= r->cap || p->weight < r->map->weight_min)))
            continue;
        best = p;
        when = r->when[i];
    }
    if (best == NULL)
        return 0;
    race_take(r, best);
    return best->node;
}

/* A fragment on a crowded machine is better than none. */
static uint32_t race_next(struct race *r)
{
    uint32_t node = r->cap > 0 ? race_pick(r, true) : 0;

    return node != 0 ? node : race_pick(r, false);
}

int placement_refill(const struct placement_map *map, const struct vs_id *id,
                     const struct vs_redundancy *red, uint32_t nodes[])
{
    unsigned count = (unsigned)red->k + red->m;
    struct race race;
    int missing = 0;

    if (count > VS_EC_N_MAX)
        return -EINVAL;
    race_init(&race, map, id, red);
    for (unsigned i = 0; i < count; i++) {
        const struct placement_place *p = placement_find(map, nodes[i]);

        if (nodes[i] != 0 && p == NULL)
            return -EINVAL;
        if (p != NULL)
            race_take(&race, p);
    }
    for (unsigned i = 0; i < count; i++) {
        if (nodes[i] == 0)
            nodes[i] = race_next(&race);
        missing += nodes[i] == 0;
    }
    return missing;
}

bool placement_allows(const struct placement_map *map, const struct vs_redundancy *red,
                      const uint32_t nodes[], unsigned i, uint32_t node)
{
    const struct placement_place *p = placement_find(map, node);
    unsigned held = 0;

    if (p == NULL)
        return false;
    for (unsigned f = 0; f < (unsigned)red->k + red->m; f++) {
        const struct placement_place *other = f != i ? placement_find(map, nodes[f]) : NULL;

        if (other != NULL && other->domain == p->domain)
            return false;
        held += other != NULL && p->machine != 0 && other->machine == p->machine;
    }
    return held < red->m || !placement_spreads(map->slots_usable, red);
}

void placement_prefer(const struct placement_map *map, const struct vs_redundancy *red,
                      const uint32_t wish[], unsigned count, bool is_any, uint32_t nodes[])
{
    for (unsigned i = 0; i < (unsigned)red->k + red->m; i++)
        for (unsigned w = 0; w < count && nodes[i] == 0; w++)
            if ((is_any || w == i) && placement_has_room(map, wish[w]) &&
                placement_allows(map, red, nodes, i, wish[w]))
                nodes[i] = wish[w];
}

/* ---- machines ---- */

static unsigned machine_of(const struct placement_map *map, uint32_t node)
{
    const struct placement_place *p = placement_find(map, node);

    return p != NULL ? p->machine : 0;
}

/* Count the fragments on a machine. The result is 0 if there are too few machines for a limit. */
static unsigned held_by(const struct placement_map *map, const struct vs_redundancy *red,
                        const uint32_t nodes[], unsigned machine)
{
    unsigned held = 0;

    if (machine == 0 || !placement_spreads(map->slots_known, red))
        return 0;
    for (unsigned i = 0; i < (unsigned)red->k + red->m; i++)
        held += machine_of(map, nodes[i]) == machine;
    return held;
}

bool placement_is_crowded(const struct placement_map *map, const struct vs_redundancy *red,
                          const uint32_t nodes[])
{
    for (unsigned i = 0; i < red->k; i++) /* One of any m+1 fragments is among these. */
        if (held_by(map, red, nodes, machine_of(map, nodes[i])) > red->m)
            return true;
    return false;
}

uint32_t placement_spread(const struct placement_map *map, const struct vs_id *id,
                          const struct vs_redundancy *red, const uint32_t nodes[], unsigned i)
{
    struct race race;

    if (held_by(map, red, nodes, machine_of(map, nodes[i])) <= red->m)
        return 0;
    race_init(&race, map, id, red);
    for (unsigned f = 0; f < (unsigned)red->k + red->m; f++) {
        const struct placement_place *p = placement_find(map, nodes[f]);

        if (f != i && p != NULL)
            race_take(&race, p);
    }
    return race_pick(&race, true);
}

bool placement_machine_takes(const struct placement_map *map, const struct vs_redundancy *red,
                             const uint32_t nodes[], unsigned i, uint32_t to)
{
    unsigned machine = machine_of(map, to), held = held_by(map, red, nodes, machine);

    return held == 0 || held < red->m || machine == machine_of(map, nodes[i]);
}
