/* private: keeps the files of an exposed directory (fs/mount/inbox/route.c) as private as they
 * were.
 *
 * Such a file loses the permissions that only its directory has made harmless. But cp -a and tar
 * keep every directory private until they have filled it, so the file first waits: until the
 * directory is opened, or has been idle for INBOX_PRIVATE_WAIT_S. One task waits for the whole
 * directory. Failure: a file whose mode cannot be changed is not published. */
#include "common/base/cleanup.h"
#include "fs/mount/inbox/parts.h"
#include <sys/stat.h>

uint32_t inbox_private_mode(const struct inbox_route *route, const struct ns_attr *file)
{
    const struct ns_attr *target = &route->target;
    const bool admits_its_group =
        route->admits_group && file->gid == route->exposed.gid && (file->flags & NS_F_ACL) == 0;
    const bool gets_other_group = (target->mode & S_ISGID) != 0 && target->gid != file->gid;
    const bool gets_acl = (target->flags & NS_F_DEFAULT_ACL) != 0;

    if (route->exposed.ino == 0 || S_ISLNK(file->mode))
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

int inbox_private_wait(struct vsfs *fs, const struct inbox_route *route)
{
    const uint64_t dir = route->exposed.ino;
    const int r = inbox_settle_below_later(fs, dir, INBOX_FOR_PRIVACY, INBOX_PRIVATE_WAIT_S);

    /* It may have been opened just before there was a task for inbox_private_changed() to find. */
    return r < 0 ? r : is_exposed(fs, dir);
}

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
