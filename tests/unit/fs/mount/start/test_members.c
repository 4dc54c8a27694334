/* members: stores come and go while the mount runs, and the next start finds them so. */
#include "common/base/err.h"
#include "fs/mount/start/members.h"
#include "tests/support/data_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static unsigned up_count(struct data_rig *r)
{
    return store_set_up_count(&r->fs.stores);
}

/* A cluster that was in use: a fragment on each store. */
static void make_used(struct data_rig *r)
{
    data_rig_must_open(r);
    assert_int_equal(data_rig_put(r, 1), r->fs.stores.count);
    data_rig_close(r);
}

static struct ns_node changed;

static int change(struct data_rig *r, const char *node, const char *path, enum ns_node_state state)
{
    const struct node_change c = { .name = node, .place = path, .state = state };

    return data_member_change(&r->fs, &c, &changed, r->why);
}

/* ---- replace ---- */

static int replace(struct data_rig *r, const char *node, const char *path)
{
    return change(r, node, path, NS_NODE_IN);
}

static void a_lost_store_is_replaced_by_an_empty_one(void **state)
{
    struct data_rig *r = *state;

    make_used(r);
    data_rig_move(r, "data/nodes/n3", "aside");
    data_rig_mkdir(r, "new");
    data_rig_must_open(r);
    assert_int_equal(up_count(r), 4);
    assert_int_equal(replace(r, "n3", data_rig_path(r, "new")), 0);
    assert_int_equal(up_count(r), 5);
    assert_string_equal(r->fs.stores.entries[2].path, data_rig_path(r, "new"));
    assert_int_equal(data_rig_check(r, 1), 4); /* it is empty */
    assert_int_equal(data_rig_put(r, 2), 5);   /* and used */
    data_rig_close(r);
    data_rig_move(r, "aside", "data/nodes/n3"); /* the old one comes back too late */
    data_rig_must_open(r);
    assert_int_equal(data_rig_check(r, 2), 5);
    assert_int_equal(data_rig_check(r, 1), 4);
}

static void a_replaced_store_may_lie_in_its_old_place(void **state)
{
    struct data_rig *r = *state;

    make_used(r);
    data_rig_remove(r, "data/nodes/n3");
    data_rig_mkdir(r, "data/nodes/n3");
    data_rig_must_open(r);
    assert_int_equal(replace(r, "n3", data_rig_path(r, "data/nodes/n3")), 0);
    assert_int_equal(data_rig_put(r, 2), 5);
}

static void a_store_that_works_is_not_thrown_away(void **state)
{
    struct data_rig *r = *state;

    make_used(r);
    data_rig_mkdir(r, "new");
    data_rig_must_open(r);
    assert_int_equal(replace(r, "n2", data_rig_path(r, "new")), -EBUSY);
    assert_non_null(strstr(r->why, "would be lost"));
    assert_int_equal(data_rig_check(r, 1), 5);
    data_rig_close(r);
    data_rig_must_open(r);
    assert_int_equal(data_rig_check(r, 1), 5);
}

/* Its directory was removed under the running mount: it looks up until something is written. */
static void a_store_whose_directory_is_gone_may_be_replaced_at_once(void **state)
{
    struct data_rig *r = *state;

    make_used(r);
    data_rig_mkdir(r, "new");
    data_rig_must_open(r);
    data_rig_remove(r, "data/nodes/n2");
    assert_int_equal(replace(r, "n2", data_rig_path(r, "new")), 0);
    assert_int_equal(data_rig_put(r, 2), 5);
}

static void what_cannot_replace_is_refused_with_a_sentence(void **state)
{
    struct data_rig *r = *state;
    char path[DATA_PATH_BYTES];

    make_used(r);
    data_rig_move(r, "data/nodes/n3", "aside");
    data_rig_mkdir(r, "full");
    data_rig_write(r, "full/film.mkv", "mine");
    data_rig_must_open(r);
    assert_int_equal(replace(r, "n9", data_rig_path(r, "full")), -ENOENT);
    assert_non_null(strstr(r->why, "no node n9"));
    assert_int_equal(replace(r, "n3", data_rig_path(r, "full")), -ENOTEMPTY);
    assert_non_null(strstr(r->why, "is not empty"));
    assert_int_equal(replace(r, "n3", data_rig_path(r, "nowhere")), -ENOENT);
    assert_non_null(strstr(r->why, "does not exist"));
    memset(path, 'x', sizeof(path));
    path[0] = '/';
    path[DATA_PATH_DIR_BYTES_MAX + 1] = '\0';
    assert_int_equal(replace(r, "n3", path), -ENAMETOOLONG);
    assert_non_null(strstr(r->why, "too long"));
    assert_int_equal(up_count(r), 4);
    data_rig_close(r);
    data_rig_move(r, "aside", "data/nodes/n3"); /* nothing was recorded */
    data_rig_must_open(r);
    assert_int_equal(data_rig_check(r, 1), 5);
}

