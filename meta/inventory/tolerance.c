/* tolerance: lets the disks or machines with the most fragments fail first. That is exact if each
 * node has one disk. Otherwise a fragment may be counted twice, which errs on the safe side. */
#include "meta/inventory/tolerance.h"
#include "common/base/cleanup.h"
#include "meta/inventory/store_domains.h"
#include <limits.h>
#include <string.h>
#include <sys/param.h>

#define LOSSES_WANTED 2u /* of disks, if the scheme of a chunk allows it */

static_assert(TOLERANCE_NAME_BYTES == sizeof(((struct store_set_entry *)0)->name), "names fit");
static_assert(VS_EC_N_MAX <= 64, "fragments are bits of a uint64_t");

/* Disks or machines, and the number of fragments of one chunk on each. */
struct units {
    unsigned count;
    struct unit {
        uint64_t id;
        int fragments;
        unsigned last; /* the fragment that was counted last */
        bool is_bucket;
        bool has_failed; /* in the last call of units_fail() */
    } * at;
};

/* All calls for one fragment must be consecutive. */
static void units_add(struct units *u, const struct disk_set *ids, unsigned fragment,
                      bool is_bucket)
{
    for (unsigned n = 0; n < ids->count; n++) {
        unsigned i = 0;

        while (i < u->count && u->at[i].id != ids->id[n])
            i++;
        if (i == u->count)
            u->at[u->count++] = (struct unit){
                .id = ids->id[n], .fragments = 1, .last = fragment, .is_bucket = is_bucket
            };
        u->at[i].fragments += u->at[i].last != fragment;
        u->at[i].last = fragment;
    }
}

static void units_add_node(struct units *disks, struct units *machines,
                           const struct tolerance_node *n, unsigned fragment)
{
    units_add(disks, &n->disks, fragment, n->is_bucket);
    units_add(machines, &n->machine, fragment, n->is_bucket);
}

/* Return the unit with the most fragments that has not failed, or NULL. */
static struct unit *units_fullest(struct units *u, bool can_buckets_fail)
{
    struct unit *fullest = NULL;

    for (struct unit *unit = u->at; unit < u->at + u->count; unit++) {
        const bool can_fail = !unit->has_failed && (can_buckets_fail || !unit->is_bucket);

        if (can_fail && (fullest == NULL || unit->fragments > fullest->fragments))
            fullest = unit;
    }
    return fullest;
}

/* Return how many units may fail if `spare` fragments may be lost; UINT_MAX if all of them may. */
static unsigned units_fail(struct units *u, int spare, bool can_buckets_fail)
{
    if (spare < 0)
        return 0;
    for (unsigned i = 0; i < u->count; i++)
        u->at[i].has_failed = false;
    for (unsigned failed = 0;; failed++) {
        struct unit *next = units_fullest(u, can_buckets_fail);

        if (next == NULL)
            return UINT_MAX;
        spare -= next->fragments;
        if (spare < 0)
            return failed;
        next->has_failed = true;
    }
}

/* The same, but one unit must remain. */
static unsigned units_tolerate(struct units *u, int spare)
{
    return u->count == 0 ? 0 : MIN(units_fail(u, spare, true), u->count - 1);
}

/* Note in `t` what the loss of physical disks does to a chunk, while the buckets stay. */
static void note_physical_disks(struct tolerance *t, struct units *disks, int spare)
{
    const bool is_stored = disks->count > 0;
    const unsigned losses = is_stored ? units_fail(disks, spare, false) : 0;

    if (losses == 0)
        t->depends_on_one_disk = true;
    if (is_stored && spare > 0 && losses < MIN((unsigned)spare, LOSSES_WANTED))
        t->is_lowered_by_sharing = true;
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
            units_add_node(&disks, &machines, &m->nodes[i], first);
        }
    }
    m->worst.of_disks = disks.count;
    m->worst.of_machines = machines.count;
    m->worst.disks = units_tolerate(&disks, spare);
    m->worst.machines = units_tolerate(&machines, spare);
    note_physical_disks(&m->worst, &disks, spare);
}

