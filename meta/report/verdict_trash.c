/* verdict_trash: the holds of the trash, its damaged files, its space, and a clock that is behind
 * its log. They are listed beside any other problem, because the damage may still be going on. */
#include "common/base/time_span.h"
#include "meta/report/verdict_impl.h"
#include <inttypes.h>
#include <stdio.h>

#define QUIET_SHARE 5 /* of the free space */

static const char *hold_reason(const struct verdict_facts *f)
{
    if (f->is_mass_change)
        return "Many older files were deleted or rewritten";
    if (f->is_policy_hold)
        return "Files in a directory with the policy hold were deleted or rewritten";
    return "A video or photo was replaced by one that looks damaged";
}

/* Append the folder with the held files to a command; it is "" for the whole library. */
static void add_folder(const struct verdict_facts *f, struct problem_list *p, const char *folder)
{
    if (folder[0] != '\0')
        problem_add_command(p, " %s", folder);
    else
        verdict_add_mount_option(f, p);
}

void verdict_rule_trash_hold(const struct verdict_facts *f, struct problem_list *p)
{
    char folder[2 * VERDICT_PATH_BYTES] = "", since[32];

    if (f->trash_held_files == 0)
        return;
    if (f->mountpoint != NULL && f->trash_held_in != NULL && f->trash_held_in[0] != '\0')
        snprintf(folder, sizeof(folder), "%s/%s", f->mountpoint, f->trash_held_in);
    snprintf(since, sizeof(since), "@%" PRId64, f->trash_held_since_s);
    problem_begin(p, VERDICT_DEGRADED, "trash_hold", "The trash holds %" PRIu64 " file%s",
                  f->trash_held_files, plural(f->trash_held_files));
    problem_add_place(p, "%s", folder);
    problem_add_consequence(p, "%s", hold_reason(f));
    problem_add_consequence(p, "The earlier versions are kept, and take space, until you decide");
    if (f->is_held_folder_hidden) { /* Without it, the commands would cover the whole library. */
        verdict_remedy_ask_as_root(f, p);
        return;
    }

    problem_add_remedy(p, "To see them, run:");
    problem_add_command(p, "vstackfs trash ls");
    add_folder(f, p, folder);
    problem_set_action(p, "trash", NULL);
    /* Without --damaged, these two would also cover the other files of the folder. */
    problem_add_remedy(p,
                       "If it was an accident, check this plan, and repeat it without --dry-run:");
    problem_add_command(p, "vstackfs undo --dry-run --since %s --damaged", since);
    add_folder(f, p, folder);
    problem_add_remedy(p, "When the files are as you want them, run:");
    problem_add_command(p, "vstackfs trash release --damaged");
    add_folder(f, p, folder);
    if (folder[0] == '\0' || f->is_policy_hold)
        return;
    problem_add_remedy(p, "If such changes are normal there, also run:");
    problem_add_command(p, "vstackfs trash policy %s no-hold", folder);
}

/* The trash may have last copies, so the command as printed only lists what would be deleted. */
static void remedy_empty_trash(const struct verdict_facts *f, struct problem_list *p,
                               const char *lead)
{
    problem_add_remedy(p,
                       "%s check that you need nothing of this list, and repeat the command "
                       "without --dry-run:",
                       lead);
    problem_add_command(p, "vstackfs trash empty --dry-run");
    verdict_add_mount_option(f, p);
    problem_set_action(p, "trash", NULL);
}

void verdict_remedy_free_space(const struct verdict_facts *f, struct problem_list *p)
{
    char size[VERDICT_SIZE_BYTES];

    if (f->repair.has_deletion_hold) {
        problem_add_remedy(p, "Remove other programs' data from the disks, or end the deletion "
                              "hold; until then, deleting files frees nothing.");
        return;
    }
    if (f->trash_bytes > f->trash_held_bytes)
        remedy_empty_trash(f, p, "Deleted files take space in the trash. To free it,");
    if (f->trash_protected_bytes > f->trash_held_bytes)
        problem_add_remedy(p,
                           "%s of them may be last copies, and stay for a week. To free only one "
                           "folder, add its path to that command. A recorder's folder should have "
                           "the trash policy no-hold.",
                           verdict_size_text(f->trash_protected_bytes - f->trash_held_bytes, size));
    if (f->trash_held_bytes > 0) {
        problem_add_remedy(p, "Held files take space until you release them. To see them, run:");
        problem_add_command(p, "vstackfs trash ls");
        verdict_add_mount_option(f, p);
    }
    problem_add_remedy(p, "Remove other programs' data from the disks, or delete files%s.",
                       f->trash_days > 0 || f->mountpoint == NULL ? " and then empty the trash"
                                                                  : "");
}

