/* A replica that was away for longer than the others keep gets a snapshot, whatever happens on the
 * way; and goes on as if it had never been away. */
#include "common/base/err.h"
#include "meta/replica/snapshots.h"
#include "tests/support/snapshot_rig.h"
#include "tests/support/temp_dir.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define AWAY_CHANGES (3 * SNAPSHOT_RIG_RING)

struct snapshot_fixture {
    struct snapshot_rig r;
    char dir[TEMP_DIR_BYTES];
    bool on_disk;
    _Atomic unsigned fault_at, fault;
};

static int setup(void **state)
{
    struct snapshot_fixture *f = calloc(1, sizeof(*f));

    snapshot_rig_start(&f->r, NULL);
    *state = f;
    return 0;
}

static int setup_disk(void **state)
{
    struct snapshot_fixture *f = calloc(1, sizeof(*f));

    f->on_disk = true;
    temp_dir_make(f->dir);
    snapshot_rig_start(&f->r, f->dir);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct snapshot_fixture *f = *state;

    snapshot_rig_stop(&f->r);
    if (f->on_disk)
        temp_dir_remove(f->dir);
    free(f);
    return 0;
}

/* Somebody that does not lead is away until the others have dropped what it lacks. */
static unsigned go_away(struct snapshot_fixture *f)
{
    unsigned away;

    snapshot_rig_change(&f->r);
    snapshot_rig_settle(&f->r);
    away = snapshot_rig_leader(&f->r) == 0 ? 1 : 0;
    snapshot_rig_down(&f->r, away);
    for (unsigned i = 0; i < AWAY_CHANGES; i++)
        snapshot_rig_change(&f->r);
    return away;
}

/* An election adds an entry at any moment. Only that may explain a difference. */
static void all_are_equal(struct snapshot_fixture *f)
{
    uint64_t slot = snapshot_rig_settle(&f->r);

    while (!snapshot_rig_equal(&f->r, 0, 1) || !snapshot_rig_equal(&f->r, 0, 2)) {
        uint64_t before = slot;

        slot = snapshot_rig_settle(&f->r);
        assert_true(slot > before);
    }
}

/* The others go away in turn: whoever is left must have been a whole member. */
static void leads_afterwards(struct snapshot_fixture *f, unsigned node)
{
    for (unsigned tries = 0; snapshot_rig_leader(&f->r) != (int)node; tries++) {
        int leader = snapshot_rig_leader(&f->r);

        assert_true(tries < 50);
        if (leader < 0) {
            snapshot_rig_settle(&f->r);
            continue;
        }
        snapshot_rig_down(&f->r, (unsigned)leader);
        snapshot_rig_change(&f->r);
        snapshot_rig_up(&f->r, (unsigned)leader);
        snapshot_rig_settle(&f->r);
    }
    snapshot_rig_change(&f->r);
}

static void one_that_was_away_for_too_long_gets_a_snapshot_and_leads(void **state)
{
    struct snapshot_fixture *f = *state;
    unsigned away = go_away(f);

    snapshot_rig_up(&f->r, away);
    all_are_equal(f);
    assert_int_equal(f->r.node[away].installed, 1);
    leads_afterwards(f, away);
    all_are_equal(f);
}

/* Its acceptor holds nothing of what the snapshot brought: it must not be taken for a lost disk. */
static void after_a_restart_it_is_still_a_member(void **state)
{
    struct snapshot_fixture *f = *state;
    unsigned away = go_away(f);

    snapshot_rig_up(&f->r, away);
    all_are_equal(f);
    snapshot_rig_down(&f->r, away);
    snapshot_rig_up(&f->r, away);
    snapshot_rig_change(&f->r);
    all_are_equal(f);
    assert_int_equal(f->r.node[away].installed, 1);
}

/* ---- faults ---- */

enum fault { FAULT_LOST, FAULT_REFUSED, FAULT_CHANGED, FAULT_OF_ANOTHER, FAULTS };

static int fault_ask(void *arg, unsigned count, uint32_t from, uint32_t to)
{
    struct snapshot_fixture *f = arg;

    (void)from;
    (void)to;
    if (count != f->fault_at)
        return 0;
    return f->fault == FAULT_LOST ? -ETIMEDOUT : f->fault == FAULT_REFUSED ? -ECONNREFUSED : 0;
}

static void fault_answer(void *arg, unsigned count, struct vs_buf *answer)
{
    struct snapshot_fixture *f = arg;

    if (count != f->fault_at)
        return;
    if (f->fault == FAULT_CHANGED)
        answer->data[answer->len / 2] ^= 1;
    if (f->fault == FAULT_OF_ANOTHER)
        answer->len = 0;
}

