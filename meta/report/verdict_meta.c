/* verdict_meta: the rules of the verdict that concern the mount and the metadata. */
#include "common/base/err.h"
#include "common/cluster/file.h"
#include "meta/report/verdict_impl.h"
#include <stdlib.h>
#include <string.h>

typedef bool replica_test_fn(const struct meta_replica_status *m);

static bool is_down(const struct meta_replica_status *m)
{
    return !m->reachable;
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

/* The second case is a replica that could not find out, or is too old to. */
static bool is_emptied(const struct meta_replica_status *m)
{
    return (m->reachable && m->is_emptied) || (is_apart(m) && m->has_applied && m->applied == 0);
}

static bool has_other_history(const struct meta_replica_status *m)
{
    return m->reachable && m->has_other_history;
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

static void add_replica_start(struct verdict *v, const struct verdict_facts *f,
                              const struct verdict_group *down)
{
    if (f->is_local_cluster) {
        advise(v, "run ");
        advise_up_command(v, f);
        advise(v, "`");
    } else if (cluster_file_is_of_units(f->cluster_file)) {
        advise(v, "run `systemctl start vstack-meta@%s` on its machine%s%s", down->first,
               down->replica->url[0] != '\0' ? " at " : "", down->replica->url);
    } else {
        advise(v, "start vstack-meta for replica %s%s%s", down->first,
               down->replica->url[0] != '\0' ? " at " : "", down->replica->url);
    }
}

static void add_replica_replace(struct verdict *v, const struct verdict_facts *f, const char *id)
{
    unsigned long highest = 0;

    if (f->is_local_cluster) {
        advise_up_command(v, f);
        advise(v, " --replace-meta %s`", id);
        return;
    }
    for (unsigned i = 0; i < f->replica_count; i++) {
        unsigned long number = strtoul(f->replicas[i].id, NULL, 10);

        highest = number > highest ? number : highest;
    }
    advise(v, "`vstack-meta --id %lu --replace %s` on an empty directory (docs/API.md)",
           highest + 1, id);
}

static void add_other_history(struct verdict *v, const struct verdict_group *g)
{
    advise(v,
           "metadata replica%s %s %s refused: the replicas were not restored or salvaged together, "
           "so their histories differ; ",
           plural(g->count), g->names, is_are(g->count));
}

static const char *disk_error_text(int error)
{
    return error == -ETIMEDOUT ? "does not respond" : "does not accept writes";
}

static void add_bad_replica_disks(struct verdict *v, const struct verdict_group *g)
{
    advise(v, "the disk of metadata replica%s %s %s", plural(g->count), g->names,
           disk_error_text(g->replica->disk_error));
}

void verdict_rule_mount_silent(const struct verdict_facts *f, struct verdict *v)
{
    if (!f->is_mount_silent)
        return;
    verdict_decide(v, VERDICT_DOWN, "mount_not_responding");
    advise(v, "the mount %s does not respond: ", f->mountpoint);
    if (f->data_disk_error < 0)
        advise(v, "the disk of its data directory (%s) %s; check that disk and `dmesg`",
               f->data_dir, disk_error_text(f->data_disk_error));
    else
        advise(v, "its vstackfs process is stopped, or waits for a disk or the metadata; check it "
                  "with `ps -C vstackfs -o pid,stat,args`");
}

/* A mount knows whether the metadata responds. Other observers infer it from the replicas. */
void verdict_rule_metadata_down(const struct verdict_facts *f, struct verdict *v)
{
    const struct verdict_group down = replicas_that(f, is_down), apart = replicas_that(f, is_apart);
    const struct verdict_group bad = replicas_that(f, has_bad_disk),
                               full = replicas_that(f, is_full);
    const struct verdict_group refused = replicas_that(f, has_other_history);
    const unsigned up = f->replica_count - down.count;
    const bool has_leader = replicas_that(f, is_leader).count > 0;

    if (f->mountpoint != NULL ? f->metadata_answers
                              : has_leader && is_majority(f, up - apart.count))
        return;
    if (refused.count > 0 && !is_majority(f, up - refused.count)) {
        verdict_decide(v, VERDICT_DOWN, "replica_history");
        add_other_history(v, &refused);
        if (down.count > 0) {
            add_replica_start(v, f, &down);
            advise(v, ", or ");
        }
        advise(v, "run `vstackfs recover`");
        return;
    }
    if (down.count > 0 && !is_majority(f, up)) {
        verdict_decide(v, VERDICT_DOWN, "no_majority");
        advise(
            v,
            "no majority of the metadata replicas (%u of %u respond; replica%s %s %s down): open "
            "videos keep playing, everything else fails; ",
            up, f->replica_count, plural(down.count), down.names, is_are(down.count));
        add_replica_start(v, f, &down);
        advise(v, "; if their disks are lost, run `vstackfs recover`");
        return;
    }
    if (f->replica_count > 0 && !has_leader) {
        verdict_decide(v, VERDICT_DOWN, "no_leader");
        advise(v, "the metadata replicas have no leader");
    } else if (f->replica_count > 0 && !is_majority(f, up - apart.count)) {
        verdict_decide(v, VERDICT_DOWN, "no_majority");
        advise(v, "no majority of the metadata replicas follows the leader (replica%s %s %s not)",
               plural(apart.count), apart.names, apart.count == 1 ? "does" : "do");
    } else {
        verdict_decide(v, VERDICT_DOWN, "metadata_not_responding");
        advise(v, "the metadata does not respond");
    }
    advise(v, ": open videos keep playing, everything else fails; ");
    if (bad.count > 0)
        add_bad_replica_disks(v, &bad);
    else if (full.count > 0)
        advise(v, "free some space on the disk of metadata replica%s %s", plural(full.count),
               full.names);
    else if (down.count > 0)
        add_replica_start(v, f, &down);
    else if (f->replica_count > 0)
        advise(v, "if this lasts, check the replicas' logs, their versions and the network");
    else
        advise(v, "check the disk of %s", f->data_dir != NULL ? f->data_dir : "the metadata");
}

void verdict_rule_metadata_disk(const struct verdict_facts *f, struct verdict *v)
{
    const struct verdict_group bad = replicas_that(f, has_bad_disk);

    if (f->data_disk_error < 0) {
        verdict_decide(v, VERDICT_DEGRADED, f->replica_count > 0 ? "data_disk" : "metadata_disk");
        advise(v, "the disk of %s (%s) %s: writes hang or fail; check that disk and `dmesg`",
               f->replica_count > 0 ? "the mount's data directory" : "the metadata", f->data_dir,
               disk_error_text(f->data_disk_error));
    } else if (bad.count > 0) {
        verdict_decide(v, VERDICT_DEGRADED, "metadata_disk");
        add_bad_replica_disks(v, &bad);
        advise(v, ": writes may hang or fail; check that disk and `dmesg` on its machine");
    }
}

void verdict_rule_metadata_full(const struct verdict_facts *f, struct verdict *v)
{
    const struct verdict_group full = replicas_that(f, is_full);

    if (!f->is_data_disk_full && full.count == 0)
        return;
    verdict_decide(v, VERDICT_DEGRADED, "metadata_full");
    if (f->is_data_disk_full)
        advise(v,
               "the disk of the metadata is full: writes are refused, videos still play; free some "
               "space on the disk of %s",
               f->data_dir);
    else
        advise(v,
               "the disk of metadata replica %s is full: writes may be refused; free some space on "
               "that disk",
               full.first);
}

void verdict_rule_change_error(const struct verdict_facts *f, struct verdict *v)
{
    if (f->change_error == 0)
        return;
    verdict_decide(v, VERDICT_DEGRADED, "metadata_error");
    advise(v, "the metadata does not accept changes (%s): writes fail; see %s/vstackfs.log%s",
           vs_err_text(f->change_error), f->data_dir,
           f->replica_count > 0 ? " and the replicas' logs" : "");
}

void verdict_rule_replica_down(const struct verdict_facts *f, struct verdict *v)
{
    const struct verdict_group down = replicas_that(f, is_down);

    if (down.count == 0)
        return;
    verdict_decide(v, VERDICT_DEGRADED, "replica_down");
    advise(v, "metadata replica%s %s %s down: everything still works; ", plural(down.count),
           down.names, is_are(down.count));
    add_replica_start(v, f, &down);
    advise(v, " before another one fails");
}

void verdict_rule_replica_apart(const struct verdict_facts *f, struct verdict *v)
{
    const struct verdict_group apart = replicas_that(f, is_apart);
    const struct verdict_group emptied = replicas_that(f, is_emptied);
    const struct verdict_group refused = replicas_that(f, has_other_history);
    const struct verdict_group leader = replicas_that(f, is_leader);

    if (f->replica_count > 0 && leader.count == 0) {
        verdict_decide(v, VERDICT_DEGRADED, "no_leader");
        advise(v, "no metadata replica reports that it leads; check again in a few seconds");
    } else if (refused.count > 0) {
        verdict_decide(v, VERDICT_DEGRADED, "replica_history");
        add_other_history(v, &refused);
        advise(v,
               "if files are missing, run `vstackfs recover`; otherwise stop replica %s and "
               "replace it: ",
               refused.first);
        add_replica_replace(v, f, refused.first);
    } else if (emptied.count > 0) {
        verdict_decide(v, VERDICT_DEGRADED, "replica_empty");
        advise(
            v,
            emptied.replica->is_emptied
                ? "metadata replica %s was emptied and has lost its votes; stop it and replace it: "
                : "metadata replica %s is empty and does not follow the leader; if its "
                  "directory was emptied, stop it and replace it: ",
            emptied.first);
        add_replica_replace(v, f, emptied.first);
    } else if (apart.count > 0) {
        verdict_decide(v, VERDICT_DEGRADED, "replica_behind");
        advise(v,
               "metadata replica %s does not follow the leader (it has applied %llu of %llu "
               "changes); if it does not catch up, check its log, its version and its network",
               apart.first, (unsigned long long)apart.replica->applied,
               (unsigned long long)leader.replica->applied);
        if (leader.replica->version[0] != '\0' &&
            strcmp(apart.replica->version, leader.replica->version) != 0)
            advise(v, "; it does not run the leader's version, %s", leader.replica->version);
    }
}

struct verdict_group verdict_replicas_down(const struct verdict_facts *f)
{
    return replicas_that(f, is_down);
}
