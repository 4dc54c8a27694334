/* vstackfs import, export and mirror --restore: run the copy engine (fs/admin/copy/copy.h), and
 * print its progress and result. */
#include "fs/admin/copy/copy.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/list.h"
#include "fs/admin/commands/cli.h"
#include "fs/admin/commands/import_watcher.h"
#include "fs/admin/commands/restore_owners.h"
#include "fs/admin/copy/probe.h"
#include "fs/admin/copy/restore.h"
#include "fs/admin/copy/trash.h"
#include "fs/admin/mirror/mirror.h"
#include "fs/admin/terminal/lines.h"
#include "meta/report/tolerance_report.h"
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#define REDRAW_NS   (500 * VS_NS_PER_MS)
#define LOG_LINE_NS (10 * VS_NS_PER_S) /* when standard error is no terminal */

struct command {
    struct copy copy;
    const struct cli_args *args;
    struct vs_json *events[COPY_EVENTS]; /* with --json */
    struct cli_restore restore;
    struct import_watcher *watcher; /* or NULL */
    int64_t started_ns, drawn_ns;
    uint64_t capacity;
    bool is_terminal, has_bar;
};

static atomic_bool is_stopped, is_interrupted;

static void stop(int signal_number)
{
    (void)signal_number;
    is_stopped = is_interrupted = true;
}

static void erase_bar(struct command *m)
{
    if (m->has_bar)
        fputs("\r\033[K", stderr);
    m->has_bar = false;
}

static void on_tick(struct copy *c)
{
    struct command *m = vs_container_of(c, struct command, copy);
    const int64_t now_ns = vs_now_ns(&vs_clock_system);
    const uint64_t done = c->done_bytes;
    const double rate = (double)done * VS_NS_PER_S / (double)(now_ns - m->started_ns + 1);
    char cells[5][LINES_CELL_BYTES];

    if (m->watcher != NULL)
        m->watcher->on_progress(m->watcher, c);
    if ((!m->is_terminal && !m->args->progress) ||
        (m->drawn_ns != 0 && now_ns - m->drawn_ns < (m->is_terminal ? REDRAW_NS : LOG_LINE_NS)))
        return;
    erase_bar(m);
    fprintf(stderr, "%s  %s of %s  %s  %s left%s", lines_bar(done, c->bytes, cells[0]),
            lines_size(done, cells[1]), lines_size(c->bytes, cells[2]), lines_rate(rate, cells[3]),
            done > 0 ? lines_time((uint64_t)((double)(c->bytes - done) / rate), cells[4]) : "?",
            m->is_terminal ? "" : "\n");
    m->has_bar = m->is_terminal;
    m->drawn_ns = now_ns;
}

static void on_event(struct copy *c, enum copy_event event, const char *path, const char *text)
{
    static const char *const words[] = { "left",     "stored as", "skipped",    "damaged",
                                         "repaired", "lost",      "not applied" };
    struct command *m = vs_container_of(c, struct command, copy);

    if (m->args->json) {
        struct vs_json *j = vs_json_object();

        vs_json_set_text(j, "path", path);
        vs_json_set_text(j, event == COPY_RENAMED ? "name" : "reason", text);
        vs_json_add(m->events[event], j);
        return;
    }
    erase_bar(m);
    cli_print_escaped(path);
    printf(": %s: ", words[event]);
    cli_print_escaped(text);
    putchar('\n');
    fflush(stdout);
}

/* Each plain disk is read or written once. A move also reads the copy back, and in place all of
 * that shares the same disks. */
static uint64_t estimate_seconds(const struct copy *c)
{
    const struct copy_root *plain = c->is_import ? c->sources : c->destinations;
    const unsigned count = c->is_import ? c->source_count : c->destination_count;
    unsigned disks = 1, passes = c->deletes_source ? 2 : 1;

    for (unsigned i = 0; i < count; i++) {
        disks += i > 0 && plain[i].pool != plain[i - 1].pool;
        passes = plain[i].is_in_place ? COPY_PASSES_IN_PLACE : passes;
    }
    return copy_estimate_seconds(c->bytes, passes, disks);
}

static const char *unprotected_text(const struct copy *c)
{
    return !c->deletes_source ? "none; the sources are not changed"
           : c->is_import ? "files that have not moved yet, if the source is part of a parity array"
                          : "files that have moved: the disks have no redundancy of their own";
}

static struct vs_json *limits_json(const struct copy *c)
{
    struct vs_json *j = vs_json_object();

    for (const struct copy_limit_name *n = copy_limit_names; n->key != NULL; n++)
        if (copy_any_has_limit(c, n->limit))
            vs_json_set_text(j, n->key, n->text);
    return j;
}

