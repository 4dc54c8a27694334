/* wfile: makes and frees write states, controls their owner, and returns their attributes.
 *
 * The state belongs to the inode while handles that may write are open. The last one commits, then
 * removes it. An unlinked file keeps its state until the caller frees it, because other handles may
 * still read from it. If the metadata is unavailable when a failed file is closed, the last handle
 * lingers until the bytes that were stored can be committed. */
#include "common/base/err.h"
#include "fs/mount/inode/inbox_state.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/inode/provisional.h"
#include "fs/mount/read/held.h"
#include "fs/mount/write/orphan.h"
#include "fs/mount/write/parts.h"
#include <stdatomic.h>
#include <string.h>

struct wfile *wfile_get(struct inode *i)
{
    VS_LOCK_SCOPE(&i->lock);
    if (i->wfile != NULL)
        atomic_fetch_add(&i->wfile->refs, 1);
    return i->wfile;
}

/* Move the layers from one state to another. The caller holds the lock of `from`. */
static void wfile_layers_take(struct wfile *from, struct wfile *to)
{
    *to = (struct wfile){ .base = from->base,
                          .base_chunks = from->base_chunks,
                          .session = from->session,
                          .tail = from->tail,
                          .tail_holes = from->tail_holes,
                          .zeros = from->zeros,
                          .staged = from->staged,
                          .staging = from->staging };
    from->base = NULL;
    from->base_chunks = NULL;
    from->base_chunk_count = 0;
    from->session = NULL;
    from->tail = NULL;
    from->tail_closed = false;
    from->tail_start = from->base_end = 0;
    from->staging = NULL;
    from->partial.copied_end = 0;
    from->partial.tail_hashes_base = false;
    from->tail_holes = from->zeros = from->staged = (struct extent_set){ 0 };
}

static void wfile_layers_free(struct wfile *w)
{
    upload_free(w->tail); /* Uploads must be freed before their session. */
    upload_session_free(w->session);
    content_put(w->base);
    free(w->base_chunks);
    staging_put(w->staging);
    extent_set_close(&w->staged);
    extent_set_close(&w->zeros);
    extent_set_close(&w->tail_holes);
    extent_set_close(&w->overwritten);
}

void wfile_put(struct wfile *w)
{
    if (w == NULL || atomic_fetch_sub(&w->refs, 1) > 1)
        return;
    checkpoints_cancel(&w->partial.timer);
    wfile_layers_free(w);
    extent_set_close(&w->blocks.ranges);
    pthread_cond_destroy(&w->idle);
    pthread_mutex_destroy(&w->lock);
    free(w);
}

static struct wfile *wfile_new(struct vsfs *fs, const struct inode *i)
{
    struct wfile *w = malloc(sizeof(*w));

    if (w == NULL)
        return NULL;
    *w = (struct wfile){ .refs = 1, .handles = 1, .record = i->record };
    w->prefers_nodes = fs->small_files_go_to_nodes;
    w->is_encrypted = fs->key != NULL;
    checkpoint_timer_init(&w->partial.timer, fs->checkpoints, i->ino);
    pthread_mutex_init(&w->lock, NULL);
    pthread_cond_init(&w->idle, NULL);
    return w;
}

void wfile_begin(struct wfile *w)
{
    VS_LOCK_SCOPE(&w->lock);
    while (w->busy)
        pthread_cond_wait(&w->idle, &w->lock);
    w->busy = true;
}

void wfile_end(struct wfile *w)
{
    VS_LOCK_SCOPE(&w->lock);
    w->busy = false;
    pthread_cond_signal(&w->idle);
}

/* ---- opening a file for writing ---- */

/* Set the write state of an inode. The caller holds i->lock. */
static void wfile_attach(struct inode *i, struct wfile *w)
{
    w->name_len = i->name_len;
    memcpy(w->name, i->name, i->name_len);
    i->wfile = w;
    inode_save(i);
}

