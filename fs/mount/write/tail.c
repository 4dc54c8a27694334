/* tail: the upload at the end of a file: starts it, appends to it, and moves staged bytes into it.
 *
 * Now and then an append reads the short chunks at the end of the file back, and stores them again
 * together with the new bytes (fs/mount/write/pieces.h). Failure: if the tail fails, the write
 * state keeps the error for all later calls, because bytes that it took are lost. Other uploads
 * only copy bytes that the layers still have. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "fs/mount/write/parts.h"
#include "fs/mount/write/pieces.h"
#include "ingest/put/wait.h"

static int wfile_upload_failed(struct wfile *w, const struct upload *u, int error)
{
    if (u != w->tail)
        return error;
    VS_LOCK_SCOPE(&w->lock);
    if (w->error == 0)
        w->error = error;
    return w->error;
}

int wfile_upload_new(struct vsfs *fs, struct inode *i, struct wfile *w, uint64_t start,
                     enum wfile_upload kind, struct upload **ret)
{
    struct upload_config config = { .disks = &w->disks,
                                    .ino = i->ino,
                                    .name = w->name,
                                    .name_len = w->name_len,
                                    .offset = start,
                                    .live_cut = start == 0 && kind != WFILE_UPLOAD_PARTIAL,
                                    .allow_inline =
                                        start == 0 && kind == WFILE_UPLOAD_TAIL && !w->is_encrypted,
                                    .inline_bytes_max = wfile_inline_max(w) };
    int r;

    if (w->session == NULL) {
        r = upload_session_new(&w->session, fs->uploads);
        if (r < 0)
            return r;
    }
    /* wfile_append() holds w->lock, which must not precede i->lock. It has the scheme already. */
    if (!config.allow_inline && !w->has_form)
        wfile_form_find(fs, i, w);
    config.session = w->session;
    if (start > 0 && w->base != NULL && w->base->kind == NS_CONTENT_CHUNKS)
        /* This number only helps to describe records. */
        config.chunk_seq = (uint32_t)w->base->head.chunk_count;
    r = upload_new(ret, fs->uploads, &config);
    if (r == 0)
        upload_set_form(*ret, &w->form);
    return r;
}

int wfile_upload_append(struct wfile *w, struct upload *u, const void *bytes, size_t len)
{
    for (size_t done = 0; done < len;) {
        size_t n = len - done < WFILE_COPY_BYTES ? len - done : WFILE_COPY_BYTES;
        int r =
            /* The lock keeps out readers, which call upload_peek(). */
            upload_append_wait(u, (const uint8_t *)bytes + done, n, &w->lock);

        if (r < 0)
            return wfile_upload_failed(w, u, r);
        done += n;
    }
    return 0;
}

int wfile_upload_gap(struct wfile *w, struct upload *u, uint64_t bytes)
{
    static const uint8_t zeros[WFILE_HOLE_BYTES_MIN];
    int r;

    /* A gap at the end is always a hole, which shows that a preallocated file was not filled. */
    if (bytes < WFILE_HOLE_BYTES_MIN && upload_end(u) + bytes != w->size)
        return wfile_upload_append(w, u, zeros, (size_t)bytes);
    {
        VS_LOCK_SCOPE(&w->lock);
        uint64_t at = upload_end(u);

        if (u == w->tail)
            /* After an error SEEK_HOLE only misses this hole. */
            (void)extent_set_add(&w->tail_holes, at, at + bytes);
        r = upload_hole(u, bytes);
    }
    return r < 0 ? wfile_upload_failed(w, u, r) : 0;
}

int wfile_tail_start_empty(struct vsfs *fs, struct inode *i, struct wfile *w)
{
    VS_ASSERT(w->tail == NULL && w->base_end == 0);
    w->tail_start = 0;
    return wfile_upload_new(fs, i, w, 0, WFILE_UPLOAD_TAIL, &w->tail);
}

/* Choose the beginning of the tail if the base ends at `base_end` > 0. */
static int wfile_tail_place(struct wfile *w, uint64_t *ret_start)
{
    const struct mf_chunk *last;
    size_t count, repeated;
    int r;

    if (w->base->kind == NS_CONTENT_INLINE) {
        *ret_start = 0;
        return 0;
    }
    r = wfile_load_chunks(w);
    if (r < 0)
        return r;
    last = wfile_base_chunk(w, w->base_end - 1);
    count = (size_t)(last - w->base_chunks) + 1;
    if (!vs_id_is_zero(&last->id) && last->offset + last->bytes > w->base_end)
        repeated = 1; /* It is truncated. */
    else
        repeated = pieces_to_merge(w->base_chunks, count);
    *ret_start = repeated > 0 ? w->base_chunks[count - repeated].offset : w->base_end;
    return 0;
}

