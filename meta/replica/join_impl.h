/* The state of one attempt to become a voting member, for join.c, join_ask.c, join_regs.c and
 * rejoin.c. */
#ifndef VS_META_REPLICA_JOIN_IMPL_H
#define VS_META_REPLICA_JOIN_IMPL_H

#include "meta/acceptor/store.h"
#include "meta/consensus/fence.h"
#include "meta/consensus/journal_fence.h"
#include "meta/consensus/msg_membership.h"
#include "meta/names/store.h"
#include "meta/replica/join.h"

#define JOIN_BATCH_BYTES (4u << 20) /* A batch of this size is committed. */
#define JOIN_POLL_NS     (50 * VS_NS_PER_MS)

struct join {
    const struct meta_join_config *config;
    struct vs_io *io;
    struct kv *acceptor;
    struct acceptor_store *store;
    struct ns_store ns;
    /* whether the directory is from an attempt that ended before the replica could vote */
    bool is_begun;
    struct member_set from, to; /* the configurations of the epoch that ends and of the next one */
    unsigned stay;              /* members of `from` that stay: bit i for from.member[i] */
    unsigned left;              /* members of `stay` that have left the epoch already */
    struct paxos_fence fence;
    struct journal_base base;
    struct journal_slot *slots;
    uint64_t snapshot; /* last slot that the local namespace has applied; 0 when there is none */
    uint64_t rest;     /* number of registers copied after the fence, while writes wait */
    /* set by meta_rejoin(): fence.members are then those members of `to` that vote already */
    bool is_rejoin;
    bool is_late;      /* this is the second of two new members, which does not fence */
    bool is_proposed;  /* a member has applied a configuration for the next epoch */
    bool is_open;      /* for a late member: the epoch is open */
    bool needs_ranges; /* the last page of registers said that their sender has ranges */
    struct vs_buf answer, storage;
};

/* Send `ask` to replica `pid`, and wait for j->answer. In meta/replica/join_ask.c, like the next
 * two. */
int join_ask(struct join *j, uint32_t pid, const struct membership_msg *ask, size_t answer_max);
int join_who(struct join *j, uint32_t pid, struct membership_msg *ret, struct member_set *set);
/* Ask all replicas which epoch is open, and set j->from, j->to and j->stay. */
int join_survey(struct join *j);
/* Make the journal decide on j->to, and wait until all members that stay have applied that. Sets
 * j->left. */
int join_decide(struct join *j);

/* Copy the registers while the epoch is open. In meta/replica/join_regs.c, like the next one. */
int join_copy_background(struct join *j);
/* Merge the registers of all fence.members that are still needed into the local ones. */
int join_take_rest(struct join *j);

/* Functions of meta/replica/join.c from here on. */
int join_path(const struct join *j, const char *name, char path[NS_STORE_PATH_MAX]);
void join_close(struct join *j);
/* Commit the batch if it has at least that many bytes and is not empty. */
void join_commit(struct join *j, size_t bytes_min);
/* Merge the journal records of all fence.members after the local namespace into j->base. If a
 * member has deleted some of them, its newer namespace is copied. */
int join_take_journal(struct join *j);
/* Put j->base into the batch. Its promise is `promised` or the ballot of j->base, whichever is
 * higher. */
int join_put_slots(struct join *j, const struct paxos_ballot *promised);
/* Repeat an attempt until it succeeds, cannot succeed, or is told to stop. */
typedef int join_attempt_fn(const struct meta_join_config *config);
int join_try(const struct meta_join_config *config, join_attempt_fn *attempt);

void join_step(const struct join *j, const char *what);
/* Sleep. -ECANCELED: the attempt was told to stop. */
int join_pause(const struct join *j, int64_t ns);

#endif
