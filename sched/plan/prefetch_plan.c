/* prefetch_plan: gives chunk after chunk to the stream that needs it most. Nothing here can fail.
 */
#include "sched/plan/prefetch_plan.h"
#include "common/base/mutant.h"
#include <stddef.h>

/* ---- time ---- */

/* How long so many bytes of chunk n play. */
static uint64_t prefetch_play_ms(const struct prefetch_stream *s, unsigned n, uint64_t bytes)
{
    const struct prefetch_chunk *c = &s->chunks[n];
    uint32_t start = c->start_ms, end = PREFETCH_TIME_NONE;

    if (n + 1 < s->count)
        end = s->chunks[n + 1].start_ms;
    if (start != PREFETCH_TIME_NONE && end != PREFETCH_TIME_NONE && end >= start && c->bytes > 0)
        return (uint64_t)((double)(end - start) * (double)bytes / (double)c->bytes);
    return s->bps > 0 ? (uint64_t)((double)bytes * 1000 / (double)s->bps) : 0;
}

/* Set due_ms of all chunks, and what the stream has. */
static void prefetch_measure(struct prefetch_stream *s)
{
    bool whole = true;
    uint64_t ms = 0;

    s->held_bytes = 0;
    s->buffered_ms = 0;
    for (unsigned n = 0; n < s->count; n++) {
        struct prefetch_chunk *c = &s->chunks[n];
        uint64_t bytes = n == 0 ? c->offset + c->bytes - s->position : c->bytes;
        bool is_hole = vs_id_is_zero(&c->id);

        c->fetch = c->cancel = false;
        c->due_ms = ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
        ms += prefetch_play_ms(s, n, bytes);
        if (!is_hole && c->state != PREFETCH_ABSENT)
            s->held_bytes += c->bytes;
        whole = whole && (is_hole || c->state == PREFETCH_CACHED);
        if (whole)
            s->buffered_ms = ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
    }
}

/* ---- what a stream wants ---- */

/* The first chunk to fetch, or `count`. The one at the position is fetched by the read itself. */
static unsigned prefetch_next(const struct prefetch_stream *s)
{
    unsigned n = 1;

    while (n < s->count && (s->chunks[n].state != PREFETCH_ABSENT || s->chunks[n].fetch ||
                            vs_id_is_zero(&s->chunks[n].id)))
        n++;
    return n < s->count ? n : s->count;
}

/* Does it want chunk n, now or after others? */
static bool prefetch_wants(const struct prefetch_stream *s, unsigned n)
{
    if (s->closed_ns != 0 || n >= s->count)
        return false;
    if (s->kind == READ_COPY)
        return !s->is_crowded && n <= (s->is_far ? PREFETCH_FAR_CHUNKS : PREFETCH_COPY_CHUNKS);
    return s->kind == READ_PLAYBACK && s->chunks[n].due_ms < PREFETCH_FULL_MS;
}

/* Count the chunks before n that have not arrived. */
static unsigned prefetch_pending(const struct prefetch_stream *s, unsigned n)
{
    unsigned pending = 0;

    for (unsigned i = 1; i < n; i++)
        pending += s->chunks[i].fetch || s->chunks[i].state == PREFETCH_ON_ITS_WAY;
    return pending;
}

/* Will the stream soon need chunk n, the first that it lacks? */
static bool prefetch_is_dry(const struct prefetch_stream *s, unsigned n)
{
    return n == 1 || (n == 2 && s->kind == READ_PLAYBACK);
}

/* Must chunk n wait until another one of the stream has arrived, or was read? */
static bool prefetch_waits(const struct prefetch_stream *s, unsigned n)
{
    if (s->burst_bytes > 0)
        return prefetch_pending(s, n) >= PREFETCH_COPY_CHUNKS ||
               (s->held_bytes + s->burst_bytes > s->share_bytes && !prefetch_is_dry(s, n));
    if (s->kind != READ_PLAYBACK || s->chunks[n].due_ms < PREFETCH_LOW_MS)
        return false;
    return PX_MUTANT == 36 || prefetch_pending(s, n) > 0;
}

/* The stream that gets the next chunk: of those that play the one with the least time left, then
 * the copy with the fewest chunks. `with_playback` false: copies only. NULL: none wants any. */
