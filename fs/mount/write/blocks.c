/* blocks: counts what st_blocks shows while a file is being written: the ranges that have data,
 * and those that fallocate(2) has allocated.
 *
 * The count must never be too low. tar takes a file without blocks for one hole, and rsync, which
 * allocates a byte too many, cuts it off only if st_blocks shows it. Failure: if the ranges are too
 * many to list, the whole file counts. An allocation reserves nothing and is not stored, so it ends
 * with the write state; what was not written is a hole then. */
#include "fs/mount/write/parts.h"

void wfile_blocks_add(struct wfile *w, uint64_t start, uint64_t end)
{
    if (extent_set_add(&w->blocks.ranges, start, end) < 0)
        w->blocks.has_overflowed = true;
}

void wfile_blocks_remove(struct wfile *w, uint64_t start, uint64_t end)
{
    (void)extent_set_remove(&w->blocks.ranges, start, end); /* The count stays too high. */
}

void wfile_blocks_allocate(struct wfile *w, uint64_t start, uint64_t end)
{
    handover_set_flags(w->record, HANDOVER_ALLOCATED, HANDOVER_ALLOCATED);
    wfile_blocks_add(w, start, end);
}

void wfile_blocks_add_base(struct wfile *w)
{
    bool knows_holes;

    if (w->blocks.has_base || w->base == NULL)
        return;
    knows_holes = w->base->kind == NS_CONTENT_CHUNKS && w->base->head.hole_count > 0 &&
                  wfile_load_chunks(w) == 0;
    VS_LOCK_SCOPE(&w->lock);
    w->blocks.has_base = true;
    if (!knows_holes) {
        wfile_blocks_add(w, 0, w->base->size);
        return;
    }
    for (const struct mf_chunk *c = w->base_chunks; c < w->base_chunks + w->base_chunk_count; c++)
        if (!vs_id_is_zero(&c->id))
            wfile_blocks_add(w, c->offset, c->offset + c->bytes);
}

uint64_t wfile_blocks_bytes(const struct wfile *w)
{
    const uint64_t listed = w->blocks.ranges.bytes;

    return w->blocks.has_overflowed && listed < w->size ? w->size : listed;
}