static int print_json(struct command *m, bool is_complete)
{
    static const char *const keys[] = { "left",     "renamed", "skipped",    "damaged",
                                        "repaired", "lost",    "not_applied" };
    CLI_AUTO_JSON struct vs_json *j = vs_json_object();
    const struct copy *c = &m->copy;

    vs_json_set_bool(j, "complete", is_complete && !m->args->dry_run);
    vs_json_set_bool(j, "dry_run", m->args->dry_run);
    vs_json_set_u64(j, "files", c->files);
    vs_json_set_u64(j, "bytes", c->bytes);
    vs_json_set_bool(j, "fits", c->needed_bytes <= m->capacity);
    vs_json_set_u64(j, "needed_bytes", c->needed_bytes);
    vs_json_set_u64(j, "available_bytes", m->capacity);
    vs_json_set_u64(j, "estimated_s", estimate_seconds(c));
    vs_json_set_text(j, "unprotected", unprotected_text(c));
    vs_json_set(j, "not_kept", limits_json(c));
    vs_json_set_u64(j, "copied", c->copied);
    vs_json_set_u64(j, "verified", c->verified);
    vs_json_set_u64(j, "identical", c->identical);
    vs_json_set_u64(j, "deleted", c->deleted);
    vs_json_set_u64(j, "written_bytes", c->written_bytes);
    for (unsigned i = 0; i < COPY_EVENTS; i++)
        vs_json_set(j, keys[i], vs_take(&m->events[i]));
    if (m->restore.report == NULL)
        return cli_print_json(j);
    *m->restore.report = vs_take(&j);
    return 0;
}

static void print_text(const struct command *m, bool is_complete)
{
    const struct copy *c = &m->copy;
    char cells[4][LINES_CELL_BYTES];

    if (m->args->only_damaged || c->repaired + c->lost > 0)
        printf("%" PRIu64 " of %" PRIu64 " damaged files %srepaired\n", (uint64_t)c->repaired,
               (uint64_t)(c->repaired + c->lost), m->args->dry_run ? "can be " : "");
    if (m->args->only_damaged)
        return;
    if (m->args->dry_run) {
        printf("files:       %" PRIu64 ", %s\n"
               "fits:        %s: %s needed, %s available\n"
               "time:        about %s at 100 MB/s per disk\n"
               "unprotected: %s\n",
               c->files, lines_size(c->bytes, cells[0]),
               c->needed_bytes <= m->capacity ? "yes" : "no", lines_size(c->needed_bytes, cells[1]),
               lines_size(m->capacity, cells[2]), lines_time(estimate_seconds(c), cells[3]),
               unprotected_text(c));
        if (c->is_import)
            printf("scheme:      %s\n", cli_text(c->library.status, "new_files_stored_as"));
        return;
    }
    printf("%" PRIu64 " of %" PRIu64 " files copied (%s), %" PRIu64 " already there, %" PRIu64
           " deleted from the source\n",
           (uint64_t)c->copied, c->files, lines_size(c->written_bytes, cells[0]),
           (uint64_t)c->identical, (uint64_t)c->deleted);
    if (c->is_restore)
        printf("%" PRIu64 " of %" PRIu64 " files had a checksum and were verified\n",
               (uint64_t)c->verified, c->files);
    fflush(stdout);
    if (!is_complete)
        (void)cli_fail("not complete: the remaining files are still in the source; the same "
                       "command continues");
}

static bool has_redundant_storage(const char *mount)
{
    CLI_AUTO_JSON struct vs_json *request = cli_request("redundancy-config", NULL), *answer = NULL;

    return cli_command_ask(mount, request, &answer) == 0 &&
           strcmp(cli_text(vs_json_get(answer, "config"), "redundant_storage"), "yes") == 0;
}

/* Before a move deletes originals. The status describes only the existing chunks, so each copy is
 * checked, too. Returns the exit code. */
static int check_tolerance(struct command *m)
{
    const struct tolerance t = tolerance_read(vs_json_get(m->copy.library.status, "tolerates"));

    m->copy.must_survive_disk = !m->args->force;
    if (!t.depends_on_one_disk || m->args->force || has_redundant_storage(m->copy.library.mount))
        return 0;
    return cli_fail("the files would not survive the loss of a disk; nothing was moved. vstackfs "
                    "status shows why; --force moves them anyway. If the nodes are on RAID, see "
                    "redundant_storage in: vstackfs help safe");
}

/* Returns the exit code. */
static int check_before_start(struct command *m)
{
    const struct copy *c = &m->copy;
    const struct vs_json *status = c->library.status;
    char needed[CLI_SIZE_BYTES], available[CLI_SIZE_BYTES];
    /* Only a move deletes something, so a script needs no --yes for a copy. */
    const bool is_confirmed =
        m->args->yes || m->args->dry_run || (!c->deletes_source && !cli_can_ask());
    bool is_in_place = false;

    for (unsigned d = 0; d < c->destination_count; d++) {
        is_in_place |= c->destinations[d].is_in_place;
        if (c->destinations[d].is_read_only && c->destination_count == 1 && c->needed_bytes > 0)
            return cli_fail("%s: it is read-only; mount it for writing. If it has NTFS, shut "
                            "Windows down fully first",
                            c->destinations[d].path);
        if (copy_confirm_system_disk(&c->destinations[d], is_confirmed) != 0)
            return 1;
    }
    for (unsigned s = 0; s < c->source_count; s++)
        if (c->sources[s].shared_bytes > 0)
            (void)cli_fail("warning: %s: snapshots or clones share %s with its files, which moving "
                           "them does not free",
                           c->sources[s].path, cli_size(c->sources[s].shared_bytes, needed));
    if (is_in_place && vs_json_get(status, "brake") != NULL)
        return cli_fail("%s: a deletion hold keeps the space of deleted files; see vstackfs gc",
                        c->library.mount);
    if (c->needed_bytes > m->capacity && (m->args->dry_run || !m->args->force))
        return cli_fail("it does not fit: %s needed, %s available; add a disk, or use --force to "
                        "copy until the destination is full",
                        cli_size(c->needed_bytes, needed), cli_size(m->capacity, available));
    return c->is_import && c->deletes_source ? check_tolerance(m) : 0;
}

