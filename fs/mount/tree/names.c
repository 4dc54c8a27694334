/* names: creates and removes names. A provisional name hides a stored one. */
#include "fs/mount/tree/names.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/inode/dir_view.h"
#include "fs/mount/inode/handover.h"
#include "fs/mount/inode/lost_name.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/inode/provisional.h"
#include "fs/mount/tree/file_acl.h"
#include "fs/mount/tree/files.h"
#include "fs/mount/tree/path_limit.h"
#include "fs/mount/write/orphan.h"
#include "fs/mount/write/wfile.h"
#include <string.h>
#include <sys/stat.h>

int names_find(struct vsfs *fs, uint64_t parent, const char *name, size_t len,
               struct names_found *ret)
{
    struct meta_req req = { .op = META_LOOKUP, .ino = parent, .name = name, .name_len = len };
    struct names_found f = { .kind = NAMES_PROVISIONAL };
    int r;

    f.inode = provisional_find(fs->provisional, parent, name, len);
    if (f.inode != NULL) {
        *ret = f;
        return 0;
    }
    r = meta_call(fs->meta, &req);
    if (r == 0) {
        handover_change_found(parent, name, len, req.attr.ino);
        f.kind = NAMES_STORED;
        f.attr = req.attr;
        f.inode = inode_find(fs->inodes, req.attr.ino);
    } else if (r == -ENOENT) {
        f.kind = NAMES_NONE;
    } else {
        return r;
    }
    *ret = f;
    return 0;
}

void names_found_close(struct vsfs *fs, struct names_found *f)
{
    inode_put(fs->inodes, f->inode);
    f->inode = NULL;
}

int names_attr(struct vsfs *fs, struct inode *i, struct ns_attr *ret)
{
    struct meta_req req = { .op = META_GETATTR, .ino = i->ino };
    bool provisional;
    int r;

    pthread_mutex_lock(&i->lock);
    provisional = i->provisional;
    if (provisional)
        req.attr = i->attr;
    pthread_mutex_unlock(&i->lock);
    if (!provisional) {
        r = meta_call(fs->meta, &req);
        if (r < 0)
            return r;
    }
    wfile_getattr(i, &req.attr);
    *ret = req.attr;
    return 0;
}

/* ---- creating names ---- */

static void create_attr(struct vsfs *fs, const struct names_caller *who, const struct ns_attr *dir,
                        struct inode *i, uint32_t mode)
{
    struct ns_time now = vsfs_now(fs);

    i->attr = (struct ns_attr){ .ino = i->ino,
                                .generation = 1,
                                .mode = S_IFREG | (mode & 07777),
                                .uid = who->uid,
                                .gid = (dir->mode & S_ISGID) ? dir->gid : who->gid,
                                .nlink = 1,
                                .atime = now,
                                .mtime = now,
                                .ctime = now,
                                .btime = now };
}

/* Give a new inode object its name and add it to the map. No other thread knows the object yet. */
static int create_enter(struct vsfs *fs, struct inode *i, uint64_t parent, const char *name,
                        size_t len)
{
    int r;

    i->parent = parent;
    memcpy(i->name, name, len);
    i->name_len = (uint8_t)len;
    i->provisional = true;
    i->created_ns = vs_now_ns(fs->clock);
    i->no_capability = true;
    r = wfile_create(fs, i);
    if (r < 0)
        return r;
    r = provisional_put(fs->provisional, i);
    if (r < 0)
        wfile_drop(i);
    return r;
}

/* -EEXIST: the name is taken. A name that the kernel has just looked up is not looked up again. */
static int create_is_free(struct vsfs *fs, uint64_t parent, const char *name, size_t len)
{
    struct names_found found = { .kind = NAMES_NONE };
    int r = 0;

    if (dir_view_take_missing(fs->dirs, parent, name, len)) {
        found.inode = provisional_find(fs->provisional, parent, name, len);
        found.kind = found.inode != NULL ? NAMES_PROVISIONAL : NAMES_NONE;
    } else {
        r = names_find(fs, parent, name, len, &found);
    }
    if (r < 0)
        return r;
    names_found_close(fs, &found);
    return found.kind != NAMES_NONE ? -EEXIST : 0;
}

/* Read the directory in which a file is created. Only mode, owner, flags and nlink are used. */
static int create_dir(struct vsfs *fs, uint64_t parent, struct ns_attr *ret)
{
    struct dir_view_moment moment = dir_view_moment(fs->dirs, parent);
    struct meta_req req = { .op = META_GETATTR, .ino = parent };
    uint64_t since;
    int r;

    if (dir_view_attr(fs->dirs, parent, ret, &since))
        return 0;
    r = meta_call(fs->meta, &req);
    if (r < 0)
        return r;
    dir_view_cache_attr(fs->dirs, &moment, &req.attr);
    *ret = req.attr;
    return 0;
}

