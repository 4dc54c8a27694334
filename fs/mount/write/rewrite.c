/* rewrite: decides which chunks of a file can be kept, and stores the others again.
 *
 * Happy path of a sequential writer: the tail is flushed, and its chunks are the file. If staged
 * bytes or zeros hide parts of chunks, each run of such chunks is read through the layers and
 * stored by a separate upload. If that is three quarters of the file, the whole file is stored
 * again, which gives it new cut points and a known SHA-256. A partial commit takes the chunks of
 * the tail that are durable, and stores a copy of the remaining bytes as one more run. Failure: any
 * error ends the commit; the old version stays. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "fs/mount/write/commit.h"
#include "fs/mount/write/pieces.h"
#include "fs/mount/write/repack.h"
#include "ingest/put/pause.h"
#include <string.h>

/* ---- flushing uploads ---- */

static void commit_flushed(struct upload_flush *f)
{
    waiter_wake(&vs_container_of(f, struct commit_flush, flush)->waiter);
}

/* Call upload_flush() or upload_pause() on an upload of this file. */
static void commit_flush_start(struct commit *c, struct upload *u, struct commit_flush *f,
                               void (*start)(struct upload *u, struct upload_flush *f))
{
    *f = (struct commit_flush){ .flush = { .done = commit_flushed },
                                .waiter = WAITER_INIT,
                                .started = true };
    VS_LOCK_SCOPE(&c->w->lock); /* The lock keeps out readers, which call upload_peek(). */
    start(u, &f->flush);
}

static int commit_flush_wait(struct commit_flush *f)
{
    if (f->started && !f->done)
        waiter_wait(&f->waiter);
    f->done = true;
    return f->flush.status;
}

int commit_tail_wait(struct commit *c)
{
    const struct upload_flush *f = &c->tail.flush;
    int r = commit_flush_wait(&c->tail);

    while (c->tail_first < f->chunk_count && f->chunks[c->tail_first].offset < c->w->tail_start)
        c->tail_first++;
    return r;
}

void commit_pause_tail(struct commit *c)
{
    commit_flush_start(c, c->w->tail, &c->tail, upload_pause);
    c->is_paused = true;
}

/* Give up the chunks of a run that is durable; upload_free() gives up those of any other. */
static void commit_give_up_run(struct commit *c, const struct commit_run *run)
{
    const struct mf_chunk *chunks = run->upload != NULL ? run->flush.flush.chunks : run->chunks;

    for (size_t k = 0; k < run->flush.flush.chunk_count; k++)
        upload_session_give_up(c->w->session, &chunks[k].id);
}

/* Give up the segments of the new manifest that the base does not have. */
static void commit_give_up_segments(struct commit *c)
{
    const struct mf_head *head = &c->manifest.head, *base = c->manifest.base;

    for (uint32_t k = 0; k < head->segment_count; k++) {
        const struct mf_segment_ref *segment = &head->segments[k];
        int at = base != NULL ? mf_head_find(base, segment->offset) : -ENOENT;

        if (at < 0 || vs_id_cmp(&base->segments[at].id, &segment->id) != 0)
            upload_session_give_up(c->w->session, &segment->id);
    }
}

void commit_close(struct commit *c)
{
    (void)commit_flush_wait(&c->tail);
    if (!c->applied)
        commit_give_up_segments(c);
    upload_session_free(c->next_session);
    for (size_t k = 0; k < c->run_count; k++) {
        (void)commit_flush_wait(&c->runs[k].flush);
        if (!c->applied)
            commit_give_up_run(c, &c->runs[k]);
        upload_free(c->runs[k].upload);
        free(c->runs[k].chunks);
        free(c->runs[k].start_ms);
    }
    free(c->runs);
    free(c->old);
    free(c->chunks);
    free(c->start_ms);
    free(c->inline_bytes);
    free(c->released);
    free(c->manifest.dropped);
    mf_head_close(&c->manifest.head);
    vs_buf_close(&c->manifest.encoded);
}

/* ---- the file before this commit ---- */

