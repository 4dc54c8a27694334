/* trash_index: see the header. meta/model/trash_xattrs.h has the requests. */
#include "meta/client/trash_index.h"
#include "common/base/array.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/list.h"
#include "common/base/mix.h"
#include "common/base/rand.h"
#include <string.h>
#include <sys/stat.h>

#define REQUEST_BYTES_MAX NS_XATTR_NAME_BYTES_MAX
#define UNSENT_BYTES_MAX                                                                           \
    (REQUEST_BYTES_MAX - sizeof(TRASH_READ_INDEX) - sizeof(uint64_t) - 1 - sizeof(struct trash_key))
#define PREFIX_COST    8    /* A prefix takes as long as scanning about so many records. */
#define PREFIXES_CHEAP 1024 /* So many are always looked up. */

#define RECENT_MAX        256
#define RECENT_EVENTS_MAX 4
#define TAIL_RECORDS_MAX  64
#define TAIL_EVENTS_MAX   ((size_t)2 * TAIL_RECORDS_MAX)

/* Send the request that `w` has written, and free that. */
static int request_send(struct meta_client *meta, struct vs_wr *w, struct vs_buf *ret)
{
    struct meta_req q = { .op = META_GETXATTR,
                          .ino = NS_INO_TRASH,
                          .name = (const char *)w->buf->data,
                          .name_len = w->buf->len };
    const int r = w->err < 0 ? w->err : meta_call(meta, &q);

    vs_buf_close(w->buf);
    *ret = q.bytes;
    return r;
}

/* ---- collecting seqs ---- */

static void lookup_begin(struct trash_lookup *l, struct meta_client *meta, uint64_t from,
                         uint64_t indexed_end, uint64_t to)
{
    *l = (struct trash_lookup){ .meta = meta, .from = from, .to = to };
    l->scan_from = indexed_end > from ? indexed_end : from;
}

void trash_lookup_init(struct trash_lookup *l, struct meta_client *meta,
                       const struct trash_state *s, uint64_t from)
{
    lookup_begin(l, meta, from, s->indexed.end, s->next_seq);
}

void trash_lookup_close(struct trash_lookup *l)
{
    free(vs_take(&l->seqs));
    vs_buf_close(&l->unsent);
}

/* Take the seqs of a response, and drop the prefixes that it has finished. */
static int response_take(struct trash_lookup *l, struct vs_rd *rd, struct trash_key *ret_resume)
{
    size_t done_bytes = 0;

    for (uint64_t seq; (seq = vs_rd_u64(rd)) != 0;) {
        if (vs_array_room(l->seqs, l->seq_count, l->seq_cap) < 0)
            return -ENOMEM;
        if (seq < l->scan_from)
            l->seqs[l->seq_count++] = seq;
    }
    for (unsigned done = vs_rd_u8(rd); done > 0 && done_bytes < l->unsent.len; done--)
        done_bytes += 1u + l->unsent.data[done_bytes];
    l->unsent.len -= done_bytes;
    memmove(l->unsent.data, l->unsent.data + done_bytes, l->unsent.len);
    ret_resume->len = vs_rd_u8(rd);
    if (ret_resume->len > sizeof(ret_resume->b) || (done_bytes == 0 && ret_resume->len == 0))
        return -VS_ECORRUPT;
    vs_rd_bytes(rd, ret_resume->b, ret_resume->len);
    if (vs_rd_u64(rd) > l->from && l->needs_all)
        return -ESTALE;
    return vs_rd_done(rd);
}

static int send_prefixes(struct trash_lookup *l)
{
    struct trash_key resume = {};
    int r = 0;

    while (r == 0 && l->unsent.len > 0) {
        struct vs_buf request = { 0 }, response;
        struct vs_wr w = vs_wr_init(&request, REQUEST_BYTES_MAX);
        struct vs_rd rd;

        vs_wr_bytes(&w, TRASH_READ_INDEX, strlen(TRASH_READ_INDEX));
        vs_wr_u64(&w, l->from);
        vs_wr_u8(&w, l->wants_first);
        vs_wr_u8(&w, resume.len);
        vs_wr_bytes(&w, resume.b, resume.len);
        vs_wr_bytes(&w, l->unsent.data, l->unsent.len);
        r = request_send(l->meta, &w, &response);
        rd = vs_rd_init(response.data, response.len);
        if (r == 0)
            r = response_take(l, &rd, &resume);
        vs_buf_close(&response);
    }
    return r;
}

