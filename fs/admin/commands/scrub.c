/* vstackfs scrub [ID]: starts a background scrub of one node, or of all. */
#include "fs/admin/commands/cli.h"
#include <stdio.h>

int cli_scrub(struct cli_args *a)
{
    CLI_AUTO_JSON struct vs_json *cmd = cli_request("scrub", NULL), *j = NULL;

    if (a->rest_count > 0)
        vs_json_set_text(cmd, "id", a->rest[0]);
    if (cli_command_ask(a->mount, cmd, &j) != 0)
        return 1;
    if (a->json)
        return cli_print_json(j);
    for (const struct vs_json *n = vs_json_first(vs_json_get(j, "nodes")); n != NULL;
         n = vs_json_next(n)) {
        const char *why = vs_json_get_text(n, "why");

        printf("%s: %s%s\n", cli_text(n, "id"), why != NULL ? "skipped: " : "scrub started",
               why != NULL ? why : "");
    }
    return 0;
}
