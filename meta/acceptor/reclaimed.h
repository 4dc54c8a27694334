/* reclaimed: the part of an acceptor's store that replaces deleted registers by ranges of final ids
 * (meta/consensus/reclaim.h). An id that a range covers has no record, and reads as a final TOMB.
 *
 * The store also has a queue of the registers that may be reclaimable, and the position of the
 * sweep that fills the queue for the first time. meta/replica/reclaimer.h uses both.
 *
 * Threads: functions that write, only the store's one writer; the others, any. */
#ifndef VS_META_ACCEPTOR_RECLAIMED_H
#define VS_META_ACCEPTOR_RECLAIMED_H

#include "meta/acceptor/store.h"

#define ACCEPTOR_RECLAIM_RECORDS_MAX 1024 /* registers that one call deletes */

/* Make the ids of the range final, and delete their records in the same atomic write. Other changes
 * in the batch are committed first. The result is durable after the next commit. Returns 1 if only
 * the beginning of the range was handled, so that the call must be repeated. */
int acceptor_reclaim(struct acceptor_store *s, const struct reclaim_range *range);

/* Write up to `max` ranges that begin at or below `id`, descending. Returns their number. */
int acceptor_ranges_below(struct acceptor_store *s, const struct vs_id *id,
                          struct reclaim_range *ranges, uint32_t max);
/* Say whether a batch above `mark` may have changed the ranges; for 0, whether there are any. */
bool acceptor_ranges_changed(const struct acceptor_store *s, uint64_t mark);

/* Put the position of the sweep into the batch. From the first call on, every register that gets a
 * TOMB is queued. */
int acceptor_sweep_put(struct acceptor_store *s, const struct acceptor_sweep *sweep);
/* -ENOENT: no sweep was begun. */
int acceptor_sweep_read(struct acceptor_store *s, struct acceptor_sweep *ret);

/* Queue a register, unless it has no durable record or is queued already. */
int acceptor_queue_add(struct acceptor_store *s, const struct vs_id *id);
void acceptor_queue_remove(struct acceptor_store *s, const struct vs_id *id);
/* Find the first queued id from `from` on. 1: *ret is that id; 0: there is none. */
int acceptor_queue_next(struct acceptor_store *s, const struct vs_id *from, struct vs_id *ret);
/* Return the lowest id that was queued durably since the last call. False: there is none. A search
 * that begins there need not pass the keys that were deleted below it. */
bool acceptor_queue_take(struct acceptor_store *s, struct vs_id *ret);

#endif