/* Make a new upload that begins at `start` and has the file's bytes up to `end`. It is not the tail
 * yet. */
static int wfile_tail_copy(struct vsfs *fs, struct inode *i, struct wfile *w, uint64_t start,
                           uint64_t end, struct upload **ret)
{
    VS_AUTO_FREE uint8_t *buf = malloc(WFILE_COPY_BYTES);
    struct upload *u;
    int r;

    if (buf == NULL)
        return -ENOMEM;
    r = wfile_upload_new(fs, i, w, start, WFILE_UPLOAD_TAIL, &u);
    if (r < 0)
        return r;
    while (start < end) {
        size_t want = end - start < WFILE_COPY_BYTES ? (size_t)(end - start) : WFILE_COPY_BYTES;
        int64_t n = wfile_view_read(fs, i, w, start, buf, want, true);

        r = n < 0 ? (int)n : n == 0 ? -EIO : wfile_upload_append(w, u, buf, (size_t)n);
        if (r < 0) {
            upload_free(u);
            return r;
        }
        start += (uint64_t)n;
    }
    *ret = u;
    return 0;
}

int wfile_tail_start(struct vsfs *fs, struct inode *i, struct wfile *w)
{
    uint64_t start = 0;
    struct upload *u;
    int r = 0;

    VS_ASSERT(w->tail == NULL);
    if (w->base_end > 0)
        r = wfile_tail_place(w, &start);
    if (r == 0)
        r = wfile_tail_copy(fs, i, w, start, w->base_end, &u);
    if (r < 0)
        return r;
    VS_LOCK_SCOPE(&w->lock);
    w->tail = u;
    w->tail_start = w->base_end = start;
    return 0;
}

int wfile_tail_restart(struct vsfs *fs, struct inode *i, struct wfile *w, uint64_t end)
{
    struct upload *u, *old;
    int r = wfile_tail_copy(fs, i, w, w->tail_start, end, &u);

    if (r < 0)
        return r;
    {
        VS_LOCK_SCOPE(&w->lock);
        old = w->tail;
        w->tail = u;
        w->partial.tail_hashes_base = false;
        extent_set_close(&w->tail_holes);
    }
    upload_free(old);
    return 0;
}

/* Move staged bytes from the tail's end into the tail, at most WFILE_COPY_BYTES. */
static int wfile_drain_staged(struct wfile *w, uint64_t end, uint8_t *buf)
{
    uint64_t at = upload_end(w->tail);
    size_t n = end - at < WFILE_COPY_BYTES ? (size_t)(end - at) : WFILE_COPY_BYTES;
    int r = staging_read(w->staging, at, buf, n);

    if (r == 0)
        r = wfile_upload_append(w, w->tail, buf, n);
    if (r < 0)
        return r;
    {
        VS_LOCK_SCOPE(&w->lock);
        /* This cannot fail, because it removes the start of an extent and splits none. */
        r = extent_set_remove(&w->staged, at, at + n);
        VS_ASSERT(r == 0);
    }
    staging_punch(w->staging, at, at + n, n);
    return 0;
}

int wfile_drain(struct vsfs *fs, struct inode *i, struct wfile *w, uint64_t to)
{
    VS_AUTO_FREE uint8_t *buf = NULL;
    int r = 0;

    if (wfile_stream_end(w) >= to)
        return 0;
    if (w->tail == NULL)
        r = wfile_tail_start(fs, i, w);
    while (r == 0 && upload_end(w->tail) < to) {
        uint64_t at = upload_end(w->tail);
        struct extent e;

        if (!extent_set_next(&w->staged, at, &e) || e.start >= to) {
            r = wfile_upload_gap(w, w->tail, to - at);
        } else if (e.start > at) {
            r = wfile_upload_gap(w, w->tail, e.start - at);
        } else {
            if (buf == NULL)
                buf = malloc(WFILE_COPY_BYTES);
            r = buf == NULL ? -ENOMEM : wfile_drain_staged(w, e.end < to ? e.end : to, buf);
        }
    }
    return r;
}
