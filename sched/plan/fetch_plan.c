/* fetch_plan: compares the fragments of one range. Every input gives a plan; after each answer and
 * at decide_at_ns the caller asks again, until the range is complete or lost. */
#include "sched/plan/fetch_plan.h"
#include "common/base/mix.h"
#include "common/base/mutant.h"

#include <errno.h>
#include <limits.h>
#include <string.h>

/* Another node takes the place of the one whose turn it is only if it is so much better: equal
 * nodes get equal loads although measured scores differ a little. */
#define BETTER_GAIN 2.0
/* The same if its fragment must be decoded. */
#define DECODE_GAIN (PX_MUTANT == 27 ? 1.0 : 4.0)

const char *const fetch_policy_names[FETCH_POLICIES] = {
    [FETCH_SMART] = "smart",
    [FETCH_NAIVE] = "naive",
    [FETCH_RANDOM] = "random",
    [FETCH_ROUND_ROBIN] = "round-robin",
};

int fetch_policy_parse(const char *name, enum fetch_policy *ret)
{
    for (unsigned n = 0; n < FETCH_POLICIES; n++) {
        if (strcmp(name, fetch_policy_names[n]) != 0)
            continue;
        *ret = (enum fetch_policy)n;
        return 0;
    }
    return -EINVAL;
}

