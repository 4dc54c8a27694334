/* relocate: corrects a register that no longer says where the fragments of its chunk are.
 *
 * This happens when metadata is restored from a backup, because fragments have moved since, or
 * salvaged without some nodes, because their fragments were unknown.
 *
 * Happy path: the nodes' lists show fragments of an incomplete chunk that its register does not
 * name. All fragments of one id hold the same bytes, so they are grouped by redundancy scheme, and
 * the register gets the most complete group by compare-and-set. Nothing is written to a node or
 * deleted from it. Failure: the register stays as it is, and the audit keeps the fragments
 * (meta/gc/audit.h).
 *
 * Threads: one at a time per `lists`; the calls wait for the metadata and the nodes. */
#ifndef VS_META_INVENTORY_RELOCATE_H
#define VS_META_INVENTORY_RELOCATE_H

#include "meta/client/client.h"
#include "meta/inventory/frag_lists.h"

/* `value` is the LIVE value of the register, read before the lists. 1: the register and *value were
 * changed; 0: no better placement exists; -ESTALE: the register was changed meanwhile; -ENOMEM;
 * errors of the metadata. */
int relocate_chunk(struct meta_client *meta, struct frag_lists *lists, const struct vs_id *id,
                   struct place_value *value);

/* Do that for all incomplete chunks, but stop at `until_ns` of vs_clock_system. Returns the number
 * of registers that were changed, or a negative code. */
int64_t relocate_all(struct meta_client *meta, struct store_set *stores, int64_t until_ns);

#endif
