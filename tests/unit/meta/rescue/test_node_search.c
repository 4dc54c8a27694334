/* node_search: nodes are found where V-Stack and its manual put them, and each is listed once. */
#include "meta/rescue/node_search.h"
#include "node/disk/store.h"
#include "tests/support/temp_dir.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

struct fixture {
    char dir[TEMP_DIR_BYTES], path[TEMP_DIR_BYTES + 64];
    struct node_search search;
};

static const char *at(struct fixture *f, const char *name)
{
    snprintf(f->path, sizeof(f->path), "%s/%s", f->dir, name);
    return f->path;
}

static void make_node(struct fixture *f, const char *name, uint8_t number)
{
    const struct vs_id cluster = { { 1 } }, uuid = { { number } };
    struct vs_io *io;

    at(f, name);
    for (char *p = strchr(f->path + 1, '/'); p != NULL; p = strchr(p + 1, '/')) {
        *p = '\0';
        (void)mkdir(f->path, 0700);
        *p = '/';
    }
    assert_int_equal(mkdir(f->path, 0700), 0);
    assert_int_equal(vs_io_posix_new(&io, f->path), 0);
    assert_int_equal(sb_store_format(io, &cluster, &uuid), 0);
    vs_io_free(io);
}

static int setup(void **state)
{
    static struct fixture f;

    f = (struct fixture){ .search.count = 0 };
    temp_dir_make(f.dir);
    *state = &f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    node_search_close(&f->search);
    temp_dir_remove(f->dir);
    return 0;
}

static void a_path_is_a_node_or_has_nodes_below_it(void **state)
{
    struct fixture *f = *state;

    make_node(f, "disk/nodes/n1", 1);
    make_node(f, "disk/.node", 2);
    make_node(f, "disk/node", 3);
    assert_int_equal(node_search_place(&f->search, at(f, "disk")), 0);
    assert_int_equal(node_search_path(&f->search, at(f, "none")), 0);
    assert_int_equal(node_search_path(&f->search, at(f, "disk/")), 3);
    assert_int_equal(node_search_path(&f->search, at(f, "disk/node")), 1);
    assert_int_equal(f->search.count, 3);
    assert_string_equal(f->search.nodes[1].path, at(f, "disk/.node"));
    assert_int_equal(f->search.nodes[1].uuid.b[0], 2);
}

static void a_link_is_listed_once_and_a_clone_twice(void **state)
{
    struct fixture *f = *state;

    make_node(f, "a", 1);
    make_node(f, "clone", 1);
    assert_int_equal(symlink("a", at(f, "link")), 0);
    assert_int_equal(node_search_path(&f->search, f->dir), 3);
    assert_int_equal(f->search.count, 2);
}

static void a_damaged_node_is_listed_with_the_reason(void **state)
{
    struct fixture *f = *state;

    make_node(f, "a", 1);
    assert_int_equal(truncate(at(f, "a/store.id"), 1), 0);
    assert_int_equal(node_search_path(&f->search, f->dir), 1);
    assert_true(f->search.nodes[0].status < 0);
    assert_non_null(f->search.nodes[0].why);
}

static void siblings_differ_in_one_of_the_last_two_names(void **state)
{
    struct fixture *f = *state;

    make_node(f, "disk1/other", 1);
    make_node(f, "disk2/.node", 2);
    make_node(f, "disk3/other", 3);
    assert_int_equal(node_search_siblings(&f->search, at(f, "disk1/.node")), 2);
    assert_int_equal(f->search.nodes[0].uuid.b[0], 1);
    assert_int_equal(f->search.nodes[1].uuid.b[0], 2);
}

static void mounts_are_searched_except_unions_of_disks(void **state)
{
    struct fixture *f = *state;
    FILE *table = fopen(at(f, "mountinfo"), "w");

    make_node(f, "root/disk/.node", 1);
    make_node(f, "root/disk/data/nodes/n1", 2);
    make_node(f, "root/union/.node", 3);
    assert_non_null(table);
    fprintf(table, "1 0 8:1 / %s/root rw - ext4 /dev/sda1 rw\n", f->dir);
    fprintf(table, "2 1 8:17 / %s/root/disk rw - xfs /dev/sdb1 rw\n", f->dir);
    fprintf(table, "3 1 0:40 / %s/root/union rw - fuse.mergerfs pool rw\n", f->dir);
    assert_int_equal(fclose(table), 0);
    assert_int_equal(node_search_mounts(&f->search, at(f, "mountinfo")), 2);
    assert_int_equal(f->search.nodes[0].uuid.b[0], 1);
    assert_int_equal(f->search.nodes[1].uuid.b[0], 2);
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_path_is_a_node_or_has_nodes_below_it),
        T(a_link_is_listed_once_and_a_clone_twice),
        T(a_damaged_node_is_listed_with_the_reason),
        T(siblings_differ_in_one_of_the_last_two_names),
        T(mounts_are_searched_except_unions_of_disks),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
