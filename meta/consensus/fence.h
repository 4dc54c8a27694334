/* fence: decides who may vote after a start, and after a change of membership from epoch e to e+1
 * with at least one new member (docs/CHUNKPAXOS.md, "Membership").
 *
 * The new member copies the registers of each acceptor that stays in the background, and notes for
 * each acceptor the last batch that it has completely (the mark). Then it fences epoch e: a
 * majority F of the acceptors of e stores e+1 durably and answers nothing in e any more. From each
 * member of F the new member copies the registers that were changed after its mark. For each
 * register, e+1 begins with the record that was accepted with the highest ballot. Then e+1 opens.
 * Members of e+1 outside F, and further new members, must replace their accepted records by those
 * of a majority that votes in e+1 before they vote.
 *
 * Pure. Acceptors of e are numbered as in its configuration; in masks bit i stands for acceptor
 * i. */
#ifndef VS_META_CONSENSUS_FENCE_H
#define VS_META_CONSENSUS_FENCE_H

#include "meta/consensus/acceptor.h"

/* Say whether a starting replica may vote, which requires that it has lost no batches. `recorded`
 * is the number of synced batches in its synced_count file, `found` the number in its acceptor. */
bool paxos_may_vote(uint64_t recorded, uint64_t found);

/* Say whether a configuration of `n_next` acceptors may follow one of `n`. Members of F keep their
 * own records. So every majority of e+1 that consists only of them must meet every majority of e,
 * which is not true if the number of acceptors shrinks. */
bool paxos_fence_sizes(unsigned n, unsigned n_next);

bool paxos_is_majority(uint32_t mask, unsigned acceptors);

/* ---- acceptors of the old epoch ---- */

/* An acceptor leaves `epoch` for `next`. Say whether it has all records, which requires that it
 * voted in the epoch right before `next`. */
bool paxos_fence_is_whole(bool votes, uint64_t epoch, uint64_t next);

enum paxos_fence_copy {
    PAXOS_COPY_BACKGROUND, /* for the new member, while epoch e is still open */
    PAXOS_COPY_REST,       /* for the new member, from an acceptor that has left e */
    PAXOS_COPY_VOTER,      /* for a late member, from an acceptor that votes in e+1 */
};

/* Say whether an acceptor may send its records to a member that enters epoch `next`. `epoch` and
 * `votes` describe the acceptor. */
bool paxos_fence_gives(enum paxos_fence_copy what, uint64_t next, uint64_t epoch, bool votes);

/* Say whether an acceptor that has left its epoch may vote in the next one with the records that it
 * has. `begin` are the members that may, as bits; `own` is its number in the next epoch, negative
 * if it is no member. */
bool paxos_fence_keeps(uint32_t begin, int own, bool whole);

/* ---- the new member ---- */

/* The progress of the new member. After a crash it begins again. */
struct paxos_fence {
    unsigned acceptors; /* number of acceptors in e */
    uint32_t stay;      /* acceptors that are also members of e+1; only these are asked */
    uint32_t touched;   /* acceptors from which any record was copied */
    uint32_t copied;    /* acceptors from which all records up to mark[] were copied */
    uint64_t mark[PAXOS_ACCEPTORS_MAX];
    uint32_t fenced;  /* acceptors that have left e for ever and have all its records */
    uint32_t members; /* the majority F; 0 while it is not decided */
    uint32_t taken;   /* members of F from which all records were copied */
};

void paxos_fence_begin(struct paxos_fence *f, unsigned acceptors, uint32_t stay);

/* Say whether the background copy needs records of this acceptor. */
bool paxos_fence_wants_copy(const struct paxos_fence *f, unsigned from);
/* A page of its records was copied. `mark` is the number of batches that were durable there before
 * the page was made. */
void paxos_fence_page(struct paxos_fence *f, unsigned from, uint64_t mark);
/* This was the last page of the acceptor: of the background copy, or of the remaining records. */
void paxos_fence_copied(struct paxos_fence *f, unsigned from);

bool paxos_fence_wants_fence(const struct paxos_fence *f, unsigned from);
/* Acceptor `from` has stored e+1 durably. `whole` is the result of its paxos_fence_is_whole(). */
void paxos_fence_fenced(struct paxos_fence *f, unsigned from, bool whole);
/* Decide F. With `patient` all acceptors that stay must be fenced, so that none is left outside F;
 * otherwise a majority is enough. -EAGAIN: too few are fenced; -ESTALE: begin again, because
 * records of an acceptor outside F were copied, and these prove nothing. */
int paxos_fence_close(struct paxos_fence *f, bool patient);

/* Say whether records of this acceptor are still needed. *ret_above: only registers that were
 * changed after that batch. */
bool paxos_fence_wants_rest(const struct paxos_fence *f, unsigned from, uint64_t *ret_above);
/* Say whether all records of F were copied. Then e+1 opens as soon as the result of
 * paxos_fence_merge() is durable. */
bool paxos_fence_may_open(const struct paxos_fence *f);

/* ---- a late member: e+1 is open, and it may not keep its records ---- */

/* Call this instead of paxos_fence_begin() and the fence. F is the set of members that vote in e+1
 * already, as bits. All their records must be copied; then this member may vote. False: F is no
 * majority, and nothing may be copied from it. */
bool paxos_fence_rejoin(struct paxos_fence *f, unsigned acceptors, uint32_t voters);

/* ---- merging records ---- */

/* Merge the record of another acceptor into `own`, which belongs to an acceptor that does not vote
 * yet. The value of the higher ballot is kept, and that ballot is promised unless a higher one is
 * already. The memory of values keeps its owner. */
void paxos_fence_merge(struct paxos_reg *own, const struct paxos_reg *theirs);

/* Prepare the record of a late member for a merge: remove the value that it has accepted, and keep
 * its promise. A final register stays. */
void paxos_fence_forget(struct paxos_reg *own);

#endif
