/* disk_cache: an index in memory, threads that read, and one that writes.
 *
 * sched/plan/chunk_cache.h decides what goes. An entry is made before its file is written, and
 * stays until then. The one thread that writes also removes files, so both happen in order. */
#include "sched/disk/disk_cache.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/memory_size.h"
#include "sched/disk/chunk_file.h"
#include "sched/disk/chunk_list.h"
#include "sched/plan/chunk_cache.h"
#include <string.h>
#include <sys/resource.h>

#define READ_THREADS 4
#define WRITER_NICE  19 /* readers first */
#define NEW_NAME     "new"
#define USED_EVERY_S 3600 /* how exactly a file says when it was used */
/* One hint for so many bytes of the cache: they remember more than half as much as it holds. */
#define HINT_BYTES   (8u << 20)
#define HINTS_MIN    256

/* Copies have a 16th of the cache for certain. More they get only from other copies: they come when
 * PLAYED_NEEDED_NS, which is long ago, has not passed yet. */
#define COPIES_SHARE     16
#define PLAYED_NEEDED_NS 1

struct disk_entry {
    struct chunk_cache_entry entry; /* `bytes` are those of the file */
    int64_t used_s;                 /* when a player has used it; 0: never */
    bool is_written;
};

struct disk_cache {
    struct disk_cache_config config;
    struct vs_exec *readers, *writer; /* NULL after the stop */
    pthread_mutex_t lock;             /* the fields below */
    struct chunk_cache kept;          /* of disk_entry.entry */
    struct disk_hints hints;
    struct vs_list reads;  /* of disk_read.link: those that run */
    unsigned late;         /* of them: the stores were asked instead */
    uint64_t queued_bytes; /* of files that are not written yet */
    bool is_stopping, is_watching;
    bool is_full;        /* the last chunk had no room */
    struct vs_job watch; /* a timer, while is_watching */
    pthread_cond_t unwatched;
    struct vs_job list;
    struct disk_cache_stats stats;
};

struct disk_read {
    struct vs_job job;
    struct vs_list link;
    struct disk_cache *cache;
    struct disk_get *get; /* NULL: it was answered, because the disk is late. Under cache->lock */
    struct vs_id chunk;
    struct buf_pool *pool;
    uint32_t chunk_bytes, from, to; /* whole blocks */
    int64_t began_ns;
};

struct disk_write {
    struct vs_job job;
    struct disk_cache *cache;
    struct vs_list gone;  /* of disk_entry.entry.lru: files to remove before */
    struct pool_buf *mem; /* NULL: only note used_s in the file, if it is there */
    const uint8_t *bytes;
    struct vs_id chunk;
    uint32_t chunk_bytes;
    int64_t used_s;
};

static int64_t disk_now_ns(const struct disk_cache *d)
{
    return vs_now_ns(d->config.clock);
}

static int64_t disk_real_s(void)
{
    return vs_real_ns(&vs_clock_system) / VS_NS_PER_S;
}

/* An entry whose file is not written yet stays. */
static bool entry_is_pinned(const struct chunk_cache_entry *e)
{
    return !vs_container_of(e, struct disk_entry, entry)->is_written;
}

static void entry_init(struct disk_entry *e, const struct vs_id *chunk, size_t file_bytes,
                       int64_t used_s)
{
    bool is_played = used_s > 0;

    *e = (struct disk_entry){ .entry = { .id = *chunk,
                                         .bytes = file_bytes,
                                         .use = is_played ? CHUNK_PLAYED : CHUNK_COPIED,
                                         .needed_ns = is_played ? PLAYED_NEEDED_NS : 0 },
                              .used_s = used_s };
}

/* Under d->lock. */
static struct disk_entry *entry_find(struct disk_cache *d, const struct vs_id *chunk)
{
    struct chunk_cache_entry *e = chunk_cache_find(&d->kept, chunk);

    return e != NULL ? vs_container_of(e, struct disk_entry, entry) : NULL;
}

/* Under d->lock. */
static void entry_drop(struct disk_cache *d, struct disk_entry *e)
{
    chunk_cache_remove(&d->kept, &e->entry);
    free(e);
}

static void entries_free(struct vs_list *gone)
{
    struct disk_entry *e;

    vs_list_each (e, gone, entry.lru) {
        vs_list_del(&e->entry.lru);
        free(e);
    }
}

