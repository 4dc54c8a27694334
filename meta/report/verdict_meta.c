/* verdict_meta: the rules of the verdict that concern the mount and the metadata. */
#include "common/base/err.h"
#include "common/cluster/file.h"
#include "common/http/cluster_format.h"
#include "meta/report/verdict_impl.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef bool replica_test_fn(const struct meta_replica_status *m);

static bool is_down(const struct meta_replica_status *m)
{
    return !m->reachable && !m->has_other_format;
}

static bool is_full(const struct meta_replica_status *m)
{
    return m->reachable && m->is_full;
}

static bool has_bad_disk(const struct meta_replica_status *m)
{
    return m->reachable && m->disk_error < 0;
}

static bool is_apart(const struct meta_replica_status *m)
{
    return m->reachable && !m->is_in_step;
}

/* The second case is a replica that could not find out. */
static bool is_emptied(const struct meta_replica_status *m)
{
    return (m->reachable && m->is_emptied) || (is_apart(m) && m->has_applied && m->applied == 0);
}

static bool has_other_history(const struct meta_replica_status *m)
{
    return m->reachable && m->has_other_history;
}

static bool has_other_format(const struct meta_replica_status *m)
{
    return m->has_other_format;
}

static bool is_leader(const struct meta_replica_status *m)
{
    return m->reachable && m->leads;
}

static struct verdict_group replicas_that(const struct verdict_facts *f, replica_test_fn *test)
{
    struct verdict_group g = { .count = 0 };

    for (unsigned i = 0; i < f->replica_count; i++) {
        if (!test(&f->replicas[i]))
            continue;
        g.replica = g.count == 0 ? &f->replicas[i] : g.replica;
        verdict_group_add(&g, f->replicas[i].id);
    }
    return g;
}

static bool is_majority(const struct verdict_facts *f, unsigned count)
{
    return count > f->replica_count / 2;
}

/* ---- remedies ---- */

static void remedy_start_replicas(const struct verdict_facts *f, struct problem_list *p)
{
    if (f->is_local_cluster) {
        problem_add_remedy(p, "To start the daemons that have exited, run:");
        verdict_add_local_command(f, p, "up");
        return;
    }
    for (const struct meta_replica_status *m = f->replicas; m < f->replicas + f->replica_count;
         m++) {
        const char *at = m->url[0] != '\0' ? " at " : "";

        if (!is_down(m))
            continue;
        if (!cluster_file_is_of_units(f->cluster_file)) {
            problem_add_remedy(p, "Start vstack-meta for replica %s%s%s.", m->id, at, m->url);
            continue;
        }
        problem_add_remedy(p, "On the machine of replica %s%s%s, run:", m->id, at, m->url);
        problem_add_command(p, "systemctl start vstack-meta@%s", m->id);
    }
}

static void remedy_replace_replica(const struct verdict_facts *f, struct problem_list *p,
                                   const char *lead, const char *id)
{
    unsigned long highest = 0;

    if (f->is_local_cluster) {
        problem_add_remedy(p, "%s stop replica %s, and run:", lead, id);
        verdict_add_local_command(f, p, "up");
        problem_add_command(p, " --replace-meta %s", id);
        return;
    }
    if (cluster_file_is_of_units(f->cluster_file)) {
        problem_add_remedy(
            p, "%s move replica %s to a new directory or machine. For the steps, run:", lead, id);
        problem_add_command(p, "vstackfs help machine move-replica");
        return;
    }
    for (unsigned i = 0; i < f->replica_count; i++) {
        unsigned long number = strtoul(f->replicas[i].id, NULL, 10);

        highest = number > highest ? number : highest;
    }
    problem_add_remedy(p,
                       "%s stop replica %s, and start vstack-meta on an empty directory, with "
                       "the options --id %lu --replace %s (docs/API.md).",
                       lead, id, highest + 1, id);
}

/* ---- outages ---- */

static const char *disk_error_text(int error)
{
    return error == -ETIMEDOUT ? "does not respond" : "does not accept writes";
}