static bool nodes_share_disk(const struct tolerance_node *a, const struct tolerance_node *b)
{
    if (a->is_bucket || b->is_bucket)
        return false;
    for (unsigned n = 0; n < a->disks.count; n++)
        if (disk_set_has(&b->disks, a->disks.id[n]))
            return true;
    return false;
}

/* Count the separate disks, and name two nodes that share one. A node that is being drained is
 * named only if no other pair is left. */
static void find_sharing(struct tolerance_map *m, const struct store_set *stores)
{
    bool is_pair_final = false;

    for (unsigned later = 0; later < m->count; later++) {
        bool is_separate = !m->nodes[later].is_bucket;

        for (unsigned earlier = 0; earlier < later; earlier++) {
            const struct tolerance_node *kept = &m->nodes[earlier], *extra = &m->nodes[later];

            if (!nodes_share_disk(kept, extra))
                continue;
            is_separate = false;
            if (is_pair_final || kept->domain == extra->domain)
                continue;
            is_pair_final = !kept->is_draining && !extra->is_draining;
            memcpy(m->worst.sharing[kept->is_draining], stores->entries[kept->entry].name,
                   TOLERANCE_NAME_BYTES);
            memcpy(m->worst.sharing[!kept->is_draining], stores->entries[extra->entry].name,
                   TOLERANCE_NAME_BYTES);
        }
        m->worst.separate_disks += is_separate;
    }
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
    m->worst = (struct tolerance){ .is_known = true };
    placement_clear(&map);
    for (unsigned i = 0; i < stores->count; i++) {
        struct tolerance_node *n = &m->nodes[m->count];
        struct store_health h;

        store_set_health(stores, i, &h);
        if (!store_health_is_readable(&h) || store_set_is_removed(stores, i))
            continue;
        (void)placement_add_on(&map, h.machine, i + 1, store_domain(&stores->entries[i], i),
                               h.place, 1, true); /* It fits, and its number is new. */
        if (h.machine == 0 && h.place == VS_PLACE_BUCKET)
            h.machine = h.device;
        *n = (struct tolerance_node){ .node = stores->entries[i].node,
                                      .domain = store_domain(&stores->entries[i], i),
                                      .disks = store_health_disks(&h),
                                      .machine = { 1, { h.machine } },
                                      .entry = i,
                                      .is_bucket = h.place == VS_PLACE_BUCKET,
                                      .is_draining =
                                          stores->entries[i].takes == STORE_TAKES_NOTHING };
        m->count++;
        if (n->node <= NODES_MAX)
            m->index[n->node] = (uint16_t)m->count;
    }
    memcpy(m->slots, map.slots_known, sizeof(m->slots));
    m->worst.of_nodes = m->count;
    find_sharing(m, stores);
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

    if (!m->has_chunks)
        m->worst.depends_on_one_disk = m->worst.is_lowered_by_sharing = false;
    note_physical_disks(&m->worst, disks, spare);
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
        units_add_node(&disks, &machines, &m->nodes[i - 1], f);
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
        units_add_node(&disks, &machines, &m->nodes[i], i);
    }
    count_chunks(m, set, &disks, &machines, (int)set->key.red.m - (int)missing);
}

bool tolerance_is_lower(const struct tolerance *t, const struct tolerance *other)
{
    if (t->disks < other->disks || t->machines < other->machines)
        return true;
    if (t->depends_on_one_disk && !other->depends_on_one_disk)
        return true;
    return t->is_lowered_by_sharing && !other->is_lowered_by_sharing;
}

void tolerance_limit(struct tolerance *t, const struct tolerance *limit)
{
    t->disks = MIN(t->disks, limit->disks);
    t->machines = MIN(t->machines, limit->machines);
    t->depends_on_one_disk |= limit->depends_on_one_disk;
    t->is_lowered_by_sharing |= limit->is_lowered_by_sharing;
}
