/* undo: plans `undo --since TIME PATH`.
 *
 * Happy path: the records since then are grouped by inode. The names that an inode has lost and
 * gained in total become moves, links and unlinks, so a file that was renamed ten times is moved
 * once. Its first record has the attributes to restore, and its first version the content. A change
 * belongs to PATH if it was there before or afterwards, also under another name of the folder. */
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/trash/plan.h"
#include "meta/model/acl.h"
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A path that the folder, or a directory that was in it, has had. */
struct alias {
    const char *path;
    size_t len;
    uint64_t first_seq, last_seq; /* while it had it */
};

/* An inode has gained (+1) or lost (-1) a name. */
struct name_change {
    const struct trash_record *record;
    const struct trash_place *at;
    int sum;
    bool is_rename, is_inside;
};

/* The records of one inode. */
struct subject {
    uint64_t ino;
    const struct trash_record **records; /* ascending by seq */
    size_t count;
    bool is_extracted; /* a version that was restored as a file */
    int links;         /* names that the undo adds, less those that it removes */
    bool needs_walk;   /* its content or attributes were changed, and its path is not known */
    struct trash_place at;
};

struct undo {
    struct plan *p;
    const struct trash_record **records; /* since the time */
    size_t count;
    size_t logged_count; /* without those that extractions_follow() has added */
    struct alias *aliases;
    size_t alias_count, alias_cap;
    struct subject *subjects; /* ascending by inode */
    size_t subject_count, subject_cap, walk_left;
};

/* ---- the scope ---- */

static bool alias_is_valid(const struct alias *a, uint64_t seq)
{
    return a->first_seq <= seq && seq <= a->last_seq;
}

static bool in_scope(const struct undo *u, const struct trash_place *at, uint64_t seq)
{
    for (const struct alias *a = u->aliases; at->dir != 0 && a < u->aliases + u->alias_count; a++)
        if (alias_is_valid(a, seq) && path_is_within(at->path, at->path_len, a->path, a->len))
            return true;
    return false;
}

/* Say whether the record takes away the directory that has this path. */
static bool vacates(const struct trash_record *t, const struct alias *a)
{
    return (t->kind == TRASH_REMOVED || t->kind == TRASH_RENAMED) && S_ISDIR(t->mode) &&
           t->place.path_len > 0 &&
           path_is_within(a->path, a->len, t->place.path, t->place.path_len);
}

/* Add the path `head` + `tail` for the time after or before the rename records[at]. Another
 * directory may have had it earlier, or may get it later. */
static void alias_add(struct undo *u, size_t at, bool is_after, const char *tail, size_t tail_len)
{
    const struct trash_record *t = u->records[at];
    const struct trash_place *head = is_after ? &t->new_place : &t->place;
    char *path = plan_alloc(u->p, head->path_len + tail_len + 1);
    struct alias a = { path, head->path_len + tail_len, is_after ? t->seq : 0,
                       is_after ? UINT64_MAX : t->seq };

    if (path == NULL)
        return;
    memcpy(path, head->path, head->path_len);
    memcpy(path + head->path_len, tail, tail_len);
    if (path_is_within(a.path, a.len, u->p->q->path, u->p->path_len))
        return;
    for (size_t n = at + 1; is_after && n < u->count && a.last_seq == UINT64_MAX; n++)
        a.last_seq = vacates(u->records[n], &a) ? u->records[n]->seq : a.last_seq;
    for (size_t n = at; !is_after && n-- > 0 && a.first_seq == 0;)
        a.first_seq = vacates(u->records[n], &a) ? u->records[n]->seq + 1 : 0;
    for (const struct alias *b = u->aliases; b < u->aliases + u->alias_count; b++)
        if (alias_is_valid(b, a.first_seq) && alias_is_valid(b, a.last_seq) &&
            path_is_within(a.path, a.len, b->path, b->len))
            return;
    if (plan_check(u->p, vs_array_room(u->aliases, u->alias_count, u->alias_cap)) == 0)
        u->aliases[u->alias_count++] = a;
}

