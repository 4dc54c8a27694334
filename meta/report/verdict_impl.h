/* verdict_impl: what the files of the verdict share. No I/O. */
#ifndef VS_META_REPORT_VERDICT_IMPL_H
#define VS_META_REPORT_VERDICT_IMPL_H

#include "meta/report/problem.h"

#define VERDICT_NAMES_BYTES 400
#define VERDICT_PATH_BYTES  4096

/* Nodes or replicas that have something in common. */
struct verdict_group {
    unsigned count;
    char names[VERDICT_NAMES_BYTES];           /* "n1, n4" */
    const char *first;                         /* name of the first one */
    const struct vs_json *node;                /* the first node, or */
    const struct meta_replica_status *replica; /* the first replica */
    const char *condition;                     /* of nodes: see verdict_node_has() */
    bool are_all_buckets;
};

static inline const char *plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}

static inline const char *is_are(uint64_t count)
{
    return count == 1 ? "is" : "are";
}

static inline const char *text_of(const struct vs_json *object, const char *key)
{
    const char *text = vs_json_get_text(object, key);

    return text != NULL ? text : "";
}

/* A rule adds nothing unless it applies. */
typedef void verdict_rule_fn(const struct verdict_facts *f, struct problem_list *p);

/* ---- meta/report/verdict_groups.c ---- */

void verdict_group_add(struct verdict_group *g, const char *name);
/* Say whether a node has this state, or a member of this name. A node that is down has no other
 * condition, and one that was removed has none. NULL stands for any. */
bool verdict_node_has(const struct vs_json *node, const char *condition);
/* Say whether a node is down only because another file system was mounted over its directory. */
bool verdict_node_is_hidden(const struct vs_json *node);
struct verdict_group verdict_nodes_with(const struct verdict_facts *f, const char *condition);
struct verdict_group verdict_group_of_node(const struct vs_json *node);
/* Name the nodes of the group in the last problem. A single one also gives it its place. */
void verdict_name_nodes(const struct verdict_facts *f, struct problem_list *p,
                        const struct verdict_group *g);
/* Begin a fault with the title "Disk n1 is STATE", or "Buckets n1, n2 are STATE". */
void verdict_begin_node_fault(const struct verdict_facts *f, struct problem_list *p,
                              const char *cause, const struct verdict_group *g, const char *state);

/* ---- meta/report/verdict_commands.c: each adds to the command of the last remedy ---- */

/* --mount, if the mount is not the only one */
void verdict_add_mount_option(const struct verdict_facts *f, struct problem_list *p);
/* --cluster if the replicas can be asked, otherwise the same */
void verdict_add_library_option(const struct verdict_facts *f, struct problem_list *p);
/* `vstackfs node VERB ID`, and the page's action for it */
void verdict_add_node_command(const struct verdict_facts *f, struct problem_list *p,
                              const char *verb, const char *id);
/* `vstackfs VERB --dir DIR`, for a local cluster */
void verdict_add_local_command(const struct verdict_facts *f, struct problem_list *p,
                               const char *verb);
/* The commands that stop the library and recover its metadata. */
void verdict_add_recover_command(const struct verdict_facts *f, struct problem_list *p);

/* These add a whole remedy, whose text is "LEAD mount an empty disk at PATH, and run:". */
void verdict_remedy_add_disk(const struct verdict_facts *f, struct problem_list *p,
                             const char *lead);
void verdict_remedy_replace_disk(const struct verdict_facts *f, struct problem_list *p,
                                 const char *lead, const struct vs_json *node);
/* Add the remedies that bring back the nodes of the group, which are down, with their data. */
void verdict_remedy_return_nodes(const struct verdict_facts *f, struct problem_list *p,
                                 const struct verdict_group *down);
/* Add the remedy for a problem whose commands would name a folder that the reader may not see. */
void verdict_remedy_ask_as_root(const struct verdict_facts *f, struct problem_list *p);
/* Add a remedy that shows the kernel's messages about a disk. */
void verdict_remedy_check_disk(struct problem_list *p, bool is_on_this_machine);

