/* destination: see the header. */
#include "fs/mount/trash/destination.h"
#include "common/base/assert.h"
#include "common/base/err.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/tree/file_acl.h"
#include "meta/model/name.h"
#include <search.h>
#include <string.h>
#include <sys/stat.h>

#define DEPTH_MAX 2048

/* ---- names ---- */

struct claim {
    uint64_t dir;
    const char *name;
    size_t len;
    struct name_owner owner;
};

static int claim_cmp(const void *a, const void *b)
{
    const struct claim *x = a, *y = b;

    if (x->dir != y->dir)
        return x->dir < y->dir ? -1 : 1;
    return x->len != y->len ? (x->len < y->len ? -1 : 1) : memcmp(x->name, y->name, x->len);
}

static void keep_claim(void *claim)
{
    (void)claim; /* The plan owns it. */
}

void destinations_close(struct destinations *all)
{
    tdestroy(all->claims, keep_claim);
    all->claims = NULL;
}

static void claim_set(struct destinations *all, const struct trash_place *at,
                      struct name_owner owner)
{
    struct claim *c = plan_alloc(all->p, sizeof(*c)), **found;

    if (c == NULL)
        return;
    *c = (struct claim){ .dir = at->dir, .name = at->name, .len = at->name_len };
    found = (struct claim **)tsearch(c, &all->claims, claim_cmp);
    if (found == NULL)
        (void)plan_check(all->p, -ENOMEM);
    else
        (*found)->owner = owner;
}

struct name_owner destination_owner(struct destinations *all, const struct trash_place *at)
{
    const struct claim key = { .dir = at->dir, .name = at->name, .len = at->name_len };
    struct claim **found = (struct claim **)tfind(&key, &all->claims, claim_cmp);
    struct ns_attr attr;

    if (found != NULL)
        return (*found)->owner;
    if (at->dir == 0 || plan_lookup(all->p, at->dir, at->name, at->name_len, &attr) < 0)
        return (struct name_owner){ .ino = 0 };
    return (struct name_owner){ .ino = attr.ino, .is_dir = S_ISDIR(attr.mode) };
}

void destination_add(struct destinations *all, struct action a)
{
    if (a.to.dir != 0)
        claim_set(all, &a.to, (struct name_owner){ a.ino, S_ISDIR(a.record->mode), true });
    plan_add(all->p, a);
}

void destination_vacate(struct destinations *all, const struct trash_place *at)
{
    claim_set(all, at, (struct name_owner){ .ino = 0 });
}

struct action destination_action(struct plan *p, const struct trash_record *t,
                                 const struct trash_place *to)
{
    struct action a = { .kind = t->kind == TRASH_REWRITTEN ? ACTION_EXTRACT : ACTION_LINK,
                        .status = ACTION_DUE,
                        .ino = t->ino,
                        .order = UINT64_MAX - p->list.count,
                        .record = t,
                        .to = *to };

    if (t->kind == TRASH_REWRITTEN)
        a.mtime = version_mtime(p, t);
    if (to->dir == 0)
        a.status = -ENOENT;
    else if ((t->flags & TRASH_F_PURGED) != 0)
        a.status = -ENODATA;
    else if (!plan_may_change(p, to->dir, t))
        a.status = -EACCES;
    return a;
}

void destination_number(struct destinations *all, struct action *a)
{
    const struct trash_place was = a->to;
    const size_t dir_len = was.path_len > was.name_len ? was.path_len - was.name_len : 0;
    char *path = plan_alloc(all->p, dir_len + NS_NAME_BYTES_MAX);

    if (path == NULL)
        return;
    if (dir_len > 0)
        memcpy(path, was.path, dir_len);
    a->is_numbered = true;
    a->to.path = path;
    a->to.name = path + dir_len;
    for (unsigned n = 2; n <= NS_NAME_NUMBER_MAX && all->p->list.error == 0; n++) {
        a->to.name_len = ns_name_numbered(was.name, was.name_len, n, path + dir_len);
        a->to.path_len = dir_len + a->to.name_len;
        if (destination_owner(all, &a->to).ino == 0)
            return;
    }
}