static void commit_add_old(struct commit *c, const struct mf_chunk *chunk, uint64_t end,
                           uint32_t start_ms)
{
    struct commit_chunk *to = &c->old[c->old_count];
    struct wfile *w = c->w;
    bool hole = vs_id_is_zero(&chunk->id);

    if (chunk->offset >= end)
        return;
    *to = (struct commit_chunk){ .c = *chunk,
                                 .end = chunk->offset + chunk->bytes,
                                 .start_ms = start_ms };
    if (to->end > end) {
        to->end = end;
        if (hole)
            to->c.bytes = end - chunk->offset; /* A part of a hole is a hole, too. */
        else
            to->dirty = true;
    }
    if (!c->ignores_staged &&
        (extent_set_bytes_in(&w->staged, chunk->offset, to->end) > 0 ||
         (!hole && extent_set_bytes_in(&w->zeros, chunk->offset, to->end) > 0)))
        to->dirty = true;
    c->old_count++;
}

static uint64_t commit_old_end(const struct commit *c)
{
    return c->old_count > 0 ? c->old[c->old_count - 1].end : 0;
}

/* Add the bytes that no chunk has: those of an inline base, or after the durable chunks of a
 * partial commit. Large chunks of the copy that the last checkpoint has stored are used again, so
 * that a slow writer costs little. */
static void commit_list_rest(struct commit *c)
{
    const struct wfile *w = c->w;
    bool has_copy = c->keeps_tail && c->placed_end == w->tail_start;

    for (size_t k = 0; has_copy && k < w->base_chunk_count; k++) {
        const struct mf_chunk *copy = &w->base_chunks[k];

        if (copy->offset == commit_old_end(c) && copy->bytes >= PIECE_BYTES_MAX &&
            copy->offset + copy->bytes <= w->partial.copied_end)
            commit_add_old(c, copy, c->size, UINT32_MAX);
    }
    if (commit_old_end(c) < c->size) {
        struct mf_chunk rest = { .offset = commit_old_end(c),
                                 .bytes = c->size - commit_old_end(c) };

        c->old[c->old_count++] = (struct commit_chunk){ .c = rest, .end = c->size, .dirty = true };
    }
}

static int commit_list_old(struct commit *c)
{
    const struct upload_flush *f = &c->tail.flush;
    struct wfile *w = c->w;
    uint64_t base_end = w->base_end < c->size ? w->base_end : c->size;
    size_t at = 0;

    c->old = calloc(w->base_chunk_count + f->chunk_count + 1, sizeof(*c->old));
    if (c->old == NULL)
        return -ENOMEM;
    for (size_t k = 0; k < w->base_chunk_count; k++) {
        const struct mf_chunk *chunk = &w->base_chunks[k];
        bool from_tail;

        /* The tail knows the start times of the chunks that checkpoints have added to the base. */
        while (at < c->tail_first && f->chunks[at].offset < chunk->offset)
            at++;
        from_tail = at < c->tail_first && f->chunks[at].offset == chunk->offset;
        commit_add_old(c, chunk, base_end,
                       from_tail ? upload_chunk_start_ms(w->tail, at) : UINT32_MAX);
    }
    for (size_t k = c->tail_first; k < f->chunk_count; k++)
        commit_add_old(c, &f->chunks[k], c->size, upload_chunk_start_ms(w->tail, k));
    commit_list_rest(c);
    return 0;
}

/* ---- storing runs of chunks again ---- */

/* Call wfile_is_hole() with the lock, because a writer may append during a checkpoint. */
static bool commit_is_hole(struct commit *c, uint64_t offset, uint64_t *ret_end)
{
    VS_LOCK_SCOPE(&c->w->lock);
    return wfile_is_hole(c->w, offset, ret_end);
}