/* ---- meta/report/verdict_meta.c, meta/report/verdict_fence.c ---- */

verdict_rule_fn verdict_rule_mount_silent, verdict_rule_metadata_down, verdict_rule_metadata_disk,
    verdict_rule_metadata_full, verdict_rule_change_error, verdict_rule_replica_down,
    verdict_rule_replica_apart, verdict_rule_other_format, verdict_rule_certificates;
verdict_rule_fn verdict_rule_metadata_old, verdict_rule_metadata_unconfirmed,
    verdict_rule_other_history, verdict_rule_log_stalled, verdict_rule_deletion_hold;

/* ---- meta/report/verdict_disks.c ---- */

verdict_rule_fn verdict_rule_node_hung, verdict_rule_node_down, verdict_rule_node_error,
    verdict_rule_node_read_only, verdict_rule_node_silent, verdict_rule_disk_failing,
    verdict_rule_scrub_overdue, verdict_rule_node_full, verdict_rule_too_few_nodes,
    verdict_rule_low_space;

/* ---- meta/report/verdict_locks.c ---- */

verdict_rule_fn verdict_rule_lock_lost;

/* ---- meta/report/verdict_move.c ---- */

verdict_rule_fn verdict_rule_move;

/* ---- meta/report/verdict_data.c ---- */

verdict_rule_fn verdict_rule_lost, verdict_rule_redundancy, verdict_rule_not_counted;
/* Say whether the lost chunks are gone for good, and no file of the library needs one. */
bool verdict_has_only_unneeded_loss(const struct verdict_facts *f);
uint64_t verdict_degraded_chunks(const struct verdict_facts *f);
/* Add to the last problem what the repair does about the missing data, and what may still fail. */
void verdict_describe_repair(const struct verdict_facts *f, struct problem_list *p);

/* ---- meta/report/verdict_machines.c ---- */

verdict_rule_fn verdict_rule_machines, verdict_rule_shared_disk;
/* Return the tolerance of the chunks, by this observer's count or else by the leader's. */
const struct tolerance *verdict_chunk_tolerance(const struct verdict_facts *f);
bool verdict_awaits_machine_count(const struct verdict_facts *f);
/* Say whether there are two machines, and neither may fail. */
bool verdict_has_two_machines(const struct verdict_facts *f);
/* Add a remedy for each machine of which nothing responds. */
void verdict_remedy_replace_machines(const struct verdict_facts *f, struct problem_list *p);

/* ---- meta/report/verdict_maintenance.c ---- */

/* If an announced maintenance explains everything that is down, list it once, and return true. */
bool verdict_report_maintenance(const struct verdict_facts *f, struct problem_list *p);

/* ---- meta/report/verdict_trash.c, meta/report/verdict_mirrors.c, meta/report/verdict_alerts.c
 * ---- */

verdict_rule_fn verdict_rule_trash_hold, verdict_rule_trash_damaged, verdict_rule_held_space,
    verdict_rule_space_not_freed, verdict_rule_clock_behind, verdict_rule_mirrors,
    verdict_rule_alert_settings, verdict_rule_web_page, verdict_rule_full_folders;
/* Add the remedies that free space on the disks, for a problem that lacks it. */
void verdict_remedy_free_space(const struct verdict_facts *f, struct problem_list *p);
/* Add to the last problem which mirror has the newest copies. */
void verdict_describe_mirror(const struct verdict_facts *f, struct problem_list *p);

/* ---- meta/report/verdict_remark.c ---- */

/* Write the summary of a library without a fault. */
/* Append the notice that precedes the loss of last copies, if one is due. `remark` has
 * VERDICT_SUMMARY_BYTES. */
bool verdict_remark_on_trash(const struct verdict_facts *f, char *remark);
void verdict_write_remark(const struct verdict_facts *f, char ret[VERDICT_SUMMARY_BYTES]);

/* Advise the repair of the lost files from a mirror. False: there is none. */
bool verdict_remedy_restore(const struct verdict_facts *f, struct problem_list *p);

#endif
