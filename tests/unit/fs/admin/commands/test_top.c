/* vstackfs top without a terminal: once, as text or JSON, or a sentence. */
#include "tests/support/cli_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static const char live[] = "{\"mountpoint\":\"/mnt\",\"state\":\"ok\",\"summary\":\"all is well\"}";

static void it_is_printed_once(void **state)
{
    struct cli_rig *r = *state;

    cli_rig_write(r, ".vstack/live", live);
    assert_int_equal(RUN(r, "top", "--once", "--mount", r->mount), 0);
    assert_non_null(strstr(r->out, "/mnt: ok: all is well\n"));
    assert_int_equal(RUN(r, "top", "--json", r->mount), 0);
    assert_non_null(strstr(r->out, "\"all is well\""));
}

static void what_cannot_be_shown_is_said(void **state)
{
    struct cli_rig *r = *state;

    assert_int_equal(RUN(r, "top", "--once", "--mount", r->mount), 1);
    assert_non_null(strstr(r->err, ".vstack/live"));
    cli_rig_write(r, ".vstack/live", "[");
    assert_int_equal(RUN(r, "top", "--once", "--mount", r->mount), 1);
    cli_rig_write(r, ".vstack/live", live);
    assert_int_equal(RUN(r, "top", "--mount", r->mount), 1); /* the output is a file here */
    assert_non_null(strstr(r->err, "not a terminal; use vstackfs top --once"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLI_TEST(it_is_printed_once),
        CLI_TEST(what_cannot_be_shown_is_said),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