static void add_bad_replica_disks(struct problem_list *p, const struct verdict_group *g)
{
    problem_add_consequence(p, "The disk of metadata replica%s %s %s", plural(g->count), g->names,
                            disk_error_text(g->replica->disk_error));
    verdict_remedy_check_disk(p, false);
}

static void begin_other_history(struct problem_list *p, enum verdict_state state,
                                const struct verdict_group *g)
{
    problem_begin(p, state, "replica_history", "Metadata replica%s %s %s refused", plural(g->count),
                  g->names, is_are(g->count));
    problem_add_consequence(p, "The replicas were not restored or salvaged together, so their "
                               "histories differ");
}

void verdict_rule_mount_silent(const struct verdict_facts *f, struct problem_list *p)
{
    if (!f->is_mount_silent)
        return;
    problem_begin(p, VERDICT_DOWN, "mount_not_responding", "The mount does not respond");
    problem_add_place(p, "%s", f->mountpoint);
    if (f->data_disk_error < 0) {
        problem_add_consequence(p, "The disk of its data directory (%s) %s", f->data_dir,
                                disk_error_text(f->data_disk_error));
        verdict_remedy_check_disk(p, true);
        return;
    }
    problem_add_consequence(p, "Its process is stopped, or waits for a disk or the metadata");
    problem_add_remedy(p, "To see which (STAT is T or D), run:");
    problem_add_command(p, "ps -C vstackfs -o pid,stat,args");
}

static struct verdict_group nodes_of_other_format(const struct verdict_facts *f)
{
    struct verdict_group g = { .count = 0 };

    for (const struct vs_json *n = vs_json_first(f->nodes); n != NULL; n = vs_json_next(n))
        if (strstr(text_of(n, "why"), vs_err_text(-VS_EOTHER_FORMAT)) != NULL)
            verdict_group_add(&g, text_of(n, "id"));
    return g;
}

/* Without a majority this is the only outage that is reported, because the remedies of the others
 * are for replicas that are lost. */
void verdict_rule_other_format(const struct verdict_facts *f, struct problem_list *p)
{
    const struct verdict_group replicas = replicas_that(f, has_other_format);
    const struct verdict_group nodes = nodes_of_other_format(f);
    const bool is_outage = replicas.count > 0 && replicas_that(f, is_leader).count == 0;

    if (replicas.count == 0 && nodes.count == 0)
        return;
    problem_begin(p, is_outage ? VERDICT_DOWN : VERDICT_DEGRADED, "other_format",
                  "The members run releases with different cluster formats");
    if (replicas.count > 0)
        problem_add_consequence(p, "Replica%s %s %s not used", plural(replicas.count),
                                replicas.names, is_are(replicas.count));
    if (nodes.count > 0)
        problem_add_consequence(p, "Node%s %s %s not used", plural(nodes.count), nodes.names,
                                is_are(nodes.count));
    if (!f->is_local_cluster) {
        problem_add_remedy(p, "Nothing is lost; " CLUSTER_FORMAT_REMEDY ".");
        return;
    }
    problem_add_remedy(p, "To restart all daemons with this release, run:");
    verdict_add_local_command(f, p, "down");
    problem_add_remedy(p, "Then run:");
    verdict_add_local_command(f, p, "up");
}

/* Name the most likely reason why metadata that has a majority does not respond. */
static void add_outage_reason(const struct verdict_facts *f, struct problem_list *p)
{
    const struct verdict_group bad = replicas_that(f, has_bad_disk);
    const struct verdict_group full = replicas_that(f, is_full);

    if (bad.count > 0) {
        add_bad_replica_disks(p, &bad);
    } else if (full.count > 0) {
        problem_add_remedy(p, "Free some space on the disk of metadata replica%s %s.",
                           plural(full.count), full.names);
    } else if (replicas_that(f, is_down).count > 0) {
        remedy_start_replicas(f, p);
    } else if (f->replica_count > 0) {
        problem_add_remedy(p, "If this lasts, check the replicas' logs, their versions and the "
                              "network.");
    } else {
        problem_add_place(p, "%s", f->data_dir != NULL ? f->data_dir : "");
        verdict_remedy_check_disk(p, true);
    }
}

