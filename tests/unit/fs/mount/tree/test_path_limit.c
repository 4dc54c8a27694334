/* Rules of fs/mount/tree/path_limit.h for what an earlier version has stored beyond the limits.
 * tests/e2e/cases/path_limits.sh has the others. */
#include "fs/mount/inbox/inbox.h"
#include "fs/mount/tree/path_limit.h"
#include "tests/support/names_rig.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

#define ROOT       NS_INO_ROOT
#define OLD_DEPTH  (PATH_LIMIT_DIR_DEPTH_MAX + 20)
#define LONG_DEPTH 17 /* of directories with the longest name: more than the trash records */

static const struct names_caller caller = { .uid = 1000, .gid = 1000 };

/* Create a name without the check. */
static uint64_t store(struct names_rig *r, uint64_t parent, const char *name, uint32_t type)
{
    const struct ns_entry e = { .kind = NS_E_CREATE,
                                .parent = parent,
                                .name = name,
                                .name_len = strlen(name),
                                .attr = { .mode = type | 0755 } };
    struct ns_answer answer;

    assert_int_equal(vsfs_change(r->fs, &e, &answer), 0);
    return answer.attr.ino;
}

/* dirs[n] is at depth n. */
static void store_chain(struct names_rig *r, const char *name, unsigned depth, uint64_t *dirs)
{
    dirs[0] = ROOT;
    for (unsigned n = 1; n <= depth; n++)
        dirs[n] = store(r, dirs[n - 1], name, S_IFDIR);
}

static int make(struct names_rig *r, uint64_t parent, const char *name, uint32_t type)
{
    struct ns_attr attr;

    return inbox_make(r->fs, &caller, parent, name, strlen(name), type | 0755, 0, NULL, &attr);
}

static void a_tree_that_is_too_deep_can_be_used_and_moved_up_but_not_down(void **state)
{
    struct names_rig *r = *state;
    const uint64_t other = names_rig_mkdir(r, ROOT, "other");
    uint64_t dirs[OLD_DEPTH + 1];

    store_chain(r, "d", OLD_DEPTH, dirs);
    assert_int_equal(make(r, dirs[OLD_DEPTH], "d", S_IFDIR), -ENAMETOOLONG);
    names_rig_put(r, dirs[OLD_DEPTH], "file", "kept");
    assert_int_equal(names_rig_rename(r, ROOT, "d", other, "d", 0), -ENAMETOOLONG);
    assert_int_equal(names_rig_rename(r, ROOT, "d", ROOT, "renamed", 0), 0);
    /* One level up, where it is still too deep */
    assert_int_equal(names_rig_rename(r, dirs[2], "d", other, "d", 0), 0);
    assert_int_equal(make(r, dirs[OLD_DEPTH], "d", S_IFDIR), -ENAMETOOLONG);
    assert_int_equal(names_rig_rename(r, dirs[100], "d", ROOT, "d", 0), 0);
    assert_int_equal(make(r, dirs[OLD_DEPTH], "d", S_IFDIR), 0);
    names_rig_check(r, dirs[OLD_DEPTH], "file", "kept");
}

static void a_path_that_is_too_long_takes_no_new_name_and_can_be_deleted(void **state)
{
    struct names_rig *r = *state;
    char name[NS_NAME_BYTES_MAX + 1] = "";
    uint64_t dirs[LONG_DEPTH + 1], dir, file;
    struct ns_attr attr;
    struct inode *i;

    memset(name, 'x', NS_NAME_BYTES_MAX);
    store_chain(r, name, LONG_DEPTH, dirs);
    dir = dirs[LONG_DEPTH];
    file = store(r, dir, "old", S_IFREG);
    names_rig_put(r, ROOT, "new", "text");

    assert_int_equal(inbox_create(r->fs, &caller, dir, "new", 3, 0644, &i), -ENAMETOOLONG);
    assert_int_equal(make(r, dir, "new", S_IFIFO), -ENAMETOOLONG);
    assert_int_equal(inbox_link(r->fs, file, dir, "new", 3, &attr), -ENAMETOOLONG);
    assert_int_equal(names_rig_rename(r, ROOT, "new", dir, "new", 0), -ENAMETOOLONG);
    assert_int_equal(names_rig_rename(r, dir, "old", dir, "older", 0), -ENAMETOOLONG);

    assert_int_equal(names_rig_rename(r, dir, "old", dirs[LONG_DEPTH - 1], "older", 0), 0);
    assert_int_equal(names_rig_unlink(r, dirs[LONG_DEPTH - 1], "older"), 0);
    for (unsigned n = LONG_DEPTH; n-- > 0;)
        assert_int_equal(inbox_rmdir(r->fs, dirs[n], name, NS_NAME_BYTES_MAX), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NAMES_TEST(a_tree_that_is_too_deep_can_be_used_and_moved_up_but_not_down),
        NAMES_TEST(a_path_that_is_too_long_takes_no_new_name_and_can_be_deleted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
