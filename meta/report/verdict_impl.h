/* verdict_impl: what the files of the verdict share. No I/O. */
#ifndef VS_META_REPORT_VERDICT_IMPL_H
#define VS_META_REPORT_VERDICT_IMPL_H

#include "meta/report/verdict.h"

#define VERDICT_NAMES_BYTES 400

/* Nodes or replicas that have something in common. */
struct verdict_group {
    unsigned count;
    char names[VERDICT_NAMES_BYTES];           /* "n1, n4" */
    const char *first;                         /* name of the first one */
    const struct vs_json *node;                /* the first node, or */
    const struct meta_replica_status *replica; /* the first replica */
};

static inline const char *plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}

static inline const char *is_are(uint64_t count)
{
    return count == 1 ? "is" : "are";
}

/* ---- meta/report/verdict_text.c ---- */

void verdict_group_add(struct verdict_group *g, const char *name);
void verdict_decide(struct verdict *v, enum verdict_state state, const char *cause);
/* Append to the advice; what does not fit is dropped. */
void advise(struct verdict *v, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Append the first `len` bytes of a path as one word of a shell. */
void advise_path(struct verdict *v, const char *path, size_t len);
/* Append the command that starts a local cluster, without its closing backquote. */
void advise_up_command(struct verdict *v, const struct verdict_facts *f);
/* Append `vstackfs node VERB ID`, with `rest` after the id. */
void advise_node_command(struct verdict *v, const struct verdict_facts *f, const char *verb,
                         const char *id, const char *rest);

/* ---- meta/report/verdict_meta.c ---- */

/* A rule leaves `v` unchanged unless it applies. */
typedef void verdict_rule_fn(const struct verdict_facts *f, struct verdict *v);
verdict_rule_fn verdict_rule_mount_silent, verdict_rule_metadata_down, verdict_rule_metadata_disk,
    verdict_rule_metadata_full, verdict_rule_change_error, verdict_rule_replica_down,
    verdict_rule_replica_apart;

struct verdict_group verdict_replicas_down(const struct verdict_facts *f);

/* ---- meta/report/verdict_machines.c ---- */

verdict_rule_fn verdict_rule_machines, verdict_rule_shared_disk, verdict_remark_two_machines;
/* Say whether there are two machines, and neither may fail. */
bool verdict_awaits_machine_count(const struct verdict_facts *f);
bool verdict_has_two_machines(const struct verdict_facts *f);

/* ---- meta/report/verdict_maintenance.c ---- */

/* Change the finished verdict if a maintenance is announced. */
verdict_rule_fn verdict_add_maintenance;

/* ---- meta/report/verdict_trash.c ---- */

verdict_rule_fn verdict_add_trash;

/* ---- meta/report/verdict_mirrors.c ---- */

verdict_rule_fn verdict_add_mirrors;

/* ---- meta/report/verdict_fence.c ---- */

verdict_rule_fn verdict_rule_metadata_old, verdict_add_unconfirmed_metadata;

#endif
