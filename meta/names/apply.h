/* apply: validates a journal entry and applies it to the namespace as one atomic batch.
 *
 * Deterministic: the same entries in the same order on the same state give the same batches and
 * answers, on every replica. An entry that is not valid (name taken, base version old, session not
 * open, ...) changes nothing but the applied slot and, with a client id, the retry table. Applying
 * a slot at or below the applied one does nothing (-EALREADY).
 *
 * Pure, except for the reads and writes through the kv vtable. Threads: one at a time. */
#ifndef VS_META_NAMES_APPLY_H
#define VS_META_NAMES_APPLY_H

#include "meta/kv/kv.h"
#include "meta/model/types.h"

struct feed;
struct ns_apply; /* buffers and counters that are kept between entries */

/* Returns -ENOMEM, or the error of reading the namespace's state. */
int ns_apply_new(struct ns_apply **ret, struct kv *kv);
void ns_apply_free(struct ns_apply *a);

/* Report every entry from now on to this feed, which begins at the applied slot. The feed must stay
 * valid until ns_apply_free(). */
void ns_apply_set_feed(struct ns_apply *a, struct feed *feed);

/* The same for a feed of effects. */
void ns_apply_set_effects(struct ns_apply *a, struct feed *effects);

/* From now on the entries are a salvage's own. They have the times of their files, from which the
 * trash must learn nothing about the clock. No user has asked for them, so the trash keeps what
 * they replace also under the policy `off`. */
void ns_apply_set_salvaging(struct ns_apply *a);

/* Return the highest slot that was applied to the namespace; 0 when there is none. */
uint64_t ns_apply_slot(const struct ns_apply *a);

/* Apply `e` as `slot`, which must be the one after the last. The batch is written without a sync.
 * Returns 0 also when the entry was refused: ret_answer->status has the reason. After a negative
 * result, which means that the namespace could not be read or written, no entry may be applied any
 * more. */
int ns_apply_entry(struct ns_apply *a, uint64_t slot, const struct ns_entry *e,
                   struct ns_answer *ret_answer);

#endif
