/* read_ahead: streams, and when their chunks are planned and fetched.
 *
 * A stream (fs/mount/read/read_stream.h) lives from the first read of a handle until some seconds
 * after its close. One job at a time plans for all; who reads only marks streams as due, and so
 * never works for others. Lock order: a->lock, then the chunk reader's. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "fs/mount/read/held.h"
#include "fs/mount/read/read_stream.h"
#include "meta/names/read_section.h"
#include <errno.h>
#include <string.h>

#define AHEAD_COPY_NS  VS_NS_PER_S       /* no hedges for a copy's chunks before this time */
#define AHEAD_BEHIND_S 10                /* what a player has played stays for so long */
#define AHEAD_KEEP_NS  (5 * VS_NS_PER_S) /* chunks stay for so long after the next plan is due */

static void ahead_prefetched(void *arg)
{
    struct read_ahead *a = arg;

    atomic_store(&a->is_due, true); /* some streams may want more */
    read_ahead_run(a);
}

int read_ahead_new(struct read_ahead **ret, struct chunk_reader *reader, struct meta_client *meta,
                   struct vs_exec *exec, const struct vs_clock *clock)
{
    struct read_ahead *a = calloc(1, sizeof(*a));

    if (a == NULL)
        return -ENOMEM;
    a->reader = reader;
    a->meta = meta;
    a->exec = exec;
    a->clock = clock;
    pthread_mutex_init(&a->lock, NULL);
    pthread_cond_init(&a->answered, NULL);
    vs_list_init(&a->streams);
    chunk_reader_on_prefetched(reader, a, ahead_prefetched);
    *ret = a;
    return 0;
}

void read_ahead_stop(struct read_ahead *a)
{
    if (a == NULL)
        return;
    VS_LOCK_SCOPE(&a->lock);
    a->is_stopping = true;
    disk_ahead_end(a, 0);
    while (a->filling > 0) /* it uses the chunk reader, which the caller frees next */
        pthread_cond_wait(&a->answered, &a->lock);
}

/* Not under a->lock. */
static void streams_free(struct vs_list *gone)
{
    struct read_stream *s;

    vs_list_each (s, gone, link) {
        content_put(s->content);
        free(s);
    }
}

void read_ahead_free(struct read_ahead *a)
{
    if (a == NULL)
        return;
    pthread_mutex_lock(&a->lock);
    while (a->asking > 0)
        pthread_cond_wait(&a->answered, &a->lock);
    pthread_mutex_unlock(&a->lock);
    streams_free(&a->streams);
    pthread_cond_destroy(&a->answered);
    pthread_mutex_destroy(&a->lock);
    free(a);
}

/* ---- planning ---- */

/* Give up the chunks before `end`, which the reader has left behind. Under a->lock. */
static void stream_pass(struct read_ahead *a, struct read_stream *s, uint64_t end,
                        enum chunk_use use, bool releases)
{
    struct mf_chunk chunk;
    uint64_t index;

    while (s->passed < end && content_peek(s->content, s->passed, &chunk, &index) == 1 &&
           chunk.offset + chunk.bytes <= end) {
        chunk_reader_passed(a->reader, &chunk.id, use, releases);
        s->passed = chunk.offset + chunk.bytes;
    }
}

/* Until when the chunks of a stream must stay: it is looked at again when it reaches the next
 * one. */
static int64_t stream_needed_ns(const struct read_stream *s, const struct prefetch_stream *p,
                                int64_t now_ns)
{
    uint64_t left = p->chunks[0].offset + p->chunks[0].bytes - p->position;

    if (s->closed_ns != 0 || s->planned < READ_COPY)
        return 0;
    if (p->bps > 0)
        now_ns += (int64_t)((double)left * VS_NS_PER_S / (double)p->bps);
    return now_ns + AHEAD_KEEP_NS;
}

/* Describe a stream for the plan. Under a->lock. */
static void ahead_describe(struct read_ahead *a, struct read_stream *s, struct prefetch_stream *ret,
                           struct prefetch_chunk *chunks, int64_t now_ns)
{
    const struct content_times *times = atomic_load(&s->content->times);

