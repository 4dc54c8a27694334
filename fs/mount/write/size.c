/* size: changes the size of a file (truncate and fallocate).
 *
 * Truncating never changes what is committed: the base is shortened in memory; the tail is dropped,
 * begun again if little of it is left, or masked. So a crash before the next commit leaves the old
 * version, even after O_TRUNC; fs/mount/write/partial.c decides when that commit is made. */
#include "common/base/err.h"
#include "fs/mount/folders/usage.h"
#include "fs/mount/write/admission.h"
#include "fs/mount/write/parts.h"
#include <fcntl.h>
#include <linux/falloc.h>

/* Truncate all layers to `size`. If nothing of the tail is left, it is returned, and the caller
 * frees it. The caller holds w->lock. */
static struct upload *wfile_cut_layers(struct wfile *w, uint64_t size)
{
    struct upload *gone = NULL;

    if (w->tail != NULL && size <= w->tail_start) {
        gone = w->tail;
        w->tail = NULL;
        w->tail_closed = w->partial.tail_hashes_base = false;
        extent_set_close(&w->tail_holes);
    }
    if (size == 0 && w->base != NULL && w->base->size > 0)
        w->partial.overwrites = true;
    if (size <= w->partial.refused_offset)
        w->partial.has_refused = false;
    w->partial.copied_end = w->whole_bytes = w->whole_due_bytes = 0;
    if (size < w->base_end)
        w->base_end = size;
    /* This cannot fail: with a range up to the very end, the last extent is shortened and none is
     * split. */
    (void)extent_set_remove(&w->staged, size, UINT64_MAX);
    (void)extent_set_remove(&w->zeros, size, UINT64_MAX);
    wfile_blocks_remove(w, size, UINT64_MAX);
    return gone;
}

static int wfile_cut(struct vsfs *fs, struct inode *i, struct wfile *w, uint64_t size)
{
    uint64_t staged = extent_set_bytes_in(&w->staged, size, UINT64_MAX);
    struct upload *gone;

    if (w->tail != NULL && !w->tail_closed && size > w->tail_start && size < upload_end(w->tail) &&
        size - w->tail_start <= WFILE_RESTART_BYTES_MAX) {
        int r = wfile_tail_restart(fs, i, w, size);

        if (r < 0)
            return r;
    }
    {
        VS_LOCK_SCOPE(&w->lock);
        gone = wfile_cut_layers(w, size);
        wfile_note_overwrite(w, size, WFILE_BYTES_MAX);
        wfile_changed(fs, w, size);
    }
    upload_free(gone);
    if (staged > 0)
        staging_punch(w->staging, size, WFILE_BYTES_MAX, staged);
    return 0;
}

static int wfile_grow(struct vsfs *fs, struct wfile *w, uint64_t size)
{
    int r = wfile_unmask(w, size);

    if (r < 0)
        return r;
    VS_LOCK_SCOPE(&w->lock);
    wfile_changed(fs, w, size);
    return 0;
}

static int wfile_resize(struct vsfs *fs, struct inode *i, struct wfile *w, uint64_t size)
{
    int r;

    if (size == w->size) {
        VS_LOCK_SCOPE(&w->lock);

        wfile_blocks_remove(w, size, UINT64_MAX); /* This frees what KEEP_SIZE has allocated. */
        return w->error;
    }
    r = wfile_change(fs, i, w);
    if (r < 0)
        return r;
    return size < w->size ? wfile_cut(fs, i, w, size) : wfile_grow(fs, w, size);
}

/* Only the owner may call this. */
static void wfile_count_size(struct vsfs *fs, struct inode *i, const struct wfile *w)
{
    const struct usage_file counted = usage_file_of(fs->usage, i);

    usage_set(fs->usage, &counted, w->size);
}

int wfile_truncate(struct vsfs *fs, struct inode *i, uint64_t size)
{
    struct wfile *w;
    int r, l;

    if (size > WFILE_BYTES_MAX)
        return -EFBIG;
    r = wfile_add_handle(fs, i);
    if (r < 0)
        return r;
    w = wfile_get(i);
    if (w == NULL)
        return -EBADF;
    r = wfile_begin_change(fs, i, w);
    if (r == 0)
        r = wfile_resize(fs, i, w, size);
    wfile_count_size(fs, i, w);
    wfile_end(w);
    wfile_put(w);
    l = wfile_remove_handle(fs, i);
    return r < 0 ? r : l;
}

