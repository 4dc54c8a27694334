/* collect: the garbage collector, which deletes chunks, segments and fragments that are not used
 * any more.
 *
 * Released chunks and segments get a TOMB in their register. Then their fragments are deleted on
 * the stores that are up, and the journal removes their ids. A store that was down keeps its
 * fragments until an audit (collect_audit) removes them by frag_rule(). Brake: nothing is deleted
 * if one audit would remove more than 1 % of a store's fragments (and more than 1000), nor after a
 * restore or a salvage, until a user allows it (collect_allow_removals). The metadata keeps the
 * reason, which META_STATS returns.
 *
 * Released ids wait until the metadata log on the nodes has their release (meta/gc/log_gate.h).
 * They do not wait while space is needed, because the log itself may need that space.
 *
 * It runs one job at a time on `exec`. The jobs block, so neither the stores nor the metadata may
 * need the threads of `exec`. */
#ifndef VS_META_GC_COLLECT_H
#define VS_META_GC_COLLECT_H

#include "meta/client/client.h"
#include "node/store/store_set.h"

struct collect;
struct crypt_key;

/* `key` is NULL unless the library is encrypted. It must outlive the collector. */
int collect_start(struct collect **ret, struct meta_client *meta, struct store_set *stores,
                  const struct crypt_key *key, struct vs_exec *exec);
/* Start a collection pass soon, because chunks were released, and return its number. Threads: any.
 */
uint64_t collect_wake(struct collect *c);
/* Return whether that pass has ended, also by an error or a deletion hold. Threads: any. */
bool collect_has_ended(struct collect *c, uint64_t pass_number);
/* The snapshot and log on the nodes have every change up to this slot of the journal. Before the
 * first call they count as having none. Threads: any. */
void collect_set_logged(struct collect *c, uint64_t slot);

enum collect_need {
    COLLECT_FOR_LOG,     /* the nodes have refused the log, or its snapshot, for lack of space */
    COLLECT_FOR_UPLOADS, /* chunks, possibly of the log, wait for the space of purged files */
    COLLECT_NEEDS,
};
/* While any need for space is set, deletion does not wait for the log. Threads: any. */
void collect_set_need(struct collect *c, enum collect_need need, bool is_set);

/* Abort the upload sessions that an earlier run of `mount` has left open; the ids that they
 * reserved get TOMBs. `mount` is 0 if no other mount uses these metadata: then all sessions are
 * aborted and all orphaned inodes are deleted. Sessions that keep journal entries on the stores
 * (meta/model/tail_record.h) stay; the next copy of the metadata ends them. This blocks; call it
 * before the first upload of a start. */
int collect_abort_old_sessions(struct collect *c, uint64_t mount);
/* The same, but orphaned inodes stay, because files may still be open. */
int collect_sessions_of(struct collect *c, uint64_t mount);
/* Check every fragment on entry `i` of the store set, and remove those that no register names. This
 * runs in the background. */
void collect_audit(struct collect *c, unsigned i);
/* A user has allowed all removals: release the brake, and audit every store, including fragments
 * whose ids were reserved by metadata that a restore has replaced. They include its snapshots, so
 * the audits wait until the nodes have a snapshot of this metadata. If space is needed before
 * then, they remove only the chunks of files, and the rest after that snapshot. */
int collect_allow_removals(struct collect *c);
/* Return whether those audits have not all ended yet. Threads: any. */
bool collect_has_allowed_removals(struct collect *c);
/* Return whether an audit is running, or can begin. Threads: any. */
bool collect_is_auditing(struct collect *c);
/* Count the fragments on entry `i`, and those that collect_allow_removals() would remove. This
 * blocks. */
int collect_count_doomed(struct collect *c, unsigned i, uint64_t *ret_seen, uint64_t *ret_doomed);
/* Return the entries that may have fragments that should have been removed: no audit of them has
 * succeeded yet, or a delete failed there. Threads: any. */
struct node_set collect_unaudited(struct collect *c);
/* Wait until all released ids are removed that no other mount may still be reading. For tests and
 * clean stops. -ETIMEDOUT; -EBUSY: the brake is on; or the error of the last pass. */
int collect_drain(struct collect *c, int64_t timeout_ns);
void collect_stop(struct collect *c);

#endif
