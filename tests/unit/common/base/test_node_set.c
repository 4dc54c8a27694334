/* node_set: every index is a member of its own. */
#include "common/base/node_set.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static void each_index_is_added_and_removed_alone(void **state)
{
    struct node_set set = { 0 };

    (void)state;
    for (unsigned i = NODES_MAX; i-- > 0;) {
        assert_false(node_set_has(&set, i));
        node_set_add(&set, i);
        assert_int_equal(node_set_first(&set), i);
    }
    for (unsigned i = 0; i < NODES_MAX; i++) {
        assert_true(node_set_has(&set, i) && !node_set_is_empty(&set));
        node_set_remove(&set, i);
        assert_int_equal(node_set_first(&set), i + 1);
    }
    assert_true(node_set_is_empty(&set));
}

static void sets_are_combined_and_shared(void **state)
{
    struct shared_node_set shared = { 0 };
    struct node_set set = { 0 }, other;

    (void)state;
    shared_node_set_add(&shared, 64);
    shared_node_set_add(&shared, NODES_MAX - 1);
    other = shared_node_set_load(&shared);
    node_set_add_all(&set, &other);
    shared_node_set_remove(&shared, NODES_MAX - 1);
    other = shared_node_set_take(&shared);
    node_set_remove_all(&set, &other);
    assert_int_equal(node_set_first(&set), NODES_MAX - 1);
    other = shared_node_set_load(&shared);
    assert_true(node_set_is_empty(&other));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_index_is_added_and_removed_alone),
        cmocka_unit_test(sets_are_combined_and_shared),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
