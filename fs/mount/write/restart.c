/* restart: what the next worker must know of a write state (fs/mount/inode/handover.h).
 *
 * HANDOVER_UNCOMMITTED is set before each change (fs/mount/write/partial.c), and cleared here after
 * a commit that has left nothing behind. */
#include "fs/mount/write/commit.h"
#include <errno.h>

void wfile_save_owned(struct inode *i, struct wfile *w)
{
    bool is_uncommitted;

    VS_LOCK_SCOPE(&i->lock);
    VS_LOCK_SCOPE(&w->lock);
    is_uncommitted = i->provisional || i->xattrs != NULL || w->error < 0 ||
                     w->partial.has_refused || (w->dirty && w->partial.is_due);
    inode_save(i);
    handover_set_flags(w->record, HANDOVER_UNCOMMITTED, is_uncommitted ? HANDOVER_UNCOMMITTED : 0);
}

void wfile_save(struct inode *i)
{
    struct wfile *w = wfile_get(i);

    if (w == NULL)
        return;
    wfile_begin(w);
    wfile_save_owned(i, w);
    wfile_end(w);
    wfile_put(w);
}

void wfile_continue(struct inode *i)
{
    i->created_ns = 1; /* before anything that this worker has seen */
    VS_LOCK_SCOPE(&i->lock);
    VS_LOCK_SCOPE(&i->wfile->lock);
    i->wfile->complete_due = !i->wfile->marked_complete;
}

bool wfile_is_complete(struct inode *i)
{
    VS_LOCK_SCOPE(&i->lock);
    VS_LOCK_SCOPE(&i->wfile->lock);
    return i->wfile->marked_complete;
}

void wfile_refuse_append(struct inode *i)
{
    struct wfile *w = wfile_get(i);

    if (w == NULL)
        return;
    pthread_mutex_lock(&w->lock);
    partial_note_write(w, w->size, 0, -EIO);
    pthread_mutex_unlock(&w->lock);
    wfile_put(w);
}
