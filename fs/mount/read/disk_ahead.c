/* disk_ahead: the next minutes of the films that play, fetched to the disk cache.
 *
 * Happy path: when all that memory should have is there, and nothing is on its way, one chunk is
 * fetched, for the film of which the disk has the fewest seconds; then the next one. So a line that
 * fails for some minutes stops no player. It begins where the player began: what was fetched in
 * parts then is fetched whole. A video on hard disks is fetched in large batches
 * (sched/plan/disk_plan.h), several chunks at a time, as fast as the cache can write them.
 * Failure: each chunk is tried once; the next read of a player goes
 * on. */
#include "common/base/cleanup.h"
#include "common/os/memory_size.h"
#include "fs/mount/read/held.h"
#include "fs/mount/read/read_stream.h"
#include "meta/names/read_section.h"
#include "sched/fetch/plain.h"
#include <sys/param.h>

#define DISK_AHEAD_SHARE    2 /* no more than half of the cache, for all players together */
#define DISK_AHEAD_DELAY_NS (10 * VS_NS_PER_MS) /* while the cache's write queue is full */

static struct disk_cache *disk_of(const struct read_ahead *a)
{
    return chunk_reader_env(a->reader)->disk;
}

static bool is_playback(const struct read_stream *s)
{
    return s->planned == READ_PLAYBACK || (s->planned == READ_COPY && s->disk_plan.is_batched);
}

void disk_ahead_expect(struct read_ahead *a, const struct read_stream *s, const struct vs_id *chunk)
{
    if (disk_of(a) != NULL)
        disk_cache_expect(disk_of(a), chunk,
                          is_playback(s)             ? DISK_WORTH_PLAYED
                          : s->pattern.pace_bps == 0 ? DISK_WORTH_PERHAPS
                                                     : DISK_WORTH_COPIED);
}

static bool stream_plays(const struct read_stream *s)
{
    return s->closed_ns == 0 && is_playback(s) && !content_is_replaced(s->content);
}

/* Bytes that each player may have ahead on the disk. */
static uint64_t bytes_for_each(struct read_ahead *a)
{
    struct disk_cache_stats stats;
    const struct read_stream *s;
    unsigned players = 0;

    vs_list_each (s, &a->streams, link)
        players += stream_plays(s);
    disk_cache_get_stats(disk_of(a), &stats);
    return players > 0 ? stats.bytes_max / DISK_AHEAD_SHARE / players : 0;
}

static bool needs_fetch(const struct read_ahead *a, const struct vs_id *chunk)
{
    for (unsigned i = 0; i < AHEAD_FILLS_MAX; i++)
        if (a->fills[i].owner != NULL && vs_id_cmp(&a->fills[i].fetch.chunk.id, chunk) == 0)
            return false;
    return !vs_id_is_zero(chunk) && disk_cache_wants(disk_of(a), chunk);
}

/* Whoever opens the film again reads its index, which may be at its end. */
static bool stream_lacks_index(struct read_ahead *a, const struct read_stream *s,
                               struct mf_chunk *ret)
{
    const struct content_times *times = atomic_load(&s->content->times);
    uint64_t index;

    return !s->disk_has_index && times != NULL && times->pack != NULL &&
           content_peek(s->content, times->pack->index_at, ret, &index) == 1 &&
           needs_fetch(a, &ret->id);
}

/* The first chunk that the disk should have and has not. */
static bool stream_lacks(struct read_ahead *a, struct read_stream *s, uint64_t share_bytes,
                         struct mf_chunk *ret)
{
    uint64_t index, end;
    int r;

    if (s->disk_run != s->pattern.first)
        s->disk_run = s->disk_next = s->pattern.first;
    if (s->planned != READ_PLAYBACK) /* What a transcoder has passed is not worth a second read. */
        s->disk_next = MAX(s->disk_next, s->pattern.next);
    end =
        disk_plan_end(&s->disk_plan, s->pattern.next, s->disk_next, stream_bps(s) + 1, share_bytes);
    if (stream_lacks_index(a, s, ret))
        return true;
    while (s->disk_next < end) {
        r = content_peek(s->content, s->disk_next, ret, &index);
        if (r == 0)
            stream_find(a, s, s->disk_next);
        if (r != 1)
            return false;
        if (needs_fetch(a, &ret->id))
            return true;
        if (!vs_id_is_zero(&ret->id)) /* it may be there for a copy, as a player looks at first */
            disk_cache_expect(disk_of(a), &ret->id, DISK_WORTH_PLAYED);
        s->disk_next = ret->offset + ret->bytes;
    }
    return false;
}

