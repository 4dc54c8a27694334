/* disk_ahead: the next minutes of the films that play, fetched to the disk cache.
 *
 * Happy path: when all that memory should have is there, and nothing is on its way, one chunk is
 * fetched, for the film of which the disk has the fewest seconds; then the next one. So a line that
 * fails for some minutes stops no player. It begins where the player began: what was fetched in
 * parts then is fetched whole. Failure: each chunk is tried once; the next read of a player goes
 * on. */
#include "common/base/cleanup.h"
#include "fs/mount/read/held.h"
#include "fs/mount/read/read_stream.h"
#include "meta/names/read_section.h"
#include "sched/fetch/plain.h"

#define DISK_AHEAD_SHARE 2 /* no more than half of the cache, for all players together */

static struct disk_cache *disk_of(const struct read_ahead *a)
{
    return chunk_reader_env(a->reader)->disk;
}

void disk_ahead_expect(struct read_ahead *a, const struct read_stream *s, const struct vs_id *chunk)
{
    if (disk_of(a) != NULL)
        disk_cache_expect(disk_of(a), chunk,
                          s->planned == READ_PLAYBACK ? DISK_WORTH_PLAYED
                          : s->pattern.pace_bps == 0  ? DISK_WORTH_PERHAPS
                                                      : DISK_WORTH_COPIED);
}

static bool stream_plays(const struct read_stream *s)
{
    return s->closed_ns == 0 && s->planned == READ_PLAYBACK && !content_is_replaced(s->content);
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

/* Whoever opens the film again reads its index, which may be at its end. */
static bool stream_lacks_index(struct read_ahead *a, const struct read_stream *s,
                               struct mf_chunk *ret)
{
    const struct content_times *times = atomic_load(&s->content->times);
    uint64_t index;

    return !s->disk_has_index && times != NULL && times->pack != NULL &&
           content_peek(s->content, times->pack->index_at, ret, &index) == 1 &&
           !vs_id_is_zero(&ret->id) && disk_cache_wants(disk_of(a), &ret->id);
}

/* The first chunk that the disk should have and has not, up to file offset `end`. */
static bool stream_lacks(struct read_ahead *a, struct read_stream *s, uint64_t end,
                         struct mf_chunk *ret)
{
    uint64_t index;
    int r;

    if (s->disk_run != s->pattern.first)
        s->disk_run = s->disk_next = s->pattern.first;
    if (stream_lacks_index(a, s, ret))
        return true;
    while (s->disk_next < end) {
        r = content_peek(s->content, s->disk_next, ret, &index);
        if (r == 0)
            stream_find(a, s, s->disk_next);
        if (r != 1)
            return false;
        if (!vs_id_is_zero(&ret->id) && disk_cache_wants(disk_of(a), &ret->id))
            return true;
        if (!vs_id_is_zero(&ret->id)) /* it may be there for a copy, as a player looks at first */
            disk_cache_expect(disk_of(a), &ret->id, DISK_WORTH_PLAYED);
        s->disk_next = ret->offset + ret->bytes;
    }
    return false;
}

static void to_disk_done(struct chunk_fetch *f)
{
    struct read_ahead *a = vs_container_of(f, struct read_ahead, to_disk);
    bool goes_on = f->status == 0;

    pool_buf_put(f->mem);
    read_section_leave(a->to_disk_section);
    {
        VS_LOCK_SCOPE(&a->lock);
        a->is_filling = false; /* from here on `f` may be used again */
        pthread_cond_signal(&a->answered);
        if (goes_on)
            atomic_store(&a->is_due, true);
    }
    read_ahead_run(a);
    VS_LOCK_SCOPE(&a->lock); /* from here on `a` may be freed */
    if (--a->asking == 0)
        pthread_cond_signal(&a->answered);
}

bool disk_ahead_next(struct read_ahead *a)
{
    const struct prefetch_limits limits = chunk_reader_limits(a->reader);
    struct read_stream *s, *best = NULL;
    struct mf_chunk chunk, next = { .bytes = 0 };
    double best_s = PREFETCH_DISK_S;
    uint64_t most;

    if (disk_of(a) == NULL || a->is_filling || a->is_stopping || !chunk_reader_is_idle(&limits))
        return false;
    most = bytes_for_each(a);
    vs_list_each (s, &a->streams, link) {
        uint64_t bps = stream_bps(s) + 1, ahead = bps * PREFETCH_DISK_S;
        double seconds;

        if (!stream_plays(s) ||
            !stream_lacks(a, s, s->pattern.next + (ahead < most ? ahead : most), &chunk))
            continue;
        seconds = ((double)s->disk_next - (double)s->pattern.next) / (double)bps;
        if (best != NULL && seconds >= best_s)
            continue;
        best = s;
        best_s = seconds;
        next = chunk;
    }
    if (best == NULL)
        return false;
    if (next.offset > best->disk_next)
        best->disk_has_index = true;
    else
        best->disk_next = next.offset + next.bytes;
    next = plain_stored(&next);
    disk_cache_expect(disk_of(a), &next.id, DISK_WORTH_PLAYED);
    a->to_disk = (struct chunk_fetch){ .env = chunk_reader_env(a->reader),
                                       .chunk = next,
                                       .bytes = (uint32_t)next.bytes,
                                       .ino = best->content->ino,
                                       .deadline_ns = FETCH_NO_DEADLINE,
                                       .done = to_disk_done };
    a->to_disk_section = read_section_enter();
    a->is_filling = true;
    a->asking++;
    return true;
}

void disk_ahead_end(struct read_ahead *a, uint64_t ino)
{
    if (a->is_filling && (ino == 0 || a->to_disk.ino == ino))
        chunk_fetch_cancel(&a->to_disk);
}
