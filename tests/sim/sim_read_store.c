/* sim_read_store: the stores of the simulated readers, and what happens to them.
 *
 * A store sends one answer after the other at its bandwidth. A frozen one answers later, a dead one
 * refuses at once. Its node_stats are what the mount knows of it. */
#include "common/base/assert.h"
#include "tests/sim/sim_read.h"

#define RESEND_US    (200 * WORLD_MS) /* TCP sends a lost packet again */
#define DISK_SEEK_US (20 * WORLD_MS)

void read_stores_setup(struct read_sim *s)
{
    uint64_t latency = 100 + (100u << world_below(s->w, 6));
    uint64_t bytes_per_s = UINT64_C(50000000) << world_below(s->w, 4);
    bool has_slow_disks = world_chance(s->w, 15);

    s->is_equal = s->is_equal && !has_slow_disks;
    s->stores = READ_N + (unsigned)world_below(s->w, READ_STORES_MAX - READ_N + 1);
    for (unsigned i = 0; i < s->stores; i++) {
        struct read_store *store = &s->store[i];

        *store = (struct read_store){ .latency_us = latency, .bytes_per_s = bytes_per_s };
        if (!s->is_equal && world_chance(s->w, 30)) {
            store->latency_us <<= world_below(s->w, 5);
            store->bytes_per_s >>= world_below(s->w, 3);
        }
        if (has_slow_disks) {
            store->late_pct = 4;
            store->late_us = DISK_SEEK_US;
        } else if (!s->is_calm && world_chance(s->w, 30)) {
            store->late_pct = (unsigned)world_below(s->w, 4);
            store->late_us = RESEND_US;
        }
    }
}

static void store_trouble(struct read_store *store, uint64_t to)
{
    if (store->trouble_to < to)
        store->trouble_to = to;
}

/* ---- silence ---- */

/* Cancelled requests count: a frozen store whose reads are all hedged is silent, too. So is a
 * healthy disk that is late several times in a row. */
static uint64_t silent_us(const struct read_store *store, uint64_t now)
{
    return store->silent_us + (store->pending > 0 ? now - store->counted_to : 0);
}

static void count_silence(struct read_store *store, uint64_t now)
{
    store->silent_us = silent_us(store, now);
    store->counted_to = now;
}

uint64_t read_store_silent_us(const struct read_sim *s, unsigned store)
{
    return silent_us(&s->store[store], world_now(s->w));
}

bool read_store_is_silent(const struct read_sim *s, unsigned store)
{
    return read_store_silent_us(s, store) >= NODE_SILENT_NS_MIN / 1000;
}

/* ---- requests ---- */

static void answer_at(struct read_sim *s, int get, uint64_t at)
{
    uint64_t now = world_now(s->w);

    world_timer(s->w, READ_MOUNT, at > now ? at - now : 0, READ_ANSWER,
                (uint64_t)s->get[get].life << 16 | (unsigned)get);
}

int read_store_get(struct read_sim *s, unsigned store, int fetch, unsigned part, uint32_t bytes)
{
    struct read_store *to = &s->store[store];
    uint64_t now = world_now(s->w), took = to->latency_us / 2 + world_below(s->w, to->latency_us);
    int get = 0;

    while (get < READ_GETS_MAX && s->get[get].is_used)
        get++;
    VS_ASSERT(get < READ_GETS_MAX);
    s->get[get] = (struct read_get){ .is_used = true,
                                     .life = s->get[get].life + 1,
                                     .store = store,
                                     .part = part,
                                     .fetch = fetch,
                                     .call = { .bytes = bytes, .is_probe = fetch < 0 } };
    node_stats_begin(&to->stats, &s->get[get].call, read_ns(now));
    count_silence(to, now);
    to->pending++;
    to->bytes += bytes;
    if (!to->is_dead) {
        to->busy_to = (to->busy_to > now ? to->busy_to : now) + bytes * WORLD_S / to->bytes_per_s;
        took += to->busy_to - now;
        if (now < to->slow_to)
            took += to->slow_us;
        if (world_chance(s->w, to->late_pct))
            took += to->late_us;
    }
    answer_at(s, get, now + took);
    return get;
}

