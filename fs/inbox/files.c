/* files: opens, closes and changes files with the rules of the inbox.
 *
 * A handle of an alias reads and writes the film itself. But if it truncates, a new upload begins
 * with the name of the alias, and the film is unchanged. */
#include "common/base/cleanup.h"
#include "fs/inbox/parts.h"
#include "fs/inode/notify.h"
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

/* ---- opening files ---- */

/* Check a writer that has found the inode by a name. If the file was published from the inbox
 * meanwhile, the writer does not mean the film. Then -ESTALE makes the kernel look up the name
 * again, which leads to the alias. The result is the same if it `cuts` a complete upload in the
 * inbox to 0, which is published first. The caller holds i->names, so that the file is not
 * published between the check and the open. */
static int check_writer(struct vsfs *fs, const struct names_caller *who, struct inode *i, bool cuts)
{
    struct inode_state at = inode_state(i);
    int r;

    if (cuts && at.is_stored && inbox_publish_first(fs, i->ino, at.parent, at.name, at.len) > 0)
        return -ESTALE;
    r = inbox_has_moved(fs, who, i); /* last, because another mount may just have published it */
    return r > 0 ? -ESTALE : r;
}

/* Say whether a node id is the alias of a published film, and not yet that of a new upload. */
static bool is_alias_of_film(struct vsfs *fs, uint64_t ino)
{
    struct inode *alias = inode_is_alias(ino) ? inode_find(fs->inodes, ino) : NULL;
    bool of_film = alias != NULL && !inode_state(alias).replace;

    inode_put(fs->inodes, alias);
    return of_film;
}

/* Open a handle on `i`, for which the kernel has sent the node id `ino`. */
static int hold(struct vsfs *fs, const struct names_caller *who, uint64_t ino, struct inode *i,
                bool writer, bool cuts, struct file **ret)
{
    struct inode_state at = inode_state(i);
    bool inside = writer && inbox_has_dir(fs->inbox, at.parent);
    int r;

    if (!writer)
        return at.unlinked && inbox_refuses(fs, who, i) ? -ESTALE : files_open(fs, i, false, ret);
    if (cuts && inode_is_alias(ino) && !inside)
        return -ESTALE; /* The new upload that this alias began has been published, too. */
    pthread_mutex_lock(&i->names);
    r = at.unlinked || !is_alias_of_film(fs, ino) ? check_writer(fs, who, i, cuts) : 0;
    if (r == 0)
        r = files_open(fs, i, true, ret);
    pthread_mutex_unlock(&i->names);
    if (r == -ESTALE && who->thread == 0)
        inbox_refused_unknown(fs, i);
    if (r == 0)
        (*ret)->from_tree = !inode_is_alias(ino) && !inside;
    return r;
}

/* An alias is truncated: begin a new upload with its name, which the caller owns. From now on the
 * alias stands for the new file, and the film is unchanged. *ret has a reference to the new file.
 * -ENODATA: the alias stands for a new upload already; -ESTALE: the alias has lost its name. */
static int restart_alias(struct vsfs *fs, const struct names_caller *who, uint64_t ino,
                         struct inode **ret)
{
    struct inode *alias = inode_find(fs->inodes, ino), *film = inode_resolve(fs->inodes, ino);
    char name[NS_NAME_BYTES_MAX];
    struct ns_attr attr;
    uint64_t parent;
    size_t len;
    int r = -ENOMEM;

    if (alias != NULL && film != NULL)
        r = inode_state(alias).replace ? -ENODATA : names_attr(fs, film, &attr);
    if (r == 0)
        r = inbox_alias_take(fs, alias, &parent, name, &len);
    if (r == 0)
        r = inbox_create(fs, who, parent, name, len, attr.mode & 07777, ret);
    if (r == -ENOENT || r == -EEXIST)
        r = -ESTALE; /* The kernel looks up the name again. The film must never be truncated. */
    if (r == 0) {
        inbox_mark(fs, *ret);
        VS_LOCK_SCOPE(&alias->lock);
        alias->alias_of = (*ret)->ino; /* Calls on the alias reach the new file from now on. */
        alias->replace = true;
    }
    inode_put(fs->inodes, alias);
    inode_put(fs->inodes, film);
    return r;
}

