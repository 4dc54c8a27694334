/* sim_repair: one schedule of repairs (tests/sim/sim_repair.h): its events, its end, and what must
 * hold then. */
#include "tests/sim/sim_repair.h"
#include "tests/support/placement_choose.h"
#include <stdlib.h>
#include <string.h>

#define USE_US (5 * WORLD_S)

static void *repair_new(void)
{
    return calloc(1, sizeof(struct repair_sim));
}

static void repair_setup(void *sys, struct sim_world *w)
{
    struct repair_sim *s = sys;
    struct world_rates *rates = world_rates(w);

    memset(s, 0, sizeof(*s));
    s->w = w;
    rates->cut = rates->wipe = rates->clock = 0;
    rates->events = 500u << world_below(w, 3);
    s->fault_us = WORLD_S << world_below(w, 6);
    for (unsigned i = 0; i < REPAIR_HEALERS; i++)
        world_proc_add(w, i == 0 ? "leader" : "former leader", WORLD_MAY_CRASH | WORLD_MAY_PAUSE);
    world_proc_add(w, "stores", 0);
    for (uint64_t more = REPAIR_STORES_MIN + world_below(w, 4); more > 0; more--)
        repair_store_add(s);
    for (unsigned i = 0; i < REPAIR_HEALERS; i++)
        repair_restart(s, i);
    world_timer(w, REPAIR_OUTSIDE, 0, REPAIR_USE, 0);
    world_timer(w, REPAIR_OUTSIDE, s->fault_us, REPAIR_FAULT, 0);
}

static void repair_timer(void *sys, unsigned proc, uint32_t kind, uint64_t data)
{
    struct repair_sim *s = sys;

    switch ((enum repair_timer)kind) {
    case REPAIR_ARRIVE:
        repair_arrive(s, (unsigned)data);
        break;
    case REPAIR_ANSWER:
        if (proc < REPAIR_HEALERS)
            repair_answered(s, proc, (uint32_t)(data >> 1), (data & 1) != 0);
        else
            repair_use_answered(s, (unsigned)(data >> 1), (data & 1) != 0);
        break;
    case REPAIR_NEXT:
        repair_next(s, proc, (uint32_t)data);
        break;
    case REPAIR_USE:
        if (world_healed(s->w))
            break;
        repair_use(s);
        world_timer(s->w, REPAIR_OUTSIDE, world_below(s->w, 2 * USE_US), REPAIR_USE, 0);
        break;
    case REPAIR_FAULT:
        if (world_healed(s->w))
            break;
        repair_fault(s);
        world_timer(s->w, REPAIR_OUTSIDE, 1 + world_below(s->w, 2 * s->fault_us), REPAIR_FAULT, 0);
        break;
    }
}

static void repair_crash(void *sys, unsigned proc, bool wiped)
{
    struct repair_sim *s = sys;

    (void)wiped;
    s->healer[proc].step = REPAIR_IDLE;
}

static void repair_restarted(void *sys, unsigned proc)
{
    repair_restart(sys, proc);
}

static void repair_heal(void *sys)
{
    repair_stores_heal(sys);
}

/* Say whether nothing is in flight, and both healers find nothing more to do. */
static bool is_quiet(const struct repair_sim *s)
{
    for (unsigned i = 0; i < REPAIR_REQUESTS_MAX; i++)
        if (s->request[i].kind != 0)
            return false;
    for (unsigned i = 0; i < s->chunks; i++)
        if (s->chunk[i].is_uploading)
            return false;
    for (unsigned i = 0; i < REPAIR_HEALERS; i++)
        if (s->healer[i].idle <= s->chunks || s->healer[i].to_audit != 0)
            return false;
    return true;
}

static bool repair_done(void *sys)
{
    struct repair_sim *s = sys;

    if (!world_healed(s->w) || !is_quiet(s))
        return false;
    if (s->is_last_audit)
        return true;
    s->is_last_audit = true;
    for (unsigned i = 0; i < REPAIR_HEALERS; i++) {
        s->healer[i].to_audit = (1u << s->stores) - 1;
        s->healer[i].idle = 0;
    }
    return false;
}

/* Say whether a store where the chunk belongs could take fragment i. */
static bool could_move(const struct repair_sim *s, const struct repair_chunk *c, unsigned i)
{
    for (unsigned n = 0; n < s->stores; n++) {
        const struct repair_store *to = &s->store[n];
        bool takes = to->place == c->want.place && !to->is_dead && !to->is_leaving;

        for (unsigned j = 0; takes && j < repair_count(&c->value.red); j++)
            takes = j == i ||
                    s->store[repair_store_find(s, c->value.frag[j].node)].domain != to->domain;
        if (takes)
            return true;
    }
    return false;
}

static const struct repair_store *store_of(const struct repair_sim *s, const struct repair_chunk *c,
                                           unsigned i)
{
    return &s->store[repair_store_find(s, c->value.frag[i].node)];
}

static unsigned held_by(const struct repair_sim *s, const struct repair_chunk *c, uint64_t machine)
{
    unsigned held = 0;

    for (unsigned i = 0; i < repair_count(&c->value.red); i++)
        held += store_of(s, c, i)->machine == machine;
    return held;
}