static int execute(struct command *m)
{
    struct copy *c = &m->copy;
    const bool empties_library = !c->is_import && c->deletes_source;
    int code = empties_library ? copy_trash_resume(c) : 0;

    m->started_ns = vs_now_ns(&vs_clock_system);
    code = code != 0 ? code : copy_run(c);
    erase_bar(m);
    if (m->watcher != NULL)
        m->watcher->on_progress(m->watcher, c);
    if (empties_library)
        copy_trash_report(c);
    return code;
}

enum task { TASK_IMPORT, TASK_EXPORT, TASK_RESTORE };

/* Returns the exit code. */
static int copy_scanned(struct command *m)
{
    const struct cli_args *a = m->args;
    struct copy *c = &m->copy;
    bool has_started;
    int code = 0;

    if (a->dry_run)
        copy_report_planned_names(c);
    m->capacity = copy_capacity(c);
    if (c->is_restore && !a->only_damaged)
        code = restore_check_target(c, a->yes || a->dry_run);
    if (code == 0 && !a->only_damaged)
        code = check_before_start(m);
    if (code == 0 && c->is_restore && !a->only_damaged)
        code = restore_owners(c, a->dry_run);
    if (code == 0 && m->watcher != NULL && m->watcher->former_accounts != NULL)
        code = restore_owners_from(c, m->watcher->former_accounts, a->dry_run);
    has_started = code == 0 && !a->dry_run;
    if (code == 0 && c->is_restore)
        code = restore_repair(c, a->dry_run);
    if (code == 0 && has_started && !a->only_damaged) {
        code = execute(m);
        if (code == 0 && c->left == 0 && c->is_restore)
            code = mirror_record_restore(c, m->restore.encrypted, m->restore.keep_s,
                                         m->restore.overdue_s);
    }
    code |= c->left > 0;
    if (a->json)
        code |= print_json(m, code == 0);
    else if (has_started || a->dry_run)
        print_text(m, code == 0);
    return code;
}

static int run(const struct cli_args *a, enum task task, struct cli_restore restore,
               struct import_watcher *watcher)
{
    const struct sigaction on_stop = { .sa_handler = stop, .sa_flags = SA_RESTART | SA_RESETHAND };
    struct command m = { .copy = { .is_import = task != TASK_EXPORT,
                                   .is_restore = task == TASK_RESTORE,
                                   .is_forced = a->force,
                                   .deletes_source = a->move,
                                   .report = on_event,
                                   .tick = on_tick,
                                   .is_stopped = &is_stopped },
                         .args = a,
                         .restore = restore,
                         .watcher = watcher,
                         .is_terminal = isatty(STDERR_FILENO) };
    int code;

    signal(SIGIO, SIG_IGN); /* sent when another process opens a leased file */
    sigaction(SIGINT, &on_stop, NULL);
    sigaction(SIGTERM, &on_stop, NULL);
    for (unsigned i = 0; i < COPY_EVENTS; i++)
        m.events[i] = vs_json_array();
    code = copy_open_roots(&m.copy, a->rest, (unsigned)a->rest_count);
    if (code == 0 && task == TASK_EXPORT)
        copy_probe_export(&m.copy);
    code = code != 0 ? code : copy_scan(&m.copy);
    code = code != 0 ? code : copy_scanned(&m);
    for (unsigned i = 0; i < COPY_EVENTS; i++)
        vs_json_free(m.events[i]);
    copy_close(&m.copy);
    return code == 0 && m.copy.is_restore && m.copy.damaged + m.copy.lost > 0 ? CLI_DEGRADED : code;
}

int cli_import(struct cli_args *a)
{
    return run(a, TASK_IMPORT, (struct cli_restore){ 0 }, NULL);
}

int cli_import_watched(const struct cli_args *a, struct import_watcher *w)
{
    const int code = run(a, TASK_IMPORT, (struct cli_restore){ 0 }, w);

    w->was_interrupted = is_interrupted;
    return code;
}

int cli_export(struct cli_args *a)
{
    return run(a, TASK_EXPORT, (struct cli_restore){ 0 }, NULL);
}

int cli_restore_mirror(const struct cli_args *a, struct cli_restore restore)
{
    return run(a, TASK_RESTORE, restore, NULL);
}