static int open_existing(struct vsfs *fs, const struct names_caller *who, uint64_t ino, int flags,
                         struct file **ret, bool *ret_keep_pages)
{
    struct inode *i = inode_resolve(fs->inodes, ino);
    bool writer = files_open_writes(flags), truncate = (flags & O_TRUNC) != 0;
    int r;

    if (i == NULL)
        return -ENOMEM;
    if (writer && !truncate)
        /* The file may be about to be published. After that the next lookup finds its alias. */
        inbox_await(fs, i);
    r = hold(fs, who, ino, i, writer, truncate, ret);
    if (r == 0 && writer)
        inbox_unexpect(fs, i->ino);
    inode_put(fs->inodes, i);
    return r < 0 ? r : files_load(fs, *ret, truncate, ret_keep_pages);
}

int inbox_open(struct vsfs *fs, const struct names_caller *who, uint64_t ino, int flags,
               struct file **ret, bool *ret_keep_pages)
{
    struct inode *fresh = NULL;
    int r = -ENODATA;

    *ret_keep_pages = false;
    if (inode_is_alias(ino) && (flags & O_TRUNC) != 0)
        r = restart_alias(fs, who, ino, &fresh);
    if (r == -ENODATA)
        r = open_existing(fs, who, ino, flags, ret, ret_keep_pages);
    else if (r == 0)
        r = files_open(fs, fresh, true, ret);
    inode_put(fs->inodes, fresh);
    if (r < 0 || !inode_is_alias(ino))
        return r;
    (*ret)->alias = true;
    *ret_keep_pages = false;
    return 0;
}

/* ---- flush and release ---- */

/* A handle of an alias has changed the film, which the kernel has cached as another inode. */
static void drop_film_pages(struct vsfs *fs, const struct file *f, struct inode *i)
{
    if (f->alias && f->wrote)
        files_drop_pages(fs, i);
}

int inbox_flush(struct vsfs *fs, struct file *f)
{
    struct inode *i = f->inode; /* A truncate of the alias may replace f->inode meanwhile. */
    bool complete = f->writer && f->wrote;
    int r = files_flush(fs, f);

    if (r == 0 && complete)
        inbox_flushed(fs, i);
    drop_film_pages(fs, f, i);
    return r;
}

static void leave(struct vsfs *fs, struct inode *i)
{
    bool last;
    int r = files_close_writer(fs, i, &last);

    if (r == 0)
        inbox_flushed(fs, i);
    else
        /* The commit has logged the error, and close() has returned it. */
        inbox_unexpect(fs, i->ino);
    if (r == 0 && last)
        inbox_released(fs, i);
    if (last)
        /* The kernel may still have attributes from the time of the upload. */
        notify_attr(fs->notify, i->ino);
}

void inbox_release(struct vsfs *fs, struct file *f)
{
    struct inode *used[] = { f->left, f->inode };

    for (unsigned n = 0; n < 2; n++) {
        if (used[n] != NULL && f->writer)
            leave(fs, used[n]);
        if (used[n] != NULL)
            drop_film_pages(fs, f, used[n]);
    }
    files_release(fs, f);
}

/* ---- truncate ---- */

/* Let the handle continue with the new upload for which its alias stands. */
static int truncate_switch(struct vsfs *fs, struct file *f, struct inode *fresh)
{
    struct file *other;
    int r = files_open(fs, fresh, true, &other);

    if (r < 0)
        return r;
    f->left = f->inode; /* The old inode is released together with the handle. */
    f->inode = other->inode;
    f->wrote = true;
    free(other);
    return 0;
}

/* truncate(2) of an alias to 0: make a new, empty upload. 1: done; 0: `ino` is a new upload
 * already, and is truncated like any file. */
static int truncate_alias(struct vsfs *fs, const struct names_caller *who, uint64_t ino,
                          struct file *f)
{
    struct inode *fresh;
    int r = restart_alias(fs, who, ino, &fresh);

