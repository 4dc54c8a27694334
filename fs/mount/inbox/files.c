/* files: opens, closes and changes files with the rules of the inbox. */
#include "common/base/cleanup.h"
#include "fs/mount/inbox/found.h"
#include "fs/mount/inbox/parts.h"
#include "fs/mount/inode/notify.h"
#include <errno.h>
#include <fcntl.h>
#include <linux/falloc.h>

/* ---- opening files ---- */

void inbox_attach(struct vsfs *fs, const struct names_caller *who, uint64_t node, struct file *f)
{
    struct inode *i = f->inode;

    if (!inode_is_inbox_node(node))
        return;
    f->node = inode_find(fs->inodes, node);
    f->opener = *who;
    VS_LOCK_SCOPE(&i->lock);
    i->inbox_writers += f->writer && f->node != NULL;
}

static int truncate_handle(struct vsfs *fs, struct file *f, uint64_t size)
{
    struct ns_attr before;
    int r = names_attr(fs, f->inode, &before);

    if (r == 0 && f->node != NULL && before.size != size)
        r = inbox_protect(fs, f, size);
    if (r == 0)
        r = wfile_truncate(fs, f->inode, size);
    if (r == 0 && before.size == size)
        r = files_touch(fs, f->inode);
    if (r == 0 && f->writer)
        f->wrote = true;
    return r;
}

int inbox_open(struct vsfs *fs, const struct names_caller *who, uint64_t ino, int flags,
               struct file **ret, bool *ret_keep_pages)
{
    struct inode *i = inode_resolve(fs->inodes, ino);
    bool by_inbox = inode_is_inbox_node(ino), truncate = (flags & O_TRUNC) != 0;
    struct inode_state state;
    struct file *f = NULL;
    int r = i != NULL ? files_open(fs, i, files_open_writes(flags), &f) : -ENOMEM;

    *ret_keep_pages = false;
    if (by_inbox && i != NULL)
        inbox_found_drop(fs->inbox, inbox_name_of(i));
    inode_put(fs->inodes, i);
    if (r == 0)
        r = files_load(fs, f, truncate && !by_inbox, ret_keep_pages);
    if (r < 0)
        return r;
    inbox_attach(fs, who, ino, f);
    *ret_keep_pages = *ret_keep_pages && !by_inbox;
    /* A publish that had begun has ended now, because files_load() takes i->names for a writer. */
    state = inode_state(i);
    if (f->writer && (state.displaced || (by_inbox && state.unlinked)))
        r = -ESTALE; /* The kernel looks up the name again. */
    else if (by_inbox && truncate)
        r = truncate_handle(fs, f, 0);
    if (r < 0) {
        inbox_release(fs, f);
        return r;
    }
    if (f->writer)
        inbox_unexpect(fs, f->inode->ino);
    *ret = f;
    return 0;
}

/* ---- flush and release ---- */

/* Writes through an inbox node bypass the kernel's pages of the library node. */
static void drop_library_pages(struct vsfs *fs, const struct file *f, struct inode *i)
{
    if (f->changed && inode_is_known(fs->inodes, i->ino))
        files_drop_pages(fs, i);
}

int inbox_flush(struct vsfs *fs, struct file *f)
{
    struct inode *i = f->inode; /* A concurrent overwrite may replace f->inode. */
    bool complete = f->writer && f->wrote;
    int r;

    if (complete && f->node != NULL)
        i->flushed_ns = vs_now_ns(fs->clock);
    r = files_flush(fs, f);
    if (r == 0 && f->changed && inode_state(i).displaced && wfile_dirty(i))
        r = -ESTALE;
    if (f->node != NULL)
        inbox_dir_active(fs->inbox, inode_state(f->node).parent);
    if (r == 0 && complete)
        inbox_flushed(fs, i);
    drop_library_pages(fs, f, i);
    return r;
}

