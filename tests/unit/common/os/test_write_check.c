/* write_check: only the disk's own errors count. Frozen and read-only disks need root, and are in
 * tests/e2e/cases/verdict.sh. */
#include "common/os/write_check.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void what_is_missing_is_no_error_of_the_disk(void **state)
{
    (void)state;
    assert_int_equal(write_check("/dev/shm", NULL), 0);
    assert_int_equal(write_check("/dev/shm", "no/such/file"), 0);
    assert_int_equal(write_check("/no/such/directory", NULL), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = { cmocka_unit_test(what_is_missing_is_no_error_of_the_disk) };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
