/* sim_repair_heal: the healers of the simulated repairs. They carry out what
 * meta/repair/heal_chunk.c and meta/gc/audit.c do with real stores, in the same order. */
#include "tests/sim/sim_repair.h"
#include <string.h>

#define PAUSE_US      (200 * WORLD_MS) /* between two chunks */
#define PAUSE_IDLE_US (5 * WORLD_S)

static void go_on(struct repair_sim *s, unsigned healer, uint64_t within_us)
{
    world_timer(s->w, healer, world_below(s->w, within_us), REPAIR_NEXT, s->healer[healer].life);
}

static void enter(struct repair_healer *h, enum repair_step step)
{
    h->step = step;
    h->life++;
    h->waiting = 0;
    h->has_failed = false;
}

static void finish(struct repair_sim *s, unsigned healer)
{
    struct repair_healer *h = &s->healer[healer];

    enter(h, REPAIR_IDLE);
    go_on(s, healer, h->idle > s->chunks && h->to_audit == 0 ? PAUSE_IDLE_US : PAUSE_US);
}

void repair_restart(struct repair_sim *s, unsigned healer)
{
    struct repair_healer *h = &s->healer[healer];

    h->idle = 0;
    h->to_audit = (1u << s->stores) - 1;
    finish(s, healer);
}

static void ask(struct repair_sim *s, unsigned healer, struct repair_request r)
{
    struct repair_healer *h = &s->healer[healer];

    r.sender = healer;
    r.life = h->life;
    h->waiting++;
    repair_send(s, &r);
}

/* ---- one chunk ---- */

static enum heal_frag state_of(struct repair_sim *s, unsigned chunk, const struct place_value *v,
                               unsigned i)
{
    const struct repair_store *store = &s->store[repair_store_find(s, v->frag[i].node)];
    const struct repair_frag *f = repair_frag_find(s, chunk, v, i);

    if (!store->is_up)
        return store->is_dead || world_now(s->w) - store->down_since >= REPAIR_AFTER_US
                   ? HEAL_FRAG_GONE
                   : HEAL_FRAG_AWAY;
    if (f == NULL || f->is_known)
        return HEAL_FRAG_MISSING;
    if (f->is_damaged && world_chance(s->w, 50)) /* A reader has got the wrong bytes. */
        return HEAL_FRAG_WRONG;
    return store->is_leaving ? HEAL_FRAG_LEAVING : HEAL_FRAG_THERE;
}

/* Return a disk set that differs from the nodes of a chunk by one move, or by one swap. */
static struct file_set set_draw(struct repair_sim *s, const struct place_value *v)
{
    const unsigned count = repair_count(&v->red), moved = (unsigned)world_below(s->w, count);
    const uint32_t to = s->store[world_below(s->w, s->stores)].node;
    struct file_set set = { .red = v->red };

    for (unsigned i = 0; i < count; i++)
        set.node[i] = v->frag[i].node == to ? v->frag[moved].node : v->frag[i].node;
    set.node[moved] = to;
    return set;
}

static void chunk_check(struct repair_sim *s, unsigned healer)
{
    struct repair_healer *h = &s->healer[healer];
    const struct repair_chunk *c;
    enum heal_frag state[VS_EC_N_MAX];
    struct file_set set = { .red.kind = VS_RED_NONE };
    struct placement_map map;

    h->chunk = s->chunks > 0 ? (h->chunk + 1) % s->chunks : 0;
    c = &s->chunk[h->chunk];
    h->idle++;
    if (!repair_is_live(c)) {
        finish(s, healer);
        return;
    }
    repair_map(s, &map);
    h->old = c->value;
    h->lost = c->lost;
    for (unsigned i = 0; i < repair_count(&h->old.red); i++)
        state[i] = state_of(s, h->chunk, &h->old, i);
    if (!world_healed(s->w) && world_chance(s->w, 10))
        set = set_draw(s, &h->old);
    heal_plan_make_on(&c->id, &h->old, state, &map, &c->want,
                      set.red.kind != VS_RED_NONE ? &set : NULL, &h->plan);
    if (h->plan.verdict != HEAL_WORK) {
        finish(s, healer);
        return;
    }
    h->idle = 0;
    enter(h, REPAIR_READS);
    go_on(s, healer, REPAIR_DELAY_US);
}

static void chunk_write(struct repair_sim *s, unsigned healer)
{
    struct repair_healer *h = &s->healer[healer];

    if (repair_good(s, h->chunk, &h->old, true) < h->old.red.k) {
        finish(s, healer); /* It cannot be read now. */
        return;
    }
    (void)heal_plan_value(&h->plan, &h->old, &h->now);
    enter(h, REPAIR_WRITES);
    for (unsigned i = 0; i < repair_count(&h->now.red); i++)
        if (h->plan.frag[i].step != HEAL_STAY)
            ask(s, healer,
                (struct repair_request){ .kind = REPAIR_PUT,
                                         .chunk = h->chunk,
                                         .store = repair_store_find(s, h->plan.frag[i].to),
                                         .frag = { .is_there = true,
                                                   .chunk = (uint8_t)h->chunk,
                                                   .index = (uint8_t)i,
                                                   .generation = h->now.frag[i].generation,
                                                   .red = h->now.red } });
}

static void audit_written(const struct repair_sim *s, struct repair_healer *h)
{
    for (unsigned i = 0; i < repair_count(&h->now.red); i++)
        if (h->plan.frag[i].step != HEAL_STAY)
            h->to_audit |= 1u << repair_store_find(s, h->plan.frag[i].to);
}

