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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(what_is_left_on_a_leaving_store_is_looked_for_once, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(another_machine_or_domain_is_a_change, set_up, tear_down),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
