/* election: skips the election timeout of in-process replicas. Each replica has its own clock,
 * which runs like the system's and can jump forward. To a replica a jump is like a pause of its
 * process, so it is safe at any moment. */
#ifndef VS_TESTS_ELECTION_H
#define VS_TESTS_ELECTION_H

#include "meta/replica/journal_member.h"

struct election_clock {
    struct vs_clock clock; /* first */
    _Atomic int64_t ahead_ns;
    struct journal_member *member; /* the replica that uses this clock; NULL while it is down */
};

void election_clock_init(struct election_clock *c);
/* Unless one of the running replicas leads, make clocks[candidate] stand for election now, or the
 * next one that runs. Another replica can still win. */
void election_hasten(struct election_clock *clocks, unsigned count, unsigned candidate);

#endif