static int commit_run_write(struct commit *c, struct upload *u, uint64_t at, uint64_t end,
                            uint8_t *buf)
{
    while (at < end) {
        uint64_t to, more;
        int64_t n;
        int r;

        if (commit_is_hole(c, at, &to)) {
            while (to < end && commit_is_hole(c, to, &more))
                to = more;
            to = to < end ? to : end;
            r = wfile_upload_gap(c->w, u, to - at);
        } else {
            to = to < end ? to : end;
            to = to - at < WFILE_COPY_BYTES ? to : at + WFILE_COPY_BYTES;
            if (c->repack != NULL && c->repack->read != NULL)
                n = c->repack->read(c->repack, at, buf, (size_t)(to - at));
            else
                n = wfile_view_read(c->fs, c->inode, c->w, at, buf, (size_t)(to - at), true);
            if (n >= 0 && (uint64_t)n != to - at)
                n = -EIO;
            r = n < 0 ? (int)n : wfile_upload_append(c->w, u, buf, (size_t)n);
        }
        if (r == 0 && c->repack != NULL)
            r = c->repack->progress(c->repack, to - at);
        if (r < 0)
            return r;
        at = to;
    }
    return 0;
}

static int commit_run_store(struct commit *c, struct commit_run *run, uint8_t *buf)
{
    uint64_t start = c->old[run->first].c.offset;
    enum wfile_upload kind = c->is_partial ? WFILE_UPLOAD_PARTIAL : WFILE_UPLOAD_RUN;
    int r = wfile_upload_new(c->fs, c->inode, c->w, start, kind, &run->upload);

    if (r == 0)
        r = commit_run_write(c, run->upload, start, c->old[run->last - 1].end, buf);
    if (r == 0)
        commit_flush_start(c, run->upload, &run->flush, upload_flush);
    return r;
}

/* Wait until the run is durable, copy its list of chunks, and free its upload. */
static int commit_run_finish(struct commit_run *run)
{
    const struct upload_flush *f = &run->flush.flush;
    int r = commit_flush_wait(&run->flush);

    if (r < 0)
        return r;
    run->chunks = calloc(f->chunk_count + 1, sizeof(*run->chunks));
    run->start_ms = calloc(f->chunk_count + 1, sizeof(*run->start_ms));
    if (run->chunks == NULL || run->start_ms == NULL)
        return -ENOMEM;
    run->chunk_count = f->chunk_count;
    for (size_t n = 0; n < f->chunk_count; n++) {
        run->chunks[n] = f->chunks[n];
        run->start_ms[n] = upload_chunk_start_ms(run->upload, n);
    }
    run->sha_known = f->sha_known;
    memcpy(run->sha256, f->sha256, sizeof(run->sha256));
    upload_free(run->upload);
    run->upload = NULL;
    return 0;
}

/* Find the runs of dirty chunks. If three quarters of the bytes are dirty, the whole file is one
 * run. A partial commit stores no more than it must, and needs a cut where a tail continues. */
static int commit_find_runs(struct commit *c)
{
    uint64_t dirty = 0, all = 0;

    c->runs = calloc(c->old_count, sizeof(*c->runs));
    if (c->runs == NULL)
        return -ENOMEM;
    for (size_t k = 0; k < c->old_count; k++) {
        const struct commit_chunk *o = &c->old[k];

        if (vs_id_is_zero(&o->c.id) && !o->dirty)
            continue;
        all += o->end - o->c.offset;
        if (!o->dirty)
            continue;
        dirty += o->end - o->c.offset;
        if (c->run_count > 0 && c->runs[c->run_count - 1].last == k &&
            !(c->keeps_tail && o->c.offset == c->placed_end))
            c->runs[c->run_count - 1].last++;
        else
            c->runs[c->run_count++] = (struct commit_run){ .first = k, .last = k + 1 };
    }
    if ((dirty > 0 && dirty >= all / 4 * 3 && !c->is_partial) || c->repack != NULL) {
        c->runs[0] = (struct commit_run){ .first = 0, .last = c->old_count };
        c->run_count = 1;
    }
    return 0;
}

