/* prune: bounds the two tables that would otherwise grow with every start of a client: the retry
 * records, and the reserved inode numbers. The entry that adds to a table also prunes it, so no
 * timer is needed, and all replicas do the same. An unreadable namespace sets tx->fail.
 *
 * Threads: one at a time. */
#ifndef VS_META_NAMES_PRUNE_H
#define VS_META_NAMES_PRUNE_H

#include "meta/names/tx.h"

/* A client repeats a request for seconds or minutes. Its record is kept for both of these, so that
 * neither a wrong clock nor a burst of entries can remove it meanwhile. */
#define NS_RETRY_KEPT_S     (UINT64_C(7) * 24 * 3600)
#define NS_RETRY_KEPT_SLOTS 1024
#define NS_RETRY_PRUNED     16 /* records that a new client looks at */

/* newest ranges of inode numbers that are never merged */
#define NS_NUMBERS_KEPT   32
/* ranges that one entry merges; one reservation splits into fewer */
#define NS_NUMBERS_MERGED 8192

/* Note the slot and time of the current entry in a retry record. */
void ns_retry_stamp(const struct ns_tx *tx, struct ns_retry *retry);
/* Delete expired records among those that follow `client`. Client ids are random, so all records
 * get their turn. */
void ns_retries_prune(struct ns_tx *tx, uint64_t client);

/* Merge the oldest ranges of reserved inode numbers into one. They are not deleted, because an idle
 * mount may still use its numbers. */
void ns_numbers_prune(struct ns_tx *tx);

#endif
