/* write: puts written bytes into their layer.
 *
 * Bytes at the end of the tail are appended on the FUSE thread, and the upload makes the only copy.
 * Bytes before it are staged. Bytes a little after it are staged until the tail reaches them,
 * because network file systems write slightly out of order. If bytes are far after the end of the
 * file, the gap becomes a hole. A full staging space causes early checkpoints. Failure: -ENOSPC
 * if these do not help, or the library or a folder is full, and the file can still be written;
 * after an error of an upload all later calls return it. */
#include "common/base/err.h"
#include "common/base/log.h"
#include "fs/mount/folders/usage.h"
#include "fs/mount/write/admission.h"
#include "fs/mount/write/parts.h"

#define STAGING_FULL          ENOBUFS /* an error of this file only; writers get ENOSPC */
/* Each round of early checkpoints frees all staging space, but other writers compete for it. */
#define EARLY_CHECKPOINTS_MAX 8

/* Resolve WFILE_AT_END. The caller holds the lock or is the owner. -EFBIG. */
static int wfile_offset(const struct wfile *w, size_t len, uint64_t *offset)
{
    if (*offset == WFILE_AT_END)
        *offset = w->size;
    return *offset > WFILE_BYTES_MAX - len ? -EFBIG : 0;
}

/* A small file is stored in the metadata. The caller holds the lock or is the owner. */
static bool wfile_needs_nodes(const struct wfile *w, uint64_t write_end)
{
    return write_end > wfile_inline_max(w) || w->size > wfile_inline_max(w);
}

/* A write that only replaces data, or fills what fallocate(2) has allocated, is never refused by
 * the limit of a folder. The caller holds the lock or is the owner. */
static bool wfile_adds_data(const struct wfile *w, uint64_t offset, size_t len)
{
    return offset + len > w->size ||
           extent_set_bytes_in(&w->blocks.ranges, offset, offset + len) < len;
}

/* Say whether this write can be appended without waiting. The caller holds the lock. */
static bool wfile_can_append(const struct wfile *w, uint64_t offset, size_t len)
{
    struct extent e;

    if (w->busy && offset + len > w->partial.append_limit)
        return false;
    if (w->marked_complete || w->tail_closed || wfile_is_outdated(w))
        return false;
    if (offset != wfile_stream_end(w) || offset > w->size)
        return false;
    if (w->tail == NULL && w->base_end > 0)
        return false;
    if (!w->has_form && offset + len > wfile_inline_max(w))
        return false;
    /* Staged bytes in or directly after this range must be removed or appended, which blocks. */
    return !extent_set_next(&w->staged, offset, &e) || e.start > offset + len;
}

static int wfile_append(struct vsfs *fs, struct inode *i, struct wfile *w, uint64_t offset,
                        const void *bytes, size_t len, struct upload_room *room)
{
    const struct usage_file counted = usage_file_of(fs->usage, i);
    int r;

    VS_LOCK_SCOPE(&w->lock);
    if (w->error < 0)
        return w->error;
    r = wfile_offset(w, len, &offset);
    if (r < 0)
        return r;
    if (!wfile_can_append(w, offset, len))
        return -EINPROGRESS;
    if (wfile_adds_data(w, offset, len) && !usage_take(fs->usage, &counted, w->size, offset + len))
        return -EINPROGRESS;
    if (wfile_needs_nodes(w, offset + len) && !admission_take(fs, len))
        return -EINPROGRESS;
    if (w->tail == NULL) {
        r = wfile_tail_start_empty(fs, i, w);
        if (r < 0)
            return r;
    }
    r = upload_append(w->tail, bytes, len, room);
    if (r < 0) {
        w->error = r;
        return r;
    }
    partial_note_write(w, offset, len, 0);
    wfile_blocks_add(w, offset, offset + len);
    wfile_changed(fs, w, offset + len > w->size ? offset + len : w->size);
    return r;
}

int wfile_write(struct vsfs *fs, struct inode *i, uint64_t offset, const void *bytes, size_t len,
                struct upload_room *room)
{
    struct wfile *w;
    int r;

    if (len == 0)
        return 0;
    w = wfile_get(i);
    if (w == NULL)
        return -EBADF;
    r = wfile_append(fs, i, w, offset, bytes, len, room);
    wfile_put(w);
    if (r >= 0)
        atomic_fetch_add(&fs->written_bytes, len);
    return r;
}

/* ---- writes that block ---- */

static int wfile_stage(struct vsfs *fs, struct inode *i, struct wfile *w, uint64_t offset,
                       const void *bytes, size_t len)
{
    uint64_t fresh = len - extent_set_bytes_in(&w->staged, offset, offset + len);
    int r;

    if (w->staging == NULL) {
        struct staging *s;

        r = staging_new(&s, fs);
        if (r < 0)
            return r;
        VS_LOCK_SCOPE(&w->lock);
        w->staging = s;
    }
    r = staging_write(w->staging, offset, bytes, len, fresh);
    if (r < 0)
        return r == -ENOSPC ? -STAGING_FULL : r;
    {
        VS_LOCK_SCOPE(&w->lock);
        r = extent_set_add(&w->staged, offset, offset + len);
    }
    if (r < 0) /* The staging file keeps the bytes, but nobody reads them. */
        staging_uncount(w->staging, fresh);
    else
        i->staged_bytes += fresh;
    return r == -ENOBUFS ? -STAGING_FULL : r;
}

