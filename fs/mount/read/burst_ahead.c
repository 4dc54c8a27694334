/* burst_ahead: which streams are prefetched in bursts, and how large these are.
 *
 * Happy path: a stream whose fragments are on hard disks gets bursts of up to
 * PREFETCH_BURST_CHUNKS, as far as its share of the memory allows. They are short until the stream
 * has proved to be long. Failure: while its placement is unknown, a stream keeps its mode. Over a
 * network that is slower than the disks, bursts would only delay other reads and time out, so there
 * are none. */
#include "fs/mount/read/read_stream.h"

#define BURST_BYTES_MAX (UINT64_C(96) << 20)
#define BURST_BYTES_MIN (UINT64_C(24) << 20) /* of a new stream, and the least over a network */
#define BURST_NEW_BYTES                                                                            \
    (UINT64_C(16) << 20) /* a stream is new until it has read so much in order */
#define BURST_LINE_S   2 /* the bursts of all streams pass the network within this time */
#define BURST_TIMED_NS (4 * VS_NS_PER_S) /* then older measurements lose half their weight */

void burst_ahead_measure(struct read_ahead *a, const struct prefetch_limits *limits, int64_t now_ns)
{
    struct ahead_rate *r = &a->rate;
    uint64_t total = atomic_load(&chunk_reader_env(a->reader)->stats.bytes);
    const struct read_stream *s;

    if (r->was_busy) {
        r->bytes += total - r->total_bytes;
        r->ns += now_ns - r->at_ns;
    }
    for (; r->ns > BURST_TIMED_NS; r->ns /= 2)
        r->bytes /= 2;
    r->total_bytes = total;
    r->at_ns = now_ns;
    r->was_busy = !chunk_reader_is_idle(limits);

    a->active = 0;
    vs_list_each (s, &a->streams, link)
        a->active += s->closed_ns == 0 && read_pattern_kind(&s->pattern) >= READ_COPY;
    a->memory_bytes = limits->memory_bytes;
}

void burst_ahead_locate(struct read_ahead *a, struct read_stream *s, const struct vs_id *chunk)
{
    const struct chunk_fetch_env *env = chunk_reader_env(a->reader);
    struct place_value place;

    if (vs_id_cmp(chunk, &s->located) == 0 || !place_cache_get(env->places, chunk, &place))
        return;
    s->located = *chunk;
    s->is_on_hard_disk = s->is_in_bucket = false;
    for (unsigned i = 0; i < place.red.k && !s->is_on_hard_disk; i++) {
        struct chunk_store *store = store_set_get(env->stores, place.frag[i].node);
        struct store_health h;

        if (store == NULL)
            continue;
        chunk_store_health(store, &h);
        s->is_on_hard_disk = h.disk_type == DISK_HDD;
        s->is_in_bucket = s->is_in_bucket || h.place == VS_PLACE_BUCKET;
        s->is_remote = store->ops->cancel != NULL;
    }
}

static bool is_new(const struct read_stream *s)
{
    return s->pattern.next - s->pattern.first < BURST_NEW_BYTES;
}

/* Say whether the next chunk to fetch will come from the nodes, and not from the disk cache. */
static bool needs_nodes(struct read_ahead *a, const struct prefetch_stream *p)
{
    struct disk_cache *disk = chunk_reader_env(a->reader)->disk;

    for (unsigned n = 1; disk != NULL && n < p->count; n++)
        if (p->chunks[n].state == PREFETCH_ABSENT && !vs_id_is_zero(&p->chunks[n].id))
            return disk_cache_wants(disk, &p->chunks[n].id);
    return true;
}

void burst_ahead_size(struct read_ahead *a, const struct read_stream *s, struct prefetch_stream *p)
{
    uint64_t streams = a->active > 0 ? a->active : 1;
    uint64_t bytes = is_new(s) ? BURST_BYTES_MIN : BURST_BYTES_MAX;
    uint64_t line =
        a->rate.bytes * 1000 / (uint64_t)(a->rate.ns / VS_NS_PER_MS + 1) * BURST_LINE_S / streams;

    if (!s->is_on_hard_disk || (s->is_remote && line < BURST_BYTES_MIN) || !needs_nodes(a, p))
        return;
    if (s->is_remote && line < bytes)
        bytes = line;
    p->share_bytes = (a->memory_bytes - a->memory_bytes / PREFETCH_COPY_SHARE) / streams;
    /* The rest of its share is for what it reads while the burst is on its way. */
    p->burst_bytes = p->share_bytes / 4 * 3 < bytes ? p->share_bytes / 4 * 3 : bytes;
    if (is_new(s) && p->kind != READ_PLAYBACK) /* It may end soon: one short burst at a time. */
        p->share_bytes = p->burst_bytes;
}

enum store_priority burst_ahead_priority(const struct read_stream *s,
                                         const struct prefetch_stream *p)
{
    if (!s->is_on_hard_disk)
        return STORE_READ_NOW;
    /* A player that has just started or jumped looks like a copy. */
    return p->kind == READ_PLAYBACK || is_new(s) ? STORE_READ_SOON : STORE_READ_LATER;
}
