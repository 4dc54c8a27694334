/* small_files: the limits at which they leave the metadata. */
#include "meta/client/small_files.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define MIB (UINT64_C(1) << 20)
#define GIB (UINT64_C(1) << 30)

static bool go_to_nodes(uint64_t namespace_bytes, uint64_t disk_bytes, uint64_t free_bytes)
{
    const struct small_files_facts facts = { namespace_bytes, disk_bytes, free_bytes };

    return small_files_go_to_nodes(&facts);
}

static void the_budget_holds_on_any_disk(void **state)
{
    (void)state;
    assert_false(go_to_nodes(GIB, 1000 * GIB, 900 * GIB));
    assert_true(go_to_nodes(GIB + 1, 1000 * GIB, 900 * GIB));
    assert_false(go_to_nodes(GIB, 0, 0));
    assert_true(go_to_nodes(GIB + 1, 0, 0));
}

static void a_disk_keeps_two_gib_or_its_half(void **state)
{
    (void)state;
    assert_false(go_to_nodes(MIB, 32 * GIB, 2 * GIB));
    assert_true(go_to_nodes(MIB, 32 * GIB, 2 * GIB - 1));
    assert_false(go_to_nodes(MIB, 100 * MIB, 50 * MIB));
    assert_true(go_to_nodes(MIB, 100 * MIB, 49 * MIB));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_budget_holds_on_any_disk),
        cmocka_unit_test(a_disk_keeps_two_gib_or_its_half),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
