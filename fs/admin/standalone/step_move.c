/* step_move: records that files lie beside the nodes, and asks whether to move them in.
 *
 * The sources are taken from the library, because after an interruption the list of disks shows
 * only their nodes. The move deletes files, so --yes does not start it. */
#include "common/base/cleanup.h"
#include "common/base/time_span.h"
#include "fs/admin/copy/copy.h"
#include "fs/admin/disks/choice.h"
#include "fs/admin/standalone/impl.h"
#include "fs/mount/report/move_record.h"
#include "meta/report/verdict.h"
#include "node/directory/node_dir.h"
#include <stdio.h>
#include <string.h>

#define HIDDEN_SUFFIX "/" NODE_DIR_HIDDEN

/* On a new system disk the sources may have other mount points, and the service is not enabled. */
static bool move_differs(const struct standalone *s)
{
    if (vs_json_get(s->former, "move") != NULL && standalone_data_has(s, VERDICT_MOVE_FILE))
        return true;
    return disk_choice_count(s->disks, DISK_FOR_LIBRARY, DISK_OFFER(DISK_FILES)) > 0;
}

static void move_print_plan(const struct standalone *s)
{
    const unsigned count = disk_choice_count(s->disks, DISK_FOR_LIBRARY, DISK_OFFER(DISK_FILES));
    char size[CLI_SIZE_BYTES], span[TIME_SPAN_BYTES];
    uint64_t bytes = 0;

    for (const struct host_disk *d = s->disks->disks; d < s->disks->disks + s->disks->count; d++)
        bytes += d->role == DISK_FOR_LIBRARY ? d->used_bytes : 0;
    if (count > 0)
        standalone_print_line(
            "move", "keeps the files of %u disk%s; moving their %s in takes about %s", count,
            count == 1 ? "" : "s", cli_size(bytes, size),
            time_span_text(copy_estimate_seconds(bytes, COPY_PASSES_IN_PLACE, count) + 1, span));
    else
        standalone_print_line("move", "keeps the files that are on the library's disks");
    standalone_print_line("", "a file is UNPROTECTED until it has moved; old parity is invalid");
    standalone_print_line(
        "", "%s", s->may_ask ? "it starts only after another question" : "it is not started");
}

/* Return the directories whose hidden node the library uses. */
static struct vs_json *find_sources(const struct vs_json *status)
{
    const struct vs_json *node = vs_json_first(vs_json_get(status, "nodes"));
    struct vs_json *sources = vs_json_array();

    for (; node != NULL && vs_json_count(sources) < COPY_ROOTS_MAX; node = vs_json_next(node)) {
        char path[CLI_PATH_BYTES], *name;

        snprintf(path, sizeof(path), "%s", cli_text(node, "path"));
        name = strrchr(path, '/');
        if (name == NULL || name == path || strcmp(name, HIDDEN_SUFFIX) != 0)
            continue;
        *name = '\0';
        vs_json_add_text(sources, path);
    }
    return sources;
}

static int run_dry(struct standalone *s, const struct vs_json *sources, struct vs_json **ret)
{
    enum { FIXED_ARGUMENTS = 5 };
    const char *argv[FIXED_ARGUMENTS + COPY_ROOTS_MAX + 2] = { "vstackfs", "import", "--move",
                                                               "--dry-run", "--json" };
    unsigned count = FIXED_ARGUMENTS;

    for (const struct vs_json *j = vs_json_first(sources); j != NULL; j = vs_json_next(j))
        argv[count++] = vs_json_text(j);
    argv[count] = s->mountpoint;
    return program_run_json(argv, ret, s->why);
}

static int save_record(struct standalone *s, struct vs_json *record, const struct vs_json *plan)
{
    VS_AUTO_FD int lock = move_record_lock(s->data);
    int r = lock;

    vs_json_set_u64(record, "bytes", cli_number(plan, "bytes"));
    vs_json_set_u64(record, "bytes_left", cli_number(plan, "bytes"));
    vs_json_set_u64(record, "files_left", cli_number(plan, "files"));
    if (r >= 0)
        r = move_record_save(s->data, record);
    if (r < 0)
        return standalone_fail(s, "cannot write %s/" VERDICT_MOVE_FILE ": %s", s->data,
                               vs_err_text(r));
    return 0;
}

static bool confirm_move(const struct vs_json *sources, const struct vs_json *plan)
{
    const unsigned long long files = cli_number(plan, "files");
    char size[CLI_SIZE_BYTES], span[TIME_SPAN_BYTES];

    printf("\n%llu file%s (%s) can move into the library, in about %s, from:\n", files,
           files == 1 ? "" : "s", cli_size(cli_number(plan, "bytes"), size),
           time_span_text(cli_number(plan, "estimated_s"), span));
    for (const struct vs_json *j = vs_json_first(sources); j != NULL; j = vs_json_next(j))
        standalone_print_line("", "%s", vs_json_text(j));
    puts("Each is deleted there once its copy has its full redundancy, and was read back.\n"
         "The move runs in the background, continues after a reboot, and can be paused.");
    return question_confirm("Start the move?");
}

static int move_apply(struct standalone *s)
{
    CLI_AUTO_JSON struct vs_json *status = cli_read_status(s->mountpoint), *plan = NULL;
    CLI_AUTO_JSON struct vs_json *record = vs_json_object(), *earlier = NULL;
    const struct vs_json *sources;
    bool fits = false;

    if (vs_json_get(status, "nodes") == NULL)
        return standalone_fail(s, "the library does not list its disks");
    vs_json_set(record, "sources", find_sources(status));
    if (move_record_load(s->data, &earlier) == 0)
        move_record_copy_accounts(record, earlier);
    sources = vs_json_get(record, "sources");
    if (vs_json_count(sources) == 0)
        return 0;
    /* The consent to an earlier move was for other disks. */
    if (unit_control("disable", "--now", VERDICT_MOVE_UNIT, s->why) < 0)
        return -EIO;
    /* The files are unprotected even if they cannot be counted. */
    if (save_record(s, record, NULL) < 0 || run_dry(s, sources, &plan) < 0 ||
        save_record(s, record, plan) < 0)
        return -EIO;
    (void)vs_json_get_bool(plan, "fits", &fits);
    s->outcome = fits ? "not started" : "not started: the files do not fit; add a disk";
    if (!fits || !s->may_ask || !confirm_move(sources, plan))
        return 0;
    s->outcome = "has begun";
    return unit_start(VERDICT_MOVE_UNIT, s->why);
}

const struct step step_move = {
    .name = "move", .differs = move_differs, .print_plan = move_print_plan, .apply = move_apply
};