static void get_end(struct read_sim *s, int get, enum node_outcome outcome)
{
    struct read_get *g = &s->get[get];
    struct read_store *store = &s->store[g->store];
    uint64_t now = world_now(s->w);

    if (read_ns(now) - g->call.began_ns >= NODE_SILENT_NS_MIN)
        store_trouble(store, now + READ_AFTERMATH_US);
    if (read_store_is_silent(s, g->store))
        store_trouble(store, now + 1);
    count_silence(store, now);
    store->pending--;
    if (outcome == NODE_DOWN)
        store->silent_us = NODE_SILENT_NS_MIN / 1000;
    else if (outcome != NODE_CANCELLED)
        store->silent_us = 0;
    node_stats_end(&store->stats, &g->call, outcome, read_ns(now));
    g->is_used = false;
}

void read_store_cancel(struct read_sim *s, int get)
{
    get_end(s, get, NODE_CANCELLED);
}

void read_store_timer(struct read_sim *s, uint64_t data)
{
    int get = (int)(data & 0xffff);
    const struct read_get g = s->get[get];
    const struct read_store *store = &s->store[g.store];
    enum node_outcome outcome = NODE_OK;

    if (!g.is_used || g.life != (uint32_t)(data >> 16))
        return;
    if (store->is_frozen)
        return;
    if (store->is_dead)
        outcome = NODE_DOWN;
    else if (world_chance(s->w, store->wrong_pct))
        outcome = NODE_WRONG;
    world_say(s->w, "store %u: %s, fetch %d", g.store,
              outcome == NODE_OK     ? "answers"
              : outcome == NODE_DOWN ? "refuses"
                                     : "is wrong",
              g.fetch);
    get_end(s, get, outcome);
    if (g.fetch >= 0)
        read_fetch_answered(s, g.fetch, g.part, outcome);
}

/* What was asked for is answered soon, whatever time it was to take. */
static void store_answer_all(struct read_sim *s, unsigned store)
{
    for (int get = 0; get < READ_GETS_MAX; get++)
        if (s->get[get].is_used && s->get[get].store == store)
            answer_at(s, get, world_now(s->w) + world_below(s->w, s->store[store].latency_us));
    s->store[store].busy_to = 0;
}

/* ---- faults ---- */

static void store_recover(struct read_sim *s, unsigned i)
{
    struct read_store *store = &s->store[i];

    if (store->good_since != UINT64_MAX)
        return;
    world_say(s->w, "store %u recovers", i);
    store->is_dead = store->is_frozen = false;
    store->wrong_pct = 0;
    store->good_since = world_now(s->w);
    store_trouble(store, store->good_since + READ_AFTERMATH_US);
    store_answer_all(s, i);
}

void read_store_fault(struct read_sim *s)
{
    unsigned i = (unsigned)world_below(s->w, s->stores), bad = 0;
    struct read_store *store = &s->store[i];
    uint64_t now = world_now(s->w);

    for (unsigned n = 0; n < s->stores; n++)
        bad += s->store[n].good_since == UINT64_MAX;
    if (store->good_since == UINT64_MAX) {
        store_recover(s, i);
        return;
    }
    if (world_chance(s->w, 20)) {
        store->slow_to = now + (100 * WORLD_MS << world_below(s->w, 8));
        store->slow_us = WORLD_MS << world_below(s->w, 7);
        store_trouble(store, store->slow_to + READ_AFTERMATH_US);
        world_say(s->w, "store %u takes %.0f ms longer", i, (double)store->slow_us / 1000);
        return;
    }
    if (bad >= s->bad_max)
        return;
    store->good_since = UINT64_MAX;
    switch (world_below(s->w, 3)) {
    case 0:
        world_say(s->w, "store %u dies", i);
        store->is_dead = true;
        store_answer_all(s, i);
        break;
    case 1:
        world_say(s->w, "store %u freezes", i);
        store->is_frozen = true;
        break;
    default:
        store->wrong_pct = 1 + (unsigned)world_below(s->w, 100);
        world_say(s->w, "store %u gives wrong bytes, %u %%", i, store->wrong_pct);
    }
}

void read_stores_heal(struct read_sim *s)
{
    for (unsigned i = 0; i < s->stores; i++) {
        store_recover(s, i);
        s->store[i].slow_to = 0;
        s->store[i].late_pct = 0;
    }
}
