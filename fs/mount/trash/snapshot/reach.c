/* reach: see the header. */
#include "fs/mount/trash/snapshot/reach.h"
#include "common/base/cleanup.h"
#include "fs/mount/trash/past/past.h"
#include "fs/mount/trash/snapshot/point.h"
#include "fs/mount/tree/file_acl.h"
#include <unistd.h>

#define DEPTH_MAX 2048 /* deeper directories are only for the administrator */

/* -EACCES also if the inode has left the trash, since nothing then shows that it was open. */
static int check_live(const struct snapshot_env *s, uint64_t ino, unsigned access,
                      struct ns_attr *ret)
{
    struct meta_req q = { .op = META_GETATTR, .ino = ino };
    const int r = meta_call(s->fs->meta, &q);

    *ret = q.attr;
    if (r < 0)
        return r == -ENOENT ? -EACCES : r;
    return file_acl_check(s->fs, s->reader, ret, access);
}

int reach_inode(const struct snapshot_env *s, uint64_t node, unsigned access)
{
    struct trash_events events = { 0 };
    bool may_have_changed = false;
    struct ns_attr attr;
    struct point p;
    int r;

    if (s->reader == NULL)
        return 0;
    r = point_open(s, node, &p);
    if (r == 0)
        r = trash_index_find(s->index, TRASH_BY_INODE, snapshot_ino(node), NULL,
                             point_first_change(&p), &events);
    for (size_t n = 0; n < events.count; n++)
        may_have_changed |= events.v[n].kind == TRASH_ATTR || events.v[n].kind == TRASH_XATTR;
    free(events.v);
    return r < 0 || !may_have_changed ? r : check_live(s, snapshot_ino(node), access, &attr);
}

/* ---- places ---- */

/* Return the directory in which the inode has lost a name last, from the record `seq` on; or 0. */
static uint64_t last_loss(const struct trash_events *events, uint64_t seq)
{
    for (size_t n = events->count; n-- > 0 && events->v[n].seq >= seq;)
        if (events->v[n].links < 0)
            return events->v[n].dir;
    return 0;
}

int reach_follow(struct trash_index *index, uint64_t ino, uint64_t seq, reach_dir_fn *check,
                 void *arg)
{
    VS_AUTO_FREE struct past_name *names = NULL;
    struct trash_events events = { 0 };
    size_t count = 0;
    bool has_name = false;
    int r = trash_index_find(index, TRASH_BY_INODE, ino, NULL, 0, &events);
    const uint64_t last_dir = last_loss(&events, seq);

    if (r == 0 && last_dir != 0) {
        names = calloc(events.count, sizeof(*names));
        r = names != NULL ? 0 : -ENOMEM;
    }
    if (names != NULL)
        count = past_names(events.v, events.count, names);
    free(events.v);
    if (r < 0 || last_dir == 0)
        return r;
    for (size_t n = 0; n < count; n++) {
        if (!names[n].exists)
            continue;
        has_name = true;
        r = check(arg, names[n].first.dir);
        if (r != -EACCES)
            return r;
    }
    return has_name ? -EACCES : check(arg, last_dir);
}

struct way {
    const struct snapshot_env *s;
    uint64_t reached_dir; /* or 0 */
};

static int find_parent(const struct snapshot_env *s, const struct ns_attr *dir, uint64_t *ret)
{
    struct trash_events events = { 0 };
    int r = 0;

    *ret = dir->parent;
    if (dir->nlink == 0) {
        r = trash_index_find(s->index, TRASH_BY_INODE, dir->ino, NULL, 0, &events);
        *ret = last_loss(&events, 0);
    }
    free(events.v);
    return r == 0 && *ret == 0 ? -EACCES : r;
}

static int check_listable(void *arg, uint64_t dir)
{
    const struct way *w = arg;
    unsigned access = R_OK | X_OK;

    for (unsigned depth = 0; depth < DEPTH_MAX; depth++, access = X_OK) {
        struct ns_attr attr;
        int r;

        if (dir == w->reached_dir)
            return 0;
        r = check_live(w->s, dir, access, &attr);
        if (r < 0 || dir == w->s->folder)
            return r;
        if (dir == NS_INO_ROOT)
            return w->s->folder == 0 ? 0 : -EACCES;
        r = find_parent(w->s, &attr, &dir);
        if (r < 0)
            return r;
    }
    return -EACCES;
}

int reach_lost_name(const struct snapshot_env *s, const struct trash_event *loss)
{
    struct way way = { s, loss->dir };

    return s->reader != NULL ? reach_follow(s->index, loss->ino, loss->seq, check_listable, &way)
                             : 0;
}

int reach_restored_version(const struct snapshot_env *s, uint64_t node, uint64_t version_ino)
{
    struct way way = { s, 0 };
    struct point p;
    int r;

    if (s->reader == NULL)
        return 0;
    r = reach_inode(s, node - snapshot_ino(node) + version_ino, R_OK);
    if (r == 0)
        r = point_open(s, node, &p);
    return r < 0 ? r : reach_follow(s->index, version_ino, p.cut, check_listable, &way);
}
