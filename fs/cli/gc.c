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
        printf("%s: %s\n", yes ? "the deletion hold is released; its reason was" : "deletion hold",
               brake);
    printf("%llu chunks of deleted files are awaiting automatic garbage collection\n",
           cli_number(j, "waiting"));
    for (; n != NULL; n = vs_json_next(n)) {
        const char *why = vs_json_get_text(n, "why");

        would_go += cli_number(n, "would_go");
        if (why != NULL)
            printf("  %-6s is unreachable: %s; it is cleaned up when it is back\n",
                   cli_text(n, "id"), why);
        else
            printf("  %-6s %llu of %llu fragments are orphaned (unknown to the metadata)\n",
                   cli_text(n, "id"), cli_number(n, "would_go"), cli_number(n, "fragments"));
    }
    if (would_go == 0)
        puts("there is nothing else to delete");
    else if (yes)
        puts("they are being deleted now");
    else
        puts("vstackfs gc --yes deletes them permanently; if files are missing, restore the newer "
             "metadata instead");
}

int cli_gc(struct cli_args *a)
{
    CLI_AUTO_JSON struct vs_json *cmd = cli_request("gc", NULL), *j = NULL;

    if (a->yes)
        vs_json_set_bool(cmd, "yes", true);
    if (cli_command_ask(a->mount, cmd, &j) != 0)
        return 1;
    if (a->json)
        return cli_print_json(j);
    gc_print(j, a->yes);
    return 0;
}
