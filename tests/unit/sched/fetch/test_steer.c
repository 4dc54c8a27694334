/* Stores that keep silent: others are asked in their place, and nothing is given up too early. */
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/rand.h"
#include "common/os/waiter.h"
#include "sched/fetch/fetch.h"
#include "tests/support/chunk_rig.h"
#include "tests/support/exec_counted.h"
#include "tests/support/exec_serial.h"
#include "tests/support/store_late.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define BYTES 400000

struct steer_rig {
    struct chunk_rig *f;
    struct chunk_fetch_env env; /* its executor is serial, and follows the clock of the stores */
    struct place_cache places;
    struct buf_pool mem;
    struct chunk_store *late[CHUNK_RIG_STORES];
};

struct fetching {
    struct chunk_fetch fetch;
    atomic_bool is_done;
};

static int setup(void **state)
{
    static struct steer_rig rig;

    chunk_rig_setup(state);
    rig = (struct steer_rig){ .f = *state };
    rig.env = (struct chunk_fetch_env){
        .stores = &rig.f->stores, .meta = &rig.f->meta, .places = &rig.places, .mem = &rig.mem
    };
    assert_int_equal(vs_exec_serial_new(&rig.env.exec), 0);
    place_cache_init(&rig.places);
    buf_pool_init(&rig.mem, 1u << 20);
    for (unsigned i = 0; i < CHUNK_RIG_STORES; i++)
        rig.late[i] = store_late_entry(&rig.f->stores, i, rig.f->exec);
    *state = &rig;
    return 0;
}

static int teardown(void **state)
{
    struct steer_rig *rig = *state;

    chunk_fetch_env_close(&rig->env);
    vs_exec_stop(rig->env.exec);
    buf_pool_close(&rig->mem);
    place_cache_close(&rig->places);
    *state = rig->f;
    return chunk_rig_teardown(state);
}

static void fetch_done(struct chunk_fetch *fetch)
{
    vs_container_of(fetch, struct fetching, fetch)->is_done = true;
}

static void begin(struct steer_rig *rig, struct fetching *w, unsigned c, uint32_t offset,
                  uint32_t bytes)
{
    *w = (struct fetching){ .fetch = { .env = &rig->env,
                                       .chunk = rig->f->at[c].chunk,
                                       .offset = offset,
                                       .bytes = bytes,
                                       .done = fetch_done } };
    chunk_fetch_start(&w->fetch);
}

/* Time passes only while nothing else can happen, so only a store that is held can be late. */
static void step(struct steer_rig *rig, struct fetching *w)
{
    if (vs_exec_run_all(rig->env.exec) > 0)
        return;
    vs_exec_await_idle(rig->f->exec);
    if (vs_exec_run_all(rig->env.exec) > 0 || w->is_done)
        return;
    rig->f->clock.now_ns += VS_NS_PER_MS;
    vs_exec_advance(rig->env.exec, VS_NS_PER_MS);
}

static void await_done(struct steer_rig *rig, struct fetching *w)
{
    while (!w->is_done)
        step(rig, w);
}

static int end(struct steer_rig *rig, struct fetching *w, unsigned c)
{
    await_done(rig, w);
    if (w->fetch.status == 0) {
        assert_memory_equal(w->fetch.data, rig->f->at[c].bytes + w->fetch.offset, w->fetch.bytes);
        pool_buf_put(w->fetch.mem);
    }
    return w->fetch.status;
}

static int fetch(struct steer_rig *rig, unsigned c, uint32_t offset, uint32_t bytes)
{
    struct fetching w;
    int status;

    begin(rig, &w, c, offset, bytes);
    status = end(rig, &w, c);
    vs_exec_await_idle(rig->f->exec); /* probes, too */
    return status;
}

/* The store that has fragment n of a chunk. */
static struct chunk_store *holder(struct steer_rig *rig, unsigned c, unsigned n)
{
    struct place_value v = chunk_rig_place(rig->f, c);

    for (unsigned i = 0; i < CHUNK_RIG_STORES; i++)
        if (rig->f->stores.entries[i].node == v.frag[n].node)
            return rig->late[i];
    fail_msg("no store has fragment %u", n);
    return NULL;
}