static void alias_follow(struct undo *u, size_t at, bool is_after)
{
    const struct trash_record *t = u->records[at];
    const struct trash_place *from = is_after ? &t->place : &t->new_place;
    const size_t count = u->alias_count;

    if (t->kind != TRASH_RENAMED || !S_ISDIR(t->mode) || t->place.path_len == 0 ||
        t->new_place.path_len == 0)
        return;
    if (in_scope(u, from, t->seq))
        alias_add(u, at, is_after, "", 0);
    for (size_t n = 0; n < count; n++) {
        const struct alias a = u->aliases[n];

        if (alias_is_valid(&a, t->seq) && path_is_within(a.path, a.len, from->path, from->path_len))
            alias_add(u, at, is_after, a.path + from->path_len, a.len - from->path_len);
    }
}

static void scope_find(struct undo *u)
{
    if (plan_check(u->p, vs_array_room(u->aliases, u->alias_count, u->alias_cap)) < 0)
        return;
    u->aliases[u->alias_count++] = (struct alias){ u->p->q->path, u->p->path_len, 0, UINT64_MAX };
    for (size_t n = u->count; n-- > 0;)
        alias_follow(u, n, false);
    for (size_t n = 0; n < u->count; n++)
        alias_follow(u, n, true);
}

/* ---- names ---- */

static int place_cmp(const struct trash_place *a, const struct trash_place *b)
{
    if (a->dir != b->dir)
        return a->dir < b->dir ? -1 : 1;
    if (a->name_len != b->name_len)
        return a->name_len < b->name_len ? -1 : 1;
    return memcmp(a->name, b->name, a->name_len);
}

static int change_cmp(const void *a, const void *b)
{
    const struct name_change *x = a, *y = b;
    int order = place_cmp(x->at, y->at);

    return order != 0 ? order : x->record->seq < y->record->seq ? -1 : 1;
}

/* List the names that the inode has gained or lost in total, each with its first record. */
static size_t changes_sum(const struct undo *u, const struct subject *s, struct name_change *all)
{
    size_t count = 0, kept = 0;

    for (size_t n = 0; n < s->count; n++) {
        const struct trash_record *t = s->records[n];
        const bool is_rename = t->kind == TRASH_RENAMED;

        if (t->kind <= TRASH_RENAMED)
            all[count++] = (struct name_change){ t, &t->place, t->kind == TRASH_ADDED ? 1 : -1,
                                                 is_rename, in_scope(u, &t->place, t->seq) };
        if (is_rename)
            all[count++] = (struct name_change){ t, &t->new_place, 1, true,
                                                 in_scope(u, &t->new_place, t->seq) };
    }
    qsort(all, count, sizeof(*all), change_cmp);
    for (size_t n = 0; n < count; n++) {
        if (kept > 0 && place_cmp(all[kept - 1].at, all[n].at) == 0) {
            all[kept - 1].sum += all[n].sum;
            all[kept - 1].is_rename |= all[n].is_rename;
            all[kept - 1].is_inside |= all[n].is_inside;
        } else {
            all[kept++] = all[n];
        }
    }
    return kept;
}

/* Say whether this name replaced a file that has left the trash since. */
static bool replaces_purged(const struct plan *p, const struct name_change *gained)
{
    const struct trash_record *before = gained->record != p->records ? gained->record - 1 : NULL;

    return before != NULL && before->seq + 1 == gained->record->seq &&
           before->kind == TRASH_REMOVED && (before->flags & TRASH_F_PURGED) != 0 &&
           place_cmp(&before->place, gained->at) == 0;
}