static int wfile_append_wait(struct vsfs *fs, struct inode *i, struct wfile *w, const void *bytes,
                             size_t len)
{
    uint64_t at, covered;
    int r = 0;

    if (w->tail == NULL)
        r = wfile_tail_start(fs, i, w);
    if (r < 0)
        return r;
    at = upload_end(w->tail);
    r = wfile_upload_append(w, w->tail, bytes, len);
    if (r < 0)
        return r;
    covered = extent_set_bytes_in(&w->staged, at, at + len);
    if (covered == 0)
        return 0;
    {
        VS_LOCK_SCOPE(&w->lock);
        /* This cannot fail: nothing before `at` is staged, so no extent is split. */
        r = extent_set_remove(&w->staged, at, at + len);
    }
    staging_punch(w->staging, at, at + len, covered);
    return r;
}

/* Make the bytes up to `to` zero that a truncate has masked. */
int wfile_unmask(struct wfile *w, uint64_t to)
{
    uint64_t end = wfile_stream_end(w);
    int r;

    if (w->size >= end || to <= w->size)
        return 0;
    VS_LOCK_SCOPE(&w->lock);
    r = extent_set_add(&w->zeros, w->size, to < end ? to : end);
    return r == -ENOBUFS ? -ENOSPC : r;
}

/* If bytes are staged directly at the tail's end, append up to WFILE_REORDER_BYTES of them to the
 * tail. */
static int wfile_absorb(struct vsfs *fs, struct inode *i, struct wfile *w)
{
    uint64_t at = wfile_stream_end(w);
    struct extent e;

    if (w->tail_closed || !extent_set_next(&w->staged, at, &e) || e.start != at)
        return 0;
    return wfile_drain(fs, i, w,
                       e.end - at < WFILE_REORDER_BYTES ? e.end : at + WFILE_REORDER_BYTES);
}

static int wfile_place(struct vsfs *fs, struct inode *i, struct wfile *w, uint64_t offset,
                       const uint8_t *bytes, size_t len)
{
    uint64_t end = wfile_stream_end(w);
    size_t before = 0;
    int r;

    if (offset >= w->size && offset > end && offset - end > WFILE_REORDER_BYTES &&
        !w->tail_closed) {
        r = wfile_drain(fs, i, w, offset);
        if (r < 0)
            return r;
        end = offset;
    }
    r = wfile_unmask(w, offset);
    if (r < 0)
        return r;
    if (offset < end)
        before = end - offset < len ? (size_t)(end - offset) : len;
    if (before > 0)
        r = wfile_stage(fs, i, w, offset, bytes, before);
    if (r < 0 || before == len)
        return r;
    if (offset + before == end && !w->tail_closed)
        return wfile_append_wait(fs, i, w, bytes + before, len - before);
    return wfile_stage(fs, i, w, offset + before, bytes + before, len - before);
}

/* Only the owner may call this. */
static int wfile_admit(struct vsfs *fs, struct inode *i, struct wfile *w, uint64_t offset,
                       size_t len)
{
    struct inode_state at;

    if (w->error < 0 || !wfile_needs_nodes(w, offset + len) || admission_take_wait(fs, len) == 0)
        return w->error;
    at = inode_state(i);
    if (!w->partial.has_refused)
        vs_error("%.*s: the library is full -> a write at offset %llu gets ENOSPC; delete files or "
                 "add a disk (vstackfs status)",
                 (int)at.len, at.name, (unsigned long long)offset);
    return -ENOSPC;
}

/* Only the owner may call this. */
static int wfile_write_owned(struct vsfs *fs, struct inode *i, struct wfile *w, uint64_t *offset,
                             const void *bytes, size_t len)
{
    const struct usage_file counted = usage_file_of(fs->usage, i);
    int r = wfile_offset(w, len, offset);

    if (r == 0)
        r = wfile_admit(fs, i, w, *offset, len);
    if (r == 0)
        r = wfile_change(fs, i, w);
    if (r == 0 && wfile_adds_data(w, *offset, len))
        r = usage_take_wait(fs->usage, &counted, w->size, *offset + len);
    if (r == 0 && *offset + len > wfile_inline_max(w))
        wfile_form_find(fs, i, w);
    if (r == 0)
        r = wfile_place(fs, i, w, *offset, bytes, len);
    if (r < 0) {
        usage_set(fs->usage, &counted, w->size);
        return r;
    }
    {
        VS_LOCK_SCOPE(&w->lock);
        wfile_note_overwrite(w, *offset, *offset + len);
        wfile_blocks_add(w, *offset, *offset + len);
        wfile_changed(fs, w, *offset + len > w->size ? *offset + len : w->size);
    }
    return wfile_absorb(fs, i, w);
}

int wfile_write_wait(struct vsfs *fs, struct inode *i, uint64_t offset, const void *bytes,
                     size_t len)
{
    struct wfile *w = wfile_get(i);
    const uint64_t wanted_offset = offset;
    int r;

    if (w == NULL)
        return -EBADF;
    for (unsigned round = 0;; round++) {
        offset = wanted_offset;
        r = wfile_begin_change(fs, i, w);
        if (r == 0)
            r = wfile_write_owned(fs, i, w, &offset, bytes, len);
        if (r != -STAGING_FULL || round == EARLY_CHECKPOINTS_MAX)
            break;
        wfile_end(w);
        partial_free_staging(fs);
    }
    if (r == -STAGING_FULL) {
        staging_log_full(fs);
        r = -ENOSPC;
    }
    {
        VS_LOCK_SCOPE(&w->lock);
        partial_note_write(w, offset == WFILE_AT_END ? w->size : offset, len, r);
    }
    if (r == 0)
        atomic_fetch_add(&fs->written_bytes, len);
    wfile_end(w);
    wfile_put(w);
    return r;
}
