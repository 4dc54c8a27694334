/* election: see the header. */
#include "tests/support/election.h"

#include "meta/replica/journal_member_impl.h"

#include <unistd.h>

static int64_t election_now(const struct vs_clock *c)
{
    return vs_now_ns(&vs_clock_system) + ((const struct election_clock *)c)->ahead_ns;
}

void election_clock_init(struct election_clock *c)
{
    *c = (struct election_clock){ .clock = { election_now, vs_clock_system.real_ns } };
}

void election_hasten(struct election_clock *clocks, unsigned count, unsigned candidate)
{
    struct election_clock *first = NULL;

    for (unsigned i = 0; i < count; i++) {
        struct election_clock *c = &clocks[(candidate + i) % count];

        if (c->member == NULL)
            continue;
        if (journal_member_leader(c->member) == c->member->head.pid)
            return;
        while (c->member->epoch_seen == 0) /* Its thread has not started the timer yet. */
            usleep(100);
        first = first != NULL ? first : c;
    }
    if (first == NULL)
        return;
    for (unsigned i = 0; i < count; i++) /* The voters have not heard of a leader for long. */
        clocks[i].ahead_ns += JOURNAL_ELECTION_MIN_NS;
    first->ahead_ns += JOURNAL_ELECTION_MAX_NS - JOURNAL_ELECTION_MIN_NS;
    pthread_mutex_lock(&first->member->lock);
    member_wake(first->member);
}
