/* partial: checkpoints, and the commit of the stored bytes after an error.
 *
 * A checkpoint pauses the tail, and commits its durable chunks and a temporary copy of the bytes
 * after them. The tail then continues, and the next commit releases the copy. So the finished file
 * has the same cuts and SHA-256 as without checkpoints.
 *
 *     |------- base -------|-- durable chunks --|-- bytes in memory --|     before
 *     |------------------ base -----------------|------- tail --------|     after
 *                                               |-- copy, in the committed version only
 *
 * Failure: a checkpoint that cannot store its copy is repeated later. One whose tail has failed, or
 * whose journal entry has, fails the write state. After that the durable chunks are committed,
 * which needs no space on the nodes. */
#include "common/base/err.h"
#include "common/base/log.h"
#include "fs/mount/write/admission.h"
#include "fs/mount/write/commit.h"
#include "fs/mount/write/repack.h"
#include "ingest/put/backlog.h"
#include "ingest/put/pause.h"

/* ---- the mark of a partial commit ---- */

void partial_mark(struct vsfs *fs, uint64_t ino, struct wfile *w, bool is_partial)
{
    struct ns_entry e = { .kind = is_partial ? NS_E_SETXATTR : NS_E_REMOVEXATTR,
                          .ino = ino,
                          .name = PARTIAL_XATTR,
                          .name_len = sizeof(PARTIAL_XATTR) - 1,
                          .value = "1",
                          .value_len = is_partial };
    int r = is_partial != w->partial.is_marked ? vsfs_change(fs, &e, NULL) : 0;

    if (r == 0 || r == -ENODATA)
        w->partial.is_marked = is_partial;
    else
        vs_warn("inode %llu: cannot record that it is %s: %s -> check it with vstackfs safe "
                "--original",
                (unsigned long long)ino, is_partial ? "incomplete" : "complete", vs_err_text(r));
}

int partial_is_marked(struct vsfs *fs, uint64_t ino)
{
    struct meta_req q = { .op = META_GETXATTR,
                          .ino = ino,
                          .name = PARTIAL_XATTR,
                          .name_len = sizeof(PARTIAL_XATTR) - 1 };
    int r = meta_call(fs->meta, &q);

    vs_buf_close(&q.bytes);
    return r == 0 ? 1 : r == -ENODATA ? 0 : r;
}

/* ---- scheduling ---- */

static int64_t interval_ns(const struct vsfs *fs)
{
    return (fs->opt.commit_s > 0 ? fs->opt.commit_s : PARTIAL_INTERVAL_S) * VS_NS_PER_S;
}

static void schedule_retry(struct vsfs *fs, struct wfile *w)
{
    int64_t retry_ns = PARTIAL_RETRY_S * VS_NS_PER_S;

    checkpoints_schedule(&w->partial.timer,
                         interval_ns(fs) < retry_ns ? interval_ns(fs) : retry_ns);
}

void partial_note_change(struct vsfs *fs, struct wfile *w)
{
    handover_set_flags(w->record, HANDOVER_UNCOMMITTED, HANDOVER_UNCOMMITTED);
    if (w->partial.is_due && w->size > 0) /* The first byte of a file starts a new interval. */
        return;
    w->partial.is_due = true;
    w->partial.changed_ns = vs_now_ns(fs->clock);
    checkpoints_schedule(&w->partial.timer, interval_ns(fs));
}

void partial_note_write(struct wfile *w, uint64_t offset, size_t len, int result)
{
    struct wfile_partial *p = &w->partial;

    if (result < 0 && !p->has_refused) {
        handover_set_flags(w->record, HANDOVER_UNCOMMITTED, HANDOVER_UNCOMMITTED);
        p->has_refused = true;
        p->refused_offset = offset;
    } else if (result == 0 && offset <= p->refused_offset && p->refused_offset - offset < len) {
        p->has_refused = false;
    }
}

void partial_await_name(struct vsfs *fs, struct wfile *w)
{
    VS_LOCK_SCOPE(&w->lock);

    if (w->partial.is_due)
        schedule_retry(fs, w);
}

