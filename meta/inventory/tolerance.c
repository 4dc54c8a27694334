/* tolerance: lets the disks or machines with the most fragments fail first. That is exact if each
 * node has one disk. Otherwise a fragment may be counted twice, which errs on the safe side. */
#include "meta/inventory/tolerance.h"
#include "common/base/cleanup.h"
#include "meta/inventory/store_domains.h"
#include <string.h>

_Static_assert(VS_EC_N_MAX <= 64, "fragments are bits of a uint64_t");

/* Disks or machines, and the number of fragments of one chunk on each. */
struct units {
    unsigned count;
    struct unit {
        uint64_t id;
        int fragments;
        unsigned last; /* the fragment that was counted last */
    } * at;
};

/* All calls for one fragment must be consecutive. */
static void units_add(struct units *u, const struct disk_set *ids, unsigned fragment)
{
    for (unsigned n = 0; n < ids->count; n++) {
        unsigned i = 0;

        while (i < u->count && u->at[i].id != ids->id[n])
            i++;
        if (i == u->count)
            u->at[u->count++] = (struct unit){ ids->id[n], 1, fragment };
        u->at[i].fragments += u->at[i].last != fragment;
        u->at[i].last = fragment;
    }
}

/* Return how many units may fail if `spare` fragments may be lost. This clears their fragments. */
static unsigned units_tolerate(struct units *u, int spare)
{
    unsigned failed = 0;

    for (; failed + 1 < u->count; failed++) {
        unsigned most = 0;

        for (unsigned i = 1; i < u->count; i++)
            if (u->at[i].fragments > u->at[most].fragments)
                most = i;
        spare -= u->at[most].fragments;
        if (spare < 0)
            break;
        u->at[most].fragments = 0;
    }
    return failed;
}

/* A failure domain gets at most one fragment of a new chunk, so each stands for one. */
static void assume_new_chunk(struct tolerance_map *m, int spare)
{
    VS_AUTO_FREE struct unit *room =
        calloc((size_t)(m->count + 1) * (DISK_SET_MAX + 1), sizeof(*room));
    struct units disks = { 0, room }, machines = { 0, room };
    struct node_set counted = { 0 };

    if (room == NULL) {
        m->worst.is_known = false;
        return;
    }
    disks.at += m->count;
    for (unsigned first = 0; first < m->count; first++) {
        for (unsigned i = first; i < m->count; i++) {
            if (m->nodes[i].domain != m->nodes[first].domain || node_set_has(&counted, i))
                continue;
            node_set_add(&counted, i);
            units_add(&disks, &m->nodes[i].disks, first);
            units_add(&machines, &m->nodes[i].machine, first);
        }
    }
    m->worst.of_disks = disks.count;
    m->worst.of_machines = machines.count;
    m->worst.disks = units_tolerate(&disks, spare);
    m->worst.machines = units_tolerate(&machines, spare);
}

/* A node of an older version has the disks of a newer one on the same file system. */
static struct disk_set disks_of(struct store_set *stores, const struct store_health *h)
{
    for (unsigned i = 0; h->disks.count == 0 && i < stores->count; i++) {
        struct store_health other;

        store_set_health(stores, i, &other);
        if (other.device == h->device && other.disks.count > 0)
            return other.disks;
    }
    return store_health_disks(h);
}

/* Return the cheapest default scheme that has at most m fragments on each machine. */
static struct vs_redundancy scheme_for(const struct placement_map *map)
{
    const struct vs_redundancy widest = { VS_RED_RS, 3, 2 };

    if (map->slots_known[1] < 2)
        return (struct vs_redundancy){ VS_RED_NONE, 0, 0 };
    return placement_form(&widest, map->slots_known[2], map->slots_known[2]);
}

