/* vstackfs nodes [--json] [--mount MNT | --cluster FILE]: prints a table of the storage nodes, and
 * the problems of `status`. If the cluster has metadata replicas, they are asked,
 * else the mount. */
#include "common/base/cleanup.h"
#include "common/base/disk_json.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/support/cluster_view.h"
#include "fs/admin/support/shown.h"
#include "fs/admin/terminal/problem_view.h"
#include "meta/report/nodes_report.h"
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define CELL_BYTES CLI_SIZE_BYTES

static const char *size_cell(const struct vs_json *j, const char *key, char cell[CELL_BYTES])
{
    uint64_t bytes;

    return vs_json_get_u64(j, key, &bytes) < 0 ? "-" : cli_size(bytes, cell);
}

static const char *count_cell(const struct vs_json *j, const char *key, char cell[CELL_BYTES])
{
    uint64_t v;

    if (vs_json_get_u64(j, key, &v) < 0)
        return "-";
    snprintf(cell, CELL_BYTES, "%" PRIu64, v);
    return cell;
}

static const char *heard_cell(const struct vs_json *j, char cell[CELL_BYTES])
{
    uint64_t ms;

    if (vs_json_get_u64(j, "silent_ms", &ms) < 0)
        return "-";
    if (ms < 120000)
        snprintf(cell, CELL_BYTES, "%.1f s ago", (double)ms / 1000);
    else
        snprintf(cell, CELL_BYTES, "%" PRIu64 " min ago", ms / 60000);
    return cell;
}

static const char *time_cell(const struct vs_json *j, const char *key, char cell[CELL_BYTES])
{
    uint64_t us;

    if (vs_json_get_u64(j, key, &us) < 0)
        return "-";
    snprintf(cell, CELL_BYTES, "%.1f ms", (double)us / 1000);
    return cell;
}

/* Print how fast and how reliable the node is for the mount that was asked. */
static void speed_print(const struct vs_json *n)
{
    char score[CELL_BYTES], latency[CELL_BYTES], p95[CELL_BYTES], load[CELL_BYTES];
    const char *breaker = cli_text(n, "breaker"); /* the state of its circuit breaker */
    const char *use = strcmp(breaker, "closed") == 0      ? "active"
                      : strcmp(breaker, "open") == 0      ? "avoided"
                      : strcmp(breaker, "half-open") == 0 ? "probing"
                                                          : "-";

    printf("%6s %9s %9s %5s %-9s ", count_cell(n, "score", score),
           time_cell(n, "latency_us", latency), time_cell(n, "p95_us", p95),
           count_cell(n, "in_flight", load), use);
}

static const char *or_dash(const char *text)
{
    return text[0] != '\0' ? text : "-";
}

/* List the disks whose model is known, and those with a warning. */
static void disks_print(const struct vs_json *nodes)
{
    bool has_heading = false;

    for (const struct vs_json *n = vs_json_first(nodes); n != NULL; n = vs_json_next(n)) {
        struct disk_condition c;
        char temperature[CELL_BYTES] = "-";

        disk_condition_from_json(n, &c);
        if (c.model[0] == '\0' && c.serial[0] == '\0' && c.warning[0] == '\0')
            continue;
        if (!has_heading)
            printf("\n%-8s %-9s %-28s %-20s %5s  %s\n", "id", "device", "model", "serial", "temp",
                   "warning");
        has_heading = true;
        if (c.temperature_c > 0)
            snprintf(temperature, sizeof(temperature), "%u C", c.temperature_c);
        printf("%-8s %-9s %-28s %-20s %5s  %s\n", cli_text(n, "id"), or_dash(c.device),
               or_dash(c.model), or_dash(c.serial), temperature, or_dash(c.warning));
    }
}

