/* vstackfs status [--json] [--mount MNT | --cluster FILE]: prints the state of a mount, or of a
 * cluster as its metadata replicas see it. The exit code is that of the state
 * (cli_state_code()). With --cost it prints what the stores of the mount cost. */
#include "common/base/cleanup.h"
#include "common/base/version.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/terminal/work_view.h"
#include "meta/report/verdict.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>

/* Print the version of the mount, a replica or a node, followed by `after`. Members of
 * older releases, and those that are down, report none. */
static void status_print_version(const struct vs_json *member, const char *after)
{
    char version[VS_VERSION_BYTES];

    vs_version_copy(version, vs_json_get_text(member, "version"));
    if (version[0] != '\0')
        printf("  version %s%s", version, after);
}

/* Print the metadata replicas: id, state, role, and how much of the journal each has applied. */
static void status_print_metas(const struct vs_json *j)
{
    const struct vs_json *n = vs_json_first(vs_json_get(j, "metas"));

    if (vs_json_get_text(j, "brake") != NULL)
        printf("  deletion hold: %s; `vstackfs gc` shows what would be deleted\n",
               cli_text(j, "brake"));
    for (; n != NULL; n = vs_json_next(n)) {
        const char *why = vs_json_get_text(n, "why");
        uint64_t applied;

        printf("  meta %-3s %-6s %-9s %s", cli_text(n, "id"), cli_text(n, "state"),
               cli_text(n, "role"), cli_text(n, "url"));
        if (vs_json_get_u64(n, "applied", &applied) == 0)
            printf("  applied %llu", (unsigned long long)applied);
        status_print_version(n, "");
        printf("%s%s\n", why != NULL ? "  " : "", why != NULL ? why : "");
    }
}

static void status_print_counts(const struct vs_json *j)
{
    char size[CLI_SIZE_BYTES], raw[CLI_SIZE_BYTES];

    if (vs_json_get(j, "files") == NULL) /* No metadata replica can be reached. */
        return;
    printf("  files %llu, size %s, on disk %s\n", cli_number(j, "files"),
           cli_size(cli_number(j, "logical_bytes"), size),
           cli_size(cli_number(j, "fragment_bytes"), raw));
    if (vs_json_get(j, "chunks") != NULL)
        printf("  chunks %llu, degraded %llu, lost %llu", cli_number(j, "chunks"),
               cli_number(j, "chunks_degraded"), cli_number(j, "chunks_lost"));
    else
        fputs("  chunks are being counted", stdout);
    if (vs_json_get(j, "chunks_counted_s_ago") != NULL)
        printf(" (counted %llu s ago)", cli_number(j, "chunks_counted_s_ago"));
    printf("; new files are stored as %s\n", cli_text(j, "new_files_stored_as"));
}

static void status_print_tolerance(const struct vs_json *t)
{
    if (t == NULL)
        return;
    if (cli_number(t, "disks") == 0)
        printf("  survives the loss of no disk (%llu in use)", cli_number(t, "of_disks"));
    else
        printf("  survives the loss of any %llu of %llu disks", cli_number(t, "disks"),
               cli_number(t, "of_disks"));
    if (cli_number(t, "machines") > 0)
        printf(", or any %llu of %llu machines", cli_number(t, "machines"),
               cli_number(t, "of_machines"));
    else if (vs_json_get(t, "machines") != NULL)
        printf(", %s of a machine (%llu in use)", cli_number(t, "disks") > 0 ? "but not" : "nor",
               cli_number(t, "of_machines"));
    putchar('\n');
}

/* Print the files that cannot be read whole, because too few of their fragments are left. */
static void status_print_lost(const struct vs_json *j)
{
    const struct vs_json *n = vs_json_first(vs_json_get(j, "lost_files"));
    unsigned long long more = cli_number(j, "lost_files_count");
    bool complete = true;

    (void)vs_json_get_bool(j, "lost_files_complete", &complete);
    for (; n != NULL; n = vs_json_next(n), more--) {
        fputs("  cannot be read whole: ", stdout);
        cli_print_escaped(vs_json_text(n) != NULL ? vs_json_text(n) : "");
        putchar('\n');
    }
    if (more > 0 || !complete)
        printf("  and %s%llu more; vstackfs fsck lists them all, with the affected parts\n",
               complete ? "" : "at least ", more);
}

static void status_print_disk_cache(const struct vs_json *cache)
{
    char bytes[CLI_SIZE_BYTES], max[CLI_SIZE_BYTES], saved[CLI_SIZE_BYTES];

    if (cache == NULL)
        return;
    printf("  read cache %s: %s, %s of %s; %llu hits, %s served\n", cli_text(cache, "path"),
           cli_text(cache, "state"), cli_size(cli_number(cache, "bytes"), bytes),
           cli_size(cli_number(cache, "bytes_max"), max), cli_number(cache, "hits"),
           cli_size(cli_number(cache, "bytes_saved"), saved));
}

static void status_print_mirrors(const struct vs_json *j)
{
    for (const struct vs_json *m = vs_json_first(vs_json_get(j, "mirrors")); m != NULL;
         m = vs_json_next(m)) {
        const int64_t completed_s = (int64_t)cli_number(m, "completed_s");
        const int64_t verified_s = (int64_t)cli_number(m, "verified_s");
        char date[CLI_SIZE_BYTES];
        bool is_overdue = false;

        (void)vs_json_get_bool(m, "overdue", &is_overdue);
        fputs("  mirror ", stdout);
        cli_print_escaped(cli_text(m, "destination"));
        printf(": %s%slast complete run %s", cli_number(m, "damaged") > 0 ? "damaged; " : "",
               is_overdue ? "overdue; " : "",
               completed_s > 0 ? cli_date(completed_s, date) : "never");
        printf(", verified %s\n", verified_s > 0 ? cli_date(verified_s, date) : "never");
    }
}

