/* trash_index: a ring of blocks of events, with four hash chains that lead from new events to old
 * ones. Events are numbered from 1, and a chain ends where they are forgotten. */
#include "meta/client/trash_index.h"
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/mix.h"
#include "common/base/rand.h"
#include "common/os/memory_size.h"
#include <string.h>
#include <sys/stat.h>

#define BLOCK_EVENTS 4096u
#define BLOCKS_MAX   (TRASH_INDEX_EVENTS_MAX / BLOCK_EVENTS)
#define EVENTS_LEAST (256u << 10)
#define BUCKETS      (1u << 17)
#define KEYS         (TRASH_BY_FOLDER + 1)
#define PATH_BITS    16 /* for each component */
#define PATH_DEPTH   (64 / PATH_BITS)
#define PROBE_EVENTS 1024 /* are searched forwards for a first event */

struct entry {
    uint64_t ino : 48, kind : 8, gains : 1, loses : 1, is_dir : 1;
    uint64_t dir, path;
    uint32_t seq;    /* its low bits */
    uint32_t time_s; /* the latest of this record and all before it */
    uint32_t name;
    uint8_t back[KEYS][3]; /* distance to the previous entry of the chain; 0: there is none */
};
static_assert(sizeof(struct entry) == 48 && TRASH_INDEX_EVENTS_MAX < 1u << 24);

struct trash_index {
    struct meta_client *meta;
    uint64_t seed; /* so that nobody can choose names with the same hash */
    size_t events_max;
    pthread_mutex_t lock; /* guards the rest, and is held while the metadata is read */
    struct trash_state state;
    uint64_t end_seq, complete_from;
    uint64_t oldest_seq;    /* the log has no record before it */
    uint64_t forgotten_seq; /* of the newest entry that was dropped */
    uint32_t forgotten_s, time_s;
    uint64_t time_seq;        /* of the record that has `time_s` */
    uint64_t built_trim_from; /* `trim_from` of the log when the index was begun */
    uint64_t first, end;      /* numbers of entries */
    uint64_t (*heads)[BUCKETS];
    struct entry *blocks[BLOCKS_MAX];
};

/* ---- hashes ---- */

static uint64_t hash_text(uint64_t hash, const char *text, size_t len)
{
    for (size_t at = 0; at < len; at += sizeof(uint64_t)) {
        uint64_t word = 0;

        memcpy(&word, text + at, len - at < sizeof(word) ? len - at : sizeof(word));
        hash = vs_mix64(hash ^ word);
    }
    return hash;
}

uint32_t trash_index_name(const struct trash_index *x, const char *name, size_t len)
{
    return (uint32_t)hash_text(x->seed, name, len);
}

/* A component that the path does not have is 0. */
uint64_t trash_index_path(const struct trash_index *x, const char *path, size_t len)
{
    uint64_t hash = 0;

    for (size_t at = 0, shift = 0; at < len && shift < 64; shift += PATH_BITS) {
        const char *slash = memchr(path + at, '/', len - at);
        const size_t end = slash != NULL ? (size_t)(slash - path) : len;

        hash |= (uint64_t)((uint16_t)hash_text(x->seed, path + at, end - at) | 1u) << shift;
        at = end + 1;
    }
    return hash;
}

bool trash_path_may_be_within(uint64_t path, uint64_t folder)
{
    for (; folder != 0; folder >>= PATH_BITS, path >>= PATH_BITS)
        if ((uint16_t)folder != (uint16_t)path)
            return false;
    return true;
}

unsigned trash_path_depth(uint64_t path)
{
    unsigned depth = 0;

    for (; path != 0; path >>= PATH_BITS)
        depth++;
    return depth;
}

uint64_t trash_path_shorten(uint64_t path, unsigned depth)
{
    return depth < PATH_DEPTH ? path & ((UINT64_C(1) << depth * PATH_BITS) - 1) : path;
}

uint64_t trash_path_move(uint64_t path, uint64_t from, uint64_t to)
{
    if (trash_path_depth(from) == PATH_DEPTH || trash_path_depth(to) == PATH_DEPTH || to == 0)
        return to;
    return to | path >> trash_path_depth(from) * PATH_BITS << trash_path_depth(to) * PATH_BITS;
}

