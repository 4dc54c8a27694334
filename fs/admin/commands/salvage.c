/* vstackfs salvage --from DIR [--from DIR ...] --into DIR: rebuilds the metadata from the stores
 * alone (meta/rescue/salvage.h). The exit code is 0 if nothing is lost. */
#include "meta/rescue/salvage.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/recover/aside.h"
#include "fs/admin/recover/salvage_view.h"
#include "meta/rescue/wake.h"
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Print the result. Returns the exit code. */
static int salvage_report(struct salvage_view *a, const struct salvage_result *r)
{
    CLI_AUTO_JSON struct vs_json *j = vs_json_object();

    vs_json_set_text(j, "into", a->cli->into);
    salvage_view_json(a, r, j);
    if (a->cli->json)
        cli_print_json(j);
    else
        salvage_view_print(a, r);
    if (r->lost == 0)
        return 0;
    return a->cli->json ? 1 : cli_fail("%llu losses: see above", (unsigned long long)r->lost);
}

static int salvage_make(struct salvage_view *a)
{
    struct key_source source = { .file = a->cli->key_file, .may_ask = isatty(STDIN_FILENO) == 1 };
    struct salvage_config config = { .dirs = a->cli->rest,
                                     .dir_count = (unsigned)a->cli->rest_count,
                                     .into = a->cli->into,
                                     .id = a->cli->id,
                                     .is_full = a->cli->full_scan,
                                     .dry_run = a->cli->dry_run,
                                     .key_source = &source,
                                     .say = salvage_view_event,
                                     .progress = salvage_view_progress,
                                     .arg = a };
    char why[VS_WHY_BYTES], kept[CLI_PATH_BYTES] = "";
    struct salvage_result result;
    int r;

    if (a->cli->set_aside && cli_set_aside(a->cli->into, kept) != 0)
        return 1;
    a->told = vs_json_array();
    r = salvage_run(&config, &result, why);
    salvage_view_clear(a);
    key_source_wipe(&source);
    cli_aside_settle(a->cli->into, kept, r == 0 && !a->cli->dry_run);
    r = r < 0 ? cli_fail("%s", why) : salvage_report(a, &result);
    vs_json_free(a->told);
    return r;
}

int cli_salvage(struct cli_args *a)
{
    static char buckets[CLI_ARGS_MAX][S3_PLACE_BYTES];
    int locks[CLI_ARGS_MAX], lock_count = 0, r = 0;
    struct vs_exec *waking = NULL;

    if (a->rest_count == 0)
        return cli_fail("missing nodes; usage: vstackfs salvage --from DATA --into DATA/meta");
    for (int i = 0; i < a->rest_count; i++) /* The locks and nodes are looked for in turn. */
        wake_disk(&waking, a->rest[i]);
    vs_exec_stop(waking);
    for (int i = 0; r == 0 && i < a->rest_count; i++) {
        if (s3_place_is(a->rest[i])) { /* Nothing can be locked there. */
            r = cli_bucket(a, a->rest[i], buckets[i]) ? 0 : 1;
            a->rest[i] = buckets[i];
            continue;
        }
        locks[lock_count] = cli_lock_data(a->rest[i]);
        if (locks[lock_count] == CLI_LOCK_TAKEN)
            r = 1;
        lock_count += locks[lock_count] >= 0;
    }
    if (r == 0)
        r = salvage_make(&(struct salvage_view){ .cli = a });
    while (lock_count > 0)
        close(locks[--lock_count]);
    return r;
}