int names_create(struct vsfs *fs, const struct names_caller *who, uint64_t parent, const char *name,
                 size_t len, uint32_t mode, struct inode **ret)
{
    __attribute__((cleanup(vs_buf_close))) struct vs_buf acl = { 0 };
    struct ns_attr dir;
    struct inode *i;
    uint64_t ino;
    int r;

    r = create_is_free(fs, parent, name, len);
    if (r == 0)
        r = create_dir(fs, parent, &dir);
    if (r == 0 && !S_ISDIR(dir.mode))
        r = -ENOTDIR;
    if (r == 0 && dir.nlink == 0)
        r = -ENOENT;
    if (r == 0)
        r = path_limit_check_new(fs, (struct path_limit_name){ parent, len }, false);
    /* The file is committed at its close, whose error shells and many programs ignore. */
    if (r == 0 && meta_client_is_full(fs->meta))
        r = -ENOSPC;
    if (r == 0)
        r = file_acl_inherit(fs, &dir, who->umask, &mode, &acl);
    if (r == 0)
        r = inode_number_new(fs->inodes, &ino);
    if (r < 0)
        return r;
    i = inode_get(fs->inodes, ino);
    if (i == NULL)
        return -ENOMEM;
    create_attr(fs, who, &dir, i, mode);
    file_acl_take(i, &acl);
    r = create_enter(fs, i, parent, name, len);
    if (r < 0) {
        inode_put(fs->inodes, i);
        return r;
    }
    *ret = i;
    return 0;
}

/* Apply the umask or the default ACL. The kernel has just checked the permissions of the directory,
 * so it is usually known that there is none. */
static int make_inherit(struct vsfs *fs, const struct names_caller *who, struct ns_entry *e,
                        struct vs_buf *acl)
{
    struct inode *i = inode_find(fs->inodes, e->parent);
    struct ns_attr dir = { 0 };
    int r =
        i != NULL && (i->absent_acls & NS_F_DEFAULT_ACL) != 0 ? 0 : create_dir(fs, e->parent, &dir);

    inode_put(fs->inodes, i);
    if (r == 0)
        r = file_acl_inherit(fs, &dir, who->umask, &e->attr.mode, acl);
    e->value = acl->data;
    e->value_len = acl->len;
    return r;
}

int names_make(struct vsfs *fs, const struct names_caller *who, uint64_t parent, const char *name,
               size_t len, uint32_t mode, uint32_t rdev, const char *target, struct ns_attr *ret)
{
    return names_make_with(fs, who, parent, name, len, mode, rdev, target, 0, 0, ret);
}

int names_make_with(struct vsfs *fs, const struct names_caller *who, uint64_t parent,
                    const char *name, size_t len, uint32_t mode, uint32_t rdev, const char *target,
                    uint32_t flags, uint64_t lock_holder, struct ns_attr *ret)
{
    struct ns_entry e = { .kind = NS_E_CREATE,
                          .lock_holder = lock_holder,
                          .flags = flags,
                          .parent = parent,
                          .name = name,
                          .name_len = len,
                          .attr = {
                              .mode = mode, .uid = who->uid, .gid = who->gid, .rdev = rdev } };
    __attribute__((cleanup(vs_buf_close))) struct vs_buf acl = { 0 };
    struct ns_answer answer;
    int r = path_limit_check_new(fs, (struct path_limit_name){ parent, len }, S_ISDIR(mode));

    if (r == 0 && !S_ISLNK(mode))
        r = make_inherit(fs, who, &e, &acl);
    if (r < 0)
        return r;
    e.content.flushed = S_ISREG(mode); /* There is no close() that would mark it as complete. */
    if (target != NULL) {
        e.content.kind = NS_CONTENT_INLINE;
        e.content.bytes = target;
        e.content.bytes_len = e.content.size = strlen(target);
    }
    r = vsfs_change(fs, &e, &answer);
    if (r < 0)
        return r;
    *ret = answer.attr;
    return 0;
}

/* A provisional file must be committed before it can have a second name. */
static int link_commit(struct vsfs *fs, uint64_t ino)
{
    struct inode *i = inode_find(fs->inodes, ino);
    int r = 0;

    if (i != NULL && inode_state(i).provisional)
        r = files_commit(fs, i, WFILE_FSYNC);
    inode_put(fs->inodes, i);
    return r;
}

