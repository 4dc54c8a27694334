/* verdict_fence: the rules about metadata that is, or may be, older than its nodes, and about
 * nodes that are behind the metadata. */
#include "common/base/time_span.h"
#include "meta/model/fence_state.h"
#include "meta/report/verdict_impl.h"

void verdict_rule_metadata_old(const struct verdict_facts *f, struct problem_list *p)
{
    if (f->repair.fence != REPAIR_FENCE_REJECTED)
        return;
    problem_begin(p, VERDICT_DOWN, "metadata_old", "The metadata is older than the disks");
    problem_add_consequence(p, "It may also be from another history. Files may be missing, and "
                               "every change is refused");
    problem_add_remedy(p, "Put the current metadata back. If it is lost, run:");
    verdict_add_recover_command(f, p);
}

void verdict_rule_metadata_unconfirmed(const struct verdict_facts *f, struct problem_list *p)
{
    if (f->repair.fence != REPAIR_FENCE_WAITING)
        return;
    problem_begin(p, VERDICT_DEGRADED, "metadata_unconfirmed", "The library is read-only");
    problem_add_consequence(p, "No disk that is up has the snapshot of this metadata, which may "
                               "therefore be old");
    problem_add_remedy(p, "Bring the disks back. If they are lost, run:");
    verdict_add_recover_command(f, p);
}

/* The user has chosen a backup, but nobody has chosen to lose what a returning disk has. */
void verdict_rule_other_history(const struct verdict_facts *f, struct problem_list *p)
{
    const bool is_chosen = f->repair.hold_cause == HOLD_OLDER_BACKUP;

    if (f->repair.hold_cause <= HOLD_PRECAUTION || p->state == VERDICT_DOWN)
        return;
    problem_begin(p, is_chosen ? VERDICT_OK : VERDICT_DEGRADED, "other_history",
                  "The disks have changes that the library lacks");
    problem_add_consequence(p, "Files may be missing; the deletion hold keeps them");
    problem_add_remedy(p, "To add them to the library, run:");
    verdict_add_recover_command(f, p);
}

void verdict_rule_log_stalled(const struct verdict_facts *f, struct problem_list *p)
{
    char span[TIME_SPAN_BYTES];

    if (f->log_stalled_s == 0)
        return;
    problem_begin(p, VERDICT_DEGRADED, "log_stalled", "The latest changes are not on the disks");
    problem_add_consequence(p,
                            "Names and small files of the last %s would be lost with the metadata",
                            time_span_text((uint64_t)f->log_stalled_s, span));
    if (f->uploads_fail) {
        problem_add_remedy(p, "Bring the disks back. Until then, keep your originals.");
        return;
    }
    /* Deleting frees nothing now: the collector waits for this log. */
    problem_add_remedy(p, "Keep your originals, and remove other programs' data from the disks.");
    verdict_remedy_add_disk(f, p, "Otherwise");
}

/* It never names `gc --yes`; see meta/report/hold_advice.h. */
void verdict_rule_deletion_hold(const struct verdict_facts *f, struct problem_list *p)
{
    const struct repair_report *r = &f->repair;

    if (!r->has_deletion_hold || p->state == VERDICT_DOWN)
        return;
    problem_begin(p, VERDICT_OK, "deletion_hold", "A deletion hold is active");
    problem_add_consequence(p, "No space is freed%s%s%s",
                            verdict_nodes_with(f, "draining").count > 0 ? ", drains cannot finish"
                                                                        : "",
                            r->move_due + r->gather_due > 0 ? ", rebalancing waits" : "",
                            r->recode_due > 0 ? ", conversion waits" : "");
    problem_add_remedy(p,
                       "Check that no file is missing. Then, to see what the release would "
                       "delete, run%s:",
                       f->mountpoint != NULL ? "" : " where the library is mounted");
    problem_add_command(p, "vstackfs gc");
    verdict_add_mount_option(f, p);
    problem_add_remedy(p, "If files are missing, the metadata may be old. Run this instead:");
    verdict_add_recover_command(f, p);
}