/* Undo the loss of one name and the gain of another; one of them may be NULL. */
static void name_undo(struct undo *u, struct subject *s, const struct name_change *lost,
                      const struct name_change *gained)
{
    const struct name_change *first = lost != NULL ? lost : gained;
    struct action a = { .status = ACTION_DUE, .ino = s->ino, .record = first->record };
    struct plan *p = u->p;

    a.kind = lost == NULL ? ACTION_UNLINK : gained == NULL ? ACTION_LINK : ACTION_MOVE;
    a.order = first->record->seq;
    a.from = gained != NULL ? *gained->at : a.from;
    a.to = lost != NULL ? *lost->at : a.to;
    if (!(first->is_inside || (gained != NULL && gained->is_inside)) ||
        (lost == NULL && s->is_extracted) || (gained != NULL && !plan_may_list(p, a.from.dir)) ||
        (lost != NULL && !plan_may_list(p, a.to.dir)))
        return;
    if ((gained != NULL && !plan_may_change(p, a.from.dir, a.record)) ||
        (lost != NULL && !plan_may_change(p, a.to.dir, a.record)))
        a.status = -EACCES;
    else if (a.kind == ACTION_LINK && (s->records[s->count - 1]->flags & TRASH_F_PURGED) != 0)
        a.status = -ENODATA;
    else if (a.kind == ACTION_UNLINK && replaces_purged(p, gained))
        a.status = -ECANCELED;
    if (a.status == ACTION_DUE)
        s->links += (lost != NULL) - (gained != NULL);
    s->at = *first->at;
    plan_add(p, a);
}

/* Undo the losses and gains that belong together as moves. A hard link that was made or removed
 * outside PATH is no part of a move, so across its border only renames count. */
static void moves_undo(struct undo *u, struct subject *s, struct name_change *all, size_t count,
                       bool is_lost_inside, bool is_gained_inside)
{
    const bool crosses = is_lost_inside != is_gained_inside;

    for (size_t lost = 0, gained = 0;;) {
        while (lost < count && (all[lost].sum >= 0 || all[lost].is_inside != is_lost_inside ||
                                (crosses && !all[lost].is_rename)))
            lost++;
        while (gained < count &&
               (all[gained].sum <= 0 || all[gained].is_inside != is_gained_inside ||
                (crosses && !all[gained].is_rename)))
            gained++;
        if (lost == count || gained == count)
            return;
        name_undo(u, s, &all[lost], &all[gained]);
        all[lost].sum = all[gained].sum = 0;
    }
}

static bool is_temporary(const struct name_change *c)
{
    return c->record->kind == TRASH_REMOVED && trash_is_temporary(c->at->name, c->at->name_len);
}

static void names_undo(struct undo *u, struct subject *s)
{
    VS_AUTO_FREE struct name_change *all = calloc(2 * s->count, sizeof(*all));
    bool has_lost_ordinary = false;
    size_t count;

    if (all == NULL) {
        (void)plan_check(u->p, -ENOMEM);
        return;
    }
    count = changes_sum(u, s, all);
    /* The log does not show when a temporary link was made, as by `rsync --backup`. */
    for (size_t n = 0; n < count; n++)
        has_lost_ordinary = has_lost_ordinary || (all[n].sum < 0 && !is_temporary(&all[n]));
    for (size_t n = 0; has_lost_ordinary && n < count; n++)
        all[n].sum = all[n].sum < 0 && is_temporary(&all[n]) ? 0 : all[n].sum;
    moves_undo(u, s, all, count, true, true);
    moves_undo(u, s, all, count, false, false);
    moves_undo(u, s, all, count, true, false);
    moves_undo(u, s, all, count, false, true);
    for (size_t n = 0; n < count; n++)
        if (all[n].sum != 0)
            name_undo(u, s, all[n].sum < 0 ? &all[n] : NULL, all[n].sum > 0 ? &all[n] : NULL);
}

/* ---- content and attributes ---- */

static const struct trash_record *first_of(const struct subject *s, enum trash_kind kind)
{
    for (size_t n = 0; n < s->count; n++)
        if (s->records[n]->kind == kind)
            return s->records[n];
    return NULL;
}

static void content_undo(struct plan *p, struct action a, const struct ns_attr *now)
{
    a.kind = ACTION_REVERT;
    if ((a.record->flags & TRASH_F_KEPT) == 0)
        a.status = -ENODATA;
    else if (version_is_current(p, a.record))
        return;
    /* A write would clear the set-id bits, and this does not. */
    else if (!plan_permits(p, now, R_OK | W_OK) ||
             ((now->mode & (S_ISUID | S_ISGID)) != 0 && !p->who->is_admin))
        a.status = -EACCES;
    plan_add(p, a);
}