bool partial_can_begin(struct vsfs *fs, struct wfile *w)
{
    struct meta_req req = { .op = META_GETATTR, .ino = NS_INO_ROOT };

    {
        VS_LOCK_SCOPE(&w->lock);
        if (!w->partial.is_due && w->error == 0)
            return false;
    }
    if (meta_call(fs->meta, &req) == 0)
        return true;
    schedule_retry(fs, w);
    return false;
}

/* ---- steps of every partial commit ---- */

/* Say whether the next commit discards a stored version that has bytes. */
static bool replaces_file(struct inode *i, const struct wfile *w)
{
    return w->partial.overwrites || inode_state(i).replace;
}

bool partial_must_not_commit(struct inode *i, const struct wfile *w)
{
    return w->partial.has_refused &&
           (replaces_file(i, w) || (w->size == 0 && inode_state(i).provisional));
}

/* Wait for the pause of the tail, and set c->placed_end. Returns the error of the tail. */
static int partial_await_tail(struct commit *c)
{
    const struct upload_flush *f = &c->tail.flush;
    struct wfile *w = c->w;
    int r = commit_tail_wait(c);

    c->placed_end = w->base_end;
    if (c->tail_first < f->chunk_count)
        c->placed_end = f->chunks[f->chunk_count - 1].offset + f->chunks[f->chunk_count - 1].bytes;
    return r;
}

void partial_end(struct commit *c)
{
    struct wfile *w = c->w;

    commit_close(c);
    if (w->session != NULL)
        upload_session_clear_error(w->session);
    VS_LOCK_SCOPE(&w->lock);
    w->partial.append_limit = 0;
    if (w->tail != NULL && c->is_paused)
        upload_resume(w->tail, NULL);
}

/* ---- checkpoints ---- */

/* Return the bytes that are not in holes, in the committed chunks before the tail. */
static uint64_t placed_data_bytes(const struct commit *c)
{
    uint64_t bytes = 0;

    for (size_t k = 0; k < c->chunk_count && c->chunks[k].offset < c->placed_end; k++)
        bytes += vs_id_is_zero(&c->chunks[k].id) ? 0 : c->chunks[k].bytes;
    return bytes;
}

void commit_continue_tail(struct commit *c, struct content *base)
{
    struct wfile *w = c->w;
    struct upload_session *closed = w->session;
    struct content *old_base = w->base, *before;
    uint64_t end = c->placed_end, staged = extent_set_bytes_in(&w->staged, 0, end);
    bool is_patched = c->run_count > 0 && c->old[c->runs[0].first].c.offset < end;

    {
        VS_LOCK_SCOPE(&c->inode->lock);
        before = wfile_inode_content(c->inode, base, false);
        VS_LOCK_SCOPE(&w->lock);
        w->partial.tail_hashes_base =
            (w->tail_start == 0 || w->partial.tail_hashes_base) && !is_patched;
        w->partial.copied_end = c->stream_end;
        w->partial.overwrites = w->changes_base = false;
        extent_set_close(&w->overwritten);
        w->base = base;
        w->base_end = w->tail_start = end;
        w->base_data_bytes = placed_data_bytes(c);
        w->epoch++;
        /* These cannot fail, because a range from 0 splits no extent. */
        (void)extent_set_remove(&w->staged, 0, end);
        (void)extent_set_remove(&w->zeros, 0, end);
        (void)extent_set_remove(&w->tail_holes, 0, end);
        w->session = vs_take(&c->next_session);
        upload_resume(w->tail, w->session);
        c->is_paused = false;
    }
    free(w->base_chunks);
    w->base_chunks = vs_take(&c->chunks); /* The next commit need not read the manifest. */
    w->base_chunk_count = c->chunk_count;
    if (staged > 0)
        staging_punch(w->staging, 0, end, staged);
    upload_session_free(closed);
    content_put(old_base);
    content_put(before);
}

/* Say whether a checkpoint must spare the version that is being overwritten. It does until new
 * bytes have waited a whole interval. It always does for a video whose container states a size that
 * is not reached yet: a recorder cannot know that size, so this is a copy, which can be repeated.
 * It also does after a refused write. */
static bool spares_old_version(struct vsfs *fs, struct inode *i, struct wfile *w)
{
    int64_t left_ns = w->partial.changed_ns + interval_ns(fs) - vs_now_ns(fs->clock);

    if (!replaces_file(i, w))
        return false;
    if (w->size == 0)
        return true;
    if (left_ns <= 0 && wfile_whole_bytes(fs, i) == 0 && !w->partial.has_refused)
        return false;
    checkpoints_schedule(&w->partial.timer, left_ns > 0 ? left_ns : interval_ns(fs));
    return true;
}

