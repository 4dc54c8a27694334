/* private: keeps the files of an exposed directory (fs/mount/inbox/route.c) as private as they
 * were.
 *
 * Such a file loses the permissions that only its directory has made harmless. But cp -a and tar
 * keep every directory private until they have filled it, so the file first waits: until the
 * directory is opened, or has been idle for INBOX_PRIVATE_WAIT_S. One task waits for the whole
 * directory.
 *
 * A subdirectory that the library lacks is *hidden* meanwhile: it has no counterpart. It gets one
 * when the directory is opened, or when a file is published from it. In that case it first loses
 * permissions like a file, so that the names in it stay private.
 *
 * Failure: nothing is published whose mode cannot be changed. */
#include "common/base/cleanup.h"
#include "common/base/log.h"
#include "fs/mount/inbox/parts.h"
#include "fs/mount/inode/announce.h"
#include "fs/mount/inode/notify.h"
#include "meta/client/tree_walk.h"
#include "meta/names/publish_flags.h"
#include <errno.h>
#include <sys/stat.h>

/* Return the mode with which a file or directory may be published into `target`. */
static uint32_t private_mode(const struct inbox_route *route, const struct ns_attr *target,
                             const struct ns_attr *file)
{
    const bool admits_its_group =
        route->admits_group && file->gid == route->exposed.gid && (file->flags & NS_F_ACL) == 0;
    const bool gets_other_group = (target->mode & S_ISGID) != 0 && target->gid != file->gid;
    const bool gets_acl = (target->flags & NS_F_DEFAULT_ACL) != 0;

    if (S_ISLNK(file->mode))
        return file->mode;
    if (admits_its_group && (file->mode & S_IRWXO) == 0)
        return file->mode; /* The directory has hidden nothing that the file's mode does not. */
    if (admits_its_group && !gets_other_group && !gets_acl)
        return file->mode & ~(uint32_t)S_IRWXO;
    return file->mode & ~(uint32_t)(S_IRWXG | S_IRWXO);
}

bool inbox_private_is_busy(struct inbox *b, const struct inbox_route *route)
{
    const int64_t now_ns = vs_now_ns(b->fs->clock);
    struct inbox_dir *d;

    VS_LOCK_SCOPE(&b->lock);
    d = inbox_dir_find(b, route->exposed.ino);
    if (d == NULL)
        return false;
    if (d->tree_active_ns == 0) /* After a start, the wait begins again. */
        d->tree_active_ns = now_ns;
    return now_ns - d->tree_active_ns < INBOX_PRIVATE_WAIT_S * VS_NS_PER_S;
}

/* 1: `dir` is still the outermost exposed directory of its path. */
static int is_exposed(struct vsfs *fs, uint64_t dir)
{
    struct inbox_route route;
    const int r = inbox_route_find(fs, dir, &route);

    return r < 0 ? r : route.exposed.ino == dir;
}

/* Let the files of the exposed directory wait. 1: they do; 0: it has been opened meanwhile. */
static int private_wait(struct vsfs *fs, const struct inbox_route *route)
{
    const uint64_t dir = route->exposed.ino;
    const int r = inbox_settle_below_later(fs, dir, INBOX_FOR_PRIVACY, INBOX_PRIVATE_WAIT_S);

    /* It may have been opened just before there was a task for inbox_private_changed() to find. */
    return r < 0 ? r : is_exposed(fs, dir);
}

/* ---- hidden directories ---- */

int inbox_private_hides(struct vsfs *fs, struct inbox_name at)
{
    struct inbox_route route;
    struct ns_attr there;
    int r = inbox_route_find(fs, at.dir, &route);

    if (r < 0 || route.exposed.ino == 0)
        return r;
    r = inbox_stat(fs, inbox_name(route.target.ino, at.text, at.len), &there);
    if (r < 0 && r != -ENOENT)
        return r;
    return !S_ISDIR(there.mode);
}

static int counterpart_make(struct vsfs *fs, uint64_t dir)
{
    const struct ns_entry e = { .kind = NS_E_PUBLISH, .parent = dir, .taken = NS_TAKEN_DIRECTORY };
    struct ns_answer a;
    const int r = vsfs_change(fs, &e, &a);

    if (r < 0)
        return r;
    inbox_dir_set_mirror(fs->inbox, dir, a.attr.mirror);
    notify_attr(fs->notify, a.dir);
    announce_name(fs->announce, a.dir, a.name, a.name_len, true);
    return 0;
}

