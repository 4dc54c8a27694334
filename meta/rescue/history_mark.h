/* history_mark: records up to which time rebuilt metadata has all changes of the library.
 *
 * A restore or a salvage begins a new history, while the nodes keep the snapshot and log of the
 * earlier ones until the deletion hold is released. The mark tells the next salvage which changes
 * of those histories are missing in this one. docs/FORMAT.md, "Histories", has the bytes.
 *
 * Threads: one at a time. */
#ifndef VS_META_RESCUE_HISTORY_MARK_H
#define VS_META_RESCUE_HISTORY_MARK_H

#include "meta/kv/kv.h"
#include "meta/rescue/lineage.h"

/* Each history takes its session numbers from a higher block of this size. */
#define HISTORY_SESSIONS (UINT64_C(1) << 32)

/* Times are in nanoseconds since 1970; 0: unknown. */
struct history_mark {
    int64_t complete_ns; /* the metadata has the changes of all histories up to this time */
    int64_t reported_ns; /* a salvage has reported the losses up to this time */
    int64_t backup_ns;   /* time of the backup, if the history begins with a restore */
};

/* 1: the namespace has a deletion hold; 0: it has none, and *ret is zero; or a negative code. */
int history_mark_read(struct kv *ns, struct history_mark *ret);
/* This also marks the metadata as rebuilt for the fence (meta/model/fence_state.h), so the state
 * record must be final. A restore has raised its counters by HISTORY_SESSIONS. */
int history_mark_write(struct kv *ns, const struct history_mark *mark);
/* Let the fence treat restored metadata as salvaged, because its backup was made of a salvage a
 * moment ago. Its sessions return to the block of that salvage. */
int history_mark_salvaged(struct kv *ns);

/* Unlike the mark, the lineage outlasts the deletion hold. Metadata that has none, or one that this
 * version cannot decode, gets an empty one. */
int history_lineage_read(struct kv *ns, struct lineage *ret);
int history_lineage_write(struct kv *ns, const struct lineage *lineage);

#endif
