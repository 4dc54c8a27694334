/* log_tree: finds the ways in which the metadata log continues a snapshot.
 *
 * After a rollback, two runs (meta/history/lineage.h) continue the same slot, and the nodes may
 * have the records of both. So the log is a tree. Each path from the snapshot to a *tip* is one
 * history. A record that does not name its run, as before cluster format 11, continues any run.
 *
 * Pure. The only error is -ENOMEM. */
#ifndef VS_META_HISTORY_LOG_TREE_H
#define VS_META_HISTORY_LOG_TREE_H

#include "meta/history/lineage.h"
#include "meta/model/tail_record.h"

/* The consecutive slots of one record that belong to one run. */
struct log_span {
    uint64_t run; /* RUN_ANY: unknown */
    uint64_t first, last;
    uint64_t last_change; /* the last slot that is not a no-op, or 0 */
    bool begins_run;      /* It has the entry RUN, and the no-ops just before that. */
    uint64_t parent;      /* if so, the run that it continues */
    uint64_t seq;         /* of the record's id */
    size_t record;        /* the caller's number for the record */
};

struct log_spans {
    struct log_span *at; /* the owner frees it */
    size_t count, cap;
};

int log_spans_add(struct log_spans *l, const struct log_span *span);
/* Append the spans of a record. */
int log_spans_split(struct log_spans *l, const struct tail_record *rec, uint64_t seq,
                    size_t record);
/* The functions below need this order. */
void log_spans_sort(struct log_spans *l);

/* The slots of one run that can be reached without a gap. */
struct log_branch {
    uint64_t run, first, last, last_change;
    uint64_t seq;  /* the highest of its spans */
    size_t parent; /* index of the branch that it leaves; the root is its own parent */
    bool is_tip;   /* No other branch has all its changes. */
};

/* The root is at[0]. */
struct log_tree {
    struct log_branch *at; /* the owner frees it, also after an error */
    size_t count, cap;
};

/* `start` is the snapshot's last change, with run 0 if it has no runs. Only no-ops follow it up to
 * the snapshot's `slot`. There is at least one tip afterwards. */
int log_tree_build(struct log_tree *ret, const struct log_spans *spans, struct stamp start,
                   uint64_t slot);
/* Return the tip with the `rank`th highest sequence number, from 0, or NULL. */
const struct log_branch *log_tree_tip(const struct log_tree *t, size_t rank);
/* Return the last slot of the span that lies on the path to `tip`, if the span has the slot after
 * `slot` on that path. Otherwise return `slot`. Passing all spans in order walks the whole path. */
uint64_t log_tree_advance(const struct log_tree *t, const struct log_branch *tip,
                          const struct log_span *span, uint64_t slot);

#endif
