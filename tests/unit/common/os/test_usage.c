/* The layout of help, which packaging/man.sh relies on. */
#include "common/base/version.h"
#include "common/os/usage.h"
#include "tests/support/cli_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static const struct conf_option options[] = {
    { "--id N", .help = "Its number.", .required = true },
    { "--a-very-long-option SECONDS",
      .help = "A text that is too long for the rest of one line of eighty columns.",
      .preset = "5" },
    { NULL },
};
static const struct conf_command command = { "prog run",
                                             "FILE",
                                             "run a file",
                                             "First.\nSecond.",
                                             "prog run a\nprog run b",
                                             .notes = "Files:\n/etc/prog\tSettings.",
                                             .options = options };

static bool answers(struct cli_rig *r, char *word)
{
    bool has_answered;

    cli_rig_catch(r);
    has_answered = vs_usage_answer(&command, 3, (char *[]){ "--id", "1", word });
    cli_rig_caught(r);
    return has_answered;
}

static void help_has_every_part_of_the_table(void **state)
{
    struct cli_rig *r = *state;

    assert_true(answers(r, "--help"));
    assert_string_equal(r->out, "prog run - run a file\n\n"
                                "Usage: prog run --id N [OPTION]... FILE\n\nFirst.\n\nSecond.\n\n"
                                "Options:\n"
                                "  --id N                  Its number.\n"
                                "  --a-very-long-option SECONDS\n"
                                "                          "
                                "A text that is too long for the rest of one line of\n"
                                "                          eighty columns. Default: 5.\n"
                                "  --help                  Print this help.\n\n"
                                "Examples:\n  prog run a\n  prog run b\n\n"
                                "Exit status:\n  0  Success.\n"
                                "  1  Failure; the reason is on standard error.\n\n"
                                "Files:\n  /etc/prog               Settings.\n");
}

static void help_and_version_are_asked_for_anywhere(void **state)
{
    struct cli_rig *r = *state;

    assert_true(answers(r, "-h"));
    assert_false(answers(r, "--new"));
    assert_string_equal(r->out, "");
    assert_true(answers(r, "--version"));
    assert_string_equal(r->out, "prog " VS_VERSION "+unknown\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLI_TEST(help_has_every_part_of_the_table),
        CLI_TEST(help_and_version_are_asked_for_anywhere),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