int wfile_create(struct vsfs *fs, struct inode *i)
{
    struct wfile *w = wfile_new(fs, i);

    if (w == NULL)
        return -ENOMEM;
    VS_LOCK_SCOPE(&i->lock);
    w->mtime = i->attr.mtime;
    partial_note_change(fs, w); /* The name needs a checkpoint, even if no byte follows. */
    wfile_attach(i, w);
    return 0;
}

/* Add a handle to the write state, if there is one. */
static bool wfile_join(struct inode *i)
{
    VS_LOCK_SCOPE(&i->lock);
    if (i->wfile == NULL)
        return false;
    i->wfile->handles++;
    return true;
}

int wfile_new_private(struct vsfs *fs, struct inode *i, struct wfile **ret,
                      struct ns_attr *ret_attr)
{
    struct wfile *w = wfile_new(fs, i);
    int r = w != NULL ? content_load_wait(fs->meta, i->ino, &w->base, ret_attr) : -ENOMEM;

    if (r < 0) {
        wfile_put(w);
        return r;
    }
    w->size = w->base_end = w->base->size;
    w->base_data_bytes = ret_attr->data_bytes;
    w->mtime = ret_attr->mtime;
    *ret = w;
    return 0;
}

static int wfile_load(struct vsfs *fs, struct inode *i)
{
    struct content *old;
    struct ns_attr attr;
    struct wfile *w;
    int r = wfile_new_private(fs, i, &w, &attr);

    if (r < 0)
        return r;
    w->marked_complete = attr.flags & NS_F_FLUSHED;
    if (handover_has(w->record, HANDOVER_ALLOCATED)) /* The last worker knew which ranges. */
        wfile_blocks_add(w, 0, w->size);
    w->partial.is_marked = (attr.flags & NS_F_XATTRS) != 0 && partial_is_marked(fs, i->ino) == 1;
    {
        VS_LOCK_SCOPE(&i->lock);
        handover_set_flags(w->record, HANDOVER_UNCOMMITTED, 0); /* of an earlier, failed state */
        wfile_attach(i, w);
        old = read_op_take_content(i, w->base);
    }
    content_put(old);
    return 0;
}

/* Return the error of a write state whose handle lingers, or 0. */
static int wfile_lingering_error(struct inode *i)
{
    VS_LOCK_SCOPE(&i->lock);
    if (i->wfile == NULL || !i->wfile->partial.lingers)
        return 0;
    VS_LOCK_SCOPE(&i->wfile->lock);
    return i->wfile->error;
}

int wfile_add_handle(struct vsfs *fs, struct inode *i)
{
    int r = wfile_lingering_error(i);

    if (r < 0) { /* A new writer must not inherit the error of one that has closed the file. */
        (void)wfile_flush(fs, i, WFILE_CHECKPOINT);
        r = wfile_lingering_error(i);
    }
    if (r < 0)
        return r;
    /* Only one thread loads the base, and no commit changes it meanwhile. */
    VS_LOCK_SCOPE(&i->names);
    return wfile_join(i) ? 1 : wfile_load(fs, i);
}

/* What the new writer replaces is not its own, although the last one may not be released yet. */
static void wfile_note_reopen(struct inode *i)
{
    VS_LOCK_SCOPE(&i->lock);
    VS_LOCK_SCOPE(&i->wfile->lock);
    i->wfile->own_version = 0;
}

int wfile_open(struct vsfs *fs, struct inode *i, bool truncate)
{
    int r = wfile_add_handle(fs, i);

    if (r < 0)
        return r;
    if (r == 1) {
        wfile_note_reopen(i);
        r = wfile_refresh(fs, i);
    }
    if (r == 0 && truncate)
        r = wfile_truncate(fs, i, 0);
    if (r < 0)
        wfile_remove_handle(fs, i);
    return r;
}

/* ---- newer versions by other mounts ---- */

struct content *wfile_inode_content(struct inode *i, struct content *base, bool is_cached)
{
    /* A newer version was announced before this one was registered as in use. */
    if (base->version < i->version)
        base->newest = i->version;
    i->cached_version = is_cached && !content_is_replaced(base) ? base->version : 0;
    return read_op_take_content(i, base);
}