/* Give the directory its counterpart. 1: it stays hidden. */
static int dir_show(struct vsfs *fs, uint64_t dir)
{
    struct inbox_route route;
    int r;

    do { /* Each round means that an exposed directory has been opened. */
        r = inbox_route_find(fs, dir, &route);
        if (r < 0 || route.hidden.ino == 0)
            return r < 0 ? r : counterpart_make(fs, dir);
        r = inbox_private_is_busy(fs->inbox, &route) ? private_wait(fs, &route) : 1;
    } while (r == 0);
    return r;
}

static int entry_show(void *arg, struct tree_walk_entry *entry)
{
    const struct ns_dirent *e = entry->dirent;
    struct vsfs *fs = arg;

    if (!S_ISDIR(e->attr.mode))
        return 0;
    inbox_dir_seen(fs->inbox, entry->dir, e->name, e->name_len, &e->attr);
    entry->is_pruned = inbox_is_sync_marker(e->name, e->name_len);
    if (!entry->is_pruned && e->attr.mirror == 0)
        entry->is_pruned = dir_show(fs, e->attr.ino) != 0;
    return 0;
}

void inbox_private_show(struct vsfs *fs, uint64_t dir)
{
    const struct tree_walk walk = {
        .meta = fs->meta, .with_attr = true, .visit = entry_show, .arg = fs
    };

    /* After a failure a directory appears with its first file. */
    if (inbox_dir_mirror(fs->inbox, dir) != 0 || dir_show(fs, dir) == 0)
        (void)tree_walk_run(&walk, dir);
}

/* ---- publishing ---- */

static int narrow_mode(struct vsfs *fs, struct inbox_name at, const struct ns_attr *attr,
                       uint32_t mode)
{
    const struct ns_entry e = {
        .kind = NS_E_SETATTR, .ino = attr->ino, .set = NS_SET_MODE, .attr = { .mode = mode }
    };
    char path[INBOX_PATH_MAX];
    int r;

    if (mode == attr->mode)
        return 0;
    inbox_path(fs->inbox, at, path);
    vs_info("inbox: %s: its folder is more private than that of the library -> it gets mode %o",
            path, mode & ALLPERMS);
    r = vsfs_change(fs, &e, NULL);
    notify_attr(fs->notify, attr->ino);
    return r;
}

static int hidden_publish(struct vsfs *fs, const struct inbox_route *route)
{
    const uint32_t mode = private_mode(route, &route->hidden_target, &route->hidden);
    int r = narrow_mode(fs, route->hidden_at, &route->hidden, mode);

    if (r == 0)
        r = counterpart_make(fs, route->hidden.ino);
    if (r == 0)
        inbox_private_show(fs, route->hidden.ino);
    return r;
}

int inbox_private_prepare(struct vsfs *fs, const struct inbox_settle *s, uint64_t dir,
                          bool may_wait, struct inbox_route *ret)
{
    struct ns_attr file;
    uint32_t mode;
    int r;

    for (;;) { /* Each round means that a directory has been opened or published. */
        r = inbox_route_find(fs, dir, ret);
        if (r < 0 || ret->exposed.ino == 0)
            return r;
        r = inbox_stat(fs, s->at, &file);
        if (r < 0 || file.ino != s->ino)
            return r < 0 ? r : -ENOENT;
        mode = private_mode(ret, &ret->target, &file);
        if (mode == file.mode && ret->hidden.ino == 0)
            return 0;
        if (may_wait && inbox_private_is_busy(fs->inbox, ret))
            r = private_wait(fs, ret);
        else if (ret->hidden.ino != 0)
            r = hidden_publish(fs, ret);
        else
            break;
        if (r == -EACCES) /* The PUBLISH of the file decides, because a command overrides that. */
            break;
        if (r != 0)
            return r;
    }
    return narrow_mode(fs, s->at, &file, mode);
}

/* ---- waits ---- */

static bool dir_waits(struct inbox *b, uint64_t dir)
{
    struct inbox_task t;

    return inbox_waiting_find(b, dir, &t) && t.why == INBOX_FOR_PRIVACY;
}

void inbox_private_changed(struct vsfs *fs, uint64_t dir)
{
    /* Not in the background: when the copy program exits, its files are in the library. */
    if (inbox_has_dir(fs->inbox, dir) && dir_waits(fs->inbox, dir) && is_exposed(fs, dir) == 0)
        (void)inbox_settle_below(fs, &(struct inbox_settle){ .ino = dir });
}

bool inbox_private_waits(struct inbox *b, uint64_t dir)
{
    for (unsigned n = 0; dir > NS_INO_INBOX && n < INBOX_DEPTH_MAX; n++) {
        if (dir_waits(b, dir))
            return true;
        dir = inbox_dir_parent(b, dir);
    }
    return false;
}
