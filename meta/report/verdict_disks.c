/* verdict_disks: the rules about disks and buckets, and their free space. */
#include "meta/report/nodes_report.h"
#include "meta/report/verdict_impl.h"
#include <ctype.h>
#include <string.h>

#define LOSSES_SURVIVED 2 /* by a chunk on five nodes */

void verdict_rule_node_hung(const struct verdict_facts *f, struct problem_list *p)
{
    const struct verdict_group hung = verdict_nodes_with(f, "hung");

    if (hung.count == 0)
        return;
    verdict_begin_node_fault(f, p, "node_disk", &hung, "not responding");
    problem_add_consequence(p, "Writes may hang");
    verdict_remedy_check_disk(p, !f->is_cluster || f->is_local_cluster);
}

/* ---- disks that are down ---- */

static void report_down_nodes(const struct verdict_facts *f, struct problem_list *p,
                              const struct verdict_group *down)
{
    const bool is_all_readable = f->chunks_lost == 0 || verdict_has_only_unneeded_loss(f);
    const bool is_counted = f->count == VERDICT_COUNT_DONE && is_all_readable;
    const bool is_rebuilt = is_counted && f->chunks_degraded == 0;

    verdict_begin_node_fault(f, p, "node_down", down, "down");
    if (is_counted)
        problem_add_consequence(p, "All files can be read%s",
                                is_rebuilt ? ", and have their full redundancy" : "");
    if (!is_rebuilt)
        verdict_describe_repair(f, p);
    if (!is_counted)
        problem_add_consequence(p, "Files may have reduced redundancy");
    if (f->uploads_fail)
        problem_add_consequence(p, "New files cannot be stored");
    verdict_remedy_return_nodes(f, p, down);
    if (!down->are_all_buckets && down->count == 1 && !verdict_node_is_hidden(down->node))
        verdict_remedy_replace_disk(f, p, "If it has failed,", down->node);
    verdict_remedy_replace_machines(f, p);
    if (is_rebuilt) {
        problem_add_remedy(p, "To do without %s, run:", down->first);
        verdict_add_node_command(f, p, "remove", down->first);
    }
}

/* The nodes of a cluster usually go down together, with their machine, so they are one problem. */
void verdict_rule_node_down(const struct verdict_facts *f, struct problem_list *p)
{
    const struct verdict_group down = verdict_nodes_with(f, "down");
    const bool is_named_as_lost = p->state == VERDICT_LOST && f->chunks_gone < f->chunks_lost;
    const bool may_be_lost = p->state == VERDICT_LOST && f->count != VERDICT_COUNT_DONE;

    if (down.count == 0 || is_named_as_lost || may_be_lost || verdict_report_maintenance(f, p))
        return;
    if (f->is_cluster) {
        report_down_nodes(f, p, &down);
        return;
    }
    for (const struct vs_json *n = vs_json_first(f->nodes); n != NULL; n = vs_json_next(n)) {
        const struct verdict_group one = verdict_group_of_node(n);

        if (verdict_node_has(n, "down"))
            report_down_nodes(f, p, &one);
    }
}

void verdict_rule_node_error(const struct verdict_facts *f, struct problem_list *p)
{
    const struct verdict_group failing = verdict_nodes_with(f, "error");

    if (failing.count == 0)
        return;
    verdict_begin_node_fault(f, p, "node_error", &failing, "refusing requests");
    problem_add_consequence(p, "The last error of %s: %s", failing.first,
                            text_of(failing.node, "error"));
    problem_add_remedy(p, "Correct that. The requests are retried automatically.");
}

/* ---- disks that accept no writes ---- */

static void report_read_only(const struct verdict_facts *f, struct problem_list *p,
                             const struct verdict_group *g)
{
    verdict_begin_node_fault(f, p, "node_read_only", g, "read-only");
    problem_add_consequence(p, "%s",
                            f->uploads_fail ? "New files cannot be stored"
                                            : "New data goes to the other disks only");
    if (vs_json_get(g->node, "marked_removed") != NULL) {
        problem_add_consequence(p,
                                "Disk %s was removed from its library, so this metadata may be "
                                "old",
                                g->first);
        problem_add_remedy(p, "If files are missing, run:");
        verdict_add_recover_command(f, p);
        problem_add_remedy(p, "Otherwise, to keep the disk, run:");
        verdict_add_node_command(f, p, "use", g->first);
        return;
    }
    problem_add_consequence(p, "The reason of %s: %s", g->first, text_of(g->node, "why"));
    problem_add_remedy(p, "Check the %s, and make it writable again.",
                       g->are_all_buckets ? "bucket's permissions" : "disk");
}

