/* snapshots: transfers snapshots of the namespace between replicas: sends that of this replica, and
 * fetches another replica's when the journal requests it.
 *
 * Happy path: the leader has deleted the slots that this replica needs next, so the journal
 * requests a snapshot. Its pieces are fetched one after the other and written to a store beside the
 * one in use (meta/names/store.h). When the whole dump is verified and durable, this replica must
 * be opened again. That open uses the new namespace, and the journal continues from its slot.
 * Failure: after any error (the other replica dies or closes its snapshot, a checksum is wrong, the
 * disk fails) the namespace in use is unchanged. The journal gets the failure a moment later, and
 * names a replica for the next try.
 *
 * Threads: any. Only snapshots_quit() and snapshots_free() block. */
#ifndef VS_META_REPLICA_SNAPSHOTS_H
#define VS_META_REPLICA_SNAPSHOTS_H

#include "common/base/clock.h"
#include "meta/consensus/msg_snapshot.h"
#include "meta/names/meta_snapshots.h"
#include "meta/names/store.h"
#include "meta/replica/replica.h"
#include "meta/replica/replica_link.h"

#define SNAPSHOT_ASK_TIMEOUT_MS 3000
#define SNAPSHOT_ASK_TRIES_MAX  5
/* pause before a failure is reported to the journal */
#define SNAPSHOT_AGAIN_NS       (500 * VS_NS_PER_MS)

struct disk_space;
struct snapshots;

struct snapshots_config {
    struct ns_store *store;       /* All pointers must stay valid until snapshots_free(). */
    struct meta_snapshots *dumps; /* the snapshots that this replica sends, */
    struct vs_exec *readers;      /* and the threads that read them */
    struct replica_link *link;
    struct disk_space *space; /* No snapshot is fetched while the disk is full. May be NULL. */
    struct vs_id cluster;
    uint32_t pid, inc;
    /* The result of snapshots_install(): the slot of the namespace that the next open uses, or 0
     * after a failure. Called once for each install, on its own thread, and not after
     * snapshots_quit(). */
    void (*installed)(void *arg, uint64_t slot);
    void *arg;
};

/* -ENOMEM, -EAGAIN. */
int snapshots_new(struct snapshots **ret, const struct snapshots_config *config);
/* Cancel the transfer, which takes at most SNAPSHOT_ASK_TIMEOUT_MS. No other one begins, and
 * `installed` is not called any more. NULL is allowed. */
void snapshots_quit(struct snapshots *s);
/* Call this when no function is called any more and `readers` has stopped. NULL, and a struct
 * without snapshots_quit(), are allowed. */
void snapshots_free(struct snapshots *s);

/* Fetch a snapshot from replica `from`. Only one transfer may run: do not call this again before
 * `installed`, nor after a success. */
void snapshots_install(struct snapshots *s, uint32_t from);
/* Take a frame of the kind REPLICA_FRAME_SNAP. Its `done` runs on a thread of `readers`. */
void snapshots_receive(struct snapshots *s, struct meta_replica_frame *f);

/* Transfer a snapshot on the calling thread. 0: config->store->fresh is a complete and durable
 * namespace with the state of slot *ret_slot. After an error the new store is removed. -EALREADY:
 * the local namespace is not older; -EIO: there is no local namespace, because ns_store_take()
 * could not open it again; -ECANCELED: *is_stopping was set; other errors of the transfer. */
int snapshot_fetch(const struct snapshots_config *config, uint32_t from,
                   const _Atomic int *is_stopping, uint64_t *ret_slot);

#endif
