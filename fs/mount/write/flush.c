/* flush: decides whether a close, fsync or checkpoint commits the file, and handles the errors.
 *
 * Failure: without space for its staged bytes, a file that stays open keeps them for a retry. Any
 * other error is kept for all later calls, and the bytes that were stored are committed as an
 * incomplete file (fs/mount/write/partial.c). Otherwise the upload session is aborted when the
 * write state is freed. */
#include "common/base/err.h"
#include "common/base/log.h"
#include "fs/mount/inode/inbox_state.h"
#include "fs/mount/write/admission.h"
#include "fs/mount/write/commit.h"
#include "fs/mount/write/repack.h"
#include <stdio.h>

/* An fsync has committed all bytes, and now the file is closed: mark the file in the inbox as
 * complete. */
static int commit_complete(struct vsfs *fs, struct inode *i, struct wfile *w)
{
    struct ns_entry e = {
        .kind = NS_E_SETATTR, .ino = i->ino, .set = NS_SET_FLAGS, .flags_set = NS_F_FLUSHED
    };
    int r = 0;

    if (wfile_in_inbox(fs, i)) {
        r = vsfs_change(fs, &e, NULL);
        if (r < 0)
            return r;
    }
    partial_mark(fs, i->ino, w, false);
    VS_LOCK_SCOPE(&w->lock);
    w->marked_complete = true;
    w->complete_due = false;
    return 0;
}

/* Return the advice for the user after this error, for the log. */
static const char *commit_advice(int error)
{
    switch (error) {
    case -ENOSPC:
        return "delete files or add a disk (vstackfs status), then write it again";
    case -ESTALE:
        return "another version was stored concurrently: check it before writing again";
    case -ECANCELED:
        return "its upload expired for lack of a keep-alive: write it again";
    case -EEXIST:
        return "another file took its name meanwhile: write it under another one";
    case -ENOLCK:
        return "a process of this mount has lost a file lock to another mount: stop that process "
               "(vstackfs status), then check the file and write it again";
    default:
        return "bring the nodes back (vstackfs status), then write it again";
    }
}

/* Return the errno that the writer gets. */
static int commit_errno(int error)
{
    return error == -ECANCELED ? -EIO : error;
}

/* Log the error once per write state. `kept`: the result of partial_keep_stored(). */
static void commit_log_error(struct vsfs *fs, struct inode *i, struct wfile *w, int error, int kept)
{
    struct inode_state now = inode_state(i);
    const char *result = now.provisional ? "it is not kept" : "the last stored version stays";
    char text[64];

    if (w->error_logged || now.unlinked)
        return;
    w->error_logged = true;
    snprintf(text, sizeof(text), "its first %llu bytes are kept", (unsigned long long)w->size);
    if (kept != 0)
        result =
            kept > 0 ? text : "its stored bytes are committed when the metadata accepts changes";
    vs_error("%.*s: cannot be stored (%s) -> %s; %s", (int)now.len, now.name, vs_err_text(error),
             result, commit_advice(error));
    if (fs->inbox != NULL)
        inbox_not_stored(fs, i, error);
}

/* Keep the error for all later calls, and commit what was stored. The error may come from a commit,
 * or from a write whose bytes could not be stored. */
static void commit_fail(struct vsfs *fs, struct inode *i, struct wfile *w, int error)
{
    bool is_new;

    {
        VS_LOCK_SCOPE(&w->lock);
        is_new = w->error == 0;
        if (is_new)
            w->error = commit_errno(error);
    }
    commit_log_error(fs, i, w, error, partial_keep_stored(fs, i, w, is_new ? error : 0));
}

/* *ret_is_intact: the layers still have all bytes after a failure. */
static int commit_once(struct vsfs *fs, struct inode *i, struct wfile *w, enum wfile_flush how,
                       bool *ret_is_intact)
{
    struct commit c = { .fs = fs, .inode = i, .w = w, .how = how, .size = w->size };
    const int r = commit_run_all(&c);

    *ret_is_intact = r < 0 && !c.applied && w->error == 0 && c.tail.flush.status == 0;
    if (c.is_paused || *ret_is_intact)
        partial_end(&c);
    else
        commit_close(&c);
    return r;
}

/* *ret_may_retry: the error has lost nothing, and a later flush may succeed. */
static int commit_flush(struct vsfs *fs, struct inode *i, struct wfile *w, enum wfile_flush how,
                        bool *ret_may_retry)
{
    const bool keeps_staged = how != WFILE_RELEASE && w->staged.bytes > 0;
    bool is_intact = true;
    int r = -ENOSPC;

    if (!w->dirty && (!inode_state(i).provisional || how == WFILE_FLUSH)) {
        if (w->partial.has_refused) /* That write may have failed before it cleared the mark. */
            return wfile_change(fs, i, w);
        return how != WFILE_FSYNC && w->complete_due ? commit_complete(fs, i, w) : 0;
    }
    if (partial_must_not_commit(i, w)) {
        *ret_may_retry = how != WFILE_RELEASE;
        return -ENOSPC;
    }
    /* A commit moves staged bytes into the tail, which loses them if they do not fit. */
    if (!keeps_staged || w->size <= wfile_inline_max(w) || admission_can_store(fs, w->staged.bytes))
        r = commit_once(fs, i, w, how, &is_intact);
    if (r == -ESTALE && is_intact && repack_follow(fs, i, w))
        r = commit_once(fs, i, w, how, &is_intact);
    *ret_may_retry = r == -ENOSPC && keeps_staged && is_intact;
    return r;
}

int wfile_commit(struct vsfs *fs, struct inode *i, struct wfile *w, enum wfile_flush how)
{
    bool may_retry = false;
    int r;

    if (how == WFILE_CHECKPOINT && !partial_can_begin(fs, w))
        return 0;
    wfile_begin(w);
    r = w->error;
    if (r == 0 && !inode_state(i).unlinked)
        r = how == WFILE_CHECKPOINT ? partial_checkpoint(fs, i, w)
                                    : commit_flush(fs, i, w, how, &may_retry);
    if (r < 0 && !may_retry)
        commit_fail(fs, i, w, r);
    else if (inode_state(i).unlinked && !inode_state(i).provisional)
        partial_await_name(fs, w);
    {
        VS_LOCK_SCOPE(&i->lock);
        if (r < 0 || w->partial.has_refused)
            i->write_failed = true;
        else if (w->marked_complete)
            i->write_failed = false;
    }
    wfile_save_owned(i, w);
    wfile_end(w);
    return commit_errno(r);
}
