/* The folder of a benchmark, on a disk. */
#include "common/base/err.h"
#include "fs/admin/bench/place.h"
#include "tests/support/temp_dir.h"
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static char dir[TEMP_DIR_BYTES], why[VS_WHY_BYTES];
static struct place p;

static int setup(void **state)
{
    (void)state;
    temp_dir_make(dir);
    return place_open(&p, dir, NULL, 1e6, why);
}

static int teardown(void **state)
{
    (void)state;
    place_close(&p, true, why);
    temp_dir_remove(dir);
    return 0;
}

static void films_and_small_files_are_removed_with_the_folder(void **state)
{
    char path[PLACE_PATH_BYTES];
    uint64_t bytes = 0;
    struct stat st;

    (void)state;
    assert_int_equal(place_begin_films(&p, 2, 1 << 20, why), 0);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(place_put_film(&p, i, 1 << 20, &bytes, why), 0);
        place_film_path(&p, i, path);
        assert_int_equal(stat(path, &st), 0);
        assert_int_equal(st.st_size, bytes);
    }
    assert_int_equal(place_begin_films(&p, 1, 1 << 20, why), 0);
    assert_int_equal(stat(path, &st), -1);
    assert_int_equal(place_put_film(&p, 0, 1 << 20, &bytes, why), 0);
    assert_int_equal(place_put_smalls(&p, 20, 4096, why), 0);
    assert_int_equal(place_close(&p, false, why), 0);
    assert_int_equal(rmdir(dir), 0); /* nothing is left */
    assert_int_equal(mkdir(dir, 0700), 0);
}

static void the_file_of_somebody_else_stays(void **state)
{
    char path[PLACE_PATH_BYTES + 16];
    struct stat st;
    int fd;

    (void)state;
    snprintf(path, sizeof(path), "%s/theirs.mkv", p.read_dir);
    fd = open(path, O_CREAT | O_WRONLY, 0600);
    assert_true(fd >= 0);
    close(fd);
    assert_int_equal(place_put_smalls(&p, 3, 4096, why), 0);
    assert_int_equal(place_close(&p, false, why), -EBUSY);
    assert_non_null(strstr(why, "remove it by hand"));
    assert_int_equal(stat(path, &st), 0);
}

static void more_than_the_disk_has_is_refused_before_a_byte_is_written(void **state)
{
    (void)state;
    assert_int_equal(place_begin_films(&p, 1000, UINT64_C(1) << 50, why), -ENOSPC);
    assert_non_null(strstr(why, "smaller --size"));
    assert_int_equal(p.films_end, 0);
}

static void a_folder_that_cannot_be_written_is_named(void **state)
{
    struct place none;

    (void)state;
    assert_int_equal(place_open(&none, "/proc", NULL, 1e6, why), -ENOENT);
    assert_non_null(strstr(why, "/proc"));
    assert_int_equal(place_close(&none, false, why), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(films_and_small_files_are_removed_with_the_folder, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(the_file_of_somebody_else_stays, setup, teardown),
        cmocka_unit_test_setup_teardown(more_than_the_disk_has_is_refused_before_a_byte_is_written,
                                        setup, teardown),
        cmocka_unit_test(a_folder_that_cannot_be_written_is_named),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
