/* cli: finds a command in the table, parses its arguments and runs it. */
#include "fs/admin/commands/cli.h"
#include "common/base/assert.h"
#include "fs/admin/host/config_dir.h"
#include <stdio.h>
#include <string.h>
#include <unistd.h>

const char *cli_word_below(const struct cli_command *parent, const struct cli_command *c)
{
    const char *blank = strchr(c->name, ' ');

    if (parent == NULL)
        return blank == NULL ? c->name : NULL;
    if (blank == NULL || parent->fn != NULL || vs_conf_typos(c->name, parent->name) != 0)
        return NULL;
    return blank + 1;
}

const struct cli_command *cli_find(const struct cli_command *parent, const char *word)
{
    for (const struct cli_command *c = cli_commands; c->name != NULL; c++)
        if (cli_word_below(parent, c) != NULL && strcmp(cli_word_below(parent, c), word) == 0)
            return c;
    return NULL;
}

/* Return what to use for a word that people try as a command, or NULL. */
static const char *advice_for_word(const char *word)
{
    static const char nodes[] = "each disk is a node; see 'vstackfs nodes', 'vstackfs node add' "
                                "and 'vstackfs node replace'";
    static const char snapshots[] = "snapshots are automatic, in the library's folder "
                                    ".vstack/snapshots; to return to one, see 'vstackfs help undo'";
    static const struct {
        const char *word, *advice;
    } table[] = {
        { "disk", nodes },
        { "disks", nodes },
        { "drive", nodes },
        { "drives", nodes },
        { "add", "for a disk, use 'vstackfs node add'; for videos, 'vstackfs import'" },
        { "replace", "for a disk, use 'vstackfs node replace'" },
        { "drain", "for a disk, use 'vstackfs node drain'" },
        { "remove", "for a disk, use 'vstackfs node drain', and then 'vstackfs node remove'" },
        { "snapshot", snapshots },
        { "snapshots", snapshots },
        { "undelete", "use 'vstackfs trash restore'" },
    };

    for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++)
        if (strcmp(word, table[i].word) == 0)
            return table[i].advice;
    return NULL;
}

int cli_fail_unknown(const struct cli_command *parent, const char *word)
{
    const char *closest = NULL;
    unsigned least = CONF_TYPOS_FAR;

    if (parent == NULL && advice_for_word(word) != NULL)
        return cli_fail("unknown command '%s'; %s", word, advice_for_word(word));
    for (const struct cli_command *c = cli_commands; c->name != NULL; c++) {
        const char *known = cli_word_below(parent, c);

        if (known != NULL && vs_conf_typos(word, known) < least) {
            least = vs_conf_typos(word, known);
            closest = c->name;
        }
    }
    if (closest != NULL)
        return cli_fail("unknown command '%s'; did you mean 'vstackfs %s'?", word, closest);
    if (parent != NULL)
        return cli_fail("unknown command '%s'; see vstackfs %s --help", word, parent->name);
    return cli_fail("unknown command '%s'; see vstackfs --help. To mount on a directory of that "
                    "name, use vstackfs ./%s",
                    word, word);
}

static const char *next_word(const char *text)
{
    text += strcspn(text, " ");
    return text + (*text == ' ');
}

/* Add the options of this list that `s` does not have yet. */
static void add_options(struct cli_syntax *s, const struct cli_command *c, const char *names,
                        bool is_own)
{
    for (; *names != '\0'; names = next_word(names)) {
        const struct conf_option *row = cli_option(c->name, names);
        struct conf_option *o = s->options;

        while (o->syntax != NULL && !vs_conf_is(o, names))
            o++;
        VS_ASSERT(row != NULL && o - s->options < CONF_OPTIONS_MAX);
        if (o->syntax != NULL)
            continue;
        *o = *row;
        o->required = row->required && is_own;
    }
}

void cli_describe(const struct cli_command *c, struct cli_syntax *ret)
{
    *ret =
        (struct cli_syntax){ .command = { ret->name, c->operands, c->summary, c->description,
                                          c->examples, .notes = c->notes, .options = ret->options,
                                          .operand = cli_add_operand, .is_strict = c->is_strict } };
    snprintf(ret->name, sizeof(ret->name), "vstackfs %s", c->name);
    add_options(ret, c, c->options, true);
    if (c->own != NULL)
        ret->command = *c->own;
}

/* Besides its own options, a command accepts those of the other subcommands of `top`, so that
 * options may precede the subcommand, and three that scripts pass to any command. */