int inbox_leave(struct vsfs *fs, const struct file *f, struct inode *i, bool settle)
{
    bool last;
    int r;

    if (f->node != NULL && f->wrote && i->flushed_ns == 0) /* There was no FLUSH. */
        i->flushed_ns = vs_now_ns(fs->clock);
    r = files_close_writer(fs, i, &last);
    pthread_mutex_lock(&i->lock);
    i->inbox_writers -= f->node != NULL;
    pthread_mutex_unlock(&i->lock);
    if (r == 0 && settle)
        inbox_flushed(fs, i);
    else
        inbox_unexpect(fs, i->ino);
    if (r == 0 && last && settle && inode_state(i).is_stored)
        inbox_settle(fs, &(struct inbox_settle){ .ino = i->ino, .at = inbox_name_of(i) });
    if (last)
        /* The kernel may still have attributes from the time of the upload. */
        notify_attr(fs->notify, i->ino);
    drop_library_pages(fs, f, i);
    return r;
}

void inbox_release(struct vsfs *fs, struct file *f)
{
    if (f->writer)
        (void)inbox_leave(fs, f, f->inode, true); /* close() has returned any error. */
    files_release(fs, f);
}

/* ---- changes of size and attributes ---- */

int inbox_fallocate(struct vsfs *fs, struct file *f, int mode, uint64_t offset, uint64_t len)
{
    struct ns_attr attr;
    int r = 0;

    if (f->node != NULL && mode != FALLOC_FL_KEEP_SIZE) {
        r = names_attr(fs, f->inode, &attr);
        if (r == 0 && (mode != 0 || offset + len > attr.size))
            r = inbox_protect(fs, f, UINT64_MAX);
    }
    return r < 0 ? r : files_fallocate(fs, f, mode, offset, len);
}

/* truncate(2), which has no handle. */
static int truncate_unopened(struct vsfs *fs, const struct names_caller *who, uint64_t ino,
                             uint64_t size)
{
    struct file *f;
    bool keep_pages, preallocates;
    int r = inbox_open(fs, who, ino, O_WRONLY, &f, &keep_pages), committed;

    if (r < 0)
        return r;
    /* NFS clients set the size before they write. */
    preallocates = size > wfile_stored_bytes(fs, f->inode) && inode_state(f->inode).writers == 1;
    r = truncate_handle(fs, f, size);
    committed = inbox_leave(fs, f, f->inode, r < 0 || !preallocates);
    files_release(fs, f);
    return r < 0 ? r : committed;
}

void inbox_attr_changed(struct vsfs *fs, uint64_t node, const struct inode *i)
{
    const uint64_t mirror = inbox_dir_mirror(fs->inbox, node);

    if (inode_is_inbox_node(node) && inode_is_known(fs->inodes, i->ino))
        notify_attr(fs->notify, i->ino);
    if (mirror != 0)
        notify_attr(fs->notify, mirror);
    inbox_private_changed(fs, node);
}

bool inbox_node_is_duplicate(struct vsfs *fs, uint64_t node)
{
    struct inode *i = inode_is_inbox_node(node) ? inode_find(fs->inodes, node) : NULL;
    const bool is_duplicate = i != NULL && inbox_alias_is_duplicate(fs->inbox, inbox_name_of(i));

    inode_put(fs->inodes, i);
    return is_duplicate;
}

int inbox_setattr(struct vsfs *fs, const struct names_caller *who, uint64_t ino, struct file *f,
                  uint32_t set, const struct ns_attr *attr, const uint64_t *size,
                  struct ns_attr *ret)
{
    struct inode *i;
    int r = 0;

    if (size != NULL)
        r = f != NULL ? truncate_handle(fs, f, *size) : truncate_unopened(fs, who, ino, *size);
    if (r < 0)
        return r;
    i = f != NULL ? inode_ref(f->inode, fs->inodes) : inode_resolve(fs->inodes, ino);
    if (i == NULL)
        return -ENOMEM;
    if (inbox_node_is_duplicate(fs, ino))
        set &= ~(uint32_t)(NS_SET_MODE | NS_SET_UID | NS_SET_GID);
    if (set != 0)
        r = files_setattr(fs, i, set, attr);
    if (r == 0)
        r = names_attr(fs, i, ret);
    if (r == 0)
        inbox_attr_changed(fs, ino, i);
    inode_put(fs->inodes, i);
    return r;
}
