/* restore: plans `trash restore PATH`.
 *
 * Happy path: for each path at or below PATH, the newest deletion is restored, with the deleted
 * directories above it. A name that is taken is left alone. If PATH itself is an existing file, its
 * newest content in the trash is restored beside it, under a numbered name. A video whose
 * replacement was judged damaged comes first, and the replacement gets the numbered name. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/trash/keeper/trash_alarms.h"
#include "fs/mount/trash/plan.h"
#include "fs/mount/tree/file_acl.h"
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
    void *claims;  /* tsearch(3) tree */
    uint64_t file; /* the file that PATH is, or 0 */
    struct trash_place file_at;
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
    struct action a = { .kind = t->kind == TRASH_REWRITTEN ? ACTION_EXTRACT : ACTION_LINK,
                        .status = ACTION_DUE,
                        .ino = t->ino,
                        .order = UINT64_MAX - p->list.count,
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
static uint64_t dir_make(struct restore *r, const struct trash_place *at, uint64_t parent,
                         const struct ns_attr *attr)
{
    struct plan *p = r->p;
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
    a = action_of(p, t, parent);
    a.kind = ACTION_MKDIR;
    add_claimed(r, a);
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

static uint64_t parent_of(struct restore *r, const struct trash_place *at, unsigned depth);

/* Return the directory that is at the place where `ino` was: the one that has the name now, `ino`
 * restored from the trash, or a new one. 0: there is none. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by DEPTH_MAX */
static uint64_t dir_at(struct restore *r, const struct trash_place *at, uint64_t ino,
                       unsigned depth)
{
    const uint64_t parent = depth < DEPTH_MAX ? parent_of(r, at, depth + 1) : 0;
    struct plan_dir *d = plan_dir(r->p, ino);
    struct ns_attr attr;
    struct claim owner;
    struct action a;
    bool is_planned;

    if (parent == 0 || d == NULL)
        return 0;
    owner = name_owner(r, parent, at->name, at->name_len, &is_planned);
    if (owner.ino != 0)
        return owner.is_dir ? owner.ino : 0;
    if (plan_getattr(r->p, ino, &attr) < 0)
        return 0;
    if (attr.nlink > 0 || d->removed == NULL || d->is_restored)
        return dir_make(r, at, parent, &attr);
    a = action_of(r->p, d->removed, parent);
    a.to = *at;
    a.to.dir = parent;
    add_claimed(r, a);
    d->is_restored = true;
    return ino;
}

/* Return the directory that takes the name `at`. It goes by the path, because the directory that
 * the name was in may have been moved out of PATH. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static uint64_t parent_of(struct restore *r, const struct trash_place *at, unsigned depth)
{
    struct plan_dir *d = plan_dir(r->p, at->dir);
    struct trash_place up = { .dir = NS_INO_ROOT, .path = at->path, .name = at->path };
    struct ns_attr attr;

    if (d == NULL || at->path_len == at->name_len)
        return d != NULL ? NS_INO_ROOT : 0;
    up.path_len = at->path_len > at->name_len ? at->path_len - at->name_len - 1 : 0;
    if (d->target != 0 && d->target_of.path_len == up.path_len &&
        memcmp(d->target_of.path, up.path, up.path_len) == 0)
        return d->target;
    for (size_t n = 0; n < up.path_len; n++)
        up.name = up.path[n] == '/' ? up.path + n + 1 : up.name;
    up.name_len = up.path_len - (size_t)(up.name - up.path);
    if (plan_getattr(r->p, at->dir, &attr) < 0)
        attr = (struct ns_attr){ .nlink = 0 };
    if (attr.parent != 0 || d->removed != NULL)
        up.dir = attr.parent != 0 ? attr.parent : d->removed->place.dir;
    d->target_of = up;
    d->target = 0;
    if (up.path_len > 0)
        return d->target = dir_at(r, &up, at->dir, depth);
    if (attr.nlink > 0) /* The path was too long for the log. */
        return d->target = at->dir;
    return d->target = d->removed != NULL ? dir_at(r, &d->removed->place, at->dir, depth) : 0;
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
    a->is_numbered = true;
    a->to.path = path;
    a->to.name = path + dir_len;
    for (unsigned n = 2; n <= NS_NAME_NUMBER_MAX && r->p->list.error == 0; n++) {
        a->to.name_len = ns_name_numbered(was.name, was.name_len, n, path + dir_len);
        a->to.path_len = dir_len + a->to.name_len;
        if (name_owner(r, was.dir, a->to.name, a->to.name_len, &is_planned).ino == 0)
            return;
    }
}

/* A version that was copied stays in the trash, and a repetition must go on to the next one. */
static bool is_copied_already(struct restore *r, const struct action *a)
{
    char name[NS_NAME_BYTES_MAX];
    size_t len = a->to.name_len;
    bool is_planned;

    if (a->kind != ACTION_EXTRACT || a->status != ACTION_DUE || r->p->q->id_count > 0)
        return false;
    memcpy(name, a->to.name, len);
    for (unsigned n = 2; n <= NS_NAME_NUMBER_MAX; n++) {
        const uint64_t ino = name_owner(r, a->to.dir, name, len, &is_planned).ino;

        if (ino == 0 || version_has_copy(r->p, a, ino))
            return ino != 0;
        len = ns_name_numbered(a->to.name, a->to.name_len, n, name);
    }
    return false;
}

/* True: nothing more is to be restored. */
static bool restore_record(struct restore *r, const struct trash_record *t,
                           const struct trash_place *at)
{
    struct plan *p = r->p;
    const bool is_named = at->path_len == p->path_len && p->path_len > 0;
    struct claim owner = { .ino = 0 };
    bool is_planned = false;
    uint64_t parent;
    struct action a;

    if (S_ISDIR(t->mode)) {
        if (dir_at(r, at, t->ino, 0) == 0)
            plan_add(p, action_of(p, t, 0));
        return false;
    }
    if (t->kind == TRASH_REWRITTEN && !is_named)
        return false;
    parent = parent_of(r, at, 0);
    a = action_of(p, t, parent);
    a.to = *at;
    a.to.dir = parent;
    if (a.to.dir != 0)
        owner = name_owner(r, a.to.dir, a.to.name, a.to.name_len, &is_planned);
    if (is_planned || (t->kind == TRASH_REMOVED && owner.ino == t->ino) || is_copied_already(r, &a))
        return false;
    if (owner.ino != 0 && is_named)
        number_name(r, &a);
    else if (owner.ino != 0)
        a.status = -EEXIST;
    add_claimed(r, a);
    return is_named;
}

static bool is_requested(const struct plan *p, const struct trash_record *t)
{
    const struct trash_request *q = p->q;

    return q->id_count == 0 || (t->seq >= q->first_id && t->seq - q->first_id < q->id_count);
}

static bool is_candidate(struct plan *p, const struct trash_record *t)
{
    const bool is_version = t->kind == TRASH_REWRITTEN && t->size > 0 && t->place.dir != 0;

    if (!is_requested(p, t))
        return false;
    return (t->kind == TRASH_REMOVED || is_version) && (t->flags & TRASH_F_RESTORED) == 0 &&
           plan_covers(p, &t->place) && plan_may_see(p, t);
}

/* Return the place for the content of the record, or NULL if it is not to be restored. A file can
 * be asked for by any name that it has or had. */
static const struct trash_place *place_for(struct restore *r, const struct trash_record *t)
{
    struct plan *p = r->p;
    struct ns_attr attr;

    if (!is_requested(p, t))
        return NULL;
    if (t->kind == TRASH_REWRITTEN && t->ino == r->file && t->size > 0 &&
        (t->flags & TRASH_F_RESTORED) == 0)
        return &r->file_at;
    if (t->kind == TRASH_RENAMED && !S_ISDIR(t->mode) && t->place.path_len == p->path_len &&
        p->path_len > 0 && plan_covers(p, &t->place) && plan_may_see(p, t) &&
        plan_may_list(p, t->new_place.dir) && plan_getattr(p, t->ino, &attr) == 0 &&
        attr.nlink == 0)
        return &t->place;
    return is_candidate(p, t) ? &t->place : NULL;
}

/* ---- videos with a damaged replacement ---- */

/* The file that has the video's name now may be a sound one that came later. */
static bool is_damage(struct plan *p, const struct trash_record *video, const struct ns_attr *file)
{
    struct meta_req req = { .op = META_MEDIA, .ino = file->ino };
    struct mf_media media = { .duration_ms = 0 };
    bool is_damaged;

    if (trash_alarms_include(p->fs->trash_alarms, video->seq))
        return true;
    if ((file->flags & NS_F_MEDIA_DUE) != 0)
        return false;
    if (plan_check(p, meta_call(p->fs->meta, &req)) == 0)
        (void)mf_media_decode(req.bytes.data, req.bytes.len, &media);
    is_damaged = trash_judge(video->duration_ms, &media) != TRASH_HOLD_NONE;
    mf_media_close(&media);
    vs_buf_close(&req.bytes);
    return is_damaged;
}

/* Plan to give the file `ino` a numbered name, for this action. False: it must keep its name. */
static bool displace_damage(struct restore *r, const struct action *video, uint64_t ino)
{
    const struct trash_place *at = &video->to;
    struct trash_record *t = plan_alloc(r->p, sizeof(*t));
    struct ns_attr attr;
    struct action a;

    if (t == NULL || plan_getattr(r->p, ino, &attr) < 0 || !S_ISREG(attr.mode))
        return false;
    if (!is_damage(r->p, video->record, &attr))
        return false;
    *t = (struct trash_record){ .kind = TRASH_REMOVED,
                                .ino = ino,
                                .mode = attr.mode,
                                .uid = attr.uid,
                                .gid = attr.gid,
                                .place = *at };
    a = action_of(r->p, t, at->dir);
    if (a.status != ACTION_DUE)
        return false;
    a.kind = ACTION_MOVE;
    a.from = *at;
    number_name(r, &a);
    a.is_numbered = false;
    add_claimed(r, a);
    return true;
}

static bool can_restore(struct plan *p, const struct action *a)
{
    const int r = a->kind == ACTION_EXTRACT ? version_check(p, a) : 0;

    return a->status == ACTION_DUE && (r == 0 || r == -EMLINK);
}

/* False: the video does not get its name, and is left to restore_record(). */
static bool restore_video(struct restore *r, const struct trash_record *t,
                          const struct trash_place *at)
{
    const uint64_t parent = parent_of(r, at, 0);
    struct action a = action_of(r->p, t, parent);
    struct claim owner;
    bool is_planned;

    a.to = *at;
    a.to.dir = parent;
    if (!can_restore(r->p, &a))
        return false;
    owner = name_owner(r, parent, at->name, at->name_len, &is_planned);
    if (is_planned || (owner.ino != 0 && !displace_damage(r, &a, owner.ino)))
        return false;
    add_claimed(r, a);
    return true;
}

/* True: PATH was such a video, so nothing more is to be restored. */
static bool restore_videos(struct restore *r)
{
    struct plan *p = r->p;
    struct trash_alarm alarm;

    if (p->state.held_files == 0 ||
        plan_check(p, trash_alarms_get(p->fs->trash_alarms, TRASH_ALARMS_FRESH, &alarm)) < 0)
        return false;
    for (size_t n = p->record_count; n-- > 0 && p->list.error == 0;) {
        const struct trash_record *t = &p->records[n];
        const struct trash_place *at = t->hold != TRASH_HOLD_NONE ? place_for(r, t) : NULL;

        if (at != NULL && restore_video(r, t, at) && at->path_len == p->path_len)
            return true;
    }
    return false;
}

static void keep_claim(void *claim)
{
    (void)claim; /* The plan owns it. */
}

void plan_restore(struct plan *p)
{
    struct restore r = { .p = p };
    struct ns_attr attr;
    bool is_done;

    if (plan_resolve(p, p->q->path, p->path_len, &r.file_at, &attr) == 0 && S_ISREG(attr.mode) &&
        plan_may_list(p, r.file_at.dir))
        r.file = attr.ino;
    is_done = restore_videos(&r);
    for (size_t n = p->record_count; !is_done && n-- > 0 && p->list.error == 0;) {
        const struct trash_place *at = place_for(&r, &p->records[n]);

        if (at != NULL && restore_record(&r, &p->records[n], at))
            break;
    }
    tdestroy(r.claims, keep_claim);
    for (size_t n = 0; n < p->record_count; n++)
        if (p->records[n].kind == TRASH_REMOVED && is_candidate(p, &p->records[n]))
            plan_note_dir_time(p, &p->records[n].place);
    plan_add_dir_times(p);
}
