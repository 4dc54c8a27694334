/* vstackfs scrub [ID]: starts a background scrub of one node, or of all; --wait follows it. */
#include "fs/admin/commands/cli.h"
#include "fs/admin/commands/work_wait.h"
#include <stdio.h>
#include <unistd.h>

int cli_scrub(struct cli_args *a)
{
    CLI_AUTO_JSON struct vs_json *cmd = cli_request("scrub", NULL), *j = NULL, *before = NULL;

    if (a->rest_count > 0)
        vs_json_set_text(cmd, "id", a->rest[0]);
    if (a->wait) {
        if (cli_read_state(a, &before) != 0)
            return 1;
        sleep(1); /* The end of a pass is reported in seconds, and must differ from the last one. */
    }
    if (cli_command_ask(a->mount, cmd, &j) != 0)
        return 1;
    if (a->json && cli_print_json(j) != 0)
        return 1;
    for (const struct vs_json *n = vs_json_first(vs_json_get(j, "nodes")); n != NULL && !a->json;
         n = vs_json_next(n)) {
        const char *why = vs_json_get_text(n, "why");

        printf("%s: %s%s\n", cli_text(n, "id"), why != NULL ? "skipped: " : "scrub started",
               why != NULL ? why : "");
    }
    return a->wait ? work_wait_scrub(a, before, vs_json_get(j, "nodes")) : 0;
}
