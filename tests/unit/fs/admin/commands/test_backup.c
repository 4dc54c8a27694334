/* vstackfs backup: a place that cannot take the file is named, with what to do. */
#include "tests/support/cli_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void refuse(struct cli_rig *r, const char *path, const char *why)
{
    assert_int_equal(RUN(r, "backup", path, "--mount", r->mount), 1);
    if (strstr(r->err, why) == NULL)
        fail_msg("'%s' does not say '%s'", r->err, why);
    assert_string_equal(r->out, "");
}

static void a_place_that_cannot_take_it_is_named(void **state)
{
    struct cli_rig *r = *state;

    cli_rig_write(r, "taken", "a backup");
    refuse(r, cli_rig_path(r, "taken"), "taken already exists, and a backup never replaces a file");
    refuse(r, cli_rig_path(r, "none/backup"), "give a directory that exists");
    refuse(r, cli_rig_path(r, "backup"), "is on the mount itself, and would be lost with it");
    assert_int_equal(RUN(r, "backup", "--mount", r->mount), 1);
    assert_non_null(strstr(r->err, "missing FILE"));
}

static void what_the_mount_wrote_is_told(void **state)
{
    struct cli_rig *r = *state;

    cli_rig_answer(r, "{\"command\":\"backup\",\"path\":\"/proc/backup\"}",
                   "{\"ok\":true,\"slot\":13,\"bytes\":2292}");
    /* the test's folder is the mount: /proc is another file system, and has no such name */
    assert_int_equal(RUN(r, "backup", "/proc/backup", "--mount", r->mount), 0);
    assert_non_null(strstr(r->out, "as of slot 13, 2292 bytes"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLI_TEST(a_place_that_cannot_take_it_is_named),
        CLI_TEST(what_the_mount_wrote_is_told),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
