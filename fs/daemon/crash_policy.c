/* crash_policy: counts crashes. Pure. */
#include "fs/daemon/crash_policy.h"

#define CRASH_WEIGHT    4
#define STUCK_FAILS     (3 * CRASH_WEIGHT)
#define STUCK_GIVES_UP  (6 * CRASH_WEIGHT)
#define FAILED_START_MS 100 /* doubled for each further one */

struct crash_decision crash_policy_decide(struct crash_policy *p, const struct crash *c)
{
    struct crash_decision d = { 0 };
    bool is_stuck = !c->was_ready || c->left_resent;

    p->stuck = is_stuck ? p->stuck + (c->was_killed ? 1 : CRASH_WEIGHT) : 0;
    if (c->was_ready && c->served_ms >= CRASH_QUICK_MS)
        p->quick = 0;
    else if (!is_stuck && !c->was_killed)
        p->quick++;
    d.gives_up = p->stuck >= STUCK_GIVES_UP || p->quick >= CRASH_QUICK_MAX;
    d.fails_resent = c->left_resent && p->stuck >= STUCK_FAILS;
    if (!c->was_ready && !c->was_killed && !d.gives_up)
        d.delay_ms = FAILED_START_MS << (p->stuck / CRASH_WEIGHT);
    return d;
}