void wfile_rebase(struct inode *i, struct wfile *w, struct content *base,
                  const struct ns_attr *attr, enum wfile_base kind)
{
    struct content *before;
    struct wfile old;

    {
        VS_LOCK_SCOPE(&i->lock);
        before =
            wfile_inode_content(i, base, kind == WFILE_BASE_WRITTEN && !w->partial.has_refused);
        VS_LOCK_SCOPE(&w->lock);
        wfile_layers_take(w, &old);
        w->base = base;
        w->size = w->base_end = base->size;
        w->base_data_bytes = attr->data_bytes;
        if (kind != WFILE_BASE_CHECKPOINT) {
            w->dirty = w->mtime_set = false;
            w->mtime = attr->mtime;
        }
        w->blocks.has_base = false; /* A commit may store short holes as zeros. */
        if (kind == WFILE_BASE_OTHER)
            extent_set_close(&w->blocks.ranges);
        w->partial.is_due = w->partial.overwrites = w->changes_base = false;
        extent_set_close(&w->overwritten);
        w->marked_complete = attr->flags & NS_F_FLUSHED;
        w->epoch++;
    }
    content_put(before);
    wfile_layers_free(&old);
}

bool wfile_is_outdated(const struct wfile *w)
{
    return !w->dirty && w->error == 0 && w->tail == NULL && w->base != NULL &&
           content_is_replaced(w->base);
}

static int wfile_load_newest(struct vsfs *fs, struct inode *i, struct wfile *w)
{
    struct content *base;
    struct ns_attr attr;
    int r;

    if (!wfile_is_outdated(w) || inode_state(i).unlinked)
        return 0;
    r = content_load_wait(fs->meta, i->ino, &base, &attr);
    if (r == 0)
        wfile_rebase(i, w, base, &attr, WFILE_BASE_OTHER);
    return r;
}

int wfile_begin_change(struct vsfs *fs, struct inode *i, struct wfile *w)
{
    wfile_begin(w);
    return wfile_load_newest(fs, i, w);
}

void wfile_drop_outdated_base(struct vsfs *fs, struct inode *i)
{
    struct wfile *w = wfile_get(i);
    bool ours = false;

    if (w == NULL)
        return;
    pthread_mutex_lock(&w->lock);
    if (!w->busy && wfile_is_outdated(w))
        w->busy = ours = true;
    pthread_mutex_unlock(&w->lock);
    if (ours) {
        /* An error here is harmless: the next write or open of this file tries again. */
        (void)wfile_load_newest(fs, i, w);
        wfile_end(w);
    }
    wfile_put(w);
}

int wfile_refresh(struct vsfs *fs, struct inode *i)
{
    struct meta_req req = { .op = META_GETATTR, .ino = i->ino };
    struct wfile *w = NULL;
    int r;

    {
        VS_LOCK_SCOPE(&i->lock);
        if (i->wfile == NULL || i->provisional || i->unlinked || !fs->shared)
            return 0;
        w = i->wfile;
        atomic_fetch_add(&w->refs, 1);
    }
    r = meta_call(fs->meta, &req);
    if (r == 0) {
        content_replaced(fs->meta, i->ino, req.attr.version);
        r = wfile_begin_change(fs, i, w);
        wfile_end(w);
    }
    wfile_put(w);
    return r;
}

/* ---- changes of bytes or size ---- */

bool wfile_in_inbox(struct vsfs *fs, struct inode *i)
{
    struct meta_req req = { .op = META_GETATTR };

    {
        VS_LOCK_SCOPE(&i->lock);
        req.ino = i->parent;
    }
    if (req.ino == NS_INO_ROOT)
        return false;
    if (req.ino == 0 || req.ino == NS_INO_INBOX)
        return true;
    if (fs->inbox != NULL && inbox_has_dir(fs->inbox, req.ino)) /* It may have no counterpart. */
        return true;
    return meta_call(fs->meta, &req) < 0 || req.attr.mirror != 0;
}

