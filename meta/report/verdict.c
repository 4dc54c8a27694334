/* verdict: a list of rules, the most urgent first. The first one that applies gives the verdict.
 * Those about the metadata are in meta/report/verdict_meta.c. */
#include "common/cluster/file.h"
#include "meta/report/hold_advice.h"
#include "meta/report/nodes_report.h"
#include "meta/report/verdict_impl.h"
#include <string.h>

#define LOSSES_SURVIVED 2 /* by a chunk on five nodes */
#define NODES_SAFE      3 /* with so many nodes any two of them may fail */

/* ---- the nodes ---- */

static const char *text_of(const struct vs_json *node, const char *key)
{
    const char *text = vs_json_get_text(node, key);

    return text != NULL ? text : "";
}

/* Find the nodes in this state, or with a member of this name; all of them for NULL. */
static struct verdict_group nodes_that(const struct verdict_facts *f, const char *word)
{
    struct verdict_group g = { .count = 0 };

    for (const struct vs_json *n = vs_json_first(f->nodes); n != NULL; n = vs_json_next(n)) {
        const char *state = text_of(n, "state");

        if (strcmp(state, "gone") == 0 ||
            (word != NULL && strcmp(state, word) != 0 && vs_json_get(n, word) == NULL))
            continue;
        g.node = g.count == 0 ? n : g.node;
        verdict_group_add(&g, text_of(n, "id"));
    }
    return g;
}

/* Append "2 of 5 nodes are WHAT (n1, n4)". */
static void add_nodes(struct verdict *v, const struct verdict_facts *f,
                      const struct verdict_group *g, const char *what)
{
    advise(v, "%u of %u nodes %s %s (%s)", g->count, nodes_that(f, NULL).count, is_are(g->count),
           what, g->names);
}

/* Append " (DEVICE, MODEL, serial NUMBER)", as far as these are known. */
static void add_disk_identity(struct verdict *v, const struct vs_json *node)
{
    const char *model = text_of(node, "model"), *serial = text_of(node, "serial");
    const char *device = text_of(node, "device"), *separator = "";

    if (device[0] == '\0' && serial[0] == '\0')
        return;
    advise(v, " (%s", device);
    if (device[0] != '\0')
        separator = ", ";
    if (model[0] != '\0') {
        advise(v, "%s%s", separator, model);
        separator = ", ";
    }
    if (serial[0] != '\0')
        advise(v, "%sserial %s", separator, serial);
    advise(v, ")");
}

/* Append how the first node that is down comes back. */
static void add_node_return(struct verdict *v, const struct verdict_facts *f,
                            const struct verdict_group *down)
{
    const char *path = text_of(down->node, f->mountpoint != NULL ? "path" : "address");
    const bool has_label =
        vs_json_get(down->node, "model") != NULL || vs_json_get(down->node, "serial") != NULL;

    if (f->is_local_cluster) {
        advise(v, "run ");
        advise_up_command(v, f);
        advise(v, "`");
    } else if (f->is_cluster && cluster_file_is_of_units(f->cluster_file)) {
        advise(v,
               "run `systemctl start vstack-node@%s` on the machine at %s, or repair its disk or "
               "network",
               down->first, path);
    } else if (f->is_cluster) {
        advise(v, "start vstack-node for %s at %s, or repair its disk or network", down->first,
               path);
    } else if (vs_json_get(down->node, "bucket") != NULL) {
        advise(v, "restore access to the bucket of %s", down->first);
    } else {
        advise(v, "bring its disk");
        if (!f->is_single_device && has_label)
            add_disk_identity(v, down->node);
        advise(v, " back or run ");
        advise_node_command(v, f, "replace", down->first, " DIR");
    }
}

/* Return whether chunks are lost, or may be, for an observer that has not counted them itself. */
static bool seems_lost(const struct verdict_facts *f, unsigned down)
{
    const struct repair_report *r = &f->repair;
    const unsigned up = nodes_that(f, NULL).count - down;
    const unsigned losses_survived = r->parity_min > 0 ? r->parity_min : LOSSES_SURVIVED;

    if (down > 0 && up == 0)
        return true;
    /* The leader's count is current if it has not relied on more nodes than are up now. */
    if (r->tolerates.of_nodes > 0 && r->tolerates.of_nodes <= up)
        return r->lost > 0;
    return down > losses_survived;
}

