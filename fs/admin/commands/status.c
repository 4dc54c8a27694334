/* vstackfs status [--json] [--mount MNT | --cluster FILE]: prints the state of a mount, or of a
 * cluster as its metadata replicas see it. The exit code is that of the state
 * (cli_state_code()). With --cost it prints what the stores of the mount cost. */
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/terminal/problem_view.h"
#include "fs/admin/terminal/status_view.h"
#include "fs/admin/terminal/work_view.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>

static void status_print(const struct cli_args *a, const struct vs_json *j)
{
    char option[CLI_OPTION_BYTES];
    struct lines l = { .width = 0 };

    problem_view_print_headline(j);
    problem_view_print_blocks(j);
    lines_add(&l, "%s", "");
    status_view_facts(&l, j, vs_real_ns(&vs_clock_system) / VS_NS_PER_S);
    status_view_tables(&l, j);
    work_view_status(&l, j, cli_library_option(a, option));
    if (l.count > 1)
        fwrite(l.text.data, 1, l.text.len, stdout);
    vs_buf_close(&l.text);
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
        status_print(a, j);
    return a->json && cli_print_json(j) != 0 ? 1 : cli_state_code(j);
}
