/* sums: maintains the totals over this acceptor's chunk registers (meta/model/chunk_sums.h).
 *
 * Happy path: each change of a register changes the sums in memory, and the changed sums are
 * written in the same batch. Each batch also stamps them with the number of synced batches.
 *
 * Failure: if the stamp is missing or old, something else has written the registers (a restore, or
 * an older version). The sums are then built again, page by page, while changes continue. The same
 * happens if they turn out to be wrong. No error of the sums fails a change of a register.
 *
 * Threads: the store's writer; acceptor_sums_answer() from any. */
#ifndef VS_META_ACCEPTOR_SUMS_H
#define VS_META_ACCEPTOR_SUMS_H

#include "meta/acceptor/store.h"
#include "meta/model/chunk_sums.h"

#define ACCEPTOR_SUMS_PAGE 4096 /* registers per step of a build */

struct acceptor_sums;

/* Load the sums, and build the first page if they are incomplete. `synced` is the number of synced
 * batches. Records that cannot be decoded are deleted in `batch`. -ENOMEM, or an error of `kv`. */
int acceptor_sums_open(struct acceptor_sums **ret, struct kv *kv, struct kv_batch *batch,
                       uint64_t synced);
void acceptor_sums_free(struct acceptor_sums *s); /* NULL is allowed. */

/* Call this before a register is put into `batch`, or deleted there; then `reg` is NULL. */
void acceptor_sums_change(struct acceptor_sums *s, const struct kv_batch *batch,
                          const struct vs_id *id, const struct paxos_reg *reg);
/* Call this before each write of `batch`. `synced` is the number of synced batches after it. */
int acceptor_sums_put(struct acceptor_sums *s, struct kv_batch *batch, uint64_t synced);

/* Say whether the sums are incomplete, and can be built. */
bool acceptor_sums_are_due(const struct acceptor_sums *s);
/* Count one more page, if the sums are incomplete. The batch must have no register. Returns whether
 * there are more pages. */
bool acceptor_sums_build(struct acceptor_sums *s);

/* Replace the contents of `ret` by the encoded sums of a store. `name` is CHUNK_SUMS_ALL or
 * CHUNK_SUMS_NODES, otherwise -ENOENT. -EIO: the sums cannot be built; -ENOMEM. */
int acceptor_sums_answer(struct acceptor_store *store, const char *name, size_t name_len,
                         struct vs_buf *ret);

#endif
