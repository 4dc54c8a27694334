/* disk_array: keeps its content while it grows, leaves no file behind, and reports an error
 * when it cannot grow. */
#include "common/os/disk_array.h"
#include "tests/support/temp_dir.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <unistd.h>

#include <cmocka.h>

static void content_survives_growth_and_the_file_has_no_name(void **state)
{
    const uint32_t count = 300000;
    struct disk_array a = { 0 };
    char dir[TEMP_DIR_BYTES];

    (void)state;
    temp_dir_make(dir);
    for (uint32_t i = 0; i < count; i++) {
        assert_int_equal(disk_array_reserve(&a, dir, (i + 1) * sizeof(i)), 0);
        ((uint32_t *)a.items)[i] = i;
    }
    assert_int_equal(rmdir(dir), 0);
    disk_array_finish(&a);
    for (uint32_t i = 0; i < count; i++)
        assert_int_equal(((uint32_t *)a.items)[i], i);
    disk_array_close(&a);
    disk_array_close(&a);
}

static void an_error_leaves_the_array_unchanged(void **state)
{
    struct disk_array a = { 0 };
    char dir[TEMP_DIR_BYTES];
    size_t bytes;

    (void)state;
    assert_int_equal(disk_array_reserve(&a, "/dev/null/none", 1), -ENOTDIR);
    temp_dir_make(dir);
    assert_int_equal(disk_array_reserve(&a, dir, 1), 0);
    *(char *)a.items = 'x';
    bytes = a.bytes;
    assert_true(disk_array_reserve(&a, dir, SIZE_MAX) < 0);
    assert_int_equal(a.bytes, bytes);
    assert_int_equal(*(char *)a.items, 'x');
    disk_array_close(&a);
    temp_dir_remove(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(content_survives_growth_and_the_file_has_no_name),
        cmocka_unit_test(an_error_leaves_the_array_unchanged),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