static void rule_lost(const struct verdict_facts *f, struct verdict *v)
{
    const struct verdict_group down = nodes_that(f, "down");
    const uint64_t count = f->lost_files > 0 ? (uint64_t)f->lost_files : f->chunks_lost;

    if (f->count != VERDICT_COUNT_DONE && seems_lost(f, down.count)) {
        verdict_decide(v, VERDICT_LOST, "chunks_lost");
        if (down.count == 0) {
            advise(v, "some files cannot be read whole; `vstackfs fsck` on a mount lists them");
            return;
        }
        add_nodes(v, f, &down, "down");
        advise(v, ": some videos may be unreadable; ");
        add_node_return(v, f, &down);
    }
    if (f->count != VERDICT_COUNT_DONE || f->chunks_lost == 0)
        return;
    verdict_decide(v, VERDICT_LOST, "chunks_lost");
    advise(v, "%llu %s%s cannot be read whole: ", (unsigned long long)count,
           f->lost_files > 0 ? "file" : "chunk", plural(count));
    if (f->chunks_gone == f->chunks_lost) {
        advise(v, "the missing data is on no node any more; copy these files in again");
        if (f->has_trash)
            advise(v, "; deleted and replaced ones count until `vstackfs trash empty`");
        if (f->holds_deleted_chunks && f->lost_files <= 0)
            advise(v, "; chunks that no file needs count until the deletion hold is released");
        return;
    }
    advise(v, "bring the missing nodes back");
    if (down.count > 0)
        advise(v, " (%s)", down.names);
    if (f->chunks_gone > 0)
        advise(v, ", then copy in again what is still lost; `vstackfs fsck` lists both");
}

static void rule_node_hung(const struct verdict_facts *f, struct verdict *v)
{
    const struct verdict_group hung = nodes_that(f, "hung");

    if (hung.count == 0)
        return;
    verdict_decide(v, VERDICT_DEGRADED, "node_disk");
    advise(v,
           "the disk of node%s %s does not respond: writes may hang; check that disk and `dmesg`",
           plural(hung.count), hung.names);
}

static void rule_node_down(const struct verdict_facts *f, struct verdict *v)
{
    const struct verdict_group down = nodes_that(f, "down"), replicas = verdict_replicas_down(f);
    const bool is_counted = f->count == VERDICT_COUNT_DONE;
    const bool is_whole = is_counted && f->chunks_degraded == 0;
    char outlook[REPAIR_OUTLOOK_BYTES];

    if (down.count == 0)
        return;
    verdict_decide(v, VERDICT_DEGRADED, "node_down");
    add_nodes(v, f, &down, "down");
    if (replicas.count > 0)
        advise(v, ", and metadata replica%s %s", plural(replicas.count), replicas.names);
    advise(v, ": ");
    if (is_whole)
        advise(v, "every video still plays, with full redundancy; ");
    else if (is_counted)
        advise(v, "every video still plays; ");
    if (!is_whole && repair_report_outlook(&f->repair, outlook)[0] != '\0')
        advise(v, "%s%s", outlook,
               f->repair.blocked > 0 ? ": "
               : f->repair.due > 0   ? "; afterwards "
                                     : "; ");
    add_node_return(v, f, &down);
    if (!is_whole && (f->repair.due == 0 || f->repair.blocked > 0))
        return;
    advise(v, ", or remove it: ");
    advise_node_command(v, f, "remove", down.first, "");
}

static void rule_node_error(const struct verdict_facts *f, struct verdict *v)
{
    const struct verdict_group failing = nodes_that(f, "error");

    if (failing.count == 0)
        return;
    verdict_decide(v, VERDICT_DEGRADED, "node_error");
    advise(v, "requests to node%s %s fail: %s", plural(failing.count), failing.names,
           text_of(failing.node, "error"));
}