static uint64_t *head_of(struct trash_index *x, enum trash_key key, uint64_t ino, uint32_t name)
{
    if (key == TRASH_BY_FOLDER) /* A top folder has one chain. */
        ino = (uint16_t)ino;
    return &x->heads[key][(vs_mix64(ino) + (key == TRASH_BY_NAME ? name : 0)) % BUCKETS];
}

/* ---- entries ---- */

static struct entry *entry_at(const struct trash_index *x, uint64_t n)
{
    return &x->blocks[n / BLOCK_EVENTS % BLOCKS_MAX][n % BLOCK_EVENTS];
}

static uint64_t seq_at(const struct trash_index *x, uint64_t n)
{
    return x->end_seq - (uint32_t)((uint32_t)x->end_seq - entry_at(x, n)->seq);
}

static void forget_oldest(struct trash_index *x)
{
    struct entry **block = &x->blocks[x->first / BLOCK_EVENTS % BLOCKS_MAX];

    x->forgotten_seq = seq_at(x, x->first);
    x->forgotten_s = entry_at(x, x->first)->time_s;
    if (++x->first % BLOCK_EVENTS == 0)
        free(vs_take(block));
}

static void chain_add(struct trash_index *x, struct entry *e, enum trash_key key, uint64_t ino)
{
    uint64_t *head = head_of(x, key, ino, e->name);
    const uint64_t back = *head >= x->first ? x->end - *head : 0;

    for (size_t n = 0; n < sizeof(e->back[key]); n++)
        e->back[key][n] = (uint8_t)(back >> 8 * n);
    *head = x->end;
}

/* Return the number of the entry before the `n`th in its chain, or 0. */
static uint64_t chain_previous(const struct entry *e, enum trash_key key, uint64_t n)
{
    const uint8_t *bytes = e->back[key];
    const uint64_t back = bytes[0] | (uint64_t)bytes[1] << 8 | (uint64_t)bytes[2] << 16;

    return back != 0 ? n - back : 0;
}

/* Return what TRASH_BY_FOLDER finds the entry by, or 0. */
static uint64_t folder_key_of(const struct entry *e)
{
    if (e->is_dir && e->kind == TRASH_RENAMED)
        return TRASH_MOVED_DIRECTORIES;
    return e->loses || e->kind == TRASH_REWRITTEN ? e->path : 0;
}

static int entry_add(struct trash_index *x, const struct trash_record *t,
                     const struct trash_place *at, int links)
{
    struct entry **block = &x->blocks[x->end / BLOCK_EVENTS % BLOCKS_MAX], *e;

    if (x->end - x->first == x->events_max)
        forget_oldest(x);
    if (*block == NULL && (*block = malloc(BLOCK_EVENTS * sizeof(**block))) == NULL)
        return -ENOMEM;
    e = entry_at(x, x->end);
    *e = (struct entry){ .ino = t->ino,
                         .kind = t->kind,
                         .gains = links > 0,
                         .loses = links < 0,
                         .is_dir = S_ISDIR(t->mode),
                         .dir = links != 0 ? at->dir : 0,
                         .path = trash_index_path(x, at->path, at->path_len),
                         .seq = (uint32_t)t->seq,
                         .time_s = x->time_s,
                         .name = trash_index_name(x, at->name, at->name_len) };
    chain_add(x, e, TRASH_BY_INODE, t->ino);
    if (links != 0) {
        chain_add(x, e, TRASH_BY_DIR, e->dir);
        chain_add(x, e, TRASH_BY_NAME, e->dir);
    }
    if (folder_key_of(e) != 0)
        chain_add(x, e, TRASH_BY_FOLDER, folder_key_of(e));
    x->end++;
    return 0;
}

static int event_add(const struct trash_index *x, uint64_t n, struct trash_events *to)
{
    const struct entry *e = entry_at(x, n);

    if (vs_array_room(to->v, to->count, to->cap) < 0)
        return -ENOMEM;
    to->v[to->count++] = (struct trash_event){ .seq = seq_at(x, n),
                                               .ino = e->ino,
                                               .dir = e->dir,
                                               .path = e->path,
                                               .name = e->name,
                                               .kind = e->kind,
                                               .links = (int8_t)(e->gains - e->loses),
                                               .is_dir = e->is_dir };
    return 0;
}

/* ---- following the log ---- */

