/* plan: loads the log of the trash, and checks permissions as the kernel does for a mount with
 * default_permissions. */
#include "fs/mount/trash/plan.h"
#include "common/base/err.h"
#include "common/base/list.h"
#include "fs/mount/trash/destination.h"
#include "fs/mount/trash/snapshot/reach.h"
#include "fs/mount/tree/file_acl.h"
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define DEPTH_MAX 2048 /* deeper directories are only for the administrator */

/* ---- reading the trash ---- */

static int live_getattr(struct past_live *live, uint64_t ino, struct ns_attr *ret)
{
    return plan_getattr(vs_container_of(live, struct plan, live), ino, ret);
}

static int live_lookup(struct past_live *live, uint64_t dir, const char *name, size_t len,
                       struct ns_attr *ret)
{
    return plan_lookup(vs_container_of(live, struct plan, live), dir, name, len, ret);
}

void plan_init(struct plan *p, struct vsfs *fs, struct trash_index *index,
               const struct trash_caller *who, const struct trash_request *q)
{
    *p = (struct plan){ .fs = fs,
                        .index = index,
                        .who = who,
                        .q = q,
                        .path_len = strnlen(q->path, sizeof(q->path)),
                        .live = { live_getattr, live_lookup } };
}

int plan_open(struct plan *p)
{
    int r = plan_load(p);

    for (size_t n = 0; r == 0 && n < p->record_count; n++) {
        const struct trash_record *t = &p->records[n];
        struct plan_dir *d =
            t->kind == TRASH_REMOVED && S_ISDIR(t->mode) ? plan_dir(p, t->ino) : NULL;

        if (d != NULL)
            d->removed = t;
    }
    if (r == 0)
        plan_mark_removed(p);
    if (r == 0 && p->grant != NULL)
        plan_confine(p);
    return r < 0 ? r : p->list.error;
}

static void keep_node(void *node)
{
    (void)node; /* The list owns it. */
}

void plan_close(struct plan *p)
{
    tdestroy(p->dirs, keep_node);
    free(p->records);
    action_list_close(&p->list);
}

/* ---- helpers of the commands ---- */

int plan_check(struct plan *p, int r)
{
    if (p->list.error == 0 && (r == -VS_EDOWN || r == -ENOMEM || r == -EIO || r == -VS_ENEWER))
        p->list.error = r;
    return r;
}

void *plan_alloc(struct plan *p, size_t bytes)
{
    return action_list_alloc(&p->list, bytes);
}

void plan_add(struct plan *p, struct action a)
{
    action_list_add(&p->list, a);
}

struct action plan_rename(struct plan *p, const struct ns_attr *file,
                          const struct trash_place *from, const struct trash_place *to)
{
    struct trash_record *t = plan_alloc(p, sizeof(*t));
    struct action a = { .kind = ACTION_MOVE,
                        .status = -ENOMEM,
                        .ino = file->ino,
                        .order = UINT64_MAX - p->list.count,
                        .record = t,
                        .from = *from,
                        .to = *to };

    if (t == NULL)
        return a;
    *t = (struct trash_record){ .kind = TRASH_REMOVED,
                                .ino = file->ino,
                                .mode = file->mode,
                                .uid = file->uid,
                                .gid = file->gid,
                                .place = *from };
    a.status = -EACCES;
    if (plan_may_change(p, from->dir, t) && plan_may_change(p, to->dir, t))
        a.status = ACTION_DUE;
    return a;
}

static int plan_ask(struct plan *p, struct meta_req *q, struct ns_attr *ret)
{
    int r = p->list.error < 0 ? p->list.error : plan_check(p, meta_call(p->fs->meta, q));

    *ret = q->attr;
    return r;
}

int plan_getattr(struct plan *p, uint64_t ino, struct ns_attr *ret)
{
    struct meta_req q = { .op = META_GETATTR, .ino = ino };

    return plan_ask(p, &q, ret);
}

int plan_lookup(struct plan *p, uint64_t dir, const char *name, size_t len, struct ns_attr *ret)
{
    struct meta_req q = { .op = META_LOOKUP, .ino = dir, .name = name, .name_len = len };

    return plan_ask(p, &q, ret);
}