    s->pattern.film_bps = times != NULL ? times->bps : 0;
    s->planned = read_pattern_kind(&s->pattern);
    *ret = (struct prefetch_stream){ .kind = s->planned,
                                     .is_far = read_pattern_is_far(&s->pattern),
                                     .is_crowded = s->pattern.is_crowded,
                                     .position = s->pattern.next,
                                     .bps = stream_bps(s),
                                     .closed_ns = s->closed_ns,
                                     .chunks = chunks };
    if (!content_is_replaced(s->content)) /* else its chunks may be deleted */
        ret->count = stream_window(a, s, chunks);
    if (ret->count > 0)
        chunk_reader_look(a->reader, chunks, ret->count, ret->position,
                          s->planned == READ_PLAYBACK ? CHUNK_PLAYED : CHUNK_COPIED,
                          stream_needed_ns(s, ret, now_ns));
    if (s->is_on_hard_disk)
        disk_plan_observe(&s->disk_plan, &s->pattern, now_ns);
    burst_ahead_size(a, s, ret);
    if (ret->burst_bytes > 0 && ret->kind >= READ_COPY && s->closed_ns == 0)
        stream_locate_window(a, s, ret);
}

/* Choose the streams of the next plan, and take the memory of all others off the limits. Those that
 * were chosen now come last the next time. Returns their number; *ret_more: others are due, too.
 * Under a->lock. */
static unsigned ahead_gather(struct read_ahead *a, struct prefetch_limits *limits, int64_t now_ns,
                             bool *ret_more)
{
    struct read_stream *s;
    unsigned count = 0;

    *ret_more = false;

    vs_list_each (s, &a->streams, link) {
        if (s->is_due && count < AHEAD_SET_MAX) {
            a->of[count] = s;
            ahead_describe(a, s, &a->set[count], a->chunks[count], now_ns);
            count++;
        } else {
            *ret_more = *ret_more || s->is_due;
            limits->memory_bytes -=
                s->held_bytes < limits->memory_bytes ? s->held_bytes : limits->memory_bytes;
        }
    }
    for (unsigned i = 0; i < count; i++) {
        vs_list_del(&a->of[i]->link);
        vs_list_add_tail(&a->streams, &a->of[i]->link);
    }
    return count;
}

/* The position of a stream has moved, perhaps by a jump. Under a->lock. */
static void stream_move(struct read_ahead *a, struct read_stream *s,
                        const struct prefetch_stream *p)
{
    bool plays = p->kind == READ_PLAYBACK;
    uint64_t behind = plays ? AHEAD_BEHIND_S * p->bps : 0;

    s->from = p->chunks[0].offset;
    s->to = s->from + p->chunks[0].bytes;
    if (s->run != s->pattern.first) { /* what was read before stays until its memory is needed */
        s->run = s->pattern.first;
        s->passed = s->from;
    }
    if (p->burst_bytes > 0) /* the next burst needs the memory */
        stream_pass(a, s, s->from, plays ? CHUNK_PASSED : CHUNK_COPIED, true);
    else if (s->from > behind)
        stream_pass(a, s, s->from - behind, plays ? CHUNK_PASSED : CHUNK_COPIED, !plays);
}

/* Carry out what the plan says of stream i, but for fetches: they are added to the orders, whose
 * number is returned. Under a->lock. */
static unsigned ahead_apply(struct read_ahead *a, unsigned i, unsigned orders, int64_t now_ns)
{
    const struct prefetch_stream *p = &a->set[i];
    struct read_stream *s = a->of[i];
    uint64_t index;

    s->is_due = p->wants_more;
    s->held_bytes = p->held_bytes;
    if (p->count > 0 && p->kind >= READ_COPY)
        stream_move(a, s, p);
    for (unsigned n = 0; n < p->count; n++) {
        const struct prefetch_chunk *c = &p->chunks[n];
        struct chunk_prefetch *o = &a->orders[orders];

        if (c->cancel)
            chunk_reader_cancel(a->reader, &c->id);
        if (!c->fetch || content_peek(s->content, c->offset, &o->chunk, &index) != 1)
            continue;
        VS_ASSERT(orders < AHEAD_ORDERS_MAX);
        o->ino = s->content->ino;
        o->deadline_ns = now_ns + c->due_ms * VS_NS_PER_MS;
        if (p->kind != READ_PLAYBACK) /* a read that comes earlier hurries the fetch */
            o->deadline_ns += AHEAD_COPY_NS;
        o->needed_ns = o->deadline_ns + AHEAD_KEEP_NS;
        o->use = p->kind == READ_PLAYBACK ? CHUNK_PLAYED : CHUNK_COPIED;
        o->priority = burst_ahead_priority(s, p);
        o->is_burst = p->burst_bytes > 0;
        disk_ahead_expect(a, s, &o->chunk.id);
        orders++;
    }
    return orders;
}

