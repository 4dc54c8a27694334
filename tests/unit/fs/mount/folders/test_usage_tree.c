/* The sums of the usage tree follow links, moves and dropped directories. */
#include "fs/mount/folders/usage_tree.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { TOP = 16, MIDDLE, INNER, FILE_A, FILE_B };

struct fixture {
    struct usage_tree tree;
    struct usage_dir *top, *middle, *inner;
};

static int setup(void **state)
{
    static struct fixture f;

    f.top = usage_tree_add_dir(&f.tree, TOP);
    f.middle = usage_tree_add_dir(&f.tree, MIDDLE);
    f.inner = usage_tree_add_dir(&f.tree, INNER);
    f.top->limit_bytes = 100;
    f.inner->limit_bytes = 60;
    *state = &f;
    return usage_dir_move(f.middle, f.top) + usage_dir_move(f.inner, f.middle);
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    usage_tree_close(&f->tree);
    return 0;
}

static void a_file_counts_once_for_each_name(void **state)
{
    struct fixture *f = *state;

    for (int repeat = 0; repeat < 2; repeat++) {
        assert_int_equal(usage_tree_link(&f->tree, FILE_A, f->inner, 1, 50), 0);
        assert_int_equal(usage_tree_link(&f->tree, FILE_A, f->middle, 1, 50), 0);
    }
    assert_int_equal(f->top->used_bytes, 100);
    assert_null(usage_tree_exceeded(&f->tree, FILE_A));
    usage_tree_resize(&f->tree, FILE_A, 51);
    assert_ptr_equal(usage_tree_exceeded(&f->tree, FILE_A), f->top);
    usage_tree_unlink(&f->tree, FILE_A, f->middle, 1);
    assert_int_equal(f->top->used_bytes, 51);
}

static void the_committed_name_replaces_the_provisional_one(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(usage_tree_place(&f->tree, FILE_A, f->inner, 10), 0);
    assert_int_equal(usage_tree_link(&f->tree, FILE_A, f->middle, 1, 10), 0);
    assert_int_equal(usage_tree_place(&f->tree, FILE_A, f->inner, 10), 0);
    assert_int_equal(usage_tree_place(&f->tree, FILE_A, NULL, 0), 0);
    assert_int_equal(f->inner->used_bytes, 0);
    assert_int_equal(f->top->used_bytes, 10);
}

static void a_dropped_directory_leaves_the_limits_below_it(void **state)
{
    struct fixture *f = *state;

    assert_int_equal(usage_tree_link(&f->tree, FILE_A, f->inner, 1, 7), 0);
    for (uint64_t n = 0; n < 5000; n++)
        assert_int_equal(usage_tree_link(&f->tree, FILE_B + n, f->middle, 2 * n + 1, 1), 0);
    assert_int_equal(f->top->used_bytes, 5007);
    assert_int_equal(usage_dir_move(f->middle, f->inner), -ELOOP);
    usage_tree_drop_dir(&f->tree, f->middle);
    assert_int_equal(f->top->used_bytes, 0);
    assert_null(usage_tree_dir(&f->tree, MIDDLE));
    assert_null(f->inner->parent);
    assert_int_equal(f->inner->used_bytes, 7);
    assert_int_equal(f->tree.name_count, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_file_counts_once_for_each_name, setup, teardown),
        cmocka_unit_test_setup_teardown(the_committed_name_replaces_the_provisional_one, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_dropped_directory_leaves_the_limits_below_it, setup,
                                        teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
