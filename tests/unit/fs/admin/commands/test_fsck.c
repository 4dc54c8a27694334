/* vstackfs fsck: damaged files are named with their times, and the exit code tells the worst. The
 * attributes stand on plain files here. */
#include "tests/support/cli_rig.h"
#include "tests/support/temp_dir.h"
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <cmocka.h>

/* A file with this damage. Skips where the file system keeps no attributes. */
static void put_file(struct cli_rig *r, const char *name, const char *damage)
{
    cli_rig_write(r, name, "bytes");
    if (setxattr(cli_rig_path(r, name), "user.vstack.damage", damage, strlen(damage), 0) < 0) {
        print_message("no user attributes here\n");
        skip();
    }
}

#define RANGE(state, times)                                                                        \
    "{\"state\":\"" state "\",\"ranges\":[{\"state\":\"" state                                     \
    "\",\"offset\":4096,\"bytes\":1000" times "}],\"ranges_complete\":true}"

static void the_worst_file_decides_the_exit_code(void **state)
{
    struct cli_rig *r = *state;

    put_file(r, "whole.mkv", "{\"state\":\"stored\",\"ranges\":[]}");
    assert_int_equal(RUN(r, "fsck", r->mount), 0);
    assert_non_null(strstr(r->out, "1 file checked: no problems found\n"));
    put_file(r, "risk.iso", RANGE("degraded", ""));
    assert_int_equal(RUN(r, "fsck", r->mount), CLI_DEGRADED);
    assert_non_null(strstr(r->out, "/risk.iso bytes 4096-5095  at risk\n"));
    assert_non_null(strstr(r->out, "2 files checked, 1 is at risk\n"));
    assert_int_equal(mkdir(cli_rig_path(r, "Series"), 0700), 0);
    put_file(r, "Series/film.mkv", RANGE("lost", ",\"from_ms\":2470900,\"to_ms\":2480000"));
    put_file(r, "away.mkv", RANGE("away", ",\"from_ms\":0,\"to_ms\":360000001"));
    assert_int_equal(RUN(r, "fsck", r->mount), CLI_LOST);
    assert_non_null(strstr(r->out, "/Series/film.mkv 00:41:10-00:41:20  is lost\n"));
    assert_non_null(
        strstr(r->out, "/away.mkv 00:00:00-100:00:01  cannot be read until the missing"));
    assert_non_null(strstr(r->out, "4 files checked, 2 cannot be read whole, 1 is at risk\n"));
    assert_non_null(strstr(r->out, "copy them in again"));
    assert_non_null(strstr(r->out, "bring the missing nodes back"));
}

static void json_is_one_document(void **state)
{
    struct cli_rig *r = *state;
    struct vs_json *j = NULL;

    put_file(r, "a", RANGE("lost", ""));
    put_file(r, "b", RANGE("away", ""));
    put_file(r, "c", "{\"state\":\"stored\",\"ranges\":[]}");
    assert_int_equal(RUN(r, "fsck", "--json", r->mount), CLI_LOST);
    assert_int_equal(vs_json_parse(r->out, strlen(r->out), &j), 0);
    assert_int_equal(vs_json_count(vs_json_get(j, "files")), 2);
    assert_int_equal(cli_number(j, "checked"), 3);
    assert_int_equal(cli_number(j, "lost"), 1);
    assert_int_equal(cli_number(j, "away"), 1);
    vs_json_free(j);
}

static void the_stores_are_asked_to_verify_each_file(void **state)
{
    struct cli_rig *r = *state;
    char command[128];
    struct stat st;

    put_file(r, "film.mkv", "{\"state\":\"stored\",\"ranges\":[]}");
    assert_int_equal(stat(cli_rig_path(r, "film.mkv"), &st), 0);
    snprintf(command, sizeof(command), "{\"command\":\"verify\",\"inode\":%llu,\"from\":0}",
             (unsigned long long)st.st_ino);
    cli_rig_answer(r, command, "{\"ok\":true,\"damaged\":2,\"skipped\":0}");
    assert_int_equal(RUN(r, "fsck", "--verify", cli_rig_path(r, "film.mkv")), CLI_DEGRADED);
    assert_non_null(strstr(r->out, "/film.mkv has 2 damaged fragments"));
    assert_true(cli_rig_was_sent(r, command));
}