static bool parse_options(const struct cli_command *top, const struct cli_command *c,
                          struct cli_args *a, int argc, char **argv)
{
    char why[VS_WHY_BYTES];
    struct cli_syntax s;

    cli_describe(c, &s);
    for (const struct cli_command *other = cli_commands; other->name != NULL; other++)
        if (cli_word_below(top, other) != NULL)
            add_options(&s, c, other->options, false);
    if (!c->is_strict)
        add_options(&s, c, "--json --force --mount", false);
    *a = (struct cli_args){ .metas = CLI_NOT_GIVEN,
                            .seed = CLI_NOT_GIVEN,
                            .mirror_hour = CLI_NOT_GIVEN };
    return vs_conf_parse(&s.command, a, argc - 1, argv + 1, why) == 0 || !cli_fail("%s", why);
}

static bool check_operands(const struct cli_command *c, struct cli_args *a)
{
    int count = 0, required = 0;

    for (const char *word = c->operands; *word != '\0'; word = next_word(word), count++)
        if (*word != '[' && ++required > a->rest_count)
            return !cli_fail("missing %.*s; usage: vstackfs %s %s", (int)strcspn(word, " "), word,
                             c->name, c->operands);
    if (c->operand_is_mount && a->mount != NULL)
        count = 0;
    if (a->rest_count > count && c->mix_up_advice != NULL)
        return !cli_fail("unexpected argument '%s'; %s", a->rest[count], c->mix_up_advice);
    if (a->rest_count > count && strstr(c->operands, "...") == NULL)
        return !cli_fail("unexpected argument '%s'; see vstackfs %s --help", a->rest[count],
                         c->name);
    if (c->operand_is_mount && a->rest_count == 1)
        a->mount = a->rest[0];
    return true;
}

const struct cli_command *cli_parse(struct cli_args *a, int argc, char **argv)
{
    const struct cli_command *top = cli_find(NULL, argv[0]), *c = top;

    if (top == NULL || top->own != NULL) {
        cli_fail_unknown(NULL, argv[0]);
        return NULL;
    }
    if (!parse_options(top, top, a, argc, argv))
        return NULL;
    if (top->usual != NULL && a->rest_count == 0) {
        c = cli_find(top, top->usual);
        a->subcommand = top->usual;
    } else if (top->fn == NULL) {
        c = a->rest_count > 0 ? cli_find(top, a->rest[0]) : NULL;
        if (a->rest_count == 0)
            cli_fail("missing subcommand; see vstackfs %s --help", top->name);
        else if (c == NULL)
            cli_fail_unknown(top, a->rest[0]);
        if (c == NULL || !parse_options(top, c, a, argc, argv))
            return NULL;
        a->subcommand = cli_word_below(top, c);
        memmove(a->rest, a->rest + 1, (size_t)a->rest_count-- * sizeof(a->rest[0]));
    }
    if (a->cluster != NULL && strstr(c->options, "--mount") != NULL &&
        strstr(c->options, "--cluster") == NULL) {
        cli_fail("%s needs a mount; use --mount in place of --cluster", c->name);
        return NULL;
    }
    return check_operands(c, a) ? c : NULL;
}

/* On a machine of a cluster that does not mount it, return its cluster.json; otherwise NULL. */
static const char *unmounted_cluster(char path[MACHINE_PATH_BYTES])
{
    char mount[CLI_PATH_BYTES];

    return access(machine_config_path(path, "machine.json"), F_OK) == 0 &&
                   cli_only_mount(mount) == 0
               ? machine_config_path(path, "cluster.json")
               : NULL;
}

int cli_run(int argc, char **argv)
{
    const struct cli_command *top = cli_find(NULL, argv[0]), *c = NULL;
    char mount[CLI_PATH_BYTES], cluster[MACHINE_PATH_BYTES];
    bool wants_help = false;
    struct cli_args a;

    for (int i = 1; top != NULL && i < argc && strcmp(argv[i], "--") != 0; i++) {
        wants_help = wants_help || strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0;
        c = c != NULL ? c : cli_find(top, argv[i]);
    }
    if (wants_help)
        return cli_print_help(c != NULL ? c : top);
    c = cli_parse(&a, argc, argv);
    if (c == NULL)
        return 1;
    if (a.mount == NULL && a.cluster == NULL && strstr(c->options, "--mount --cluster") != NULL)
        a.cluster = unmounted_cluster(cluster);
    if (strstr(c->options, "--mount") != NULL && a.cluster == NULL && !c->finds_mount) {
        if (!cli_mount(&a, mount))
            return 1;
        a.mount = mount;
    }
    return c->fn(&a);
}