static void attr_undo(struct plan *p, struct action a, const struct ns_attr *now)
{
    const struct trash_record *t = a.record;
    const struct trash_caller *who = p->who;
    const uint32_t owners = NS_SET_UID | NS_SET_GID;

    a.kind = ACTION_ATTR;
    a.set = (t->mode != now->mode ? NS_SET_MODE : 0) | (t->uid != now->uid ? NS_SET_UID : 0) |
            (t->gid != now->gid ? NS_SET_GID : 0);
    if (!S_ISDIR(t->mode) && (t->mtime.s != now->mtime.s || t->mtime.ns != now->mtime.ns))
        a.set |= NS_SET_MTIME | NS_SET_ATIME;
    if (!who->is_admin &&
        (now->uid != who->uid || t->uid != who->uid ||
         (((a.set & owners) != 0 || (t->mode & S_ISGID) != 0) && !caller_has_group(who, t->gid))))
        a.status = -EPERM;
    if (a.set != 0)
        plan_add(p, a);
}

static bool may_set_xattr(struct plan *p, const struct trash_place *at, const struct ns_attr *now)
{
    if (acl_flag(at->name, at->name_len) != 0) /* setxattr would clear the set-group-id bit. */
        return now->uid == p->who->uid &&
               ((now->mode & S_ISGID) == 0 || caller_has_group(p->who, now->gid));
    return at->name_len >= 5 && memcmp(at->name, "user.", 5) == 0 && plan_permits(p, now, W_OK);
}

static void xattr_undo(struct plan *p, struct action a, const struct ns_attr *now)
{
    const struct trash_record *t = a.record;
    struct meta_req q = {
        .op = META_GETXATTR, .ino = a.ino, .name = t->place.name, .name_len = t->place.name_len
    };
    int r = plan_check(p, meta_call(p->fs->meta, &q));
    bool is_same =
        (t->flags & TRASH_F_ABSENT) != 0
            ? r == -ENODATA
            : r == 0 && q.bytes.len == t->value_len &&
                  (t->value_len == 0 || memcmp(q.bytes.data, t->value, t->value_len) == 0);

    vs_buf_close(&q.bytes);
    /* The policy is a setting, and no part of the folder's state. */
    is_same = is_same || (t->place.name_len == strlen(TRASH_POLICY_XATTR) &&
                          memcmp(t->place.name, TRASH_POLICY_XATTR, t->place.name_len) == 0);
    a.kind = ACTION_XATTR;
    if (!p->who->is_admin && !may_set_xattr(p, &t->place, now))
        a.status = -EPERM;
    if (!is_same)
        plan_add(p, a);
}

static bool is_first_xattr(const struct subject *s, size_t at)
{
    for (size_t n = at; s->records[at]->kind == TRASH_XATTR && n-- > 0;)
        if (s->records[n]->kind == TRASH_XATTR &&
            place_cmp(&s->records[n]->place, &s->records[at]->place) == 0)
            return false;
    return s->records[at]->kind == TRASH_XATTR;
}

static void inode_undo(struct plan *p, const struct subject *s)
{
    struct action a = { .status = ACTION_DUE, .ino = s->ino, .to = s->at };
    struct ns_attr now;

    if (plan_getattr(p, s->ino, &now) < 0 ||
        (S_ISDIR(now.mode) ? now.nlink > 0 : (int64_t)now.nlink) + s->links <= 0)
        return;
    a.mtime = s->records[0]->mtime;
    a.record = first_of(s, TRASH_REWRITTEN);
    if (a.record != NULL) {
        size_t before = p->action_count;

        content_undo(p, a, &now);
        if (p->action_count > before) /* Content that stays also keeps its time. */
            now.mtime = a.mtime;
    }
    for (size_t n = 0; n < s->count; n++) {
        a.record = s->records[n];
        if (is_first_xattr(s, n))
            xattr_undo(p, a, &now);
    }
    a.record = s->records[0];
    if (first_of(s, TRASH_ATTR) != NULL)
        attr_undo(p, a, &now);
}

