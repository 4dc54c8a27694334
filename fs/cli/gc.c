/* vstackfs gc [--yes]: lists the fragments on the stores that the metadata does not know (gc:
 * garbage collection). With --yes it removes them. */
#include "fs/cli/cli.h"
#include <stdio.h>

static void gc_print(const struct vs_json *j, bool yes)
{
    const char *brake = vs_json_get_text(j, "brake");
    unsigned long long would_go = 0;
    const struct vs_json *n = vs_json_first(vs_json_get(j, "nodes"));

    if (brake != NULL)
        printf("%s: %s\n",
               yes ? "the deletion hold is released; its reason was" : "nothing is being removed",
               brake);
    printf("%llu chunks of removed files are still stored; they are removed by themselves\n",
           cli_number(j, "waiting"));
    for (; n != NULL; n = vs_json_next(n)) {
        const char *why = vs_json_get_text(n, "why");

        would_go += cli_number(n, "would_go");
        if (why != NULL)
            printf("  %-6s cannot be asked now: %s; it is cleaned up when it is back\n",
                   cli_text(n, "id"), why);
        else
            printf("  %-6s %llu of %llu fragments belong to nothing that the metadata knows\n",
                   cli_text(n, "id"), cli_number(n, "would_go"), cli_number(n, "fragments"));
    }
    if (would_go == 0)
        puts("there is nothing else to remove");
    else if (yes)
        puts("all of that is being removed now");
    else
        puts("vstackfs gc --yes removes them for ever; if files are missing that should be there, "
             "put the newer metadata back instead");
}

int cli_gc(int argc, char **argv)
{
    char mount[CLI_PATH_BYTES];
    struct vs_json *cmd, *j = NULL;
    struct cli_args a;
    int r;

    if (!cli_parse(&a, argc, argv) || !cli_only_mount(&a) || !cli_mount(&a, mount))
        return 1;
    cmd = vs_json_object();
    vs_json_set_text(cmd, "command", "gc");
    if (a.yes)
        vs_json_set_bool(cmd, "yes", true);
    r = cli_command_ask(mount, cmd, &j);
    vs_json_free(cmd);
    if (r == 0 && a.json)
        r = cli_print_json(j);
    else if (r == 0)
        gc_print(j, a.yes);
    vs_json_free(j);
    return r;
}
