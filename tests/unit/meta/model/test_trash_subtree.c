/* The names of directories that belong to the folder above. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "meta/model/trash_subtree.h"

#include <string.h>

static void dates_and_numbers_are_no_subtrees(void **state)
{
    static const char *const dated[] = { "2026", "07", "2026-03-01", "cam1_20260301" };
    static const char *const others[] = { "cam1", "Season 01", "Alien (1979)", "-", "4K" };

    (void)state;
    for (size_t n = 0; n < sizeof(dated) / sizeof(dated[0]); n++)
        assert_true(trash_is_dated(dated[n], strlen(dated[n])));
    for (size_t n = 0; n < sizeof(others) / sizeof(others[0]); n++)
        assert_false(trash_is_dated(others[n], strlen(others[n])));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(dates_and_numbers_are_no_subtrees),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
