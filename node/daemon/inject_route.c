/* GET and PUT /faults: which faults the node makes on purpose, as JSON.
 *
 * Happy path: a PUT replaces the whole plan; it is answered, as a GET is, with the plan in force.
 * Failure modes: a node without --allow-faults refuses both; a PUT that is wrong anywhere changes
 * nothing. */
#include "node/daemon/node.h"

#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "common/base/log.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The numbers that a rule may have. */
enum number { PERCENT, SECONDS, MS, JITTER_MS, BYTES_PER_S, NUMBERS };
static const struct {
    const char *name;
    uint64_t min, max;
} numbers[NUMBERS] = {
    [PERCENT] = { "percent", 0, 100 },
    [SECONDS] = { "seconds", 1, INJECT_SECONDS_MAX },
    [MS] = { "ms", 1, INJECT_DELAY_MS_MAX },
    [JITTER_MS] = { "jitter_ms", 0, INJECT_DELAY_MS_MAX },
    [BYTES_PER_S] = { "bytes_per_s", INJECT_RATE_MIN, INJECT_RATE_MAX },
};

/* The kinds of rules, and which numbers each may have. NUMBERS means that the kind has no
 * amount. */
static const struct {
    const char *name;
    enum number amount; /* the number that a rule of this kind must have */
    const char *known[4];
    unsigned known_count;
} kinds[INJECT_KINDS] = {
    [INJECT_REFUSE] = { "refuse", NUMBERS, { "percent", "seconds" }, 2 },
    [INJECT_HANG] = { "hang", NUMBERS, { "percent", "seconds" }, 2 },
    [INJECT_DELAY] = { "delay", MS, { "percent", "seconds", "ms", "jitter_ms" }, 4 },
    [INJECT_RATE] = { "rate", BYTES_PER_S, { "percent", "seconds", "bytes_per_s" }, 3 },
    [INJECT_CORRUPT] = { "corrupt", NUMBERS, { "percent", "seconds" }, 2 },
};

/* ---- reading a plan from JSON ---- */

/* Read a number of `j`, which error messages call `of`. If it is missing, *ret keeps its value. */
static int number_take(const struct vs_json *j, const char *of, enum number n, uint64_t *ret,
                       char why[VS_WHY_BYTES])
{
    uint64_t v = 0;
    int r = vs_json_get_u64(j, numbers[n].name, &v);

    if (r == -ENOENT)
        return 0;
    if (r < 0 || v < numbers[n].min || v > numbers[n].max)
        return vs_explain(-EINVAL, why,
                          "\"%s\" of %s must be a number from %" PRIu64 " to %" PRIu64,
                          numbers[n].name, of, numbers[n].min, numbers[n].max);
    *ret = v;
    return 0;
}

static int rule_take(const struct vs_json *j, enum inject_kind k, uint64_t seconds, int64_t now_ns,
                     struct inject_rule *ret, char why[VS_WHY_BYTES])
{
    uint64_t v[NUMBERS + 1] = { [PERCENT] = 100, [SECONDS] = seconds };
    const char *name = kinds[k].name, *unknown;

    if (!vs_json_is_object(j))
        return vs_explain(-EINVAL, why, "\"%s\" must be an object, such as {\"percent\":10}", name);
    unknown = vs_json_unknown_key(j, kinds[k].known, kinds[k].known_count);
    if (unknown != NULL)
        return vs_explain(-EINVAL, why, "\"%s\" has no \"%.40s\"", name, unknown);
    for (unsigned n = 0; n < NUMBERS; n++)
        if (number_take(j, name, n, &v[n], why) < 0)
            return -EINVAL;
    if (kinds[k].amount != NUMBERS && v[kinds[k].amount] == 0)
        return vs_explain(-EINVAL, why, "\"%s\" needs \"%s\"", name, numbers[kinds[k].amount].name);
    *ret = (struct inject_rule){
        .percent = (unsigned)v[PERCENT],
        .amount = v[kinds[k].amount],
        .jitter_ms = v[JITTER_MS],
        .from_ns = now_ns,
        .until_ns = v[SECONDS] > 0 ? now_ns + (int64_t)v[SECONDS] * VS_NS_PER_S : INT64_MAX,
    };
    return 0;
}