static void to_disk_done(struct chunk_fetch *f)
{
    struct disk_fill *fill = vs_container_of(f, struct disk_fill, fetch);
    struct read_ahead *a = fill->owner;
    bool goes_on = f->status == 0;

    pool_buf_put(f->mem);
    read_section_leave(fill->section);
    {
        VS_LOCK_SCOPE(&a->lock);
        fill->owner = NULL; /* from here on `f` may be used again */
        a->filling--;
        pthread_cond_signal(&a->answered);
        if (goes_on)
            atomic_store(&a->is_due, true);
    }
    read_ahead_run(a);
    VS_LOCK_SCOPE(&a->lock); /* from here on `a` may be freed */
    if (--a->asking == 0)
        pthread_cond_signal(&a->answered);
}

static void fill_timer_job(struct vs_job *job)
{
    struct read_ahead *a = vs_container_of(job, struct read_ahead, fill_timer);

    pthread_mutex_lock(&a->lock);
    a->is_fill_delayed = false;
    pthread_mutex_unlock(&a->lock);
    atomic_store(&a->is_due, true);
    read_ahead_run(a);
}

/* The cache drops a chunk that it cannot queue, and the gap would wake the disks later. If this
 * returns false, the end of a fill or the timer plans again. */
static bool cache_accepts(struct read_ahead *a, uint64_t bytes)
{
    struct disk_cache_stats stats;

    disk_cache_get_stats(disk_of(a), &stats);
    for (unsigned i = 0; i < AHEAD_FILLS_MAX; i++)
        bytes += a->fills[i].owner != NULL ? a->fills[i].fetch.bytes : 0;
    /* A quarter of the queue is left to other fetches. */
    if (stats.queued_bytes + bytes <= memory_scale(DISK_CACHE_QUEUE_BYTES, 1) / 4 * 3)
        return true;
    if (a->filling > 0 || a->is_fill_delayed)
        return false;
    if (stats.queued_bytes == 0)
        return true;
    a->is_fill_delayed = true;
    a->fill_timer.fn = fill_timer_job;
    vs_exec_after(a->exec, &a->fill_timer, DISK_AHEAD_DELAY_NS);
    return false;
}

static struct chunk_fetch *fill_begin(struct read_ahead *a, struct read_stream *s,
                                      const struct mf_chunk *chunk)
{
    const struct mf_chunk stored = plain_stored(chunk);
    struct disk_fill *fill = a->fills;

    while (fill->owner != NULL)
        fill++;
    if (chunk->offset <= s->disk_next && s->disk_next < chunk->offset + chunk->bytes)
        s->disk_next = chunk->offset + chunk->bytes;
    else
        s->disk_has_index = true;
    disk_cache_expect(disk_of(a), &stored.id, DISK_WORTH_PLAYED);
    *fill = (struct disk_fill){ .owner = a,
                                .fetch = { .env = chunk_reader_env(a->reader),
                                           .chunk = stored,
                                           .bytes = (uint32_t)stored.bytes,
                                           .ino = s->content->ino,
                                           .deadline_ns = FETCH_NO_DEADLINE,
                                           .done = to_disk_done },
                                .section = read_section_enter() };
    if (s->disk_plan.is_batched)
        fill->fetch.priority = STORE_READ_LATER;
    a->filling++;
    a->asking++;
    return &fill->fetch;
}

struct chunk_fetch *disk_ahead_next(struct read_ahead *a)
{
    const struct prefetch_limits limits = chunk_reader_limits(a->reader);
    struct read_stream *s, *best = NULL;
    struct mf_chunk chunk, next = { .bytes = 0 };
    double best_s = 0;
    uint64_t share_bytes;

    if (disk_of(a) == NULL || a->filling == AHEAD_FILLS_MAX || a->is_stopping ||
        !chunk_reader_is_idle(&limits))
        return NULL;
    share_bytes = bytes_for_each(a);
    vs_list_each (s, &a->streams, link) {
        double seconds;

        if (!stream_plays(s) || (a->filling > 0 && !s->disk_plan.is_batched) ||
            !stream_lacks(a, s, share_bytes, &chunk))
            continue;
        seconds = ((double)s->disk_next - (double)s->pattern.next) / (double)(stream_bps(s) + 1);
        if (best != NULL && seconds >= best_s)
            continue;
        best = s;
        best_s = seconds;
        next = chunk;
    }
    return best != NULL && cache_accepts(a, next.bytes) ? fill_begin(a, best, &next) : NULL;
}

void disk_ahead_end(struct read_ahead *a, uint64_t ino)
{
    const struct read_stream *s;

    vs_list_each (s, &a->streams, link) {
        if (s->content->ino == ino && stream_plays(s))
            return; /* A cancelled fill would leave a gap for this handle. */
    }
    for (struct disk_fill *fill = a->fills; fill < a->fills + AHEAD_FILLS_MAX; fill++) {
        if (fill->owner != NULL && (ino == 0 || fill->fetch.ino == ino))
            chunk_fetch_cancel(&fill->fetch);
    }
}
