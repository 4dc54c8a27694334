/* The struct of a running replica, and a request in flight. For the files replica*.c.
 *
 * Locks: m->lock guards the fields below it, and is not held during callbacks. */
#ifndef VS_META_REPLICA_REPLICA_IMPL_H
#define VS_META_REPLICA_REPLICA_IMPL_H

#include "common/os/exec.h"
#include "common/os/worker.h"
#include "meta/names/feed.h"
#include "meta/names/meta_snapshots.h"
#include "meta/replica/dir.h"
#include "meta/replica/disk_space.h"
#include "meta/replica/journal_member.h"
#include "meta/replica/membership.h"
#include "meta/replica/reclaimer.h"
#include "meta/replica/reg_coord.h"
#include "meta/replica/replica.h"
#include "meta/replica/snapshots.h"
#include <pthread.h>

struct meta_replica {
    struct meta_client client;
    struct journal_link journal_link;
    struct meta_dir dir;
    struct disk_space *space;
    struct vs_worker refill;
    struct kv *ns;
    struct replica_link *link;
    struct message_counts *count;
    const struct vs_clock *clock;
    _Atomic unsigned patience_ms; /* Tests change it while the replica runs. */
    bool is_alone;
    void (*must_reopen)(void *arg);
    void *must_reopen_arg;
    struct acceptor_members members_at_open; /* stored membership when the acceptor was opened */
    struct acceptor_writer *writer;
    struct reg_serve *serve;
    struct reg_coord *coord;
    struct snapshots *snapshots;    /* NULL in a single replica, like the next field */
    struct membership *membership;  /* set under `lock` */
    struct journal_member *journal; /* set under `lock` */
    struct vs_exec *readers;
    struct meta_snapshots dumps;
    struct feeds feeds;
    struct reclaimer *reclaimer; /* may be NULL */

    pthread_mutex_t lock;
    pthread_cond_t idle;
    /* `lock` guards the fields from here on. */
    struct member_set members; /* the current members */
    unsigned asks;             /* number of requests that a stop must wait for */
    bool is_stopping;
};

/* A request that the leader of the journal must answer: a change or a strict read. */
struct replica_ask {
    struct meta_replica *m;
    struct meta_req *r; /* the caller's request */
    struct meta_req change;
    struct ns_entry entry;
    struct journal_member_read read;
    struct replica_link_ask pass;
    struct vs_buf frame;
    struct vs_job job;
    int64_t deadline_ns;
    unsigned tries;
    bool is_here; /* whether the caller waits, so that its thread may carry out the change */
};

/* Answer such a request; in meta/replica/replica_ask.c. */
void replica_ask(struct meta_replica *m, struct meta_req *r);
/* Carry out a change of a single replica, if possible on this thread, and wait for its answer.
 * r->done is overwritten. */
void replica_change_here(struct meta_replica *m, struct meta_req *r);
/* End a request that was counted with -ENOMEM, on a reading thread. */
void replica_no_memory(struct meta_replica *m, struct meta_req *r);
/* Answer a request from this replica's own state. This may read the disk on the calling thread. */
int replica_read_locally(struct meta_replica *m, struct meta_req *r);
/* Count a request that begins, and one that has ended: meta_replica_stop() waits for all of
 * them. */
void replica_enter(struct meta_replica *m);
void replica_leave(struct meta_replica *m);

/* Read the stored members, and handle their changes; in meta/replica/replica_members.c. */
int replica_open_members(struct meta_replica *m, const struct meta_replica_config *c);
int replica_open_membership(struct meta_replica *m);
void replica_heard(struct journal_link *l, uint64_t epoch, uint32_t from);
/* Say whether this replica votes in that epoch. */
bool replica_votes_in(struct meta_replica *m, uint64_t epoch);

/* Answer META_SCAN_REGISTERS from a majority, or from this acceptor alone; in
 * meta/replica/replica_list.c. */
void replica_list(struct meta_replica *m, struct meta_req *r);
int replica_list_own(struct meta_replica *m, struct meta_req *r);

/* Answer META_OPEN from this replica's state; in meta/replica/replica_open_file.c. */
int replica_open_file(struct meta_replica *m, struct meta_req *r);

/* Recognize and answer a request for SMALL_FILES_XATTR. */
bool replica_asks_for_small_files(const struct meta_req *r);
int replica_read_small_files(struct meta_replica *m, struct meta_req *r);

#endif
