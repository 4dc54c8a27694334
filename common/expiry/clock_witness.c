/* clock_witness: see the header. */
#include "common/expiry/clock_witness.h"
#include "common/base/assert.h"

static int64_t min_s(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static int64_t expected_wall_s(const struct clock_reading *r, struct clock_reading now)
{
    if (now.running_s <= r->running_s)
        return r->wall_s;
    return r->wall_s + (now.running_s - r->running_s);
}

static void carry_forward(struct clock_reading *r, struct clock_reading now)
{
    r->wall_s = min_s(expected_wall_s(r, now), now.wall_s);
    r->running_s = now.running_s;
}

static void begin_pending(struct clock_witness *w, struct clock_reading now)
{
    w->pending = now;
    w->pending_wall_s = now.wall_s;
    w->pending_running_s = now.running_s;
}

void clock_witness_init(struct clock_witness *w, int64_t trusted_s, struct clock_reading now)
{
    w->trusted = (struct clock_reading){ min_s(trusted_s, now.wall_s), now.running_s, 0 };
    begin_pending(w, now);
}

void clock_witness_observe(struct clock_witness *w, struct clock_reading now, int64_t retention_s)
{
    bool could_be_noticed, has_lasted;
    int64_t ahead_s;

    VS_ASSERT(now.wall_s >= 0 && now.wall_s <= CLOCK_WITNESS_S_MAX);
    VS_ASSERT(now.running_s >= 0 && now.running_s <= CLOCK_WITNESS_S_MAX);
    if (now.running_s < w->trusted.running_s) /* Another observer has counted further. */
        now.running_s = w->trusted.running_s;
    carry_forward(&w->trusted, now);
    carry_forward(&w->pending, now);
    w->pending_wall_s = min_s(w->pending_wall_s, now.wall_s);

    ahead_s = w->pending.wall_s - w->trusted.wall_s;
    could_be_noticed = now.running_s - w->pending_running_s >= CLOCK_WITNESS_NOTICE_S;
    has_lasted = now.wall_s - w->pending_wall_s >= min_s(ahead_s, retention_s);
    if (could_be_noticed && has_lasted) {
        w->trusted = w->pending;
        begin_pending(w, now);
    }
    VS_ASSERT(w->trusted.wall_s <= now.wall_s);
}

int64_t clock_witness_setback_s(const struct clock_witness *w, struct clock_reading now)
{
    const int64_t expected_s = expected_wall_s(&w->pending, now);

    return expected_s - min_s(expected_s, now.wall_s);
}
