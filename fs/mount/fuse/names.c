/* names: callbacks that make and remove names. All wait for the metadata; a link of an uncommitted
 * file also waits for its first commit. */
#include "common/base/err.h"
#include "fs/mount/fuse/calls.h"
#include "fs/mount/fuse/resent.h"
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* Make a call for a name in `parent`; `fresh` is true for a new name. NULL: the kernel got an
 * error, because the name is reserved or too long, or there is no memory. */
static struct fuse_call *call_new(fuse_req_t req, uint64_t ino, uint64_t parent, const char *name,
                                  bool fresh)
{
    int r = control_check_name(parent, name, strlen(name), fresh);
    struct fuse_call *c;

    if (r < 0) {
        fuse_reply_error(req, r);
        return NULL;
    }
    c = fuse_call_new(req, ino);
    return c != NULL && fuse_call_name(c, name) ? c : NULL;
}

/* ---- making names; c->new_ino is the directory ---- */

static int work_make(struct fuse_call *c)
{
    const int respelled =
        S_ISDIR(c->mode) ? inbox_respell_new_dir(c->fs, c->new_ino, c->name, &c->name_len) : 0;
    int r = respelled < 0 ? respelled : fuse_resent_create(c, c->new_ino);

    if (r != 0)
        return r;
    r = inbox_make(c->fs, &c->who, c->new_ino, c->name, c->name_len, c->mode, c->rdev, c->text,
                   &c->attr);
    if (r != -EEXIST || respelled == 0)
        return r;
    /* Another mount has made it, so the kernel's lookup could not find it by this spelling. */
    r = inbox_stat(c->fs, inbox_name(c->new_ino, c->name, c->name_len), &c->attr);
    return r == 0 && S_ISDIR(c->attr.mode) ? 0 : -EEXIST;
}

static void start_make(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, dev_t rdev,
                       const char *target)
{
    struct fuse_call *c = call_new(req, 0, parent, name, true);

    if (c == NULL)
        return;
    if (target != NULL && !fuse_call_text(c, target, strlen(target)))
        return;
    c->new_ino = parent;
    c->mode = mode;
    c->rdev = (uint32_t)rdev;
    fuse_call_start(c, FUSE_POOL_NAMES, work_make, fuse_answer_entry);
}

void fuse_call_mknod(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, dev_t rdev)
{
    if (S_ISREG(mode) && fuse_ignore_create(req, parent, name, NULL))
        return;
    start_make(req, parent, name, (mode & S_IFMT) != 0 ? mode : mode | S_IFREG, rdev, NULL);
}

void fuse_call_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode)
{
    start_make(req, parent, name, S_IFDIR | (mode & 07777), 0, NULL);
}

void fuse_call_symlink(fuse_req_t req, const char *link, fuse_ino_t parent, const char *name)
{
    start_make(req, parent, name, S_IFLNK | 0777, 0, link);
}

static int work_link(struct fuse_call *c)
{
    struct inode *i = inode_resolve(c->fs->inodes, c->ino);
    int r = i != NULL ? fuse_resent_link(c, c->new_ino, i->ino) : -ENOMEM;

    if (r == 0)
        r = inbox_link(c->fs, i->ino, c->new_ino, c->name, c->name_len, &c->attr);
    inode_put(c->fs->inodes, i);
    return r;
}

void fuse_call_link(fuse_req_t req, fuse_ino_t ino, fuse_ino_t newparent, const char *newname)
{
    struct fuse_call *c;

    if (control_owns(ino)) {
        fuse_reply_err(req, snapshot_owns(ino) ? EXDEV : EPERM);
        return;
    }
    c = call_new(req, ino, newparent, newname, true);
    if (c == NULL)
        return;
    c->new_ino = newparent;
    fuse_call_start(c, FUSE_POOL_FILES, work_link, fuse_answer_entry);
}

/* ---- removing and renaming names ---- */

static int work_unlink(struct fuse_call *c)
{
    int r = fuse_resent_remove(c, c->ino);

    if (r != 0)
        return r;
    return inbox_remove(c->fs, &c->who, fuse_req_ctx(c->req)->pid, c->ino, c->name, c->name_len);
}

void fuse_call_unlink(fuse_req_t req, fuse_ino_t parent, const char *name)
{
    struct fuse_call *c =
        fuse_ignore_unlink(req, parent, name) ? NULL : call_new(req, parent, parent, name, false);

    if (c != NULL)
        fuse_call_start(c, FUSE_POOL_NAMES, work_unlink, fuse_answer_done);
}

static int work_rmdir(struct fuse_call *c)
{
    int r = inbox_respell(c->fs, c->ino, c->name, &c->name_len);

    if (r >= 0)
        r = fuse_resent_remove(c, c->ino);
    return r != 0 ? r : inbox_rmdir(c->fs, c->ino, c->name, c->name_len);
}

void fuse_call_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name)
{
    struct fuse_call *c = call_new(req, parent, parent, name, false);

    if (c != NULL)
        fuse_call_start(c, FUSE_POOL_NAMES, work_rmdir, fuse_answer_done);
}