void trash_lookup_add_all(struct trash_lookup *l)
{
    l->scan_from = l->from;
    l->seq_count = l->unsent.len = 0;
}

int trash_lookup_add(struct trash_lookup *l, struct trash_key prefix)
{
    struct vs_wr w = vs_wr_init(&l->unsent, UNSENT_BYTES_MAX);
    int r = 0;

    l->prefix_count++;
    if (l->prefix_count > PREFIXES_CHEAP && l->prefix_count * PREFIX_COST > l->scan_from - l->from)
        trash_lookup_add_all(l);
    if (l->scan_from == l->from)
        return 0;
    if (l->unsent.len + 1 + prefix.len > UNSENT_BYTES_MAX)
        r = send_prefixes(l);
    if (r < 0)
        return r;
    vs_wr_u8(&w, prefix.len);
    vs_wr_bytes(&w, prefix.b, prefix.len);
    return w.err;
}

/* ---- reading their records ---- */

struct visit {
    struct trash_scan scan;
    const struct trash_lookup *lookup;
    trash_scan_fn *fn;
    uint64_t next; /* the seq after the last record that was visited */
};

static int compare_seqs(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return (x > y) - (x < y);
}

static uint64_t next_found(const struct trash_scan *scan, uint64_t seq)
{
    const struct trash_lookup *l = ((const struct visit *)scan)->lookup;
    size_t low = 0, high = l->seq_count;

    if (seq >= l->scan_from)
        return seq;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;

        if (l->seqs[middle] < seq)
            low = middle + 1;
        else
            high = middle;
    }
    return low < l->seq_count ? l->seqs[low] : l->scan_from;
}

static int visit_record(struct trash_scan *scan, const struct trash_record *t)
{
    struct visit *v = vs_container_of(scan, struct visit, scan);
    int r;

    if (v->lookup->needs_all && t->seq != next_found(scan, v->next))
        return -ESTALE;
    r = v->fn(scan, t);
    v->next = r > 0 ? scan->to : t->seq + 1;
    return r;
}

int trash_lookup_visit(struct trash_lookup *l, trash_scan_fn *fn, void *arg)
{
    struct visit v = {
        .scan = { .from = l->from, .to = l->to, .arg = arg, .next_wanted = next_found },
        .lookup = l,
        .fn = fn,
        .next = l->from
    };
    int r = send_prefixes(l);

    if (r < 0)
        return r;
    if (l->seq_count > 0)
        qsort(l->seqs, l->seq_count, sizeof(*l->seqs), compare_seqs);
    r = trash_log_scan(l->meta, &v.scan, visit_record);
    return r == 0 && l->needs_all && next_found(&v.scan, v.next) < l->to ? -ESTALE : r;
}

/* ---- the window ---- */

/* A search from a seq on, and its result. */
struct recent {
    struct recent_key {
        uint64_t state_number, from;
        struct trash_key prefix;
        uint32_t name;
        bool wants_first;
    } key;
    size_t count;
    struct trash_event events[RECENT_EVENTS_MAX];
};

/* All events from a seq on, if they are few, as they are after the cut of `now`. */
struct tail {
    uint64_t state_number, from;
    size_t count;
    struct trash_event events[TAIL_EVENTS_MAX];
};

