/* inject_plan: decides about faults that are made on purpose. Pure. */
#include "node/daemon/inject_plan.h"

#include "common/base/clock.h"
#include "common/base/mix.h"

#include <errno.h>
#include <stddef.h>
#include <string.h>

#define STRENGTH_FULL UINT64_C(1000) /* strength of a rule that has not begun to fade */

#define DEGRADED_RULES                                                                             \
    {                                                                                              \
        [INJECT_DELAY] = { .percent = 100, .amount = 100, .jitter_ms = 100 },                      \
        [INJECT_RATE] = { .percent = 100, .amount = 2000000 }, [INJECT_REFUSE] = { .percent = 5 }, \
    }

/* docs/API.md has this table, too: change both. */
static const struct {
    const char *name;
    struct inject_rule rules[INJECT_KINDS];
    bool fades;
} profiles[] = {
    { .name = "normal" },
    { .name = "high-latency",
      .rules = { [INJECT_DELAY] = { .percent = 100, .amount = 200, .jitter_ms = 100 } } },
    { .name = "low-bandwidth", .rules = { [INJECT_RATE] = { .percent = 100, .amount = 1000000 } } },
    /* TCP hides a lost packet: its connection waits, and seldom breaks. */
    { .name = "loss",
      .rules = { [INJECT_DELAY] = { .percent = 20, .amount = 200, .jitter_ms = 400 },
                 [INJECT_REFUSE] = { .percent = 2 } } },
    { .name = "failure", .rules = { [INJECT_REFUSE] = { .percent = 100 } } },
    { .name = "degraded", .rules = DEGRADED_RULES },
    { .name = "recovery", .rules = DEGRADED_RULES, .fades = true },
};

int inject_plan_profile(struct inject_plan *p, const char *name, unsigned seconds, int64_t now_ns)
{
    size_t i = 0, count = sizeof(profiles) / sizeof(profiles[0]);

    while (i < count && strcmp(profiles[i].name, name) != 0)
        i++;
    if (i == count)
        return -EINVAL;
    if (seconds == 0 && profiles[i].fades)
        seconds = INJECT_FADE_SECONDS;
    p->profile = profiles[i].name;
    for (unsigned k = 0; k < INJECT_KINDS; k++) {
        p->rules[k] = profiles[i].rules[k];
        p->rules[k].fades = profiles[i].fades;
        p->rules[k].from_ns = now_ns;
        p->rules[k].until_ns = seconds > 0 ? now_ns + seconds * VS_NS_PER_S : INT64_MAX;
    }
    return 0;
}

bool inject_rule_is_on(const struct inject_rule *r, int64_t now_ns)
{
    return r->percent > 0 && now_ns < r->until_ns;
}

const char *inject_plan_name(const struct inject_plan *p, int64_t now_ns)
{
    for (unsigned k = 0; k < INJECT_KINDS; k++)
        if (inject_rule_is_on(&p->rules[k], now_ns))
            return p->profile;
    return profiles[0].name;
}

/* Return how strong a rule is at a time, 0 .. STRENGTH_FULL. */
static uint64_t strength(const struct inject_rule *r, int64_t now_ns)
{
    if (!inject_rule_is_on(r, now_ns))
        return 0;
    if (!r->fades || now_ns <= r->from_ns)
        return STRENGTH_FULL;
    return (uint64_t)(r->until_ns - now_ns) * STRENGTH_FULL / (uint64_t)(r->until_ns - r->from_ns);
}

struct inject_verdict inject_decide(const struct inject_plan *p, uint64_t n, int64_t now_ns)
{
    struct inject_verdict v = { .plan = p->number, .due_ns = now_ns };

    for (unsigned k = 0; k < INJECT_KINDS; k++) {
        const struct inject_rule *r = &p->rules[k];
        uint64_t chance = vs_mix64(vs_mix64(p->seed * INJECT_KINDS + k + 1) + n);
        uint64_t full = strength(r, now_ns);
        bool has_amount = k == INJECT_DELAY || k == INJECT_RATE;
        /* A fading rule with an amount lowers the amount; one without lowers the share of requests
         * that it concerns. */
        uint64_t share = r->percent * (has_amount ? STRENGTH_FULL : full);
        uint64_t jitter_ns = r->jitter_ms * VS_NS_PER_MS;

        if (full == 0 || chance % (100 * STRENGTH_FULL) >= share)
            continue;
        v.hit[k] = true;
        if (k == INJECT_DELAY)
            v.due_ns += (int64_t)((r->amount * VS_NS_PER_MS + vs_mix64(chance) % (jitter_ns + 1)) *
                                  full / STRENGTH_FULL);
        else if (k == INJECT_RATE)
            v.rate = r->amount * STRENGTH_FULL / full;
        else if (k == INJECT_CORRUPT)
            v.wrong_pos = vs_mix64(chance);
    }
    if (v.hit[INJECT_HANG])
        v.due_ns = p->rules[INJECT_HANG].until_ns;
    return v;
}

int64_t inject_line_book(struct inject_line *l, uint64_t bytes, uint64_t rate, int64_t now_ns)
{
    if (l->free_ns < now_ns)
        l->free_ns = now_ns;
    l->free_ns += (int64_t)((bytes * VS_NS_PER_S + rate - 1) / rate);
    return l->free_ns;
}

void inject_line_give_back(struct inject_line *l, int64_t from_ns, int64_t until_ns, int64_t now_ns)
{
    int64_t begin_ns = from_ns > now_ns ? from_ns : now_ns;

    if (begin_ns < until_ns)
        l->free_ns -= until_ns - begin_ns;
}