/* Give both names the spelling in which the inbox stores directories. */
static int rename_respell(struct fuse_call *c)
{
    struct ns_attr source;
    int r = inbox_respell(c->fs, c->ino, c->name, &c->name_len);

    if (r < 0 || !inbox_has_dir(c->fs->inbox, c->new_ino))
        return r;
    r = inbox_respell(c->fs, c->new_ino, c->new_name, &c->new_name_len);
    if (r != 0)
        return r;
    r = inbox_stat(c->fs, inbox_name(c->ino, c->name, c->name_len), &source);
    if (r < 0 || !S_ISDIR(source.mode))
        return r == -ENOENT ? 0 : r;
    return inbox_respell_new_dir(c->fs, c->new_ino, c->new_name, &c->new_name_len);
}

static int work_rename(struct fuse_call *c)
{
    int r = rename_respell(c);

    if (r >= 0)
        r = fuse_resent_rename(c, c->ino);
    if (r == 0)
        r = fuse_ignore_rename(c);
    if (r != 0)
        return r;
    r = control_check_name(c->new_ino, c->new_name, c->new_name_len, true);
    return r < 0 ? r
                 : inbox_rename(c->fs, c->ino, c->name, c->name_len, c->new_ino, c->new_name,
                                c->new_name_len, c->flags);
}

void fuse_call_rename(fuse_req_t req, fuse_ino_t parent, const char *name, fuse_ino_t newparent,
                      const char *newname, unsigned int flags)
{
    struct fuse_call *c = call_new(req, parent, parent, name, false);

    if (c == NULL || !fuse_call_new_name(c, newname))
        return;
    c->new_ino = newparent;
    c->flags = flags;
    fuse_call_start(c, FUSE_POOL_NAMES, work_rename, fuse_answer_done);
}

/* ---- create: making and opening a file ---- */

static int create_node(struct fuse_call *c, const struct inode *i)
{
    c->node = inbox_node(c->fs, c->new_ino, c->name, c->name_len, i->ino);
    return c->node != NULL ? 0 : -ENOMEM;
}

/* Another process or mount has made the name since the kernel's lookup: open the file that has
 * it. */
static int create_existing(struct fuse_call *c)
{
    struct names_found found;
    int r;

    if (c->fi.flags & O_EXCL)
        return -EEXIST;
    r = inbox_find(c->fs, c->new_ino, c->name, c->name_len, &found);
    if (r < 0)
        return r;
    r = found.kind != NAMES_NONE ? 0 : -ENOENT;
    /* With this error the kernel looks the name up again. */
    if (found.kind == NAMES_STORED && !S_ISREG(found.attr.mode))
        r = S_ISDIR(found.attr.mode) ? -EISDIR : -ESTALE;
    if (r == 0 && found.inode == NULL)
        found.inode = inode_get(c->fs->inodes, found.attr.ino);
    if (r == 0)
        r = found.inode != NULL ? create_node(c, found.inode) : -ENOMEM;
    if (r == 0 && found.kind == NAMES_STORED)
        inode_set_name(found.inode, c->new_ino, c->name, c->name_len);
    if (r == 0)
        r = inbox_open(c->fs, &c->who, c->node->ino, c->fi.flags, &c->file, &c->keep_pages);
    if (r == 0)
        r = fuse_file_opened(c);
    if (r == 0)
        r = names_attr(c->fs, c->file->inode, &c->attr);
    names_found_close(c->fs, &found);
    return r;
}

/* Commit the empty file now, because O_EXCL (a lock file) must hold among all mounts, and other
 * mounts know a new name only after a commit. -EEXIST: another mount has made the name. */
static int create_reserve(struct fuse_call *c, struct inode *i)
{
    if (!c->fs->shared || !(c->fi.flags & O_EXCL))
        return 0;
    return files_commit(c->fs, i, WFILE_FSYNC);
}

/* Get the attributes, which are known from the creation or the answer of the commit. */
static void create_attr(struct fuse_call *c, struct inode *i)
{
    pthread_mutex_lock(&i->lock);
    c->attr = i->attr;
    pthread_mutex_unlock(&i->lock);
    wfile_getattr(i, &c->attr);
}

static int create(struct fuse_call *c)
{
    struct inode *i;
    int r = inbox_create(c->fs, &c->who, c->new_ino, c->name, c->name_len, c->mode, &i);

    if (r == -EEXIST)
        return create_existing(c);
    if (r < 0)
        return r;
    r = create_node(c, i);
    if (r == 0)
        r = files_open(c->fs, i, true, &c->file);
    if (r == 0) {
        inbox_attach(c->fs, &c->who, c->node->ino, c->file);
        r = create_reserve(c, i);
    }
    if (r < 0)
        inbox_unlink(c->fs, c->new_ino, c->name, c->name_len);
    else
        create_attr(c, i);
    inode_put(c->fs->inodes, i);
    return r;
}

static int work_create(struct fuse_call *c)
{
    int r = fuse_resent_create(c, c->new_ino);

    if (r == 1) /* This request has made the file. */
        c->fi.flags &= ~O_EXCL;
    if (r >= 0)
        r = create(c);
    if (r == 0)
        r = fuse_entry(c->fs, c->since, c->new_ino, c->name, c->name_len, c->node->ino, &c->attr,
                       &c->entry);
    if (r < 0 && c->file != NULL)
        inbox_release(c->fs, c->file);
    return r;
}

void fuse_call_create(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
                      struct fuse_file_info *fi)
{
    struct fuse_call *c =
        fuse_ignore_create(req, parent, name, fi) ? NULL : call_new(req, 0, parent, name, true);

    if (c == NULL)
        return;
    c->new_ino = parent;
    c->mode = mode;
    c->fi = *fi;
    fuse_call_start(c, FUSE_POOL_NAMES, work_create, fuse_answer_created);
}
