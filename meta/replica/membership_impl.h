/* The struct of a replica during a change of membership, for membership.c and membership_serve.c.
 *
 * Locks: m->steps, which is held during a whole step, then m->lock. */
#ifndef VS_META_REPLICA_MEMBERSHIP_IMPL_H
#define VS_META_REPLICA_MEMBERSHIP_IMPL_H

#include "common/os/exec.h"
#include "meta/consensus/msg_membership.h"
#include "meta/replica/membership.h"
#include <pthread.h>

struct membership {
    struct membership_config config;
    struct vs_exec *exec;
    struct vs_job serve, poll, record_open, learn;
    pthread_mutex_t steps;

    pthread_mutex_t lock;
    /* `lock` guards the fields from here on. */
    struct acceptor_members now;
    struct vs_list asks; /* struct meta_replica_frame, linked by `link` */
    unsigned ask_count;
    /* whether the job of each kind is submitted */
    bool is_serving, is_polling, is_recording, is_learning;
    bool is_left_out; /* whether it was logged that this replica may not vote */
    bool is_quit;
    uint32_t learn_from;
};

static inline struct paxos_head membership_head(const struct membership *m, uint64_t epoch)
{
    return (struct paxos_head){
        .cluster = m->config.cluster, .epoch = epoch, .pid = m->config.pid, .inc = m->config.inc
    };
}

/* Leave the epoch for that of `set`. Returns 0 when this is durable, or was before. */
int membership_leave(struct membership *m, const struct member_set *set);

/* Answers the waiting frames; in meta/replica/membership_serve.c. */
void membership_serve_job(struct vs_job *job);

#endif
