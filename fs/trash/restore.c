/* restore: plans `trash restore PATH`.
 *
 * Happy path: for each path at or below PATH, the newest deletion is restored, with the deleted
 * directories above it. A name that is taken is left alone. If PATH itself is an existing file, its
 * newest content in the trash is restored beside it, under a numbered name. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/trash/plan.h"
#include "meta/model/name.h"
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DEPTH_MAX 2048

/* A name that an action of this plan makes. */
struct claim {
    uint64_t dir, ino;
    const char *name;
    size_t len;
    bool is_dir;
};

struct restore {
    struct plan *p;
    void *claims; /* tsearch(3) tree */
};

static int claim_cmp(const void *a, const void *b)
{
    const struct claim *x = a, *y = b;

    if (x->dir != y->dir)
        return x->dir < y->dir ? -1 : 1;
    return x->len != y->len ? (x->len < y->len ? -1 : 1) : memcmp(x->name, y->name, x->len);
}

/* Find who has the name, or will have it. `ino` of the result is 0 if it is free. */
static struct claim name_owner(struct restore *r, uint64_t dir, const char *name, size_t len,
                               bool *ret_is_planned)
{
    struct claim key = { .dir = dir, .name = name, .len = len };
    struct claim **found = (struct claim **)tfind(&key, &r->claims, claim_cmp);
    struct ns_attr attr;

    *ret_is_planned = found != NULL;
    if (found != NULL)
        return **found;
    if (plan_lookup(r->p, dir, name, len, &attr) == 0) {
        key.ino = attr.ino;
        key.is_dir = S_ISDIR(attr.mode);
    }
    return key;
}

static struct action action_of(struct plan *p, const struct trash_record *t, uint64_t dir)
{
    struct action a = { .kind = t->kind == TRASH_REMOVED ? ACTION_LINK : ACTION_EXTRACT,
                        .status = ACTION_DUE,
                        .ino = t->ino,
                        .order = UINT64_MAX - p->action_count,
                        .record = t,
                        .to = t->place };

    a.to.dir = dir;
    if (t->kind == TRASH_REWRITTEN)
        a.mtime = version_mtime(p, t);
    if ((t->flags & TRASH_F_PURGED) != 0 || dir == 0)
        a.status = dir == 0 ? -ENOENT : -ENODATA;
    else if (!plan_may_change(p, dir, t))
        a.status = -EACCES;
    return a;
}

static void add_claimed(struct restore *r, struct action a)
{
    struct claim *c = plan_alloc(r->p, sizeof(*c));

    if (c == NULL)
        return;
    *c = (struct claim){ a.to.dir, a.ino, a.to.name, a.to.name_len, S_ISDIR(a.record->mode) };
    if (tsearch(c, &r->claims, claim_cmp) == NULL)
        (void)plan_check(r->p, -ENOMEM);
    plan_add(r->p, a);
}

/* Return the directory that takes the files of `ino`: itself, restored if need be, or the one that
 * has its name now. 0: there is none. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by DEPTH_MAX */
static uint64_t target_dir(struct restore *r, uint64_t ino, unsigned depth)
{
    struct plan_dir *d = plan_dir(r->p, ino);
    struct ns_attr attr;
    struct claim owner;
    uint64_t parent;
    bool is_planned;

    if (d == NULL || d->target != 0)
        return d != NULL ? d->target : 0;
    if (plan_getattr(r->p, ino, &attr) < 0)
        return 0;
    if (attr.nlink > 0)
        return d->target = ino;
    parent = d->removed != NULL && depth < DEPTH_MAX
                 ? target_dir(r, d->removed->place.dir, depth + 1)
                 : 0;
    if (parent == 0)
        return 0;
    owner = name_owner(r, parent, d->removed->place.name, d->removed->place.name_len, &is_planned);
    if (owner.ino != 0)
        return d->target = owner.is_dir ? owner.ino : 0;
    add_claimed(r, action_of(r->p, d->removed, parent));
    return d->target = ino;
}

/* Give the action the first free name like "episode (2).mkv". */
static void number_name(struct restore *r, struct action *a)
{
    const struct trash_place was = a->to;
    const size_t dir_len = was.path_len - was.name_len;
    char *path = plan_alloc(r->p, dir_len + NS_NAME_BYTES_MAX);
    bool is_planned;

    if (path == NULL)
        return;
    memcpy(path, was.path, dir_len);
    a->to.path = path;
    a->to.name = path + dir_len;
    for (unsigned n = 2; n <= NS_NAME_NUMBER_MAX && r->p->error == 0; n++) {
        a->to.name_len = ns_name_numbered(was.name, was.name_len, n, path + dir_len);
        a->to.path_len = dir_len + a->to.name_len;
        if (name_owner(r, was.dir, a->to.name, a->to.name_len, &is_planned).ino == 0)
            return;
    }
}

/* True: nothing more is to be restored. */
static bool restore_record(struct restore *r, const struct trash_record *t)
{
    struct plan *p = r->p;
    const bool is_named = t->place.path_len == p->path_len && p->path_len > 0;
    struct claim owner = { .ino = 0 };
    bool is_planned = false;
    struct action a;

    if (S_ISDIR(t->mode)) {
        if (target_dir(r, t->ino, 0) == 0)
            plan_add(p, action_of(p, t, 0));
        return false;
    }
    if (t->kind == TRASH_REWRITTEN && !is_named)
        return false;
    a = action_of(p, t, target_dir(r, t->place.dir, 0));
    if (a.to.dir != 0)
        owner = name_owner(r, a.to.dir, a.to.name, a.to.name_len, &is_planned);
    if (is_planned || (t->kind == TRASH_REMOVED && owner.ino == t->ino))
        return false;
    if (owner.ino != 0 && is_named)
        number_name(r, &a);
    else if (owner.ino != 0)
        a.status = -EEXIST;
    add_claimed(r, a);
    return is_named;
}

static bool is_candidate(struct plan *p, const struct trash_record *t)
{
    const bool is_version = t->kind == TRASH_REWRITTEN && t->size > 0 && t->place.dir != 0;

    return (t->kind == TRASH_REMOVED || is_version) && (t->flags & TRASH_F_RESTORED) == 0 &&
           plan_covers(p, &t->place) && plan_may_list(p, t->place.dir);
}

static void keep_claim(void *claim)
{
    (void)claim; /* The plan owns it. */
}

void plan_restore(struct plan *p)
{
    struct restore r = { .p = p };

    for (size_t n = p->record_count; n-- > 0 && p->error == 0;)
        if (is_candidate(p, &p->records[n]) && restore_record(&r, &p->records[n]))
            break;
    tdestroy(r.claims, keep_claim);
    for (size_t n = 0; n < p->record_count; n++)
        if (p->records[n].kind == TRASH_REMOVED && is_candidate(p, &p->records[n]))
            plan_note_dir_time(p, &p->records[n].place);
    plan_add_dir_times(p);
}
