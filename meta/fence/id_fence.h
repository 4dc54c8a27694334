/* id_fence: keeps metadata that is older than its nodes from changing them.
 *
 * Every mount and the leader of the replicas have a fence. It is a gate before each store, and in a
 * mount also before the metadata. docs/internals/FENCE.md explains the design.
 *
 * Happy path: id_fence_start() checks the nodes that are up, and finds the metadata's snapshot on
 * one of them. The gates are open from then on. A node that opens later, or again, is checked
 * before its first put or delete, which waits for that. Rebuilt metadata is raised before the first
 * change by a user. A bucket is checked again before each batch of deletes.
 * Failure modes: a refused change ends with -EROFS, a refused put or delete with -VS_EDOWN or
 * -EROFS. Reads are never refused.
 *
 * Threads: any. The checks run one round at a time, on a thread of the fence. */
#ifndef VS_META_FENCE_ID_FENCE_H
#define VS_META_FENCE_ID_FENCE_H

#include "meta/client/client.h"
#include "meta/model/fence_state.h"
#include "meta/report/repair_report.h"
#include "node/store/store_set.h"

enum id_fence_status {
    /* No checked node has the metadata's snapshot, so nothing proves that the metadata is current.
     * Nothing is changed, except the list of nodes. */
    ID_FENCE_WAITING,
    /* The metadata is rebuilt, and no user has changed it. Only repair writes to the nodes, and
     * only if the metadata knows all their ids. */
    ID_FENCE_DEFERRED,
    ID_FENCE_OPEN,
    ID_FENCE_REJECTED, /* This is final. */
};

struct id_fence;

struct id_fence_config {
    /* Both must outlive the fence. No other thread may use `stores` during the start. */
    struct meta_client *meta;
    struct store_set *stores;
    bool guards_changes;  /* whether the changes that `meta` gets pass the fence */
    bool is_sole_replica; /* `meta` is the only replica, and is in this process */
};

/* This blocks for the first round. Metadata that is rejected is no error. -ENOMEM, -EAGAIN. */
int id_fence_start(struct id_fence **ret, const struct id_fence_config *config);
/* Call this about once a second. It starts a round if one is due, and does not wait. */
void id_fence_poll(struct id_fence *f);
/* End the rounds, before the stores are closed. Requests that would need one fail from now on. */
void id_fence_stop(struct id_fence *f);
/* Call this after the stores are closed, and before the metadata is. */
void id_fence_free(struct id_fence *f);

/* All functions except the start accept NULL, which is a fence that is always open. */
enum id_fence_status id_fence_status(struct id_fence *f);

/* Return whether background work may change the library, and write snapshots of the metadata. */
static inline bool id_fence_is_open(struct id_fence *f)
{
    return id_fence_status(f) == ID_FENCE_OPEN;
}

/* Raise rebuilt metadata as a user's first change does, so that it gets a snapshot. In any other
 * status this does nothing. It blocks. -VS_EDOWN: the raise has failed. */
int id_fence_end_deferral(struct id_fence *f);

/* Return why repair may not add fragments, or REPAIR_FENCE_NONE. */
enum repair_fence id_fence_of_repair(struct id_fence *f);

static inline bool id_fence_allows_repair(struct id_fence *f)
{
    return id_fence_of_repair(f) == REPAIR_FENCE_NONE;
}

/* Return the name of the node that is ahead, for ID_FENCE_REJECTED; otherwise "". */
const char *id_fence_rejected_by(struct id_fence *f);

#endif