/* A mount knows whether the metadata responds. Other observers infer it from the replicas. */
void verdict_rule_metadata_down(const struct verdict_facts *f, struct problem_list *p)
{
    const struct verdict_group down = replicas_that(f, is_down), apart = replicas_that(f, is_apart);
    const struct verdict_group refused = replicas_that(f, has_other_history);
    const unsigned up = f->replica_count - down.count;
    const bool has_leader = replicas_that(f, is_leader).count > 0;
    const bool are_too_many_refused = refused.count > 0 && !is_majority(f, up - refused.count);
    const bool are_too_many_down = down.count > 0 && !is_majority(f, up);

    if (f->mountpoint != NULL ? f->metadata_answers
                              : has_leader && is_majority(f, up - apart.count))
        return;
    if (are_too_many_refused) {
        begin_other_history(p, VERDICT_DOWN, &refused);
    } else if (are_too_many_down) {
        problem_begin(p, VERDICT_DOWN, "no_majority", "The metadata replicas have no majority");
        problem_add_consequence(p, "%u of %u respond; replica%s %s %s down", up, f->replica_count,
                                plural(down.count), down.names, is_are(down.count));
    } else if (f->replica_count > 0 && !has_leader) {
        problem_begin(p, VERDICT_DOWN, "no_leader", "The metadata replicas have no leader");
    } else if (f->replica_count > 0 && !is_majority(f, up - apart.count)) {
        problem_begin(p, VERDICT_DOWN, "no_majority", "The metadata replicas have no majority");
        problem_add_consequence(p, "Replica%s %s %s not following the leader", plural(apart.count),
                                apart.names, is_are(apart.count));
    } else {
        problem_begin(p, VERDICT_DOWN, "metadata_not_responding", "The metadata does not respond");
    }
    problem_add_consequence(p, "Open videos keep playing; everything else fails");
    if (!are_too_many_refused && !are_too_many_down) {
        add_outage_reason(f, p);
        return;
    }
    if (down.count > 0)
        remedy_start_replicas(f, p);
    problem_add_remedy(p, "%s",
                       down.count > 0 ? "If their disks are lost, run:"
                                      : "To rebuild the metadata from the disks, run:");
    verdict_add_recover_command(f, p);
}

/* ---- metadata that can be read ---- */

void verdict_rule_metadata_disk(const struct verdict_facts *f, struct problem_list *p)
{
    const struct verdict_group bad = replicas_that(f, has_bad_disk);

    if (f->data_disk_error < 0) {
        if (f->replica_count > 0)
            problem_begin(p, VERDICT_DEGRADED, "data_disk", "The disk of the data directory %s",
                          disk_error_text(f->data_disk_error));
        else
            problem_begin(p, VERDICT_DEGRADED, "metadata_disk", "The disk of the metadata %s",
                          disk_error_text(f->data_disk_error));
        problem_add_place(p, "%s", f->data_dir);
        problem_add_consequence(p, "Writes hang or fail");
        verdict_remedy_check_disk(p, true);
    }
    if (bad.count > 0) {
        problem_begin(p, VERDICT_DEGRADED, "metadata_disk", "A disk of the metadata has a fault");
        problem_add_consequence(p, "Writes may hang or fail");
        add_bad_replica_disks(p, &bad);
    }
}

void verdict_rule_metadata_full(const struct verdict_facts *f, struct problem_list *p)
{
    const struct verdict_group full = replicas_that(f, is_full);

    if (f->is_data_disk_full) {
        problem_begin(p, VERDICT_DEGRADED, "metadata_full", "The disk of the metadata is full");
        problem_add_consequence(p, "Writes are refused; all files can be read");
        problem_add_remedy(p, "Free some space on the disk of %s.", f->data_dir);
    } else if (full.count > 0) {
        problem_begin(p, VERDICT_DEGRADED, "metadata_full",
                      "The disk of metadata replica %s is full", full.first);
        problem_add_consequence(p, "Writes may be refused");
        problem_add_remedy(p, "Free some space on that disk.");
    }
}