static void nodes_print(const struct vs_json *report)
{
    const struct vs_json *nodes = vs_json_get(report, "nodes");

    printf("%-8s %-9s %-12s %12s %12s %10s %14s %6s %9s %9s %5s %-9s %s\n", "id", "state", "domain",
           "free", "total", "fragments", "last seen", "score", "latency", "p95", "load", "reads",
           "address");
    for (const struct vs_json *n = vs_json_first(nodes); n != NULL; n = vs_json_next(n)) {
        char free_cell[CELL_BYTES], total[CELL_BYTES], fragments[CELL_BYTES], heard[CELL_BYTES];

        printf("%-8s %-9s %-12s %12s %12s %10s %14s ", cli_text(n, "id"), cli_text(n, "state"),
               cli_text(n, "domain"), size_cell(n, "free_bytes", free_cell),
               size_cell(n, "total_bytes", total), count_cell(n, "fragments", fragments),
               heard_cell(n, heard));
        speed_print(n);
        cli_print_escaped(cli_text(n, "address"));
        putchar('\n');
    }
    disks_print(nodes);
    problem_view_print_blocks(report);
}

/* Copy the verdict of a mount, and what it has just learned from the replicas. */
static void copy_verdict(const struct vs_json *from, struct vs_json *to)
{
    static const char *const texts[] = { "state", "cause", "summary", "advice" };
    static const char *const trees[] = { "metas", "repair", "certificates", "problems" };

    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
        if (vs_json_get_text(from, texts[i]) != NULL)
            vs_json_set_text(to, texts[i], vs_json_get_text(from, texts[i]));
    for (size_t i = 0; i < sizeof(trees) / sizeof(trees[0]); i++) {
        const struct vs_json *tree = vs_json_get(from, trees[i]);
        VS_AUTO_FREE char *text = tree != NULL ? vs_json_print(tree, false) : NULL;
        struct vs_json *copy;

        if (text != NULL && vs_json_parse(text, strlen(text), &copy) == 0)
            vs_json_set(to, trees[i], copy);
    }
}

/* Get the list of nodes from the metadata replicas, if there are any, else from the mount. Returns
 * the exit code. */
static int nodes_take(const struct cli_args *a, struct vs_json **ret)
{
    char why[VS_WHY_BYTES];
    struct vs_json *j = NULL;
    const char *cluster;
    int r = cli_read_state(a, &j);

    if (r != 0 || a->cluster != NULL) {
        *ret = j;
        return r;
    }
    cluster = vs_json_get_text(j, "cluster");
    if (vs_json_count(vs_json_get(j, "metas")) > 0 && cluster != NULL) {
        if (cluster_view(cluster, vs_json_get(j, "metas"), ret, why) < 0)
            r = cli_fail("%s", why);
        else
            nodes_report_add_speeds(*ret, j);
    } else if (vs_json_is_array(vs_json_get(j, "nodes"))) {
        *ret = vs_json_object();
        if (cluster != NULL)
            vs_json_set_text(*ret, "cluster", cluster);
        vs_json_set(*ret, "nodes", nodes_report_stores(j));
    } else if (cli_state_is(j, "down")) {
        r = cli_fail("%s", cli_text(j, "advice"));
    } else {
        r = cli_fail_answer("the mount");
    }
    if (r == 0)
        copy_verdict(j, *ret);
    vs_json_free(j);
    return r;
}

int cli_nodes(struct cli_args *a)
{
    CLI_AUTO_JSON struct vs_json *j = NULL;

    if (nodes_take(a, &j) != 0)
        return 1;
    if (a->json)
        return cli_print_json(j);
    nodes_print(j);
    return 0;
}

static bool has_no_warning(const struct vs_json *status, const char *name)
{
    return vs_json_get(shown_node(status, name), "warning") == NULL;
}

int cli_node_acknowledge(struct cli_args *a)
{
    CLI_AUTO_JSON struct vs_json *cmd = cli_request("node-acknowledge", NULL), *j = NULL;

    vs_json_set_text(cmd, "id", a->rest[0]);
    if (cli_command_ask(a->mount, cmd, &j) != 0)
        return 1;
    printf("the condition of the disk of %s is accepted; a warning returns if it gets worse\n",
           a->rest[0]);
    shown_await(a, NULL, a->rest[0], has_no_warning);
    return 0;
}