static void chunk_settle(struct repair_sim *s, unsigned healer)
{
    struct repair_healer *h = &s->healer[healer];
    struct place_value now;

    if (heal_plan_value(&h->plan, &h->old, &now)) {
        enter(h, REPAIR_SETTLES);
        ask(s, healer,
            (struct repair_request){ .kind = REPAIR_CHANGE,
                                     .chunk = h->chunk,
                                     .expected = h->old.generation,
                                     .lost = h->lost,
                                     .value = h->now });
        return;
    }
    if (!repair_is_live(&s->chunk[h->chunk]) ||
        s->chunk[h->chunk].value.generation != h->old.generation)
        audit_written(s, h);
    finish(s, healer);
}

static void chunk_remove_old(struct repair_sim *s, unsigned healer)
{
    struct repair_healer *h = &s->healer[healer];

    enter(h, REPAIR_REMOVES);
    for (unsigned i = 0; i < repair_count(&h->old.red); i++) {
        struct frag_key key = { s->chunk[h->chunk].id, (uint8_t)i, h->old.frag[i].generation };
        struct frag_facts facts =
            frag_facts_of(&key, h->old.frag[i].node, FRAG_SESSION_UNKNOWN, &h->now);
        unsigned store = repair_store_find(s, h->old.frag[i].node);

        if (frag_rule(&facts) != FRAG_REMOVE)
            continue;
        h->to_audit |= s->store[store].is_up ? 0 : 1u << store;
        ask(s, healer,
            (struct repair_request){
                .kind = REPAIR_DELETE,
                .chunk = h->chunk,
                .store = store,
                .frag = { .index = (uint8_t)i, .generation = h->old.frag[i].generation } });
    }
    if (h->waiting == 0)
        finish(s, healer);
}

/* ---- one store ---- */

static bool audit_begin(struct repair_sim *s, unsigned healer)
{
    struct repair_healer *h = &s->healer[healer];

    for (unsigned i = 0; i < s->stores; i++) {
        if (s->store[i].is_dead)
            h->to_audit &= ~(1u << i);
        if ((h->to_audit & 1u << i) == 0 || !s->store[i].is_up)
            continue;
        h->to_audit &= ~(1u << i);
        h->store = i;
        h->at = 0;
        enter(h, REPAIR_JUDGES);
        go_on(s, healer, REPAIR_DELAY_US);
        return true;
    }
    return false;
}

static void audit_judge(struct repair_sim *s, unsigned healer)
{
    struct repair_healer *h = &s->healer[healer];
    const struct repair_store *store = &s->store[h->store];
    enum frag_verdict verdict = FRAG_KEEP;
    struct repair_request r = { .store = h->store };
    const struct repair_chunk *c = NULL;

    for (; verdict == FRAG_KEEP && h->at < REPAIR_FRAGS_MAX; h->at += verdict == FRAG_KEEP) {
        struct frag_key key;
        struct frag_facts facts;

        r.frag = store->frag[h->at];
        if (!r.frag.is_there)
            continue;
        r.chunk = r.frag.chunk;
        c = &s->chunk[r.chunk];
        key = (struct frag_key){ c->id, r.frag.index, r.frag.generation };
        facts = frag_facts_of(&key, store->node,
                              c->is_uploading ? FRAG_SESSION_OPEN : FRAG_SESSION_CLOSED,
                              c->has_value ? &c->value : NULL);
        verdict = frag_rule(&facts);
    }
    if (verdict == FRAG_KEEP) {
        finish(s, healer);
        return;
    }
    enter(h, verdict == FRAG_REMOVE ? REPAIR_DROPS : REPAIR_PREPARES);
    r.kind = verdict == FRAG_REMOVE       ? REPAIR_DELETE
             : verdict == FRAG_TOMB_FIRST ? REPAIR_BURY
                                          : REPAIR_CHANGE;
    if (verdict == FRAG_RAISE_FIRST) {
        r.expected = c->value.generation;
        r.lost = c->lost;
        r.value = c->value;
        r.value.generation = r.frag.generation;
    }
    ask(s, healer, r);
}

/* ---- what comes next ---- */

void repair_next(struct repair_sim *s, unsigned healer, uint32_t life)
{
    struct repair_healer *h = &s->healer[healer];

    if (life != h->life)
        return;
    switch (h->step) {
    case REPAIR_IDLE:
        if (!world_chance(s->w, 50) || !audit_begin(s, healer))
            chunk_check(s, healer);
        break;
    case REPAIR_READS:
        chunk_write(s, healer);
        break;
    case REPAIR_JUDGES:
        audit_judge(s, healer);
        break;
    default:
        break;
    }
}

void repair_answered(struct repair_sim *s, unsigned healer, uint32_t life, bool is_done)
{
    struct repair_healer *h = &s->healer[healer];

    if (life != h->life)
        return;
    h->has_failed = h->has_failed || !is_done;
    if (--h->waiting > 0)
        return;
    switch (h->step) {
    case REPAIR_WRITES:
        if (!h->has_failed) {
            chunk_settle(s, healer);
            break;
        }
        audit_written(s, h);
        finish(s, healer);
        break;
    case REPAIR_SETTLES:
        if (!h->has_failed) {
            chunk_remove_old(s, healer);
            break;
        }
        audit_written(s, h);
        finish(s, healer);
        break;
    case REPAIR_DROPS:
        if (!h->has_failed) {
            enter(h, REPAIR_JUDGES);
            audit_judge(s, healer);
            break;
        }
        h->to_audit |= 1u << h->store;
        finish(s, healer);
        break;
    case REPAIR_PREPARES:
        enter(h, REPAIR_JUDGES);
        audit_judge(s, healer);
        break;
    default:
        if (h->has_failed)
            h->to_audit = (1u << s->stores) - 1;
        finish(s, healer);
    }
}