static void whatever_happens_to_an_ask_it_comes_to_the_same_in_the_end(void **state)
{
    struct snapshot_fixture *f = *state;

    f->r.on_ask = fault_ask;
    f->r.on_answer = fault_answer;
    f->r.arg = f;
    for (f->fault = 0; f->fault < FAULTS; f->fault++) {
        unsigned away, before;

        f->fault_at = UINT32_MAX;
        away = go_away(f);
        before = f->r.node[away].installed;
        f->fault_at = f->r.asks;
        snapshot_rig_up(&f->r, away);
        all_are_equal(f);
        assert_int_equal(f->r.node[away].installed, before + 1);
        assert_true(f->r.asks > f->fault_at + 1);
    }
}

/* The one that gives dies in the middle; the next leader gives another. */
static int kill_giver(void *arg, unsigned count, uint32_t from, uint32_t to)
{
    struct snapshot_fixture *f = arg;

    (void)count;
    (void)from;
    if (f->fault == 0)
        f->fault = to;
    return f->fault == to ? -ECONNRESET : 0; /* it never answers again */
}

static void if_the_one_that_gives_dies_another_one_does(void **state)
{
    struct snapshot_fixture *f = *state;
    unsigned away = go_away(f);

    f->r.on_ask = kill_giver;
    f->r.arg = f;
    f->fault = 0;
    snapshot_rig_up(&f->r, away);
    while (f->fault == 0)
        snapshot_rig_change(&f->r);
    snapshot_rig_down(&f->r, f->fault - 1);
    snapshot_rig_settle(&f->r);
    snapshot_rig_change(&f->r);
    snapshot_rig_up(&f->r, f->fault - 1);
    f->r.on_ask = NULL;
    all_are_equal(f);
}

/* Down while it is being brought up to date, at every ask in turn. */
static void ended_in_the_middle_it_begins_again(void **state)
{
    struct snapshot_fixture *f = *state;
    unsigned away = go_away(f), before = f->r.asks;

    for (unsigned round = 0; round < 5; round++) {
        snapshot_rig_up(&f->r, away);
        while (f->r.asks == before && f->r.node[away].installed == 0)
            snapshot_rig_pause();
        before = f->r.asks;
        snapshot_rig_down(&f->r, away);
    }
    snapshot_rig_up(&f->r, away);
    all_are_equal(f);
}

static void damage(const struct ns_store *s, const char *name)
{
    char path[TEMP_DIR_BYTES + 32];
    FILE *file;

    snprintf(path, sizeof(path), "%.*s/%s/CURRENT", TEMP_DIR_BYTES, s->dir, name);
    file = fopen(path, "w");
    assert_non_null(file);
    fputs("damaged", file);
    fclose(file);
}

/* Neither the new namespace nor the old one could be opened; a newcomer asks the next member. */
static void where_no_namespace_is_open_none_is_fetched(void **state)
{
    static const _Atomic int go_on;
    char dir[TEMP_DIR_BYTES];
    struct ns_store s;
    const struct snapshots_config config = { .store = &s, .pid = 1 };
    uint64_t slot;

    (void)state;
    temp_dir_make(dir);
    assert_int_equal(ns_store_open(&s, dir, true), 0);
    assert_int_equal(ns_store_fresh(&s), 0);
    damage(&s, "namespace");
    damage(&s, "namespace.new");
    assert_true(ns_store_take(&s) < 0);
    assert_null(s.kv);
    assert_int_equal(snapshot_fetch(&config, 2, &go_on, &slot), -EIO);
    ns_store_close(&s);
    temp_dir_remove(dir);
}

#define SNAPSHOT_TEST(fn) cmocka_unit_test_setup_teardown(fn, setup, teardown)
#define SNAPSHOT_DISK(fn) cmocka_unit_test_setup_teardown(fn, setup_disk, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        SNAPSHOT_TEST(one_that_was_away_for_too_long_gets_a_snapshot_and_leads),
        SNAPSHOT_DISK(one_that_was_away_for_too_long_gets_a_snapshot_and_leads),
        SNAPSHOT_DISK(after_a_restart_it_is_still_a_member),
        SNAPSHOT_TEST(whatever_happens_to_an_ask_it_comes_to_the_same_in_the_end),
        SNAPSHOT_TEST(if_the_one_that_gives_dies_another_one_does),
        SNAPSHOT_DISK(ended_in_the_middle_it_begins_again),
        cmocka_unit_test(where_no_namespace_is_open_none_is_fetched),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