/* Remove the files of these entries, and free them. On the thread that writes. */
static void files_remove(struct disk_cache *d, struct vs_list *gone)
{
    char name[VS_ID_TEXT_BYTES];
    const struct disk_entry *e;

    vs_list_each (e, gone, entry.lru) {
        vs_id_to_text(&e->entry.id, name);
        (void)vs_io_unlink(d->config.io, name); /* what stays is found by the next start */
    }
    entries_free(gone);
}

/* ---- files of earlier mounts ---- */

static void list_add(struct disk_cache *d, const struct chunk_listed *l, struct vs_list *gone)
{
    struct disk_entry *e = calloc(1, sizeof(*e));
    VS_LOCK_SCOPE(&d->lock);

    if (e == NULL || entry_find(d, &l->chunk) != NULL) { /* it was fetched since the start */
        free(e);
        return;
    }
    entry_init(e, &l->chunk, l->file_bytes, l->used_s);
    e->is_written = true;
    chunk_cache_add(&d->kept, &e->entry, disk_now_ns(d), gone);
}

static void list_job(struct vs_job *job)
{
    struct disk_cache *d = vs_container_of(job, struct disk_cache, list);
    struct vs_list gone = VS_LIST_INIT(gone);
    struct chunk_listed *l = NULL;
    size_t count = 0;
    int r;

    (void)setpriority(PRIO_PROCESS, 0, WRITER_NICE); /* of this thread alone, see setpriority(2) */
    (void)vs_io_unlink(d->config.io, NEW_NAME);      /* of a mount that was killed */
    r = chunk_list_read(d->config.io, &l, &count);
    if (r < 0)
        vs_warn("read cache %s: its files cannot be listed: %s -> they are fetched again",
                d->config.path, vs_err_text(r));
    for (size_t i = 0; i < count; i++)
        list_add(d, &l[i], &gone);
    free(l);
    files_remove(d, &gone);
    VS_LOCK_SCOPE(&d->lock);
    d->stats.is_listed = true;
}

/* ---- reads ---- */

static int read_file(const struct disk_read *r, uint8_t *dst)
{
    struct vs_io *io = r->cache->config.io;
    char name[VS_ID_TEXT_BYTES];
    struct vs_file *f;
    int status;

    vs_id_to_text(&r->chunk, name);
    status = vs_io_open(io, name, VS_IO_READ, &f);
    if (status < 0)
        return status;
    status = chunk_file_read(f, &r->chunk, r->chunk_bytes, r->from, r->to, dst);
    vs_file_close(f);
    if (status == -VS_ECORRUPT || status == -EIO) {
        vs_warn("read cache %s: %s: %s -> removed, the chunk is fetched again",
                r->cache->config.path, name, vs_err_text(status));
        (void)vs_io_unlink(io, name); /* while its entry is there nobody writes it again */
    }
    return status;
}

static void get_answer(struct disk_get *g, int status, struct pool_buf *mem, const uint8_t *data)
{
    g->status = status;
    g->mem = mem;
    g->data = data;
    g->done(g);
}

static void read_job(struct vs_job *job)
{
    struct disk_read *r = vs_container_of(job, struct disk_read, job);
    struct pool_buf *mem = pool_buf_new(r->pool, r->to - r->from);
    int status = mem != NULL ? read_file(r, mem->bytes) : -ENOMEM;
    struct disk_cache *d = r->cache;
    struct disk_get *g;

    {
        VS_LOCK_SCOPE(&d->lock);
        struct disk_entry *e = entry_find(d, &r->chunk);

        g = r->get;
        vs_list_del(&r->link);
        d->late -= g == NULL;
        if (status == 0 && g != NULL) {
            d->stats.hits++;
            d->stats.hit_bytes += g->bytes;
        }
        d->stats.corrupt += status == -VS_ECORRUPT;
        if ((status == -VS_ECORRUPT || status == -EIO || status == -ENOENT) && e != NULL &&
            e->is_written)
            entry_drop(d, e);
    }
    if (status < 0 || g == NULL) {
        pool_buf_put(mem);
        mem = NULL;
    }
    if (g != NULL)
        get_answer(g, status, mem, mem != NULL ? mem->bytes + (g->offset - r->from) : NULL);
    free(r);
}

/* The oldest read whose reader can ask the stores; NULL: there is none. Under d->lock. */
static struct disk_read *reads_oldest(struct disk_cache *d)
{
    struct disk_read *r;

    vs_list_each (r, &d->reads, link) {
        if (r->get != NULL && !r->get->is_patient)
            return r;
    }
    return NULL;
}

