/* Walks the tables: every command is documented, and its examples parse. */
#include "common/os/usage.h"
#include "fs/daemon/mount_options.h"
#include "meta/daemon/options.h"
#include "node/daemon/options.h"
#include "tests/support/cli_rig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void check_width(const char *text)
{
    for (; *text != '\0'; text += strcspn(text, "\n") + 1)
        if (strcspn(text, "\n") > 80)
            fail_msg("wider than 80 columns: %.100s", text);
}

static bool example_parses(int argc, char **argv)
{
    static struct mount_options mount;
    struct node_options node;
    struct meta_options meta;
    struct cli_args a;
    char why[VS_WHY_BYTES];

    if (strcmp(argv[0], "vstack-node") == 0)
        return node_options_parse(&node, argc - 1, argv + 1, why) == 0;
    if (strcmp(argv[0], "vstack-meta") == 0)
        return meta_options_parse(&meta, argc - 1, argv + 1, why) == 0;
    if (strcmp(argv[0], "vstackfs") != 0) /* a comment, or another program */
        return true;
    if (argv[1][0] == '-' || argv[1][0] == '/')
        return mount_options_parse(&mount, argc - 1, argv + 1, why) == 0;
    return cli_parse(&a, argc - 1, argv + 1) != NULL;
}

static void check_command(struct cli_rig *r, const struct conf_command *c)
{
    char *examples = strdup(c->examples), *pos = examples, *line;

    assert_true(c->summary[0] != '\0' && c->description[0] != '\0');
    assert_true(c == &mount_command || strstr(c->examples, c->name) != NULL);
    for (const struct conf_option *o = c->options; o->syntax != NULL; o++)
        assert_true(o->help != NULL && o->help[0] != '\0');
    while ((line = strsep(&pos, "\n")) != NULL) {
        char *argv[32] = { "" };
        int argc = 0;

        while (argc < 31 && line != NULL)
            argv[argc++] = strsep(&line, " ");
        if (!example_parses(argc, argv))
            fail_msg("an example of %s does not parse", c->name);
    }
    free(examples);
    cli_rig_catch(r);
    vs_usage_print(c);
    cli_rig_caught(r);
    check_width(r->out);
}

static void every_command_has_a_description_and_valid_examples(void **state)
{
    struct cli_syntax s;

    for (const struct cli_command *c = cli_commands; c->name != NULL; c++) {
        cli_describe(c, &s);
        check_command(*state, c->own != NULL ? c->own : &s.command);
    }
    check_command(*state, &node_command);
    check_command(*state, &meta_command);
}

static void help_is_about_the_command_that_was_named(void **state)
{
    struct cli_rig *r = *state;

    for (const struct cli_command *c = cli_commands; c->name != NULL; c++) {
        char name[CLI_NAME_BYTES], title[CLI_NAME_BYTES + 16], *sub = name, *help;

        snprintf(name, sizeof(name), "%s", c->name);
        snprintf(title, sizeof(title), "vstackfs %s - ", c->name);
        (void)strsep(&sub, " ");
        assert_int_equal(RUN(r, "help", name, sub), 0);
        assert_memory_equal(r->out, title, strlen(title));
        check_width(r->out);
        assert_true(c->fn == NULL || strstr(r->out, "\n  add  ") == NULL); /* no siblings */
        help = strdup(r->out);
        assert_int_equal(RUN(r, name, sub != NULL ? sub : "x", "--help"), 0);
        assert_string_equal(r->out, help);
        free(help);
    }
}

static void the_overview_lists_every_command_by_task(void **state)
{
    struct cli_rig *r = *state;

    assert_int_equal(RUN(r, "help"), 0);
    check_width(r->out);
    for (const struct cli_command *c = cli_commands; c->name != NULL; c++) {
        assert_true(cli_word_below(NULL, c) == NULL || strstr(r->out, c->summary) != NULL);
        assert_true(c->task == NULL || strstr(r->out, c->task) != NULL);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLI_TEST(every_command_has_a_description_and_valid_examples),
        CLI_TEST(help_is_about_the_command_that_was_named),
        CLI_TEST(the_overview_lists_every_command_by_task),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
