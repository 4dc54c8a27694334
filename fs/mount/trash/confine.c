/* confine: limits the records of a plan to a granted folder, by inodes.
 *
 * A recorded path says nothing: the folder may have been renamed, and another one may have had its
 * name. A place counts if its directory is in the folder now, and has been since before the record.
 * So what was deleted elsewhere does not come along with a directory that is moved in. */

#include "fs/mount/folders/granted.h"
#include "fs/mount/trash/plan.h"
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define DEPTH_MAX 2048

struct inner_dir {
    uint64_t ino;
    bool is_inside;     /* false while it is being examined, so that a cycle hides */
    uint64_t since_seq; /* the first record that was made while it was inside */
    struct trash_place at;
};

struct confinement {
    struct plan *p;
    void *dirs; /* tsearch(3) tree of struct inner_dir */
};

static int dir_cmp(const void *a, const void *b)
{
    const struct inner_dir *x = a, *y = b;

    return (x->ino > y->ino) - (x->ino < y->ino);
}

static void keep_dir(void *dir)
{
    (void)dir; /* The plan owns it. */
}

/* Give `at` the path of a name in `dir`. False: it is too long, or there is no memory. */
static bool set_path(struct plan *p, const struct inner_dir *dir, const char *name, size_t len,
                     struct trash_place *at)
{
    const size_t start = dir->at.path_len + (dir->at.path_len > 0);
    char *path = start + len <= TRASH_PATH_BYTES_MAX ? plan_alloc(p, start + len + 1) : NULL;

    if (path == NULL || len == 0)
        return false;
    memcpy(path, dir->at.path, dir->at.path_len);
    path[dir->at.path_len] = '/';
    at->name = memcpy(path + start, name, len);
    at->name_len = len;
    at->path = path;
    at->path_len = start + len;
    return true;
}

static bool was_inside(const struct inner_dir *d, uint64_t seq)
{
    return d != NULL && d->is_inside && seq >= d->since_seq;
}

static const struct inner_dir *dir_find(struct confinement *c, uint64_t ino, unsigned depth);

/* Raise d->since_seq past each move from outside. False: its moves are unknown. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by DEPTH_MAX */
static bool note_arrivals(struct confinement *c, struct inner_dir *d, unsigned depth)
{
    struct trash_events events = { 0 };
    const int r = trash_index_find(c->p->index, TRASH_BY_INODE, d->ino, NULL, 0, &events);

    for (size_t n = 0; r == 0 && n < events.count; n++) {
        const struct trash_event *e = &events.v[n];

        if (e->links < 0 && e->seq >= d->since_seq &&
            !was_inside(dir_find(c, e->dir, depth + 1), e->seq))
            d->since_seq = e->seq + 1;
    }
    free(events.v);
    return plan_check(c->p, r) == 0;
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static bool dir_examine(struct confinement *c, struct inner_dir *d, unsigned depth)
{
    struct plan *p = c->p;
    const struct plan_dir *known = plan_dir(p, d->ino);
    const struct trash_record *removed;
    const struct inner_dir *parent;
    char name[NS_NAME_BYTES_MAX + 1];
    struct ns_attr attr;

    if (d->ino == NS_INO_ROOT || d->ino == NS_INO_INBOX || known == NULL ||
        plan_getattr(p, d->ino, &attr) < 0)
        return false;
    removed = attr.nlink == 0 ? known->removed : NULL;
    parent = dir_find(c, removed != NULL ? removed->place.dir : attr.parent, depth + 1);
    if (parent == NULL || !parent->is_inside)
        return false;
    if (removed != NULL)
        snprintf(name, sizeof(name), "%.*s", (int)removed->place.name_len, removed->place.name);
    else if (plan_check(p, granted_name_of(p->fs, attr.ino, name)) < 0)
        return false;
    d->since_seq = parent->since_seq;
    return set_path(p, parent, name, strlen(name), &d->at) && note_arrivals(c, d, depth);
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static const struct inner_dir *dir_find(struct confinement *c, uint64_t ino, unsigned depth)
{
    const struct plan_grant *g = c->p->grant;
    const struct inner_dir key = { .ino = ino };
    struct inner_dir **found = (struct inner_dir **)tfind(&key, &c->dirs, dir_cmp), *d;

    if (found != NULL)
        return *found;
    d = ino != 0 && depth < DEPTH_MAX ? plan_alloc(c->p, sizeof(*d)) : NULL;
    if (d == NULL)
        return NULL;
    *d = key;
    if (tsearch(d, &c->dirs, dir_cmp) == NULL)
        return NULL;
    if (ino == g->folder)
        d->at = (struct trash_place){ .path = g->path, .path_len = strlen(g->path) };
    d->is_inside = ino == g->folder || dir_examine(c, d, depth);
    return d;
}

/* False: the place is outside, and was erased. */
static bool confine_place(struct confinement *c, uint64_t seq, struct trash_place *at)
{
    const struct inner_dir *d = dir_find(c, at->dir, 0);

    if (was_inside(d, seq) && set_path(c->p, d, at->name, at->name_len, at))
        return true;
    *at = (struct trash_place){ .name = "", .path = "" };
    return false;
}

/* Whether both paths are the same below the granted folder. */
static bool has_same_end(const struct plan_grant *g, const struct trash_place *then,
                         const struct trash_place *now)
{
    const size_t len = now->path_len - strlen(g->path);

    return then->path_len >= len &&
           memcmp(then->path + then->path_len - len, now->path + strlen(g->path), len) == 0;
}

void plan_confine(struct plan *p)
{
    struct confinement c = { .p = p };

    p->was_elsewhere = plan_alloc(p, p->record_count + 1);
    if (p->was_elsewhere == NULL)
        return;
    /* First, because the places of removed directories are needed as they were recorded. */
    for (size_t n = 0; n < p->record_count; n++)
        if (p->records[n].kind == TRASH_REMOVED && S_ISDIR(p->records[n].mode))
            (void)dir_find(&c, p->records[n].ino, 0);
    for (size_t n = 0; n < p->record_count; n++) {
        struct trash_record *t = &p->records[n];
        const struct trash_place recorded = t->place;

        (void)confine_place(&c, t->seq, &t->new_place);
        if (confine_place(&c, t->seq, &t->place))
            p->was_elsewhere[n] = !has_same_end(p->grant, &recorded, &t->place);
        else /* A version of a file that is inside now must not come back either. */
            t->flags |= TRASH_F_RESTORED;
    }
    tdestroy(c.dirs, keep_dir);
}