void verdict_rule_node_read_only(const struct verdict_facts *f, struct problem_list *p)
{
    const struct verdict_group read_only = verdict_nodes_with(f, "readonly");
    const struct verdict_group unwritable = verdict_nodes_with(f, "unwritable");

    if (read_only.count > 0) {
        report_read_only(f, p, &read_only);
    } else if (unwritable.count > 0) {
        verdict_begin_node_fault(f, p, "node_read_only", &unwritable, "not accepting writes");
        problem_add_consequence(p, "New data goes to the other disks only");
        problem_add_remedy(p, "The log of %s has the reason, and so has the status of a mount.",
                           unwritable.first);
    }
}

void verdict_rule_node_silent(const struct verdict_facts *f, struct problem_list *p)
{
    struct verdict_group silent = verdict_nodes_with(f, "suspect");

    if (silent.count == 0)
        silent = verdict_nodes_with(f, "unheard");
    if (silent.count == 0)
        return;
    verdict_begin_node_fault(f, p, "node_silent", &silent, "late with a heartbeat");
    problem_add_consequence(p, "A disk that stays silent is reported as down");
    problem_add_remedy(p, "Check again in a few seconds.");
}

/* ---- disks that show signs of failure ---- */

static void add_drain_progress(const struct verdict_facts *f, struct problem_list *p,
                               const struct vs_json *node)
{
    uint64_t fragments = 1;

    (void)vs_json_get_u64(node, "fragments", &fragments);
    if (fragments == 0) {
        problem_add_remedy(p, "It has been drained. To remove it, run:");
        verdict_add_node_command(f, p, "remove", text_of(node, "id"));
    } else if (f->repair.blocked > 0) {
        verdict_remedy_add_disk(f, p, "No other disk can take its data, so");
    } else {
        problem_add_remedy(p, "Its data is being %s to the other disks. Leave it connected.",
                           f->repair.has_deletion_hold ? "copied" : "moved");
    }
}

static void report_failing_disk(const struct verdict_facts *f, struct problem_list *p,
                                const struct vs_json *node)
{
    const struct verdict_group one = verdict_group_of_node(node);

    problem_begin(p, VERDICT_DEGRADED, "disk_failing", "Disk %s may be failing", one.first);
    verdict_name_nodes(f, p, &one);
    problem_add_consequence(p, "%s", text_of(node, "warning"));
    if (verdict_node_has(node, "draining")) {
        add_drain_progress(f, p, node);
        return;
    }
    problem_add_remedy(p, "To move its data to the other disks, run:");
    verdict_add_node_command(f, p, "drain", one.first);
    problem_add_remedy(p, "To keep it, as after replacing its cable, run%s:",
                       f->mountpoint != NULL ? "" : " where the library is mounted");
    problem_add_command(p, "vstackfs node acknowledge %s", one.first);
    verdict_add_mount_option(f, p);
    problem_set_action(p, "acknowledge", one.first);
}

void verdict_rule_disk_failing(const struct verdict_facts *f, struct problem_list *p)
{
    for (const struct vs_json *n = vs_json_first(f->nodes); n != NULL; n = vs_json_next(n))
        if (verdict_node_has(n, "warning"))
            report_failing_disk(f, p, n);
}

void verdict_rule_scrub_overdue(const struct verdict_facts *f, struct problem_list *p)
{
    const struct verdict_group overdue = verdict_nodes_with(f, "scrub_overdue");

    if (overdue.count == 0 || p->state == VERDICT_DOWN)
        return;
    verdict_begin_node_fault(f, p, "scrub_overdue", &overdue, "long overdue for a scrub");
    problem_add_consequence(p, "Damage may go unnoticed until too much of it has added up");
    if (vs_json_get(overdue.node, "scrub_needs_s") != NULL)
        problem_add_remedy(p, "If you have set --scrub-rate, raise it.");
    problem_add_remedy(p, "Leave the machine on until this command returns%s:",
                       f->mountpoint != NULL ? "" : " where the library is mounted");
    problem_add_command(p, "vstackfs scrub --wait");
    if (overdue.count == 1)
        problem_add_command(p, " %s", overdue.first);
    verdict_add_mount_option(f, p);
}