bool destination_displace(struct destinations *all, const struct trash_place *at,
                          const struct ns_attr *file)
{
    struct action a = plan_rename(all->p, file, at, at);

    if (a.status != ACTION_DUE || !S_ISREG(file->mode))
        return false;
    destination_number(all, &a);
    a.is_numbered = false;
    destination_add(all, a);
    return true;
}

/* ---- directories that come back ---- */

/* Plan to copy an ACL of `like` to the directory that `a` makes. */
static void acl_give(struct plan *p, struct action a, const struct ns_attr *like, uint32_t flag)
{
    struct vs_buf acl = { 0 };
    struct trash_record *t = NULL;

    if (a.status == ACTION_DUE && plan_check(p, file_acl_load(p->fs, like, flag, &acl)) == 0 &&
        acl.len > 0)
        t = plan_alloc(p, sizeof(*t) + acl.len);
    if (t != NULL) {
        *t = *a.record;
        t->kind = TRASH_XATTR;
        t->place =
            (struct trash_place){ .name = acl_name(flag), .name_len = strlen(acl_name(flag)) };
        t->value = memcpy(t + 1, acl.data, acl.len);
        t->value_len = acl.len;
        a.kind = ACTION_XATTR;
        a.record = t;
        plan_add(p, a);
    }
    vs_buf_close(&acl);
}

/* Plan a new directory like `attr`, which has moved away. Returns its inode, or 0. */
static uint64_t dir_make(struct destinations *all, const struct trash_place *at,
                         const struct ns_attr *attr)
{
    struct plan *p = all->p;
    struct trash_record *t = plan_alloc(p, sizeof(*t));
    uint64_t ino = UINT64_MAX - p->list.count;
    struct plan_dir *d;
    struct action a;

    if (t == NULL ||
        (!p->q->is_dry_run && plan_check(p, inode_number_new(p->fs->inodes, &ino)) < 0))
        return 0;
    *t = (struct trash_record){ .kind = TRASH_REMOVED,
                                .ino = ino,
                                .mode = attr->mode,
                                .uid = attr->uid,
                                .gid = attr->gid,
                                .place = *at };
    a = destination_action(p, t, at);
    a.kind = ACTION_MKDIR;
    destination_add(all, a);
    if ((attr->flags & NS_F_ACL) != 0) /* Its ACL brings these bits back. */
        t->mode &= ~0077u;
    acl_give(p, a, attr, NS_F_ACL);
    acl_give(p, a, attr, NS_F_DEFAULT_ACL);
    d = plan_dir(p, ino);
    if (d != NULL) {
        d->attr = *attr;
        d->is_loaded = true;
        d->is_reachable = a.status == ACTION_DUE;
    }
    return ino;
}

uint64_t destination_directory(struct destinations *all, const struct trash_place *to, uint64_t ino)
{
    const struct name_owner owner = destination_owner(all, to);
    struct plan_dir *d = plan_dir(all->p, ino);
    struct ns_attr attr;

    if (to->dir == 0 || d == NULL)
        return 0;
    if (owner.ino != 0)
        return owner.is_dir ? owner.ino : 0;
    if (plan_getattr(all->p, ino, &attr) < 0)
        return 0;
    if (attr.nlink > 0 || d->removed == NULL || d->is_restored)
        return dir_make(all, to, &attr);
    destination_add(all, destination_action(all->p, d->removed, to));
    d->is_restored = true;
    return ino;
}

/* ---- directories that have moved ---- */

/* Return the place of the directory of `at`, without its `dir`. It is empty for the root. */
static struct trash_place place_above(const struct trash_place *at)
{
    struct trash_place up = { .path = at->path, .name = at->path };