/* Reads that take too long are answered, so that the stores are asked. */
static void watch_job(struct vs_job *job)
{
    struct disk_cache *d = vs_container_of(job, struct disk_cache, watch);
    struct disk_read *r;

    pthread_mutex_lock(&d->lock);
    while ((r = reads_oldest(d)) != NULL) {
        int64_t left_ns = r->began_ns + DISK_CACHE_LATE_NS - disk_now_ns(d);
        struct disk_get *g = r->get;

        if (left_ns > 0) {
            vs_exec_after(d->config.exec, &d->watch, left_ns);
            break;
        }
        r->get = NULL;
        d->late++;
        d->stats.late++;
        pthread_mutex_unlock(&d->lock);
        get_answer(g, -ETIMEDOUT, NULL, NULL);
        pthread_mutex_lock(&d->lock);
    }
    d->is_watching = r != NULL;
    pthread_cond_broadcast(&d->unwatched);
    pthread_mutex_unlock(&d->lock);
}

bool disk_cache_get(struct disk_cache *d, struct disk_get *g)
{
    uint32_t end = g->offset + g->bytes;
    struct disk_entry *e;
    struct disk_read *r;
    VS_LOCK_SCOPE(&d->lock);

    e = entry_find(d, &g->chunk);
    if (d->is_stopping || (d->late > 0 && !g->is_patient) || e == NULL || !e->is_written)
        return false;
    r = calloc(1, sizeof(*r));
    if (r == NULL)
        return false;
    *r = (struct disk_read){ .cache = d,
                             .get = g,
                             .chunk = g->chunk,
                             .pool = g->pool,
                             .chunk_bytes = g->chunk_bytes,
                             .from = g->offset / CHUNK_FILE_BLOCK_BYTES * CHUNK_FILE_BLOCK_BYTES,
                             .to = g->chunk_bytes,
                             .began_ns = disk_now_ns(d) };
    end = (end + CHUNK_FILE_BLOCK_BYTES - 1) / CHUNK_FILE_BLOCK_BYTES * CHUNK_FILE_BLOCK_BYTES;
    if (end < r->to)
        r->to = end;
    vs_list_add_tail(&d->reads, &r->link);
    if (!d->is_watching) {
        d->is_watching = true;
        d->watch.fn = watch_job;
        vs_exec_after(d->config.exec, &d->watch, DISK_CACHE_LATE_NS);
    }
    vs_exec_run(d->readers, &r->job, read_job);
    return true;
}

/* ---- writes ---- */

/* Let files go if the disk has too little room for one of `file_bytes`, which is queued. -ENOSPC:
 * that is not enough. */
static int disk_make_room(struct disk_cache *d, uint64_t file_bytes)
{
    struct vs_list gone = VS_LIST_INIT(gone);
    struct vs_io_space space;
    uint64_t room, leave, cap;
    bool fits;

    if (vs_io_space(d->config.io, &space) < 0)
        return 0;
    leave = space.total_bytes / 100 * DISK_CACHE_FREE_PERCENT;
    {
        VS_LOCK_SCOPE(&d->lock);
        room = d->kept.used_bytes - d->queued_bytes + space.free_bytes;
        cap = room > leave ? room - leave : 0;
        cap += d->queued_bytes - file_bytes; /* their turn comes later */
        if (cap > d->config.bytes_max)
            cap = d->config.bytes_max;
        chunk_cache_set_cap(&d->kept, cap, disk_now_ns(d), &gone);
        fits = d->kept.used_bytes <= cap;
    }
    files_remove(d, &gone);
    return fits ? 0 : -ENOSPC;
}

static int write_file(const struct disk_write *w)
{
    struct disk_cache *d = w->cache;
    char name[VS_ID_TEXT_BYTES];
    int r;

    vs_id_to_text(&w->chunk, name);
    r = chunk_file_write(d->config.io, NEW_NAME, &w->chunk, w->bytes, w->chunk_bytes, w->used_s);
    if (r == 0)
        r = vs_io_rename(d->config.io, NEW_NAME, name);
    if (r < 0)
        (void)vs_io_unlink(d->config.io, NEW_NAME);
    return r;
}

static void note_used(const struct disk_write *w)
{
    char name[VS_ID_TEXT_BYTES];
    struct vs_file *f;

    vs_id_to_text(&w->chunk, name);
    if (vs_io_open(w->cache->config.io, name, VS_IO_READ, &f) < 0)
        return;
    chunk_file_set_used(f, w->used_s);
    vs_file_close(f);
}