struct trash_index {
    struct meta_client *meta;
    uint64_t seed;        /* so that nobody can choose names with the same hash */
    pthread_mutex_t lock; /* guards the rest; held while the state or the tail is read */
    uint64_t indexed_end, end;
    struct trash_state state;
    uint64_t state_number; /* counts its changes; 0 before the first update */
    /* The kernel looks up each name of a path for each call, and `ls -l` makes three for a file. */
    struct recent recent[RECENT_MAX];
    struct tail tail;
    /* The last cut that was found. Times are only corrected downwards, so it never moves back. */
    struct ns_time cut_time;
    uint64_t cut;
};

struct trash_index *trash_index_new(struct meta_client *meta)
{
    struct trash_index *x = malloc(sizeof(*x));

    if (x == NULL)
        return NULL;
    *x = (struct trash_index){ .meta = meta, .end = 1 };
    vs_rand_system(&x->seed, sizeof(x->seed));
    pthread_mutex_init(&x->lock, NULL);
    return x;
}

void trash_index_free(struct trash_index *x)
{
    if (x == NULL)
        return;
    pthread_mutex_destroy(&x->lock);
    free(x);
}

static uint64_t end_of(const struct trash_state *s)
{
    return s->next_seq > 0 ? s->next_seq : 1;
}

static int read_state(struct trash_index *x, struct trash_state *ret)
{
    VS_LOCK_SCOPE(&x->lock);
    const int r = trash_state_read(x->meta, ret);

    if (r < 0)
        return r;
    if (end_of(ret) < x->end) /* The metadata was restored from a backup. */
        x->cut = 0;
    x->indexed_end = ret->indexed.end;
    x->end = end_of(ret);
    /* A false change costs only time. */
    /* NOLINTNEXTLINE(bugprone-suspicious-memory-comparison,cert-exp42-c,cert-flp37-c) */
    x->state_number += x->state_number == 0 || memcmp(&x->state, ret, sizeof(*ret)) != 0;
    memcpy(&x->state, ret, sizeof(*ret));
    return 0;
}

struct gap_search {
    uint64_t next, complete_from;
};

static int note_gap(struct trash_scan *scan, const struct trash_record *t)
{
    struct gap_search *g = scan->arg;

    if (t->seq != g->next)
        g->complete_from = t->seq;
    g->next = t->seq + 1;
    return 0;
}

int trash_index_update(struct trash_index *x, struct trash_window *ret)
{
    struct gap_search g;
    struct trash_scan unindexed = { .arg = &g };
    int r = read_state(x, &ret->state);

    if (r < 0)
        return r;
    g.next = g.complete_from = trash_complete_from(&ret->state);
    if (g.next < ret->state.indexed.end)
        g.next = ret->state.indexed.end;
    unindexed.from = g.next;
    unindexed.to = end_of(&ret->state);
    r = trash_log_scan(x->meta, &unindexed, note_gap);
    ret->complete_from = g.next < unindexed.to ? unindexed.to : g.complete_from;
    return r;
}

uint64_t trash_index_end(struct trash_index *x)
{
    VS_LOCK_SCOPE(&x->lock);
    return x->end;
}

/* Return a seq before which no record has reached this time, or 0. A snapshot asks in each call. */
static uint64_t recall_cut(struct trash_index *x, struct ns_time time)
{
    VS_LOCK_SCOPE(&x->lock);
    return time.s == x->cut_time.s && time.ns == x->cut_time.ns ? x->cut : 0;
}

static void remember_cut(struct trash_index *x, struct ns_time time, uint64_t cut)
{
    VS_LOCK_SCOPE(&x->lock);
    x->cut_time = time;
    x->cut = cut <= x->end ? cut : 0;
}

/* Say whether the record has reached this time. One lookup is faster than the search of a cut. */
static bool has_reached(struct trash_index *x, uint64_t seq, struct ns_time time)
{
    struct vs_buf texts = { 0 };
    struct trash_record t;
    const bool has =
        trash_record_read(x->meta, seq, &texts, &t) == 0 && !ns_time_before(t.time, time);

    vs_buf_close(&texts);
    return has;
}