/* Nobody has opened the file again: its chunks may go. Under a->lock. */
static void stream_end(struct read_ahead *a, struct read_stream *s, const struct prefetch_stream *p,
                       struct vs_list *gone)
{
    disk_ahead_end(a, s->content->ino);
    if (p->count > 0)
        stream_pass(a, s, p->chunks[p->count - 1].offset + p->chunks[p->count - 1].bytes,
                    CHUNK_PASSED, false);
    if (s->is_asking) {
        s->is_due = true; /* its answer ends it */
        return;
    }
    vs_list_del(&s->link);
    vs_list_add_tail(gone, &s->link);
}

/* Plan once. Returns the number of orders; *ret_more: others are due, too. Under a->lock, inside a
 * read section. */
static unsigned ahead_plan(struct read_ahead *a, struct vs_list *gone, bool *ret_more)
{
    struct prefetch_limits limits = chunk_reader_limits(a->reader);
    int64_t now_ns = vs_now_ns(a->clock);
    unsigned count, orders = 0;

    burst_ahead_measure(a, &limits, now_ns);
    count = ahead_gather(a, &limits, now_ns, ret_more);
    prefetch_plan(a->set, count, &limits, now_ns);
    for (unsigned i = 0; i < count; i++) {
        orders = ahead_apply(a, i, orders, now_ns);
        if (a->set[i].is_over)
            stream_end(a, a->of[i], &a->set[i], gone);
        else if (a->set[i].kind == READ_PLAYBACK)
            stream_ask_times(a, a->of[i]);
    }
    a->rate.was_busy = a->rate.was_busy || orders > 0;
    return orders;
}

static void ahead_submit(struct read_ahead *a);
static void ahead_linger_set(struct read_ahead *a);

/* Plan once, and start what was ordered. Only one of these jobs exists at a time. */
static void ahead_job(struct vs_job *job)
{
    struct read_ahead *a = vs_container_of(job, struct read_ahead, job);
    struct vs_list gone = VS_LIST_INIT(gone);
    unsigned section = read_section_enter(), orders = 0, started = 0;
    struct chunk_fetch *fills[AHEAD_FILLS_MAX];
    unsigned fill_count = 0;
    bool has_more = false;

    pthread_mutex_lock(&a->lock);
    atomic_store(&a->is_due, false);
    if (!a->is_stopping)
        orders = ahead_plan(a, &gone, &has_more);
    while (orders == 0 && fill_count < AHEAD_FILLS_MAX &&
           (fills[fill_count] = disk_ahead_next(a)) != NULL)
        fill_count++;
    pthread_mutex_unlock(&a->lock);
    for (unsigned i = 0; i < orders; i++) /* only this job uses them */
        started += chunk_reader_prefetch(a->reader, &a->orders[i]);
    for (unsigned i = 0; i < fill_count; i++)
        chunk_fetch_start(fills[i]);
    read_section_leave(section);

    pthread_mutex_lock(&a->lock);
    a->is_planning = false;
    if (has_more && (started > 0 || !vs_list_empty(&gone))) /* else there is no room for them now */
        atomic_store(&a->is_due, true);
    ahead_submit(a);
    ahead_linger_set(a);
    pthread_mutex_unlock(&a->lock);
    streams_free(&gone);
}

/* Under a->lock. */
static void ahead_submit(struct read_ahead *a)
{
    if (!atomic_load(&a->is_due) || a->is_planning || a->is_stopping)
        return;
    a->is_planning = true;
    vs_exec_run(a->exec, &a->job, ahead_job);
}

void read_ahead_run(struct read_ahead *a)
{
    if (a == NULL || !atomic_load(&a->is_due))
        return;
    VS_LOCK_SCOPE(&a->lock);
    ahead_submit(a);
}

/* ---- reads ---- */

/* The stream of a handle. A film that is being played by another handle is taken to be played by
 * this one, too: some players open it twice. Under a->lock. NULL: out of memory. */
