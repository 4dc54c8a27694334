/* verdict_data: the rules about files that cannot be read, or have reduced redundancy. */
#include "meta/report/verdict_impl.h"
#include <stdio.h>

#define LOSSES_SURVIVED 2 /* by a chunk on five nodes */

/* Return whether chunks are lost, or may be, for an observer that has not counted them itself. */
static bool seems_lost(const struct verdict_facts *f, unsigned down)
{
    const struct repair_report *r = &f->repair;
    const unsigned up = verdict_nodes_with(f, NULL).count - down;
    const unsigned losses_survived = r->parity_min > 0 ? r->parity_min : LOSSES_SURVIVED;

    if (down > 0 && up == 0)
        return true;
    /* The leader's count is current if it has not relied on more nodes than are up now. */
    if (r->tolerates.of_nodes > 0 && r->tolerates.of_nodes <= up)
        return r->lost > 0 && !r->is_loss_in_trash;
    return down > losses_survived;
}

/* The last resort needs a count that has found the loss, and no sign that the data is still there.
 * It names one disk, so that the user sees the state again before giving up the next. */
static void add_last_resort(const struct verdict_facts *f, struct problem_list *p,
                            const struct verdict_group *down)
{
    char lead[VERDICT_NAMES_BYTES];

    if (f->count != VERDICT_COUNT_DONE || vs_json_get(down->node, "bucket") != NULL)
        return;
    for (const struct vs_json *n = vs_json_first(f->nodes); n != NULL; n = vs_json_next(n))
        if (verdict_node_is_hidden(n))
            return;
    snprintf(lead, sizeof(lead),
             "Only if no disk comes back, give up these files and replace %s; a mirror or the "
             "originals can then bring them back. For %.63s,",
             down->count > 1 ? "the disks one by one" : "the disk", down->first);
    verdict_remedy_replace_disk(f, p, lead, down->node);
    problem_add_command(p, " --give-up-files");
    problem_set_action(p, "give-up", down->first);
}

/* The missing disks may be the only way back, so their return comes first. */
static void add_missing_disks(const struct verdict_facts *f, struct problem_list *p,
                              const struct verdict_group *down)
{
    problem_add_consequence(p, "They need data from %s%s %s, which %s down",
                            down->are_all_buckets ? "bucket" : "disk", plural(down->count),
                            down->names, is_are(down->count));
    problem_add_consequence(p, "Do not format or discard any disk");
    verdict_name_nodes(f, p, down);
    verdict_remedy_return_nodes(f, p, down);
    add_last_resort(f, p, down);
}

static void add_listing_remedy(const struct verdict_facts *f, struct problem_list *p)
{
    problem_add_remedy(p, "To list the files and their affected parts, run%s:",
                       f->mountpoint != NULL ? "" : " where the library is mounted");
    problem_add_command(p, "vstackfs fsck");
    verdict_add_mount_option(f, p);
    problem_set_action(p, "check", NULL);
}

static void add_gone_data(const struct verdict_facts *f, struct problem_list *p, bool is_all)
{
    problem_add_consequence(p, "%s data is on no disk any more",
                            is_all ? "The missing" : "Part of the missing");
    if (verdict_remedy_restore(f, p))
        problem_add_remedy(p, "Copy what is still lost then in again, from the originals.");
    else
        problem_add_remedy(p, "Copy %s in again, from a mirror or the originals.",
                           is_all ? "these files" : "what is still lost then");
}

static void begin_lost(const struct verdict_facts *f, struct problem_list *p)
{
    const uint64_t count = (uint64_t)f->lost_files;

    if (f->lost_in_trash_count > 0) {
        problem_begin(p, VERDICT_LOST, "chunks_lost", "%llu file%s in the trash cannot be read",
                      (unsigned long long)f->lost_in_trash_count, plural(f->lost_in_trash_count));
        problem_set_files(p, f->lost_in_trash, f->lost_in_trash_count);
        return;
    }
    if (f->lost_files <= 0) {
        problem_begin(p, VERDICT_LOST, "chunks_lost", "Some files cannot be read");
        return;
    }
    problem_begin(p, VERDICT_LOST, "chunks_lost", "%llu file%s cannot be read",
                  (unsigned long long)count, plural(count));
    problem_set_files(p, f->lost_paths, count);
}