static void a_late_store_is_done_without_and_its_get_cancelled(void **state)
{
    struct steer_rig *rig = *state;
    unsigned c = chunk_rig_write(rig->f, BYTES, rs32);

    for (unsigned late = 0; late < 2; late++) /* any two */
        store_late_hold(holder(rig, c, late), true);
    assert_int_equal(fetch(rig, c, 0, BYTES), 0);
    assert_int_equal(rig->env.stats.hedged, 1);
    for (unsigned late = 0; late < 2; late++) {
        assert_int_equal(store_late_cancels(holder(rig, c, late)), 1);
        assert_int_equal(store_late_held(holder(rig, c, late)), 0);
        store_late_hold(holder(rig, c, late), false);
    }
}

/* What is known of the store of fragment n. */
static struct store_set_entry *entry_of(struct steer_rig *rig, unsigned c, unsigned n)
{
    struct place_value v = chunk_rig_place(rig->f, c);

    return &rig->f->stores.entries[v.frag[n].node - 1];
}

static void fetch_until_suspected(struct steer_rig *rig, unsigned c, unsigned fragment)
{
    while (entry_of(rig, c, fragment)->stats.breaker == NODE_CLOSED)
        assert_int_equal(fetch(rig, c, 0, 1000), 0);
}

static void reads_that_follow_do_not_ask_a_late_store(void **state)
{
    struct steer_rig *rig = *state;
    unsigned c = chunk_rig_write(rig->f, BYTES, rs32);
    struct chunk_store *late = holder(rig, c, 0);
    unsigned gets;

    store_late_hold(late, true);
    fetch_until_suspected(rig, c, 0);
    gets = store_late_gets(late);
    entry_of(rig, c, 0)->stats.retry_ns = INT64_MAX; /* no probe */
    for (unsigned i = 0; i < 10; i++)
        assert_int_equal(fetch(rig, c, i * 1000, 1000), 0);
    assert_int_equal(store_late_gets(late), gets);
    store_late_hold(late, false);
}

static void three_late_stores_are_waited_for(void **state)
{
    struct steer_rig *rig = *state;
    unsigned c = chunk_rig_write(rig->f, BYTES, rs32);
    struct fetching w;

    for (unsigned n = 0; n < 3; n++)
        store_late_hold(holder(rig, c, n), true);
    begin(rig, &w, c, 0, BYTES);
    while (atomic_load(&rig->env.stats.hedged) == 0) /* the others were asked */
        step(rig, &w);
    store_late_hold(holder(rig, c, 1), false);
    assert_int_equal(end(rig, &w, c), 0);
    store_late_hold(holder(rig, c, 0), false);
    store_late_hold(holder(rig, c, 2), false);
}

/* Remember a placement from before a repair, which had fragment 2 where it no longer is. */
static void remember_outdated(struct steer_rig *rig, unsigned c)
{
    struct place_value old;

    chunk_rig_rewrite(rig->f, c, rs32, 2);
    old = chunk_rig_place(rig->f, c);
    old.generation = 1;
    old.frag[2].node = old.frag[3].node;
    place_cache_put(&rig->places, &rig->f->at[c].chunk.id, &old);
}

static void a_moved_fragment_is_found_while_two_stores_are_silent(void **state)
{
    struct steer_rig *rig = *state;
    unsigned c = chunk_rig_write(rig->f, BYTES, rs32);
    int64_t until_ns = rig->f->clock.now_ns + 2 * FETCH_RECHECK_NS;
    struct fetching w;

    remember_outdated(rig, c);
    for (unsigned n = 0; n < 2; n++)
        store_late_hold(holder(rig, c, n), true);
    begin(rig, &w, c, 0, BYTES);
    while (!w.is_done && rig->f->clock.now_ns < until_ns)
        step(rig, &w);
    for (unsigned n = 0; n < 2; n++)
        store_late_hold(holder(rig, c, n), false);
    assert_int_equal(end(rig, &w, c), 0);
    assert_true(rig->f->clock.now_ns < until_ns);
}

static void a_missing_fragment_renews_the_remembered_placement(void **state)
{
    struct steer_rig *rig = *state;
    unsigned c = chunk_rig_write(rig->f, BYTES, rs32);
    struct place_value v;

    remember_outdated(rig, c);
    assert_int_equal(fetch(rig, c, 0, BYTES), 0);
    chunk_fetch_env_close(&rig->env); /* It waits for the metadata. */
    assert_true(place_cache_get(&rig->places, &rig->f->at[c].chunk.id, &v));
    assert_int_equal(v.generation, 2);
}