    if (r < 0)
        return r == -ENODATA ? 0 : r;
    if (f != NULL && f->left == NULL) {
        r = truncate_switch(fs, f, fresh);
    } else {
        r = files_commit(fs, fresh, WFILE_RELEASE); /* No handle of the new file is open. */
        if (r == 0) {
            inbox_flushed(fs, fresh);
            inbox_released(fs, fresh);
        }
    }
    inode_put(fs->inodes, fresh);
    return r < 0 ? r : 1;
}

/* Check an ftruncate(2) to 0. -ESTALE: the file was a complete upload by another writer, and is
 * published now. Or the handle has the film of an alias, which another writer has truncated. */
static int truncate_check(struct vsfs *fs, const struct names_caller *who, uint64_t ino,
                          struct file *f)
{
    struct inode *i = f->inode, *meant = inode_resolve(fs->inodes, ino);
    bool same = meant == i;

    inode_put(fs->inodes, meant);
    if (!same)
        return -ESTALE;
    VS_LOCK_SCOPE(&i->names);
    return f->wrote || f->from_tree ? 0 : check_writer(fs, who, i, true);
}

/* truncate(2), which has no handle. -ESTALE: the kernel must look up the name again. */
static int truncate_unopened(struct vsfs *fs, const struct names_caller *who, uint64_t ino,
                             struct inode *i, uint64_t size)
{
    struct file *f;
    bool others;
    int r = hold(fs, who, ino, i, true, size == 0, &f);

    if (r < 0)
        return r;
    others = inode_state(i).writers > 1;
    r = wfile_truncate(fs, i, size);
    /* The other writers have closed the file meanwhile, so this is the last close. */
    if (files_uncount_writer(i) && others)
        inbox_released(fs, i);
    files_release(fs, f);
    return r;
}

static int truncate_file(struct vsfs *fs, const struct names_caller *who, uint64_t ino,
                         struct file *f, uint64_t size)
{
    struct ns_attr before;
    struct inode *i;
    int r = 0;

    if (size == 0 && inode_is_alias(ino))
        r = truncate_alias(fs, who, ino, f);
    if (size == 0 && f != NULL && r == 0)
        r = truncate_check(fs, who, ino, f);
    if (r != 0)
        return r < 0 ? r : 0;
    i = f != NULL ? inode_ref(f->inode, fs->inodes) : inode_resolve(fs->inodes, ino);
    if (i == NULL)
        return -ENOMEM;
    r = names_attr(fs, i, &before);
    if (r == 0)
        r = f != NULL ? wfile_truncate(fs, i, size) : truncate_unopened(fs, who, ino, i, size);
    if (r == 0 && before.size == size)
        r = files_touch(fs, i);
    if (r == 0 && f != NULL && f->writer)
        f->wrote = true;
    if (inode_is_alias(ino))
        files_drop_pages(fs, i); /* The kernel has truncated only the pages of the alias. */
    inode_put(fs->inodes, i);
    return r;
}

/* ---- setattr ---- */

int inbox_setattr(struct vsfs *fs, const struct names_caller *who, uint64_t ino, struct file *f,
                  uint32_t set, const struct ns_attr *attr, const uint64_t *size,
                  struct ns_attr *ret)
{
    int r = size != NULL ? truncate_file(fs, who, ino, f, *size) : 0;
    struct inode *i;
    uint64_t mirror;

    if (r < 0)
        return r;
    i = f != NULL ? inode_ref(f->inode, fs->inodes) : inode_resolve(fs->inodes, ino);
    if (i == NULL)
        return -ENOMEM;
    if (set != 0)
        r = files_setattr(fs, i, set, attr);
    if (r == 0)
        r = names_attr(fs, i, ret);
    if (r == 0 && inode_is_alias(ino))
        /* The kernel has changed only the attributes of the alias. */
        notify_attr(fs->notify, i->ino);
    mirror = inbox_dir_mirror(fs->inbox, ino);
    if (r == 0 && mirror != 0)
        notify_attr(fs->notify, mirror);
    inode_put(fs->inodes, i);
    return r;
}
