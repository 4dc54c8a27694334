/* vstackfs df [-v] [--json]: how much film is stored, how much still fits, and how much room the
 * stores have; with -v also each store and each redundancy. The mount reckons it
 * (fs/report/space.h). */
#include "fs/cli/cli.h"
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

static void df_print(const struct vs_json *status, const struct vs_json *space, bool verbose)
{
    char stored[CLI_SIZE_BYTES], room[CLI_SIZE_BYTES];
    unsigned long long removed = cli_number(space, "removed_chunks");

    cli_print_escaped(cli_text(status, "mountpoint"));
    printf(": %s stored, space for %s more\n", cli_size(cli_number(space, "file_bytes"), stored),
           cli_size(cli_number(space, "room_bytes"), room));
    print_stores(space, verbose);
    if (verbose)
        print_forms(space);
    if (vs_json_get_text(space, "brake") != NULL)
        printf("deletion hold: %s; `vstackfs gc` shows what would be deleted\n",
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
