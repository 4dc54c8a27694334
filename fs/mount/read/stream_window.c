/* stream_window: the chunks ahead of a stream that the prefetch plan may order.
 *
 * Failure: where the manifest is not loaded, the window ends, and the segment is requested. */
#include "fs/mount/read/read_stream.h"

uint64_t stream_bps(const struct read_stream *s)
{
    return s->planned == READ_PLAYBACK && s->pattern.film_bps > 0 ? s->pattern.film_bps
                                                                  : s->pattern.pace_bps;
}

/* A reader at full speed may stop at any moment. So it gets no chunk that begins further ahead than
 * it has read in order, which limits the waste to about as much as it has used. */
static bool copy_window_ends(const struct read_pattern *p, const struct prefetch_chunk *chunks,
                             unsigned n)
{
    const uint64_t ahead_bytes = chunks[n].offset + chunks[n].bytes - p->next;
    const unsigned chunks_max = read_pattern_is_far(p) ? PREFETCH_FAR_CHUNKS : PREFETCH_COPY_CHUNKS;

    return n > chunks_max || ahead_bytes >= read_in_order_bytes(p);
}

/* Does the stream want nothing behind chunk n now? */
static bool window_ends(const struct read_stream *s, const struct prefetch_chunk *chunks,
                        unsigned n)
{
    if (s->planned != READ_PLAYBACK)
        return copy_window_ends(&s->pattern, chunks, n);
    if (n < 2)
        return false;
    if (chunks[n].start_ms != PREFETCH_TIME_NONE && chunks[1].start_ms != PREFETCH_TIME_NONE)
        return chunks[n].start_ms - chunks[1].start_ms >= PREFETCH_FULL_MS;
    return (chunks[n].offset - chunks[1].offset) / (stream_bps(s) + 1) >= PREFETCH_FULL_MS / 1000;
}

unsigned stream_window(struct read_ahead *a, struct read_stream *s, struct prefetch_chunk *chunks)
{
    const struct content_times *times = atomic_load(&s->content->times);
    uint64_t at = s->pattern.next, index;
    struct mf_chunk chunk;
    unsigned n = 0, beyond = 0;

    while (n < PREFETCH_WINDOW_MAX) {
        int r = content_peek(s->content, at, &chunk, &index);

        if (r == 0)
            stream_find(a, s, at);
        if (r != 1)
            break;
        chunks[n] = (struct prefetch_chunk){ .id = chunk.id,
                                             .offset = chunk.offset,
                                             .bytes = chunk.bytes,
                                             .start_ms = PREFETCH_TIME_NONE };
        if (times != NULL && index < times->count)
            chunks[n].start_ms = times->start_ms[index];
        at = chunk.offset + chunk.bytes;
        if (n == 0)
            burst_ahead_locate(a, s, &chunk.id);
        beyond += window_ends(s, chunks, n++);
        if (beyond > (s->is_on_hard_disk ? PREFETCH_BURST_CHUNKS : 0))
            break;
    }
    return n;
}