static void index_reset(struct trash_index *x)
{
    for (unsigned n = 0; n < BLOCKS_MAX; n++)
        free(vs_take(&x->blocks[n]));
    free(vs_take(&x->heads));
    x->first = x->end = x->end_seq = x->complete_from = x->oldest_seq = 1;
    x->forgotten_seq = 0;
    x->forgotten_s = x->time_s = 0;
}

/* One block less, so that the ring never puts its end into its first block. */
size_t trash_index_capacity(void)
{
    return memory_scale(TRASH_INDEX_EVENTS_MAX - BLOCK_EVENTS, EVENTS_LEAST);
}

struct trash_index *trash_index_new(struct meta_client *meta, size_t events_max)
{
    struct trash_index *x = calloc(1, sizeof(*x));

    if (x == NULL)
        return NULL;
    x->meta = meta;
    x->events_max = trash_index_capacity();
    x->events_max = events_max != 0 && events_max < x->events_max ? events_max : x->events_max;
    vs_rand_system(&x->seed, sizeof(x->seed));
    pthread_mutex_init(&x->lock, NULL);
    index_reset(x);
    return x;
}

void trash_index_free(struct trash_index *x)
{
    if (x == NULL)
        return;
    index_reset(x);
    pthread_mutex_destroy(&x->lock);
    free(x);
}

static int record_add(struct trash_scan *s, const struct trash_record *t)
{
    struct trash_index *x = s->arg;
    const int links = trash_place_links(t);
    int r;

    if (t->seq != x->end_seq)
        x->complete_from = t->seq;
    x->end_seq = t->seq + 1;
    if (t->time.s > x->time_s) {
        x->time_s = t->time.s < UINT32_MAX ? (uint32_t)t->time.s : UINT32_MAX;
        x->time_seq = t->seq;
    }
    r = entry_add(x, t, &t->place, links);
    if (r == 0 && t->kind == TRASH_RENAMED)
        r = entry_add(x, t, &t->new_place, 1);
    if (r < 0) /* The next update begins again. */
        index_reset(x);
    return r;
}

static int oldest_note(struct trash_scan *s, const struct trash_record *t)
{
    *(uint64_t *)s->arg = t->seq;
    return 1;
}

static int forget_expired(struct trash_index *x, uint64_t next_seq)
{
    uint64_t oldest = next_seq;
    struct trash_scan s = { .from = x->oldest_seq, .to = next_seq, .arg = &oldest };
    int r = trash_log_scan(x->meta, &s, oldest_note);

    if (r == 0 && oldest > x->oldest_seq)
        x->oldest_seq = oldest;
    while (x->first < x->end && seq_at(x, x->first) < x->oldest_seq)
        forget_oldest(x);
    return r;
}