static struct read_stream *stream_new(struct read_ahead *a, struct content *c)
{
    struct read_stream *s = calloc(1, sizeof(*s)), *other;

    if (s == NULL)
        return NULL;
    s->owner = a;
    s->content = content_ref(c);
    vs_list_each (other, &a->streams, link) {
        if (other->content->ino == c->ino && other->planned == READ_PLAYBACK)
            s->pattern.pace_bps = other->pattern.pace_bps;
    }
    vs_list_add_tail(&a->streams, &s->link);
    return s;
}

/* Must the plan look at it after this read? */
static bool stream_moved(const struct read_stream *s)
{
    enum read_kind kind = read_pattern_kind(&s->pattern);

    if (kind < READ_COPY)
        return s->planned >= READ_COPY;
    return kind != s->planned || s->pattern.next < s->from || s->pattern.next >= s->to;
}

struct read_advice read_ahead_note(struct read_ahead *a, struct read_cursor *cursor,
                                   struct content *c, uint64_t offset, uint32_t bytes)
{
    const struct probe_pack *pack;
    struct content *old = NULL;
    struct read_stream *s;
    uint64_t from;
    struct read_advice advice = { 0 };
    bool asks;

    if (a == NULL || cursor == NULL)
        return advice;
    pthread_mutex_lock(&a->lock);
    if (cursor->stream == NULL)
        cursor->stream = stream_new(a, c);
    s = cursor->stream;
    if (s == NULL) {
        pthread_mutex_unlock(&a->lock);
        return advice;
    }
    if (s->content != c && !s->is_asking) {
        old = s->content;
        s->content = content_ref(c);
    }
    from = s->pattern.reads == 0 ? bytes : s->pattern.first == 0 ? s->pattern.next : 0;
    pack = stream_open(a, s, c, offset, bytes, &asks);
    read_pattern_note(&s->pattern, offset, bytes, vs_now_ns(a->clock));
    if (stream_moved(s)) {
        s->pattern.is_crowded = stream_is_crowded(a, s);
        s->is_due = true;
        atomic_store(&a->is_due, true);
    }
    advice = stream_advise(a, s);
    if (pack != NULL) { /* under the lock, so that no other read of the handle comes first */
        uint64_t end = probe_chunk_fetch(c, a->reader);

        cursor->reads_probe_chunk = end > 0;
        from = end > from ? end : from;
    } else if (read_pattern_kind(&s->pattern) >= READ_COPY) {
        cursor->reads_probe_chunk = false;
    }
    pthread_mutex_unlock(&a->lock);
    content_put(old);
    if (asks) /* until it has the answer, the stream stays */
        stream_get_times(a, s);
    if (pack != NULL) /* it belongs to `c`, which the caller holds */
        probe_pack_fetch(pack, c, a->reader, from);
    return advice;
}

/* ---- closed handles ---- */

/* The first closed stream may be over. Streams of the same file are looked at with it, because they
 * may need what it does not. */
static void ahead_linger_job(struct vs_job *job)
{
    struct read_ahead *a = vs_container_of(job, struct read_ahead, linger);
    int64_t now_ns = vs_now_ns(a->clock);
    struct read_stream *s, *other;
    VS_LOCK_SCOPE(&a->lock);

    a->is_lingering = false;
    vs_list_each (s, &a->streams, link) {
        if (s->closed_ns == 0 || now_ns - s->closed_ns < PREFETCH_LINGER_NS)
            continue;
        for (struct vs_list *l = a->streams.next; l != &a->streams; l = l->next) {
            other = vs_container_of(l, struct read_stream, link);
            other->is_due = other->is_due || other->content->ino == s->content->ino;
        }
    }
    atomic_store(&a->is_due, true); /* the plan also sets the next timer */
    ahead_submit(a);
}

/* Wake up when the next closed stream may be over. Under a->lock. */
static void ahead_linger_set(struct read_ahead *a)
{
    int64_t now_ns = vs_now_ns(a->clock), first_ns = INT64_MAX;
    const struct read_stream *s;

    vs_list_each (s, &a->streams, link) {
        if (s->closed_ns != 0 && s->closed_ns < first_ns)
            first_ns = s->closed_ns;
    }
    if (first_ns == INT64_MAX || a->is_lingering || a->is_stopping)
        return;
    a->is_lingering = true;
    a->linger.fn = ahead_linger_job;
    first_ns += PREFETCH_LINGER_NS;
    if (first_ns < now_ns + VS_NS_PER_S) /* one that waits for an answer is over, too */
        first_ns = now_ns + VS_NS_PER_S;
    vs_exec_after(a->exec, &a->linger, first_ns - now_ns);
}