/* Say whether the tail can continue after a checkpoint. That of a small file begins again. */
static bool tail_can_continue(const struct wfile *w)
{
    const uint64_t end = wfile_stream_end(w);
    const uint64_t ahead_max = w->partial.frees_staging ? 0 : PARTIAL_AHEAD_BYTES_MAX;

    return w->size > wfile_inline_max(w) && w->size >= end && !w->tail_closed &&
           extent_set_bytes_in(&w->staged, end, UINT64_MAX) <= ahead_max;
}

/* Decide which bytes the checkpoint commits. From here on the writer may append. */
static int checkpoint_prepare(struct commit *c)
{
    struct wfile *w = c->w;
    bool can_continue = tail_can_continue(w);
    int r = 0;

    /* A preallocated file needs a tail, or all later writes would be staged. */
    if (can_continue && w->tail == NULL && w->size > w->base_end)
        r = wfile_tail_start(c->fs, c->inode, w);
    c->keeps_tail = can_continue && w->tail != NULL;
    if (r == 0 && c->keeps_tail)
        r = upload_session_new(&c->next_session, c->fs->uploads);
    if (r < 0)
        return r;
    if (w->tail != NULL)
        commit_pause_tail(c);
    VS_LOCK_SCOPE(&w->lock);
    c->size = w->size;
    c->stream_end = wfile_stream_end(w);
    w->partial.is_due = w->partial.frees_staging = false;
    if (c->keeps_tail)
        w->partial.append_limit = c->stream_end + PARTIAL_APPEND_BYTES;
    return 0;
}

int partial_checkpoint(struct vsfs *fs, struct inode *i, struct wfile *w)
{
    struct commit c = { .fs = fs, .inode = i, .w = w, .how = WFILE_CHECKPOINT, .is_partial = true };
    int64_t changed_ns = w->partial.changed_ns;
    int r;

    if (!w->partial.is_due || spares_old_version(fs, i, w))
        return 0;
    /* The temporary copy of the tail must not take the space of accepted bytes. */
    if (w->tail != NULL && w->size > wfile_inline_max(w) &&
        !admission_has_room(fs, upload_env_backlog(fs->uploads).uncut_bytes)) {
        schedule_retry(fs, w);
        return 0;
    }
    r = checkpoint_prepare(&c);
    if (r == 0)
        r = partial_await_tail(&c);
    if (r == 0)
        r = commit_run_all(&c);
    partial_end(&c);
    /* The entry may have been applied without an answer, or can never be: the writer must know. A
     * full metadata disk has refused it only for now. */
    if (r == 0 || c.tail.flush.status < 0 || c.applied)
        return r;
    if (c.entry_sent && r != -ENOSPC && !(r == -ESTALE && repack_follow(fs, i, w)))
        return r;
    VS_LOCK_SCOPE(&w->lock);
    w->partial.is_due = true;
    w->partial.changed_ns = changed_ns;
    schedule_retry(fs, w);
    return 0;
}

static void free_staging_of(struct vsfs *fs, struct inode *i)
{
    struct wfile *w = wfile_get(i);
    bool has_staged;

    if (w == NULL)
        return;
    {
        VS_LOCK_SCOPE(&w->lock);
        has_staged = w->staged.bytes > 0 && w->error == 0;
        /* The last checkpoint may have left bytes staged, for a tail that continues. */
        if (has_staged)
            w->partial.is_due = w->partial.frees_staging = true;
    }
    if (has_staged)
        checkpoints_commit(fs->checkpoints, i);
    wfile_put(w);
}

void partial_free_staging(struct vsfs *fs)
{
    VS_AUTO_FREE uint64_t *inos = NULL;
    const int64_t count = fs->checkpoints != NULL ? inode_list(fs->inodes, &inos) : 0;

    for (int64_t n = 0; n < count; n++) {
        struct inode *i = inode_find(fs->inodes, inos[n]);

        if (i != NULL)
            free_staging_of(fs, i);
        inode_put(fs->inodes, i);
    }
}