void verdict_rule_change_error(const struct verdict_facts *f, struct problem_list *p)
{
    if (f->change_error == 0 || problem_list_has(p, "metadata_full"))
        return;
    problem_begin(p, VERDICT_DEGRADED, "metadata_error", "The metadata does not accept changes");
    problem_add_consequence(p, "Writes fail: %s", vs_err_text(f->change_error));
    problem_add_remedy(p, "Look for the reason in %s/vstackfs.log%s, and remove it.", f->data_dir,
                       f->replica_count > 0 ? " and the replicas' logs" : "");
}

void verdict_rule_replica_down(const struct verdict_facts *f, struct problem_list *p)
{
    const struct verdict_group down = replicas_that(f, is_down);

    if (down.count == 0 || verdict_report_maintenance(f, p))
        return;
    problem_begin(p, VERDICT_DEGRADED, "replica_down", "Metadata replica%s %s %s down",
                  plural(down.count), down.names, is_are(down.count));
    problem_add_consequence(p, "The library works as long as a majority of the replicas is up");
    remedy_start_replicas(f, p);
}

static void report_replica_behind(struct problem_list *p, const struct meta_replica_status *behind,
                                  const struct meta_replica_status *leader)
{
    problem_begin(p, VERDICT_DEGRADED, "replica_behind",
                  "Metadata replica %s does not follow the leader", behind->id);
    problem_add_consequence(p, "It has applied %llu of %llu changes",
                            (unsigned long long)behind->applied,
                            (unsigned long long)leader->applied);
    if (leader->version[0] != '\0' && strcmp(behind->version, leader->version) != 0)
        problem_add_consequence(p, "It does not run the leader's version, %s", leader->version);
    problem_add_remedy(p, "If it does not catch up, check its log, its disk, its version and its "
                          "network.");
}

void verdict_rule_replica_apart(const struct verdict_facts *f, struct problem_list *p)
{
    const struct verdict_group apart = replicas_that(f, is_apart);
    const struct verdict_group emptied = replicas_that(f, is_emptied);
    const struct verdict_group refused = replicas_that(f, has_other_history);
    const struct verdict_group leader = replicas_that(f, is_leader);

    if (f->replica_count > 0 && leader.count == 0) {
        problem_begin(p, VERDICT_DEGRADED, "no_leader",
                      "No metadata replica reports that it leads");
        problem_add_consequence(p, "Changes wait for the election");
        problem_add_remedy(p, "Check again in a few seconds.");
    } else if (refused.count > 0) {
        begin_other_history(p, VERDICT_DEGRADED, &refused);
        problem_add_remedy(p, "If files are missing, run:");
        verdict_add_recover_command(f, p);
        remedy_replace_replica(f, p, "Otherwise", refused.first);
    } else if (emptied.count > 0) {
        const bool is_certain = emptied.replica->is_emptied;

        problem_begin(p, VERDICT_DEGRADED, "replica_empty", "Metadata replica %s is empty",
                      emptied.first);
        problem_add_consequence(p, "%s",
                                is_certain ? "It was emptied, and has lost its votes"
                                           : "It does not follow the leader");
        remedy_replace_replica(
            f, p, is_certain ? "To replace it," : "If its directory was emptied,", emptied.first);
    } else if (apart.count > 0) {
        report_replica_behind(p, apart.replica, leader.replica);
    }
}

void verdict_rule_certificates(const struct verdict_facts *f, struct problem_list *p)
{
    const struct ending all = metas_ask_ending(f->replicas, f->replica_count);
    const struct http_member *first = &all.member[0];

    if (all.count == 0)
        return;
    for (unsigned i = 1; i < all.count; i++)
        if (all.member[i].ends_s < first->ends_s)
            first = &all.member[i];
    problem_begin(p, VERDICT_DEGRADED, "certificate", "The certificate of %s expires in %lld days",
                  first->name, (long long)((first->ends_s - f->now_s) / 86400));
    problem_add_consequence(p, "That member is rejected from then on");
    if (all.count > 1)
        problem_add_consequence(p, "%u more expire%s soon", all.count - 1,
                                all.count == 2 ? "s" : "");
    problem_add_remedy(p, "Its log says why it was not renewed. To issue a new one, run this, and "
                          "follow its instructions:");
    problem_add_command(p, "vstackfs cluster invite %s", first->name);
    verdict_add_library_option(f, p);
}
