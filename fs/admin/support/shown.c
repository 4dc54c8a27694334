/* shown: polls the status. */
#include "fs/admin/support/shown.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "fs/admin/support/cluster_view.h"
#include "fs/mount/point/mount_ask.h"
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define POLL_US 100000

const struct vs_json *shown_node(const struct vs_json *status, const char *name)
{
    const struct vs_json *n = vs_json_first(vs_json_get(status, "nodes"));

    while (n != NULL && strcmp(cli_text(n, "id"), name) != 0)
        n = vs_json_next(n);
    return n;
}

/* Return NULL, without a message, if there is no status. */
static struct vs_json *read_mount_status(const char *mount)
{
    VS_AUTO_FREE char *text = NULL;
    struct vs_json *status = NULL;

    if (mount != NULL && mount_ask_report(mount, "status", &text) == 0)
        (void)vs_json_parse_report(text, strlen(text), &status);
    return status;
}

static bool is_pending(const struct vs_json *status, const char *subject, shown_fn *is_shown)
{
    const bool is_usable = vs_json_get(status, "nodes") != NULL && !cli_state_is(status, "down");

    return is_usable && !is_shown(status, subject);
}

static bool is_pending_anywhere(const char *mount, const char *cluster_file, const char *subject,
                                shown_fn *is_shown)
{
    CLI_AUTO_JSON struct vs_json *of_mount = read_mount_status(mount), *of_cluster = NULL;
    char why[VS_WHY_BYTES];

    if (is_pending(of_mount, subject, is_shown))
        return true;
    return cluster_file != NULL && cluster_view(cluster_file, NULL, &of_cluster, why) == 0 &&
           is_pending(of_cluster, subject, is_shown);
}

/* With --cluster, a plain `vstackfs status` asks the only mount, which may be of that cluster. */
static const char *find_mount(const struct cli_args *a, char path[CLI_PATH_BYTES])
{
    CLI_AUTO_JSON struct vs_json *status = NULL;
    VS_AUTO_FREE char *ours = NULL, *theirs = NULL;

    if (a->cluster == NULL)
        return a->mount;
    if (cli_only_mount(path) != 1)
        return NULL;
    status = read_mount_status(path);
    ours = realpath(a->cluster, NULL);
    theirs = realpath(cli_text(status, "cluster"), NULL);
    return ours != NULL && theirs != NULL && strcmp(ours, theirs) == 0 ? path : NULL;
}

void shown_await(const struct cli_args *a, const char *cluster_file, const char *subject,
                 shown_fn *is_shown)
{
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + SHOWN_WAIT_S * VS_NS_PER_S;
    char path[CLI_PATH_BYTES];
    const char *mount = find_mount(a, path);

    fflush(stdout);
    while (is_pending_anywhere(mount, cluster_file, subject, is_shown)) {
        if (vs_now_ns(&vs_clock_system) > until_ns) {
            (void)cli_fail("warning: the change is made, but the status does not show it yet");
            return;
        }
        usleep(POLL_US);
    }
}
