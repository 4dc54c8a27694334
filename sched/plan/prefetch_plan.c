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
        return n <= (s->is_far ? PREFETCH_FAR_CHUNKS : PREFETCH_COPY_CHUNKS);
    return s->kind == READ_PLAYBACK && s->chunks[n].due_ms < PREFETCH_FULL_MS;
}

/* Must chunk n wait until another one of the stream has arrived? */
static bool prefetch_waits(const struct prefetch_stream *s, unsigned n)
{
    if (s->kind != READ_PLAYBACK || s->chunks[n].due_ms < PREFETCH_LOW_MS)
        return false;
    if (PX_MUTANT == 36)
        return true;
    for (unsigned i = 1; i < n; i++)
        if (s->chunks[i].fetch || s->chunks[i].state == PREFETCH_ON_ITS_WAY)
            return true;
    return false;
}

/* The stream that gets the next chunk: of those that play the one with the least time left, then
 * the copy with the fewest chunks. `with_playback` false: copies only. NULL: none wants any. */
static struct prefetch_stream *prefetch_neediest(struct prefetch_stream *streams, unsigned count,
                                                 bool with_playback, unsigned *ret_chunk)
{
    struct prefetch_stream *best = NULL;
    uint64_t best_need = UINT64_MAX;

    for (unsigned i = 0; i < count; i++) {
        struct prefetch_stream *s = &streams[i];
        bool plays = s->kind == READ_PLAYBACK;
        unsigned n = prefetch_next(s);
        uint64_t need;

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

void prefetch_plan(struct prefetch_stream *streams, unsigned count,
                   const struct prefetch_limits *limits, int64_t now_ns)
{
    uint64_t held = 0, for_playback = limits->memory_bytes;
    unsigned fetches = limits->fetches, n = 0;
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
    while (fetches > 0 && (s = prefetch_neediest(streams, count, with_playback, &n)) != NULL) {
        struct prefetch_chunk *c = &s->chunks[n];
        bool plays = s->kind == READ_PLAYBACK;

        if (held + c->bytes > (plays ? for_playback : limits->memory_bytes)) {
            if (!plays)
                break;
            with_playback = false; /* a stream that has more must not get more before this one */
            continue;
        }
        c->fetch = true;
        s->held_bytes += c->bytes;
        held += c->bytes;
        fetches--;
    }
    for (unsigned i = 0; i < count; i++)
        streams[i].wants_more = prefetch_wants(&streams[i], prefetch_next(&streams[i]));
}
