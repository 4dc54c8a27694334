/* verdict_move: the files on the library's disks that have not moved into it. That is a fault even
 * while all goes as planned, because one failed disk loses them. */
#include "common/base/time_span.h"
#include "meta/report/verdict_impl.h"
#include <inttypes.h>
#include <stdio.h>

static uint64_t number_of(const struct vs_json *move, const char *key)
{
    uint64_t value = 0;

    (void)vs_json_get_u64(move, key, &value);
    return value;
}

static bool has_flag(const struct vs_json *move, const char *key)
{
    bool value = false;

    (void)vs_json_get_bool(move, key, &value);
    return value;
}

static void describe_progress(const struct vs_json *move, struct problem_list *p)
{
    const uint64_t bytes = number_of(move, "bytes"), left = number_of(move, "bytes_left");
    const uint64_t left_s = number_of(move, "seconds_left");
    const unsigned percent =
        bytes > left ? (unsigned)(100 * (double)(bytes - left) / (double)bytes) : 0;
    char span[TIME_SPAN_BYTES];

    if (!has_flag(move, "running"))
        problem_add_consequence(p, "The move is not running; %u %% is done", percent);
    else if (left_s == 0)
        problem_add_consequence(p, "The move is running; %u %% is done", percent);
    else
        problem_add_consequence(p, "The move is running; %u %% is done, about %s left", percent,
                                time_span_text(left_s, span));
}

static void add_remedies(const struct verdict_facts *f, struct problem_list *p)
{
    char record[VERDICT_PATH_BYTES + sizeof("/" VERDICT_MOVE_FILE)];

    if (has_flag(f->move, "failed")) {
        problem_add_remedy(p, "To see which files are left, and why, run:");
        problem_add_command(p, "journalctl -e -u " VERDICT_MOVE_UNIT);
    }
    if (has_flag(f->move, "running")) {
        problem_add_remedy(p, "No action is needed. To pause it, run:");
        problem_add_command(p, "systemctl disable --now " VERDICT_MOVE_UNIT);
        return;
    }
    problem_add_remedy(p, "To move them in, run:");
    if (has_flag(f->move, "failed")) /* A start would wait for the unit's own next attempt. */
        problem_add_command(p, "systemctl enable " VERDICT_MOVE_UNIT
                               " && systemctl restart " VERDICT_MOVE_UNIT);
    else
        problem_add_command(p, "systemctl enable --now " VERDICT_MOVE_UNIT);
    snprintf(record, sizeof(record), "%s/" VERDICT_MOVE_FILE, f->data_dir);
    problem_add_remedy(p, "If they are meant to stay where they are, run:");
    problem_add_command(p, "rm %s", record);
}

void verdict_rule_move(const struct verdict_facts *f, struct problem_list *p)
{
    const uint64_t files = number_of(f->move, "files_left");
    const struct vs_json *source = vs_json_first(vs_json_get(f->move, "sources"));
    char size[VERDICT_SIZE_BYTES];

    if (f->move == NULL)
        return;
    if (has_flag(f->move, "failed"))
        problem_begin(p, VERDICT_DEGRADED, "move_failed", "The move has left files unprotected");
    else if (files == 0)
        problem_begin(p, VERDICT_DEGRADED, "files_unmoved", "The move has not finished");
    else
        problem_begin(p, VERDICT_DEGRADED, "files_unmoved", "%" PRIu64 " file%s %s unprotected",
                      files, plural(files), is_are(files));
    for (; vs_json_text(source) != NULL; source = vs_json_next(source))
        problem_add_place(p, "%s", vs_json_text(source));
    if (files > 0)
        problem_add_consequence(p, "Not in the library yet: %" PRIu64 " file%s, %s", files,
                                plural(files),
                                verdict_size_text(number_of(f->move, "bytes_left"), size));
    problem_add_consequence(p, "A file that has not moved is lost if its disk fails");
    describe_progress(f->move, p);
    add_remedies(f, p);
}