static void status_print_scrub(const struct vs_json *node)
{
    unsigned long long needs_s = cli_number(node, "scrub_needs_s");
    unsigned long long period_s = cli_number(node, "scrub_period_s");
    bool in_days = needs_s >= 2 * 86400ull;
    double unit_s = in_days ? 86400 : 3600;

    if (needs_s > 0)
        printf("         scrub window too short: a pass takes %.1f %s, the period is %.1f; "
               "increase --scrub-window, --scrub-period or --scrub-rate\n",
               (double)needs_s / unit_s, in_days ? "days" : "hours", (double)period_s / unit_s);
}

static void status_print_work(const struct vs_json *j)
{
    struct lines l = { .width = 0 };

    work_view_status(&l, j);
    if (l.text.len > 0)
        fwrite(l.text.data, 1, l.text.len, stdout);
    vs_buf_close(&l.text);
}

static void status_print(const struct vs_json *j)
{
    const struct vs_json *n = vs_json_first(vs_json_get(j, "nodes"));
    const char *mountpoint = vs_json_get_text(j, "mountpoint");

    printf("%s: %s: ", cli_text(j, mountpoint != NULL ? "mountpoint" : "cluster"),
           cli_text(j, "state"));
    cli_print_escaped(cli_text(j, "advice"));
    putchar('\n');
    status_print_lost(j);
    if (vs_json_get_text(vs_json_get(j, "space"), "warning") != NULL)
        printf("  low on space: %s\n", cli_text(vs_json_get(j, "space"), "warning"));
    status_print_counts(j);
    status_print_tolerance(vs_json_get(j, "tolerates"));
    if (vs_json_get(j, "metas") != NULL)
        printf("  cluster %s; the metadata is on its replicas\n", cli_text(j, "cluster"));
    else if (vs_json_get_text(j, "cluster") != NULL)
        printf("  cluster %s; the metadata is held by %s, in %s/meta: back it up\n",
               cli_text(j, "cluster"), cli_text(j, "metadata"), cli_text(j, "data"));
    status_print_disk_cache(vs_json_get(j, "disk_cache"));
    status_print_version(j, "\n");
    if (cli_number(vs_json_get(j, "trash"), "days") + cli_number(vs_json_get(j, "trash"), "files") >
        0)
        cli_trash_print_state(vs_json_get(j, "trash"), "  ");
    status_print_mirrors(j);
    status_print_metas(j);
    for (; n != NULL; n = vs_json_next(n)) {
        const char *why = vs_json_get_text(n, "why");

        printf("  %-6s %-8s %s", cli_text(n, "id"), cli_text(n, "state"),
               cli_text(n, mountpoint != NULL ? "path" : "address"));
        status_print_version(n, "");
        printf("%s%s%s\n", vs_json_get(n, "full") != NULL ? "  full" : "", why != NULL ? "  " : "",
               why != NULL ? why : "");
        status_print_scrub(n);
    }
    status_print_work(j);
}

/* ---- cost ---- */

static double cost_of(const struct vs_json *row, const char *key)
{
    double v = 0;

    (void)vs_json_get_double(row, key, &v);
    return v;
}

static void cost_row_print(const char *id, const struct vs_json *row)
{
    char sent[CLI_SIZE_BYTES], stored[CLI_SIZE_BYTES];

    printf("%-8s %10llu %10llu %12s %12s %12.4f %12.2f\n", id, cli_number(row, "writes"),
           cli_number(row, "reads"), cli_size(cli_number(row, "sent_bytes"), sent),
           cli_size(cli_number(row, "stored_bytes"), stored), cost_of(row, "cost"),
           cost_of(row, "cost_per_month"));
}

/* Print what the stores of the mount cost. Returns the exit code. */
static int cost_print(const struct vs_json *cost, bool as_json)
{
    unsigned long long minutes = cli_number(cost, "seconds") / 60;
    const char *currency;

    if (cost == NULL)
        return cli_fail("costs are not available: query a mount, not a cluster, while its metadata "
                        "is reachable");
    if (as_json)
        return cli_print_json(cost);
    printf("%-8s %10s %10s %12s %12s %12s %12s\n", "node", "writes", "reads", "sent", "stored",
           "cost", "a month");
    for (const struct vs_json *n = vs_json_first(vs_json_get(cost, "stores")); n != NULL;
         n = vs_json_next(n))
        cost_row_print(cli_text(n, "id"), n);
    cost_row_print("all", cost);
    currency = cli_text(vs_json_get(cost, "prices"), "currency");
    printf(
        "Costs%s%s since the mount started %llu h %llu min ago; \"a month\" extrapolates them and "
        "adds storage\n",
        currency[0] != '\0' ? " in " : "", currency, minutes / 60, minutes % 60);
    if (cost_of(cost, "cost") == 0 && cost_of(cost, "cost_per_month") == 0)
        puts("No prices are set. For example: vstackfs prices read_1000=0.0004 out_gb=0.09 "
             "month_gb=0.023 currency=EUR");
    return 0;
}

int cli_status(struct cli_args *a)
{
    CLI_AUTO_JSON struct vs_json *j = NULL;

    if (cli_read_state(a, &j) != 0)
        return 1;
    if (a->cost)
        return cost_print(vs_json_get(j, "cost"), a->json);
    if (!a->json)
        status_print(j);
    return a->json && cli_print_json(j) != 0 ? 1 : cli_state_code(j);
}
