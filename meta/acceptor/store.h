/* store: the durable state of one acceptor, in the database acceptor/.
 *
 * It holds the replica's identity and incarnation, the registers, and the slots of the journal.
 * Writes are collected in one batch. acceptor_commit() makes the batch durable, and only then may a
 * request be answered. Any error of that write ends the process, because an acceptor that does not
 * know what it has stored could break a promise (docs/CHUNKPAXOS.md, section 3).
 *
 * Threads: one writer; acceptor_reg_read, acceptor_reg_list and the counters from any thread. */
#ifndef VS_META_ACCEPTOR_STORE_H
#define VS_META_ACCEPTOR_STORE_H

#include "common/os/file_io.h"
#include "meta/acceptor/codec.h"
#include "meta/kv/kv.h"

#define ACCEPTOR_SLOTS_MAX 65536 /* limit of the slots that any journal keeps at the same time */

struct acceptor_store;

/* Write the identity (incarnation 0) and the first entry of the journal (slot 1) into an empty
 * store. This is one synced batch, so after a crash the store has all of it or nothing. -EEXIST:
 * there is an identity already. */
int acceptor_store_create(struct kv *kv, const struct vs_id *cluster, uint32_t pid,
                          const void *entry, size_t entry_len);

/* Like acceptor_store_create(), but for a replica that will join a cluster (ACCEPTOR_JOINING): it
 * has no slot and no promise. */
int acceptor_store_create_joining(struct kv *kv, const struct vs_id *cluster, uint32_t pid,
                                  const struct member_set *set);

/* Open the store, check it, and increase the incarnation, which is durable when this returns. The
 * promise of the journal is unchanged: ballots of this start differ by their incarnation.
 *
 * kv  must stay valid until the close; its kind is KV_ACCEPTOR
 * io  directory for the file with the number of synced batches; must stay valid until the close;
 * tests pass NULL, and there is no file -ENOENT: there is no identity; -VS_EFORGOT: there are fewer
 * synced batches than the file says; -VS_ENEWER; -VS_ECORRUPT. */
int acceptor_store_open(struct acceptor_store **ret, struct kv *kv, struct vs_io *io);

/* Write the number of synced batches to its file, and close the store. NULL is allowed. */
void acceptor_store_close(struct acceptor_store *s);

const struct acceptor_identity *acceptor_identity(const struct acceptor_store *s);
/* Return the lowest slot that is kept. */
uint64_t acceptor_first_slot(const struct acceptor_store *s);
/* Return the number of synced batches since the store was made. */
uint64_t acceptor_synced(const struct acceptor_store *s);
/* Return the totals over the registers (meta/acceptor/sums.h). */
struct acceptor_sums *acceptor_sums(const struct acceptor_store *s);

/* Read a register as the writer sees it, including changes that are not committed. A register that
 * does not exist is all zero, and a reclaimed one is final (meta/acceptor/reclaimed.h). Its value
 * points into `storage`, which the caller closes. */
int acceptor_reg_load(struct acceptor_store *s, const struct vs_id *id, struct paxos_reg *ret,
                      struct vs_buf *storage);
/* Read a register in its durable state. */
int acceptor_reg_read(struct acceptor_store *s, const struct vs_id *id, struct paxos_reg *ret,
                      struct vs_buf *storage);
/* Write up to `max` ids of registers after `after` to `ids`, ascending; if `after` is all zero,
 * from the first one. Returns their number. */
int acceptor_reg_list(struct acceptor_store *s, const struct vs_id *after, struct vs_id *ids,
                      uint32_t max);

/* Set a mark and return it: the number of the last durable batch. Registers that are changed later
 * are noted until another mark is set, this one is dropped, or there are too many changes
 * (meta/acceptor/changes.h). Any thread. */
uint64_t acceptor_mark(struct acceptor_store *s);
void acceptor_mark_drop(struct acceptor_store *s);
/* Like acceptor_reg_list(), but only registers that batches above `mark` have changed. All
 * registers are listed if `mark` is 0 or was lost. */
int acceptor_reg_list_above(struct acceptor_store *s, uint64_t mark, const struct vs_id *after,
                            struct vs_id *ids, uint32_t max);

/* Return the stored membership, or NULL if there is none. Only the writer's thread may call this,
 * or the owner while there is no writer. */
const struct acceptor_members *acceptor_members(const struct acceptor_store *s);
int acceptor_members_put(struct acceptor_store *s, const struct acceptor_members *m);
/* Like acceptor_members_put(), and commit the batch. */
int acceptor_members_commit(struct acceptor_store *s, const struct acceptor_members *m);

/* Put a register into the batch. -EMSGSIZE, -ENOMEM: the batch is unchanged. */
int acceptor_reg_store(struct acceptor_store *s, const struct vs_id *id,
                       const struct paxos_reg *reg);
/* Put the deletion of all durable slots into the batch, because slots of other replicas will
 * replace them. */
int acceptor_slots_clear(struct acceptor_store *s);

/* acceptor_head_put() stores the promise, which never decreases, and deletes the slots below
 * `first`, which must be applied and durable in the namespace. acceptor_slot_put() stores the entry
 * that was accepted with `ballot`. */
int acceptor_head_put(struct acceptor_store *s, const struct paxos_ballot *promised,
                      uint64_t first);
int acceptor_slot_put(struct acceptor_store *s, uint64_t slot, const struct paxos_ballot *ballot,
                      const void *entry, size_t entry_len);
/* Only the writer's thread may call this. */
struct paxos_ballot acceptor_promised(const struct acceptor_store *s);

/* Return the size of all records that were put since the last commit. */
size_t acceptor_batch_bytes(const struct acceptor_store *s);
bool acceptor_batch_empty(const struct acceptor_store *s);
/* Make the batch durable, and begin an empty one. On an error the process ends, so this returns
 * only on success. */
void acceptor_commit(struct acceptor_store *s);

/* Called for durable slots from `from` on, ascending. A result other than 0 ends the scan, which
 * returns it. */
typedef int acceptor_record_fn(void *arg, uint64_t slot, const struct paxos_ballot *ballot,
                               const uint8_t *entry, size_t entry_len);
int acceptor_records_scan(struct acceptor_store *s, uint64_t from, acceptor_record_fn *fn,
                          void *arg);

/* Write the number of synced batches to its file (meta/kv/synced_count.h) if it has changed. An
 * error other than a full disk ends the process. */
void acceptor_record_count(struct acceptor_store *s);

#endif
