/* log_gate: keeps the garbage collector from deleting chunks that the metadata snapshot and log on
 * the nodes (meta/model/tail_record.h) still refer to.
 *
 * Happy path: the collector reads a page of released ids, and then the applied slot, which is at or
 * after their release. It deletes them once the nodes have every change up to that slot.
 * Dispensable entries need not be there: they release only aborted uploads, and snapshots and logs
 * that were replaced. Failure: the page waits.
 *
 * Threads: any that may wait for the metadata. */
#ifndef VS_META_GC_LOG_GATE_H
#define VS_META_GC_LOG_GATE_H

#include "meta/client/client.h"

/* The nodes have every change up to *logged_slot. Advance it over the dispensable entries that
 * follow, until it reaches `slot`. It stops before a change, and where the journal was trimmed.
 * Errors are those of the metadata. */
int log_gate_advance(struct meta_client *meta, uint64_t slot, uint64_t *logged_slot);

#endif