void tolerance_map_init(struct tolerance_map *m, struct store_set *stores)
{
    const struct store_domains domains = store_domains(stores);
    struct placement_map map;

    m->count = 0;
    m->has_chunks = false;
    memset(m->index, 0, sizeof(m->index));
    m->worst = (struct tolerance){ .is_known = true, .has_machines = true };
    placement_clear(&map);
    for (unsigned i = 0; i < stores->count; i++) {
        struct tolerance_node *n = &m->nodes[m->count];
        struct store_health h;

        store_set_health(stores, i, &h);
        if (h.state == STORE_DOWN || store_set_is_removed(stores, i))
            continue;
        (void)placement_add_on(&map, h.machine, i + 1, store_domain(&stores->entries[i], i),
                               h.place, 1, true); /* It fits, and its number is new. */
        if (h.machine == 0 && h.place == VS_PLACE_BUCKET)
            h.machine = h.device;
        *n = (struct tolerance_node){ .node = stores->entries[i].node,
                                      .domain = store_domain(&stores->entries[i], i),
                                      .disks = disks_of(stores, &h),
                                      .machine = { 1, { h.machine } } };
        m->worst.has_machines = m->worst.has_machines && h.machine != 0;
        m->count++;
        if (n->node <= NODES_MAX)
            m->index[n->node] = (uint16_t)m->count;
    }
    memcpy(m->slots, map.slots_known, sizeof(m->slots));
    assume_new_chunk(m, store_domains_form(&domains).m);
    if (domains.spreads && m->worst.machines == 0)
        m->worst.machines = 1;
    m->worst.scheme = scheme_for(&map);
    m->of_new = m->worst;
}

/* Count what chunks need in order to survive the loss of a machine. */
static void count_remedy(struct tolerance_map *m, const struct chunk_set *set)
{
    const struct vs_redundancy *to = &m->worst.scheme;
    uint64_t then;

    if (set->key.red.kind == VS_RED_NONE || to->kind == VS_RED_NONE)
        return;
    if (placement_spreads(m->slots, &set->key.red)) {
        m->worst.to_spread += set->chunks;
        return;
    }
    then = (set->bytes + to->k - 1) / to->k * ((unsigned)to->k + to->m);
    m->worst.to_recode += set->chunks;
    m->worst.extra_bytes += then > set->stored_bytes ? then - set->stored_bytes : 0;
}

/* Count chunks that have their fragments on these units, and may lose `spare` of them. */
static void count_chunks(struct tolerance_map *m, const struct chunk_set *set, struct units *disks,
                         struct units *machines, int spare)
{
    const unsigned disk_losses = units_tolerate(disks, spare);
    const unsigned machine_losses = units_tolerate(machines, spare);

    if (!m->has_chunks || disk_losses < m->worst.disks)
        m->worst.disks = disk_losses;
    if (!m->has_chunks || machine_losses < m->worst.machines)
        m->worst.machines = machine_losses;
    if (machine_losses == 0)
        count_remedy(m, set);
    m->has_chunks = true;
}

void tolerance_map_add_set(struct tolerance_map *m, const struct chunk_set *set, uint64_t present)
{
    struct unit disk_room[VS_EC_N_MAX * DISK_SET_MAX], machine_room[VS_EC_N_MAX];
    struct units disks = { 0, disk_room }, machines = { 0, machine_room };
    int spare = -(int)set->key.red.k;

    for (unsigned f = 0; f < set->key.node_count; f++) {
        const unsigned i = m->index[set->key.node[f]];

        if (i == 0 || (present >> f & 1) == 0)
            continue;
        units_add(&disks, &m->nodes[i - 1].disks, f);
        units_add(&machines, &m->nodes[i - 1].machine, f);
        spare++;
    }
    count_chunks(m, set, &disks, &machines, spare);
}

void tolerance_map_add(struct tolerance_map *m, const struct place_value *v, uint64_t present)
{
    struct chunk_set one = chunk_set_of(v->state == PLACE_LIVE ? v : NULL);

    for (unsigned f = 0; f < one.key.node_count; f++) /* in the order of `present` */
        one.key.node[f] = v->frag[f].node <= NODES_MAX ? (uint16_t)v->frag[f].node : 0;
    tolerance_map_add_set(m, &one, present);
}

void tolerance_map_add_anywhere(struct tolerance_map *m, const struct chunk_set *set,
                                const bool is_candidate[NODES_MAX + 1], unsigned missing)
{
    VS_AUTO_FREE struct unit *room =
        calloc((size_t)(m->count + 1) * (DISK_SET_MAX + 1), sizeof(*room));
    struct units disks = { 0, room }, machines = { 0, room };

    for (unsigned i = 0; room != NULL && i < m->count; i++) { /* Without memory the result is 0. */
        if (m->nodes[i].node > NODES_MAX || !is_candidate[m->nodes[i].node])
            continue;
        disks.at = room + m->count;
        units_add(&disks, &m->nodes[i].disks, i);
        units_add(&machines, &m->nodes[i].machine, i);
    }
    count_chunks(m, set, &disks, &machines, (int)set->key.red.m - (int)missing);
}