static void describe_damaged_trash(struct problem_list *p)
{
    problem_add_consequence(p, "These deleted or earlier versions cannot be restored completely. "
                               "No file of the library is affected");
}

/* Only a mount knows which names its reader may see. */
static void report_damaged_trash_of_cluster(const struct verdict_facts *f, struct problem_list *p)
{
    problem_begin(p, VERDICT_OK, "trash_damaged", "Some files in the trash are damaged");
    describe_damaged_trash(p);
    problem_add_remedy(p, "To see them, and which are held, run where the library is mounted:");
    problem_add_command(p, "vstackfs status");
    remedy_empty_trash(f, p, "Those that are not held expire by themselves. To delete them now,");
}

/* A notice: nothing can bring the data back, and the library does not need it. */
void verdict_rule_trash_damaged(const struct verdict_facts *f, struct problem_list *p)
{
    const uint64_t count = f->lost_in_trash_count;
    char path[2 * VERDICT_PATH_BYTES];

    if (f->count == VERDICT_COUNT_NEVER && f->repair.is_loss_in_trash)
        report_damaged_trash_of_cluster(f, p);
    if (count == 0 || !verdict_has_only_unneeded_loss(f))
        return;
    problem_begin(p, VERDICT_OK, "trash_damaged", "%" PRIu64 " file%s in the trash %s damaged",
                  count, plural(count), is_are(count));
    problem_set_files(p, f->lost_in_trash, count);
    describe_damaged_trash(p);
    for (const struct vs_json *held = vs_json_first(f->lost_and_held); held != NULL;
         held = vs_json_next(held)) {
        snprintf(path, sizeof(path), "%s/%s", f->mountpoint, vs_json_text(held));
        problem_add_remedy(p, "If you need no held version of this file, run:");
        problem_add_command(p, "vstackfs trash release %s", path);
    }
    remedy_empty_trash(f, p, "Those that are not held expire by themselves. To delete them now,");
}

void verdict_rule_held_space(const struct verdict_facts *f, struct problem_list *p)
{
    /* During an alarm, this advice would release its files too. */
    if (f->trash_held_files > 0 || f->room_bytes == 0 ||
        f->trash_quiet_bytes <= f->room_bytes / QUIET_SHARE)
        return;
    problem_begin(p, VERDICT_OK, "held_space", "Held files take much of the free space");
    if (f->trash_quiet_last_copies > 0)
        problem_add_consequence(p,
                                "Of these, %" PRIu64 " may be the last copy of a file. The trash "
                                "keeps them until you decide",
                                f->trash_quiet_last_copies);
    else
        problem_add_consequence(p, "They are drafts, duplicates or replaced versions, but the "
                                   "trash keeps them until you decide");
    problem_add_remedy(p, "To see them, run:");
    problem_add_command(p, "vstackfs trash ls");
    verdict_add_mount_option(f, p);
    problem_set_action(p, "trash", NULL);
    if (f->trash_quiet_last_copies > 0) { /* No command to paste may release them all. */
        problem_add_remedy(p, "Restore those that you need. Release each other file or folder "
                              "with vstackfs trash release and its path.");
        return;
    }
    problem_add_remedy(p, "If you need none of them, run:");
    problem_add_command(p, "vstackfs trash release");
    verdict_add_mount_option(f, p);
}

void verdict_rule_space_not_freed(const struct verdict_facts *f, struct problem_list *p)
{
    if (f->node_keeping_space == NULL)
        return;
    problem_begin(p, VERDICT_DEGRADED, "space_not_freed", "Deleting frees no space on disk %s",
                  f->node_keeping_space);
    problem_add_node(p, f->node_keeping_space);
    problem_add_consequence(p, "A btrfs or ZFS snapshot of that disk probably keeps the deleted "
                               "data. The trash no longer yields, so new files may be refused");
    problem_add_remedy(p,
                       "Look for snapshots of that disk, and remove those that you do not need.");
    verdict_remedy_add_disk(f, p, "Otherwise");
}

void verdict_rule_clock_behind(const struct verdict_facts *f, struct problem_list *p)
{
    char span[TIME_SPAN_BYTES];

    if (f->clock_behind_s <= 0)
        return;
    problem_begin(p, VERDICT_DEGRADED, "clock_behind", "The clock is behind");
    problem_add_consequence(p,
                            "The last change in the library is dated %s from now, so an undo "
                            "could take back the wrong changes",
                            time_span_text((uint64_t)f->clock_behind_s, span));
    problem_add_remedy(p, "Set the clock. If it is right now, run:");
    problem_add_command(p, "vstackfs trash config clock=now");
    verdict_add_mount_option(f, p);
}
