/* A backup is whole under its name, or there is none. */
#include "common/base/err.h"
#include "fs/mount/report/backup.h"
#include "tests/support/fsync_fail.h"
#include "tests/support/names_rig.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

static int backup(struct names_rig *r, const char *path)
{
    struct vs_json *answer = vs_json_object();
    int e;

    r->fs->opt.mountpoint = "/mnt/videos";
    e = backup_run(r->fs, path, answer);
    vs_json_free(answer);
    return e;
}

static void a_backup_that_failed_leaves_no_file(void **state)
{
    struct names_rig *r = *state;
    char path[TEMP_DIR_BYTES + 16], part[TEMP_DIR_BYTES + 32];

    snprintf(path, sizeof(path), "%s/backup", r->rig.dir);
    snprintf(part, sizeof(part), "%s.part", path);
    fsync_fail_dirs(true);
    assert_int_equal(backup(r, path), -EIO);
    fsync_fail_dirs(false);
    assert_int_not_equal(access(path, F_OK), 0);
    assert_int_not_equal(access(part, F_OK), 0);
    assert_int_equal(backup(r, path), 0); /* so the same command can be tried again */
    assert_int_equal(access(path, F_OK), 0);
    assert_int_not_equal(access(part, F_OK), 0);
    assert_int_equal(backup(r, path), -EEXIST);
    assert_int_equal(access(path, F_OK), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        NAMES_TEST(a_backup_that_failed_leaves_no_file),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