/* ---- after an error ---- */

/* Return the end of the last byte of the committed version that is not in a hole. */
static uint64_t committed_data_end(const struct wfile *w)
{
    size_t count = w->base_chunk_count;

    if (w->base == NULL || w->base->kind != NS_CONTENT_CHUNKS)
        return w->base != NULL ? w->base->size : 0;
    while (count > 0 && vs_id_is_zero(&w->base_chunks[count - 1].id))
        count--;
    return count > 0 ? w->base_chunks[count - 1].offset + w->base_chunks[count - 1].bytes : 0;
}

/* Return the end of the last durable chunk of the tail that is neither truncated nor a hole, or 0.
 */
static uint64_t whole_chunks_end(const struct commit *c)
{
    const struct upload_flush *f = &c->tail.flush;

    for (size_t k = f->chunk_count; k > c->tail_first; k--) {
        const struct mf_chunk *chunk = &f->chunks[k - 1];

        if (!vs_id_is_zero(&chunk->id) && chunk->offset + chunk->bytes <= c->w->size)
            return chunk->offset + chunk->bytes;
    }
    return 0;
}

/* Commit as much of a failed file as its layers have. With `ignores_staged` that is only the
 * durable chunks. 1: done; 0: the committed version has at least as much. */
static int keep_commit(struct vsfs *fs, struct inode *i, struct wfile *w, bool ignores_staged)
{
    struct commit c = { .fs = fs,
                        .inode = i,
                        .w = w,
                        .how = WFILE_FSYNC,
                        .size = w->size,
                        .is_partial = true,
                        .is_rescue = true,
                        .ignores_staged = ignores_staged };
    bool is_cut;
    int r;

    if (w->tail != NULL)
        commit_pause_tail(&c);
    is_cut = partial_await_tail(&c) < 0 || ignores_staged;
    if (is_cut)
        c.size = whole_chunks_end(&c);
    if (w->session != NULL)
        upload_session_clear_error(w->session);
    r = wfile_load_chunks(w);
    if (r == 0 && (!is_cut || c.size > committed_data_end(w)))
        r = commit_run_all(&c);
    partial_end(&c);
    return c.applied ? 1 : r;
}

/* Find out whether the file has changed in the metadata: by another mount, or by a commit of this
 * one whose answer was lost. 1: it has; 0: it has not. */
static int keep_finds_change(struct vsfs *fs, struct inode *i, const struct wfile *w)
{
    struct meta_req req = { .op = META_GETATTR, .ino = i->ino };
    int r = meta_call(fs->meta, &req);
    struct inode_state now;

    if (r < 0)
        return r == -ENOENT ? w->base != NULL : r;
    VS_LOCK_SCOPE(&i->names);
    now = inode_state(i);
    if (now.provisional && !now.unlinked)
        commit_created(fs, i, &req.attr);
    return w->base == NULL || w->base->version != req.attr.version;
}

static int keep_try(struct vsfs *fs, struct inode *i, struct wfile *w)
{
    int r = keep_finds_change(fs, i, w);

    if (r != 0 || replaces_file(i, w) || partial_must_not_commit(i, w))
        return r < 0 ? r : 0;
    r = keep_commit(fs, i, w, false);
    return r < 0 && r != -VS_EDOWN ? keep_commit(fs, i, w, true) : r;
}

int partial_keep_stored(struct vsfs *fs, struct inode *i, struct wfile *w, int commit_error)
{
    struct inode_state now = inode_state(i);
    bool is_refused =
        commit_error == -ESTALE || commit_error == -EEXIST || commit_error == -ECANCELED;
    bool is_pending;
    int r = 0;

    if (w->partial.keep_done)
        return 0;
    if (!now.unlinked && !is_refused && (w->dirty || now.provisional))
        /* The writer has just waited for the metadata in vain, and should not wait again. */
        r = commit_error == -VS_EDOWN ? commit_error : keep_try(fs, i, w);
    is_pending = r == -VS_EDOWN || r == -ENOSPC || r == -ENOMEM;
    VS_LOCK_SCOPE(&w->lock);
    w->partial.keep_pending = is_pending;
    w->partial.keep_done = !is_pending;
    if (is_pending)
        schedule_retry(fs, w);
    return is_pending ? -EAGAIN : r > 0;
}
