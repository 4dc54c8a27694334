/* Copies the registers and the ranges of final ids of other members, for join.c and rejoin.c. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "meta/acceptor/reclaimed.h"
#include "meta/replica/join_impl.h"
#include "meta/replica/link_wait.h"

/* Tries for one page. Without them one slow answer would delay the whole copy until after the
 * fence, when writes wait for it. */
#define PAGE_TRIES 4

/* Keep the record with the higher accepted ballot: the stored one or the other member's. */
static int take_register(struct join *j, const struct vs_id *id, const struct paxos_reg *theirs)
{
    struct paxos_ballot was;
    struct paxos_reg reg;
    int r = acceptor_reg_load(j->store, id, &reg, &j->storage);

    if (r < 0)
        return r;
    was = reg.ballot;
    paxos_fence_merge(&reg, theirs);
    if (paxos_ballot_cmp(&was, &reg.ballot) == 0)
        return 0;
    return acceptor_reg_store(j->store, id, &reg);
}

/* Copy one page of registers. *after becomes its last id. 1: there are more pages. */
static int take_page(struct join *j, unsigned i, const struct membership_msg *ask,
                     struct vs_id *after)
{
    uint32_t pid = j->from.member[i].pid;
    struct membership_msg_in in;
    struct paxos_reg reg;
    struct vs_id id;
    int r = join_ask(j, pid, ask, REPLICA_FRAME_BYTES_MAX);

    if (r == 0)
        r = membership_msg_answer(
            &j->answer, pid, j->is_rejoin ? MEMBERSHIP_MSG_GATHERED : MEMBERSHIP_MSG_COPIED, &in);
    if (r == 0 && (in.move.epoch != ask->epoch || in.move.rest != ask->rest))
        r = -VS_ECORRUPT;
    if (r < 0)
        return r;
    paxos_fence_page(&j->fence, i, in.move.mark);
    j->needs_ranges = in.move.ranges;
    while (r == 0 && membership_msg_next(&in, &id, &reg)) {
        r = vs_id_cmp(&id, after) > 0 ? take_register(j, &id, &reg) : -VS_ECORRUPT;
        *after = id;
        j->rest += ask->rest;
    }
    if (r < 0)
        return r;
    join_commit(j, 0);
    return in.move.more;
}

static int take_range(struct join *j, const struct reclaim_range *range)
{
    int r = 1;

    while (r > 0)
        r = acceptor_reclaim(j->store, range);
    return r;
}

/* Copy one page of ranges. *below becomes the id before the last one. 1: there are more pages. */
static int take_ranges_page(struct join *j, unsigned i, const struct membership_msg *ask,
                            struct vs_id *below)
{
    uint32_t pid = j->from.member[i].pid;
    struct membership_msg_in in;
    struct reclaim_range range;
    int r = join_ask(j, pid, ask, REPLICA_FRAME_BYTES_MAX);

    if (r == 0)
        r = membership_msg_answer(&j->answer, pid, MEMBERSHIP_MSG_RANGES_PAGE, &in);
    while (r == 0 && (r = membership_msg_next_range(&in, &range)) > 0) {
        r = vs_id_cmp(&range.first, below) <= 0 ? take_range(j, &range) : -VS_ECORRUPT;
        *below = reclaim_id_prev(&range.first);
    }
    join_commit(j, 0);
    return r < 0 ? r : in.move.more;
}

static bool is_silence(int r)
{
    return r == -ETIMEDOUT || r == -ECONNREFUSED || r == -ECONNRESET;
}

typedef int take_page_fn(struct join *j, unsigned i, const struct membership_msg *ask,
                         struct vs_id *after);

static int take_pages(struct join *j, unsigned i, struct membership_msg *ask, take_page_fn *take)
{
    int r = 1;

    for (unsigned page = 0; r == 1; page++) {
        if (page == META_JOIN_PAGES_MAX)
            return -EMSGSIZE;
        r = take(j, i, ask, &ask->after);
        for (unsigned tries = 1; is_silence(r) && tries < PAGE_TRIES; tries++) {
            r = join_pause(j, JOIN_POLL_NS);
            r = r < 0 ? r : take(j, i, ask, &ask->after);
        }
    }
    return r;
}

/* Copy all registers of member `i` that were changed after the batch `above`. `rest` is true if the
 * member has left the epoch, or votes in the next one already (is_rejoin); otherwise this is the
 * background copy. */
static int take_registers(struct join *j, unsigned i, bool rest, uint64_t above)
{
    struct membership_msg ask = { .kind =
                                      j->is_rejoin ? MEMBERSHIP_MSG_GATHER : MEMBERSHIP_MSG_COPY,
                                  .records = true,
                                  .rest = rest && !j->is_rejoin,
                                  .epoch = j->to.epoch,
                                  .above = above };
    struct membership_msg ranges = { .kind = MEMBERSHIP_MSG_RANGES,
                                     .epoch = j->to.epoch,
                                     .after = reclaim_id_max() };
    int r = take_pages(j, i, &ask, take_page);

    /* The ranges come last, so that they cover every register that was reclaimed meanwhile. */
    if (r == 0 && j->needs_ranges)
        r = take_pages(j, i, &ranges, take_ranges_page);
    if (r == 0)
        paxos_fence_copied(&j->fence, i);
    return r;
}

int join_copy_background(struct join *j)
{
    int r = 0;

    for (unsigned i = 0; i < j->from.count && r == 0; i++) {
        if ((j->left & 1u << i) != 0 || !paxos_fence_wants_copy(&j->fence, i))
            continue;
        r = take_registers(j, i, false, 0);
        /* The member has left the epoch or does not answer, so all its registers are copied after
         * the fence. */
        if (r == -EAGAIN || is_silence(r))
            r = 0;
    }
    return r;
}

int join_take_rest(struct join *j)
{
    uint64_t above;
    int r = 0;

    for (unsigned i = 0; i < j->from.count && r == 0; i++)
        if (paxos_fence_wants_rest(&j->fence, i, &above))
            r = take_registers(j, i, true, above);
    VS_ASSERT(r < 0 || paxos_fence_may_open(&j->fence));
    return r;
}
