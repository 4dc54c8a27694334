/* vstackfs gc [--yes]: lists the fragments on the stores that the metadata does not know (gc:
 * garbage collection). With --yes it removes them. */
#include "fs/admin/commands/cli.h"
#include "meta/gc/unknown_files.h"
#include <stdio.h>
#include <unistd.h>

#define SNAPSHOT_POLL_US 200000
#define SNAPSHOT_POLLS   300

/* The collector deletes earlier histories only when the nodes have a snapshot of this one, and it
 * forgets the request at an unmount. So wait for that snapshot, and return whether it has appeared.
 * Until then, the lag only grows. On full disks it needs the space that gc frees, so the wait is
 * limited. */
static bool snapshot_await(const char *mount)
{
    unsigned long long last_lag_ms = 0;

    for (unsigned i = 0; i < SNAPSHOT_POLLS; i++) {
        CLI_AUTO_JSON struct vs_json *status = cli_read_status(mount);
        unsigned long long lag_ms;

        if (status == NULL || vs_json_get(status, "brake") == NULL)
            return true;
        lag_ms = cli_number(status, "metadata_copy_lag_ms");
        if (lag_ms == 0 || lag_ms < last_lag_ms)
            return true;
        last_lag_ms = lag_ms;
        usleep(SNAPSHOT_POLL_US);
    }
    fputs("vstackfs: the nodes have no current metadata snapshot; back up the metadata now: see "
          "vstackfs help backup\n",
          stderr);
    return false;
}

static void unknown_files_print(const struct vs_json *j)
{
    const struct vs_json *files = vs_json_get(j, "unknown_files");
    const unsigned long long count = cli_number(j, "unknown_count");

    printf("the nodes have %s%llu file%s that the metadata lacks:\n",
           count == UNKNOWN_FILES_MAX ? "at least " : "", count, count == 1 ? "" : "s");
    for (const struct vs_json *f = vs_json_first(files); f != NULL; f = vs_json_next(f)) {
        const char *name = cli_text(f, "name");
        char size[CLI_SIZE_BYTES];
        bool is_unreadable = false;

        (void)vs_json_get_bool(f, "unreadable", &is_unreadable);
        if (is_unreadable) {
            printf("  %10s  (its list of chunks is damaged; an absent disk may have a copy)\n",
                   "?");
            continue;
        }
        printf("  %10s  ", cli_size(cli_number(f, "size"), size));
        cli_print_escaped(name[0] != '\0' ? name : "(no name)");
        putchar('\n');
    }
    if (count > vs_json_count(files))
        printf("  and %llu more\n", count - vs_json_count(files));
}

/* It names the option in words, because people paste commands. */
static void unknown_files_advise(void)
{
    puts("to bring them back, unmount, run vstackfs recover, and follow its advice");
    puts("if you need none of them, the option --give-up-files lets gc delete them for good");
}

/* Small files and names of old metadata leave no such trace, so the owner must still check. */
static void gc_print_advice(const char *option, bool has_hold, bool has_orphans,
                            bool has_unreachable)
{
    if (!has_orphans && !has_unreachable)
        puts("there is nothing else to delete");
    if (has_orphans)
        printf("vstackfs gc --yes%s deletes them permanently\n", option);
    if (has_unreachable && (has_hold || has_orphans))
        puts("unreachable nodes may hold more orphaned fragments; bring them back first");
    if (has_hold)
        printf("vstackfs gc --yes%s releases the hold; drains, rebalancing and conversion then "
               "resume\n",
               option);
    if (has_hold || has_orphans)
        puts(
            "first check that no file is missing: if the metadata is old, the orphaned fragments "
            "may be your newer videos; in that case do not use --yes, but unmount and run vstackfs "
            "recover");
}

static void gc_print(const struct cli_args *a, const struct vs_json *j, bool yes, bool has_snapshot)
{
    char option[CLI_OPTION_BYTES];
    const char *brake = vs_json_get_text(j, "brake");
    unsigned long long would_go = 0;
    bool has_unreachable = false;
    const struct vs_json *n = vs_json_first(vs_json_get(j, "nodes"));

    if (brake != NULL)
        printf("%s: %s\n", yes ? "the deletion hold is released; its reason was" : "deletion hold",
               brake);
    printf("%llu chunks of deleted files are awaiting automatic garbage collection\n",
           cli_number(j, "waiting"));
    for (; n != NULL; n = vs_json_next(n)) {
        const char *why = vs_json_get_text(n, "why");

        would_go += cli_number(n, "would_go");
        has_unreachable = has_unreachable || why != NULL;
        if (why != NULL)
            printf("  %-6s is unreachable: %s; it is cleaned up when it is back\n",
                   cli_text(n, "id"), why);
        else
            printf("  %-6s %llu of %llu fragments are orphaned (unknown to the metadata)\n",
                   cli_text(n, "id"), cli_number(n, "would_go"), cli_number(n, "fragments"));
    }
    if (cli_number(j, "unknown_count") > 0)
        unknown_files_print(j);
    if (!yes && cli_number(j, "unknown_count") > 0 && has_unreachable)
        puts("the unreachable nodes may have further files; bring them back first");
    if (!yes && cli_number(j, "unknown_count") > 0)
        unknown_files_advise();
    else if (!yes)
        gc_print_advice(cli_library_option(a, option), brake != NULL, would_go > 0,
                        has_unreachable);
    else if (would_go > 0 && !has_snapshot)
        puts("they are deleted once the nodes have a metadata snapshot, or need the space");
    else if (would_go > 0)
        puts("they are being deleted now");
    else
        puts("there is nothing else to delete");
}

/* Rebuilt metadata writes no snapshot before its first change, and the release would be too late
 * for that. Returns the exit code. */
static int snapshot_allow(const struct cli_args *a)
{
    CLI_AUTO_JSON struct vs_json *cmd = cli_request("gc", NULL), *answer = NULL;

    vs_json_set_bool(cmd, "prepare", true);
    vs_json_set_bool(cmd, "give_up_files", a->give_up_files);
    if (cli_command_ask(a->mount, cmd, &answer) != 0)
        return 1;
    if (a->give_up_files || cli_number(answer, "unknown_count") == 0)
        return 0;
    if (a->json) {
        vs_json_set_bool(answer, "ok", false);
        (void)cli_print_json(answer);
    } else {
        unknown_files_print(answer);
        unknown_files_advise();
    }
    return cli_fail("nothing was deleted, because the nodes have files that the metadata lacks");
}

int cli_gc(struct cli_args *a)
{
    CLI_AUTO_JSON struct vs_json *cmd = cli_request("gc", NULL), *j = NULL;
    bool has_snapshot = true;

    if (a->give_up_files && !a->yes)
        return cli_fail("--give-up-files needs --yes; without both, gc only lists the files");
    if (a->yes) {
        if (snapshot_allow(a) != 0)
            return 1;
        vs_json_set_bool(cmd, "give_up_files", a->give_up_files);
        has_snapshot = snapshot_await(a->mount);
        vs_json_set_bool(cmd, "yes", true);
    }
    if (cli_command_ask(a->mount, cmd, &j) != 0)
        return 1;
    if (a->json)
        return cli_print_json(j);
    gc_print(a, j, a->yes, has_snapshot);
    return 0;
}