/* What is asked in the place of a late one may be late itself. */
static void a_late_substitute_is_done_without(void **state)
{
    struct steer_rig *rig = *state;
    unsigned c = chunk_rig_write(rig->f, BYTES, rs32);

    store_late_hold(holder(rig, c, 0), true);
    store_late_hold(holder(rig, c, 3), true);
    assert_int_equal(fetch(rig, c, 0, 1000), 0);
    assert_int_equal(rig->env.stats.hedged, 2);
    store_late_hold(holder(rig, c, 0), false);
    store_late_hold(holder(rig, c, 3), false);
}

/* Also when no other read is outstanding that could be late. */
static void a_substitute_that_fails_is_replaced_while_a_store_is_late(void **state)
{
    struct steer_rig *rig = *state;
    unsigned c = chunk_rig_write(rig->f, BYTES, rs32);
    struct chunk_store *late = holder(rig, c, 0), *broken = holder(rig, c, 1);

    for (unsigned i = 0; i < CHUNK_RIG_STORES; i++) {
        if (rig->late[i] != late)
            atomic_store(&rig->f->stores.entries[i].store, rig->f->twist[i]);
        if (rig->late[i] == broken)
            chunk_rig_down(rig->f, 1u << i);
    }
    store_late_hold(late, true);
    assert_int_equal(fetch(rig, c, 0, 1000), 0);
    assert_int_equal(store_late_cancels(late), 1);
    store_late_hold(late, false);
    chunk_rig_down(rig->f, 0);
    for (unsigned i = 0; i < CHUNK_RIG_STORES; i++)
        atomic_store(&rig->f->stores.entries[i].store, rig->late[i]);
}

/* Asked to rebuild a part that came after all: nobody needs it, and nobody waits for it. */
static void a_late_extra_that_nobody_needs_is_cancelled(void **state)
{
    struct steer_rig *rig = *state;
    unsigned c = chunk_rig_write(rig->f, BYTES, rs32);

    /* fragment 0 is suspected; 2, 3 and 4 are asked for to rebuild it, and too few of them answer
     */
    store_late_state(holder(rig, c, 0), STORE_DOWN);
    store_late_hold(holder(rig, c, 2), true);
    store_late_hold(holder(rig, c, 3), true);
    assert_int_equal(fetch(rig, c, 0, 1000), 0);
    assert_int_equal(store_late_held(holder(rig, c, 2)), 0);
    assert_int_equal(store_late_held(holder(rig, c, 3)), 0);
    store_late_hold(holder(rig, c, 2), false);
    store_late_hold(holder(rig, c, 3), false);
}

static void a_cancelled_fetch_ends_at_once_and_leaves_no_get_behind(void **state)
{
    struct steer_rig *rig = *state;
    unsigned c = chunk_rig_write(rig->f, BYTES, rs32);
    struct fetching w;

    for (unsigned n = 0; n < 5; n++)
        store_late_hold(holder(rig, c, n), true);
    begin(rig, &w, c, 0, BYTES);
    chunk_fetch_cancel(&w.fetch);
    assert_int_equal(end(rig, &w, c), -ECANCELED);
    assert_null(w.fetch.mem);
    for (unsigned n = 0; n < 5; n++) {
        assert_int_equal(store_late_held(holder(rig, c, n)), 0);
        store_late_hold(holder(rig, c, n), false);
    }
    assert_int_equal(fetch(rig, c, 0, BYTES), 0);
}

/* A read can join a prefetch that its thread has listed, but not started yet. */
static void a_fetch_can_be_hurried_before_its_inputs_are_set(void **state)
{
    struct chunk_fetch unstarted = { .deadline_ns = INT64_MAX };

    (void)state;
    chunk_fetch_hurry(&unstarted);
    assert_int_equal(unstarted.deadline_ns, 0);
}

static void flip_a_byte(void *arg, struct store_get *g)
{
    (void)arg;
    if (g->got_bytes > 0)
        ((uint8_t *)g->dst)[g->got_bytes / 2] ^= 1;
}