/* ---- add ---- */

static void a_store_is_added_and_found_at_the_next_start(void **state)
{
    struct data_rig *r = *state;

    make_used(r);
    data_rig_mkdir(r, "new");
    data_rig_must_open(r);
    assert_int_equal(change(r, NULL, data_rig_path(r, "new"), NS_NODE_IN), 0);
    assert_string_equal(changed.name, "n6");
    assert_int_equal(up_count(r), 6);
    assert_int_equal(data_rig_put(r, 2), 6);
    data_rig_close(r);
    data_rig_must_open(r);
    assert_int_equal(data_rig_check(r, 2), 6);
}

static void a_disk_that_no_store_knows_is_added_by_the_start(void **state)
{
    struct data_rig *r = *state;

    make_used(r);
    data_rig_mkdir(r, "new");
    r->fs.opt.disks[0] = data_rig_path(r, "new");
    r->fs.opt.disk_count = 1;
    for (unsigned i = 0; i < 2; i++) { /* the second time it is known */
        data_rig_must_open(r);
        assert_int_equal(up_count(r), 6);
        data_rig_close(r);
    }
}

static void a_folder_with_files_is_not_taken_as_a_store(void **state)
{
    struct data_rig *r = *state;

    make_used(r);
    data_rig_must_open(r);
    assert_int_equal(change(r, NULL, data_rig_path(r, "data"), NS_NODE_IN), -ENOTEMPTY);
    assert_non_null(strstr(r->why, "give an empty directory"));
    assert_int_equal(change(r, NULL, data_rig_path(r, "nowhere"), NS_NODE_IN), -ENOENT);
    assert_int_equal(up_count(r), 5);
}

/* ---- empty, remove ---- */

static void a_store_in_use_is_not_removed(void **state)
{
    struct data_rig *r = *state;

    make_used(r);
    data_rig_must_open(r);
    assert_int_equal(change(r, "n2", NULL, NS_NODE_GONE), -EBUSY);
    assert_non_null(strstr(r->why, "vstackfs node drain n2"));
    assert_int_equal(change(r, "n2", NULL, NS_NODE_DRAINING), 0);
    assert_int_equal(change(r, "n2", NULL, NS_NODE_GONE), -EBUSY);
    assert_non_null(strstr(r->why, "still holds 1 fragments"));
    data_rig_close(r);
    data_rig_must_open(r); /* it is still to be emptied */
    assert_int_equal(atomic_load(&r->fs.stores.entries[1].takes), STORE_TAKES_NOTHING);
    assert_int_equal(change(r, "n2", NULL, NS_NODE_IN), 0);
    assert_int_equal(atomic_load(&r->fs.stores.entries[1].takes), STORE_TAKES_ALL);
}

static void a_lost_store_is_removed_for_good(void **state)
{
    struct data_rig *r = *state;

    make_used(r);
    data_rig_remove(r, "data/nodes/n3");
    data_rig_mkdir(r, "new");
    data_rig_must_open(r);
    assert_int_equal(change(r, "n3", NULL, NS_NODE_GONE), 0);
    assert_true(store_set_is_removed(&r->fs.stores, 2));
    assert_int_equal(change(r, "n3", NULL, NS_NODE_IN), -ESTALE);
    data_rig_close(r);
    data_rig_must_open(r);
    assert_int_equal(r->fs.stores.count, 4);
    assert_int_equal(change(r, NULL, data_rig_path(r, "new"), NS_NODE_IN), 0);
    assert_string_equal(changed.name, "n6"); /* its number is not used again */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DATA_TEST(a_lost_store_is_replaced_by_an_empty_one),
        DATA_TEST(a_replaced_store_may_lie_in_its_old_place),
        DATA_TEST(a_store_that_works_is_not_thrown_away),
        DATA_TEST(a_store_whose_directory_is_gone_may_be_replaced_at_once),
        DATA_TEST(what_cannot_replace_is_refused_with_a_sentence),
        DATA_TEST(a_store_is_added_and_found_at_the_next_start),
        DATA_TEST(a_disk_that_no_store_knows_is_added_by_the_start),
        DATA_TEST(a_folder_with_files_is_not_taken_as_a_store),
        DATA_TEST(a_store_in_use_is_not_removed),
        DATA_TEST(a_lost_store_is_removed_for_good),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
