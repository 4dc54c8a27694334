/* journal: one replica of the replicated log as a step function: an event in, actions out.
 *
 * All replicas apply the same entries in the same order (docs/CHUNKPAXOS.md, "The journal";
 * Lamport, "Paxos Made Simple", 2001; read index: Ongaro, Raft dissertation 6.4). A replica is an
 * acceptor and a follower, and sometimes a candidate or the leader. Each role has a file:
 * journal_acceptor.c, journal_candidate.c, journal_leader.c, journal_follower.c, journal_read.c.
 *
 * The driver carries out the actions of one step before the next one: messages in sends[] are sent
 * at once (they never depend on records of this step); puts[] and the head are made durable in one
 * batch, and only then is JOURNAL_EV_PERSISTED reported. Messages that depend on this batch are
 * sent by that step. An error of that batch ends the process. applies[] are applied in order, each
 * one atomic batch with its slot, then JOURNAL_EV_APPLIED.
 *
 * Pure: time and randomness come with the event, memory from the caller. Threads: one at a time. */
#ifndef VS_META_CONSENSUS_JOURNAL_H
#define VS_META_CONSENSUS_JOURNAL_H

#include "meta/consensus/journal_msg.h"

#define JOURNAL_REPLICAS_MAX 7
#define JOURNAL_RING_MAX     65536 /* limit of the slots that a replica keeps */
/* limit of the applied slots that are not durable in the namespace; phase 1 asks for all of them */
#define JOURNAL_FLUSH_MAX    4096
#define JOURNAL_WINDOW_MAX   256 /* limit of the slots that are proposed and not chosen */
#define JOURNAL_READS_MAX    256 /* limit of the strict reads that wait */
#define JOURNAL_APPLIES_MAX  64  /* limit of the entries that are being applied */

#define JOURNAL_MS              INT64_C(1000000)
#define JOURNAL_ELECTION_MIN_NS (300 * JOURNAL_MS)
#define JOURNAL_ELECTION_MAX_NS (600 * JOURNAL_MS)
/* least time to wait for a majority of promises */
#define JOURNAL_PREPARE_MIN_NS  (900 * JOURNAL_MS)
#define JOURNAL_PREPARE_MAX_NS  (1800 * JOURNAL_MS)
#define JOURNAL_HEARTBEAT_NS    (50 * JOURNAL_MS)
/* the same time if there is only one replica */
#define JOURNAL_ALONE_NS        (10000 * JOURNAL_MS)
#define JOURNAL_RESEND_NS       (100 * JOURNAL_MS)
/* time after which a leader without a majority steps down */
#define JOURNAL_LONELY_NS       (400 * JOURNAL_MS)
/* A replica whose sync takes longer does not lead. */
#define JOURNAL_STALL_NS        (600 * JOURNAL_MS)

struct journal_slot {
    struct paxos_ballot ballot; /* none if nothing was accepted in this slot */
    struct journal_entry *entry;
    uint64_t persist; /* number of the batch that makes the slot durable */
    uint64_t token;   /* for a leader: the caller that waits for the entry; 0: nobody */
};

struct journal_config {
    uint32_t pid, inc; /* the replica and its incarnation, which is new at every start */
    uint32_t ring;     /* limit of the slots to keep, 8 .. JOURNAL_RING_MAX */
    /* limit of the proposed slots, 1 .. JOURNAL_WINDOW_MAX and at most ring / 2 */
    uint32_t window;
    uint32_t kept;     /* slots to keep below the durable ones, for replicas that were down */
    size_t ring_bytes; /* limit of the kept entries in bytes; further proposals are refused */
    struct journal_slot *slots, *found; /* memory for `ring` slots each, valid until the close */
};

enum journal_role { JOURNAL_FOLLOWER, JOURNAL_ASKING, JOURNAL_PREPARING, JOURNAL_LEADING };

enum journal_event_kind {
    /* The time of journal_wake_ns() has come. An early timer is harmless. */
    JOURNAL_EV_TIMER,
    JOURNAL_EV_MESSAGE,   /* message `msg` of replica `from` */
    JOURNAL_EV_PERSISTED, /* Batches up to `persist` are durable. */
    JOURNAL_EV_APPLIED,   /* Entries up to `slot` are applied. */
    JOURNAL_EV_FLUSHED,   /* The namespace is durable up to `slot`. */
    JOURNAL_EV_PROPOSE,   /* `proposals` are to be proposed in this order. */
    JOURNAL_EV_READ,      /* a strict read with the number `token` */
    /* The snapshot from `install_from` could not be installed. After a success the replica is
     * started again instead. */
    JOURNAL_EV_NO_SNAPSHOT,
    /* a configuration with `epoch` and `pids`; if `open` is false it is fenced, and nothing is
     * answered until the epoch opens */
    JOURNAL_EV_CONFIG,
};

struct journal_proposal {
    struct journal_entry *entry; /* The journal takes its own reference. */
    uint64_t token;              /* number for the answer, not 0 */
};

