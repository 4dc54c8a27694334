/* files: opens, commits and closes files.
 *
 * `opens` and `writers` are increased before anything is loaded. So another handle that closes at
 * the same time does not free the write state, and an unlink does not delete the content. */
#include "fs/mount/tree/files.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "fs/mount/inode/cache_guard.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/inode/provisional.h"
#include "fs/mount/read/read_op.h"
#include "fs/mount/tree/file_xattrs.h"
#include "fs/mount/write/orphan.h"
#include "fs/mount/write/repacker.h"
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define RELEASE_POLL_US 1000

/* ---- opening files ---- */

bool files_open_writes(int flags)
{
    return (flags & O_ACCMODE) != O_RDONLY || (flags & O_TRUNC) != 0;
}

/* Count a new handle. -ESTALE: the file has lost its last name, so the caller must look up the name
 * again. */
static int file_count(struct inode *i, bool writer)
{
    VS_LOCK_SCOPE(&i->lock);
    if (i->unlinked && i->opens == 0)
        return -ESTALE;
    i->opens++;
    if (writer) {
        i->writers++;
        /* The kernel's pages will have bytes of this writer, which may never be stored. */
        i->cached_version = 0;
    }
    return 0;
}

int files_open(struct vsfs *fs, struct inode *i, bool writer, struct file **ret)
{
    struct file *f = calloc(1, sizeof(*f));
    int r = f != NULL ? file_count(i, writer) : -ENOMEM;

    if (r < 0) {
        free(f);
        return r;
    }
    f->inode = inode_ref(i, fs->inodes);
    f->writer = writer;
    *ret = f;
    return 0;
}

void files_note_reader(struct vsfs *fs, struct file *f)
{
    struct inode *i = f->inode;

    f->is_reader = !f->writer;
    VS_LOCK_SCOPE(&i->lock);
    if (!f->is_reader || i->readers++ > 0)
        return;
    i->read_periods[1] = i->read_periods[0];
    i->read_periods[0] = (struct read_period){ vs_now_ns(fs->clock), INT64_MAX };
}

static void files_uncount_reader(struct vsfs *fs, struct inode *i)
{
    VS_LOCK_SCOPE(&i->lock);
    VS_ASSERT(i->readers > 0);
    if (--i->readers == 0)
        i->read_periods[0].until_ns = vs_now_ns(fs->clock);
}

/* True: this was the last writer. */
static bool files_uncount_writer(struct inode *i)
{
    VS_LOCK_SCOPE(&i->lock);
    VS_ASSERT(i->writers > 0);
    i->relinked = i->relinked && i->writers > 1;
    return --i->writers == 0;
}

/* Get the current attributes. From remote metadata the same request loads the content, if there is
 * none yet, so that the first read goes straight to the nodes. */
static int open_load(struct vsfs *fs, struct inode *i, bool has_content, struct meta_req *getattr)
{
    struct content *c;
    int r;

    if (has_content || fs->metas == NULL)
        return meta_call(fs->meta, getattr);
    r = content_open_wait(fs->meta, fs->reader, i->ino, &c, &getattr->attr);
    if (r == -VS_EDOWN || r == -ENOENT)
        return r;
    if (r < 0) /* The manifest is damaged, which only reads report. */
        return meta_call(fs->meta, getattr);
    pthread_mutex_lock(&i->lock);
    if (i->content == NULL && i->wfile == NULL)
        (void)read_op_take_content(i, c);
    pthread_mutex_unlock(&i->lock);
    content_put(c);
    return 0;
}

/* Prepare the content for a reader: drop the loaded version if it is outdated. */
static int open_reader(struct vsfs *fs, struct inode *i, bool *ret_keep_pages)
{
    struct meta_req req = { .op = META_GETATTR, .ino = i->ino };
    struct content *old = NULL;
    bool grew_old, has_content;
    int r;

    pthread_mutex_lock(&i->lock);
    if (i->wfile != NULL || i->provisional) {
        i->cached_version = 0;
        pthread_mutex_unlock(&i->lock);
        *ret_keep_pages = false;
        return wfile_refresh(fs, i);
    }
    has_content = i->content != NULL;
    pthread_mutex_unlock(&i->lock);
    r = open_load(fs, i, has_content, &req);
    if (r < 0)
        return r;
    if (S_ISDIR(req.attr.mode))
        return -EISDIR;
    pthread_mutex_lock(&i->lock);
    if (req.attr.nlink == 0 && fs->shared) { /* Another mount has deleted the file. */
        i->unlinked = true;
        if (i->opens == 1) {
            pthread_mutex_unlock(&i->lock);
            return -ESTALE; /* With this error the kernel repeats the lookup, and finds no file. */
        }
    }
    if (i->content != NULL && i->content->version != req.attr.version && i->wfile == NULL) {
        old = i->content;
        i->content = NULL;
    }
    *ret_keep_pages =
        i->wfile == NULL && i->cached_version == req.attr.version && cache_guard_is_live(fs->guard);
    i->cached_version = i->wfile == NULL ? req.attr.version : 0;
    grew_old = fs->shared && i->told.ino != 0 && i->told.version < req.attr.version &&
               !size_doubt_exists(&i->size_doubt);
    pthread_mutex_unlock(&i->lock);
    content_put(old);
    /* The change feed has not notified the kernel yet, which would only read up to the old size. */
    if (grew_old)
        (void)notify_attr(fs->notify, i->ino);
    return 0;
}