static void a_file_passes_only_if_a_reader_and_all_its_nodes_accept_it(void **state)
{
    struct cli_rig *r = *state;
    char command[128];
    struct stat st;

    put_file(r, "film.mkv", "{\"state\":\"stored\",\"ranges\":[]}");
    assert_int_equal(stat(cli_rig_path(r, "film.mkv"), &st), 0);
    snprintf(command, sizeof(command), "{\"command\":\"verify\",\"inode\":%llu,\"from\":0}",
             (unsigned long long)st.st_ino);
    cli_rig_answer(r, command, "{\"ok\":true,\"damaged\":0,\"damage\":" RANGE("lost", "") "}");
    assert_int_equal(RUN(r, "fsck", "--verify", cli_rig_path(r, "film.mkv")), CLI_LOST);
    assert_non_null(strstr(r->out, "/film.mkv bytes 4096-5095  is lost\n"));
    cli_rig_answer(r, command, "{\"ok\":true,\"damaged\":0,\"skipped\":3}");
    assert_int_equal(RUN(r, "fsck", "--verify", cli_rig_path(r, "film.mkv")), 1);
    assert_non_null(strstr(r->err, "could not verify 3 fragments"));
}

static void what_cannot_be_checked_is_a_failure(void **state)
{
    struct cli_rig *r = *state;

    put_file(r, "film.mkv", "{");
    assert_int_equal(RUN(r, "fsck", r->mount), 1);
    assert_non_null(strstr(r->out, "1 file checked, 1 could not be checked"));
    assert_int_equal(RUN(r, "fsck", "/"), 1);
    assert_non_null(strstr(r->err, "not in a V-Stack mount"));
    assert_int_equal(RUN(r, "fsck", cli_rig_path(r, "missing")), 1);
}

static void a_resumed_run_skips_only_unchanged_intact_files(void **state)
{
    static const char intact[] = "{\"state\":\"stored\",\"ranges\":[]}";
    struct cli_rig *r = *state;
    char dir[TEMP_DIR_BYTES];

    temp_dir_make(dir);
    assert_int_equal(setenv("XDG_STATE_HOME", dir, 1), 0);
    put_file(r, "kept", intact);
    put_file(r, "replaced", intact);
    put_file(r, "risk", RANGE("degraded", ""));
    put_file(r, "unchecked", "{");
    assert_int_equal(RUN(r, "fsck", r->mount), 1);

    put_file(r, "new", RANGE("lost", ""));
    assert_int_equal(rename(cli_rig_path(r, "new"), cli_rig_path(r, "replaced")), 0);
    put_file(r, "unchecked", intact);
    assert_int_equal(RUN(r, "fsck", "--resume", r->mount), CLI_LOST);
    assert_non_null(strstr(r->out, "4 files checked (1 before the interruption), 1 cannot be read "
                                   "whole, 1 is at risk\n"));

    /* That run was complete, so nothing is left to resume. */
    assert_int_equal(RUN(r, "fsck", "--resume", "--progress", r->mount), CLI_LOST);
    assert_non_null(strstr(r->err, "0 of 4 files (0 %)"));
    assert_non_null(strstr(r->out, "4 files checked, 1 cannot"));
    assert_int_equal(unsetenv("XDG_STATE_HOME"), 0);
    temp_dir_remove(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLI_TEST(the_worst_file_decides_the_exit_code),
        CLI_TEST(json_is_one_document),
        CLI_TEST(the_stores_are_asked_to_verify_each_file),
        CLI_TEST(a_resumed_run_skips_only_unchanged_intact_files),
        CLI_TEST(a_file_passes_only_if_a_reader_and_all_its_nodes_accept_it),
        CLI_TEST(what_cannot_be_checked_is_a_failure),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
