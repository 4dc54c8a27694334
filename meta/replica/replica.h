/* replica: a running metadata replica, with its acceptor, its journal, its namespace and its
 * coordinator of registers, behind a meta_client. A mount without a cluster has a single replica in
 * its own process, which has one member and no link.
 *
 * Happy path: the leader puts a change into its journal; any other replica forwards it to the
 * leader, which must not forward it again. A strict read takes the same way, and is answered from
 * the applied state when a majority has confirmed the leader. Registers are proposed by every
 * replica itself, with frames to all acceptors. Failure: -VS_EDOWN, and never an empty answer, if
 * there is no leader or no majority for META_REPLICA_PATIENCE_MS. Requests that one replica may
 * answer alone (`allow_stale`, the change feed) are always answered.
 *
 * Threads: any. */
#ifndef VS_META_REPLICA_REPLICA_H
#define VS_META_REPLICA_REPLICA_H

#include "common/base/clock.h"
#include "common/cluster/member_set.h"
#include "meta/client/client.h"
#include "meta/consensus/journal.h"
#include "meta/replica/replica_link.h"

#define META_REPLICA_PATIENCE_MS 5000
#define META_REPLICA_RECLAIM_MS  1000

struct meta_replica;
struct message_counts;

struct meta_replica_config {
    const char *dir; /* the directory that contains acceptor/ and namespace/ */
    /* make the metadata; `dir` must have none. All members of a cluster are made with the same
     * cluster, born_ns, root_uid and root_gid. */
    bool create;
    struct vs_id cluster;
    int64_t born_ns; /* with `create`: time of the first entry in nanoseconds since 1970 */
    uint32_t root_uid, root_gid;
    /* id of this replica, which is checked at the open. 0 accepts any, if there is one member and
     * `create` is false. */
    uint16_t pid;
    unsigned member_count; /* number of members with this one: 1, 3 or 5 */
    uint16_t members[JOURNAL_REPLICAS_MAX];
    bool may_grow;         /* `members` may name two that have not joined yet */
    unsigned read_threads; /* 0 means 2 */
    unsigned patience_ms;  /* 0 means META_REPLICA_PATIENCE_MS */
    unsigned reclaim_ms;   /* pause of meta/replica/reclaimer.h; 0: nothing is reclaimed */
    bool in_memory;        /* for tests */
    uint32_t ring, kept;   /* for tests, see journal_member_config */
    const struct vs_clock *clock;
    /* must stay valid until the stop; may be NULL if there is one member */
    struct replica_link *link;
    struct message_counts *count; /* must stay valid until the stop, see reg_coord_config */
    /* This replica should be stopped and opened again: either it may vote only after meta_rejoin(),
     * or a newer namespace is ready in its directory. Called once for each reason, on a thread of
     * the replica. May be NULL. */
    void (*must_reopen)(void *arg);
    void *arg;
};

/* Open or make a replica. The incarnation is increased durably before this returns. The first open
 * stores the members; later ones only check their number. -ENOENT: there is no metadata; -EEXIST:
 * `create` is true, and there is some; -VS_ENEWER; -VS_ECORRUPT: also if namespace/ is older than
 * the first slot of acceptor/; -VS_EFORGOT: acceptor/ is missing beside a namespace/, or has lost
 * acknowledged batches; -EAGAIN: another process has it open; -EINVAL: the members are not 1, 3 or
 * 5 different ones that include `pid`; -ESTALE: the metadata belongs to another cluster or replica;
 * -EDOM: its cluster has another number of members. */
int meta_replica_open(struct meta_replica **ret, const struct meta_replica_config *config);
/* Open or make a single replica. Only these fields of `config` are used: dir, create with cluster,
 * root_uid, root_gid and pid (0 means 1), read_threads, reclaim_ms, in_memory, and the time of
 * day of its clock. meta_client_stop() ends it. */
int meta_replica_alone(struct meta_client **ret, const struct meta_replica_config *config);
/* Prepare a stop. This replica gives up leadership, so that the others can elect a leader
 * meanwhile. A request that needs the leader gets -VS_EDOWN at once, so that its client asks
 * another replica. */
void meta_replica_resign(struct meta_replica *m);
/* Stop the replica. Waiting requests get an answer. NULL is allowed. */
void meta_replica_stop(struct meta_replica *m);

/* Return the client of this replica, which belongs to it. meta_client_stop() of that client is the
 * same as meta_replica_stop(). */
struct meta_client *meta_replica_client(struct meta_replica *m);

/* A frame of another replica. */
struct meta_replica_frame {
    uint32_t from; /* pid of the sender, as the link names it */
    const void *bytes;
    size_t len; /* The bytes must stay valid until `done`. */
    void (*done)(struct meta_replica_frame *f);
    /* result: 0; -VS_ECORRUPT, -VS_ENEWER, -EAGAIN, -ENOMEM; -ESTALE: the frame is from another
     * cluster or an earlier incarnation */
    int status;
    /* result: frames, or empty for frames of the journal; the receiver closes it */
    struct vs_buf answer;
    struct vs_list link; /* private to the replica, like the next two fields */
    struct vs_job job;
    void *state;
};

/* Take a frame. `done` runs exactly once, maybe within the call. No frame may come before the open
 * has returned or after the stop has begun. */
void meta_replica_receive(struct meta_replica *m, struct meta_replica_frame *f);

struct meta_replica_state {
    uint32_t leader; /* pid of the leader; 0 when unknown */
    bool leading;
    /* whether it votes in `epoch`; false if it has left the epoch before, and waits for this one to
     * open */
    bool voting;
    uint64_t epoch, applied_slot, commit_slot;
};
/* Return the members that this replica knows. Each has the address with which it joined, or "" if
 * it was a member from the beginning. False: this replica does not vote among them now. */
bool meta_replica_members(struct meta_replica *m, struct member_set *ret);

void meta_replica_state(struct meta_replica *m, struct meta_replica_state *ret);

#endif
