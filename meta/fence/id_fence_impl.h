/* The state of a fence. For the files id_fence*.c. */
#ifndef VS_META_FENCE_ID_FENCE_IMPL_H
#define VS_META_FENCE_ID_FENCE_IMPL_H

#include "meta/fence/id_fence.h"
#include "node/store/store_gate.h"

/* The last search of a bucket for a takeover. */
struct bucket_check {
    uint64_t number; /* `bucket_checks` after it has begun; 0: there was none */
    int status;      /* result of id_fence_check_bucket() */
};

struct id_fence {
    struct id_fence_config config;
    struct store_gate store_gate;
    struct meta_gate meta_gate;
    struct vs_exec *requests; /* one thread: runs the rounds, and the requests that wait for one */
    struct vs_exec *searches; /* searches the nodes of a round in parallel */
    struct vs_job poll;
    _Atomic bool is_poll_queued;
    _Atomic uint64_t rounds, bucket_checks; /* how many have begun */

    /* Only a round changes the fields from here on. */
    _Atomic enum id_fence_status status;
    _Atomic bool is_settled;      /* No round is needed until a node opens. */
    _Atomic bool has_version_due; /* The version of a checked node is still to be raised. */
    _Atomic bool is_behind;       /* A node has ids that the metadata does not know. */
    /* The node that is ahead. It does not change once `status` is ID_FENCE_REJECTED. */
    char ahead_node[FENCE_NODE_NAME_BYTES];
    /* entries that were down since their last check; id_fence_poll() adds them */
    struct shared_node_set were_down;

    /* Only the thread of `requests` uses the fields from here on. */
    struct node_set raised; /* entries whose version needs no raise since their last check */
    struct bucket_check bucket_check[STORE_SET_MAX]; /* by entry */
    bool has_witness;
    bool has_change; /* A user has asked for a change, so rebuilt metadata must be raised. */
    bool has_logged_wait, has_logged_foreign;
    bool is_stopped;
};

/* ---- functions of id_fence_round.c ---- */

/* Return whether the store was checked since it was last opened. This does not wait. */
bool id_fence_is_checked(struct chunk_store *store, const struct store_health *health);
/* Check the nodes that are due, and bring `status` and the metadata's record up to date. */
void id_fence_round(struct id_fence *f);
/* Find out whether other metadata has taken the bucket over, by a search that begins after
 * `bucket_checks` had the value `since`. 0: none has; -EROFS: the metadata is rejected now;
 * -VS_EDOWN: the search has failed. */
int id_fence_check_bucket(struct id_fence *f, struct chunk_store *store, uint64_t since);

#endif
