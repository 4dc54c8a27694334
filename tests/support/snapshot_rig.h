/* snapshot_rig: replicas of the journal in one process that can give each other snapshots, for
 * tests: frames go from one to the other by function calls; a test may lose, change or refuse them.
 */
#ifndef VS_TESTS_SNAPSHOT_RIG_H
#define VS_TESTS_SNAPSHOT_RIG_H

#include "meta/names/store.h"
#include "meta/replica/journal_member.h"
#include "meta/replica/snapshots.h"
#include "tests/support/election.h"

#define SNAPSHOT_RIG_NODES 3
#define SNAPSHOT_RIG_RING  64 /* slots: a replica is soon away for too long */
#define SNAPSHOT_RIG_KEPT  4

struct snapshot_node {
    struct journal_link link;
    struct replica_link asks;
    uint32_t pid;
    struct kv *acceptor;
    struct ns_store ns;
    struct acceptor_store *store;
    struct acceptor_writer *writer;
    struct vs_exec *readers;
    struct meta_snapshots dumps;
    struct snapshots *snapshots;
    struct journal_member *member; /* NULL: down */
    _Atomic unsigned installed;    /* snapshots that took the place, or will */
    _Atomic int is_ready;          /* one will, when it is up again */
};

/* What becomes of an ask: 0: it is answered; else its status, without being asked. It may change
 * the answer afterwards. `count`: asks before this one. */
typedef int snapshot_rig_ask_fn(void *arg, unsigned count, uint32_t from, uint32_t to);
typedef void snapshot_rig_answer_fn(void *arg, unsigned count, struct vs_buf *answer);

struct snapshot_rig {
    struct snapshot_node node[SNAPSHOT_RIG_NODES];
    struct election_clock clock[SNAPSHOT_RIG_NODES];
    snapshot_rig_ask_fn *on_ask; /* may be NULL, as the next */
    snapshot_rig_answer_fn *on_answer;
    void *arg;
    _Atomic unsigned asks;
};

/* dir: holds a directory for each replica; NULL: namespaces in memory. All are up. */
void snapshot_rig_start(struct snapshot_rig *r, const char *dir);
void snapshot_rig_stop(struct snapshot_rig *r);
void snapshot_rig_up(struct snapshot_rig *r, unsigned node);
void snapshot_rig_down(struct snapshot_rig *r, unsigned node);

/* One change by whoever leads, asked until it is answered. */
void snapshot_rig_change(struct snapshot_rig *r);
/* Until all that are up have applied what the leader has, and a strict read was served. Returns
 * the applied slot. */
uint64_t snapshot_rig_settle(struct snapshot_rig *r);
/* Between two looks; who has got a snapshot is down and up again. */
void snapshot_rig_pause(void);
int snapshot_rig_leader(struct snapshot_rig *r); /* index; -1: nobody is said to lead */
/* Their namespaces hold the same, pair by pair, but for what they grew from. */
bool snapshot_rig_equal(struct snapshot_rig *r, unsigned a, unsigned b);

#endif
