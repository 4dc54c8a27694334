/* fence: decides who may vote after a start and after a change of membership.
 *
 * Why the records of F are enough: any two majorities of e share a member, so a member of F has
 * accepted every value that was chosen in e. Since F is fenced, nothing more is chosen in e. A
 * record from outside F proves nothing: its value may never have been chosen, and e may have chosen
 * another one since. */
#include "meta/consensus/fence.h"
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/base/mutant.h"

bool paxos_may_vote(uint64_t recorded, uint64_t found)
{
    return found >= recorded || PX_MUTANT == 3;
}

bool paxos_fence_sizes(unsigned n, unsigned n_next)
{
    return n >= 1 && n_next % 2 == 1 && n_next <= PAXOS_ACCEPTORS_MAX &&
           n_next / 2 + 1 + n / 2 + 1 > n;
}

bool paxos_is_majority(uint32_t mask, unsigned acceptors)
{
    return (unsigned)__builtin_popcount(mask) * 2 > acceptors;
}

/* ---- acceptors of the old epoch ---- */

bool paxos_fence_is_whole(bool votes, uint64_t epoch, uint64_t next)
{
    return votes && epoch + 1 == next;
}

bool paxos_fence_gives(enum paxos_fence_copy what, uint64_t next, uint64_t epoch, bool votes)
{
    if (what == PAXOS_COPY_BACKGROUND)
        return paxos_fence_is_whole(votes, epoch, next);
    return votes == (what == PAXOS_COPY_VOTER) && epoch == next;
}

bool paxos_fence_keeps(uint32_t begin, int own, bool whole)
{
    return whole && own >= 0 && (begin >> own & 1) != 0;
}

/* ---- the new member ---- */

static bool has(uint32_t mask, unsigned i)
{
    return (mask >> i & 1) != 0;
}

void paxos_fence_begin(struct paxos_fence *f, unsigned acceptors, uint32_t stay)
{
    VS_ASSERT(acceptors >= 1 && acceptors <= PAXOS_ACCEPTORS_MAX);
    *f = (struct paxos_fence){ .acceptors = acceptors, .stay = stay };
}

bool paxos_fence_wants_copy(const struct paxos_fence *f, unsigned from)
{
    return has(f->stay & ~f->copied, from) && f->members == 0;
}

/* The mark of the first page counts, because registers that change while later pages are sent are
 * above it. */
void paxos_fence_page(struct paxos_fence *f, unsigned from, uint64_t mark)
{
    VS_ASSERT(from < f->acceptors);
    if (!has(f->touched, from) || PX_MUTANT == 20)
        f->mark[from] = mark;
    f->touched |= 1u << from;
}

void paxos_fence_copied(struct paxos_fence *f, unsigned from)
{
    VS_ASSERT(from < f->acceptors);
    if (f->members == 0)
        f->copied |= 1u << from;
    else
        f->taken |= 1u << from & f->members;
}

bool paxos_fence_wants_fence(const struct paxos_fence *f, unsigned from)
{
    return has(f->stay & ~f->fenced, from) && f->members == 0;
}

void paxos_fence_fenced(struct paxos_fence *f, unsigned from, bool whole)
{
    VS_ASSERT(from < f->acceptors);
    if (whole && f->members == 0)
        f->fenced |= 1u << from;
}

int paxos_fence_close(struct paxos_fence *f, bool patient)
{
    if (f->members != 0)
        return 0;
    if (patient && (f->stay & ~f->fenced) != 0)
        return -EAGAIN;
    if (!paxos_is_majority(f->fenced, f->acceptors) && (f->fenced == 0 || PX_MUTANT != 11))
        return -EAGAIN;
    if ((f->touched & ~f->fenced) != 0)
        return -ESTALE;
    f->members = f->fenced;
    return 0;
}

bool paxos_fence_wants_rest(const struct paxos_fence *f, unsigned from, uint64_t *ret_above)
{
    *ret_above = has(f->copied, from) ? f->mark[from] : 0;
    return has(f->members & ~f->taken, from);
}

bool paxos_fence_may_open(const struct paxos_fence *f)
{
    return f->members != 0 && (f->taken == f->members || (f->taken != 0 && PX_MUTANT == 12));
}

bool paxos_fence_rejoin(struct paxos_fence *f, unsigned acceptors, uint32_t voters)
{
    paxos_fence_begin(f, acceptors, voters);
    f->members = voters;
    return paxos_is_majority(voters, acceptors) || PX_MUTANT == 19;
}

/* ---- merging records ---- */

void paxos_fence_merge(struct paxos_reg *own, const struct paxos_reg *theirs)
{
    struct paxos_ballot promised = own->promised;

    if (paxos_ballot_cmp(&theirs->ballot, &own->ballot) <= 0)
        return;
    *own = *theirs;
    own->promised = paxos_ballot_cmp(&promised, &theirs->ballot) > 0 ? promised : theirs->ballot;
}

void paxos_fence_forget(struct paxos_reg *own)
{
    if (!paxos_is_final(&own->accepted))
        *own = (struct paxos_reg){ .promised = own->promised };
}