/* A local disk that hangs cannot be told to stop. What it writes in the end, be it wrong, must not
 * change bytes that a reader has. */
static void a_disk_that_hangs_is_done_without_and_writes_to_no_answer(void **state)
{
    struct steer_rig *rig = *state;
    const struct store_twist lie = { .answered = flip_a_byte };
    const struct vs_redundancy forms[] = { rs32, three };

    for (unsigned n = 0; n < 2; n++) {
        unsigned c = chunk_rig_write(rig->f, BYTES, forms[n]);
        struct chunk_store *late = holder(rig, c, 0);
        struct fetching w;

        store_late_no_cancel(late);
        store_late_hold(late, true);
        begin(rig, &w, c, 0, BYTES);
        await_done(rig, &w);
        assert_int_equal(w.fetch.status, 0);
        assert_int_equal(store_late_held(late), 1);
        for (unsigned i = 0; i < CHUNK_RIG_STORES; i++)
            store_twist_set(rig->f->twist[i], &lie);
        store_late_hold(late, false);
        chunk_fetch_env_close(&rig->env); /* waits for the answer */
        assert_memory_equal(w.fetch.data, rig->f->at[c].bytes, BYTES);
        pool_buf_put(w.fetch.mem);
        for (unsigned i = 0; i < CHUNK_RIG_STORES; i++)
            store_twist_set(rig->f->twist[i], NULL);
    }
}

struct gate {
    struct waiter reached, open;
};

static void wait_at_gate(void *arg, struct meta_req *r)
{
    struct gate *gate = arg;

    (void)r;
    waiter_wake(&gate->reached);
    waiter_wait(&gate->open);
}

static void a_cancelled_fetch_does_not_wait_for_the_metadata(void **state)
{
    struct steer_rig *rig = *state;
    unsigned c = chunk_rig_write(rig->f, BYTES, rs32);
    struct gate gate = { WAITER_INIT, WAITER_INIT };
    struct fetching w;

    rig->f->arg = &gate;
    rig->f->answering = wait_at_gate;
    begin(rig, &w, c, 0, BYTES);
    waiter_wait(&gate.reached);
    chunk_fetch_cancel(&w.fetch);
    assert_int_equal(end(rig, &w, c), -ECANCELED);
    rig->f->answering = NULL;
    waiter_wake(&gate.open);
    chunk_fetch_env_close(&rig->env);
    assert_int_equal(fetch(rig, c, 0, BYTES), 0);
}

/* Parity is not read, so its store would stay unknown; a suspected one would stay suspected. */
static void stores_that_are_not_used_are_probed(void **state)
{
    struct steer_rig *rig = *state;
    unsigned c = chunk_rig_write(rig->f, BYTES, rs32);
    struct chunk_store *late = holder(rig, c, 0), *unused = holder(rig, c, 4);

    assert_int_equal(fetch(rig, c, 0, BYTES), 0);
    assert_int_equal(store_late_gets(unused), 0);
    entry_of(rig, c, 4)->stats.used_ns -= NODE_UNUSED_PROBE_NS;
    assert_int_equal(fetch(rig, c, 0, BYTES), 0);
    chunk_fetch_env_close(&rig->env);
    assert_int_equal(store_late_gets(unused), 1);
    assert_true(entry_of(rig, c, 4)->stats.latency[0].total == 1);

    store_late_hold(late, true);
    fetch_until_suspected(rig, c, 0);
    store_late_hold(late, false);
    entry_of(rig, c, 0)->stats.retry_ns -= NODE_PAUSE_NS_MAX;
    rig->env.extra_used = FETCH_EXTRA_BYTES; /* a suspected one is probed whatever it costs */
    assert_int_equal(fetch(rig, c, 0, BYTES), 0);
    chunk_fetch_env_close(&rig->env);
    assert_int_equal(entry_of(rig, c, 0)->stats.breaker, NODE_CLOSED);
    assert_int_equal(rig->env.stats.probes, 2);
}

static void a_late_copy_is_done_without(void **state)
{
    struct steer_rig *rig = *state;
    unsigned c = chunk_rig_write(rig->f, BYTES, three);

    store_late_hold(holder(rig, c, 0), true);
    assert_int_equal(fetch(rig, c, 0, BYTES), 0);
    store_late_hold(holder(rig, c, 0), false);
}