bool verdict_has_only_unneeded_loss(const struct verdict_facts *f)
{
    const bool is_all_gone = f->count == VERDICT_COUNT_DONE && f->chunks_gone == f->chunks_lost;

    return is_all_gone && f->are_lost_files_complete && f->lost_files == 0;
}

void verdict_rule_lost(const struct verdict_facts *f, struct problem_list *p)
{
    const struct verdict_group down = verdict_nodes_with(f, "down");
    const bool is_counted = f->count == VERDICT_COUNT_DONE;
    const bool is_all_gone = is_counted && f->chunks_gone == f->chunks_lost;

    if (is_counted ? f->chunks_lost == 0 : !seems_lost(f, down.count))
        return;
    if (verdict_has_only_unneeded_loss(f))
        return;
    if (is_counted || down.count == 0)
        begin_lost(f, p);
    else
        problem_begin(p, VERDICT_LOST, "chunks_lost", "Some files may be unreadable");
    if (down.count > 0 && !is_all_gone)
        add_missing_disks(f, p, &down);
    else if (!is_all_gone)
        problem_add_consequence(p, "Too many of the disks that hold them are missing");
    if (f->lost_in_trash_count > 0) /* Neither a mirror nor fsck covers the trash. */
        return;
    if (is_counted && f->chunks_gone > 0)
        add_gone_data(f, p, is_all_gone);
    verdict_describe_mirror(f, p);
    if (f->mountpoint == NULL && down.count == 0) {
        problem_add_remedy(p, "To see them, and what to do, run where the library is mounted:");
        problem_add_command(p, "vstackfs status");
    }
    add_listing_remedy(f, p);
}

uint64_t verdict_degraded_chunks(const struct verdict_facts *f)
{
    return f->count == VERDICT_COUNT_DONE ? f->chunks_degraded : f->repair.due + f->repair.waiting;
}

static void describe_tolerance(const struct verdict_facts *f, struct problem_list *p)
{
    const struct tolerance *t = verdict_chunk_tolerance(f);

    if (f->count != VERDICT_COUNT_DONE || !t->is_known || f->is_single_device)
        return;
    if (t->disks == 0)
        problem_add_consequence(p, "Meanwhile, the loss of one more disk would lose files");
    else
        problem_add_consequence(p, "Meanwhile, your files survive the loss of only %u more disk%s",
                                t->disks, plural(t->disks));
}

void verdict_describe_repair(const struct verdict_facts *f, struct problem_list *p)
{
    const struct repair_report *r = &f->repair;
    char outlook[REPAIR_OUTLOOK_BYTES];

    if (r->due > 0 && r->fence == REPAIR_FENCE_NONE) {
        problem_add_consequence(p, "%s data is being rebuilt%s",
                                r->blocked > 0 ? "Part of the missing" : "The missing",
                                r->blocked > 0 ? "; no spare disk can take the rest" : "");
        problem_set_progress(p, (unsigned)(100 * (double)r->done / (double)(r->done + r->due)),
                             r->left_s);
    } else {
        problem_add_consequence(p, "%s", repair_report_outlook(r, outlook));
    }
    describe_tolerance(f, p);
}

/* The fault of a disk explains missing fragments, and has the better remedy. */
void verdict_rule_redundancy(const struct verdict_facts *f, struct problem_list *p)
{
    char outlook[REPAIR_OUTLOOK_BYTES];

    if (verdict_degraded_chunks(f) == 0 || p->has_disk_fault)
        return;
    problem_begin(p, VERDICT_DEGRADED, "chunks_degraded", "Some files have reduced redundancy");
    if (repair_report_outlook(&f->repair, outlook)[0] == '\0')
        problem_add_consequence(p, "Their repair is not scheduled yet");
    verdict_describe_repair(f, p);
    if (f->repair.blocked > 0)
        verdict_remedy_add_disk(f, p, "To restore it,");
    else
        problem_add_remedy(p, "Leave all disks connected, and check again later.");
    add_listing_remedy(f, p);
}

void verdict_rule_not_counted(const struct verdict_facts *f, struct problem_list *p)
{
    if (f->count != VERDICT_COUNT_PENDING || p->fault_count > 0)
        return;
    problem_begin(p, VERDICT_DEGRADED, "not_counted", "The files are still being checked");
    problem_add_consequence(p, "Until that has finished, their redundancy is unknown");
    problem_add_remedy(p, "Check again later.");
}
