/* Reads fragments and lists them; holds them in place while they are sent.
 *
 * Happy path: the index gives the place; the record's header gives the CRC table, the payload is
 * read straight into the caller's memory; then the index is asked again, because a fragment that
 * was deleted meanwhile may have been punched under the read.
 * Failure modes: a damaged header, or a file that cannot be read, is -VS_ECORRUPT, and the fragment
 * is marked as damaged, so that a put can replace it. The payload is not checked here: the reader
 * does that. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "node/disk/impl.h"
#include "node/disk/page_cache.h"
#include "node/store/store_request.h"

#include <string.h>
#include <sys/uio.h>

#define STREAMED_BYTES_MIN (512u << 10)

/* Copy the live entry of `key`. With `h`, its payload is not punched until the hold ends. */
static int find_live(struct sb_store *s, const struct frag_key *key, struct store_hold *h,
                     struct sb_entry *ret)
{
    struct sb_entry e;
    VS_LOCK_SCOPE(&s->lock);

    if (s->state == STORE_DOWN)
        return -VS_EDOWN;
    if (!sb_index_find(&s->index, key, &e) || (e.flags & SB_LIVE) == 0)
        return -ENOENT;
    *ret = e;
    if (h == NULL)
        return 0;
    h->place = sb_place(e.sb, e.offset_block); /* Several holds may have the same place. */
    return vs_table_add(s->holds, place, sizeof(h->place), h) ? 0 : -ENOMEM;
}

bool sb_mark_bad(struct sb_store *s, const struct frag_key *key, uint64_t birth)
{
    struct sb_entry e;

    if (!sb_index_find(&s->index, key, &e) || (e.flags & SB_LIVE) == 0 ||
        sb_entry_birth(&e) != birth)
        return false;
    if ((e.flags & SB_BAD) == 0) {
        e.flags |= SB_BAD;
        VS_ASSERT(sb_index_set(&s->index, &e) == 0);
        s->held.damaged += frag_sum_counts(key);
        s->corrupt_records++;
        sb_history_note_damage(s);
        /* Only a checkpoint has this flag, so one is due now. */
        sb_changes_add(&s->changes, key);
        s->changes.replay_bytes += s->config.checkpoint_bytes;
    }
    return true;
}

/* Return the status of a read of `e` that gave `r`. The index is read again: -ENOENT means that the
 * fragment was deleted or replaced meanwhile. */
static int status_after_read(struct sb_store *s, const struct frag_key *key,
                             const struct sb_entry *e, int r)
{
    struct sb_entry now;
    VS_LOCK_SCOPE(&s->lock);

    if (s->state == STORE_DOWN)
        return -VS_EDOWN;
    if (!sb_index_find(&s->index, key, &now) || (now.flags & SB_LIVE) == 0 ||
        sb_entry_birth(&now) != sb_entry_birth(e))
        return -ENOENT;
    if (r == 0 || r == -EINVAL || r == -ENOMEM)
        return r;
    /* This process is short of descriptors, which says nothing about the file. */
    if (r == -EMFILE || r == -ENFILE)
        return -EAGAIN;
    if (r == -EACCES || r == -EPERM || r == -EROFS)
        return -VS_EDOWN;
    sb_mark_bad(s, key, sb_entry_birth(e));
    return -VS_ECORRUPT;
}

static bool header_is(const struct sb_record *rec, const struct frag_key *key,
                      const struct sb_entry *e)
{
    return rec->type == SB_DATA && frag_key_cmp(&rec->key, key) == 0 &&
           rec->birth == sb_entry_birth(e) && rec->payload_bytes == e->payload_bytes;
}

/* Read and check the record's header. */
static int read_header(struct sb_file *f, const struct frag_key *key, const struct sb_entry *e,
                       struct sb_record *rec)
{
    int r;

    r = sb_file_read_record(f->fd, f->id, f->salt, (uint64_t)e->offset_block * SB_BLOCK_BYTES, rec);
    if (r < 0)
        return r;
    return header_is(rec, key, e) ? 0 : -VS_ECORRUPT;
}

/* Return where a range of the payload lies in the file. It is cut at the end of the payload. */
static struct file_range payload_range(const struct sb_entry *e, uint32_t first, uint32_t bytes)
{
    uint32_t left = first < e->payload_bytes ? e->payload_bytes - first : 0;

    return (struct file_range){ ((uint64_t)e->offset_block + 1) * SB_BLOCK_BYTES + first,
                                bytes < left ? bytes : left };
}

