/* sim_read_ahead: viewers, whose films are fetched before they are read, as
 * fs/mount/read/read_ahead.c and sched/fetch/reader.c do it. What is fetched is decided by
 * read_pattern and prefetch_plan. What stays in memory is decided by chunk_cache, which copies
 * fill, too. The checks count from outside.
 *
 * A viewer reads a chunk when the one before it begins to play. */
#include "common/base/assert.h"
#include "tests/sim/sim_read.h"
#include <string.h>

#define PIECES      3     /* a chunk is read in so many pieces */
#define WINDOW      80    /* chunks that the plan sees: more than 30 s */
#define FETCHES_MAX 16    /* ahead, at the same time */
#define FULL_MS     34000 /* a viewer's buffer holds no more */
#define BUFFERED_MS 25000 /* and no less, some time after the start */
#define SETTLED_US  (40 * WORLD_S)
#define KEEP_NS     (5 * VS_NS_PER_S)
#define CHUNKS_MIN  8 /* memory */

static int64_t now_ns(const struct read_sim *s)
{
    return read_ns(world_now(s->w));
}

static struct vs_id id_of(uint64_t chunk)
{
    return vs_id_make(1, 1, chunk, VS_ID_CHUNK);
}

/* ---- memory ---- */

void read_cache_close(struct read_sim *s)
{
    if (s->cache.cap_bytes > 0) /* else there was no schedule yet */
        HASH_CLEAR(hh, s->cache.by_id);
}

void read_cache_setup(struct read_sim *s)
{
    size_t chunks = CHUNKS_MIN + (size_t)world_below(s->w, READ_CACHED_MAX - 2 * CHUNKS_MIN);

    chunk_cache_init(&s->cache, chunks * READ_CHUNK_BYTES);
}

static struct read_cached *cached(struct read_sim *s, uint64_t chunk)
{
    struct vs_id id = id_of(chunk);
    struct chunk_cache_entry *e = chunk_cache_find(&s->cache, &id);

    return e != NULL ? vs_container_of(e, struct read_cached, entry) : NULL;
}

static void cache_drop(struct read_sim *s, struct vs_list *evicted)
{
    struct read_cached *c;

    vs_list_each (c, evicted, entry.lru) {
        c->is_used = false;
        if (c->needed_ns > now_ns(s))
            world_violation(s->w, "a chunk was dropped before it was read");
    }
}

/* The memory is what was counted, and within its limit. */
static void cache_check(struct read_sim *s)
{
    size_t bytes = (size_t)s->ahead * READ_CHUNK_BYTES;

    for (unsigned i = 0; i < READ_CACHED_MAX; i++)
        bytes += s->cached[i].is_used ? READ_CHUNK_BYTES : 0;
    if (bytes != s->cache.used_bytes || bytes > s->cache.cap_bytes)
        world_violation(s->w, "%zu bytes are in memory, %zu were counted, %zu are allowed", bytes,
                        s->cache.used_bytes, s->cache.cap_bytes);
}

void read_cache_keep(struct read_sim *s, uint64_t chunk, enum chunk_use use, int64_t needed_ns)
{
    struct vs_list evicted = VS_LIST_INIT(evicted);
    struct read_cached *c = s->cached;

    while (c->is_used)
        c++;
    VS_ASSERT(c < s->cached + READ_CACHED_MAX);
    *c = (struct read_cached){ .entry = { .id = id_of(chunk),
                                          .bytes = READ_CHUNK_BYTES,
                                          .use = use,
                                          .needed_ns = needed_ns },
                               .is_used = true };
    chunk_cache_add(&s->cache, &c->entry, now_ns(s), &evicted);
    cache_drop(s, &evicted); /* perhaps itself, if there was no room */
    c->needed_ns = needed_ns;
    cache_check(s);
}

/* ---- the plan ---- */

static struct read_fetch *fetch_of(struct read_sim *s, uint64_t chunk)
{
    for (unsigned i = 0; i < READ_FETCHES_MAX; i++)
        if (s->fetch[i].is_used && s->fetch[i].chunk == chunk)
            return &s->fetch[i];
    return NULL;
}

/* Describe the chunks behind the one that is read. */
static void describe(struct read_sim *s, struct read_stream *r, struct prefetch_stream *ret,
                     struct prefetch_chunk *chunks)
{
    uint64_t next = r->pattern.next / READ_CHUNK_BYTES;
    int64_t needed_ns = now_ns(s) + (int64_t)r->chunk_us * 1000 + KEEP_NS;