int names_link(struct vsfs *fs, uint64_t ino, uint64_t parent, const char *name, size_t len,
               struct ns_attr *ret)
{
    struct ns_entry e = {
        .kind = NS_E_LINK, .ino = ino, .parent = parent, .name = name, .name_len = len
    };
    struct ns_answer answer;
    struct inode *i;
    int r = path_limit_check_new(fs, (struct path_limit_name){ parent, len }, false);

    if (r == 0)
        r = link_commit(fs, ino);
    if (r == 0)
        r = vsfs_change(fs, &e, &answer);
    if (r < 0)
        return r;
    *ret = answer.attr;
    i = inode_find(fs->inodes, ino);
    if (i != NULL) {
        wfile_getattr(i, ret);
        /* This is the last known name, which the inbox uses when the file is closed. */
        inode_set_name(i, parent, name, len);
    }
    inode_put(fs->inodes, i);
    return 0;
}

/* ---- removing names ---- */

int names_detach(struct vsfs *fs, struct inode *i)
{
    bool was, hides;

    orphan_keep(fs, i);
    pthread_mutex_lock(&i->lock);
    was = i->provisional && !i->unlinked;
    hides = i->replace;
    if (was) {
        i->unlinked = true; /* From now on the file is never committed. */
        i->attr.nlink = 0;
        i->replace = false;
    }
    pthread_mutex_unlock(&i->lock);
    if (!was)
        return -ESTALE;
    provisional_drop(fs->provisional, i);
    return hides ? 1 : 0;
}

/* Remove a provisional file, and the stored file that it hides. */
static int names_drop_provisional(struct vsfs *fs, struct inode *i)
{
    struct inode_state at;
    int r;

    pthread_mutex_lock(&i->names);
    r = names_detach(fs, i);
    at = inode_state(i);
    pthread_mutex_unlock(&i->names);
    if (r <= 0)
        return r;
    r = names_unlink_stored(fs, 0, at.parent, at.name,
                            /* This is the stored file over which the provisional one was
                             * renamed. */
                            at.len);
    return r == -ENOENT ? 0 : r;
}

int names_unlink_locked(struct vsfs *fs, uint64_t parent, const char *name, size_t len)
{
    struct ns_entry e = { .kind = NS_E_UNLINK, .parent = parent, .name = name, .name_len = len };
    struct ns_answer answer;
    int r = vsfs_change(fs, &e, &answer);

    if (r < 0)
        return r;
    if (answer.replaced.nlink > 0) /* The kernel may know the file as two nodes. */
        notify_attr(fs->notify, answer.replaced.ino);
    orphan_lost_name(fs, &answer.replaced);
    return 0;
}

int names_unlink_stored(struct vsfs *fs, uint64_t ino, uint64_t parent, const char *name,
                        size_t len)
{
    struct inode *i = ino != 0 ? inode_find(fs->inodes, ino) : NULL;
    int r;

    if (i != NULL) {
        pthread_mutex_lock(&i->names); /* A commit with this name must end first. */
        lost_name_begin(i);
    }
    r = names_unlink_locked(fs, parent, name, len);
    if (i != NULL) {
        lost_name_end(fs, i, parent, name, len);
        pthread_mutex_unlock(&i->names);
    }
    inode_put(fs->inodes, i);
    return r;
}

int names_unlink(struct vsfs *fs, uint64_t parent, const char *name, size_t len)
{
    struct names_found found;
    int r = names_find(fs, parent, name, len, &found);

    if (r < 0)
        return r;
    switch (found.kind) {
    case NAMES_PROVISIONAL:
        r = names_drop_provisional(fs, found.inode);
        if (r == -ESTALE) /* The file was committed a moment ago, so its name is stored now. */
            r = names_unlink_stored(fs, found.inode->ino, parent, name, len);
        break;
    case NAMES_STORED:
        r = names_unlink_stored(fs, found.attr.ino, parent, name, len);
        break;
    default:
        r = -ENOENT;
    }
    names_found_close(fs, &found);
    return r;
}

int names_rmdir(struct vsfs *fs, uint64_t parent, const char *name, size_t len)
{
    struct ns_entry e = { .kind = NS_E_RMDIR, .parent = parent, .name = name, .name_len = len };
    struct ns_answer answer;
    int r = vsfs_change(fs, &e, &answer);

    if (r == 0)
        orphan_lost_name(fs, &answer.replaced);
    return r;
}
