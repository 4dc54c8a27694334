/* step: the steps of the garbage collector for a page of ids or fragments: it reads registers,
 * writes TOMBs, lists and deletes fragments. Every call waits for its answers; no state is kept
 * between calls.
 *
 * All deletions of garbage collection and repair pass through here. Each function that writes TOMBs
 * or deletes reads the deletion hold immediately before, and returns -EBUSY during a hold, or the
 * error of that read.
 *
 * Threads: any that may block, except those of the metadata and the stores. */
#ifndef VS_META_INVENTORY_STEP_H
#define VS_META_INVENTORY_STEP_H

#include "meta/client/client.h"
#include "node/store/store_set.h"

#define COLLECT_PAGE 256 /* ids or fragments that are handled at once */

struct collect_env {
    struct meta_client *meta;
    struct store_set *stores;
    /* bit i is set when a delete on entry i was not possible or failed; may be NULL */
    struct shared_node_set *missed;
};

/* collect_is_braked() says whether garbage collection is stopped: an enum hold_cause, which is
 * positive if so, or a negative code.
 * collect_brake() stops it for the reason `why`, or allows it again with ""; the result is that of
 * meta_change(). */
int collect_is_braked(const struct collect_env *env);
int collect_brake(const struct collect_env *env, const char *why);

/* Replace registers that meta_regs_read() has read, even missing ones, by a TOMB. Where raise[i] is
 * not 0, the placement is kept and gets that generation instead; `raise` may be NULL. is_done[i]
 * says whether the register has the new value; it has not if it was changed meanwhile or cannot be
 * read. */
int collect_tomb(const struct collect_env *env, const struct meta_reg *regs, uint32_t n,
                 const uint32_t *raise, bool *is_done);

/* Read one page of a store's fragments behind `after`. Returns their number or a negative code. */
int collect_list(struct chunk_store *store, const struct frag_key *after, struct frag_key *keys,
                 uint32_t max);

/* Read one page as the input fields of `list` say. Returns the number of keys, or a negative code.
 */
int collect_list_of(struct chunk_store *store, struct store_list *list);

/* These fields of a struct frag_note. */
struct frag_origin {
    uint64_t session, inode;
};

/* Read the origins of these fragments, at most COLLECT_PAGE. status[i] is -ENOENT
 * if the fragment was deleted meanwhile. */
int collect_stat(struct chunk_store *store, const struct frag_key *keys, uint32_t n,
                 struct frag_origin *origins, int *status);

/* Delete these fragments, at most COLLECT_PAGE. All are tried, and the first error is returned. For
 * the metadata replicas themselves, whose certificate is enough for a storage node. */
int collect_delete(struct meta_client *meta, struct chunk_store *store, const struct frag_key *keys,
                   uint32_t n);

/* The same for mounts, which need tickets from the metadata. The keys must ascend. */
int collect_delete_with_tickets(const struct collect_env *env, struct chunk_store *store,
                                const struct frag_key *keys, uint32_t n);

/* Write TOMBs for up to COLLECT_PAGE ids, which must ascend and need not have a register. Then
 * delete all their fragments, of any generation, on the stores that are up. gone[i] says whether
 * the register is a TOMB now. */
int collect_remove(const struct collect_env *env, const struct vs_id *ids, uint32_t n, bool *gone);

#endif