int wfile_change(struct vsfs *fs, struct inode *i, struct wfile *w)
{
    struct ns_entry e = {
        .kind = NS_E_SETATTR, .ino = i->ino, .set = NS_SET_FLAGS, .flags_clear = NS_F_FLUSHED
    };
    int r = 0;

    if (w->error < 0)
        return w->error;
    wfile_blocks_add_base(w);
    if (!w->marked_complete)
        return 0;
    if (!inode_state(i).unlinked && wfile_in_inbox(fs, i))
        r = vsfs_change(fs, &e, NULL);
    if (r < 0)
        return r;
    VS_LOCK_SCOPE(&w->lock);
    w->marked_complete = false;
    return 0;
}

void wfile_changed(struct vsfs *fs, struct wfile *w, uint64_t size)
{
    partial_note_change(fs, w);
    w->size = size;
    w->dirty = true;
    w->complete_due = false; /* The commit of this change marks the file as complete. */
    w->mtime = vsfs_now(fs);
    w->mtime_set = false;
}

/* ---- attributes ---- */

int wfile_setattr(struct vsfs *fs, struct inode *i, uint32_t set, const struct ns_attr *attr)
{
    VS_LOCK_SCOPE(&i->names); /* A commit must include all of these changes or none. */
    VS_LOCK_SCOPE(&i->lock);
    if (i->wfile == NULL)
        return 1;
    if (i->provisional) {
        if (set & NS_SET_MODE)
            i->attr.mode = (i->attr.mode & 0170000) | (attr->mode & 07777);
        if (set & NS_SET_UID)
            i->attr.uid = attr->uid;
        if (set & NS_SET_GID)
            i->attr.gid = attr->gid;
        if (set & NS_SET_ATIME)
            i->attr.atime = attr->atime;
        i->attr.ctime = vsfs_now(fs);
    }
    VS_LOCK_SCOPE(&i->wfile->lock);
    if (set & NS_SET_MTIME) {
        i->wfile->mtime = attr->mtime;
        i->wfile->mtime_set = i->provisional || i->wfile->dirty;
    }
    return i->provisional ? 0 : 1;
}

void wfile_getattr(struct inode *i, struct ns_attr *attr)
{
    const struct wfile *w;
    bool is_overtaken;

    VS_LOCK_SCOPE(&i->lock);
    w = i->wfile;
    if (w == NULL)
        return;
    VS_LOCK_SCOPE(&i->wfile->lock);
    is_overtaken = w->base != NULL && attr->version < w->base->version;
    if (is_overtaken)
        attr->data_bytes = w->base_data_bytes;
    if (w->dirty || attr->data_bytes < wfile_blocks_bytes(w))
        attr->data_bytes = wfile_blocks_bytes(w);
    if (!i->provisional && !w->dirty && !is_overtaken)
        return;
    attr->size = w->size;
    attr->mtime = w->mtime;
    if (!w->mtime_set && (attr->ctime.s < w->mtime.s ||
                          (attr->ctime.s == w->mtime.s && attr->ctime.ns < w->mtime.ns)))
        attr->ctime = w->mtime;
}

uint64_t wfile_stored_bytes(struct vsfs *fs, struct inode *i)
{
    wfile_drop_outdated_base(fs, i);
    VS_LOCK_SCOPE(&i->lock);
    if (i->wfile == NULL)
        return 0;
    VS_LOCK_SCOPE(&i->wfile->lock);
    return i->wfile->base != NULL ? i->wfile->base->size : 0;
}

bool wfile_dirty(struct inode *i)
{
    VS_LOCK_SCOPE(&i->lock);
    if (i->wfile == NULL)
        return false;
    VS_LOCK_SCOPE(&i->wfile->lock);
    return i->wfile->dirty;
}

/* ---- closing a file ---- */

/* Remove the write state from the inode. The caller holds i->lock, and releases the reference. */
static struct wfile *wfile_detach(struct inode *i)
{
    struct wfile *w = i->wfile;