/* Whoever reads a large fragment in full will probably read the next one, so the kernel's
 * read-ahead pays. For other reads it would double the bytes that are read from the disk. */
static bool is_streamed(const struct sb_entry *e, struct file_range range)
{
    return range.bytes == e->payload_bytes && range.bytes >= STREAMED_BYTES_MIN;
}

/* Request the header together with the range, so that the read waits for the disk only once. */
static void request_record(int fd, const struct sb_entry *e, struct file_range range)
{
    struct file_range header = { (uint64_t)e->offset_block * SB_BLOCK_BYTES, SB_BLOCK_BYTES };
    bool is_adjacent = range.offset == header.offset + header.bytes;

    if (is_adjacent)
        header.bytes += range.bytes;
    page_cache_request(fd, header);
    if (!is_adjacent)
        page_cache_request(fd, range);
}

/* ---- the queue of a hard disk ---- */

struct queued_job {
    struct queued_read read;
    struct vs_job *job;
};

/* The caller holds s->lock. */
static bool is_queued(const struct sb_store *s, enum store_priority priority)
{
    return priority != STORE_READ_NOW && s->space.disk_type == DISK_HDD;
}

/* Give the disk to the next queued read. The caller holds s->lock. */
static void queue_advance(struct sb_store *s)
{
    struct queued_read *next = read_queue_take(&s->reads);
    VS_AUTO_FREE struct queued_job *q =
        next != NULL ? vs_container_of(next, struct queued_job, read) : NULL;

    s->reading = q != NULL ? q->job : NULL;
    if (s->reading != NULL)
        vs_exec_submit(s->read_exec, s->reading);
}

/* False: the job is not for the queue, or there is no memory. */
static bool queue_add(struct sb_store *s, struct vs_job *job, const struct frag_key *key,
                      enum store_priority priority)
{
    VS_LOCK_SCOPE(&s->lock);
    struct sb_entry e;
    const bool is_found = is_queued(s, priority) && sb_index_find(&s->index, key, &e);
    struct queued_job *q = is_found && (e.flags & SB_LIVE) != 0 ? calloc(1, sizeof(*q)) : NULL;

    if (q == NULL)
        return false;
    q->job = job;
    q->read.from = sb_place(e.sb, e.offset_block);
    q->read.to = q->read.from + 1 + sb_padded(e.payload_bytes) / SB_BLOCK_BYTES;
    q->read.is_for_player = priority == STORE_READ_SOON;
    read_queue_add(&s->reads, &q->read);
    if (s->reading == NULL)
        queue_advance(s);
    return true;
}

/* The queue occupies one thread at most, so an urgent read does not wait for it. */
void sb_read_submit(struct sb_store *s, struct vs_job *job, const struct frag_key *key,
                    enum store_priority priority)
{
    if (priority == STORE_READ_NOW || !queue_add(s, job, key, priority))
        vs_exec_submit(s->read_exec, job);
}

/* The job no longer needs the disk. Call this before its callback, which takes time. */
static void queue_leave(struct sb_store *s, const struct vs_job *job, enum store_priority priority)
{
    if (priority == STORE_READ_NOW)
        return;
    VS_LOCK_SCOPE(&s->lock);
    if (s->reading == job)
        queue_advance(s);
}

/* ---- get: reading a payload ---- */

static int get_read(struct sb_file *f, struct store_get *g, const struct sb_entry *e)
{
    struct file_range range = payload_range(e, g->offset, g->bytes);
    int fd = vs_file_fd(f->fd);
    struct sb_record rec;
    int64_t bytes;
    int r;

    if (fd >= 0 && !is_streamed(e, range))
        request_record(fd, e, range);
    r = read_header(f, &g->key, e, &rec);
    if (r < 0)
        return r;
    bytes = store_get_bytes(g, rec.payload_bytes);
    if (bytes < 0)
        return (int)bytes;
    r = vs_file_pread_full(f->fd, g->dst, (size_t)bytes, rec.offset + SB_BLOCK_BYTES + g->offset);
    if (r < 0)
        return r;
    memcpy(g->crc, rec.crc, sizeof(g->crc));
    g->payload_bytes = rec.payload_bytes;
    g->got_bytes = (uint32_t)bytes;
    return 0;
}

static int get_run(struct sb_store *s, struct store_get *g)
{
    struct sb_entry e;
    struct sb_file *f;
    int r;

    r = store_get_check(g);
    if (r == 0)
        r = find_live(s, &g->key, NULL, &e);
    if (r < 0)
        return r;
    r = sb_files_pin(&s->files, e.sb, &f);
    if (r == 0) {
        r = get_read(f, g, &e);
        sb_files_unpin(&s->files, f);
    }
    return status_after_read(s, &g->key, &e, r);
}