    up.path_len = at->path_len > at->name_len ? at->path_len - at->name_len - 1 : 0;
    for (size_t n = 0; n < up.path_len; n++)
        if (up.path[n] == '/')
            up.name = up.path + n + 1;
    up.name_len = up.path_len - (size_t)(up.name - up.path);
    return up;
}

/* Give `at` the path of its name in the directory at `above`. False: no memory. */
static bool place_below(struct plan *p, const struct trash_place *above, struct trash_place *at)
{
    const size_t start = above->path_len > 0 ? above->path_len + 1 : 0;
    char *path = plan_alloc(p, start + at->name_len);

    if (path == NULL)
        return false;
    if (start > 0) {
        memcpy(path, above->path, above->path_len);
        path[above->path_len] = '/';
    }
    at->name = memcpy(path + start, at->name, at->name_len);
    at->path = path;
    at->path_len = start + at->name_len;
    return true;
}

struct name_search {
    uint64_t ino;
    char name[NS_NAME_BYTES_MAX];
    size_t len; /* 0: not found */
};

static int match_name(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    struct name_search *s = arg;

    (void)fs;
    (void)dir;
    if (e->attr.ino != s->ino)
        return 0;
    VS_ASSERT(e->name_len <= sizeof(s->name));
    memcpy(s->name, e->name, e->name_len);
    s->len = e->name_len;
    return 1;
}

/* Find the present place of a directory that was at `was`. False: it is deleted or in the inbox, it
 * has got a hidden name or parent, or the caller may not know its path. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by DEPTH_MAX */
static bool dir_locate(struct plan *p, uint64_t ino, const struct trash_place *was, unsigned depth,
                       struct trash_place *ret)
{
    const struct trash_place was_above = place_above(was);
    struct name_search search = { .ino = ino };
    struct trash_place above;
    struct ns_attr attr, named;

    *ret = (struct trash_place){ .path = "", .name = "" };
    if (ino == NS_INO_ROOT)
        return true;
    if (ino == NS_INO_INBOX || depth == DEPTH_MAX)
        return false;
    if (plan_getattr(p, ino, &attr) < 0 || attr.nlink == 0)
        return false;
    *ret = *was;
    ret->dir = attr.parent;
    if (was->name_len == 0 || plan_lookup(p, attr.parent, was->name, was->name_len, &named) < 0 ||
        named.ino != ino) {
        if (plan_may_list(p, attr.parent))
            (void)plan_check(p, vsfs_each_name(p->fs, attr.parent, false, match_name, &search));
        if (search.len == 0 || search.name[0] == '.')
            return false;
        ret->name = search.name;
        ret->name_len = search.len;
    }
    return dir_locate(p, attr.parent, &was_above, depth + 1, &above) && place_below(p, &above, ret);
}

/* ---- places ---- */

static struct trash_place place_find(struct destinations *all, const struct trash_place *recorded,
                                     bool follows_dir, unsigned depth);

static bool is_same_text(const char *a, size_t a_len, const char *b, size_t b_len)
{
    return a_len == b_len && (a_len == 0 || memcmp(a, b, a_len) == 0);
}