    i->wfile = NULL;
    handover_set_flags(i->record, HANDOVER_ALLOCATED, 0);
    return w;
}

void wfile_drop(struct inode *i)
{
    struct wfile *w;

    {
        VS_LOCK_SCOPE(&i->lock);
        w = wfile_detach(i);
    }
    wfile_put(w);
}

void wfile_drop_if_closed(struct vsfs *fs, struct inode *i)
{
    struct wfile *w = NULL;

    {
        VS_LOCK_SCOPE(&i->lock);
        if (i->wfile != NULL && i->wfile->handles == 0 && !i->unlinked) {
            w = wfile_detach(i);
            i->cached_version = 0;
        }
    }
    if (w != NULL)
        notify_pages(fs->notify, i->ino);
    wfile_put(w);
}

/* Remove a file that was never committed: its last writer has closed it, and its commit failed. */
static void wfile_forget_name(struct vsfs *fs, struct inode *i)
{
    struct inode_state at;

    VS_LOCK_SCOPE(&i->names);
    {
        VS_LOCK_SCOPE(&i->lock);
        if (!i->provisional || i->unlinked)
            return;
        i->unlinked = true;
    }
    at = inode_state(i);
    if (fs->provisional != NULL)
        provisional_drop(fs->provisional, i);
    notify_entry(fs->notify, at.parent, at.name, at.len);
}

/* Keep the last handle of a failed file while its stored bytes wait for their commit. */
static bool wfile_linger_begin(struct vsfs *fs, struct inode *i, struct wfile *w)
{
    inode_ref(i, fs->inodes);
    {
        VS_LOCK_SCOPE(&i->lock);
        VS_LOCK_SCOPE(&w->lock);
        if (w->handles == 1 && w->partial.keep_pending && fs->checkpoints != NULL) {
            w->partial.lingers = true;
            i->opens++;
            return true;
        }
    }
    inode_put(fs->inodes, i);
    return false;
}

/* Close a lingering handle if it has nothing to wait for any more. */
static void wfile_linger_end(struct vsfs *fs, struct inode *i, struct wfile *w)
{
    {
        VS_LOCK_SCOPE(&i->lock);
        VS_LOCK_SCOPE(&w->lock);
        if (!w->partial.lingers || w->partial.keep_pending)
            return;
        w->partial.lingers = false;
    }
    (void)wfile_remove_handle(fs, i);
    orphan_handle_closed(fs, i);
}

int wfile_remove_handle(struct vsfs *fs, struct inode *i)
{
    struct wfile *w, *detached = NULL;
    int r;

    {
        VS_LOCK_SCOPE(&i->lock);
        w = i->wfile;
        if (w == NULL)
            return 0;
        if (w->handles > 1) {
            w->handles--;
            return 0;
        }
        atomic_fetch_add(&w->refs, 1);
    }
    r = wfile_commit(fs, i, w, WFILE_RELEASE);
    if (r < 0 && wfile_linger_begin(fs, i, w)) {
        wfile_put(w);
        return r;
    }
    if (r < 0)
        wfile_forget_name(fs, i);
    {
        VS_LOCK_SCOPE(&i->lock);
        if (r < 0)
            i->cached_version = 0; /* The kernel's pages have bytes that were not stored. */
        if (--w->handles == 0 && i->wfile == w && !i->unlinked)
            detached = wfile_detach(i);
    }
    if (r < 0)
        notify_pages(fs->notify, i->ino);
    wfile_put(detached);
    wfile_put(w);
    return r;
}

int wfile_flush(struct vsfs *fs, struct inode *i, enum wfile_flush how)
{
    struct wfile *w;
    int r;

    if (how == WFILE_RELEASE)
        return wfile_remove_handle(fs, i);
    if (how == WFILE_CHECKPOINT) /* Another mount may have restored it. */
        orphan_check_restored(fs, i);
    w = wfile_get(i);
    if (w == NULL)
        return 0;
    r = wfile_commit(fs, i, w, how);
    if (r < 0)
        wfile_linger_end(fs, i, w);
    wfile_put(w);
    return r;
}