static void stores_said_to_be_down_are_asked_when_nothing_else_helps(void **state)
{
    struct steer_rig *rig = *state;
    unsigned c = chunk_rig_write(rig->f, BYTES, rs32);

    store_late_state(holder(rig, c, 0), STORE_DOWN);
    assert_int_equal(fetch(rig, c, 0, BYTES), 0);
    assert_int_equal(store_late_gets(holder(rig, c, 0)), 0);
    store_late_state(holder(rig, c, 1), STORE_DOWN);
    store_late_state(holder(rig, c, 3), STORE_DOWN);
    assert_int_equal(fetch(rig, c, 0, BYTES), 0);
    assert_true(store_late_gets(holder(rig, c, 0)) > 0);
    for (unsigned n = 0; n < 5; n++)
        store_late_state(holder(rig, c, n), STORE_DOWN);
    assert_int_equal(fetch(rig, c, 0, BYTES), 0);
    assert_int_equal(fetch(rig, c, 100000, 50000), 0);
}

static void three_stores_down_for_good_are_lost(void **state)
{
    struct steer_rig *rig = *state;
    unsigned c = chunk_rig_write(rig->f, BYTES, rs32);

    chunk_rig_down(rig->f, 31);
    for (unsigned i = 0; i < CHUNK_RIG_STORES; i++)
        store_late_state(rig->late[i], STORE_DOWN);
    assert_int_equal(fetch(rig, c, 0, BYTES), -VS_ELOST);
    chunk_rig_down(rig->f, 0);
    assert_int_equal(fetch(rig, c, 0, BYTES), 0);
}

/* Stores fall silent and come back in the middle of many reads: every one gets its bytes. */
static void stores_that_come_and_go_lose_no_read(void **state)
{
    struct steer_rig *rig = *state;
    unsigned c[4];
    struct vs_rand rand;

    vs_rand_init(&rand, 7);
    for (unsigned i = 0; i < 4; i++)
        c[i] = chunk_rig_write(rig->f, BYTES, i % 2 == 0 ? rs32 : rs22);
    for (unsigned round = 0; round < 60; round++) {
        struct fetching w[16];
        unsigned of[16], a = (unsigned)vs_rand_below(&rand, 5);

        store_late_hold(rig->late[a], true);
        for (unsigned i = 0; i < 16; i++) {
            uint32_t offset = (uint32_t)vs_rand_below(&rand, BYTES);

            of[i] = c[vs_rand_below(&rand, 4)];
            begin(rig, &w[i], of[i], offset, 1 + (uint32_t)vs_rand_below(&rand, BYTES - offset));
            if (i == 8)
                store_late_hold(rig->late[(a + 1) % 5], true);
        }
        store_late_hold(rig->late[a], false);
        for (unsigned i = 0; i < 16; i++)
            assert_int_equal(end(rig, &w[i], of[i]), 0);
        store_late_hold(rig->late[(a + 1) % 5], false);
    }
}

#define RULE(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        RULE(a_late_store_is_done_without_and_its_get_cancelled),
        RULE(reads_that_follow_do_not_ask_a_late_store),
        RULE(three_late_stores_are_waited_for),
        RULE(a_moved_fragment_is_found_while_two_stores_are_silent),
        RULE(a_missing_fragment_renews_the_remembered_placement),
        RULE(a_late_substitute_is_done_without),
        RULE(a_substitute_that_fails_is_replaced_while_a_store_is_late),
        RULE(a_late_extra_that_nobody_needs_is_cancelled),
        RULE(a_cancelled_fetch_ends_at_once_and_leaves_no_get_behind),
        RULE(a_disk_that_hangs_is_done_without_and_writes_to_no_answer),
        RULE(a_fetch_can_be_hurried_before_its_inputs_are_set),
        RULE(a_cancelled_fetch_does_not_wait_for_the_metadata),
        RULE(stores_that_are_not_used_are_probed),
        RULE(a_late_copy_is_done_without),
        RULE(stores_said_to_be_down_are_asked_when_nothing_else_helps),
        RULE(three_stores_down_for_good_are_lost),
        RULE(stores_that_come_and_go_lose_no_read),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