static struct prefetch_stream *prefetch_neediest(struct prefetch_stream *streams, unsigned count,
                                                 const struct prefetch_limits *left,
                                                 bool with_playback, unsigned *ret_chunk)
{
    struct prefetch_stream *best = NULL;
    uint64_t best_need = UINT64_MAX;

    for (unsigned i = 0; i < count; i++) {
        struct prefetch_stream *s = &streams[i];
        bool plays = s->kind == READ_PLAYBACK;
        unsigned n = prefetch_next(s);
        uint64_t need;

        if ((s->burst_bytes > 0 ? left->burst_fetches : left->fetches) == 0)
            continue;
        if ((plays && !with_playback) || !prefetch_wants(s, n) || prefetch_waits(s, n))
            continue;
        need = plays ? s->chunks[n].due_ms : UINT64_C(1) << 32 | n;
        if (need >= best_need)
            continue;
        best = s;
        best_need = need;
        *ret_chunk = n;
    }
    return best;
}

/* ---- what nobody wants ---- */

static bool prefetch_is_wanted(const struct prefetch_stream *streams, unsigned count,
                               const struct vs_id *id)
{
    for (unsigned i = 0; i < count; i++) {
        const struct prefetch_stream *s = &streams[i];

        for (unsigned n = 0; !s->is_over && n < s->count; n++)
            if (vs_id_cmp(&s->chunks[n].id, id) == 0)
                return true;
    }
    return false;
}

static void prefetch_end(struct prefetch_stream *streams, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        struct prefetch_stream *s = &streams[i];

        for (unsigned n = 0; s->is_over && n < s->count; n++)
            s->chunks[n].cancel = s->chunks[n].state == PREFETCH_ON_ITS_WAY &&
                                  !prefetch_is_wanted(streams, count, &s->chunks[n].id);
    }
}

/* ---- the plan ---- */

/* Order chunk n, or the burst that begins with it, from `free_bytes` of memory. Returns the bytes
 * that were ordered; 0: they do not fit. */
static uint64_t prefetch_order(struct prefetch_stream *s, unsigned n, uint64_t free_bytes,
                               struct prefetch_limits *left)
{
    unsigned *fetches = s->burst_bytes > 0 ? &left->burst_fetches : &left->fetches, end = n + 1;
    uint64_t most =
        prefetch_is_dry(s, n) && free_bytes < s->burst_bytes ? free_bytes : s->burst_bytes;
    uint64_t bytes = s->chunks[n].bytes;

    while (end < s->count && end - n < PREFETCH_BURST_CHUNKS && end - n < *fetches &&
           s->chunks[end].state == PREFETCH_ABSENT && !vs_id_is_zero(&s->chunks[end].id) &&
           bytes + s->chunks[end].bytes <= most)
        bytes += s->chunks[end++].bytes;
    if (bytes > free_bytes)
        return 0;
    *fetches -= end - n;
    while (n < end)
        s->chunks[n++].fetch = true;
    s->held_bytes += bytes;
    return bytes;
}

void prefetch_plan(struct prefetch_stream *streams, unsigned count,
                   const struct prefetch_limits *limits, int64_t now_ns)
{
    uint64_t held = 0, for_playback = limits->memory_bytes;
    struct prefetch_limits left = *limits;
    unsigned n = 0;
    bool with_playback = true;
    struct prefetch_stream *s;

    for (unsigned i = 0; i < count; i++) {
        s = &streams[i];
        prefetch_measure(s);
        s->is_over = s->closed_ns != 0 && now_ns - s->closed_ns >= PREFETCH_LINGER_NS;
        held += s->is_over ? 0 : s->held_bytes;
    }
    prefetch_end(streams, count);
    for_playback -= for_playback / PREFETCH_COPY_SHARE;
    while ((s = prefetch_neediest(streams, count, &left, with_playback, &n)) != NULL) {
        bool plays = s->kind == READ_PLAYBACK;
        uint64_t most = plays ? for_playback : limits->memory_bytes;
        uint64_t bytes = prefetch_order(s, n, most > held ? most - held : 0, &left);

        if (bytes == 0 && !plays)
            break;
        if (bytes == 0)
            with_playback = false; /* a stream that has more must not get more before this one */
        held += bytes;
    }
    for (unsigned i = 0; i < count; i++)
        streams[i].wants_more = prefetch_wants(&streams[i], prefetch_next(&streams[i]));
}
