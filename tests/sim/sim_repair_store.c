/* sim_repair_store: the stores and registers of the simulated repairs, the requests to them, and
 * the faults. */
#include "common/base/assert.h"
#include "tests/sim/sim_repair.h"
#include <string.h>

#define DOWN_MAX     3
#define MACHINES_MAX 6
#define DOMAINS_MIN  5 /* A chunk in the form 3+2 needs so many. */

/* ---- looking ---- */

unsigned repair_store_find(const struct repair_sim *s, uint32_t node)
{
    unsigned i = 0;

    while (i < s->stores && s->store[i].node != node)
        i++;
    return i < s->stores ? i : REPAIR_STORES_MAX;
}

static struct repair_frag *frag_at(struct repair_store *store, unsigned chunk, unsigned index,
                                   uint32_t generation)
{
    for (unsigned i = 0; i < REPAIR_FRAGS_MAX; i++)
        if (store->frag[i].is_there && store->frag[i].chunk == chunk &&
            store->frag[i].index == index && store->frag[i].generation == generation)
            return &store->frag[i];
    return NULL;
}

struct repair_frag *repair_frag_find(struct repair_sim *s, unsigned chunk,
                                     const struct place_value *v, unsigned i)
{
    unsigned store = repair_store_find(s, v->frag[i].node);

    return store == REPAIR_STORES_MAX || s->store[store].is_dead
               ? NULL
               : frag_at(&s->store[store], chunk, i, v->frag[i].generation);
}

unsigned repair_good(struct repair_sim *s, unsigned chunk, const struct place_value *v, bool up)
{
    unsigned good = 0;

    for (unsigned i = 0; i < repair_count(&v->red); i++) {
        const struct repair_frag *f = repair_frag_find(s, chunk, v, i);

        good += f != NULL && !f->is_damaged && memcmp(&f->red, &v->red, sizeof(f->red)) == 0 &&
                (!up || s->store[repair_store_find(s, v->frag[i].node)].is_up);
    }
    return good;
}

void repair_map(const struct repair_sim *s, struct placement_map *map)
{
    placement_clear(map);
    for (unsigned i = 0; i < s->stores; i++) {
        const struct repair_store *store = &s->store[i];

        VS_ASSERT(placement_add_on(map, store->is_up ? store->machine : 0, store->node,
                                   store->domain, store->place, 1,
                                   store->is_up && !store->is_leaving) == 0);
    }
}

/* ---- requests ---- */

void repair_send(struct repair_sim *s, const struct repair_request *r)
{
    unsigned i = 0;

    while (i < REPAIR_REQUESTS_MAX && s->request[i].kind != 0)
        i++;
    VS_ASSERT(i < REPAIR_REQUESTS_MAX);
    s->request[i] = *r;
    world_timer(s->w, REPAIR_OUTSIDE, world_below(s->w, REPAIR_DELAY_US), REPAIR_ARRIVE, i);
}

static bool put(struct repair_sim *s, const struct repair_request *r)
{
    struct repair_store *store = &s->store[r->store];
    struct repair_frag *f;
    unsigned i = 0;

    if (!store->is_up)
        return false;
    f = frag_at(store, r->frag.chunk, r->frag.index, r->frag.generation);
    if (f != NULL && memcmp(&f->red, &r->frag.red, sizeof(f->red)) != 0)
        return false; /* other content under this key */
    while (f == NULL && i < REPAIR_FRAGS_MAX && store->frag[i].is_there)
        i++;
    VS_ASSERT(i < REPAIR_FRAGS_MAX);
    *(f != NULL ? f : &store->frag[i]) = r->frag;
    return true;
}

static bool drop(struct repair_sim *s, const struct repair_request *r)
{
    struct repair_store *store = &s->store[r->store];
    const struct repair_chunk *c = &s->chunk[r->chunk];
    const struct place_frag *named = &c->value.frag[r->frag.index];
    struct repair_frag *f;

    if (!store->is_up)
        return false;
    f = frag_at(store, r->chunk, r->frag.index, r->frag.generation);
    if (f == NULL)
        return true;
    if (repair_is_live(c) && r->frag.index < repair_count(&c->value.red) &&
        named->node == store->node && named->generation == r->frag.generation)
        world_violation(s->w, "fragment %u of chunk %u is removed, and the register names it",
                        r->frag.index, r->chunk);
    f->is_there = false;
    return true;
}

/* How many losses a chunk survives. */
static int spare(struct repair_sim *s, unsigned chunk, const struct place_value *v)
{
    return (int)repair_good(s, chunk, v, false) - v->red.k;
}

static bool change(struct repair_sim *s, const struct repair_request *r)
{
    struct repair_chunk *c = &s->chunk[r->chunk];

    if (!repair_is_live(c) || c->value.generation != r->expected)
        return false;
    if (r->lost == c->lost && spare(s, r->chunk, &r->value) < spare(s, r->chunk, &c->value))
        world_violation(s->w, "chunk %u survived %d losses, and %d after its repair", r->chunk,
                        spare(s, r->chunk, &c->value), spare(s, r->chunk, &r->value));
    c->value = r->value;
    return true;
}