/* ---- finding files whose records have no path ---- */

static int subject_cmp(const void *key, const void *element)
{
    const uint64_t ino = *(const uint64_t *)key, other = ((const struct subject *)element)->ino;

    return ino < other ? -1 : ino > other;
}

struct walk {
    struct undo *u;
    char path[TRASH_PATH_BYTES_MAX + 1];
    size_t len;
};

static vsfs_name_fn walk_name;

/* NOLINTNEXTLINE(misc-no-recursion): bounded by the length of the path */
static int walk_inode(struct walk *w, uint64_t dir, uint64_t ino, uint32_t type)
{
    struct undo *u = w->u;
    struct subject *s = bsearch(&ino, u->subjects, u->subject_count, sizeof(*s), subject_cmp);
    char *path = s != NULL && s->needs_walk ? plan_alloc(u->p, w->len + 1) : NULL;

    if (path != NULL) {
        memcpy(path, w->path, w->len);
        s->at = (struct trash_place){ .dir = dir, .name = "", .path = path, .path_len = w->len };
        s->needs_walk = false;
        u->walk_left--;
    }
    if (S_ISDIR(type) && ino != NS_INO_INBOX && u->walk_left > 0 && plan_may_list(u->p, ino))
        (void)plan_check(u->p, vsfs_each_name(u->p->fs, ino, false, walk_name, w));
    return u->p->error < 0 || u->walk_left == 0;
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static int walk_name(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    struct walk *w = arg;
    const size_t before = w->len;
    int r;

    (void)fs;
    if (before + 1 + e->name_len > TRASH_PATH_BYTES_MAX)
        return 0;
    if (before > 0)
        w->path[w->len++] = '/';
    memcpy(w->path + w->len, e->name, e->name_len);
    w->len += e->name_len;
    r = walk_inode(w, dir, e->attr.ino, e->attr.mode);
    w->len = before;
    return r;
}

static void walk_alias(struct undo *u, const struct alias *alias)
{
    struct walk w = { .u = u, .len = alias->len };
    struct trash_place at;
    struct ns_attr attr;

    if (alias->len > TRASH_PATH_BYTES_MAX || alias->last_seq != UINT64_MAX ||
        plan_resolve(u->p, alias->path, alias->len, &at, &attr) < 0)
        return;
    memcpy(w.path, alias->path, alias->len);
    if (plan_may_list(u->p, at.dir))
        (void)walk_inode(&w, at.dir, attr.ino, attr.mode);
}

/* ---- versions that were restored as files ---- */

static bool is_extracted(const struct trash_record *t)
{
    return t->kind == TRASH_REWRITTEN &&
           (t->flags & (TRASH_F_KEPT | TRASH_F_RESTORED)) == TRASH_F_RESTORED;
}

/* Find the first record that shows a name which the file of `version` had at the time. NULL: the
 * file is newer, or this is not the content that it had then. */
static const struct trash_record *original_name(const struct undo *u,
                                                const struct trash_record *version)
{
    const struct trash_record *name = NULL;
    bool was_renamed = false;

    for (size_t n = 0; n < u->count; n++) {
        const struct trash_record *t = u->records[n];

        if (t->ino == version->ino && t->kind == TRASH_REWRITTEN && t->seq < version->seq)
            return NULL;
        if (t->ino == version->ino && t->kind <= TRASH_RENAMED &&
            (name == NULL || t->seq < name->seq))
            name = t;
        was_renamed = was_renamed || (t->ino == version->ino && t->kind == TRASH_RENAMED);
    }
    if (name != NULL && name->kind == TRASH_ADDED && name->seq < version->seq &&
        (was_renamed || place_cmp(&name->place, &version->place) == 0))
        return NULL;
    return name != NULL && name->kind != TRASH_ADDED ? name : version;
}

/* A version that was restored beside its file cannot be reverted to, because it is a file itself.
 * Add the records that make it look as if the file had replaced it, so that it gets the name. */
static void extraction_follow(struct undo *u, const struct trash_record *version)
{
    const struct trash_record *name = original_name(u, version);
    struct trash_record *made;
    struct ns_attr attr;

    if (name == NULL || plan_getattr(u->p, version->version_ino, &attr) < 0)
        return;
    made = plan_alloc(u->p, 2 * sizeof(*made));
    if (made == NULL)
        return;
    made[0] = *version;
    made[0].flags = 0;
    made[0].place = name->place;
    made[0].mtime = version_mtime(u->p, version);
    made[1] = made[0];
    made[0].kind = TRASH_REMOVED;
    made[0].ino = version->version_ino;
    made[1].kind = TRASH_ADDED;
    u->records[u->count++] = &made[0];
    u->records[u->count++] = &made[1];
    /* It has the attributes of the time when it was overwritten. */
    for (size_t n = 0; n < u->logged_count && u->records[n]->seq < version->seq; n++) {
        if (u->records[n]->ino != version->ino || u->records[n]->kind < TRASH_ATTR ||
            (made = plan_alloc(u->p, sizeof(*made))) == NULL)
            continue;
        *made = *u->records[n];
        made->ino = version->version_ino;
        u->records[u->count++] = made;
    }
}

static void extractions_follow(struct undo *u)
{
    u->logged_count = u->count;
    for (size_t n = 0; n < u->logged_count; n++)
        if (is_extracted(u->records[n]))
            extraction_follow(u, u->records[n]);
}

/* ---- the plan ---- */

/* Plan the names of the inode, and keep it if there is more to undo. */
static void subject_add(struct undo *u, struct subject s)
{
    const struct trash_record *version = first_of(&s, TRASH_REWRITTEN);

    for (size_t n = 0; n < s.count; n++)
        s.is_extracted = s.is_extracted || s.records[n]->version_ino == s.ino;
    names_undo(u, &s);
    if (version == NULL && first_of(&s, TRASH_ATTR) == NULL && first_of(&s, TRASH_XATTR) == NULL)
        return;
    if (s.at.dir == 0 && version != NULL && in_scope(u, &version->place, version->seq) &&
        plan_may_list(u->p, version->place.dir))
        s.at = version->place;
    s.needs_walk = s.at.dir == 0;
    u->walk_left += s.needs_walk;
    if (plan_check(u->p, vs_array_room(u->subjects, u->subject_count, u->subject_cap)) == 0)
        u->subjects[u->subject_count++] = s;
}

static void records_select(struct undo *u)
{
    const struct ns_time since = { u->p->q->since_s, u->p->q->since_ns };

    for (size_t n = 0; n < u->p->record_count; n++) {
        const struct trash_record *t = &u->p->records[n];

        if (ns_time_before(t->time, since))
            continue;
        u->records[u->count++] = t;
        if (t->kind <= TRASH_RENAMED)
            plan_note_dir_time(u->p, &t->place);
        plan_note_dir_time(u->p, &t->new_place);
    }
}

void plan_undo(struct plan *p)
{
    struct undo u = { .p = p };

    /* extractions_follow() adds at most two records for each one. */
    u.records =
        (const struct trash_record **)plan_alloc(p, (3 * p->record_count + 1) * sizeof(void *));
    if (u.records == NULL)
        return;
    records_select(&u);
    scope_find(&u);
    extractions_follow(&u);
    qsort((void *)u.records, u.count, sizeof(void *), plan_record_cmp);
    for (size_t first = 0, end; first < u.count && p->error == 0; first = end) {
        for (end = first + 1; end < u.count && u.records[end]->ino == u.records[first]->ino;)
            end++;
        subject_add(&u, (struct subject){ .ino = u.records[first]->ino,
                                          .records = u.records + first,
                                          .count = end - first });
    }
    for (size_t n = 0; n < u.alias_count && u.walk_left > 0; n++)
        walk_alias(&u, &u.aliases[n]);
    for (size_t n = 0; n < u.subject_count && p->error == 0; n++)
        if (!u.subjects[n].needs_walk)
            inode_undo(p, &u.subjects[n]);
    plan_skip_busy(p);
    plan_add_dir_times(p);
    free(u.aliases);
    free(u.subjects);
}