void sb_get_job(struct vs_job *job)
{
    struct store_get *g = vs_container_of(job, struct store_get, job);
    struct sb_store *s = g->store;

    if (g->status == 0)
        g->status = get_run(s, g);
    queue_leave(s, job, g->priority);
    if (g->status < 0)
        g->got_bytes = g->payload_bytes = 0;
    g->done(g);
    sb_store_leave(s, 1);
}

/* ---- stat: reading a header ---- */

/* Does the payload match its checksums? */
static int payload_verify(struct sb_file *f, const struct sb_record *rec)
{
    VS_AUTO_FREE uint8_t *bytes = malloc(rec->payload_bytes + 1);
    VS_AUTO_FREE uint32_t *crc = calloc(FRAG_BLOCKS_MAX, sizeof(*crc));
    unsigned blocks;
    int r;

    if (bytes == NULL || crc == NULL)
        return -ENOMEM;
    r = vs_file_pread_full(f->fd, bytes, rec->payload_bytes, rec->offset + SB_BLOCK_BYTES);
    if (r < 0)
        return r;
    blocks = frag_crc_table(bytes, rec->payload_bytes, crc);
    return memcmp(crc, rec->crc, blocks * sizeof(*crc)) == 0 ? 0 : -VS_ECORRUPT;
}

/* A verification is evidence about the disk, so it must not be served from the page cache. The
 * request prevents read-ahead, which the next verification would drop and read again. */
static void reload_record(struct sb_file *f, const struct sb_entry *e)
{
    const int fd = vs_file_fd(f->fd);

    vs_file_drop_cache(f->fd, (uint64_t)e->offset_block * SB_BLOCK_BYTES,
                       SB_BLOCK_BYTES + sb_padded(e->payload_bytes));
    if (fd >= 0)
        request_record(fd, e, payload_range(e, 0, e->payload_bytes));
}

static int stat_run(struct sb_store *s, struct store_stat *st)
{
    struct sb_record rec;
    struct sb_entry e;
    struct sb_file *f;
    int r;

    r = find_live(s, &st->key, NULL, &e);
    if (r < 0)
        return r;
    r = sb_files_pin(&s->files, e.sb, &f);
    if (r == 0) {
        if (st->verify)
            reload_record(f, &e);
        r = read_header(f, &st->key, &e, &rec);
        if (r == 0 && st->verify)
            r = payload_verify(f, &rec);
        sb_files_unpin(&s->files, f);
    }
    r = status_after_read(s, &st->key, &e, r);
    if (r < 0)
        return r;
    st->payload_bytes = rec.payload_bytes;
    st->table_crc = rec.table_crc;
    memcpy(st->sha256, rec.sha256, sizeof(st->sha256));
    st->note = rec.note;
    st->is_damaged = (e.flags & SB_BAD) != 0;
    return 0;
}

void sb_stat_job(struct vs_job *job)
{
    struct store_stat *st = vs_container_of(job, struct store_stat, job);
    struct sb_store *s = st->store;

    if (st->status == 0)
        st->status = stat_run(s, st);
    st->done(st);
    sb_store_leave(s, 1);
}

/* ---- hold: keeping a payload in place while it is sent ---- */

/* Read the record's header if it is in the page cache. */
static int hold_header_now(struct sb_file *f, const struct sb_entry *e, struct sb_record *rec)
{
    uint64_t offset = (uint64_t)e->offset_block * SB_BLOCK_BYTES;
    uint8_t block[SB_BLOCK_BYTES];
    struct iovec one = { block, sizeof(block) };
    int fd = vs_file_fd(f->fd);

    if (fd < 0 || preadv2(fd, &one, 1, (off_t)offset, RWF_NOWAIT) != sizeof(block))
        return -EAGAIN;
    /* A damaged header is left to sb_hold_job(), which may wait for the disk to read it again. */
    return sb_record_check_at(block, f->id, f->salt, offset, rec) < 0 ? -EAGAIN : 0;
}

static bool is_hard_disk(struct sb_store *s)
{
    VS_LOCK_SCOPE(&s->lock);

    return s->space.disk_type == DISK_HDD;
}

/* The range must be in the page cache, because a sendfile(2) that waits for a disk would block the
 * other connections of its thread. */
