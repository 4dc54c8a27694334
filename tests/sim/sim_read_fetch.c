/* sim_read_fetch: carries out what sched/plan/fetch_plan.h decides, as sched/fetch/steer.c does: at
 * the start of a fetch, after each answer, and when a timer expires. */
#include "common/base/assert.h"
#include "tests/sim/sim_read.h"
#include <string.h>

static unsigned fetch_index(const struct read_sim *s, const struct read_fetch *f)
{
    return (unsigned)(f - s->fetch);
}

static void fetch_describe(struct read_sim *s, const struct read_fetch *f,
                           struct fetch_plan_input *in)
{
    int64_t now_ns = read_ns(world_now(s->w));

    *in = (struct fetch_plan_input){ .k = READ_K,
                                     .count = READ_N,
                                     .bytes = f->bytes,
                                     .deadline_ns = f->deadline > 0 ? read_ns(f->deadline) : 0,
                                     .extra_bytes = s->allowance };
    for (unsigned i = 0; i < READ_N; i++) {
        struct read_store *store = &s->store[read_store_of(s, f->chunk, i)];

        in->part[i].state = f->state[i];
        in->part[i].retry_ns = f->retry_ns[i];
        in->part[i].is_wanted = (f->wanted >> i & 1) != 0;
        if (f->state[i] == FETCH_READING)
            in->part[i].asked_ns = s->get[f->get[i]].call.began_ns;
        node_stats_look(&store->stats, f->bytes, false, now_ns, &in->part[i].node);
    }
}

static void fetch_spend(struct read_sim *s, int64_t bytes)
{
    s->allowance = fetch_allowance_spend(s->allowance, bytes);
}

/* As probe_locked() of sched/fetch/steer.c. */
static void fetch_probe(struct read_sim *s, const struct read_fetch *f,
                        const struct fetch_plan_input *in, const struct fetch_plan *plan)
{
    for (unsigned i = 0; i < READ_N; i++) {
        const struct node_view *node = &in->part[i].node;
        bool measure = (plan->slow >> i & 1) != 0 && node->bandwidth_is_old;
        bool is_affordable;
        uint32_t bytes = measure ? READ_FRAG_BYTES : READ_BLOCK_BYTES;

        is_affordable = bytes <= s->allowance || node->breaker != NODE_CLOSED;
        if ((plan->ask >> i & 1) != 0 || (!node->probe_due && !measure) || !is_affordable)
            continue;
        fetch_spend(s, bytes);
        if (!read_store_is_silent(s, read_store_of(s, f->chunk, i)))
            s->extra_bytes += bytes;
        read_store_get(s, read_store_of(s, f->chunk, i), -1, i, bytes);
    }
}

static void fetch_stop(struct read_sim *s, struct read_fetch *f, uint32_t parts)
{
    for (unsigned i = 0; i < READ_N; i++) {
        if ((parts >> i & 1) == 0 || f->state[i] != FETCH_READING)
            continue;
        read_store_cancel(s, f->get[i]);
        f->state[i] = FETCH_FAILED;
        f->retry_ns[i] = INT64_MAX;
    }
}

static void fetch_end(struct read_sim *s, struct read_fetch *f, bool is_lost)
{
    struct read_fetch ended = *f;

    f->is_used = ended.is_used = false;
    if (!is_lost)
        s->allowance =
            fetch_allowance_grow(s->allowance, (uint64_t)f->bytes * __builtin_popcount(f->wanted));
    world_say(s->w, "fetch %u %s", fetch_index(s, f), is_lost ? "is lost" : "is complete");
    read_check_fetched(s, &ended, is_lost);
    read_stream_fetched(s, &ended, is_lost);
}

static void fetch_set_timer(struct read_sim *s, struct read_fetch *f, int64_t at_ns)
{
    uint64_t now = world_now(s->w), at;

    if (at_ns == INT64_MAX)
        return;
    at = (uint64_t)(at_ns + 999) / 1000 - WORLD_S;
    if (at >= f->decide_at)
        return;
    f->decide_at = at;
    world_timer(s->w, READ_MOUNT, at > now ? at - now : 0, READ_DECIDE,
                (uint64_t)f->life << 16 | fetch_index(s, f));
}

