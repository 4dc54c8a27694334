/* vstackfs alert test: has a running mount send a test alert to its receivers, and prints the
 * result of each (fs/report/alert.h).
 *
 * The mount is polled, so that a hung receiver keeps no file of it open. */
#include "common/base/clock.h"
#include "fs/cli/cli.h"
#include <stdio.h>
#include <string.h>
#include <time.h>

#define POLL_MS 100

static int ask(const char *mount, bool send, struct vs_json **ret)
{
    struct vs_json *command = vs_json_object();
    int r;

    vs_json_set_text(command, "command", send ? "alert-test" : "alert-result");
    r = cli_command_ask(mount, command, ret);
    vs_json_free(command);
    return r;
}

static bool is_pending(const struct vs_json *receivers)
{
    bool pending = false;

    for (const struct vs_json *r = vs_json_first(receivers); !pending && r != NULL;
         r = vs_json_next(r))
        (void)vs_json_get_bool(r, "pending", &pending);
    return pending;
}

static int print_results(const struct cli_args *a, const char *mount,
                         const struct vs_json *receivers)
{
    int code = 0;

    if (vs_json_count(receivers) == 0)
        return cli_fail("%s sends no alerts; mount it with --alert-command PROGRAM or "
                        "--alert-url-file FILE",
                        mount);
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

int cli_alert(int argc, char **argv)
{
    struct vs_json *answer = NULL;
    char mount[CLI_PATH_BYTES];
    struct cli_args a;
    int r;

    if (!cli_parse(&a, argc, argv))
        return 1;
    if (a.rest_count != 1 || strcmp(a.rest[0], "test") != 0)
        return cli_fail("usage: vstackfs alert test [--mount MNT]");
    if (!cli_mount(&a, mount))
        return 1;
    r = ask(mount, true, &answer);
    while (r == 0 && is_pending(vs_json_get(answer, "receivers"))) {
        vs_json_free(answer);
        answer = NULL;
        nanosleep(&(struct timespec){ .tv_nsec = POLL_MS * VS_NS_PER_MS }, NULL);
        r = ask(mount, false, &answer);
    }
    if (r == 0)
        r = print_results(&a, mount, vs_json_get(answer, "receivers"));
    vs_json_free(answer);
    return r;
}
