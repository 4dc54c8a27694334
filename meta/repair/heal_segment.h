/* heal_segment: keeps enough copies of a manifest's segment on the stores, from which salvage
 * learns which chunks a file has (meta/model/segment_note.h).
 *
 * Happy path: a copy is read from a store that has one, and written to stores that have none; then
 * stores that are to be emptied give up theirs. Failure: what is not copied now is copied by the
 * next pass. Nobody who reads films needs these copies: the registers have everything.
 *
 * Threads: any that may block, but no thread of the metadata or of a store. */
#ifndef VS_META_REPAIR_HEAL_SEGMENT_H
#define VS_META_REPAIR_HEAL_SEGMENT_H

#include "meta/repair/heal_chunk.h"

#define HEAL_SEGMENT_COPIES 5

/* Return whether draining nodes must keep their copies until all chunks have left them. That is so
 * if too few disks accept copies to survive two failures: a chunk that cannot move keeps its
 * redundancy, which is of no use to a salvage without a copy of its segment. */
bool heal_segment_leaves_last(const struct heal_stores *now);

/* Are there too few copies, is one on a store that is to be emptied, or are all on one machine
 * although there is another? `has`: the entries of the store set that have one. A segment without
 * any copy is left alone: there is nothing to copy. During a deletion hold, and while copies wait
 * for the chunks to leave, only too few copies count. */
bool heal_segment_is_due(const struct heal_stores *now, const struct node_set *has);

/* Returns how many copies were written or removed. -ESTALE: the segment was deleted; -ENOSPC: too
 * few stores have space; any other error calls for a retry. */
int heal_segment(const struct heal_env *env, const struct vs_id *id);

#endif