static void fetch_steer(struct read_sim *s, struct read_fetch *f)
{
    struct fetch_plan_input in;
    struct fetch_plan plan;

    fetch_describe(s, f, &in);
    for (unsigned i = 0; i < READ_N; i++)
        if ((uint64_t)in.part[i].node.usual_ns / 1000 > f->usual_us_max)
            f->usual_us_max = (uint64_t)in.part[i].node.usual_ns / 1000;
    fetch_plan(&in, read_ns(world_now(s->w)), &plan);
    fetch_stop(s, f, plan.cancel);
    if (plan.is_lost && !f->has_begun_again) { /* the placement may be outdated */
        f->has_begun_again = true;
        memset(f->state, 0, sizeof(f->state));
        fetch_steer(s, f);
        return;
    }
    if (plan.is_lost || plan.is_complete) {
        fetch_end(s, f, plan.is_lost);
        return;
    }
    if (f->asked_bytes == 0)
        read_check_first_requests(s, f, plan.ask);
    for (unsigned i = 0; i < READ_N; i++) {
        if ((plan.ask >> i & 1) == 0)
            continue;
        VS_ASSERT(f->state[i] == FETCH_UNREAD || f->state[i] == FETCH_FAILED);
        f->state[i] = FETCH_READING;
        f->get[i] =
            read_store_get(s, read_store_of(s, f->chunk, i), (int)fetch_index(s, f), i, f->bytes);
        world_say(s->w, "fetch %u asks store %u for part %u%s", fetch_index(s, f),
                  read_store_of(s, f->chunk, i), i, plan.is_hedge ? ", a hedge" : "");
    }
    fetch_spend(s, plan.extra_bytes);
    if (f->asked_bytes == 0)
        fetch_probe(s, f, &in, &plan);
    f->asked_bytes += (uint64_t)f->bytes * __builtin_popcount(plan.ask);
    fetch_set_timer(s, f, plan.decide_at_ns);
}

void read_fetch_start(struct read_sim *s, unsigned stream, uint64_t chunk, uint32_t wanted,
                      uint32_t bytes, uint64_t deadline)
{
    struct read_fetch *f = s->fetch;

    while (f->is_used)
        f++;
    VS_ASSERT(f < s->fetch + READ_FETCHES_MAX);
    *f = (struct read_fetch){ .is_used = true,
                              .life = f->life + 1,
                              .stream = stream,
                              .chunk = chunk,
                              .bytes = bytes,
                              .wanted = wanted,
                              .began = world_now(s->w),
                              .deadline = deadline,
                              .decide_at = UINT64_MAX };
    world_say(s->w, "fetch %u of chunk %" PRIu64 " begins", fetch_index(s, f), chunk);
    fetch_steer(s, f);
}

void read_fetch_hurry(struct read_sim *s, struct read_fetch *f)
{
    if (f->deadline <= world_now(s->w))
        return;
    f->deadline = world_now(s->w);
    fetch_steer(s, f);
}

void read_fetch_answered(struct read_sim *s, int fetch, unsigned part, enum node_outcome outcome)
{
    bool is_good = outcome == NODE_OK, is_refused = outcome == NODE_DOWN;
    struct read_fetch *f = &s->fetch[fetch];

    VS_ASSERT(f->is_used && f->state[part] == FETCH_READING);
    f->state[part] = is_good ? FETCH_READ : FETCH_FAILED;
    f->retry_ns[part] = is_refused ? read_ns(world_now(s->w)) + FETCH_RETRY_NS : INT64_MAX;
    f->failed |= is_good || is_refused ? 0 : 1u << part;
    f->refused_bytes += is_refused ? f->bytes : 0;
    fetch_steer(s, f);
}

void read_fetch_timer(struct read_sim *s, uint64_t data)
{
    struct read_fetch *f = &s->fetch[data & 0xffff];

    if (!f->is_used || f->life != (uint32_t)(data >> 16) || f->decide_at > world_now(s->w))
        return;
    f->decide_at = UINT64_MAX;
    fetch_steer(s, f);
}
