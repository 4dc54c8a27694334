/* vstackfs alert test: has a running mount send a test alert to its receivers, and prints the
 * result of each (fs/mount/alerts/alert.h).
 *
 * The mount is polled, so that a hung receiver keeps no file of it open. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "fs/admin/commands/cli.h"
#include "fs/mount/point/mount_unit.h"
#include <stdio.h>
#include <string.h>
#include <time.h>

#define POLL_MS 100

static bool is_pending(const struct vs_json *receivers)
{
    bool pending = false;

    for (const struct vs_json *r = vs_json_first(receivers); !pending && r != NULL;
         r = vs_json_next(r))
        (void)vs_json_get_bool(r, "pending", &pending);
    return pending;
}

static int print_results(const struct cli_args *a, const struct vs_json *receivers)
{
    const bool is_silent_unit = vs_json_count(receivers) == 0 && mount_unit_has_mount(a->mount);
    int code = 0;

    if (is_silent_unit && access(MOUNT_UNIT_ANSWERS, F_OK) == 0)
        return cli_fail("%s sends no alerts; to give it an address, run: vstackfs setup", a->mount);
    if (is_silent_unit)
        return cli_fail("%s sends no alerts; add --alert-command PROGRAM or --alert-url-file FILE "
                        "to OPTIONS in " MOUNT_UNIT_CONF ", and run " MOUNT_UNIT_RESTART,
                        a->mount);
    if (vs_json_count(receivers) == 0)
        return cli_fail("%s sends no alerts; mount it with --alert-command PROGRAM or "
                        "--alert-url-file FILE",
                        a->mount);
    if (a->json)
        code = cli_print_json(receivers);
    for (const struct vs_json *r = vs_json_first(receivers); r != NULL; r = vs_json_next(r)) {
        const char *error = vs_json_get_text(r, "error");

        if (error != NULL)
            code = cli_fail("alert %s: not delivered: %s", cli_text(r, "name"), error);
        else if (!a->json)
            printf("alert %s: delivered\n", cli_text(r, "name"));
    }
    return code;
}

int cli_alert_test(struct cli_args *a)
{
    CLI_AUTO_JSON struct vs_json *test = cli_request("alert-test", NULL), *answer = NULL;
    CLI_AUTO_JSON struct vs_json *poll = cli_request("alert-result", NULL);
    int r = cli_command_ask(a->mount, test, &answer);

    while (r == 0 && is_pending(vs_json_get(answer, "receivers"))) {
        vs_json_free(vs_take(&answer));
        nanosleep(&(struct timespec){ .tv_nsec = POLL_MS * VS_NS_PER_MS }, NULL);
        r = cli_command_ask(a->mount, poll, &answer);
    }
    return r != 0 ? r : print_results(a, vs_json_get(answer, "receivers"));
}
