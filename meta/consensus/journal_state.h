/* journal_state: the state of one replica of the journal, and the functions that its roles call in
 * each other. For the files journal*.c.
 *
 * Invariants, asserted where they are kept: `promised` never decreases, and no record has a higher
 * ballot (I3); messages that depend on a batch are sent only when it is durable (I4); first <=
 * flushed + 1 and flushed <= applied; a record at or above `known` and not above `applied` is the
 * chosen entry.
 *
 * Pure. Threads: the one that steps the journal. */
#ifndef VS_META_CONSENSUS_JOURNAL_STATE_H
#define VS_META_CONSENSUS_JOURNAL_STATE_H

#include "meta/consensus/journal.h"

/* Least time between two notices. In a series of changes, each entry carries the commit slot. */
#define JOURNAL_NOTICE_NS (10 * JOURNAL_MS)

/* The knowledge of a leader or candidate about one member, which may be itself. */
struct journal_peer {
    uint32_t pid;
    bool is_done;     /* for a candidate: whether it has sent all its records */
    uint64_t next;    /* for a candidate: slot with which its answer continues */
    bool is_met;      /* for a leader: whether it has answered, so that `at` is known */
    uint64_t at;      /* last slot up to which it has all, by its last message */
    uint64_t have;    /* highest value of `at` until now */
    uint64_t flushed; /* last slot that is durable in its namespace, by its last message */
    uint64_t sent;    /* slots below this one are in flight to it */
    uint64_t round;   /* number of the last heartbeat that it has confirmed */
    int64_t answered_ns, resend_ns;
};

struct journal_read {
    uint64_t token;
    uint64_t slot;  /* the slot that must be applied first */
    uint64_t round; /* the heartbeat that must be confirmed; it was sent after the read began */
};

struct journal {
    struct journal_config config;
    uint64_t epoch;
    bool is_open;   /* false if the epoch is fenced, or there is no configuration yet */
    bool is_member; /* whether this replica is a member of `epoch` */
    unsigned members;
    struct journal_peer peer[JOURNAL_REPLICAS_MAX];
    int64_t lost_ns; /* of the last event */

    /* fields of the acceptor */
    struct paxos_ballot promised;
    uint64_t first;             /* lowest slot that is kept */
    uint64_t last;              /* highest slot with a record; 0 when there is none */
    size_t bytes;               /* sum of the kept entries in bytes */
    uint64_t issued, persisted; /* numbers of the last batch that was begun, and that is durable */
    int64_t stall_ns;           /* time since which a batch is not durable */
    struct {
        uint32_t to; /* 0 if no promise waits for its batch */
        struct paxos_ballot ballot;
        uint64_t slot, persist;
    } promise;
    struct paxos_ballot ack;         /* last accepted ballot, whose leader gets acknowledgements */
    struct paxos_ballot have_ballot; /* ballot for which `have` was computed, see journal_have() */
    /* `acked` is the last slot that was acknowledged to that leader */
    uint64_t have, acked;

    /* fields of the namespace */
    /* slots that were given to the driver, applied, and made durable */
    uint64_t applying, applied, flushed;
    uint64_t known; /* see the invariants above */
    /* last slot that is durable in the namespaces of a majority */
    uint64_t safe;
    bool is_flushing;
    uint32_t installing; /* pid of the replica that sends a snapshot; 0 when there is none */

    /* fields of followers and candidates */
    enum journal_role role;
    uint64_t round_seen;        /* highest round of any ballot */
    struct paxos_ballot leader; /* highest ballot of a leader in this epoch */
    uint64_t leader_commit;     /* last slot that this leader has reported as chosen */
    int64_t leader_seen_ns;     /* time of its last message */
    int64_t election_ns;        /* time at which this replica stands for election */
    int64_t resend_ns;
    /* Until this time, phase 1 of the promised ballot counts as making progress. */
    int64_t progress_until_ns;

    /* fields of candidates and leaders */
    struct paxos_ballot ballot;
    uint64_t start;      /* first requested slot */
    uint64_t found_last; /* highest slot with a record in `found` */
    unsigned yes;        /* members that would give a promise, as bits */

    /* fields of the leader */
    uint64_t next;     /* the next slot to propose */
    uint64_t own_noop; /* slot of its own no-op, after all slots that phase 1 found */
    uint64_t commit;   /* all slots up to this one are chosen */
    uint64_t told;     /* value of `commit` that was sent to the others last */
    uint64_t round;    /* number of the last heartbeat */
    int64_t heartbeat_ns;
    int64_t notice_ns; /* earliest time for the next message that only reports `commit` */
    unsigned reads, reads_head;
    struct journal_read read[JOURNAL_READS_MAX];

