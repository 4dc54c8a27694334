/* census_keeper: provides the count of all chunks (meta/inventory/census.h) for reports and for the
 * repair.
 *
 * Happy path: the sums of the metadata agree with what the nodes hold (node_proof.h), and the count
 * follows from them. Nothing else is read, also while nodes are down.
 *
 * Failure: if a node has no proof, if chunks may be lost, or if the sums have too few sets to tell
 * the fault tolerance, a *survey* walks over all chunks (census_walk.h). It is the repair's survey
 * if that is running; otherwise the keeper's worker runs one. A report waits for the survey's first
 * time slice. If it needs longer, the count is an estimate on the safe side, or there is none.
 *
 * Threads: any. k->lock is not held while the metadata or a node is asked. */
#ifndef VS_META_INVENTORY_CENSUS_KEEPER_H
#define VS_META_INVENTORY_CENSUS_KEEPER_H

#include "meta/inventory/census_walk.h"

#define CENSUS_REST 20 /* A survey is repeated only after so many times its duration. */

struct census_keeper;
struct census_survey;

struct census_keeper_config {
    struct meta_client *meta;
    struct store_set *stores;
    /* `meta` is the leading replica, in this process. Surveys also update its registers. */
    bool is_leader;
    /* Called by the worker after a survey that has found lost chunks, and again when a report
     * finds the result older than CENSUS_REST times its duration. Returns a text on the heap for
     * later reports, or NULL. Without this function no survey runs just to count lost chunks. */
    char *(*describe_lost)(void *arg, const struct vs_id *ids, size_t count);
    void *arg;
    int64_t slice_ns; /* 0 means WALK_SLICE_NS */
};

enum census_mode {
    CENSUS_FRESH,   /* for a user's command: lost chunks are identified */
    CENSUS_RECENT,  /* for those who poll: a survey of a moment ago may serve */
    CENSUS_NO_WAIT, /* the same, without waiting for a survey */
};

enum census_result {
    CENSUS_UNKNOWN,  /* only census.forms may be valid */
    CENSUS_COUNTING, /* the same, but the sums show no fault */
    CENSUS_COUNTED,
};

struct census_report {
    enum census_result result;
    struct census census;
    uint64_t missing;   /* fragments that nodes lack although they are up */
    int64_t age_ns;     /* of an earlier count that had to serve; else -1 */
    struct vs_buf lost; /* see struct census_tally */
    char *lost_text;    /* from describe_lost(), or NULL */
};

int census_keeper_new(struct census_keeper **ret, const struct census_keeper_config *config);
/* Stop the worker. Reports and the repair may still use the keeper. NULL is allowed. */
void census_keeper_stop(struct census_keeper *k);
void census_keeper_free(struct census_keeper *k); /* It stops first. NULL is allowed. */

/* Call census_report_close() also after an error, which is one of the metadata, or -ENOMEM. */
int census_keeper_get(struct census_keeper *k, enum census_mode mode, struct census_report *ret);
/* Return the last count without blocking. False: there is none, or a node has gone down or come
 * back since. */
bool census_keeper_last(struct census_keeper *k, struct census_report *ret);
void census_report_close(struct census_report *r);

/* ---- surveys of the repair; one thread at a time for each ---- */

/* Begin a survey, which replaces the one of the worker. `listener` must outlive it. Errors: those
 * of the metadata, -ENOMEM. */
int census_survey_begin(struct census_keeper *k, const struct census_listener *listener,
                        struct census_survey **ret);
/* Check one page, and say how long to pause then. Results as for census_walk_page(). After the last
 * page the keeper has the count. */
int census_survey_step(struct census_survey *s, int64_t *ret_pause_ns);
void census_survey_free(struct census_survey *s); /* NULL is allowed. */

#endif
