/* verdict_mirrors: the mirrors that are damaged, overdue or failing. They are listed beside any
 * other problem, because the copy matters most when the library has a fault. */
#include "common/base/time_span.h"
#include "meta/report/verdict_impl.h"
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define LONG_AWAY_S (UINT64_C(60) * 86400)

static bool is_overdue(const struct vs_json *mirror)
{
    bool value = false;

    (void)vs_json_get_bool(mirror, "overdue", &value);
    return value;
}

static bool has_newer_disk(const struct vs_json *mirror)
{
    return vs_json_get(mirror, "has_newer_disk") != NULL;
}

static bool is_in_bucket(const struct vs_json *mirror)
{
    return strncmp(text_of(mirror, "destination"), "s3://", strlen("s3://")) == 0;
}

static bool is_full(const struct vs_json *mirror)
{
    return strcmp(text_of(mirror, "failure"), "full") == 0;
}

static uint64_t damaged_copies(const struct vs_json *mirror)
{
    uint64_t copies = 0;

    (void)vs_json_get_u64(mirror, "damaged", &copies);
    return copies;
}

static bool is_damaged(const struct vs_json *mirror)
{
    return damaged_copies(mirror) > 0;
}

/* The reader may not see the folder. A command without it would cover the whole library. */
static bool is_source_hidden(const struct vs_json *mirror)
{
    return vs_json_get(mirror, "source_hidden") != NULL;
}

static void add_source(const struct verdict_facts *f, struct problem_list *p, const char *folder)
{
    char source[2 * VERDICT_PATH_BYTES];

    snprintf(source, sizeof(source), "%s%s%s", f->mountpoint, folder[0] != '\0' ? "/" : "", folder);
    problem_add_command(p, " %s", source);
}

/* Append the operands SOURCE and DEST of `vstackfs mirror`. */
static void add_operands(const struct verdict_facts *f, struct problem_list *p,
                         const struct vs_json *mirror)
{
    const struct vs_json *folder = vs_json_first(vs_json_get(mirror, "folders"));

    if (folder == NULL)
        add_source(f, p, text_of(mirror, "source"));
    for (; vs_json_text(folder) != NULL; folder = vs_json_next(folder))
        add_source(f, p, vs_json_text(folder));
    problem_add_command(p, " %s", text_of(mirror, "destination"));
}

static void add_place(struct problem_list *p, const struct vs_json *mirror)
{
    problem_add_place(p, "%s", text_of(mirror, "destination"));
    if (vs_json_get(mirror, "disk") != NULL)
        problem_add_place(p, "disk %s", text_of(mirror, "disk"));
}

static void add_run_remedy(const struct verdict_facts *f, struct problem_list *p,
                           const struct vs_json *mirror)
{
    const char *destination = text_of(mirror, "destination");

    add_place(p, mirror);
    if (is_source_hidden(mirror)) {
        verdict_remedy_ask_as_root(f, p);
        return;
    }
    if (is_in_bucket(mirror))
        problem_add_remedy(p, "Check the connection, and the space in the bucket. Then run:");
    else if (has_newer_disk(mirror))
        problem_add_remedy(p, "Mount this disk at %s, and run:", destination);
    else if (is_full(mirror))
        problem_add_remedy(p,
                           "Give %s more space, or mirror fewer folders. Then run:", destination);
    else
        problem_add_remedy(p, "Check that %s is mounted, and run:", destination);
    problem_add_command(p, "vstackfs mirror");
    add_operands(f, p, mirror);
}

static void add_forget_remedy(const struct verdict_facts *f, struct problem_list *p,
                              const struct vs_json *mirror)
{
    if (is_source_hidden(mirror))
        return;
    problem_add_remedy(p, "If you no longer use this mirror, run:");
    problem_add_command(p, "vstackfs mirror --forget");
    add_operands(f, p, mirror);
}

static void report_overdue(const struct verdict_facts *f, struct problem_list *p,
                           const struct vs_json *mirror)
{
    char span[TIME_SPAN_BYTES];
    uint64_t completed_s;

    problem_begin(p, VERDICT_DEGRADED, "mirror_overdue", "The mirror is overdue");
    if (vs_json_get_u64(mirror, "completed_s", &completed_s) == 0 &&
        completed_s <= (uint64_t)f->now_s)
        problem_add_consequence(p, "Files added or changed in the last %s are not in this mirror",
                                time_span_text((uint64_t)f->now_s - completed_s, span));
    else
        problem_add_consequence(p, "No run has been complete, so this mirror may lack files");
    add_run_remedy(f, p, mirror);
    add_forget_remedy(f, p, mirror);
}

static void report_failure(const struct verdict_facts *f, struct problem_list *p,
                           const struct vs_json *mirror)
{
    const char *failure = text_of(mirror, "failure");

    if (is_full(mirror))
        problem_begin(p, VERDICT_DEGRADED, "mirror_failed", "The mirror's disk is full");
    else
        problem_begin(p, VERDICT_DEGRADED, "mirror_failed", "The last mirror run %s",
                      strcmp(failure, "refused") == 0 ? "was refused" : "has failed");
    problem_add_consequence(p, "New files may have no second copy");
    if (!is_full(mirror))
        problem_add_consequence(p, "Another run names the cause and its remedy");
    add_run_remedy(f, p, mirror);
    if (is_full(mirror) && !is_source_hidden(mirror) && !is_in_bucket(mirror)) {
        problem_add_remedy(p, "Or mount a larger, empty disk in its place, and run:");
        problem_add_command(p, "vstackfs mirror --new");
        add_operands(f, p, mirror);
    }
    add_forget_remedy(f, p, mirror);
}