static int commit_store_runs(struct commit *c)
{
    VS_AUTO_FREE uint8_t *buf = NULL;
    int r = 0;

    if (c->run_count == 0)
        return 0;
    buf = malloc(WFILE_COPY_BYTES);
    if (buf == NULL)
        return -ENOMEM;
    for (size_t k = 0; k < c->run_count && r == 0; k++) {
        if (k >= COMMIT_RUNS_IN_FLIGHT)
            r = commit_run_finish(&c->runs[k - COMMIT_RUNS_IN_FLIGHT]);
        if (r == 0)
            r = commit_run_store(c, &c->runs[k], buf);
    }
    for (size_t k = 0; k < c->run_count && r == 0; k++)
        if (c->runs[k].upload != NULL)
            r = commit_run_finish(&c->runs[k]);
    return r;
}

/* ---- the file after this commit ---- */

static void commit_add(struct commit *c, const struct mf_chunk *chunk, uint32_t start_ms)
{
    struct mf_chunk *last = c->chunk_count > 0 ? &c->chunks[c->chunk_count - 1] : NULL;

    VS_ASSERT(chunk->offset == (last != NULL ? last->offset + last->bytes : 0));
    if (last != NULL && vs_id_is_zero(&last->id) && vs_id_is_zero(&chunk->id)) {
        last->bytes += chunk->bytes;
        return;
    }
    c->chunks[c->chunk_count] = *chunk;
    c->start_ms[c->chunk_count++] = start_ms;
}

static int commit_list_new(struct commit *c)
{
    size_t max = c->old_count;
    struct commit_run *run = c->runs, *end = c->runs + c->run_count;

    for (size_t k = 0; k < c->run_count; k++)
        max += c->runs[k].chunk_count;
    c->chunks = calloc(max + 1, sizeof(*c->chunks));
    c->start_ms = calloc(max + 1, sizeof(*c->start_ms));
    if (c->chunks == NULL || c->start_ms == NULL)
        return -ENOMEM;
    for (size_t k = 0; k < c->old_count;) {
        if (run == end || k < run->first) {
            commit_add(c, &c->old[k].c, c->old[k].start_ms);
            k++;
            continue;
        }
        for (size_t n = 0; n < run->chunk_count; n++)
            commit_add(c, &run->chunks[n], run->start_ms[n]);
        k = run->last;
        run++;
    }
    VS_ASSERT(c->chunk_count > 0 &&
              c->chunks[c->chunk_count - 1].offset + c->chunks[c->chunk_count - 1].bytes ==
                  c->size);
    return 0;
}

/* Return the SHA-256 of the file, which is known only if one upload has stored the whole file;
 * otherwise NULL. */
static const uint8_t *commit_sha(const struct commit *c)
{
    const struct wfile *w = c->w;

    if (c->run_count == 1 && c->runs[0].first == 0 && c->runs[0].last == c->old_count)
        return c->runs[0].sha_known ? c->runs[0].sha256 : NULL;
    if (c->run_count == 0 && c->tail.flush.sha_known && upload_end(w->tail) == c->size &&
        (w->tail_start == 0 || w->partial.tail_hashes_base))
        return c->tail.flush.sha256;
    return NULL;
}

/* Make the whole tail durable. An upload can be flushed only once, so if a commit that was not
 * applied has done that, a pause lists its chunks. */
static int commit_close_tail(struct commit *c)
{
    struct wfile *w = c->w;

    if (w->tail_closed) {
        commit_pause_tail(c);
        return commit_tail_wait(c);
    }
    {
        VS_LOCK_SCOPE(&w->lock);
        w->tail_closed = true;
    }
    commit_flush_start(c, w->tail, &c->tail, upload_flush);
    return commit_tail_wait(c);
}

int commit_chunks(struct commit *c)
{
    struct wfile *w = c->w;
    int r = c->is_partial || w->tail_closed ? 0 : wfile_drain(c->fs, c->inode, w, c->size);

    if (r == 0)
        r = wfile_load_chunks(w);
    if (r == 0 && w->tail != NULL && !c->is_partial)
        r = commit_close_tail(c);
    if (r == 0)
        r = commit_list_old(c);
    if (r == 0)
        r = commit_find_runs(c);
    if (r == 0)
        r = commit_store_runs(c);
    if (r == 0)
        r = commit_list_new(c);
    if (r == 0)
        c->sha = commit_sha(c);
    return r;
}
