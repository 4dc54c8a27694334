/* vstackfs help, --help and --complete: what the tables say about the commands. */
#include "common/base/cleanup.h"
#include "common/os/usage.h"
#include "fs/admin/commands/cli.h"
#include <stdio.h>
#include <string.h>

static const struct cli_command overview = {
    "",
    "COMMAND [ARGUMENT]...",
    NULL,
    "",
    "a distributed, erasure-coded file system for video",
    "vstackfs [OPTION]... MOUNTPOINT is short for vstackfs mount. For the options and examples of "
    "a command, run vstackfs help COMMAND.",
    .examples = "vstackfs /mnt/videos\ncp wedding.mkv /mnt/videos/inbox/\nvstackfs status"
};

static void print_common_commands(FILE *out)
{
    static const char *const names[] = { "setup", "status", "import", "safe",   "trash",
                                         "undo",  "mirror", "node",   "doctor", "recover" };

    fputs("Common commands:\n", out);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        fprintf(out, "%s\t%s\n", names[i], cli_find(NULL, names[i])->summary);
}

int cli_print_help(const struct cli_command *parent)
{
    VS_AUTO_FREE char *list = NULL;
    struct cli_syntax s;
    size_t len;
    FILE *out = open_memstream(&list, &len);

    if (out == NULL)
        return cli_fail("out of memory");
    cli_describe(parent != NULL ? parent : &overview, &s);
    if (parent == NULL) {
        s.command.name = "vstackfs";
        print_common_commands(out);
    } else if (parent->fn == NULL && parent->own == NULL) {
        s.command.operands = "SUBCOMMAND [ARGUMENT]...";
        fputs("Subcommands:\n", out);
    }
    for (const struct cli_command *c = cli_commands; c->name != NULL; c++) {
        if (parent == NULL && c->task != NULL)
            fprintf(out, "%s:\n", c->task);
        if (cli_word_below(parent, c) != NULL)
            fprintf(out, "%s\t%s\n", cli_word_below(parent, c), c->summary);
    }
    fclose(out);
    s.command.commands = list;
    vs_usage_print(&s.command);
    return 0;
}

int cli_help(struct cli_args *a)
{
    const struct cli_command *c = NULL;

    for (int i = 0; i < a->rest_count; i++) {
        if (cli_find(c, a->rest[i]) == NULL)
            return cli_fail_unknown(c, a->rest[i]);
        c = cli_find(c, a->rest[i]);
    }
    return cli_print_help(c);
}

int cli_complete(int argc, char **argv)
{
    const struct cli_command *at = NULL;
    bool is_help = argc > 0 && strcmp(argv[0], "help") == 0;
    struct cli_syntax s;

    for (int i = is_help; i < argc; i++) {
        const struct cli_command *next = cli_find(at, argv[i]);

        at = next != NULL ? next : at != NULL ? at : cli_find(NULL, "mount");
    }
    for (const struct cli_command *c = cli_commands; c->name != NULL; c++)
        if (cli_word_below(at, c) != NULL)
            puts(cli_word_below(at, c));
    cli_describe(at != NULL ? at : cli_find(NULL, "mount"), &s);
    for (const struct conf_option *o = s.command.options; !is_help && o->syntax != NULL; o++)
        if (strncmp(o->syntax, "-o ", 3) != 0)
            printf("%.*s\n", (int)strcspn(o->syntax, " "), o->syntax);
    return 0;
}
