/* view: reads the bytes of a file through its layers, for readers and for commits.
 *
 * A read is split into pieces. Under the lock, the layer and the length of a piece are chosen; its
 * bytes are fetched without the lock. If a commit releases them meanwhile, the piece is chosen
 * again. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "fs/mount/write/parts.h"
#include "meta/names/read_section.h"
#include <string.h>

#define VIEW_TRIES_MAX 4 /* tries to read one piece while commits interfere */

enum view_from { VIEW_COPIED, VIEW_STAGED, VIEW_BASE, VIEW_CHUNK };

struct view_piece {
    enum view_from from;
    size_t len;
    struct staging *staging; /* has a reference */
    struct content *base;    /* has a reference */
    struct mf_chunk chunk;
    uint64_t epoch;
};

/* Reduce `len` so that offset + len does not exceed `end`. */
static size_t view_clip(uint64_t offset, size_t len, uint64_t end)
{
    return end - offset < len ? (size_t)(end - offset) : len;
}

/* Choose a piece of base or tail, of at most p->len bytes. */
static int view_stream_piece(struct wfile *w, uint64_t offset, void *dst, struct view_piece *p)
{
    int64_t n;

    if (offset >= wfile_stream_end(w)) {
        memset(dst, 0, p->len);
        p->from = VIEW_COPIED;
        return 0;
    }
    p->len = view_clip(offset, p->len, wfile_stream_end(w));
    if (w->tail == NULL || offset < w->tail_start) {
        p->len = view_clip(offset, p->len, w->base_end);
        p->base = content_ref(w->base);
        p->from = VIEW_BASE;
        return 0;
    }
    n = upload_peek(w->tail, offset, dst, p->len, &p->chunk);
    if (n < 0)
        return (int)n;
    if (n > 0) {
        p->len = (size_t)n;
        p->from = VIEW_COPIED;
        return 0;
    }
    p->len = view_clip(offset, p->len, p->chunk.offset + p->chunk.bytes);
    p->from = VIEW_CHUNK;
    return 0;
}

/* Choose the piece at `offset`, and copy it at once if it is in memory. A length of 0 means the end
 * of the file. */
static int view_decide(struct wfile *w, uint64_t offset, void *dst, size_t len,
                       struct view_piece *p)
{
    uint64_t end;
    bool staged, zeros;

    VS_LOCK_SCOPE(&w->lock);
    *p = (struct view_piece){ .epoch = w->epoch };
    if (offset >= w->size)
        return 0;
    end = w->size;
    staged = extent_set_has(&w->staged, offset, &end);
    zeros = !staged && extent_set_has(&w->zeros, offset, &end);
    p->len = view_clip(offset, len, end);
    if (!staged && !zeros)
        return view_stream_piece(w, offset, dst, p);
    p->from = staged ? VIEW_STAGED : VIEW_COPIED;
    if (staged)
        p->staging = staging_ref(w->staging);
    else
        memset(dst, 0, p->len);
    return 0;
}

static int view_fetch(struct vsfs *fs, struct inode *i, struct view_piece *p, uint64_t offset,
                      void *dst, bool whole)
{
    int64_t n;

    switch (p->from) {
    case VIEW_COPIED:
        return 0;
    case VIEW_STAGED:
        return staging_read(p->staging, offset, dst, p->len);
    case VIEW_CHUNK:
        return chunk_read_wait(fs->reader, &p->chunk, i->ino, offset, dst, p->len, whole);
    case VIEW_BASE:
        n = content_read_wait(p->base, fs->reader, offset, dst, p->len);
        if (n >= 0 && (size_t)n != p->len)
            return -VS_ECORRUPT;
        return n < 0 ? (int)n : 0;
    }
    return -EINVAL;
}

static bool view_is_old(struct wfile *w, const struct view_piece *p)
{
    VS_LOCK_SCOPE(&w->lock);
    return w->epoch != p->epoch;
}

/* Say whether a piece has left the staging file, which then reads as zeros without an error. */
static bool view_is_unstaged(struct wfile *w, uint64_t offset, const struct view_piece *p)
{
    if (p->from != VIEW_STAGED)
        return false;
    VS_LOCK_SCOPE(&w->lock);
    return extent_set_bytes_in(&w->staged, offset, offset + p->len) != p->len;
}

int64_t wfile_view_read(struct vsfs *fs, struct inode *i, struct wfile *w, uint64_t offset,
                        void *dst, size_t len, bool whole)
{
    size_t got = 0;
    unsigned tries = 0;

    while (got < len) {
        uint8_t *to = (uint8_t *)dst + got;
        unsigned section = read_section_enter();
        struct view_piece p;
        int r = view_decide(w, offset + got, to, len - got, &p);

        if (r == 0 && p.len > 0) {
            r = view_fetch(fs, i, &p, offset + got, to, whole);
            staging_put(p.staging);
            content_put(p.base);
        }
        read_section_leave(section);
        if (r == 0 && p.len == 0)
            break;
        if (r < 0 && view_is_old(w, &p) && ++tries < VIEW_TRIES_MAX)
            continue;
        if (r < 0)
            return r;
        if (view_is_unstaged(w, offset + got, &p))
            continue;
        got += p.len;
    }
    return (int64_t)got;
}

int64_t wfile_read_wait(struct vsfs *fs, struct inode *i, uint64_t offset, void *dst, size_t len)
{
    struct wfile *w = wfile_get(i);
    int64_t n = w != NULL ? wfile_view_read(fs, i, w, offset, dst, len, true) : -EBADF;

    wfile_put(w);
    return n;
}

/* ---- chunks of the base ---- */

int wfile_load_chunks(struct wfile *w)
{
    if (w->base_chunks != NULL || w->base == NULL || w->base->kind != NS_CONTENT_CHUNKS)
        return 0;
    return content_chunks_wait(w->base, &w->base_chunks, &w->base_chunk_count);
}

const struct mf_chunk *wfile_base_chunk(const struct wfile *w, uint64_t offset)
{
    int index = mf_segment_find(w->base_chunks, (uint32_t)w->base_chunk_count, offset);

    VS_ASSERT(index >= 0);
    return &w->base_chunks[index];
}