static void rule_node_read_only(const struct verdict_facts *f, struct verdict *v)
{
    const struct verdict_group read_only = nodes_that(f, "readonly"),
                               other = nodes_that(f, "unwritable");

    if (read_only.count > 0) {
        verdict_decide(v, VERDICT_DEGRADED, "node_read_only");
        add_nodes(v, f, &read_only, "read-only");
        advise(v, ": every video still plays, and new data goes to writable nodes only; %s: %s",
               read_only.first, text_of(read_only.node, "why"));
    } else if (other.count > 0) {
        verdict_decide(v, VERDICT_DEGRADED, "node_read_only");
        add_nodes(v, f, &other, "not accepting writes");
        advise(v, ": see the log of %s, or GET %s/health", other.first,
               text_of(other.node, "address"));
    }
}

static void rule_node_silent(const struct verdict_facts *f, struct verdict *v)
{
    struct verdict_group silent = nodes_that(f, "suspect");

    if (silent.count == 0)
        silent = nodes_that(f, "unheard");
    if (silent.count == 0)
        return;
    verdict_decide(v, VERDICT_DEGRADED, "node_silent");
    add_nodes(v, f, &silent, "late with a heartbeat");
    advise(v, ": check again in a few seconds");
}

static void rule_disk_failing(const struct verdict_facts *f, struct verdict *v)
{
    const struct verdict_group failing = nodes_that(f, "warning");
    uint64_t fragments = 1;

    if (failing.count == 0)
        return;
    verdict_decide(v, VERDICT_DEGRADED, "disk_failing");
    advise(v, "the disk of %s", failing.first);
    add_disk_identity(v, failing.node);
    advise(v, " may be failing: %s; ", text_of(failing.node, "warning"));
    if (failing.count > 1)
        advise(v, "%u nodes have warnings (%s); ", failing.count, failing.names);
    (void)vs_json_get_u64(failing.node, "fragments", &fragments);
    if (strcmp(text_of(failing.node, "state"), "draining") != 0) {
        advise(v, "to retire it, add a node if needed and run ");
        advise_node_command(v, f, "drain", failing.first, "");
        advise(v, "; to keep it, run `vstackfs node acknowledge %s`", failing.first);
        return;
    }
    if (fragments == 0)
        advise(v, "it has been drained; run ");
    else if (f->repair.blocked > 0)
        advise(v, "no other node can take its data; add a node, and when it is empty, run ");
    else
        advise(v, "its data is being %s to other nodes; when it is empty, run ",
               f->repair.has_deletion_hold ? "copied" : "moved");
    advise_node_command(v, f, "remove", failing.first, "");
}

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

static uint64_t degraded_chunks(const struct verdict_facts *f)
{
    return f->count == VERDICT_COUNT_DONE ? f->chunks_degraded : f->repair.due + f->repair.waiting;
}

static void rule_node_full(const struct verdict_facts *f, struct verdict *v)
{
    const struct verdict_group full = nodes_that(f, "full");
    const bool is_repair_stuck = degraded_chunks(f) > 0 && f->repair.failed + f->repair.blocked > 0;

    if (full.count == 0 || (larger_nodes_take_over(f) && !is_repair_stuck))
        return;
    verdict_decide(v, VERDICT_DEGRADED, "node_full");
    add_nodes(v, f, &full, "full");
    if (is_repair_stuck) {
        advise(v,
               ", so repair has no space for %llu chunk%s with reduced redundancy: add a disk "
               "with `vstackfs node add DIR`, or delete videos",
               (unsigned long long)degraded_chunks(f), plural(degraded_chunks(f)));
        return;
    }
    advise(v,
           ": every video plays, new ones may be refused; free some space there, delete videos, or "
           "add a node");
}

static void rule_too_few_nodes(const struct verdict_facts *f, struct verdict *v)
{
    const struct verdict_group draining = nodes_that(f, "draining");

    if (!f->uploads_fail && draining.count < nodes_that(f, NULL).count)
        return;
    verdict_decide(v, VERDICT_DEGRADED, "too_few_nodes");
    advise(v, "too few nodes accept new data: uploads fail; add a node");
    if (draining.count > 0) {
        advise(v, ", or run ");
        advise_node_command(v, f, "use", draining.first, "");
    }
}