    /* fields that are valid during one step */
    int64_t now_ns;
    uint64_t random;
    bool is_dirty, again;
    struct journal_actions *out;
};

/* ---- the step: functions of journal.c ---- */

/* Note a change of durable state. Returns the number of the batch that will contain it. */
uint64_t journal_dirty(struct journal *j);
/* Send a message to a member. A message to this replica itself is handled within the call. */
void journal_send(struct journal *j, uint32_t to, const struct journal_msg *msg);
void journal_nack(struct journal *j, uint32_t to, const struct journal_msg *request,
                  enum journal_nack reason);
void journal_answer(struct journal *j, uint64_t token, enum journal_answer_kind kind);
/* Return a random time between `min_ns` and `max_ns` from now. */
int64_t journal_soon_ns(struct journal *j, int64_t min_ns, int64_t max_ns);
struct journal_peer *journal_peer(struct journal *j, uint32_t pid);
/* Return the highest value that a majority of v[0 .. members) reaches. */
uint64_t journal_majority(const struct journal *j, uint64_t v[JOURNAL_REPLICAS_MAX]);
bool journal_is_stalled(const struct journal *j);

/* ---- functions of journal_acceptor.c ---- */

enum journal_verdict { JOURNAL_TAKEN, JOURNAL_HELD, JOURNAL_REFUSED, JOURNAL_BELOW, JOURNAL_FULL };

static inline struct journal_slot *journal_at(struct journal *j, uint64_t slot)
{
    return &j->config.slots[slot % j->config.ring];
}

enum journal_verdict journal_accept(struct journal *j, const struct paxos_ballot *b, uint64_t slot,
                                    struct journal_entry *e);
void journal_on_prepare(struct journal *j, uint32_t from, const struct journal_msg *msg);
void journal_on_accept(struct journal *j, uint32_t from, const struct journal_msg *msg);
/* Return the last slot up to which all are durably accepted with `b`, or applied. */
uint64_t journal_have(struct journal *j, const struct paxos_ballot *b);
void journal_acceptor_pump(struct journal *j);
void journal_truncate(struct journal *j);

/* ---- functions of journal_follower.c ---- */

/* Handle the common part of a leader's messages. False: a leader with a higher ballot is known. */
bool journal_follow(struct journal *j, const struct journal_msg *msg);
void journal_on_heartbeat(struct journal *j, uint32_t from, const struct journal_msg *msg);
void journal_follower_pump(struct journal *j);
void journal_install(struct journal *j, uint32_t from);

/* ---- functions of journal_candidate.c ---- */

void journal_on_ask(struct journal *j, uint32_t from, const struct journal_msg *msg);
void journal_on_asked(struct journal *j, uint32_t from, const struct journal_msg *msg);
void journal_on_promise(struct journal *j, uint32_t from, const struct journal_msg *msg);
void journal_candidate_pump(struct journal *j);
/* Become a follower, and stand for election again after `min_ns` to `max_ns`. */
void journal_step_down(struct journal *j, int64_t min_ns, int64_t max_ns);
void journal_found_clear(struct journal *j);

/* ---- functions of journal_leader.c ---- */

void journal_lead(struct journal *j);
void journal_leader_end(struct journal *j); /* Answer the callers that wait. */
void journal_on_accepted(struct journal *j, uint32_t from, const struct journal_msg *msg);
void journal_on_heartbeat_ok(struct journal *j, uint32_t from, const struct journal_msg *msg);
void journal_on_nack(struct journal *j, uint32_t from, const struct journal_msg *msg);
void journal_propose(struct journal *j, const struct journal_event *ev);
void journal_leader_pump(struct journal *j);
/* Begin a heartbeat round for strict reads, with only as many members as a majority needs. If one
 * of them does not answer, the next periodic heartbeat confirms the reads. */
void journal_confirm(struct journal *j);
/* Return the time of the next periodic heartbeat or postponed notice. */
int64_t journal_leader_wake_ns(const struct journal *j);

/* ---- functions of journal_read.c ---- */

void journal_read(struct journal *j, uint64_t token);
void journal_read_pump(struct journal *j);
void journal_read_end(struct journal *j);

#endif
