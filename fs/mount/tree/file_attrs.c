/* file_attrs: chmod, chown, utimens, fallocate and lseek, on files that are stored or being
 * written. The declarations are in fs/mount/tree/files.h. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/tree/files.h"
#include <sys/stat.h>

/* ---- times ---- */

static void inode_set_no_privs(struct inode *i, bool none)
{
    VS_LOCK_SCOPE(&i->lock);
    i->no_privs = none;
}

/* Set attributes. A file with uncommitted changes keeps them until its commit; otherwise the
 * journal stores them. */
int files_setattr(struct vsfs *fs, struct inode *i, uint32_t set, const struct ns_attr *attr)
{
    struct ns_entry e = { .kind = NS_E_SETATTR, .ino = i->ino, .set = set, .attr = *attr };
    int r = 0;

    if (!inode_state(i).has_wfile || wfile_setattr(fs, i, set, attr) == 1)
        r = vsfs_change(fs, &e, NULL);
    if (set & NS_SET_MODE)
        /* This comes after the change, so that a check that ran before it is repeated. */
        inode_set_no_privs(i, false);
    return r;
}

int files_touch(struct vsfs *fs, struct inode *i)
{
    struct ns_attr now = { .mtime = vsfs_now(fs) };

    return files_setattr(fs, i, NS_SET_MTIME, &now);
}

/* ---- suid and sgid bits ---- */

uint32_t files_mode_without_privs(uint32_t mode)
{
    if (S_ISDIR(mode)) /* On a directory these bits give no privileges. */
        return mode;
    mode &= ~(uint32_t)S_ISUID;
    return (mode & S_IXGRP) ? mode & ~(uint32_t)S_ISGID : mode;
}

bool files_may_have_privs(struct inode *i)
{
    VS_LOCK_SCOPE(&i->lock);
    if (i->provisional)
        i->no_privs = files_mode_without_privs(i->attr.mode) == i->attr.mode;
    return !i->no_privs;
}

int files_drop_privs(struct vsfs *fs, struct inode *i)
{
    struct ns_attr attr;
    uint32_t before;
    int r;

    /* This comes before the check, so that a chmod during the check resets it. */
    inode_set_no_privs(i, true);
    r = names_attr(fs, i, &attr);
    before = attr.mode;
    if (r == 0)
        attr.mode = files_mode_without_privs(before);
    if (r == 0 && attr.mode != before) {
        r = files_setattr(fs, i, NS_SET_MODE, &attr);
        notify_attr(fs->notify, i->ino);
    }
    if (r < 0)
        inode_set_no_privs(i, false);
    return r;
}

/* ---- fallocate and lseek ---- */

int files_fallocate(struct vsfs *fs, struct file *f, int mode, uint64_t offset, uint64_t len)
{
    struct inode *i = f->inode;
    struct ns_attr before;
    int r;

    if (i == NULL)
        return -EPERM;
    r = names_attr(fs, i, &before);
    if (r == 0)
        r = wfile_fallocate(fs, i, mode, offset, len);
    if (r == 0 && mode == 0 && offset + len <= before.size)
        r = files_touch(fs, i);
    if (r == 0)
        f->wrote = true;
    return r;
}

int64_t files_seek(struct vsfs *fs, struct file *f, uint64_t offset, bool data)
{
    return f->inode != NULL ? wfile_seek(fs, f->inode, offset, data) : -EINVAL;
}