/* A chunk could not be written. Under d->lock. */
static void write_failed(struct disk_cache *d, int status)
{
    if (status != -ENOSPC && status != -EDQUOT) {
        if (!d->stats.has_failed)
            vs_warn("read cache %s: %s -> nothing is written there until the next mount",
                    d->config.path, vs_err_text(status));
        d->stats.has_failed = true;
        return;
    }
    if (!d->is_full)
        vs_warn("read cache %s: its disk is full -> it keeps %llu MiB; free some space there",
                d->config.path, (unsigned long long)(d->kept.used_bytes >> 20));
    d->is_full = true;
    if (status == -EDQUOT) /* the free space of the disk does not say that */
        d->config.bytes_max = d->kept.used_bytes;
}

static void write_job(struct vs_job *job)
{
    struct disk_write *w = vs_container_of(job, struct disk_write, job);
    struct disk_cache *d = w->cache;
    uint64_t file_bytes = w->mem != NULL ? CHUNK_FILE_HEAD_BYTES + (uint64_t)w->chunk_bytes : 0;
    int status;

    files_remove(d, &w->gone);
    status = disk_make_room(d, file_bytes); /* without a chunk: there may be more than before */
    if (w->mem != NULL) {
        if (status == 0)
            status = write_file(w);
        pool_buf_put(w->mem);
        VS_LOCK_SCOPE(&d->lock);
        struct disk_entry *e = entry_find(d, &w->chunk);

        VS_ASSERT(e != NULL && !e->is_written);
        d->queued_bytes -= e->entry.bytes;
        if (status == 0) {
            e->is_written = true;
            d->is_full = false;
            d->stats.written_bytes += e->entry.bytes;
        } else {
            entry_drop(d, e);
            write_failed(d, status);
        }
    }
    if (w->mem == NULL)
        note_used(w);
    free(w);
}

/* ---- what is worth it ---- */

/* Say in the entry's file when it was used, for the next mount. Under d->lock. */
static void entry_note(struct disk_cache *d, const struct disk_entry *e)
{
    struct disk_write *w = calloc(1, sizeof(*w));

    if (w == NULL || d->is_stopping) {
        free(w);
        return;
    }
    *w = (struct disk_write){ .cache = d, .chunk = e->entry.id, .used_s = e->used_s };
    vs_list_init(&w->gone);
    vs_exec_run(d->writer, &w->job, write_job);
}

/* A player uses a chunk that is here. Under d->lock. */
static void entry_played(struct disk_cache *d, struct disk_entry *e)
{
    struct vs_list none = VS_LIST_INIT(none);
    int64_t now_s = disk_real_s();

    if (e->entry.use != CHUNK_PLAYED)
        chunk_cache_set_use(&d->kept, &e->entry, CHUNK_PLAYED, disk_now_ns(d), &none);
    e->entry.needed_ns = PLAYED_NEEDED_NS;
    if (now_s - e->used_s < USED_EVERY_S)
        return;
    e->used_s = now_s;
    entry_note(d, e);
}

void disk_cache_expect(struct disk_cache *d, const struct vs_id *chunk, enum disk_worth worth)
{
    struct disk_entry *e;
    VS_LOCK_SCOPE(&d->lock);

    e = entry_find(d, chunk);
    if (e != NULL && worth == DISK_WORTH_PLAYED)
        entry_played(d, e);
    if (e == NULL)
        disk_hints_expect(&d->hints, chunk, worth);
}

/* Queue the write, for which there is an entry in the index. Under d->lock. */
static void disk_write(struct disk_cache *d, struct disk_write *w, struct disk_entry *e,
                       struct pool_buf *mem)
{
    size_t file_bytes = e->entry.bytes;
    bool is_modest = e->entry.use == CHUNK_PLAYED ||
                     d->kept.use_bytes[CHUNK_COPIED] < d->kept.cap_bytes / COPIES_SHARE;

    vs_list_init(&w->gone);
    chunk_cache_add(&d->kept, &e->entry, is_modest ? disk_now_ns(d) : 0, &w->gone);
    if (entry_find(d, &w->chunk) != NULL) { /* else it found no room, and is in w->gone */
        w->mem = pool_buf_ref(mem);
        d->queued_bytes += file_bytes;
    }
    vs_exec_run(d->writer, &w->job, write_job);
}