int plan_resolve(struct plan *p, const char *path, size_t len, struct trash_place *ret_at,
                 struct ns_attr *ret)
{
    int r = plan_getattr(p, NS_INO_ROOT, ret);

    *ret_at = (struct trash_place){ .dir = NS_INO_ROOT, .name = "", .path = path, .path_len = len };
    for (size_t at = 0; r == 0 && at < len; at += ret_at->name_len + 1) {
        const char *slash = memchr(path + at, '/', len - at);

        ret_at->dir = ret->ino;
        ret_at->name = path + at;
        ret_at->name_len = slash != NULL ? (size_t)(slash - ret_at->name) : len - at;
        r = plan_lookup(p, ret_at->dir, ret_at->name, ret_at->name_len, ret);
    }
    return r;
}

bool path_is_within(const char *path, size_t len, const char *folder, size_t folder_len)
{
    return folder_len == 0 || (len >= folder_len && memcmp(path, folder, folder_len) == 0 &&
                               (len == folder_len || path[folder_len] == '/'));
}

/* A grant has given the records their present paths already. */
static struct trash_place present_place(struct plan *p, const struct trash_place *at,
                                        char path[TRASH_PATH_BYTES_MAX])
{
    return p->grant == NULL ? destination_present_place(p, at, path) : *at;
}

bool plan_covers(struct plan *p, const struct trash_place *at)
{
    char path[TRASH_PATH_BYTES_MAX];
    struct trash_place now;

    if (path_is_within(at->path, at->path_len, p->q->path, p->path_len))
        return true;
    now = present_place(p, at, path);
    return path_is_within(now.path, now.path_len, p->q->path, p->path_len);
}

static bool has_requested_path(const struct plan *p, const struct trash_place *at)
{
    return at->path_len == p->path_len && memcmp(at->path, p->q->path, p->path_len) == 0;
}

bool plan_is_operand(struct plan *p, const struct trash_place *at)
{
    char path[TRASH_PATH_BYTES_MAX];
    struct trash_place now;

    if (p->path_len == 0)
        return false;
    if (has_requested_path(p, at))
        return true;
    now = present_place(p, at, path);
    return has_requested_path(p, &now);
}

/* ---- directories ---- */

static int dir_cmp(const void *a, const void *b)
{
    const struct plan_dir *x = a, *y = b;

    return x->ino < y->ino ? -1 : x->ino > y->ino;
}

struct plan_dir *plan_dir(struct plan *p, uint64_t ino)
{
    const struct plan_dir key = { .ino = ino };
    struct plan_dir **found = (struct plan_dir **)tfind(&key, &p->dirs, dir_cmp), *d;

    if (found != NULL)
        return *found;
    d = plan_alloc(p, sizeof(*d));
    if (d == NULL)
        return NULL;
    *d = key;
    if (tsearch(d, &p->dirs, dir_cmp) == NULL)
        (void)plan_check(p, -ENOMEM);
    return d;
}

void plan_note_dir_time(struct plan *p, const struct trash_place *at)
{
    struct plan_dir *d = at->dir != 0 ? plan_dir(p, at->dir) : NULL;

    if (d == NULL || d->has_mtime)
        return;
    d->has_mtime = true;
    d->mtime = at->dir_mtime;
}

void plan_add_dir_times(struct plan *p)
{
    const size_t count = p->list.count;

    for (size_t n = 0; n < count; n++) {
        struct action a = p->list.v[n];
        const struct plan_dir *d;

        if (a.kind != ACTION_LINK || a.status != ACTION_DUE || !S_ISDIR(a.record->mode))
            continue;
        d = plan_dir(p, a.ino);
        a.kind = ACTION_DIR_TIME;
        a.mtime = d != NULL && d->has_mtime ? d->mtime : a.record->mtime;
        plan_add(p, a);
    }
}

/* ---- permissions ---- */

bool caller_has_group(const struct trash_caller *who, uint32_t gid)
{
    for (size_t n = 0; n < who->group_count; n++)
        if (who->groups[n] == gid)
            return true;
    return who->gid == gid;
}

bool plan_permits(struct plan *p, const struct ns_attr *attr, unsigned access)
{
    const struct trash_caller *c = p->who;
    const struct acl_user who = { c->uid, c->gid, c->groups, c->group_count, c->is_admin };
    const int r = file_acl_check(p->fs, &who, attr, access);

    return r != -EACCES && plan_check(p, r) == 0;
}