static uint64_t min_of(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t max_of(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* Whether the log no longer has the time in the future that the index has (trash_op_redate()). */
static bool was_redated(struct trash_index *x)
{
    const int64_t now_s = vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
    struct vs_buf texts = { 0 };
    struct trash_record t;
    int r;

    if (x->time_s <= now_s + TRASH_CLOCK_MARGIN_S)
        return false;
    r = trash_record_read(x->meta, x->time_seq, &texts, &t);
    vs_buf_close(&texts);
    return r == -ESTALE || (r == 0 && t.time.s < x->time_s);
}

/* The ring forgets the oldest records, but those that outlive a trim are the oldest. */
static bool would_fit_again(const struct trash_index *x, const struct trash_state *s)
{
    return x->forgotten_seq >= x->oldest_seq &&
           s->classes.trim_from > x->built_trim_from + x->events_max / 8;
}

int trash_index_update(struct trash_index *x, struct trash_window *ret)
{
    struct trash_scan s = { .arg = x };
    int r;

    VS_LOCK_SCOPE(&x->lock);
    r = trash_state_read(x->meta, &ret->state);
    s.to = max_of(ret->state.next_seq, 1);
    /* In the first case the metadata was restored from a backup. */
    if (r == 0 && (s.to < x->end_seq || was_redated(x) || would_fit_again(x, &ret->state)))
        index_reset(x);
    if (r == 0 && x->heads == NULL)
        x->built_trim_from = ret->state.classes.trim_from;
    if (r == 0 && x->heads == NULL && (x->heads = calloc(KEYS, sizeof(*x->heads))) == NULL)
        r = -ENOMEM;
    if (r == 0 && ns_time_before(x->state.complete_since, ret->state.complete_since))
        r = forget_expired(x, s.to);
    if (r < 0)
        return r;
    x->state = ret->state;
    s.from = x->end_seq;
    r = trash_log_scan(x->meta, &s, record_add);
    if (r < 0)
        return r;
    if (x->end_seq != s.to)
        x->end_seq = x->complete_from = s.to;
    x->complete_from = max_of(max_of(x->complete_from, x->state.expire_from),
                              max_of(x->oldest_seq, x->forgotten_seq + 1));
    x->complete_from = max_of(x->complete_from, x->state.classes.trim_from);
    ret->complete_from = x->complete_from;
    ret->indexed_from = 0;
    if (x->forgotten_seq >= x->oldest_seq) /* Updates on other threads may forget some more. */
        ret->indexed_from = min_of(x->forgotten_seq + 1 + x->events_max / 8, x->end_seq);
    return 0;
}

/* ---- queries ---- */

uint64_t trash_index_end(struct trash_index *x)
{
    VS_LOCK_SCOPE(&x->lock);
    return x->end_seq;
}

/* Return the number of the first entry that has reached this seq and this time. */
static uint64_t entry_search(const struct trash_index *x, uint64_t seq, int64_t time_s)
{
    uint64_t low = x->first, high = x->end;

    while (low < high) {
        const uint64_t middle = low + (high - low) / 2;

        if (seq_at(x, middle) < seq || entry_at(x, middle)->time_s < time_s)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

uint64_t trash_index_cut(struct trash_index *x, int64_t time_s)
{
    VS_LOCK_SCOPE(&x->lock);
    const uint64_t n = entry_search(x, 0, time_s);

    if (x->forgotten_seq != 0 && x->forgotten_s >= time_s)
        return 0;
    return n < x->end ? seq_at(x, n) : x->end_seq;
}

static bool entry_matches(const struct entry *e, enum trash_key key, uint64_t ino, uint32_t name)
{
    if (key == TRASH_BY_FOLDER)
        return trash_path_may_be_within(folder_key_of(e), ino);
    return (key == TRASH_BY_INODE ? e->ino : e->dir) == ino &&
           (key != TRASH_BY_NAME || e->name == name);
}

int trash_index_find(struct trash_index *x, enum trash_key key, uint64_t ino, uint32_t name,
                     uint64_t from, struct trash_events *ret)
{
    VS_LOCK_SCOPE(&x->lock);
    /* An update on another thread may have failed or forgotten records since the caller's. */
    int r = x->heads == NULL || (from != 0 && from <= x->forgotten_seq) ? -ESTALE : 0;

    ret->count = 0;
    /* A busy directory has a long chain, but its first event is near `from`. */
    if (r == 0 && ret->wants_first)
        for (uint64_t n = entry_search(x, from, 0), end = n + PROBE_EVENTS; n < end && n < x->end;
             n++)
            if (entry_matches(entry_at(x, n), key, ino, name))
                return event_add(x, n, ret);
    for (uint64_t n = r == 0 ? *head_of(x, key, ino, name) : 0;
         r == 0 && n >= x->first && seq_at(x, n) >= from;) {
        const struct entry *e = entry_at(x, n);

        if (entry_matches(e, key, ino, name)) {
            ret->count = ret->wants_first ? 0 : ret->count;
            r = event_add(x, n, ret);
        }
        n = chain_previous(e, key, n);
    }
    for (size_t n = 0; n < ret->count / 2; n++) {
        const struct trash_event newer = ret->v[n];

        ret->v[n] = ret->v[ret->count - 1 - n];
        ret->v[ret->count - 1 - n] = newer;
    }
    return r;
}

int trash_index_next(struct trash_index *x, uint64_t *from, struct trash_events *ret)
{
    int r = 0;

    VS_LOCK_SCOPE(&x->lock);
    ret->count = 0;
    for (uint64_t n = entry_search(x, *from, 0);
         r == 0 && n < x->end && (ret->count < BLOCK_EVENTS || seq_at(x, n) < *from); n++) {
        r = event_add(x, n, ret);
        *from = seq_at(x, n) + 1;
    }
    return r;
}