int trash_index_cut(struct trash_index *x, const struct trash_window *w, struct ns_time time,
                    uint64_t *ret)
{
    const uint64_t end = end_of(&w->state);
    uint64_t seq = recall_cut(x, time);
    bool has_more = seq == 0 || seq >= end || !has_reached(x, seq, time);

    while (has_more && seq < end) {
        struct vs_buf request = { 0 }, response;
        struct vs_wr wr = vs_wr_init(&request, REQUEST_BYTES_MAX);
        struct vs_rd rd;
        int r;

        vs_wr_bytes(&wr, TRASH_READ_CUT, strlen(TRASH_READ_CUT));
        vs_wr_u64(&wr, (uint64_t)time.s);
        vs_wr_u32(&wr, time.ns);
        vs_wr_u64(&wr, seq);
        r = request_send(x->meta, &wr, &response);
        rd = vs_rd_init(response.data, response.len);
        seq = vs_rd_u64(&rd);
        has_more = vs_rd_u8(&rd) != 0;
        if (r == 0)
            r = vs_rd_done(&rd);
        vs_buf_close(&response);
        if (r < 0)
            return r;
    }
    *ret = seq < end ? seq : end;
    remember_cut(x, time, *ret);
    return 0;
}

/* ---- events ---- */

uint32_t trash_index_name(const struct trash_index *x, const char *name, size_t len)
{
    uint64_t hash = x->seed;

    for (size_t at = 0; at < len; at += sizeof(uint64_t)) {
        uint64_t word = 0;

        memcpy(&word, name + at, len - at < sizeof(word) ? len - at : sizeof(word));
        hash = vs_mix64(hash ^ word);
    }
    return (uint32_t)hash;
}

static struct trash_event event_of(const struct trash_index *x, const struct trash_record *t,
                                   const struct trash_place *at, int links)
{
    return (struct trash_event){ .seq = t->seq,
                                 .ino = t->ino,
                                 .dir = links != 0 ? at->dir : 0,
                                 .name = trash_index_name(x, at->name, at->name_len),
                                 .kind = t->kind,
                                 .links = (int8_t)links,
                                 .is_dir = S_ISDIR(t->mode) };
}

size_t trash_index_events(const struct trash_index *x, const struct trash_record *t,
                          struct trash_event ret[2])
{
    ret[0] = event_of(x, t, &t->place, trash_place_links(t));
    if (t->kind != TRASH_RENAMED)
        return 1;
    ret[1] = event_of(x, t, &t->new_place, 1);
    return 2;
}

struct event_search {
    const struct trash_index *index;
    enum trash_key_kind kind;
    uint64_t ino;
    uint32_t name;
    struct trash_events *found;
};

static bool event_matches(const struct event_search *q, const struct trash_event *e)
{
    if (q->kind == TRASH_BY_INODE)
        return e->ino == q->ino;
    return e->links != 0 && e->dir == q->ino && (q->kind == TRASH_BY_DIR || e->name == q->name);
}

/* 1: the search is over. */
static int take_matching(const struct event_search *q, const struct trash_event *events,
                         size_t count)
{
    struct trash_events *to = q->found;

    for (size_t n = 0; n < count; n++) {
        if (!event_matches(q, &events[n]))
            continue;
        if (vs_array_room(to->v, to->count, to->cap) < 0)
            return -ENOMEM;
        to->v[to->count++] = events[n];
        if (to->wants_first)
            return 1;
    }
    return 0;
}

static int take_events(struct trash_scan *scan, const struct trash_record *t)
{
    const struct event_search *q = scan->arg;
    struct trash_event events[2];

    return take_matching(q, events, trash_index_events(q->index, t, events));
}

static int tail_add(struct trash_scan *scan, const struct trash_record *t)
{
    struct trash_index *x = scan->arg;

    VS_ASSERT(x->tail.count + 2 <= TAIL_EVENTS_MAX);
    x->tail.count += trash_index_events(x, t, x->tail.events + x->tail.count);
    return 0;
}