static bool bury(struct repair_sim *s, const struct repair_request *r)
{
    struct repair_chunk *c = &s->chunk[r->chunk];

    if (!c->has_value)
        c->value = (struct place_value){ .state = PLACE_TOMB };
    c->has_value = true;
    return true;
}

void repair_arrive(struct repair_sim *s, unsigned request)
{
    const struct repair_request r = s->request[request];
    bool (*const carry_out[])(struct repair_sim *, const struct repair_request *) = {
        [REPAIR_PUT] = put, [REPAIR_DELETE] = drop, [REPAIR_CHANGE] = change, [REPAIR_BURY] = bury
    };
    bool is_done = carry_out[r.kind](s, &r);

    s->request[request].kind = 0;
    world_mix(s->w, (uint64_t)r.kind << 32 | r.chunk << 8 | is_done);
    if (world_tracing(s->w))
        world_say(s->w, "%s chunk %u, fragment %u of generation %u, store %u, for %u: %s",
                  (const char *[]){ "", "put", "remove", "change", "bury" }[r.kind], r.chunk,
                  r.frag.index, r.frag.generation, r.store, r.sender, is_done ? "done" : "refused");
    if (r.sender == REPAIR_USER || world_up(s->w, r.sender))
        world_timer(s->w, r.sender, world_below(s->w, REPAIR_DELAY_US), REPAIR_ANSWER,
                    (uint64_t)r.life << 1 | is_done);
}

/* ---- faults ---- */

/* Say whether a chunk would survive that `store` dies (`frag` is NULL) or that one of its fragments
 * is lost. `is_written`: nothing of the value is still on its way. */
static bool survives(struct repair_sim *s, unsigned chunk, const struct place_value *v,
                     bool is_written, const struct repair_store *store,
                     const struct repair_frag *frag)
{
    unsigned count = repair_count(&v->red), bad = 0;

    for (unsigned i = 0; i < count; i++) {
        const struct repair_frag *f = repair_frag_find(s, chunk, v, i);
        unsigned at = repair_store_find(s, v->frag[i].node);

        bad += f == NULL ? is_written || s->store[at].is_dead
                         : f->is_damaged || f == frag || (frag == NULL && &s->store[at] == store);
    }
    return count - bad >= v->red.k;
}

/* Say whether all chunks survive it, whichever of their repairs ends first. */
static bool may_lose(struct repair_sim *s, const struct repair_store *store,
                     const struct repair_frag *frag)
{
    for (unsigned i = 0; i < s->chunks; i++)
        if (s->chunk[i].is_uploading || (repair_is_live(&s->chunk[i]) &&
                                         !survives(s, i, &s->chunk[i].value, true, store, frag)))
            return false;
    for (unsigned i = 0; i < REPAIR_HEALERS; i++)
        if (s->healer[i].step == REPAIR_WRITES &&
            !survives(s, s->healer[i].chunk, &s->healer[i].now, false, store, frag))
            return false;
    for (unsigned i = 0; i < REPAIR_REQUESTS_MAX; i++)
        if (s->request[i].kind == REPAIR_CHANGE &&
            !survives(s, s->request[i].chunk, &s->request[i].value, true, store, frag))
            return false;
    return true;
}

static void lose(struct repair_sim *s, struct repair_frag *f)
{
    f->is_damaged = true;
    f->is_known = world_chance(s->w, 50);
    s->chunk[f->chunk].lost++;
}

static bool takes(const struct repair_store *store, enum vs_place place,
                  const struct repair_store *without)
{
    return store != without && !store->is_dead && !store->is_leaving &&
           (place == VS_PLACE_ANY || place == store->place);
}

unsigned repair_domains(const struct repair_sim *s, enum vs_place place,
                        const struct repair_store *without)
{
    unsigned domains = 0;

    for (unsigned i = 0; i < s->stores; i++) {
        bool is_new = takes(&s->store[i], place, without);

        for (unsigned j = 0; j < i; j++)
            is_new = is_new && (s->store[j].domain != s->store[i].domain ||
                                !takes(&s->store[j], place, without));
        domains += is_new;
    }
    return domains;
}

static void audit_by_all(struct repair_sim *s, unsigned store)
{
    for (unsigned i = 0; i < REPAIR_HEALERS; i++)
        s->healer[i].to_audit |= 1u << store;
}