struct journal_event {
    enum journal_event_kind kind;
    int64_t now_ns;  /* monotonic time */
    int64_t lost_ns; /* sum of the time in which this process was not scheduled; never decreases */
    uint64_t random; /* 64 random bits, different for each event */
    uint32_t from;   /* pid of the sender according to the transport */
    const struct journal_msg *msg;
    uint64_t persist, slot, token, epoch;
    const struct journal_proposal *proposals;
    unsigned count; /* number of `proposals`, at most JOURNAL_ITEMS_MAX, or of `pids` */
    const uint32_t *pids;
    bool open;
};

struct journal_send {
    uint32_t to; /* pid of the receiver */
    struct journal_msg msg;
};

struct journal_apply {
    uint64_t slot;
    struct journal_entry *entry; /* NULL for a no-op, which only advances the slot */
    uint64_t token; /* the caller of this replica that waits for the result; 0: nobody */
};

enum journal_answer_kind {
    JOURNAL_READ_NOW,   /* The strict read may be answered from the applied state. */
    JOURNAL_NOT_LEADER, /* Nothing was done: ask the leader, which journal_leader() returns. */
    /* Nothing was done, because the window is full or an election runs: try again soon. */
    JOURNAL_BUSY,
    /* The entry was proposed and may or may not be applied: ask again with the same request id. */
    JOURNAL_UNKNOWN,
};

struct journal_answer {
    uint64_t token;
    enum journal_answer_kind kind;
};

#define JOURNAL_SENDS_MAX   (4 * JOURNAL_REPLICAS_MAX + 8)
#define JOURNAL_PUTS_MAX    (2 * JOURNAL_ITEMS_MAX)
#define JOURNAL_ANSWERS_MAX (JOURNAL_WINDOW_MAX + JOURNAL_READS_MAX + JOURNAL_ITEMS_MAX)
#define JOURNAL_OUT_ITEMS   (JOURNAL_ITEMS_MAX * (JOURNAL_REPLICAS_MAX + 1))

/* The actions of one step. Entries and items are valid until the next step. Array elements after
 * the counts are undefined. */
struct journal_actions {
    unsigned sends, puts, applies, answers, items; /* lengths of the arrays below */
    /* if not 0: make `put` and the head durable, then report this number */
    uint64_t persist;
    struct paxos_ballot promised; /* part of the head, valid if `persist` is not 0 */
    uint64_t first;               /* part of the head: slots below this one are to be deleted */
    bool flush;                   /* make the namespace durable, then report JOURNAL_EV_FLUSHED */
    /* if not 0: fetch a snapshot from this pid and start the replica again with it; if that fails,
     * report JOURNAL_EV_NO_SNAPSHOT soon */
    uint32_t install_from;
    /* if not 0: replica `config_from` knows this newer epoch, so fetch its configuration */
    uint64_t config_epoch;
    uint32_t config_from;
    struct journal_send send[JOURNAL_SENDS_MAX];
    struct journal_item put[JOURNAL_PUTS_MAX]; /* records of the acceptor */
    struct journal_apply apply[JOURNAL_APPLIES_MAX];
    struct journal_answer answer[JOURNAL_ANSWERS_MAX];
    struct journal_item item[JOURNAL_OUT_ITEMS];
};

struct journal;
/* The fields are in meta/consensus/journal_state.h, for the files of the journal, the driver
 * (meta/replica/journal_member_impl.h) and tests. */

/* Begin to load a replica from its durable state. Then call journal_restore() for every stored
 * slot, and journal_start(). `promised` and `first` are the head; `first` is 1 in a new acceptor.
 * -EINVAL: a limit is out of range. */
int journal_init(struct journal *j, const struct journal_config *config,
                 const struct paxos_ballot *promised, uint64_t first);
/* Release all entries. A zeroed or closed struct is allowed. */
void journal_close(struct journal *j);
/* -VS_ECORRUPT: the slot is below `first` or beyond the ring, or its ballot is above the
 * promise. */
int journal_restore(struct journal *j, uint64_t slot, const struct paxos_ballot *ballot,
                    struct journal_entry *entry);
/* `flushed` is the last slot that is durable in the namespace, `installed` the slot of the snapshot
 * that the namespace began with (0: none). The configuration must follow as JOURNAL_EV_CONFIG.
 * -VS_EFORGOT: the acceptor has fewer slots than the namespace has applied. */
int journal_start(struct journal *j, int64_t now_ns, uint64_t flushed, uint64_t installed);

/* This cannot fail: a request that cannot be carried out gets an answer in `out`, which need not be
 * cleared before. */
void journal_step(struct journal *j, const struct journal_event *ev, struct journal_actions *out);
/* Return the time of the next JOURNAL_EV_TIMER, which may be in the past. */
int64_t journal_wake_ns(const struct journal *j);
/* Return the time from which this replica misses a leader, or INT64_MAX. From then on the driver
 * must measure lost time, because an election timeout does not count it. */
int64_t journal_leader_overdue_ns(const struct journal *j);

enum journal_role journal_role(const struct journal *j);
/* Return the pid of the last known leader, or 0. */
uint32_t journal_leader(const struct journal *j);
/* Return how many proposals journal_step() takes now. For a leader with a full window or ring it is
 * 0; for another replica JOURNAL_ITEMS_MAX, because it refuses them at once. */
unsigned journal_room(const struct journal *j);
/* Return the highest slot that is known to be chosen, with all slots below. */
uint64_t journal_commit(const struct journal *j);

#endif
