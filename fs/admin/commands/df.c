/* vstackfs df [-v] [--json]: how much film is stored, how much still fits, and how much room the
 * stores have; with -v also each node, each scheme, and what a wider scheme would change. The mount
 * reckons it (fs/mount/report/space.h). */
#include "fs/admin/commands/cli.h"
#include "meta/model/redundancy.h"
#include "meta/report/hold_advice.h"
#include <stdio.h>
#include <string.h>

static void print_sizes(const struct vs_json *j, const char *const keys[], unsigned count)
{
    char text[CLI_SIZE_BYTES];

    for (unsigned i = 0; i < count; i++)
        printf(" %10s", cli_size(cli_number(j, keys[i]), text));
}

static void print_stores(const struct vs_json *space, bool each)
{
    static const char *const keys[] = { "size_bytes", "used_bytes", "free_bytes" };
    const struct vs_json *n = each ? vs_json_first(vs_json_get(space, "stores")) : NULL;

    printf("%-11s %-8s %10s %10s %10s\n", "node", "state", "size", "used", "free");
    for (; n != NULL; n = vs_json_next(n)) {
        printf("%-11s %-8s", cli_text(n, "id"), cli_text(n, "state"));
        print_sizes(n, keys, 3);
        putchar('\n');
    }
    printf("%-11s %-8s", "all", "");
    print_sizes(space, keys, 3);
    putchar('\n');
}

static void print_form(const struct vs_json *form, const char *name)
{
    static const char *const keys[] = { "bytes", "stored_bytes" };
    unsigned long long bytes = cli_number(form, "bytes");

    printf("%-11s %8llu", name, cli_number(form, "chunks"));
    print_sizes(form, keys, 2);
    printf(" %10.2f\n", bytes > 0 ? (double)cli_number(form, "stored_bytes") / (double)bytes : 1);
}

static void print_forms(const struct vs_json *space)
{
    const struct vs_json *n = vs_json_first(vs_json_get(space, "forms"));

    printf("\n%-11s %8s %10s %10s %10s\n", "stored as", "chunks", "videos", "on disk", "overhead");
    for (; n != NULL; n = vs_json_next(n))
        print_form(n, cli_text(n, "redundancy"));
    print_form(space, "all");
}

static void print_share(const struct vs_json *row, const char *key)
{
    double share = 0;

    (void)vs_json_get_double(row, key, &share);
    printf(share > 0 && share < 0.0005 ? "   < 0.1 %%" : " %7.1f %%", 100 * share);
}

/* Print nothing unless a wider scheme would hold more. */
static void print_schemes(const struct vs_json *status, const struct vs_json *space)
{
    static const char *const keys[] = { "capacity_bytes", "saved_bytes" };
    const struct vs_json *first = vs_json_first(vs_json_get(space, "schemes"));
    char mount[CLI_QUOTED_BYTES];
    struct vs_redundancy red = { VS_RED_NONE, 0, 0 };
    const char *widest = NULL;

    if (first == NULL || vs_json_next(first) == NULL)
        return;
    printf("\n%-33s %12s %19s\n", "", "disks awake", "files lost if");
    printf("%-11s %10s %10s %12s %9s %9s\n", "scheme", "capacity", "saves", "per playback",
           "2 fail", "3 fail");
    for (const struct vs_json *row = first; row != NULL; row = vs_json_next(row)) {
        widest = cli_text(row, "redundancy");
        printf("%-11s", widest);
        print_sizes(row, keys, 2);
        printf(" %12llu", cli_number(row, "disks_per_playback"));
        print_share(row, "lost_share_2");
        print_share(row, "lost_share_3");
        puts(row == first ? "  (now)" : "");
    }
    (void)vs_redundancy_from_text(widest, &red);
    printf("to convert: vstackfs redundancy config cold=%s%s --mount ", widest,
           redundancy_is_single_parity(&red) ? " single_parity=yes" : "");
    cli_print_escaped(cli_quote(cli_text(status, "mountpoint"), mount));
    putchar('\n');
}

static void df_print(const struct vs_json *status, const struct vs_json *space, bool verbose)
{
    char stored[CLI_SIZE_BYTES], room[CLI_SIZE_BYTES];
    unsigned long long removed = cli_number(space, "removed_chunks");

    cli_print_escaped(cli_text(status, "mountpoint"));
    printf(": %s stored, space for %s more\n", cli_size(cli_number(space, "file_bytes"), stored),
           cli_size(cli_number(space, "room_bytes"), room));
    if (vs_json_get_text(space, "warning") != NULL)
        printf("low on space: %s\n", cli_text(space, "warning"));
    else if (vs_json_get(space, "days_left") != NULL)
        printf("days left at the recent rate: %llu\n", cli_number(space, "days_left"));
    print_stores(space, verbose);
    if (verbose) {
        print_forms(space);
        print_schemes(status, space);
    }
    if (cli_number(vs_json_get(status, "trash"), "held_files") > 0)
        cli_trash_print_state(vs_json_get(status, "trash"), "");
    if (vs_json_get_text(space, "brake") != NULL)
        printf("deletion hold: %s; no space is freed until it is released: " HOLD_ADVICE "\n",
               cli_text(space, "brake"));
    else if (removed > 0)
        printf("%llu chunk%s of deleted files %s awaiting garbage collection\n", removed,
               removed == 1 ? "" : "s", removed == 1 ? "is" : "are");
}

int cli_df(struct cli_args *a)
{
    CLI_AUTO_JSON struct vs_json *status = cli_read_status(a->mount);
    const struct vs_json *space = vs_json_get(status, "space");

    if (space == NULL)
        return status == NULL ? 1 : cli_fail("%s", cli_text(status, "advice"));
    if (a->json)
        return cli_print_json(space);
    df_print(status, space, a->verbose);
    return 0;
}