/* ---- the chunks ---- */

static void rule_redundancy(const struct verdict_facts *f, struct verdict *v)
{
    const struct repair_report *r = &f->repair;
    const uint64_t count = degraded_chunks(f);
    char outlook[REPAIR_OUTLOOK_BYTES];

    if (count == 0)
        return;
    verdict_decide(v, VERDICT_DEGRADED, "chunks_degraded");
    advise(v, "%llu chunk%s reduced redundancy: ", (unsigned long long)count,
           count == 1 ? " has" : "s have");
    if (repair_report_outlook(r, outlook)[0] == '\0')
        advise(v, "repair has not scheduled them yet; check again later");
    else
        advise(v, "%s%s", outlook, r->blocked > 0 ? "; add or replace a node" : "");
}

static void rule_not_counted(const struct verdict_facts *f, struct verdict *v)
{
    if (f->count != VERDICT_COUNT_PENDING)
        return;
    verdict_decide(v, VERDICT_DEGRADED, "not_counted");
    advise(v, "the chunks are still being counted, so their redundancy is unknown; check "
              "again later");
}

/* This is added to any cause: the hold keeps full nodes full and draining nodes from emptying, and
 * lost files may only be unknown to old metadata. */
static void add_deletion_hold(const struct verdict_facts *f, struct verdict *v)
{
    const struct repair_report *r = &f->repair;
    const size_t len = strlen(v->advice);

    if (!r->has_deletion_hold || v->state == VERDICT_DOWN)
        return;
    if (len > 0 && v->advice[len - 1] == '.') /* The reason of a node is a whole sentence. */
        v->advice[len - 1] = '\0';
    advise(v, "; a deletion hold is active, so no space is freed");
    if (nodes_that(f, "draining").count > 0)
        advise(v, ", drains cannot finish");
    if (r->move_due + r->gather_due > 0)
        advise(v, ", rebalancing waits");
    if (r->recode_due > 0)
        advise(v, ", conversion waits");
    advise(v, ": " HOLD_ADVICE);
}

/* Advice for an installation that is "ok". */
static void add_remark(const struct verdict_facts *f, struct verdict *v)
{
    const struct verdict_group draining = nodes_that(f, "draining");
    const unsigned count = nodes_that(f, NULL).count;
    const struct repair_report *r = &f->repair;

    if (f->setting != NULL && f->setting[0] != '\0') {
        advise(v, "%s; until then videos are stored as usual", f->setting);
    } else if (r->elsewhere > 0 && !r->is_looking) { /* During a pass the number is outdated. */
        advise(v,
               "%llu chunk%s cannot move to the configured bucket or disks, and %s as safe as "
               "before; free some space there, or add a node",
               (unsigned long long)r->elsewhere, plural(r->elsewhere), is_are(r->elsewhere));
    } else if (draining.count > 0 && r->waiting > 0 && r->due == 0 && !r->is_looking) {
        add_nodes(v, f, &draining, "draining");
        advise(v, ", but no other node can take the data: add a node, or cancel with ");
        advise_node_command(v, f, "use", draining.first, "");
    } else if (r->has_deletion_hold) {
        advise(v, "no fault was found");
    } else if (draining.count > 0) {
        add_nodes(v, f, &draining, "draining");
        advise(v, ": when it is empty, run ");
        advise_node_command(v, f, "remove", draining.first, "");
    } else if (f->is_one_object_store) {
        advise(v, "all videos are in one object store, which keeps copies itself; to survive the "
                  "loss of that account, add a bucket elsewhere: vstackfs node add s3://BUCKET "
                  "--endpoint URL");
    } else if (count < NODES_SAFE) {
        advise(v, "only %u node%s: the loss of %s loses videos; add nodes until there are five",
               count, plural(count), count == 1 ? "it" : "both");
    } else if (r->move_due > 0) {
        advise(v, "the nodes are being rebalanced: %llu chunk%s left to move; no action is needed",
               (unsigned long long)r->move_due, plural(r->move_due));
    } else if (f->is_single_device) {
        advise(v, "all nodes are on one disk: this survives corruption, not the loss of that "
                  "disk");
    } else if (f->tolerates.depends_on_one_disk && f->tolerates.is_lowered_by_sharing) {
        advise(v, "several nodes share a disk, whose loss would lose videos; give each node a disk "
                  "of its own");
    } else if (verdict_has_two_machines(f)) {
        verdict_remark_two_machines(f, v);
    } else if (r->recode_due > 0 || r->gather_due > 0) {
        const uint64_t due = r->recode_due > 0 ? r->recode_due : r->gather_due;

        advise(v, "%s, within the daily budget (day_bytes): %llu chunk%s left; no action is needed",
               r->recode_due > 0 ? "files are being converted to another scheme"
                                 : "each file is being moved to one set of disks",
               (unsigned long long)due, plural(due));
    } else if (f->tolerates.is_lowered_by_sharing) {
        advise(v, "several nodes share a disk, so the loss of two disks would lose videos");
    } else {
        advise(v, "all is well");
    }
}

