/* disk_plan: measures the average rate of a reader, and sizes its batches. */
#include "sched/plan/disk_plan.h"

static uint64_t lesser(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static bool has_played(const struct disk_plan *d, const struct read_pattern *p, int64_t elapsed_ns)
{
    const uint64_t bytes = p->next - d->from;
    const uint64_t bps = bytes / (uint64_t)(elapsed_ns / VS_NS_PER_S);
    const uint64_t transcode_bps =
        lesser(DISK_PLAN_TRANSCODE_FACTOR * p->film_bps, DISK_PLAN_TRANSCODE_BPS_MAX);

    return read_pattern_kind(p) >= READ_COPY && d->waited_ns < elapsed_ns / 4 &&
           (bps <= READ_PLAY_FACTOR * p->film_bps || bps <= transcode_bps);
}

void disk_plan_observe(struct disk_plan *d, const struct read_pattern *p, int64_t now_ns)
{
    const int64_t elapsed_ns = now_ns - d->since_ns;

    if (d->is_batched || p->film_bps == 0)
        return;
    if (d->since_ns != 0 && d->run == p->first && p->next >= d->from) {
        /* Half of the bytes suffice, because opening titles have a low bit rate. */
        if (elapsed_ns < DISK_PLAN_PLAY_S * VS_NS_PER_S ||
            p->next - d->from < DISK_PLAN_PLAY_S / 2 * p->film_bps)
            return;
        d->is_batched = has_played(d, p, elapsed_ns);
    }
    d->since_ns = now_ns;
    d->run = p->first;
    d->from = p->next;
    d->waited_ns = 0;
}

uint64_t disk_plan_end(struct disk_plan *d, uint64_t position, uint64_t cached_end, uint64_t bps,
                       uint64_t share_bytes)
{
    const uint64_t ahead = bps * PREFETCH_DISK_S;

    if (!d->is_batched)
        return position + lesser(ahead, share_bytes);
    /* The unread rest of a batch is older in the cache than all that was played since. Two batches
     * stay below two shares, so that the next one does not evict it. */
    if (d->batch_end == 0 || cached_end < position + lesser(ahead, share_bytes / 4))
        d->batch_end = position + share_bytes - share_bytes / 8;
    return lesser(d->batch_end, position + share_bytes);
}
