/* heal_stores: a repair begins anew when something has changed, and when a store that is being
 * emptied does not become empty. */
#include "common/base/clock.h"
#include "meta/repair/heal_stores.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct store_health health; /* of the only store */

static void tell_health(struct chunk_store *s, struct store_health *ret)
{
    (void)s;
    *ret = health;
    ret->why[0] = health.state == STORE_UP ? 0 : '?';
}

static void stop(struct chunk_store *s)
{
    (void)s;
}

static const struct chunk_store_ops ops = { .health = tell_health, .stop = stop };
static struct store_set set;
static struct heal_stores stores;

static int set_up(void **state)
{
    static struct chunk_store store = { .ops = &ops };

    (void)state;
    health = (struct store_health){ .state = STORE_UP, .fragments = 100, .free_bytes = 1 };
    stores = (struct heal_stores){ .count = 0 };
    return store_set_add(&set, 1, "n1", "/disk/1", 0, &store, "");
}

static int tear_down(void **state)
{
    (void)state;
    store_set_close(&set);
    return 0;
}

static bool look(int64_t at_s)
{
    return heal_stores_look(&stores, &set, HEAL_AFTER_NS_DEFAULT, at_s * VS_NS_PER_S);
}

static void what_is_left_on_a_leaving_store_is_looked_for_once(void **state)
{
    (void)state;
    assert_true(look(1));
    assert_false(look(100)); /* it stays: nobody empties it */
    atomic_store(&set.entries[0].takes, STORE_TAKES_NOTHING);
    assert_true(look(101));
    for (int64_t s = 102; s < 130; s++) {
        health.fragments--; /* it goes on */
        assert_false(look(s));
    }
    assert_false(look(135));
    assert_true(look(140));
    assert_false(look(200)); /* the rest cannot be moved */
    health.fragments = 3;
    assert_false(look(201));
    assert_true(look(212));
    health.fragments = 0;
    assert_false(look(213));
    assert_false(look(300));
}

static void another_machine_or_domain_is_a_change(void **state)
{
    (void)state;
    assert_true(look(1));
    health.machine = 7;
    assert_true(look(2));
    atomic_store(&set.entries[0].domain, 9);
    assert_true(look(3));
    assert_false(look(4));
}

static void a_short_outage_keeps_the_layout(void **state)
{
    uint64_t layout;

    (void)state;
    health.machine = 7;
    look(1);
    layout = heal_stores_layout(&stores);
    health.state = STORE_DOWN;
    health.machine = 0;
    assert_true(look(2));
    assert_int_equal(heal_stores_layout(&stores), layout);
    assert_true(look(62));
    assert_int_not_equal(heal_stores_layout(&stores), layout);
}

static void a_store_that_was_gone_before_a_restart_is_not_waited_for_again(void **state)
{
    (void)state;
    node_set_add(&stores.was_gone, 0);
    health.state = STORE_DOWN;
    look(1);
    assert_int_equal(stores.at[0].state, HEAL_STORE_AWAY); /* It may still be starting. */
    look(6);
    assert_int_equal(stores.at[0].state, HEAL_STORE_GONE);
    health.state = STORE_UP;
    look(7);
    health.state = STORE_DOWN;
    look(8);
    look(20);
    assert_int_equal(stores.at[0].state, HEAL_STORE_AWAY);
}

static void a_store_that_is_unheard_is_not_repaired(void **state)
{
    (void)state;
    node_set_add(&stores.was_gone, 0);
    health.state = STORE_UNHEARD;
    look(1);
    look(100);
    assert_int_equal(stores.at[0].state, HEAL_STORE_AWAY);
    health.state = STORE_DOWN;
    assert_true(look(101));
    assert_int_equal(stores.at[0].state, HEAL_STORE_GONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(what_is_left_on_a_leaving_store_is_looked_for_once, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(another_machine_or_domain_is_a_change, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_short_outage_keeps_the_layout, set_up, tear_down),
        cmocka_unit_test_setup_teardown(
            a_store_that_was_gone_before_a_restart_is_not_waited_for_again, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_store_that_is_unheard_is_not_repaired, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