void read_ahead_closed(struct read_ahead *a, struct read_cursor *cursor)
{
    struct vs_list gone = VS_LIST_INIT(gone);
    struct read_stream *s;

    if (a == NULL)
        return;
    pthread_mutex_lock(&a->lock);
    s = cursor->stream;
    cursor->stream = NULL;
    if (s != NULL && s->planned < READ_COPY && !s->is_asking) {
        vs_list_del(&s->link); /* nothing was prefetched for it */
        vs_list_add_tail(&gone, &s->link);
    } else if (s != NULL) {
        s->closed_ns = vs_now_ns(a->clock);
        ahead_linger_set(a);
    }
    pthread_mutex_unlock(&a->lock);
    streams_free(&gone);
}

/* ---- figures ---- */

/* How long a film that plays could go on without any fetch. Under a->lock. */
static uint32_t stream_buffered_ms(struct read_ahead *a, struct read_stream *s)
{
    const struct prefetch_limits none = { 0 };
    struct prefetch_stream p;

    ahead_describe(a, s, &p, a->chunks[0], vs_now_ns(a->clock));
    prefetch_plan(&p, 1, &none, vs_now_ns(a->clock));
    return p.buffered_ms;
}

void read_ahead_get_stats(struct read_ahead *a, struct read_ahead_stats *ret)
{
    struct read_stream *s;
    uint64_t sum = 0;
    unsigned plays;

    *ret = (struct read_ahead_stats){ .buffered_ms_min = UINT32_MAX };
    if (a != NULL) {
        VS_LOCK_SCOPE(&a->lock);
        ret->stalls = a->stalls;
        vs_list_each (s, &a->streams, link) {
            enum read_kind kind = read_pattern_kind(&s->pattern);
            uint32_t ms;

            if (s->closed_ns != 0)
                continue;
            ret->streams[kind]++;
            if (kind != READ_PLAYBACK)
                continue;
            ms = stream_buffered_ms(a, s);
            sum += ms;
            if (ms < ret->buffered_ms_min)
                ret->buffered_ms_min = ms;
        }
    }
    plays = ret->streams[READ_PLAYBACK];
    ret->buffered_ms_mean = plays > 0 ? (uint32_t)(sum / plays) : 0;
    if (plays == 0)
        ret->buffered_ms_min = 0;
}

void read_ahead_waited(struct read_ahead *a, struct read_cursor *cursor, int64_t waited_ns)
{
    if (a == NULL || cursor == NULL || waited_ns < READ_FAR_NS)
        return;
    VS_LOCK_SCOPE(&a->lock);
    if (cursor->stream == NULL)
        return;
    read_pattern_waited(&cursor->stream->pattern, waited_ns);
    cursor->stream->disk_plan.waited_ns += waited_ns;
    if (waited_ns < READ_AHEAD_STALL_NS ||
        read_pattern_kind(&cursor->stream->pattern) != READ_PLAYBACK)
        return;
    cursor->stream->stalls++;
    a->stalls++;
}

unsigned read_ahead_list(struct read_ahead *a, enum read_kind kind, struct read_ahead_stream *ret,
                         unsigned max)
{
    struct read_stream *s;
    unsigned count = 0;

    if (a == NULL)
        return 0;
    VS_LOCK_SCOPE(&a->lock);
    vs_list_each (s, &a->streams, link) {
        const struct content_times *times = atomic_load(&s->content->times);

        if (s->closed_ns != 0 || read_pattern_kind(&s->pattern) != kind || count++ >= max)
            continue;
        ret[count - 1] = (struct read_ahead_stream){
            .ino = s->content->ino,
            .size = s->content->size,
            .position = s->pattern.next,
            .pace_bps = s->pattern.pace_bps,
            .film_bps = times != NULL ? times->bps : 0,
            .kind = kind,
            .buffered_ms = kind == READ_PLAYBACK ? stream_buffered_ms(a, s) : 0,
            .stalls = s->stalls,
        };
    }
    return count;
}