static uint64_t completed_s_of(const struct vs_json *mirror)
{
    uint64_t completed_s = 0;

    (void)vs_json_get_u64(mirror, "completed_s", &completed_s);
    return completed_s;
}

/* Return the mirror with most of the lost files, or else the newest complete one, or NULL. */
static const struct vs_json *best_mirror(const struct verdict_facts *f)
{
    const struct vs_json *newest = NULL;

    for (const struct vs_json *m = vs_json_first(f->mirrors); m != NULL; m = vs_json_next(m)) {
        if (f->lost_files_mirror != NULL && strcmp(text_of(m, "id"), f->lost_files_mirror) == 0)
            return m;
        if (completed_s_of(m) > completed_s_of(newest))
            newest = m;
    }
    return newest;
}

bool verdict_remedy_restore(const struct verdict_facts *f, struct problem_list *p)
{
    const struct vs_json *mirror = best_mirror(f);

    if (mirror == NULL || f->lost_files <= 0)
        return false;
    if (is_source_hidden(mirror)) {
        verdict_remedy_ask_as_root(f, p);
        return true;
    }
    problem_add_remedy(p, "To repair the files that the mirror has, run:");
    problem_add_command(p, "vstackfs mirror --restore --damaged %s",
                        text_of(mirror, "destination"));
    add_source(f, p, text_of(mirror, "source"));
    return true;
}

void verdict_describe_mirror(const struct verdict_facts *f, struct problem_list *p)
{
    const struct vs_json *newest = best_mirror(f);
    const uint64_t newest_s = completed_s_of(newest);
    char span[TIME_SPAN_BYTES];
    const char *folder, *what;
    uint64_t age_s;

    if (newest == NULL)
        return;
    folder = text_of(newest, "source");
    what = folder[0] != '\0' ? "the folder " : "the library";
    if (vs_json_count(vs_json_get(newest, "folders")) +
            vs_json_count(vs_json_get(newest, "left_out")) >
        0)
        what = folder[0] != '\0' ? "a part of the folder " : "a part of the library";
    age_s = (uint64_t)f->now_s > newest_s ? (uint64_t)f->now_s - newest_s : 0;
    problem_add_consequence(p, "The mirror in %s has %s%s as of %s ago%s%s",
                            text_of(newest, "destination"), what, folder,
                            time_span_text(age_s, span),
                            vs_json_get(newest, "encrypted") != NULL ? "" : ", as ordinary files",
                            is_damaged(newest) ? ", but some of its copies are damaged" : "");
    if (f->lost_files > 0)
        problem_add_consequence(p, "It has %" PRIu64 " of the %" PRId64 " lost file%s%s",
                                f->lost_files_mirrored, f->lost_files,
                                plural((uint64_t)f->lost_files),
                                f->lost_files_mirrored < (uint64_t)f->lost_files
                                    ? "; others were added, changed or renamed since"
                                    : "");
}

/* The backup is as new as its newest disk, so this is only a notice. */
static void report_if_long_away(const struct verdict_facts *f, struct problem_list *p,
                                const struct vs_json *mirror)
{
    uint64_t since_s = completed_s_of(mirror), overdue_s = 0, away_s;
    char span[TIME_SPAN_BYTES];

    if (since_s == 0)
        (void)vs_json_get_u64(mirror, "created_s", &since_s);
    (void)vs_json_get_u64(mirror, "overdue_s", &overdue_s);
    away_s = (uint64_t)f->now_s > since_s ? (uint64_t)f->now_s - since_s : 0;
    if (overdue_s == 0 || away_s <= overdue_s || away_s <= LONG_AWAY_S)
        return;
    problem_begin(p, VERDICT_OK, "mirror_disk_away", "A disk of the mirror has had no run for %s",
                  time_span_text(away_s, span));
    problem_add_consequence(p, "The disk that takes turns with it has a newer copy");
    add_run_remedy(f, p, mirror);
    add_forget_remedy(f, p, mirror);
}

void verdict_rule_mirrors(const struct verdict_facts *f, struct problem_list *p)
{
    for (const struct vs_json *m = vs_json_first(f->mirrors); m != NULL; m = vs_json_next(m)) {
        if (!is_damaged(m))
            continue;
        problem_begin(p, VERDICT_DEGRADED, "mirror_damaged", "The mirror has damaged copies");
        problem_set_files(p, vs_json_get(m, "damaged_files"), damaged_copies(m));
        problem_add_consequence(p, "These files have no good second copy until a complete run "
                                   "replaces them");
        add_run_remedy(f, p, m);
    }
    for (const struct vs_json *m = vs_json_first(f->mirrors); m != NULL; m = vs_json_next(m))
        if (has_newer_disk(m))
            report_if_long_away(f, p, m);
        else if (is_overdue(m))
            report_overdue(f, p, m);
        else if (text_of(m, "failure")[0] != '\0')
            report_failure(f, p, m);
}
