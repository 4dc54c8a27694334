/* replacement: what is refused before a disk is formatted. */
#include "fs/admin/disks/replacement.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define TB UINT64_C(1000000000000)

static int check(const char *state, uint64_t stored_bytes, uint64_t disk_bytes)
{
    struct vs_json *node = vs_json_object();
    char why[VS_WHY_BYTES];
    int r;

    vs_json_set_text(node, "state", state);
    vs_json_set_u64(node, "stored_bytes", stored_bytes);
    vs_json_set_u64(node, "fragments", stored_bytes > 0);
    r = replacement_check(node, disk_bytes, why);
    vs_json_free(node);
    return r;
}

static void a_working_node_is_replaced_only_if_it_is_empty(void **state)
{
    (void)state;
    assert_int_equal(check("up", 1, TB), -EBUSY);
    assert_int_equal(check("up", 0, TB), 0);
    assert_int_equal(check("readonly", 1, TB), 0);
}

static void the_disk_must_hold_the_data_beside_its_reserve(void **state)
{
    (void)state;
    assert_int_equal(check("down", 18 * TB, 20 * TB), 0);
    assert_int_equal(check("down", 19 * TB, 20 * TB), -ENOSPC);
}

static void a_smaller_reserve_lets_a_smaller_disk_in(void **state)
{
    struct vs_json *node = vs_json_object();
    char why[VS_WHY_BYTES];

    (void)state;
    vs_json_set_text(node, "state", "down");
    vs_json_set_u64(node, "stored_bytes", 19 * TB);
    vs_json_set_u64(node, "reserve_percent", 4);
    assert_int_equal(replacement_check(node, 20 * TB, why), 0);
    vs_json_set_u64(node, "reserve_percent", 5);
    assert_int_equal(replacement_check(node, 20 * TB, why), -ENOSPC);
    vs_json_free(node);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_working_node_is_replaced_only_if_it_is_empty),
        cmocka_unit_test(the_disk_must_hold_the_data_beside_its_reserve),
        cmocka_unit_test(a_smaller_reserve_lets_a_smaller_disk_in),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