/* An expiring certificate is added to any other cause, because it cannot wait for that to end. */
static void add_certificates(const struct verdict_facts *f, struct verdict *v)
{
    const struct ending all = metas_ask_ending(f->replicas, f->replica_count);
    const struct http_member *first = &all.member[0];

    if (all.count == 0)
        return;
    for (unsigned i = 1; i < all.count; i++)
        if (all.member[i].ends_s < first->ends_s)
            first = &all.member[i];
    if (v->state == VERDICT_OK)
        verdict_decide(v, VERDICT_DEGRADED, "certificate");
    else
        advise(v, "; ");
    advise(v, "the certificate of %s", first->name);
    if (all.count > 1)
        advise(v, " (and %u more)", all.count - 1);
    advise(v,
           " expires in %lld days: see that member's log for why it was not renewed; vstackfs "
           "cluster invite %s issues a new one",
           (long long)((first->ends_s - f->now_s) / 86400), first->name);
}

void verdict_make(const struct verdict_facts *f, struct verdict *ret)
{
    static verdict_rule_fn *const rules[] = {
        verdict_rule_mount_silent,
        verdict_rule_metadata_down,
        verdict_rule_metadata_old,
        rule_lost,
        verdict_rule_metadata_disk,
        verdict_rule_metadata_full,
        verdict_rule_change_error,
        rule_node_hung,
        rule_node_down,
        rule_node_error,
        rule_node_read_only,
        verdict_rule_replica_down,
        verdict_rule_replica_apart,
        rule_node_silent,
        rule_disk_failing,
        rule_node_full,
        rule_too_few_nodes,
        rule_redundancy,
        rule_not_counted,
        verdict_rule_machines,
        verdict_rule_shared_disk,
    };

    *ret = (struct verdict){ .state = VERDICT_OK, .cause = "none" };
    for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]) && ret->state == VERDICT_OK; i++)
        rules[i](f, ret);
    if (ret->state != VERDICT_OK)
        verdict_add_maintenance(f, ret);
    verdict_add_unconfirmed_metadata(f, ret);
    verdict_add_trash(f, ret);
    add_certificates(f, ret);
    verdict_add_mirrors(f, ret);
    if (ret->state == VERDICT_OK) {
        if (f->count == VERDICT_COUNT_RUNNING || verdict_awaits_machine_count(f)) {
            ret->cause = "not_counted";
            advise(ret, "no fault was found; the fault tolerance is unknown until the chunks are "
                        "counted");
        } else {
            add_remark(f, ret);
        }
        verdict_add_maintenance(f, ret);
    }
    add_deletion_hold(f, ret);
}

bool verdict_is_local_cluster(const struct cluster_json *file)
{
    for (unsigned i = 0; i < file->nodes_count; i++)
        if (file->nodes[i].pid != 0)
            return true;
    return false;
}

const char *verdict_state_text(enum verdict_state state)
{
    static const char *const text[] = { "ok", "degraded", "lost", "down" };

    return text[state];
}

void verdict_to_json(const struct verdict *v, struct vs_json *report)
{
    vs_json_set_text(report, "state", verdict_state_text(v->state));
    vs_json_set_text(report, "cause", v->cause);
    vs_json_set_text(report, "advice", v->advice);
}
