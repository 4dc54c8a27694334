/* peek: reads bytes that an upload has taken: from its window, or from a chunk that is still in
 * memory. For a placed chunk it tells where that is. Bytes are copied outside the lock, from a
 * buffer held by a reference. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "ingest/put/chunk.h"

#include <string.h>

struct up_view up_view_pieces(const struct vs_list *pieces, uint64_t in)
{
    const struct up_piece *p;

    vs_list_each (p, pieces, link) {
        if (in < p->bytes)
            return (struct up_view){ pool_buf_ref(p->buf), p->from + in, p->bytes - in };
        in -= p->bytes;
    }
    VS_ASSERT(!"the bytes are in one of the pieces");
    return (struct up_view){ 0 };
}

static size_t index_at(const struct upload *u, uint64_t offset)
{
    size_t low = 0, high = u->chunk_count;

    while (high - low > 1) {
        size_t mid = low + (high - low) / 2;

        if (u->chunks[mid].offset <= offset)
            low = mid;
        else
            high = mid;
    }
    return low;
}

/* Find the bytes at `offset`. Returns 1 if *ret is a view of them (if its buf is NULL, they are
 * zeros), and 0 if they are in the stored chunk *ret_chunk. */
static int look_locked(struct upload *u, uint64_t offset, struct up_view *ret,
                       struct mf_chunk *ret_chunk)
{
    const struct mf_chunk *entry;
    struct up_chunk *c;
    size_t i;

    if (offset >= u->window_from) {
        *ret = up_view_pieces(&u->window, offset - u->window_from);
        return 1;
    }
    i = index_at(u, offset);
    entry = &u->chunks[i];
    c = upload_live_chunk_locked(u, i);
    offset -= entry->offset;
    if (c != NULL && c->buf != NULL) {
        *ret = (struct up_view){ pool_buf_ref(c->buf), c->from + offset, entry->bytes - offset };
        return 1;
    }
    if (c != NULL) {
        *ret = up_view_pieces(&c->pieces, offset);
        return 1;
    }
    if (vs_id_is_zero(&entry->id)) {
        *ret = (struct up_view){ .bytes = entry->bytes - offset };
        return 1;
    }
    *ret_chunk = *entry;
    return 0;
}

/* Say whether the error of the upload has dropped the byte at `offset`. */
static bool is_dropped(const struct upload *u, uint64_t offset)
{
    size_t count = upload_valid_count(u);

    return u->status < 0 &&
           (count == 0 || offset >= u->chunks[count - 1].offset + u->chunks[count - 1].bytes);
}

int64_t upload_peek(struct upload *u, uint64_t offset, void *dst, size_t len,
                    struct mf_chunk *ret_chunk)
{
    struct up_view view = { 0 };
    int r;

    pthread_mutex_lock(&u->env->lock);
    if (is_dropped(u, offset))
        r = u->status;
    else if (offset < u->start || offset >= u->end)
        r = -EINVAL;
    else
        r = look_locked(u, offset, &view, ret_chunk);
    pthread_mutex_unlock(&u->env->lock);
    if (r <= 0)
        return r;

    if (len > view.bytes)
        len = (size_t)view.bytes;
    if (view.buf != NULL)
        memcpy(dst, view.buf->bytes + view.from, len);
    else
        memset(dst, 0, len);
    pool_buf_put(view.buf);
    return (int64_t)len;
}
