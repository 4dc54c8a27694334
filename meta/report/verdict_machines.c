/* verdict_machines: whether the chunks and the metadata survive the loss of a machine, and
 * the chunks that of the disks of one machine. */
#include "meta/report/verdict_impl.h"
#include <string.h>

#define MACHINES_SAFE 3 /* With so many machines, the loss of one must be survived. */
#define DISKS_SAFE    3 /* With so many disks, the loss of two can be. */

/* The machines of the metadata replicas that respond. */
struct replica_machines {
    bool is_known; /* false if a replica of an older version does not report its machine */
    unsigned count;
    unsigned most;     /* replicas on one of them */
    unsigned may_fail; /* whichever they are, so that a majority is left */
};

static struct replica_machines replica_machines(const struct verdict_facts *f)
{
    struct replica_machines ret = { .is_known = true };
    unsigned held[CLUSTER_METAS_MAX] = { 0 }, up = 0; /* at the first replica of each machine */

    for (unsigned i = 0; i < f->replica_count && i < CLUSTER_METAS_MAX; i++) {
        const struct meta_replica_status *m = &f->replicas[i];
        unsigned first = 0;

        if (!m->reachable)
            continue;
        while (!f->replicas[first].reachable || f->replicas[first].machine != m->machine)
            first++;
        ret.is_known = ret.is_known && m->machine != 0;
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

static const struct tolerance *of_chunks(const struct verdict_facts *f)
{
    return f->count == VERDICT_COUNT_NEVER ? &f->repair.tolerates : &f->tolerates;
}

/* Return the tolerance of chunks and metadata together. */
static struct tolerance of_both(const struct verdict_facts *f)
{
    const struct replica_machines replicas = replica_machines(f);
    struct tolerance t = *of_chunks(f);

    if (replicas.is_known && replicas.may_fail < t.machines)
        t.machines = replicas.may_fail;
    if (replicas.is_known && replicas.count > t.of_machines)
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
    if (both.has_machines)
        vs_json_set_u64(j, "data_machines", of_chunks(f)->machines);
    vs_json_set(report, "tolerates", j);
}

static void add_size(struct verdict *v, uint64_t bytes)
{
    static const char *const units[] = { "KiB", "MiB", "GiB", "TiB" };
    double size = (double)bytes / 1024;
    unsigned unit = 0;

    for (; size >= 1024 && unit + 1 < sizeof(units) / sizeof(units[0]); unit++)
        size /= 1024;
    advise(v, "%.1f %s", size, units[unit]);
}

static void add_chunk_remedy(struct verdict *v, const struct verdict_facts *f)
{
    const struct tolerance *t = of_chunks(f);
    char scheme[VS_FORM_BYTES];

    if (t->scheme.kind == VS_RED_NONE) {
        advise(v, "add nodes on the other machines");
    } else if (t->to_recode > 0 && f->repair.recode_due > 0) {
        advise(v, "%llu chunk%s being recoded; no action is needed",
               (unsigned long long)f->repair.recode_due,
               f->repair.recode_due == 1 ? " is" : "s are");
    } else if (t->to_recode > 0 || t->to_spread == 0) {
        vs_redundancy_to_text(&t->scheme, scheme);
        advise(v, "add nodes on other machines, or store the videos as %s, which takes ", scheme);
        add_size(v, t->extra_bytes);
        advise(v, " more disk space: `vstackfs redundancy config cold=%s`", scheme);
    } else {
        advise(v, "%llu chunk%s too many fragments on one machine; ",
               (unsigned long long)t->to_spread, t->to_spread == 1 ? " has" : "s have");
        advise(v, "they move by themselves, unless the other machines lack free space");
    }
}

static void add_metadata_remedy(struct verdict *v, const struct verdict_facts *f)
{
    if (f->replica_count <= 1)
        advise(v, "the metadata is on one machine");
    else
        advise(v, "%u of %u metadata replicas are on one machine", replica_machines(f).most,
               f->replica_count);
    advise(v, "; run three replicas, each on a different machine");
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

void verdict_rule_machines(const struct verdict_facts *f, struct verdict *v)
{
    const struct tolerance both = of_both(f);

    if (!should_survive_a_machine(f) || verdict_awaits_machine_count(f))
        return;
    if (both.has_machines && of_chunks(f)->machines == 0) {
        verdict_decide(v, VERDICT_DEGRADED, "machine_data");
        advise(v, "the loss of one machine would make videos unreadable: ");
        add_chunk_remedy(v, f);
    } else if (both.has_machines && both.machines == 0) {
        verdict_decide(v, VERDICT_DEGRADED, "machine_metadata");
        advise(v, "the loss of one machine would stop the cluster: ");
        add_metadata_remedy(v, f);
    }
}

static bool is_draining(const struct verdict_facts *f, const char *id)
{
    for (const struct vs_json *n = vs_json_first(f->nodes); n != NULL; n = vs_json_next(n)) {
        const char *name = vs_json_get_text(n, "id"), *state = vs_json_get_text(n, "state");

        if (name != NULL && strcmp(name, id) == 0)
            return state != NULL && strcmp(state, "draining") == 0;
    }
    return false;
}

/* With fewer disks, sharing is the owner's choice, as in a trial. In a cluster of several machines
 * a disk is no larger a risk than its machine, which has a rule of its own. */
void verdict_rule_shared_disk(const struct verdict_facts *f, struct verdict *v)
{
    const struct tolerance *t = of_chunks(f);
    const bool has_several_machines = f->is_cluster && t->of_machines > 1;

    if (!t->is_lowered_by_sharing || t->separate_disks < DISKS_SAFE || has_several_machines)
        return;
    verdict_decide(v, VERDICT_DEGRADED, "shared_disk");
    if (t->depends_on_one_disk)
        advise(v, "the loss of one disk would lose videos, because ");
    else
        advise(v, "the loss of two disks would lose videos, because ");
    if (t->sharing[1][0] == '\0') {
        advise(v, "nodes of one failure domain still hold several fragments of a chunk");
        return;
    }
    advise(v, "%s and %s share a disk; ", t->sharing[0], t->sharing[1]);
    if (is_draining(f, t->sharing[1])) {
        advise(v, "%s is being drained; add a disk if that does not finish", t->sharing[1]);
        return;
    }
    advise(v, "add a disk if needed, and run ");
    advise_node_command(v, f, "drain", t->sharing[1], "");
}

bool verdict_has_two_machines(const struct verdict_facts *f)
{
    const struct tolerance both = of_both(f);

    return f->is_cluster && both.has_machines && both.of_machines == 2 && both.machines == 0;
}

void verdict_remark_two_machines(const struct verdict_facts *f, struct verdict *v)
{
    advise(v, "only two machines: the loss of one can %s; add a third machine",
           of_chunks(f)->machines == 0 ? "make videos unreadable" : "stop the metadata");
}