/* A record has no ACL, so that of its inode or version counts. */
static bool record_is_readable(struct plan *p, const struct trash_record *t)
{
    struct ns_attr attr;

    if (plan_getattr(p, t->kind == TRASH_REWRITTEN && t->version_ino != 0 ? t->version_ino : t->ino,
                     &attr) < 0)
        attr = (struct ns_attr){ 0 }; /* There is nothing to restore. */
    attr.mode = t->mode;
    attr.uid = t->uid;
    attr.gid = t->gid;
    return plan_permits(p, &attr, R_OK);
}

bool plan_may_read(struct plan *p, const struct trash_record *t)
{
    struct ns_attr now;

    return record_is_readable(p, t) &&
           (plan_getattr(p, t->ino, &now) < 0 || plan_permits(p, &now, R_OK));
}

static bool is_own(struct plan *p, const struct trash_record *t)
{
    struct ns_attr now;

    return t->uid == p->who->uid && (plan_getattr(p, t->ino, &now) < 0 || now.uid == t->uid);
}

static bool dir_allows(struct plan *p, const struct plan_dir *d, unsigned access)
{
    return d != NULL && d->is_reachable && plan_permits(p, &d->attr, access);
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by DEPTH_MAX */
static struct plan_dir *dir_load(struct plan *p, uint64_t ino, unsigned depth)
{
    struct plan_dir *d = ino != 0 && depth < DEPTH_MAX ? plan_dir(p, ino) : NULL;
    uint64_t parent;

    if (d == NULL || d->is_loaded)
        return d;
    d->is_loaded = true;
    d->status = plan_getattr(p, ino, &d->attr);
    if (d->status < 0)
        return d;
    parent = d->attr.nlink == 0 && d->removed != NULL ? d->removed->place.dir : d->attr.parent;
    if (ino == (p->grant != NULL ? p->grant->folder : NS_INO_ROOT))
        d->is_reachable = true;
    else if (ino != NS_INO_ROOT)
        d->is_reachable = dir_allows(p, dir_load(p, parent, depth + 1), X_OK);
    return d;
}

bool plan_may_list(struct plan *p, uint64_t dir)
{
    return p->who->is_admin || dir_allows(p, dir_load(p, dir, 0), R_OK | X_OK);
}

static int check_listable(void *plan, uint64_t dir)
{
    return plan_may_list(plan, dir) ? 0 : -EACCES;
}

/* A recorded path can lead through a closed directory, if its last ones have moved out of that. */
static bool is_path_open(struct plan *p, const struct trash_place *at)
{
    struct ns_attr dir = { .ino = NS_INO_ROOT };
    const char *name = at->path, *slash;

    while (at->path_len > 0 &&
           (slash = memchr(name, '/', at->path_len - (size_t)(name - at->path))) != NULL) {
        if (plan_lookup(p, dir.ino, name, (size_t)(slash - name), &dir) < 0 || !S_ISDIR(dir.mode))
            break;
        if (!dir_allows(p, dir_load(p, dir.ino, 0), X_OK))
            return false;
        name = slash + 1;
    }
    return true;
}

bool plan_may_see(struct plan *p, const struct trash_record *t)
{
    if (p->who->is_admin)
        return true;
    return plan_may_list(p, t->place.dir) && (p->grant != NULL || is_path_open(p, &t->place)) &&
           plan_check(p, reach_follow(p->index, t->ino, t->seq, check_listable, p)) == 0;
}

bool plan_may_change(struct plan *p, uint64_t dir, const struct trash_record *t)
{
    const struct plan_dir *d = p->who->is_admin ? NULL : dir_load(p, dir, 0);

    if (p->who->is_admin || !dir_allows(p, d, W_OK | X_OK))
        return p->who->is_admin;
    if (is_own(p, t))
        return true;
    /* Nobody may bring back another user's set-id program, or a device. */
    if ((S_ISREG(t->mode) && (t->mode & (S_ISUID | S_ISGID)) != 0) || S_ISCHR(t->mode) ||
        S_ISBLK(t->mode))
        return false;
    return ((d->attr.mode & S_ISVTX) == 0 || d->attr.uid == p->who->uid) && plan_may_read(p, t);
}
