/* verdict_remark: the one sentence about a library that has no fault. The most useful remark that
 * applies is chosen. */
#include "common/base/time_span.h"
#include "meta/report/verdict_impl.h"
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define NODES_SAFE 3 /* with so many nodes any two of them may fail */

PROBLEM_FORMAT(2) static bool append(char *remark, const char *fmt, ...)
{
    const size_t len = strlen(remark);
    va_list args;

    va_start(args, fmt);
    vsnprintf(remark + len, VERDICT_SUMMARY_BYTES - len, fmt, args);
    va_end(args);
    return true;
}

const char *verdict_size_text(uint64_t bytes, char ret[VERDICT_SIZE_BYTES])
{
    static const char *const units[] = { "KiB", "MiB", "GiB", "TiB" };
    double size = (double)bytes / 1024;
    unsigned unit = 0;

    for (; size >= 1024 && unit + 1 < sizeof(units) / sizeof(units[0]); unit++)
        size /= 1024;
    snprintf(ret, VERDICT_SIZE_BYTES, "%.1f %s", size, units[unit]);
    return ret;
}

/* Each of these returns whether it has made a remark. */

bool verdict_remark_on_trash(const struct verdict_facts *f, char *remark)
{
    char size[VERDICT_SIZE_BYTES], span[TIME_SPAN_BYTES];

    if (f->trash_endangered_files == 0)
        return false;
    append(remark, "space is short, so %llu deleted file%s (%s) may leave the trash for good, ",
           (unsigned long long)f->trash_endangered_files, plural(f->trash_endangered_files),
           verdict_size_text(f->trash_endangered_bytes, size));
    if (f->trash_safe_for_s <= 0)
        return append(remark, "from now on; see vstackfs trash ls");
    return append(remark, "beginning in %s; see vstackfs trash ls",
                  time_span_text((uint64_t)f->trash_safe_for_s, span));
}

static bool remark_on_obstacles(const struct verdict_facts *f, char *remark)
{
    const struct verdict_group draining = verdict_nodes_with(f, "draining");
    const struct repair_report *r = &f->repair;
    const bool is_stuck = r->waiting > 0 && r->due == 0 && !r->is_looking;

    if (f->count == VERDICT_COUNT_RUNNING || verdict_awaits_machine_count(f))
        return append(remark, "no fault was found; the fault tolerance is unknown until all files "
                              "are checked");
    if (f->setting != NULL && f->setting[0] != '\0')
        return append(remark, "%s; until then files are stored as usual", f->setting);
    if (r->elsewhere > 0 && !r->is_looking) /* During a pass the number is outdated. */
        return append(remark, "some files cannot move to the configured bucket or disks, and are "
                              "as safe as before; free some space there, or add a disk");
    if (draining.count > 0 && is_stuck)
        return append(remark,
                      "no other disk can take the data of %s; add a disk, or cancel the "
                      "drain",
                      draining.names);
    if (r->has_deletion_hold || f->space_warning != NULL)
        return append(remark, "no fault was found");
    if (draining.count > 0)
        return append(remark, "disk%s %s %s being drained", plural(draining.count), draining.names,
                      is_are(draining.count));
    return false;
}

static bool remark_on_layout(const struct verdict_facts *f, char *remark)
{
    const unsigned count = verdict_nodes_with(f, NULL).count;

    if (f->is_one_object_store)
        return append(remark, "all files are in one object store, which keeps copies itself; to "
                              "survive the loss of that account, add a bucket elsewhere");
    if (count < NODES_SAFE)
        return append(remark,
                      "only %u disk%s: the loss of %s loses files; add disks until there "
                      "are five",
                      count, plural(count), count == 1 ? "it" : "both");
    if (f->repair.move_due > 0)
        return append(remark, "the disks are being rebalanced; no action is needed");
    if (f->is_single_device)
        return append(remark, "all nodes are on one disk: this survives corruption, not the loss "
                              "of that disk");
    if (f->tolerates.depends_on_one_disk && f->tolerates.is_lowered_by_sharing)
        return append(remark, "several nodes share a disk, whose loss would lose files; give each "
                              "node a disk of its own");
    if (verdict_has_two_machines(f))
        return append(remark, "only two machines: the loss of one can %s; add a third machine",
                      verdict_chunk_tolerance(f)->machines == 0 ? "make files unreadable"
                                                                : "stop the metadata");
    return false;
}

static bool remark_on_lesser_matters(const struct verdict_facts *f, char *remark)
{
    if (f->repair.recode_due > 0 || f->repair.gather_due > 0)
        return append(remark, "%s, within the daily budget (day_bytes); no action is needed",
                      f->repair.recode_due > 0 ? "files are being converted to another scheme"
                                               : "each file is being moved to one set of disks");
    if (f->tolerates.is_lowered_by_sharing)
        return append(remark, "several nodes share a disk, so the loss of two disks would lose "
                              "files");
    return false;
}

void verdict_write_remark(const struct verdict_facts *f, char ret[VERDICT_SUMMARY_BYTES])
{
    const struct maintenance *m = metas_ask_maintenance(f->replicas, f->replica_count);
    const uint64_t minutes = m != NULL ? maintenance_minutes_left(m, f->now_s) : 0;

    ret[0] = '\0';
    if (!verdict_remark_on_trash(f, ret) && !remark_on_obstacles(f, ret) &&
        !remark_on_layout(f, ret) && !remark_on_lesser_matters(f, ret))
        append(ret, "all is well");
    if (minutes > 0)
        append(ret, "; %s is in maintenance for at most %llu more minute%s", m->name,
               (unsigned long long)minutes, plural(minutes));
}
