/* inject_plan: which faults a storage node makes on purpose, for demos and tests: what happens to
 * request number n at time t.
 *
 * A plan has a rule for each kind of fault. A rule concerns a share of the requests, and ends by
 * itself. Who is concerned depends on the seed, the kind and n alone, so the same requests in the
 * same order meet the same faults again.
 *
 * Pure. Times are monotonic. Threads: none; the caller serialises calls. */
#ifndef VS_NODE_DAEMON_INJECT_PLAN_H
#define VS_NODE_DAEMON_INJECT_PLAN_H

#include <stdint.h>

#define INJECT_DELAY_MS_MAX 600000u
#define INJECT_RATE_MIN     1000u /* lowest speed of the slow line, in bytes per second */
#define INJECT_RATE_MAX     (UINT64_C(1) << 40)
#define INJECT_SECONDS_MAX  86400u
#define INJECT_FADE_SECONDS 30u /* how long the profile "recovery" lasts if no time is given */
#define INJECT_PROFILE_NAMES                                                                       \
    "normal, high-latency, low-bandwidth, loss, failure, degraded, recovery"

enum inject_kind {
    INJECT_REFUSE,  /* the connection is closed without an answer */
    INJECT_HANG,    /* there is no answer until the rule ends */
    INJECT_DELAY,   /* the node waits before it looks at the request */
    INJECT_RATE,    /* payloads pass one after the other, at a limited number of bytes per second */
    INJECT_CORRUPT, /* one byte of the payload that is sent is wrong */
    INJECT_KINDS,
};

struct inject_rule {
    /* share of the requests that meet the fault, in percent; 0 if there is no such fault */
    unsigned percent;
    uint64_t amount;    /* for DELAY milliseconds, for RATE bytes per second */
    uint64_t jitter_ms; /* for DELAY: most milliseconds that are added at random */
    int64_t from_ns;
    int64_t until_ns; /* end of the rule; INT64_MAX means until there is another plan */
    bool fades;       /* The rule has its full strength at from_ns, and none at until_ns. */
};

struct inject_plan {
    const char *profile; /* name of a profile, or "custom"; a static string */
    struct inject_rule rules[INJECT_KINDS];
    uint64_t seed;
    bool health;     /* Pings and health reports meet the faults, too. */
    uint64_t number; /* counts the plans that this node has had */
};

/* The decision about one request. */
struct inject_verdict {
    uint64_t plan; /* number of the plan that decided */
    bool hit[INJECT_KINDS];
    /* The request waits until then; INT64_MAX means until there is another plan. */
    int64_t due_ns;
    uint64_t rate; /* speed of its payload in bytes per second; 0 means as fast as possible */
    /* position of the byte to change in the payload, modulo the number of bytes that are sent */
    uint64_t wrong_pos;
};

/* Set all rules as the profile `name` has them. They last `seconds`; 0 means until there is another
 * plan, or, for "recovery", INJECT_FADE_SECONDS. -EINVAL means that there is no such profile, and
 * the plan is unchanged. */
int inject_plan_profile(struct inject_plan *p, const char *name, unsigned seconds, int64_t now_ns);

/* Say whether the rule still has an effect. */
bool inject_rule_is_on(const struct inject_rule *r, int64_t now_ns);

/* Return the name of the profile in force, or "normal" when no rule has an effect any more. */
const char *inject_plan_name(const struct inject_plan *p, int64_t now_ns);

struct inject_verdict inject_decide(const struct inject_plan *p, uint64_t n, int64_t now_ns);

/* The emulated slow line of the node, shared by all payloads. */
struct inject_line {
    int64_t free_ns; /* time at which everything that was booked has passed */
};

/* Book the line for a payload, after those that came before it. Returns the time at which it has
 * passed. */
int64_t inject_line_book(struct inject_line *l, uint64_t bytes, uint64_t rate, int64_t now_ns);
/* Free the line again from `from_ns` to `until_ns`, because the payload that had booked this time
 * is given up. */
void inject_line_give_back(struct inject_line *l, int64_t from_ns, int64_t until_ns,
                           int64_t now_ns);

#endif
