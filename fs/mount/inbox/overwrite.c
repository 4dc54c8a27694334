/* overwrite: keeps writers that came through the inbox from changing published bytes.
 *
 * Such a writer changes a file in place only while it is an upload: its only name is in the inbox.
 * If another writer has completed the upload, it is published first; one that cannot be published
 * goes to the trash before it is truncated. A published file can be continued at its end. Any other
 * change starts a new upload from a private copy, under the name of the inbox node, and the node
 * forwards to that upload from then on. A write that repeats the stored bytes changes nothing; NFS
 * clients and `rsync --inplace` make such writes.
 *
 * Failure: -ESTALE if another writer has already started a new upload under the name, and from the
 * commit if the file was published after it had been changed in place. */
#include "common/base/cleanup.h"
#include "fs/mount/inbox/parts.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/tree/file_acl.h"
#include <errno.h>
#include <stdlib.h>

#define COPY_BYTES (1u << 20)

void inbox_relinked(struct vsfs *fs, struct inode *i)
{
    struct ns_attr attr;

    if (inode_state(i).inbox_writers == 0 || inbox_is_upload(fs, i, &attr) != 1)
        return;
    VS_LOCK_SCOPE(&i->lock);
    i->relinked = i->writers > 0;
}

/* ---- the private copy ---- */

/* Copy the first `bytes` bytes, and keep holes. */
static int copy_bytes(struct vsfs *fs, struct inode *from, struct inode *to, uint64_t bytes)
{
    VS_AUTO_FREE uint8_t *buf = malloc(COPY_BYTES);
    int64_t r = buf != NULL ? 0 : -ENOMEM;

    for (uint64_t at = 0, end = 0; r >= 0 && at < bytes;) {
        if (at == end) {
            r = wfile_seek(fs, from, at, true);
            at = r >= 0 ? (uint64_t)r : at;
            r = r >= 0 ? wfile_seek(fs, from, at, false) : r;
            end = (uint64_t)r < bytes ? (uint64_t)r : bytes;
            continue;
        }
        r = wfile_read_wait(fs, from, at, buf, end - at < COPY_BYTES ? end - at : COPY_BYTES);
        if (r <= 0)
            return r < 0 ? (int)r : -ESTALE;
        at += (uint64_t)r;
        r = wfile_write_wait(fs, to, at - (uint64_t)r, buf, (size_t)r);
    }
    return r >= 0 || r == -ENXIO ? wfile_truncate(fs, to, bytes) : (int)r;
}

/* The published file keeps its inbox name if that is a hard link. Free that name. */
static int free_name(struct vsfs *fs, struct inode *i, struct inbox_name at)
{
    struct ns_attr attr;
    int r;

    VS_LOCK_SCOPE(&i->names);
    if (inbox_stat(fs, at, &attr) < 0 || attr.ino != i->ino || attr.nlink == 1)
        return 0;
    r = inbox_publish_first(fs, i->ino, at);
    return r == 0 ? names_unlink_locked(fs, at.dir, at.text, at.len) : r;
}

/* Create the new upload, and open it. */
static int copy_create(struct vsfs *fs, const struct file *f, uint64_t keep_bytes,
                       struct file **ret)
{
    struct inbox_name at = inbox_name_of(f->node);
    struct names_caller owner = f->opener;
    struct inode *copy;
    struct ns_attr attr;
    int r = names_attr(fs, f->inode, &attr);

    if (r == 0)
        r = free_name(fs, f->inode, at);
    if (r < 0)
        return r;
    if (keep_bytes > 0) /* The writer may lack the permission to read these bytes. */
        owner = (struct names_caller){ .uid = attr.uid, .gid = attr.gid };
    r = inbox_create(fs, &owner, at.dir, at.text, at.len, attr.mode & 0700, &copy);
    if (r < 0)
        return r;
    r = file_acl_copy(fs, &attr, copy);
    if (r == 0)
        r = files_open(fs, copy, true, ret);
    if (r == 0 && keep_bytes > 0)
        r = copy_bytes(fs, f->inode, copy, keep_bytes < attr.size ? keep_bytes : attr.size);
    if (r < 0)
        (void)names_unlink(fs, at.dir, at.text, at.len);
    inode_put(fs->inodes, copy);
    return r;
}

/* Let the handle and its node continue with a private copy. */
static int copy_on_write(struct vsfs *fs, struct file *f, uint64_t keep_bytes)
{
    struct inode *published = f->inode, *copy;
    struct file *opened = NULL;
    int r = f->changed ? inbox_flush(fs, f) : 0;

    if (r == 0)
        r = copy_create(fs, f, keep_bytes, &opened);
    if (r < 0 && opened != NULL)
        inbox_release(fs, opened);
    if (r < 0)
        return r == -EEXIST || r == -ENOENT ? -ESTALE : r;
    copy = opened->inode;
    free(opened);
    pthread_mutex_lock(&copy->lock);
    copy->inbox_writers++;
    pthread_mutex_unlock(&copy->lock);
    inode_redirect(fs->inodes, f->node, copy);
    f->inode = copy;
    f->left = published; /* A concurrent request on this handle may still use it. */
    (void)inbox_leave(fs, f, published, true);
    return 0;
}