static int hold_read(struct sb_file *f, struct store_hold *h, const struct sb_entry *e, bool wait)
{
    struct file_range range = payload_range(e, h->first, h->bytes);
    /* A hard disk gets each range in one piece, so that it does not seek to others meanwhile. */
    bool is_exact = !is_streamed(e, range) || is_hard_disk(h->store);
    int fd = vs_file_fd(f->fd);
    struct sb_record rec;
    int r;

    if (!wait && !is_exact)
        return -EAGAIN; /* A probe that misses would shrink the kernel's read-ahead window. */
    if (wait && is_exact && fd >= 0)
        request_record(fd, e, range);
    r = wait ? read_header(f, &h->key, e, &rec) : hold_header_now(f, e, &rec);
    if (r == 0 && !header_is(&rec, &h->key, e))
        r = wait ? -VS_ECORRUPT : -EAGAIN;
    if (r < 0)
        return r;
    if (fd < 0)
        return fd;
    h->fd = fd;
    h->offset = rec.offset + SB_BLOCK_BYTES;
    h->payload_bytes = rec.payload_bytes;
    h->table_crc = rec.table_crc;
    memcpy(h->sha256, rec.sha256, sizeof(h->sha256));
    memcpy(h->crc, rec.crc, sizeof(h->crc));
    h->note = rec.note;
    if (wait)
        return page_cache_wait(fd, range);
    page_cache_request(fd, range); /* The disk works while a thread of the store wakes up. */
    return page_cache_probe(fd, range);
}

static int hold_run(struct sb_store *s, struct store_hold *h, bool wait)
{
    struct sb_entry e;
    struct sb_file *f;
    int r;

    h->priv = NULL;
    r = find_live(s, &h->key, h, &e);
    if (r < 0)
        return r;
    r = wait ? sb_files_pin(&s->files, e.sb, &f) : sb_files_pin_open(&s->files, e.sb, &f);
    if (r == 0) {
        h->priv = f;
        r = hold_read(f, h, &e, wait);
    }
    if (r != -EOPNOTSUPP && (wait || r != -EAGAIN))
        r = status_after_read(s, &h->key, &e, r);
    if (r < 0)
        sb_hold_end(s, h);
    return r;
}

void sb_hold_end(struct sb_store *s, struct store_hold *h)
{
    if (h->priv != NULL)
        sb_files_unpin(&s->files, h->priv);
    VS_LOCK_SCOPE(&s->lock);
    HASH_DEL(s->holds, h);
}

void sb_hold_job(struct vs_job *job)
{
    struct store_hold *h = vs_container_of(job, struct store_hold, job);
    struct sb_store *s = h->store;

    if (h->status == 0)
        h->status = hold_run(s, h, true);
    queue_leave(s, job, h->priority);
    h->done(h);
    sb_store_leave(s, 1);
}

int sb_hold_now(struct sb_store *s, struct store_hold *h)
{
    bool must_queue;

    pthread_mutex_lock(&s->lock);
    must_queue = is_queued(s, h->priority);
    pthread_mutex_unlock(&s->lock);
    /* Even with RWF_NOWAIT, a miss makes the kernel read from the disk, out of turn. */
    return must_queue ? -EAGAIN : hold_run(s, h, false);
}

/* ---- list: reading keys ---- */

bool sb_slice_next(struct sb_store *s, struct sb_slice *slice)
{
    VS_LOCK_SCOPE(&s->lock);

    slice->count = sb_index_page(&s->index, &slice->after, slice->v, SB_SLICE_ENTRIES);
    if (slice->count > 0)
        slice->after = sb_entry_key(&slice->v[slice->count - 1]);
    return slice->count > 0;
}

static void list_run(struct sb_store *s, struct store_list *l)
{
    struct sb_slice slice = { .after = l->after };

    while (l->keys_count < l->keys_max && sb_slice_next(s, &slice))
        for (uint32_t i = 0; i < slice.count && l->keys_count < l->keys_max; i++) {
            const struct sb_entry *e = &slice.v[i];

            if ((e->flags & SB_LIVE) == 0 || !store_list_wants(l, (e->flags & SB_BAD) != 0))
                continue;
            if (l->sizes != NULL)
                l->sizes[l->keys_count] = e->payload_bytes;
            l->keys[l->keys_count++] = sb_entry_key(e);
        }
}

void sb_list_job(struct vs_job *job)
{
    struct store_list *l = vs_container_of(job, struct store_list, job);
    struct sb_store *s = l->store;

    if (l->status == 0 && sb_store_is_down(s))
        l->status = -VS_EDOWN;
    if (l->status == 0)
        list_run(s, l);
    l->done(l);
    sb_store_leave(s, 1);
}
