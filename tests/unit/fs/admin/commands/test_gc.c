/* vstackfs gc: what would go, what does not answer, and the exit code for it. */
#include "tests/support/cli_rig.h"
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void a_store_that_does_not_answer_is_told(void **state)
{
    struct cli_rig *r = *state;

    cli_rig_answer(r, "{\"command\":\"gc\"}",
                   "{\"ok\":true,\"waiting\":2,\"nodes\":["
                   "{\"id\":\"n1\",\"fragments\":9,\"would_go\":4},"
                   "{\"id\":\"n2\",\"fragments\":0,\"would_go\":0,\"why\":\"Host is down\"}]}");
    assert_int_equal(RUN(r, "gc", "--mount", r->mount), 0);
    assert_non_null(strstr(r->out, "2 chunks of deleted files are awaiting"));
    assert_non_null(strstr(r->out, "n1     4 of 9 fragments are orphaned"));
    assert_non_null(strstr(r->out, "n2     is unreachable: Host is down; it is cleaned up"));
    assert_non_null(strstr(r->out, "vstackfs gc --yes --mount "));
    assert_non_null(strstr(r->out, " deletes them permanently"));
}

static void yes_is_never_named_without_the_warning(void **state)
{
    struct cli_rig *r = *state;

    cli_rig_answer(r, "{\"command\":\"gc\"}",
                   "{\"ok\":true,\"brake\":\"restored\",\"waiting\":0,\"nodes\":["
                   "{\"id\":\"n1\",\"fragments\":0,\"would_go\":0,\"why\":\"Host is down\"}]}");
    assert_int_equal(RUN(r, "gc", r->mount), 0);
    assert_non_null(strstr(r->out, " releases the hold"));
    assert_non_null(strstr(r->out, "bring them back first"));
    assert_non_null(strstr(r->out, "your newer videos"));
    assert_non_null(strstr(r->out, "vstackfs recover"));
    assert_null(strstr(r->out, "nothing else to delete"));
}

static void a_list_of_files_says_when_it_may_be_incomplete(void **state)
{
    struct cli_rig *r = *state;

    cli_rig_answer(r, "{\"command\":\"gc\"}",
                   "{\"ok\":true,\"brake\":\"restored\",\"waiting\":0,\"unknown_count\":1,"
                   "\"unknown_files\":[{\"name\":\"wedding.mkv\",\"size\":70000}],\"nodes\":["
                   "{\"id\":\"n1\",\"fragments\":0,\"would_go\":0,\"why\":\"Host is down\"}]}");
    assert_int_equal(RUN(r, "gc", r->mount), 0);
    assert_non_null(strstr(r->out, "wedding.mkv"));
    assert_non_null(strstr(r->out, "may have further files"));
}

static void nothing_to_remove_is_said(void **state)
{
    struct cli_rig *r = *state;

    cli_rig_answer(r, "{\"command\":\"gc\"}",
                   "{\"ok\":true,\"waiting\":0,\"nodes\":[{\"id\":\"n1\",\"fragments\":9}]}");
    assert_int_equal(RUN(r, "gc", r->mount), 0); /* the mount, named without --mount */
    assert_non_null(strstr(r->out, "there is nothing else to delete"));
    assert_int_equal(RUN(r, "gc", r->mount, "b"), 1);
    assert_non_null(strstr(r->err, "unexpected argument"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLI_TEST(a_store_that_does_not_answer_is_told),
        CLI_TEST(yes_is_never_named_without_the_warning),
        CLI_TEST(a_list_of_files_says_when_it_may_be_incomplete),
        CLI_TEST(nothing_to_remove_is_said),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