/* Count how many fragments surely fit if a machine gets at most m: each domain's first store. */
static unsigned machine_slots(const struct repair_sim *s, unsigned m)
{
    unsigned held[REPAIR_STORES_MAX + 1] = { 0 }, slots = 0;

    for (unsigned i = 0; i < s->stores; i++) {
        bool is_first = !s->store[i].is_dead;

        for (unsigned j = 0; j < i; j++)
            is_first =
                is_first && (s->store[j].is_dead || s->store[j].domain != s->store[i].domain);
        slots += is_first && held[s->store[i].machine]++ < m;
    }
    return slots;
}

/* A machine has more than m fragments only if none of them can move to one that has fewer. */
static void check_machines(struct repair_sim *s, unsigned chunk)
{
    const struct repair_chunk *c = &s->chunk[chunk];
    unsigned count = repair_count(&c->value.red), m = c->value.red.m;

    if (machine_slots(s, m) < count || !vs_redundancy_same(&c->value.red, &c->want.red))
        return;
    for (const struct repair_store *to = s->store; to < s->store + s->stores; to++) {
        bool takes = !to->is_dead && !to->is_leaving && held_by(s, c, to->machine) < m &&
                     (c->want.place == VS_PLACE_ANY || c->want.place == to->place);

        for (unsigned i = 0; i < count; i++)
            takes = takes && store_of(s, c, i)->domain != to->domain;
        for (unsigned i = 0; takes && i < count; i++)
            if (held_by(s, c, store_of(s, c, i)->machine) > m)
                world_violation(s->w, "chunk %u does not survive the loss of machine %u", chunk,
                                (unsigned)store_of(s, c, i)->machine);
    }
}

/* Say whether the chunk keeps its form because the wanted one would crowd a machine. */
static bool would_crowd(const struct repair_sim *s, const struct repair_chunk *c)
{
    struct placement_map map, there;
    struct placement p;

    repair_map(s, &map);
    placement_limit(&map, (enum vs_place)c->want.place, &there);
    return placement_choose(&there, &c->id, &c->want.red, &p) == 0 && p.is_crowded;
}

static void check_form(struct repair_sim *s, unsigned chunk)
{
    const struct repair_chunk *c = &s->chunk[chunk];
    enum vs_place place = (enum vs_place)c->want.place;
    bool is_as_wanted = vs_redundancy_same(&c->value.red, &c->want.red);

    if (!is_as_wanted && repair_domains(s, place, NULL) >= repair_count(&c->want.red) &&
        !would_crowd(s, c))
        world_violation(s->w, "chunk %u does not have the form that it should", chunk);
    for (unsigned i = 0; is_as_wanted && i < repair_count(&c->value.red); i++)
        if (place != VS_PLACE_ANY &&
            s->store[repair_store_find(s, c->value.frag[i].node)].place != place &&
            could_move(s, c, i))
            world_violation(s->w, "chunk %u has a fragment that belongs into a %s", chunk,
                            vs_place_name(place));
}

static void check_chunk(struct repair_sim *s, unsigned chunk)
{
    struct repair_chunk *c = &s->chunk[chunk];
    unsigned count = repair_count(&c->value.red);

    check_form(s, chunk);
    check_machines(s, chunk);
    if (repair_good(s, chunk, &c->value, true) != count)
        world_violation(s->w, "chunk %u has %u of %u fragments in the end", chunk,
                        repair_good(s, chunk, &c->value, true), count);
    for (unsigned i = 0; i < count; i++) {
        const struct repair_store *a = &s->store[repair_store_find(s, c->value.frag[i].node)];

        if (a->is_leaving)
            world_violation(s->w, "chunk %u is still on a store that is being emptied", chunk);
        for (unsigned j = 0; j < i; j++)
            if (s->store[repair_store_find(s, c->value.frag[j].node)].domain == a->domain)
                world_violation(s->w, "chunk %u has two fragments in one failure domain", chunk);
    }
}

static void repair_check(void *sys, bool quiet)
{
    struct repair_sim *s = sys;
    unsigned named = 0, stored = 0;

    if (!quiet)
        world_violation(s->w, "the repair does not end");
    for (unsigned i = 0; i < s->chunks; i++) {
        if (!repair_is_live(&s->chunk[i]))
            continue;
        check_chunk(s, i);
        named += repair_count(&s->chunk[i].value.red);
    }
    for (unsigned i = 0; i < s->stores; i++)
        for (unsigned j = 0; !s->store[i].is_dead && j < REPAIR_FRAGS_MAX; j++)
            stored += s->store[i].frag[j].is_there;
    if (stored != named)
        world_violation(s->w, "%u fragments are left that nothing refers to", stored - named);
}

static void repair_message(void *sys, unsigned to, unsigned from, const void *msg, size_t len)
{
    (void)sys;
    (void)to;
    (void)from;
    (void)msg;
    (void)len;
}

const struct sim_system sim_repair_system = {
    .name = "repair",
    .msg_bytes_max = 1,
    .new = repair_new,
    .free = free,
    .setup = repair_setup,
    .message = repair_message,
    .timer = repair_timer,
    .crash = repair_crash,
    .restart = repair_restarted,
    .heal = repair_heal,
    .done = repair_done,
    .check = repair_check,
};
