/* verdict_machines: whether the chunks and the metadata survive the loss of a machine, and
 * the chunks that of the disks of one machine. */
#include "common/cluster/file.h"
#include "meta/report/verdict_impl.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MACHINES_SAFE 3 /* With so many machines, the loss of one must be survived. */
#define DISKS_SAFE    3 /* With so many disks, the loss of two can be. */

/* The machines of the metadata replicas that respond. */
struct replica_machines {
    unsigned count;
    unsigned most;     /* replicas on one of them */
    unsigned may_fail; /* whichever they are, so that a majority is left */
};

static struct replica_machines replica_machines(const struct verdict_facts *f)
{
    struct replica_machines ret = { .count = 0 };
    unsigned held[CLUSTER_METAS_MAX] = { 0 }, up = 0; /* at the first replica of each machine */

    for (unsigned i = 0; i < f->replica_count && i < CLUSTER_METAS_MAX; i++) {
        const struct meta_replica_status *m = &f->replicas[i];
        unsigned first = 0;

        if (!m->reachable)
            continue;
        while (!f->replicas[first].reachable || f->replicas[first].machine != m->machine)
            first++;
        ret.count += held[first]++ == 0;
        ret.most = held[first] > ret.most ? held[first] : ret.most;
        up++;
    }
    for (; ret.may_fail < ret.count; ret.may_fail++) {
        unsigned most = 0;

        for (unsigned i = 1; i < CLUSTER_METAS_MAX; i++)
            most = held[i] > held[most] ? i : most;
        up -= held[most];
        held[most] = 0;
        if (up <= f->replica_count / 2)
            break;
    }
    return ret;
}

const struct tolerance *verdict_chunk_tolerance(const struct verdict_facts *f)
{
    return f->count == VERDICT_COUNT_NEVER ? &f->repair.tolerates : &f->tolerates;
}

/* Return the tolerance of chunks and metadata together. */
static struct tolerance of_both(const struct verdict_facts *f)
{
    const struct replica_machines replicas = replica_machines(f);
    struct tolerance t = *verdict_chunk_tolerance(f);

    if (replicas.may_fail < t.machines)
        t.machines = replicas.may_fail;
    if (replicas.count > t.of_machines)
        t.of_machines = replicas.count;
    return t;
}

void verdict_tolerance_to_json(const struct verdict_facts *f, struct vs_json *report)
{
    const struct tolerance both = of_both(f);
    struct vs_json *j;

    if (!both.is_known)
        return;
    j = tolerance_json(&both);
    vs_json_set_u64(j, "data_machines", verdict_chunk_tolerance(f)->machines);
    vs_json_set(report, "tolerates", j);
}

static void add_conversion_remedy(const struct verdict_facts *f, struct problem_list *p)
{
    const struct tolerance *t = verdict_chunk_tolerance(f);
    char scheme[VS_FORM_BYTES], size[VERDICT_SIZE_BYTES];

    vs_redundancy_to_text(&t->scheme, scheme);
    problem_add_remedy(p,
                       "Add disks on other machines. Or, to store the files as %s, which takes "
                       "%s more disk space, run%s:",
                       scheme, verdict_size_text(t->extra_bytes, size),
                       f->mountpoint != NULL ? "" : " where the library is mounted");
    problem_add_command(p, "vstackfs redundancy config cold=%s", scheme);
    verdict_add_mount_option(f, p);
}

static void report_data_on_one_machine(const struct verdict_facts *f, struct problem_list *p)
{
    const struct tolerance *t = verdict_chunk_tolerance(f);

    problem_begin(p, VERDICT_DEGRADED, "machine_data", "Some files depend on one machine");
    problem_add_consequence(p, "The loss of that machine would make them unreadable");
    if (t->scheme.kind == VS_RED_NONE)
        problem_add_remedy(p, "Add disks on the other machines.");
    else if (t->to_recode > 0 && f->repair.recode_due > 0)
        problem_add_remedy(p, "They are being converted to another scheme; no action is needed.");
    else if (t->to_recode > 0 || t->to_spread == 0)
        add_conversion_remedy(f, p);
    else
        problem_add_remedy(p, "Their data moves by itself, unless the other machines lack free "
                              "space.");
}

static void report_metadata_on_one_machine(const struct verdict_facts *f, struct problem_list *p)
{
    problem_begin(p, VERDICT_DEGRADED, "machine_metadata", "The metadata depends on one machine");
    problem_add_consequence(p, "The loss of that machine would stop the cluster");
    if (f->replica_count > 1)
        problem_add_consequence(p, "%u of %u metadata replicas are on one machine",
                                replica_machines(f).most, f->replica_count);
    problem_add_remedy(p, "Run three replicas, each on a different machine.");
    if (!cluster_file_is_of_units(f->cluster_file))
        return;
    problem_add_remedy(p, "For the steps to move one, run:");
    problem_add_command(p, "vstackfs help machine move-replica");
}

