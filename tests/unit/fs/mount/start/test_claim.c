/* A mount writes only into a directory that is its own, or can become it. */
#include "fs/mount/start/claim.h"
#include "tests/support/data_rig.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void check_refused(struct data_rig *r, int error, const char *words)
{
    assert_int_equal(data_claim_check(&r->fs.opt, r->why), error);
    if (strstr(r->why, words) == NULL)
        fail_msg("no \"%s\" in: %s", words, r->why);
}

static void an_empty_or_missing_directory_can_be_taken(void **state)
{
    struct data_rig *r = *state;

    assert_int_equal(data_claim_check(&r->fs.opt, r->why), 0);
    assert_false(data_rig_exists(r, "data"));
    data_rig_mkdir(r, "data");
    data_rig_mkdir(r, "data/lost+found");
    data_rig_write(r, "data/lock", "");
    assert_int_equal(data_claim_check(&r->fs.opt, r->why), 0);
}

static void a_folder_of_somebody_else_is_refused(void **state)
{
    struct data_rig *r = *state;

    data_rig_mkdir(r, "data");
    data_rig_write(r, "data/lock", "theirs");
    data_rig_write(r, "data/photo.jpg", "mine");
    check_refused(r, -ENOTEMPTY, "contains other files (photo.jpg)");
    assert_non_null(strstr(r->why, r->data_dir));
}

static void a_used_data_directory_stays_ours_whatever_was_put_there(void **state)
{
    struct data_rig *r = *state;

    data_rig_must_open(r);
    data_rig_close(r);
    data_rig_write(r, "data/notes.txt", "mine");
    assert_int_equal(data_claim_check(&r->fs.opt, r->why), 0);
}

static void a_file_of_a_cluster_is_read_first(void **state)
{
    struct data_rig *r = *state;

    r->fs.opt.cluster_file = data_rig_path(r, "cluster.json");
    check_refused(r, -ENOENT, "cluster.json");
    data_rig_write(r, "cluster.json", "{ \"version\": ");
    assert_true(data_claim_check(&r->fs.opt, r->why) < 0);
    assert_non_null(strstr(r->why, "cluster.json"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DATA_TEST(an_empty_or_missing_directory_can_be_taken),
        DATA_TEST(a_folder_of_somebody_else_is_refused),
        DATA_TEST(a_used_data_directory_stays_ours_whatever_was_put_there),
        DATA_TEST(a_file_of_a_cluster_is_read_first),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
