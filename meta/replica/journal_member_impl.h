/* journal_member_impl: the struct of a running replica of the journal, with the queues of its
 * thread and the state that only the thread uses. For the files journal_member*.c.
 *
 * Locks: m->lock guards the fields below it and is not held during callbacks. Only one thread at a
 * time uses the core and changes the reference counts of entries: the member's own, or while
 * `is_lent` that of a caller. */
#ifndef VS_META_REPLICA_JOURNAL_MEMBER_IMPL_H
#define VS_META_REPLICA_JOURNAL_MEMBER_IMPL_H

#include "meta/consensus/journal_state.h"
#include "meta/consensus/msg.h"
#include "meta/replica/journal_applier.h"
#include "meta/replica/journal_member.h"
#include <pthread.h>
#include <stdatomic.h>

/* The token of an entry RUN, for which nobody waits. Other tokens are addresses of requests. */
#define MEMBER_TOKEN_RUN 2

struct member_message {
    struct vs_list link;
    uint32_t from;
    struct journal_msg msg;
    struct journal_item item[JOURNAL_ITEMS_MAX];
};

/* Records that are being written to the disk. */
struct member_batch {
    struct acceptor_job job;
    struct journal_member *member;
    uint64_t persist, first;
    struct paxos_ballot promised;
    unsigned count;
    struct journal_item item[]; /* records whose entries have a reference */
};

struct journal_member {
    struct journal_member_config config;
    struct journal journal;
    struct journal_slot *slots, *found;
    struct journal_applier *applier;
    struct journal_actions *out;
    struct vs_buf frame, encoded;
    struct paxos_head head;
    /* entries that are being applied, by slot; each has a reference */
    struct journal_entry *applying[JOURNAL_APPLIES_MAX];
    struct vs_list pending; /* changes for which the journal has no room yet */
    /* whether the namespace has failed or the replica has resigned, so that it does not vote */
    bool has_failed;
    bool is_paused;  /* `wants_pause` as the core knows it */
    uint64_t put_to; /* `applying` has no references for slots up to this one */
    /* whether the thread that uses the core, a caller's, writes the next batch and applies entries
     */
    bool writes_here, applies_here;
    pthread_t thread;
    _Atomic uint32_t leader;
    bool is_candidate;              /* as of the last step */
    struct paxos_ballot run_ballot; /* with which this replica has last proposed an entry RUN */
    _Atomic uint64_t applied_seen, commit_seen, epoch_seen;
    _Atomic int failed_seen;

    pthread_mutex_t lock;
    pthread_cond_t wake;
    /* `lock` guards the fields from here on. */
    /* `written` has the batches that are durable */
    struct vs_list messages, changes, reads, written;
    /* changes beyond JOURNAL_MEMBER_CHANGES_MAX, which the thread must answer */
    struct vs_list refused;
    unsigned message_count, change_count, batches;
    uint64_t applied, flushed;
    bool has_no_snapshot, is_failed, is_resigned, is_stopping, wants_pause;
    int64_t sleep_until_ns; /* time at which the idle thread wakes by itself */
    bool is_idle;           /* whether the thread waits for work */
    bool is_lent;           /* whether a caller's thread uses the core */
    bool is_wanted;         /* whether the thread waits for the core to be given back */
    bool is_configured;     /* whether the thread must use the configuration `next` */
    struct member_set next;
    bool is_next_open;
    pthread_cond_t in_effect;
};

/* Wake the thread after a change of its queues, and release m->lock. */
void member_wake(struct journal_member *m);
/* The same, but if the thread is idle, the caller does its work, which saves a context switch. That
 * work never waits for a disk. It runs callbacks, so the caller must hold no other lock. */
void member_run_here(struct journal_member *m);

/* Carry out the actions in m->out. */
void member_act(struct journal_member *m);
/* Wait for a signal, or until a timer may be due (true). The caller holds m->lock and the core. */
bool member_wait_for_timer(struct journal_member *m);
/* Run one step of the core, and carry out its actions. */
void member_step(struct journal_member *m, struct journal_event *ev);

/* Propose waiting changes and begin strict reads. */
void member_on_changes(struct journal_member *m);
/* Refused changes are answered even if the journal has no room. */
void member_on_refused(struct vs_list *refused);
void member_on_reads(struct journal_member *m, struct vs_list *reads);

/* Functions for a batch of records, which run on the thread of the acceptor's writer. */
void member_batch_written(struct acceptor_job *job, int err);
int member_batch_fill(struct acceptor_job *job, struct acceptor_store *store);
void member_batch_free(struct member_batch *b);

#endif