/* ---- fallocate ---- */

static int wfile_zero(struct vsfs *fs, struct wfile *w, uint64_t start, uint64_t end)
{
    uint64_t stream_end = wfile_stream_end(w), staged;
    int r = 0;

    if (end > w->size)
        end = w->size;
    if (start >= end)
        return 0;
    staged = extent_set_bytes_in(&w->staged, start, end);
    {
        VS_LOCK_SCOPE(&w->lock);
        wfile_note_overwrite(w, start, end);
        if (start < stream_end)
            r = extent_set_add(&w->zeros, start, end < stream_end ? end : stream_end);
        if (r == 0)
            r = extent_set_remove(&w->staged, start, end);
        if (r == 0)
            wfile_changed(fs, w, w->size);
    }
    if (r == 0 && staged > 0)
        staging_punch(w->staging, start, end, staged);
    return r == -ENOBUFS ? -ENOSPC : r;
}

/* Check that the parts of the range without data would fit. Nothing is reserved for them. */
static int wfile_check_room(struct vsfs *fs, struct wfile *w, uint64_t start, uint64_t end)
{
    const uint64_t file_end = w->size < end ? w->size : end;
    uint64_t missing = end - (start > file_end ? start : file_end);
    int r = w->error;

    if (r < 0 || end <= wfile_inline_max(w))
        return r;
    if (start < file_end && (r = wfile_load_chunks(w)) < 0)
        return r;
    for (uint64_t at = start, to; at < file_end; at = to) {
        VS_LOCK_SCOPE(&w->lock);

        if (wfile_is_hole(w, at, &to))
            missing += (to < file_end ? to : file_end) - at;
    }
    return admission_has_room(fs, missing) ? 0 : -ENOSPC;
}

static int wfile_check_limit(struct vsfs *fs, struct inode *i, struct wfile *w, uint64_t start,
                             uint64_t end)
{
    const struct usage_file counted = usage_file_of(fs->usage, i);

    wfile_blocks_add_base(w);
    if (end <= w->size && extent_set_bytes_in(&w->blocks.ranges, start, end) == end - start)
        return 0;
    return usage_take_wait(fs->usage, &counted, w->size, end);
}

static int wfile_fallocate_owner(struct vsfs *fs, struct inode *i, struct wfile *w, int mode,
                                 uint64_t start, uint64_t end)
{
    const bool extends = !(mode & FALLOC_FL_KEEP_SIZE) && end > w->size;
    const bool punches = (mode & FALLOC_FL_PUNCH_HOLE) != 0;
    const bool zeroes = punches || (mode & FALLOC_FL_ZERO_RANGE) != 0;
    int r = punches ? 0 : wfile_check_room(fs, w, start, end);

    if (r == 0 && !punches)
        r = wfile_check_limit(fs, i, w, start, end);
    if (r == 0 && (extends || zeroes))
        r = wfile_change(fs, i, w);
    if (r == 0 && zeroes)
        r = wfile_zero(fs, w, start, end);
    if (r == 0 && extends)
        r = wfile_grow(fs, w, end);
    if (r < 0)
        return r;
    wfile_blocks_add_base(w);
    VS_LOCK_SCOPE(&w->lock);
    if (punches)
        wfile_blocks_remove(w, start, end);
    else
        wfile_blocks_allocate(w, start, end);
    return 0;
}

int wfile_fallocate(struct vsfs *fs, struct inode *i, int mode, uint64_t offset, uint64_t len)
{
    struct wfile *w;
    int r;

    if (mode != 0 && mode != FALLOC_FL_KEEP_SIZE && mode != FALLOC_FL_ZERO_RANGE &&
        mode != (FALLOC_FL_ZERO_RANGE | FALLOC_FL_KEEP_SIZE) &&
        mode != (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE))
        return -EOPNOTSUPP;
    if (len == 0)
        return -EINVAL;
    if (offset > WFILE_BYTES_MAX || len > WFILE_BYTES_MAX - offset)
        return -EFBIG;
    w = wfile_get(i);
    if (w == NULL)
        return -EBADF;
    r = wfile_begin_change(fs, i, w);
    if (r == 0)
        r = wfile_fallocate_owner(fs, i, w, mode, offset, offset + len);
    wfile_count_size(fs, i, w);
    wfile_end(w);
    wfile_put(w);
    return r;
}
