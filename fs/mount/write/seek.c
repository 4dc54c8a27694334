/* seek: finds data (SEEK_DATA) and holes (SEEK_HOLE) in all layers of a file, or in the stored
 * content if it has no write state. Inline content has no holes. */
#include "common/base/err.h"
#include "fs/mount/write/parts.h"
#include "meta/names/read_section.h"

bool wfile_is_hole(const struct wfile *w, uint64_t offset, uint64_t *ret_end)
{
    uint64_t stream_end = wfile_stream_end(w);
    const struct mf_chunk *c;

    *ret_end = w->size;
    if (extent_set_has(&w->staged, offset, ret_end))
        return false;
    if (extent_set_has(&w->zeros, offset, ret_end) || offset >= stream_end)
        return true;
    if (w->tail != NULL && offset >= w->tail_start) {
        *ret_end = *ret_end < stream_end ? *ret_end : stream_end;
        return extent_set_has(&w->tail_holes, offset, ret_end);
    }
    *ret_end = *ret_end < w->base_end ? *ret_end : w->base_end;
    if (w->base->kind != NS_CONTENT_CHUNKS)
        return false;
    c = wfile_base_chunk(w, offset);
    if (*ret_end > c->offset + c->bytes)
        *ret_end = c->offset + c->bytes;
    return vs_id_is_zero(&c->id);
}

static int64_t wfile_seek_owner(struct wfile *w, uint64_t offset, bool data)
{
    int r = wfile_load_chunks(w);

    if (r < 0)
        return r;
    if (offset >= w->size)
        return -ENXIO;
    while (offset < w->size) {
        uint64_t end;

        if (wfile_is_hole(w, offset, &end) != data)
            return (int64_t)offset;
        offset = end;
    }
    return data ? -ENXIO : (int64_t)w->size; /* By lseek(2), every file ends with a hole. */
}

static int64_t content_seek(struct content *c, uint64_t offset, bool data)
{
    struct wfile stored = { .size = c->size, .base = c, .base_end = c->size };
    int64_t at = wfile_seek_owner(&stored, offset, data);

    free(stored.base_chunks);
    return at;
}

static int64_t wfile_seek_stored(struct vsfs *fs, struct inode *i, uint64_t offset, bool data)
{
    struct content *c = NULL;
    int64_t r = 0;

    {
        VS_LOCK_SCOPE(&i->lock);
        if (i->content != NULL) /* This is the version that reads of this inode use. */
            c = content_ref(i->content);
    }
    if (c == NULL)
        r = content_load_wait(fs->meta, i->ino, &c, NULL);
    if (r == 0)
        r = content_seek(c, offset, data);
    content_put(c);
    return r;
}

int64_t wfile_seek(struct vsfs *fs, struct inode *i, uint64_t offset, bool data)
{
    struct wfile *w = wfile_get(i);
    int64_t at;

    if (w == NULL) {
        unsigned section = read_section_enter();

        at = wfile_seek_stored(fs, i, offset, data);
        read_section_leave(section);
        return at;
    }
    at = wfile_begin_change(fs, i, w); /* Another mount may have filled the holes of the base. */
    if (at == 0)
        at = wfile_seek_owner(w, offset, data);
    wfile_end(w);
    wfile_put(w);
    return at;
}
