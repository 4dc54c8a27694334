/* runs: keeps the lineage (meta/history/lineage.h) in the namespace, and reads it.
 *
 * A namespace has runs from its first entry RUN on, which needs cluster format 11. Failure: the
 * errors of the store; -VS_ECORRUPT; -ENOMEM. Threads: as for the store or the transaction. */
#ifndef VS_META_NAMES_RUNS_H
#define VS_META_NAMES_RUNS_H

#include "meta/client/client.h"
#include "meta/history/lineage.h"
#include "meta/history/salvage_mark.h"
#include "meta/names/tx.h"

/* Clients read these attributes of NS_INO_TAIL. Each name is followed by a decimal number.
 * "run.SLOT": the run of that slot as a u64, or 0 before the first. -ENODATA: there are no runs.
 * "owners.FROM": `legacy_seq`, and then pairs of an owner from FROM on and its end, as u64. */
#define RUNS_XATTR_RUN    "run."
#define RUNS_XATTR_OWNERS "owners."
#define RUNS_OWNERS_PAGE  4000

/* ---- for the rules ---- */

/* Give the inode the stamp of this entry, if there is a run. */
void ns_runs_stamp(const struct ns_tx *tx, struct ns_inode *i);
/* The session has just reserved ids. */
void ns_runs_note_ids(struct ns_tx *tx, const struct ns_session *session);
/* A user has released a deletion hold that was about changes of other histories, and so has given
 * them up. What is left of them is no news on any node. */
int ns_runs_give_up_others(struct ns_tx *tx);

/* ---- reading ---- */

/* Add the lineage to `l`. Without runs, all ids that the fence accepts count as known. */
int ns_runs_read(struct kv *kv, struct lineage *l);
/* Metadata without a mark gets a zeroed one. */
int ns_runs_read_mark(struct kv *kv, struct salvage_mark *ret);
/* Answer a META_GETXATTR of one of the attributes above. -ENOENT: it asks for another one. */
int ns_runs_answer(struct kv *kv, struct meta_req *r);

/* ---- for a rebuild, while no applier is in use ---- */

/* End the current run. The caller writes `state`. Later entries stamp nothing until the next RUN.
 */
int ns_runs_end(struct kv *kv, struct ns_state *state);
/* Store a lineage that includes the namespace's own. */
int ns_runs_write(struct kv *kv, const struct lineage *l);

#endif