/* Decide which directory takes the files of `d`, which was at `d->target_of`. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by DEPTH_MAX */
static void target_find(struct destinations *all, struct plan_dir *d, bool follows_dir,
                        unsigned depth)
{
    struct trash_place was = d->target_of;
    struct ns_attr attr;
    bool is_deleted;

    if (plan_getattr(all->p, d->ino, &attr) < 0)
        attr = (struct ns_attr){ .nlink = 0 };
    is_deleted = attr.nlink == 0 && d->removed != NULL;
    d->target = 0;
    if (was.path_len == 0 && !is_deleted) { /* The path was too long for the log. */
        d->target = attr.nlink > 0 ? d->ino : 0;
        return;
    }
    if (follows_dir && was.path_len > 0 && dir_locate(all->p, d->ino, &was, 0, &d->target_at)) {
        d->target = d->ino;
        return;
    }
    if (was.path_len == 0)
        was = d->removed->place;
    was.dir = d->removed != NULL ? d->removed->place.dir : NS_INO_ROOT;
    if (attr.parent != 0)
        was.dir = attr.parent;
    /* The last parent of a directory that has moved is not the one in the recorded path. */
    follows_dir =
        follows_dir && is_deleted &&
        is_same_text(was.name, was.name_len, d->removed->place.name, d->removed->place.name_len);
    was = place_find(all, &was, follows_dir, depth + 1);
    d->target = destination_directory(all, &was, d->ino);
    d->target_at = was;
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static struct trash_place place_find(struct destinations *all, const struct trash_place *recorded,
                                     bool follows_dir, unsigned depth)
{
    const struct trash_place up = place_above(recorded);
    struct plan_dir *d = depth < DEPTH_MAX ? plan_dir(all->p, recorded->dir) : NULL;
    struct trash_place to = *recorded;
    struct plan_dir found;

    if (d == NULL || recorded->path_len == recorded->name_len) {
        to.dir = d != NULL ? NS_INO_ROOT : 0;
        return to;
    }
    if (d->target == 0 ||
        !is_same_text(d->target_of.path, d->target_of.path_len, up.path, up.path_len)) {
        found = (struct plan_dir){ .ino = d->ino, .removed = d->removed, .target_of = up };
        target_find(all, &found, follows_dir, depth); /* It may come to `d` under another path. */
        d->target = found.target;
        d->target_of = up;
        d->target_at = found.target_at;
    }
    to.dir = d->target;
    if (to.dir != 0 && up.path_len > 0 &&
        !is_same_text(d->target_at.path, d->target_at.path_len, up.path, up.path_len))
        (void)place_below(all->p, &d->target_at, &to);
    return to;
}

struct trash_place destination_of(struct destinations *all, const struct trash_place *recorded)
{
    return place_find(all, recorded, true, 0);
}

/* ---- present paths ---- */

/* Return the present place of the directory of `at`. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by DEPTH_MAX */
static struct trash_place present_directory(struct plan *p, const struct trash_place *at,
                                            unsigned depth)
{
    struct trash_place was = place_above(at), now, above;
    struct plan_dir *d = was.path_len > 0 && depth < DEPTH_MAX ? plan_dir(p, at->dir) : NULL;

    if (d == NULL)
        return was;
    if (is_same_text(d->present_of.path, d->present_of.path_len, was.path, was.path_len))
        return d->present;
    if (!dir_locate(p, d->ino, &was, 0, &now)) {
        const struct trash_record *removed = d->removed;
        const bool is_deleted = removed != NULL && (removed->flags & TRASH_F_KEPT) != 0;

        now = was;
        if (is_deleted &&
            is_same_text(was.name, was.name_len, removed->place.name, removed->place.name_len)) {
            now.dir = removed->place.dir;
            above = present_directory(p, &now, depth + 1);
            (void)place_below(p, &above, &now);
        }
    }
    d->present_of = was;
    d->present = now;
    return now;
}

struct trash_place destination_present_place(struct plan *p, const struct trash_place *recorded,
                                             char path[TRASH_PATH_BYTES_MAX])
{
    const struct trash_place dir = present_directory(p, recorded, 0);
    struct trash_place now = *recorded;

    if (dir.path_len == 0 || dir.path_len + 1 + now.name_len > TRASH_PATH_BYTES_MAX)
        return now;
    memcpy(path, dir.path, dir.path_len);
    path[dir.path_len] = '/';
    now.name = memcpy(path + dir.path_len + 1, now.name, now.name_len);
    now.path = path;
    now.path_len = dir.path_len + 1 + now.name_len;
    return now;
}