/* ---- deciding ---- */

enum change {
    CHANGE_APPENDS,
    CHANGE_FILLS, /* Only zeros change, so an unfinished upload is resumed in place. */
    CHANGE_OVERWRITES,
};

static int protect(struct vsfs *fs, struct file *f, uint64_t keep_bytes, enum change change)
{
    struct inode *i = f->inode, *target = inode_resolve(fs->inodes, f->node->ino);
    bool may_copy = target == i && f->left == NULL;
    struct ns_attr attr;
    int r;

    inode_put(fs->inodes, target);
    if (f->changed && inode_state(i).relinked)
        return 0;
    r = inbox_is_upload(fs, i, &attr);
    if (r == 1 && !f->changed && (attr.flags & NS_F_FLUSHED) &&
        (change == CHANGE_OVERWRITES || !inbox_is_unfinished(fs, i, &attr))) {
        VS_LOCK_SCOPE(&i->names);
        r = inbox_publish_first(fs, i->ino, inbox_name_of(i));
        if (r == 0)
            r = inbox_is_upload(fs, i, &attr);
        else if (r == 1) /* Another mount may have it under a numbered name, about to publish it. */
            r = 0;
    }
    if (r == 1 && !f->changed && keep_bytes == 0 && may_copy) {
        VS_LOCK_SCOPE(&i->names);
        r = inbox_preserve_overwritten(fs, i, &attr);
        r = r < 0 ? r : r == 0; /* as from inbox_is_upload() */
    }
    if (r == 0 && (change != CHANGE_APPENDS || inode_state(i).displaced))
        r = may_copy ? copy_on_write(fs, f, keep_bytes) : -ESTALE;
    return r < 0 ? r : 0;
}

/* Return the size of the stored bytes, which another mount may have changed since the open. */
static int64_t stored_bytes(struct vsfs *fs, const struct file *f)
{
    int r = f->changed ? 0 : wfile_refresh(fs, f->inode);

    return r < 0 ? r : (int64_t)wfile_stored_bytes(fs, f->inode);
}

int inbox_protect(struct vsfs *fs, struct file *f, uint64_t keep_bytes)
{
    int64_t r = stored_bytes(fs, f);

    if (r > 0)
        r = protect(fs, f, keep_bytes, CHANGE_OVERWRITES);
    if (r == 0)
        f->wrote = f->changed = true;
    return (int)r;
}

/* Prepare a write whose first `overlap` bytes are stored already. 1: they need not be written. */
static int protect_overlap(struct vsfs *fs, struct file *f, uint64_t offset, const uint8_t *bytes,
                           size_t overlap)
{
    VS_AUTO_FREE uint8_t *stored = NULL;
    struct ns_attr attr;
    size_t n = 0;
    int64_t r = inbox_is_upload(fs, f->inode, &attr);

    if (r < 0 || (r == 1 && (f->changed || (attr.flags & NS_F_FLUSHED) == 0)))
        return r < 0 ? (int)r : 0;
    stored = calloc(1, overlap);
    r = stored != NULL ? wfile_read_wait(fs, f->inode, offset, stored, overlap) : -ENOMEM;
    if (r < 0)
        return (int)r;
    if ((size_t)r == overlap && memcmp(stored, bytes, overlap) == 0)
        return 1;
    while (n < overlap && (stored[n] == 0 || stored[n] == bytes[n]))
        n++;
    return protect(fs, f, UINT64_MAX, n == overlap ? CHANGE_FILLS : CHANGE_OVERWRITES);
}

int inbox_write(struct vsfs *fs, struct file *f, uint64_t offset, const void *bytes, size_t len)
{
    int64_t size = f->node != NULL ? stored_bytes(fs, f) : 0;
    uint64_t stored = (uint64_t)size;
    bool leaves_gap = offset > stored && offset != WFILE_AT_END;
    size_t skip = 0;
    int r = 0;

    if (size < 0)
        return (int)size;
    if (offset < stored) {
        skip = stored - offset < len ? (size_t)(stored - offset) : len;
        r = protect_overlap(fs, f, offset, bytes, skip);
        skip = r == 1 ? skip : 0;
    }
    if (r == 1 && skip == len)
        return 0;
    if (r >= 0 && stored > 0 && offset + skip >= stored && !f->changed)
        r = protect(fs, f, UINT64_MAX, leaves_gap ? CHANGE_FILLS : CHANGE_APPENDS);
    if (r < 0)
        return r;
    f->wrote = true;
    f->changed = f->node != NULL;
    return wfile_write_wait(fs, f->inode, offset + skip, (const uint8_t *)bytes + skip, len - skip);
}
