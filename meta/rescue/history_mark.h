/* history_mark: marks a namespace as rebuilt, for the fence (meta/model/fence_state.h) and for the
 * next recovery. The state record must be final. docs/FORMAT.md, "Histories", has the bytes.
 *
 * Threads: one at a time. */
#ifndef VS_META_RESCUE_HISTORY_MARK_H
#define VS_META_RESCUE_HISTORY_MARK_H

#include "meta/history/salvage_mark.h"
#include "meta/kv/kv.h"

/* Each restore or salvage takes its session numbers from a higher block of this size. */
#define HISTORY_SESSIONS (UINT64_C(1) << 32)

int history_mark_salvage(struct kv *ns, const struct salvage_mark *mark);
/* This also raises the counters by HISTORY_SESSIONS. */
int history_mark_restore(struct kv *ns);
/* Let the fence treat restored metadata as salvaged, because its backup was made of a salvage a
 * moment ago. Its sessions return to the block of that salvage. */
int history_mark_salvaged(struct kv *ns);

/* These return 1, 0 or a negative code. */
int history_has_hold(struct kv *ns);
/* It is under a deletion hold, and was rebuilt without a lineage that says what it lacks. */
int history_may_lack_changes(struct kv *ns);

#endif