/* 1: the search is answered; 0: too many records follow `from`. */
static int search_tail(struct trash_index *x, const struct event_search *q, uint64_t from)
{
    struct trash_lookup l;
    int r = 0;
    VS_LOCK_SCOPE(&x->lock);

    if (from == 0 || from > x->end || x->end - from > TAIL_RECORDS_MAX)
        return 0;
    if (x->tail.state_number != x->state_number || x->tail.from != from) {
        lookup_begin(&l, x->meta, from, from, x->end);
        l.needs_all = true;
        x->tail.count = 0;
        r = trash_lookup_visit(&l, tail_add, x);
        trash_lookup_close(&l);
        x->tail.state_number = x->state_number;
        x->tail.from = r == 0 ? from : 0;
    }
    if (r == 0)
        r = take_matching(q, x->tail.events, x->tail.count);
    return r < 0 ? r : 1;
}

static bool recent_key_equal(const struct recent_key *a, const struct recent_key *b)
{
    return a->state_number == b->state_number && a->from == b->from && a->name == b->name &&
           a->wants_first == b->wants_first && a->prefix.len == b->prefix.len &&
           memcmp(a->prefix.b, b->prefix.b, a->prefix.len) == 0;
}

static struct recent *recent_slot(struct trash_index *x, const struct event_search *q)
{
    return &x->recent[vs_mix64(vs_mix64(q->ino) ^ (uint64_t)q->name << 8 ^ q->kind) % RECENT_MAX];
}

/* 1: `ret` has the result of the same search; 0: it is not known. */
static int recall_events(struct trash_index *x, const struct recent *slot,
                         const struct recent_key *key, struct trash_events *ret)
{
    VS_LOCK_SCOPE(&x->lock);

    if (!recent_key_equal(&slot->key, key))
        return 0;
    for (size_t n = 0; n < slot->count; n++) {
        if (vs_array_room(ret->v, ret->count, ret->cap) < 0)
            return -ENOMEM;
        ret->v[ret->count++] = slot->events[n];
    }
    return 1;
}

/* From a seq on the log is complete, so its events change only with the state. Older records may
 * leave it unnoticed. */
static void remember_events(struct trash_index *x, struct recent *slot,
                            const struct recent_key *key, const struct trash_events *found)
{
    VS_LOCK_SCOPE(&x->lock);

    if (key->from == 0 || found->count > RECENT_EVENTS_MAX)
        return;
    slot->key = *key;
    slot->count = found->count;
    for (size_t n = 0; n < found->count; n++)
        slot->events[n] = found->v[n];
}

int trash_index_find(struct trash_index *x, enum trash_key_kind kind, uint64_t ino,
                     const char *name, uint64_t from, struct trash_events *ret)
{
    struct event_search q = { .index = x, .kind = kind, .ino = ino, .found = ret };
    struct trash_key prefix = kind == TRASH_BY_INODE ? trash_key_inode(ino) : trash_key_dir(ino);
    struct trash_lookup l;
    struct recent_key key;
    int r;

    if (kind == TRASH_BY_NAME) {
        VS_ASSERT(!ret->wants_first); /* The first key may be that of another name. */
        q.name = trash_index_name(x, name, strlen(name));
        prefix = trash_key_name(ino, name, strlen(name));
    }
    pthread_mutex_lock(&x->lock);
    lookup_begin(&l, x->meta, from, x->indexed_end, x->end);
    key = (struct recent_key){ x->state_number, from, prefix, q.name, ret->wants_first };
    pthread_mutex_unlock(&x->lock);
    l.wants_first = ret->wants_first;
    l.needs_all = from != 0;
    ret->count = 0;
    r = search_tail(x, &q, from);
    if (r == 0)
        r = recall_events(x, recent_slot(x, &q), &key, ret);
    if (r != 0)
        return r < 0 ? r : 0;
    r = trash_lookup_add(&l, prefix);
    if (r == 0)
        r = trash_lookup_visit(&l, take_events, &q);
    trash_lookup_close(&l);
    if (r == 0)
        remember_events(x, recent_slot(x, &q), &key, ret);
    return r;
}