/* Make the plan that `j` describes: a profile, in which single rules are replaced. */
static int plan_take(const struct vs_json *j, int64_t now_ns, struct inject_plan *ret,
                     char why[VS_WHY_BYTES])
{
    static const char *const known[] = { "profile", "seconds", "seed", "health", "refuse",
                                         "hang",    "delay",   "rate", "corrupt" };
    const char *unknown = vs_json_unknown_key(j, known, sizeof(known) / sizeof(known[0]));
    const char *profile = vs_json_get_text(j, "profile");
    uint64_t seconds = 0;

    *ret = (struct inject_plan){ .seed = 1 };
    if (unknown != NULL)
        return vs_explain(-EINVAL, why, "unknown member \"%.40s\"", unknown);
    if (number_take(j, "the faults", SECONDS, &seconds, why) < 0)
        return -EINVAL;
    if ((profile == NULL && vs_json_get(j, "profile") != NULL) ||
        inject_plan_profile(ret, profile != NULL ? profile : "normal", (unsigned)seconds, now_ns) <
            0)
        return vs_explain(-EINVAL, why, "\"profile\" must be one of " INJECT_PROFILE_NAMES);
    if (vs_json_get_u64(j, "seed", &ret->seed) == -EINVAL)
        return vs_explain(-EINVAL, why, "\"seed\" must be a number from 0");
    if (vs_json_get_bool(j, "health", &ret->health) == -EINVAL)
        return vs_explain(-EINVAL, why, "\"health\" must be true or false");
    for (unsigned k = 0; k < INJECT_KINDS; k++) {
        const struct vs_json *rule = vs_json_get(j, kinds[k].name);

        if (rule == NULL)
            continue;
        if (rule_take(rule, k, seconds, now_ns, &ret->rules[k], why) < 0)
            return -EINVAL;
        ret->profile = "custom";
    }
    return 0;
}

/* ---- writing a plan as JSON ---- */

static struct vs_json *rule_json(enum inject_kind k, const struct inject_rule *r, uint64_t hits,
                                 int64_t now_ns)
{
    struct vs_json *j = vs_json_object();

    vs_json_set_u64(j, "percent", r->percent);
    if (kinds[k].amount != NUMBERS)
        vs_json_set_u64(j, numbers[kinds[k].amount].name, r->amount);
    if (k == INJECT_DELAY)
        vs_json_set_u64(j, "jitter_ms", r->jitter_ms);
    if (r->until_ns != INT64_MAX)
        vs_json_set_u64(j, "seconds",
                        (uint64_t)((r->until_ns - now_ns + VS_NS_PER_S - 1) / VS_NS_PER_S));
    vs_json_set_u64(j, "hits", hits);
    return j;
}

static void reply_state(struct http_req *q, struct inject *in)
{
    int64_t now_ns = vs_now_ns(&vs_clock_system);
    struct vs_json *j = vs_json_object();
    struct inject_state s;

    inject_state(in, &s);
    vs_json_set_text(j, "profile", inject_plan_name(&s.plan, now_ns));
    vs_json_set_u64(j, "seed", s.plan.seed);
    vs_json_set_bool(j, "health", s.plan.health);
    for (unsigned k = 0; k < INJECT_KINDS; k++)
        if (inject_rule_is_on(&s.plan.rules[k], now_ns))
            vs_json_set(j, kinds[k].name, rule_json(k, &s.plan.rules[k], s.hits[k], now_ns));
    vs_json_set_u64(j, "requests", s.requests);
    vs_json_set_u64(j, "waiting", s.waiting);
    http_reply_json(q, 200, j);
}

void node_faults_run(struct http_req *q)
{
    struct node *node = http_req_arg(q);
    struct vs_json *j = NULL;
    struct inject_plan plan;
    char why[VS_WHY_BYTES];
    const void *text;
    size_t len;
    int r;

    if (node->inject == NULL) {
        http_reply_error(q, 403, "faults",
                         "Fault injection is disabled on node %s; for demos and tests, start it "
                         "with --allow-faults.",
                         node->name);
        return;
    }
    if (http_req_method(q) == HTTP_PUT) {
        text = http_req_body(q, &len);
        r = vs_json_parse_why(text, len, &j, why);
        if (r == 0)
            r = vs_json_is_object(j) ? plan_take(j, vs_now_ns(&vs_clock_system), &plan, why)
                                     : vs_explain(-EINVAL, why, "not a JSON object");
        vs_json_free(j);
        if (r < 0) {
            http_reply_error(q, 400, "invalid",
                             "Invalid fault specification: %s. Nothing was changed.", why);
            return;
        }
        inject_set_plan(node->inject, &plan);
        vs_info("node %s: PUT /faults -> %s", node->name, plan.profile);
    }
    reply_state(q, node->inject);
}