void disk_cache_put(struct disk_cache *d, const struct vs_id *chunk, struct pool_buf *mem,
                    const uint8_t *bytes, uint32_t chunk_bytes)
{
    size_t file_bytes = CHUNK_FILE_HEAD_BYTES + (size_t)chunk_bytes;
    enum disk_worth worth;
    struct disk_write *w;
    struct disk_entry *e;
    int64_t used_s;
    VS_LOCK_SCOPE(&d->lock);

    if (d->is_stopping || d->stats.has_failed || entry_find(d, chunk) != NULL ||
        d->queued_bytes + file_bytes > memory_scale(DISK_CACHE_QUEUE_BYTES, file_bytes) ||
        !disk_hints_take(&d->hints, chunk, &worth))
        return;
    w = calloc(1, sizeof(*w));
    e = calloc(1, sizeof(*e));
    if (w == NULL || e == NULL) {
        free(w);
        free(e);
        return;
    }
    used_s = worth == DISK_WORTH_PLAYED ? disk_real_s() : 0;
    *w = (struct disk_write){
        .cache = d, .bytes = bytes, .chunk = *chunk, .chunk_bytes = chunk_bytes, .used_s = used_s
    };
    entry_init(e, chunk, file_bytes, used_s);
    disk_write(d, w, e, mem);
}

bool disk_cache_has(struct disk_cache *d, const struct vs_id *chunk)
{
    VS_LOCK_SCOPE(&d->lock);
    return entry_find(d, chunk) != NULL;
}

bool disk_cache_wants(struct disk_cache *d, const struct vs_id *chunk)
{
    VS_LOCK_SCOPE(&d->lock);
    return d->stats.is_listed && !d->is_stopping && !d->stats.has_failed && !d->is_full &&
           entry_find(d, chunk) == NULL;
}

/* ---- start and stop ---- */

int disk_cache_new(struct disk_cache **ret, const struct disk_cache_config *config)
{
    struct disk_cache *d = calloc(1, sizeof(*d));
    int r;

    if (d == NULL) {
        vs_io_free(config->io);
        return -ENOMEM;
    }
    d->config = *config;
    if (config->clock == NULL)
        d->config.clock = &vs_clock_system;
    pthread_mutex_init(&d->lock, NULL);
    pthread_cond_init(&d->unwatched, NULL);
    vs_list_init(&d->reads);
    chunk_cache_init(&d->kept, config->bytes_max);
    disk_hints_init(&d->hints, HINTS_MIN + config->bytes_max / HINT_BYTES);
    d->kept.is_pinned = entry_is_pinned;
    d->kept.read_bytes_max = SIZE_MAX;
    r = vs_exec_start(&d->readers, "cache-read", READ_THREADS);
    if (r == 0)
        r = vs_exec_start(&d->writer, "cache-write", 1);
    if (r < 0) {
        disk_cache_stop(d);
        disk_cache_free(d);
        return r;
    }
    vs_exec_run(d->writer, &d->list, list_job);
    *ret = d;
    return 0;
}

void disk_cache_stop(struct disk_cache *d)
{
    if (d == NULL)
        return;
    pthread_mutex_lock(&d->lock);
    d->is_stopping = true;
    pthread_mutex_unlock(&d->lock);
    vs_exec_stop(d->readers);
    vs_exec_stop(d->writer);
    d->readers = d->writer = NULL;
    pthread_mutex_lock(&d->lock);
    if (d->is_watching && vs_exec_cancel_after(d->config.exec, &d->watch) == 1)
        d->is_watching = false;
    while (d->is_watching)
        pthread_cond_wait(&d->unwatched, &d->lock);
    pthread_mutex_unlock(&d->lock);
}

void disk_cache_free(struct disk_cache *d)
{
    struct vs_list gone = VS_LIST_INIT(gone);

    if (d == NULL)
        return;
    VS_ASSERT(vs_list_empty(&d->reads) && d->queued_bytes == 0);
    chunk_cache_clear(&d->kept, &gone);
    entries_free(&gone);
    disk_hints_close(&d->hints);
    pthread_cond_destroy(&d->unwatched);
    pthread_mutex_destroy(&d->lock);
    vs_io_free(d->config.io);
    free(d);
}

void disk_cache_get_stats(struct disk_cache *d, struct disk_cache_stats *ret)
{
    VS_LOCK_SCOPE(&d->lock);
    *ret = d->stats;
    ret->bytes = d->kept.used_bytes - d->queued_bytes;
    ret->queued_bytes = d->queued_bytes;
    ret->bytes_max = d->kept.cap_bytes;
    ret->chunks = HASH_COUNT(d->kept.by_id);
}