    *ret = (struct prefetch_stream){ .kind = read_pattern_kind(&r->pattern),
                                     .position = r->pattern.next,
                                     .bps = r->pattern.film_bps,
                                     .chunks = chunks,
                                     .count = WINDOW };
    for (unsigned n = 0; n < WINDOW; n++) {
        struct read_cached *c = cached(s, next + n);

        chunks[n] = (struct prefetch_chunk){ .id = id_of(next + n),
                                             .offset = (next + n) * READ_CHUNK_BYTES,
                                             .bytes = READ_CHUNK_BYTES,
                                             .start_ms = (uint32_t)(n * r->chunk_us / WORLD_MS),
                                             .state = PREFETCH_ABSENT };
        if (c != NULL) {
            chunks[n].state = PREFETCH_CACHED;
            c->needed_ns = c->entry.needed_ns = needed_ns;
        } else if (fetch_of(s, next + n) != NULL) {
            chunks[n].state = PREFETCH_ON_ITS_WAY;
        }
    }
}

static void fetch_ahead(struct read_sim *s, unsigned stream, const struct prefetch_chunk *c)
{
    struct vs_list evicted = VS_LIST_INIT(evicted);
    uint64_t chunk = c->offset / READ_CHUNK_BYTES;

    if (!chunk_cache_reserve(&s->cache, READ_CHUNK_BYTES, now_ns(s), &evicted))
        return;
    s->ahead++;
    cache_drop(s, &evicted);
    cache_check(s);
    read_fetch_start(s, stream, chunk, (1u << READ_K) - 1, READ_FRAG_BYTES,
                     world_now(s->w) + c->due_ms * WORLD_MS);
    fetch_of(s, chunk)->is_ahead = true;
}

static void plan(struct read_sim *s)
{
    struct prefetch_limits limits = { .memory_bytes = s->cache.cap_bytes,
                                      .fetches = FETCHES_MAX - s->ahead };
    struct prefetch_chunk chunks[READ_STREAMS_MAX][WINDOW];
    struct prefetch_stream set[READ_STREAMS_MAX];
    unsigned of[READ_STREAMS_MAX], count = 0;

    for (unsigned i = 0; i < s->streams && !s->is_closed; i++) {
        if (s->stream[i].role != ROLE_VIEWER || s->stream[i].pattern.reads == 0)
            continue;
        of[count] = i;
        describe(s, &s->stream[i], &set[count], chunks[count]);
        count++;
    }
    prefetch_plan(set, count, &limits, now_ns(s));
    for (unsigned i = 0; i < count; i++)
        for (unsigned n = 0; n < WINDOW; n++)
            if (chunks[i][n].fetch)
                fetch_ahead(s, of[i], &chunks[i][n]);
}

/* ---- viewers ---- */

/* Without faults, and with enough memory for all, a viewer has a full buffer soon. */
static void check_buffer(struct read_sim *s, const struct read_stream *r)
{
    uint64_t chunks = 0, buffered_us = 0;

    for (unsigned i = 0; i < s->streams; i++)
        if (s->stream[i].role == ROLE_VIEWER)
            chunks += FULL_MS * WORLD_MS / s->stream[i].chunk_us + 2;
    if (!s->is_calm || world_now(s->w) < r->began + SETTLED_US ||
        chunks * READ_CHUNK_BYTES > s->cache.cap_bytes / 4 * 3)
        return;
    for (uint64_t n = r->chunk; cached(s, n) != NULL; n++)
        buffered_us += r->chunk_us;
    if (buffered_us < BUFFERED_MS * WORLD_MS)
        world_violation(s->w, "a viewer has %.1f s ahead", (double)buffered_us / WORLD_S);
}

void read_viewer_read(struct read_sim *s, unsigned stream)
{
    struct read_stream *r = &s->stream[stream];
    struct read_fetch *f = fetch_of(s, r->chunk);

    if (r->pattern.reads == 0)
        r->began = world_now(s->w);
    check_buffer(s, r);
    r->pattern.film_bps = READ_CHUNK_BYTES * WORLD_S / r->chunk_us;
    for (unsigned n = 0; n < PIECES; n++)
        read_pattern_note(&r->pattern,
                          r->chunk * READ_CHUNK_BYTES + (uint64_t)n * READ_CHUNK_BYTES / PIECES,
                          READ_CHUNK_BYTES / PIECES, now_ns(s));
    if (cached(s, r->chunk) != NULL) {
        read_stream_play(s, stream);
    } else {
        r->is_waiting = true;
        if (f == NULL)
            read_fetch_start(s, stream, r->chunk, (1u << READ_K) - 1, READ_FRAG_BYTES, 0);
        else
            read_fetch_hurry(s, f);
    }
    plan(s);
}

/* A fetch for a viewer has ended. Returns whether it waits for this chunk. */
bool read_viewer_fetched(struct read_sim *s, const struct read_fetch *f, bool is_lost)
{
    struct read_stream *r = &s->stream[f->stream];
    bool is_awaited = r->is_waiting && r->chunk == f->chunk;

    if (f->is_ahead) {
        s->ahead--;
        chunk_cache_unreserve(&s->cache, READ_CHUNK_BYTES);
    }
    if (f->is_ahead && !is_lost)
        read_cache_keep(s, f->chunk, CHUNK_PLAYED, now_ns(s) + KEEP_NS);
    if (is_awaited)
        r->is_waiting = false;
    if (!is_lost)
        plan(s);
    return is_awaited;
}
