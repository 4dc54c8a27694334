/* pinned_dir: the pinned path follows the directory, not its name. Mounts over it are tested in
 * tests/e2e/cases/disk_mounted_over.sh. */
#include "common/os/pinned_dir.h"
#include "tests/support/temp_dir.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static void the_path_leads_to_the_directory_that_was_opened(void **state)
{
    char dir[TEMP_DIR_BYTES], name[TEMP_DIR_BYTES + 16], moved[TEMP_DIR_BYTES + 16], child[64];
    struct pinned_dir pin;

    (void)state;
    temp_dir_make(dir);
    snprintf(name, sizeof(name), "%s/a", dir);
    snprintf(moved, sizeof(moved), "%s/b", dir);
    assert_int_equal(pinned_dir_open(&pin, name), -ENOENT);
    assert_int_equal(pinned_dir_make(&pin, name), 0);
    assert_false(pinned_dir_is_hidden(&pin, name));

    assert_int_equal(rename(name, moved), 0);
    assert_int_equal(mkdir(name, 0700), 0);
    assert_true(pinned_dir_is_hidden(&pin, name));
    snprintf(child, sizeof(child), "%s/child", pin.path);
    assert_int_equal(mkdir(child, 0700), 0);
    assert_int_equal(rmdir(name), 0);
    assert_int_equal(rmdir(moved), -1);

    pinned_dir_close(&pin);
    pinned_dir_close(&pin);
    temp_dir_remove(dir);
}

static void a_zeroed_struct_pins_nothing(void **state)
{
    struct pinned_dir pin = { .fd = 0 };

    (void)state;
    assert_false(pinned_dir_is_hidden(&pin, "/nowhere"));
    pinned_dir_close(&pin);
    assert_int_equal(pinned_dir_make(&pin, "/nowhere/below"), -ENOENT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_path_leads_to_the_directory_that_was_opened),
        cmocka_unit_test(a_zeroed_struct_pins_nothing),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
