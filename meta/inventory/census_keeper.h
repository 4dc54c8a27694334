/* census_keeper: provides the count of all chunks (meta/inventory/census.h) for reports.
 *
 * Happy path: the sums of the metadata agree with what the nodes hold (node_proof.h), and the count
 * follows from them. Nothing else is read, also while nodes are down.
 *
 * Failure: an audit runs if a node has no proof, if chunks may be lost, or if the sums have too few
 * sets to tell the fault tolerance. A small library is audited at once. A large one is audited by a
 * paced thread; until then the count is an estimate on the safe side, or there is none.
 *
 * Threads: any. k->lock is not held while the metadata or a store is asked. */
#ifndef VS_META_INVENTORY_CENSUS_KEEPER_H
#define VS_META_INVENTORY_CENSUS_KEEPER_H

#include "meta/inventory/census.h"

#define CENSUS_REST 20 /* An audit is repeated only after so many times its duration. */

struct census_keeper;

struct census_keeper_config {
    struct meta_client *meta;
    struct store_set *stores;
    /* `meta` is the leading replica, in this process. Audits also bring its registers up to date,
     * and none runs just to count lost chunks. */
    bool is_leader;
    /* May be NULL. Called by the thread after an audit that has found lost chunks. Returns a text
     * on the heap for later reports, or NULL. */
    char *(*describe_lost)(void *arg, const struct vs_id *ids, size_t count);
    void *arg;
    /* For tests: a library of more chunks is never audited at once. 0 means the default. */
    uint64_t at_once_chunks_max;
};

struct census_report {
    bool is_counted; /* if false, only census.forms may be valid */
    struct census census;
    int64_t age_ns;     /* of an earlier audit that had to serve as the whole count; else -1 */
    struct vs_buf lost; /* see struct census_audit; only from an audit during this call */
    char *lost_text;    /* otherwise from describe_lost(), or NULL */
};

int census_keeper_new(struct census_keeper **ret, const struct census_keeper_config *config);
void census_keeper_free(struct census_keeper *k); /* Waits for the thread. NULL is allowed. */

/* With `is_recent_enough` an audit of a moment ago may serve, and lost chunks are not identified.
 * Call census_report_close() also after an error, which is one of the metadata, or -ENOMEM. */
int census_keeper_get(struct census_keeper *k, bool is_recent_enough, struct census_report *ret);
/* Return the last count without blocking. False: there is none, or a store has gone down or come
 * back since. */
bool census_keeper_last(struct census_keeper *k, struct census_report *ret);
void census_report_close(struct census_report *r);

#endif