/* ---- space ---- */

static uint64_t size_of(const struct vs_json *node)
{
    uint64_t bytes = 0;

    (void)vs_json_get_u64(node, "total_bytes", &bytes);
    return bytes;
}

/* Say whether only small disks are full, and larger ones take new data in a narrower scheme with
 * the same fault tolerance. */
static bool larger_nodes_take_over(const struct verdict_facts *f)
{
    const char *domains[LOSSES_SURVIVED + 1];
    uint64_t full_bytes = 0;
    unsigned count = 0;

    for (const struct vs_json *n = vs_json_first(f->nodes); n != NULL; n = vs_json_next(n))
        if (vs_json_get(n, "full") != NULL && size_of(n) > full_bytes)
            full_bytes = size_of(n);
    for (const struct vs_json *n = vs_json_first(f->nodes); n != NULL && count <= LOSSES_SURVIVED;
         n = vs_json_next(n)) {
        const char *domain = text_of(n, "domain");
        bool takes = strcmp(text_of(n, "state"), "up") == 0 &&
                     nodes_report_is_smaller(full_bytes, size_of(n));

        for (unsigned d = 0; d < count; d++)
            takes = takes && (domain[0] == '\0' || strcmp(domain, domains[d]) != 0);
        if (takes)
            domains[count++] = domain;
    }
    return count > LOSSES_SURVIVED && !f->is_out_of_space;
}

void verdict_rule_node_full(const struct verdict_facts *f, struct problem_list *p)
{
    const struct verdict_group full = verdict_nodes_with(f, "full");
    const bool is_repair_stuck =
        verdict_degraded_chunks(f) > 0 && f->repair.failed + f->repair.blocked > 0;
    char notice[VERDICT_SUMMARY_BYTES] = "";

    if (full.count == 0 || (larger_nodes_take_over(f) && !is_repair_stuck))
        return;
    verdict_begin_node_fault(f, p, "node_full", &full, "full");
    if (is_repair_stuck)
        problem_add_consequence(p, "Some files have reduced redundancy, and their repair has no "
                                   "space");
    problem_add_consequence(p, "New files may be refused");
    if (verdict_remark_on_trash(f, notice)) {
        notice[0] = (char)toupper((unsigned char)notice[0]);
        problem_add_consequence(p, "%s", notice);
    }
    verdict_remedy_free_space(f, p);
    verdict_remedy_add_disk(f, p, "Otherwise");
}

/* The fault of a disk has said so already. */
void verdict_rule_too_few_nodes(const struct verdict_facts *f, struct problem_list *p)
{
    const struct verdict_group draining = verdict_nodes_with(f, "draining");
    const bool are_all_draining = draining.count >= verdict_nodes_with(f, NULL).count;
    const bool is_explained = p->has_disk_fault && draining.count == 0;

    if ((!f->uploads_fail && !are_all_draining) || is_explained)
        return;
    problem_begin(p, VERDICT_DEGRADED, "too_few_nodes", "Too few disks accept new data");
    problem_add_consequence(p, "New files cannot be stored");
    if (draining.count == 0) {
        verdict_remedy_add_disk(f, p, "To store files,");
        return;
    }
    verdict_name_nodes(f, p, &draining);
    problem_add_remedy(p, "To cancel the drain of %s, run:", draining.first);
    verdict_add_node_command(f, p, "use", draining.first);
    verdict_remedy_add_disk(f, p, "Otherwise");
}

void verdict_rule_low_space(const struct verdict_facts *f, struct problem_list *p)
{
    if (f->space_warning == NULL || problem_list_has(p, "node_full"))
        return;
    problem_begin(p, VERDICT_OK, "low_space", "Space is low");
    problem_add_consequence(p, "%s", f->space_warning);
    verdict_remedy_free_space(f, p);
    verdict_remedy_add_disk(f, p, "Otherwise");
}