int files_load(struct vsfs *fs, struct file *f, bool truncate, bool *ret_keep_pages)
{
    struct inode *i = f->inode;
    int r = f->writer ? wfile_open(fs, i, truncate) : open_reader(fs, i, ret_keep_pages);

    f->wrote = truncate;
    if (r == 0)
        return 0;
    if (f->writer)
        files_uncount_writer(i);
    files_release(fs, f);
    return r;
}

void files_drop_state(struct inode *i)
{
    if (wfile_dirty(i) && !i->unlinked) /* The uncommitted bytes are lost, as after a crash. */
        vs_warn("%.*s: still being written at shutdown -> it is kept as of its last commit",
                (int)i->name_len, i->name);
    wfile_drop(i);
    content_put(i->content);
    file_xattrs_free(i->xattrs);
    vs_buf_close(&i->acl);
}

/* ---- committing files ---- */

void files_drop_pages(struct vsfs *fs, struct inode *i)
{
    pthread_mutex_lock(&i->lock);
    i->cached_version = 0;
    pthread_mutex_unlock(&i->lock);
    notify_pages(fs->notify, i->ino);
}

int files_commit(struct vsfs *fs, struct inode *i, enum wfile_flush how)
{
    int r, x;

    orphan_check_restored(fs, i);
    r = wfile_flush(fs, i, how);
    if (r < 0)
        /* The pages have bytes that were written and could not be stored. */
        files_drop_pages(fs, i);
    if (!inode_state(i).is_stored)
        return r;
    x = file_xattrs_commit(fs, i);
    return r == 0 ? x : r;
}

/* Say whether this file was created and never written to. close() must store it, because its
 * release may come long afterwards, or never. But a new file that hides a stored one (i->replace)
 * is stored only at its release, because an empty file must not replace the stored one. */
static bool file_is_new(struct inode *i)
{
    struct inode_state s = inode_state(i);

    return s.provisional && !s.unlinked && !s.replace && !wfile_dirty(i);
}

bool files_flush_due(struct file *f)
{
    struct inode *i = f->inode;

    return i != NULL && f->writer && (f->wrote || file_is_new(i));
}

int files_flush(struct vsfs *fs, struct file *f)
{
    if (!files_flush_due(f))
        return 0;
    /* dd and shells close a copy of the descriptor before the first write. The file is not complete
     * then. */
    return files_commit(fs, f->inode,
                        file_is_new(f->inode) || !f->wrote ? WFILE_FSYNC : WFILE_FLUSH);
}

int files_fsync(struct vsfs *fs, struct file *f)
{
    struct inode *i = f->inode;

    return i != NULL && inode_state(i).has_wfile ? files_commit(fs, i, WFILE_FSYNC) : 0;
}

/* ---- closing files ---- */

bool files_release_waits(struct file *f)
{
    struct inode *i = f->inode;

    if (f->writer)
        return true;
    VS_LOCK_SCOPE(&i->lock);
    return i->unlinked && i->opens == 1;
}

int files_close_writer(struct vsfs *fs, struct inode *i, bool *ret_last)
{
    int r = files_commit(fs, i, WFILE_RELEASE);

    *ret_last = files_uncount_writer(i);
    return r;
}

int files_await_releases(struct vsfs *fs, int64_t timeout_ns)
{
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + timeout_ns;

    while (fs->releases > 0) {
        if (vs_now_ns(&vs_clock_system) >= until_ns)
            return -ETIMEDOUT;
        usleep(RELEASE_POLL_US);
    }
    return 0;
}

void files_release(struct vsfs *fs, struct file *f)
{
    if (f->is_reader)
        files_uncount_reader(fs, f->inode);
    if (f->is_reader || f->writer)
        repacker_note_close(fs->repacker, f->inode, f->writer);
    view_report_closed(fs->view_report, &f->track);
    read_ahead_closed(fs->ahead, &f->cursor);
    if (f->left != NULL)
        orphan_handle_closed(fs, f->left);
    orphan_handle_closed(fs, f->inode);
    inode_put(fs->inodes, f->node);
    free(f);
}