static unsigned size_of(uint32_t set)
{
    return (unsigned)__builtin_popcount(set);
}

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static int64_t sooner(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* The fragments by state, and what is derived from them. */
struct state {
    const struct fetch_plan_input *in;
    int64_t now_ns;
    uint32_t wanted, unread, reading, read;
    uint32_t suspected, down;
    uint32_t hdd, idle;    /* on hard disks; on those that may be in standby */
    int64_t hdd_silent_ns; /* the longest node_disk.silent_ns */
    int64_t common_ns;     /* what k nodes usually need at most */
};

/* Its node could not be reached, and may be back. */
static bool may_retry(const struct fetch_plan_part *p, int64_t now_ns)
{
    return p->state == FETCH_FAILED && now_ns >= p->retry_ns;
}

/* Return what k nodes usually need at most. It is short while others could be asked in the place of
 * a slow node, and long when all are busy: asking more of them would make each wait longer then. */
static int64_t common_ns(const struct fetch_plan_input *in)
{
    int64_t best_ns = INT64_MAX;

    for (unsigned i = 0; i < in->count; i++) {
        unsigned as_fast = 0;

        for (unsigned n = 0; n < in->count; n++)
            as_fast += in->part[n].node.usual_ns <= in->part[i].node.usual_ns;
        if (as_fast >= in->k)
            best_ns = sooner(best_ns, in->part[i].node.usual_ns);
    }
    return best_ns;
}

static struct state state_of(const struct fetch_plan_input *in, int64_t now_ns)
{
    struct state s = { .in = in, .now_ns = now_ns, .common_ns = common_ns(in) };

    for (unsigned i = 0; i < in->count; i++) {
        const struct fetch_plan_part *p = &in->part[i];
        uint32_t bit = 1u << i;

        s.wanted |= p->is_wanted ? bit : 0;
        s.unread |= p->state == FETCH_UNREAD || may_retry(p, now_ns) ? bit : 0;
        s.reading |= p->state == FETCH_READING ? bit : 0;
        s.read |= p->state == FETCH_READ ? bit : 0;
        s.suspected |= p->node.breaker != NODE_CLOSED ? bit : 0;
        s.down |= p->is_down ? bit : 0;
        s.hdd |= p->node.disk.silent_ns > 0 ? bit : 0;
        s.idle |= p->node.disk.is_idle ? bit : 0;
        s.hdd_silent_ns = later(s.hdd_silent_ns, p->node.disk.silent_ns);
    }
    return s;
}

/* Do these fragments give the range? */
static bool is_enough(const struct state *s, uint32_t set)
{
    return (s->wanted != 0 && (s->wanted & ~set) == 0) || size_of(set) >= s->in->k;
}

/* ---- times ---- */

/* Before this time playback does not need the range, nor anything that is done for speed alone. */
static int64_t hurry_at_ns(const struct state *s)
{
    return s->in->deadline_ns == 0 ? INT64_MIN : s->in->deadline_ns - FETCH_RESERVE_NS;
}

/* When others may be asked as well. */
static int64_t hedge_at_ns(const struct state *s, const struct fetch_plan_part *p)
{
    int64_t wait_ns = sooner(later(p->node.usual_ns, FETCH_HEDGE_NS_MIN), FETCH_HEDGE_NS_MAX);

    return later(p->asked_ns + wait_ns, hurry_at_ns(s));
}

/* When others must be asked in the place of a disk that may be spinning up. */
static int64_t spin_up_at_ns(const struct state *s, const struct fetch_plan_part *p)
{
    uint32_t awake = s->read | ((s->unread | s->reading) & ~(s->idle | s->suspected | s->down));
    int64_t last_ns = p->asked_ns + later(FETCH_SPIN_UP_NS, s->hdd_silent_ns);

    if (size_of(awake) < s->in->k)
        return last_ns;
    return sooner(last_ns, later(sooner(p->asked_ns + s->hdd_silent_ns, p->node.silent_at_ns),
                                 hurry_at_ns(s)));
}

/* When others must be asked, whatever it costs. A read that playback needs is late after the same
 * time on every node, however slow the node usually is. Other reads are patient with a node that
 * answers. */
static int64_t overdue_at_ns(const struct state *s, const struct fetch_plan_part *p)
{
    int64_t others_ns = 2 * s->common_ns;
    int64_t must_ns = p->asked_ns + later(others_ns, FETCH_PATIENCE_NS);

    if (s->in->deadline_ns == FETCH_NO_DEADLINE)
        return must_ns;
    if (p->node.breaker != NODE_CLOSED) /* If all are suspected, they may only be busy. */
        return p->asked_ns + (s->in->count - size_of(s->suspected | s->down) >= s->in->k
                                  ? FETCH_HEDGE_NS_MIN
                                  : later(s->common_ns, FETCH_HEDGE_NS_MIN));
    if (s->in->deadline_ns != 0) {
        int64_t wait_ns = later(2 * p->node.usual_ns, FETCH_HEDGE_NS_MAX);

        must_ns = sooner(later(p->asked_ns + wait_ns, hurry_at_ns(s)),
                         later(p->asked_ns + later(others_ns, FETCH_HEDGE_NS_MAX),
                               s->in->deadline_ns - FETCH_HEDGE_NS_MAX));
    }
    return sooner(must_ns, p->node.silent_at_ns);
}

/* The same with regard to hard disks. */
static int64_t must_at_ns(const struct state *s, const struct fetch_plan_part *p)
{
    if (s->hdd == 0 || p->node.breaker != NODE_CLOSED)
        return overdue_at_ns(s, p);
    if (p->node.disk.is_idle)
        return spin_up_at_ns(s, p);
    if (s->in->may_queue && p->node.disk.silent_ns > 0) /* others would be as busy */
        return sooner(p->node.silent_at_ns, later(p->asked_ns, p->node.woke_ns) +
                                                later(FETCH_QUEUE_NS, s->hdd_silent_ns));
    return later(overdue_at_ns(s, p), later(p->asked_ns, p->node.woke_ns) + s->hdd_silent_ns);
}

/* The reads that are late by one of these times. */
static uint32_t late_by(const struct state *s,
                        int64_t (*at_ns)(const struct state *s, const struct fetch_plan_part *p))
{
    uint32_t late = 0;

    if (s->in->policy != FETCH_SMART)
        return 0;
    for (unsigned i = 0; i < s->in->count; i++)
        if ((s->reading >> i & 1) != 0 && s->now_ns >= at_ns(s, &s->in->part[i]))
            late |= 1u << i;
    return late;
}

/* ---- choice ---- */

/* 0: use it; 1: only if there are too few others; 2: only after those. */
static unsigned tier_of(const struct state *s, unsigned i)
{
    return (s->down >> i & 1) != 0 ? 2 : s->suspected >> i & 1;
}

/* Is fragment i better than `best`, which comes before it and is of the same tier? */
static bool is_better(const struct state *s, unsigned i, unsigned best)
{
    bool decodes = (s->wanted >> i & 1) == 0 && (s->wanted >> best & 1) != 0;

    if (!decodes && (s->idle >> i & 1) != (s->idle >> best & 1))
        return (s->idle >> best & 1) != 0;
    return (s->hdd >> i & 1) == 0 &&
           node_view_gain(&s->in->part[i].node, &s->in->part[best].node) >=
               (decodes ? DECODE_GAIN : BETTER_GAIN);
}

/* The best fragment of a set that is not empty. Wanted ones come first, then those in front. */
static unsigned best_of(const struct state *s, uint32_t set)
{
    unsigned best = UINT_MAX;

    for (unsigned turn = 0; turn < 2 * s->in->count; turn++) {
        unsigned i = turn % s->in->count;
        bool is_wanted = (s->wanted >> i & 1) != 0;

        if ((set >> i & 1) == 0 || is_wanted != (turn < s->in->count))
            continue;
        if (best == UINT_MAX || tier_of(s, i) < tier_of(s, best) ||
            (tier_of(s, i) == tier_of(s, best) && is_better(s, i, best)))
            best = i;
    }
    return best;
}

/* The best `count` of a set; 0: it has fewer. */
static uint32_t best_few(const struct state *s, uint32_t set, unsigned count)
{
    uint32_t few = 0;

    if (size_of(set) < count)
        return 0;
    while (count-- > 0)
        few |= 1u << best_of(s, set & ~few);
    return few;
}

/* Bytes of `ask` beyond the wanted ones, or beyond one copy. */
static int64_t extra_bytes(const struct state *s, uint32_t ask)
{
    unsigned before = s->in->count - size_of(s->unread), base = size_of(s->wanted);
    unsigned after = before + size_of(ask);

    base = base > 0 ? base : 1;
    if (before > base)
        base = before;
    return after > base ? (int64_t)(after - base) * s->in->bytes : 0;
}

/* Is it worth reading `others`, which are more, in the place of the wanted fragments `lacking`? */
static bool is_worth_more(const struct state *s, uint32_t lacking, uint32_t others)
{
    double gain = DECODE_GAIN * size_of(others);

    if (others == 0 || (others & s->hdd) != 0 || s->now_ns < hurry_at_ns(s) ||
        extra_bytes(s, others) > s->in->extra_bytes)
        return false;
    for (unsigned i = 0; i < s->in->count; i++) {
        bool beats_all = (lacking >> i & 1) != 0;

        for (unsigned n = 0; n < s->in->count && beats_all; n++)
            beats_all = (others >> n & 1) == 0 ||
                        node_view_gain(&s->in->part[n].node, &s->in->part[i].node) >= gain;
        if (beats_all)
            return true;
    }
    return false;
}

/* Fragments of `pool` that give the range together with those of `have`; 0: there are too few. */
static uint32_t choose_from(const struct state *s, uint32_t pool, uint32_t have)
{
    uint32_t lacking = s->wanted & ~have;
    unsigned need = s->in->k - size_of(have);

    if (s->wanted == 0 || (lacking & ~pool) != 0 || size_of(lacking) >= need)
        return best_few(s, pool, need);
    if (is_worth_more(s, lacking, best_few(s, pool & ~lacking, need)))
        return best_few(s, pool & ~lacking, need);
    return lacking;
}

/* The place of fragment i in the order in which a policy asks for them. */
static uint64_t rank_of(const struct state *s, unsigned i)
{
    switch (s->in->policy) {
    case FETCH_RANDOM:
        return vs_mix64((uint64_t)s->in->turn * VS_EC_N_MAX + i);
    case FETCH_ROUND_ROBIN:
        return (i + s->in->count - s->in->turn % s->in->count) % s->in->count;
    default:
        return i;
    }
}

/* Choose without looking at the nodes. A range inside fewer than k fragments is read from these. */
static uint32_t choose_by_rank(const struct state *s, uint32_t have)
{
    uint32_t lacking = s->wanted & ~have, ask = 0;

    if (lacking != 0 && (lacking & ~s->unread) == 0 &&
        (s->in->policy == FETCH_NAIVE || size_of(s->wanted) < s->in->k))
        return lacking;
    while (size_of(have | ask) < s->in->k && (s->unread & ~ask) != 0) {
        unsigned best = UINT_MAX;

        for (unsigned i = 0; i < s->in->count; i++)
            if ((s->unread & ~ask & 1u << i) != 0 &&
                (best == UINT_MAX || rank_of(s, i) < rank_of(s, best)))
                best = i;
        ask |= 1u << best;
    }
    return ask;
}

static uint32_t choose(const struct state *s, uint32_t have)
{
    uint32_t good = s->unread & ~s->suspected & ~s->down, ask;

    if (s->in->policy != FETCH_SMART)
        return choose_by_rank(s, have);
    ask = choose_from(s, good, have);
    if (ask == 0)
        ask = choose_from(s, s->unread & ~s->down, have);
    if (ask == 0)
        ask = choose_from(s, s->unread, have);
    return ask != 0 ? ask : s->unread; /* the late ones may still come */
}

/* ---- the plan ---- */

static int64_t next_decision_ns(const struct state *s, uint32_t reading)
{
    int64_t next_ns = INT64_MAX;

    if (PX_MUTANT == 31)
        return next_ns;
    for (unsigned i = 0; i < s->in->count; i++) {
        struct fetch_plan_part p = s->in->part[i];
        int64_t at_ns[4];

        if (p.state == FETCH_FAILED && p.retry_ns > s->now_ns)
            next_ns = sooner(next_ns, p.retry_ns);
        if ((reading >> i & 1) == 0)
            continue;
        if (p.state != FETCH_READING)
            p.asked_ns = s->now_ns;
        at_ns[0] = hedge_at_ns(s, &p);
        at_ns[1] = must_at_ns(s, &p);
        at_ns[2] = p.asked_ns + FETCH_GIVE_UP_NS;
        /* Health says whether it is still the disk that keeps the node from answering. */
        at_ns[3] = p.node.disk.is_idle ? s->now_ns + FETCH_HEDGE_NS_MAX : INT64_MAX;
        for (unsigned n = 0; n < 4; n++)
            if (at_ns[n] > s->now_ns)
                next_ns = sooner(next_ns, at_ns[n]);
    }
    return next_ns;
}

/* The idle disks of data fragments that have no request, so that they spin up side by side. */
static uint32_t to_wake(const struct state *s, uint32_t ask)
{
    uint32_t wake = 0;

    if (s->wanted == 0 || s->in->policy != FETCH_SMART)
        return 0;
    for (unsigned i = 0; i < s->in->k; i++)
        wake |= s->in->part[i].node.in_flight == 0 ? 1u << i : 0;
    return wake & s->idle & s->unread & ~(ask | s->suspected | s->down);
}

void fetch_plan(const struct fetch_plan_input *in, int64_t now_ns, struct fetch_plan *ret)
{
    struct state s = state_of(in, now_ns);
    uint32_t hopeless = 0, late, have;

    *ret = (struct fetch_plan){ .decide_at_ns = INT64_MAX };
    for (unsigned i = 0; i < in->count; i++)
        if ((s.reading >> i & 1) != 0 && !in->part[i].is_bucket &&
            now_ns >= in->part[i].asked_ns + FETCH_GIVE_UP_NS)
            hopeless |= 1u << i;
    ret->is_complete = is_enough(&s, s.read);
    ret->is_lost =
        !is_enough(&s, s.read | (s.reading & ~hopeless) | (PX_MUTANT == 29 ? 0 : s.unread));
    ret->cancel = ret->is_complete || ret->is_lost ? s.reading : hopeless;
    s.reading &= ~ret->cancel;
    if (ret->is_complete || ret->is_lost)
        return;

    late = late_by(&s, must_at_ns);
    have = s.read | (s.reading & ~late);
    if (!is_enough(&s, have)) {
        ret->ask = choose(&s, have);
        if (late == 0 && in->deadline_ns != FETCH_NO_DEADLINE)
            ret->slow = s.wanted & s.unread & ~s.suspected & ~s.down & ~ret->ask;
    } else {
        late = late_by(&s, hedge_at_ns);
        have = s.read | (s.reading & ~late);
        if (!is_enough(&s, have))
            ret->ask = choose(&s, have);
        if ((extra_bytes(&s, ret->ask) > in->extra_bytes && PX_MUTANT != 28) ||
            (ret->ask & s.hdd) != 0)
            ret->ask = 0;
    }
    ret->wake = to_wake(&s, ret->ask);
    ret->is_hedge = late != 0 && ret->ask != 0;
    ret->extra_bytes = extra_bytes(&s, ret->ask);
    ret->decide_at_ns = next_decision_ns(&s, s.reading | ret->ask);
}

int64_t fetch_allowance_grow(int64_t allowance, uint64_t delivered)
{
    return sooner(allowance + (int64_t)(delivered / FETCH_EXTRA_DIVISOR), FETCH_EXTRA_BYTES);
}

int64_t fetch_allowance_spend(int64_t allowance, int64_t extra)
{
    return later(allowance - extra, 0);
}