void repair_store_add(struct repair_sim *s)
{
    struct repair_store *store = &s->store[s->stores];

    if (s->stores == REPAIR_STORES_MAX)
        return;
    memset(store, 0, sizeof(*store));
    store->node = s->stores + 1;
    if (s->machines == 0)
        s->machines = 1 + (unsigned)world_below(s->w, MACHINES_MAX);
    store->machine = 1 + world_below(s->w, s->machines);
    /* Some share the domain of another one. */
    store->domain = s->stores >= REPAIR_STORES_MIN && world_chance(s->w, 25)
                        ? s->store[world_below(s->w, s->stores)].domain
                        : s->stores + 1;
    store->place = world_chance(s->w, 30) ? VS_PLACE_BUCKET : VS_PLACE_DISK;
    store->is_up = true;
    world_say(s->w, "store %u is new, a %s in domain %u on machine %u", s->stores,
              vs_place_name(store->place), (unsigned)store->domain, (unsigned)store->machine);
    s->stores++;
}

static void store_down(struct repair_sim *s, struct repair_store *store)
{
    unsigned down = 0;

    for (unsigned i = 0; i < s->stores; i++)
        down += !s->store[i].is_up && !s->store[i].is_dead;
    if (down >= DOWN_MAX)
        return;
    store->is_up = false;
    store->down_since = world_now(s->w);
    world_say(s->w, "store %u is down", (unsigned)(store - s->store));
}

static void store_up(struct repair_sim *s, struct repair_store *store)
{
    store->is_up = true;
    world_say(s->w, "store %u is up", (unsigned)(store - s->store));
    audit_by_all(s, (unsigned)(store - s->store));
}

/* All stores of a machine go down, or come back. */
static void machine_switch(struct repair_sim *s, uint64_t machine, bool is_up)
{
    world_say(s->w, "machine %u is %s", (unsigned)machine, is_up ? "up" : "down");
    for (struct repair_store *store = s->store; store < s->store + s->stores; store++) {
        if (store->machine != machine || store->is_dead || store->is_up == is_up)
            continue;
        if (is_up) {
            store_up(s, store);
        } else {
            store->is_up = false;
            store->down_since = world_now(s->w);
        }
    }
}

static void store_dies(struct repair_sim *s, struct repair_store *store)
{
    if (repair_domains(s, VS_PLACE_ANY, store) < DOMAINS_MIN || !may_lose(s, store, NULL))
        return;
    for (unsigned i = 0; i < REPAIR_FRAGS_MAX; i++)
        if (store->frag[i].is_there)
            s->chunk[store->frag[i].chunk].lost++;
    store_down(s, store);
    store->is_up = false;
    store->is_dead = true;
    world_say(s->w, "store %u is dead", (unsigned)(store - s->store));
    store->down_since = 0;
}

/* Its owner says that the store is in another failure domain. */
static void store_relabel(struct repair_sim *s, struct repair_store *store)
{
    uint64_t was = store->domain;

    store->domain = s->store[world_below(s->w, s->stores)].domain;
    if (repair_domains(s, VS_PLACE_ANY, NULL) < DOMAINS_MIN)
        store->domain = was;
    world_say(s->w, "store %u is in domain %u", (unsigned)(store - s->store),
              (unsigned)store->domain);
}

void repair_fault(struct repair_sim *s)
{
    struct repair_store *store = &s->store[world_below(s->w, s->stores)];
    struct repair_frag *f = &store->frag[world_below(s->w, REPAIR_FRAGS_MAX)];
    unsigned what = (unsigned)world_below(s->w, 100);

    if (store->is_dead)
        return;
    if (what < (store->is_up ? 4 : 20))
        machine_switch(s, store->machine, !store->is_up);
    else if (what < 40 && !store->is_up)
        store_up(s, store);
    else if (what < 40)
        store_down(s, store);
    else if (what < 50)
        store_dies(s, store);
    else if (what < 60 && store->is_leaving)
        store->is_leaving = false;
    else if (what < 60)
        store->is_leaving = repair_domains(s, VS_PLACE_ANY, store) >= DOMAINS_MIN;
    else if (what < 70)
        repair_store_add(s);
    else if (what < 73)
        store_relabel(s, store);
    if (what >= 50 && what < 60)
        world_say(s->w, "store %u is being emptied: %d", (unsigned)(store - s->store),
                  store->is_leaving);
    for (unsigned i = 0; what >= 73 && i < REPAIR_FRAGS_MAX && !f->is_there; i++)
        f = &store->frag[i];
    if (what >= 73 && f->is_there && !f->is_damaged && may_lose(s, store, f))
        lose(s, f);
}

/* All stores are back, except the dead ones, and have found what is damaged. */
void repair_stores_heal(struct repair_sim *s)
{
    for (unsigned i = 0; i < s->stores; i++) {
        struct repair_store *store = &s->store[i];

        if (!store->is_dead)
            store_up(s, store);
        for (unsigned j = 0; j < REPAIR_FRAGS_MAX; j++)
            store->frag[j].is_known = store->frag[j].is_damaged;
    }
    for (unsigned i = 0; i < REPAIR_HEALERS; i++)
        s->healer[i].idle = 0;
}