/* The buckets of an embedded mount count as machines, but make no cluster. */
static bool should_survive_a_machine(const struct verdict_facts *f)
{
    return f->is_cluster && of_both(f).of_machines >= MACHINES_SAFE;
}

bool verdict_awaits_machine_count(const struct verdict_facts *f)
{
    return should_survive_a_machine(f) && f->count == VERDICT_COUNT_NEVER && f->repair.is_counting;
}

/* Whatever is down lowers the tolerance too, and has the better remedy. */
void verdict_rule_machines(const struct verdict_facts *f, struct problem_list *p)
{
    const struct tolerance both = of_both(f);

    if (p->fault_count > 0 || !should_survive_a_machine(f) || verdict_awaits_machine_count(f))
        return;
    if (both.is_known && verdict_chunk_tolerance(f)->machines == 0)
        report_data_on_one_machine(f, p);
    else if (both.is_known && both.machines == 0)
        report_metadata_on_one_machine(f, p);
}

static bool is_node_in_state(const struct verdict_facts *f, const char *id, const char *state)
{
    for (const struct vs_json *n = vs_json_first(f->nodes); n != NULL; n = vs_json_next(n))
        if (strcmp(text_of(n, "id"), id) == 0)
            return strcmp(text_of(n, "state"), state) == 0;
    return false;
}

static bool has_reachable_replica(const struct verdict_facts *f, const struct vs_json *machine)
{
    uint64_t number = 0;

    (void)vs_json_get_u64(machine, "replica", &number);
    for (const struct meta_replica_status *m = f->replicas; m < f->replicas + f->replica_count; m++)
        if (m->reachable && strtoull(m->id, NULL, 10) == number)
            return true;
    return false;
}

static bool are_all_disks_down(const struct verdict_facts *f, const char *machine)
{
    const struct vs_json *disks = vs_json_get(f->machines, "disks");
    bool has_disk = false;

    for (const struct vs_json *d = vs_json_first(disks); d != NULL; d = vs_json_next(d)) {
        if (strcmp(text_of(d, "machine"), machine) != 0)
            continue;
        if (!is_node_in_state(f, text_of(d, "id"), "down"))
            return false;
        has_disk = true;
    }
    return has_disk;
}

void verdict_remedy_replace_machines(const struct verdict_facts *f, struct problem_list *p)
{
    const struct vs_json *machines = vs_json_get(f->machines, "machines");

    for (const struct vs_json *m = vs_json_first(machines); m != NULL; m = vs_json_next(m)) {
        const char *name = text_of(m, "name");

        if (!are_all_disks_down(f, name) || has_reachable_replica(f, m))
            continue;
        problem_add_remedy(p,
                           "If the whole machine %s has failed, join a new one to the cluster. "
                           "With its name in place of NEW, run:",
                           name);
        problem_add_command(p, "vstackfs machine replace %s NEW", name);
    }
}

/* With fewer disks, sharing is the owner's choice, as in a trial. In a cluster of several machines
 * a disk is no larger a risk than its machine, which has a rule of its own. */
void verdict_rule_shared_disk(const struct verdict_facts *f, struct problem_list *p)
{
    const struct tolerance *t = verdict_chunk_tolerance(f);
    const bool has_several_machines = f->is_cluster && t->of_machines > 1;

    if (!t->is_lowered_by_sharing || t->separate_disks < DISKS_SAFE || has_several_machines)
        return;
    if (t->sharing[1][0] == '\0')
        problem_begin(p, VERDICT_DEGRADED, "shared_disk", "Some files are on too few disks");
    else
        problem_begin(p, VERDICT_DEGRADED, "shared_disk", "Nodes %s and %s share a disk",
                      t->sharing[0], t->sharing[1]);
    problem_add_consequence(p, "The loss of %s would lose files",
                            t->depends_on_one_disk ? "one disk" : "two disks");
    if (t->sharing[1][0] == '\0') {
        verdict_remedy_add_disk(f, p, "If that does not end by itself,");
        return;
    }
    problem_add_node(p, t->sharing[0]);
    problem_add_node(p, t->sharing[1]);
    if (is_node_in_state(f, t->sharing[1], "draining")) {
        problem_add_consequence(p, "Node %s is being drained", t->sharing[1]);
        verdict_remedy_add_disk(f, p, "If that does not finish,");
        return;
    }
    problem_add_remedy(p, "To move the data of %s to the other disks, run:", t->sharing[1]);
    verdict_add_node_command(f, p, "drain", t->sharing[1]);
}

bool verdict_has_two_machines(const struct verdict_facts *f)
{
    const struct tolerance both = of_both(f);

    return f->is_cluster && both.is_known && both.of_machines == 2 && both.machines == 0;
}
