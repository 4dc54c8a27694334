/* undo: turns the difference of each subject into actions. */
#include "fs/mount/trash/past/undo.h"
#include "common/base/assert.h"
#include "common/base/mutant.h"
#include "fs/mount/trash/past/undo_impl.h"
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#define SETTINGS_PREFIX "user.vstack." /* policies, redundancy schemes and the like */

static int get_live(const struct undo *u, uint64_t ino, struct ns_attr *ret)
{
    return u->live->tree.getattr(&u->live->tree, ino, ret);
}

/* ---- names ---- */

static bool is_lost(const struct undo_name *n)
{
    return n->existed && !n->exists && !n->is_planned;
}

static bool is_gained(const struct undo_name *n)
{
    return !n->existed && n->exists && !n->is_planned;
}

/* Its versions, or an open handle, can keep a purged inode for a while. */
static bool has_left_trash(const struct undo *u, const struct subject *s)
{
    struct ns_attr attr;

    if (get_live(u, s->ino, &attr) < 0)
        return true;
    if (attr.nlink > 0)
        return false;
    for (size_t n = s->event_count; n-- > 0;)
        if (s->events[n].links != 0)
            return (undo_record(u, s->events[n].seq)->flags & TRASH_F_KEPT) == 0;
    return true;
}

static bool is_visible(const struct undo *u, const struct undo_name *n)
{
    return n == NULL || u->live->may_list(u->live, n->at.dir);
}

/* Undo the loss of one name and the gain of another; one of them may be NULL. */
static void plan_name(struct undo *u, const struct subject *s, struct undo_name *lost,
                      struct undo_name *gained)
{
    struct action a = { .kind = ACTION_MOVE, .ino = s->ino };

    VS_ASSERT((lost == NULL || is_lost(lost)) && (gained == NULL || is_gained(gained)));
    if (gained != NULL) {
        gained->is_planned = true;
        a.from = gained->at;
        a.record = gained->record;
    }
    if (lost != NULL) {
        lost->is_planned = true;
        a.to = lost->at;
        a.record = lost->record;
    }
    VS_ASSERT(a.record != NULL);
    if (lost == NULL || gained == NULL)
        a.kind = lost == NULL ? ACTION_UNLINK : ACTION_LINK;
    if (!is_visible(u, lost) || !is_visible(u, gained)) {
        u->list->has_hidden_changes = true;
        return;
    }
    a.order = a.record->seq;
    a.status = u->live->permit(u->live, &a, NULL);
    if (a.status == ACTION_DUE && a.kind == ACTION_LINK && has_left_trash(u, s))
        a.status = -ENODATA;
    if (lost != NULL)
        lost->will_exist = a.status == ACTION_DUE;
    action_list_add(u->list, a);
}

/* A hard link that was made or removed outside PATH is no part of a move, so only a rename is
 * undone across its border. Inside, any loss and gain can become one move. */
static void plan_moves(struct undo *u, struct subject *s)
{
    struct undo_name *lost = s->names;

    for (struct undo_name *n = s->names; n != NULL; n = n->next)
        if (is_gained(n) && n->origin != NULL && is_lost(n->origin) &&
            (n->is_inside || n->origin->is_inside))
            plan_name(u, s, n->origin, n);
    for (struct undo_name *n = s->names; n != NULL; n = n->next) {
        while (lost != NULL && !(is_lost(lost) && lost->is_inside))
            lost = lost->next;
        if (lost != NULL && is_gained(n) && (n->is_inside || PX_MUTANT == 80))
            plan_name(u, s, lost, n);
    }
}

/* A name that was removed without a record, by an export or under the policy `off`, is not there to
 * be moved or removed. */
static void forget_unlogged_removals(const struct undo *u, struct subject *s)
{
    for (struct undo_name *n = s->names; n != NULL; n = n->next) {
        struct ns_attr attr;

        if (is_gained(n) && (n->is_inside || (n->origin != NULL && n->origin->is_inside)) &&
            (u->live->tree.lookup(&u->live->tree, n->at.dir, n->at.name, n->at.name_len, &attr) <
                 0 ||
             attr.ino != s->ino))
            n->exists = false;
    }
}

static void plan_names(struct undo *u, struct subject *s)
{
    forget_unlogged_removals(u, s);
    plan_moves(u, s);
    for (struct undo_name *n = s->names; n != NULL; n = n->next) {
        if (n->is_inside && is_lost(n))
            plan_name(u, s, n, NULL);
        else if (n->is_inside && is_gained(n))
            plan_name(u, s, NULL, n);
        else if (n->is_inside && n->existed && n->exists)
            n->will_exist = true;
    }
}

/* Bring back the deleted directories outside PATH that the other actions need. This adds to the
 * list that it reads, so it also finds those above them. */
static void plan_parents(struct undo *u)
{
    for (size_t k = 0; k < u->list->count && PX_MUTANT != 81; k++) {
        const struct action *a = &u->list->v[k];
        struct subject *dir = a->status == ACTION_DUE ? undo_subject(u, a->to.dir) : NULL;
        struct undo_name *lost = NULL;
        bool has_name = false;

        for (struct undo_name *n = dir != NULL ? dir->names : NULL; n != NULL; n = n->next) {
            has_name |= n->exists;
            if (is_lost(n))
                lost = n;
        }
        if (lost != NULL && !has_name)
            plan_name(u, dir, lost, NULL);
    }
}

/* ---- content and attributes ---- */

static void add_permitted(struct undo *u, struct action a, const struct ns_attr *now)
{
    a.status = u->live->permit(u->live, &a, now);
    action_list_add(u->list, a);
}

/* Returns whether the plan decides the modification time. */
static bool plan_content(struct undo *u, struct action a, const struct subject *s,
                         const struct ns_attr *now)
{
    if (s->content.version_seq == 0 || s->content.holder != s->ino)
        return false;
    a.kind = ACTION_REVERT;
    a.record = undo_record(u, s->content.version_seq);
    if ((a.record->flags & TRASH_F_KEPT) == 0) {
        a.status = -ENODATA;
        action_list_add(u->list, a);
        return true; /* Content that stays also keeps its time. */
    }
    if (u->live->has_version(u->live, a.record))
        return false;
    add_permitted(u, a, now);
    return true;
}

static bool is_setting(const struct trash_place *xattr)
{
    return xattr->name_len >= strlen(SETTINGS_PREFIX) && PX_MUTANT != 82 &&
           memcmp(xattr->name, SETTINGS_PREFIX, strlen(SETTINGS_PREFIX)) == 0;
}

static bool has_changed_xattr(const struct subject *s, uint32_t name)
{
    for (size_t n = 0; n < s->event_count; n++)
        if (s->events[n].kind == TRASH_XATTR && s->events[n].name == name)
            return true;
    return false;
}

/* A version begins with the attributes of its file, so the first inode from `first` to the holder
 * that has changed one knows its value. */
static void plan_xattrs(struct undo *u, struct action a, const struct subject *first,
                        const struct ns_attr *now)
{
    a.kind = ACTION_XATTR;
    for (const struct subject *s = first; s != NULL; s = undo_next_holder(u, s)) {
        for (size_t n = 0; n < s->event_count; n++) {
            const struct subject *earlier = first;

            if (!past_is_first_xattr(s->events, n))
                continue;
            while (earlier != s && !has_changed_xattr(earlier, s->events[n].name))
                earlier = undo_next_holder(u, earlier);
            a.record = undo_record(u, s->events[n].seq);
            if (earlier == s && !is_setting(&a.record->place) &&
                !undo_has_xattr(u, a.ino, a.record))
                add_permitted(u, a, now);
        }
    }
}

static void plan_attributes(struct undo *u, struct action a, const struct subject *first,
                            const struct ns_attr *now, bool has_planned_mtime)
{
    const size_t first_xattr = u->list->count;
    struct ns_attr then = *now;
    bool has_other_mtime;

    plan_xattrs(u, a, first, now);
    a.kind = ACTION_ATTR;
    a.record = undo_record(u, first->events->seq);
    past_attributes(a.record, first->events, first->event_count, &then);
    has_other_mtime = then.mtime.s != now->mtime.s || then.mtime.ns != now->mtime.ns;
    undo_plan_permissions(u, first_xattr, &a, &then, now);
    if (has_other_mtime && !has_planned_mtime && !S_ISDIR(now->mode))
        a.set |= NS_SET_MTIME | NS_SET_ATIME;
    if (a.set != 0)
        add_permitted(u, a, now);
}

static void plan_inode(struct undo *u, const struct subject *s)
{
    const struct subject *first = s->original != NULL ? s->original : s;
    const struct undo_name *name = s->names;
    bool has_changed = s->original != NULL;
    struct action a = { .ino = s->ino };
    bool has_planned_mtime, is_inside = false;
    struct ns_attr now;

    for (size_t n = 0; n < s->event_count; n++)
        has_changed |= s->events[n].links == 0;
    for (; name != NULL && !(name->will_exist && is_visible(u, name)); name = name->next)
        is_inside |= name->will_exist;
    u->list->has_hidden_changes |= has_changed && is_inside && name == NULL;
    if (!has_changed || name == NULL || get_live(u, s->ino, &now) < 0)
        return;
    a.to = name->at;
    a.mtime = undo_record(u, first->events->seq)->mtime;
    has_planned_mtime = plan_content(u, a, s, &now);
    plan_attributes(u, a, first, &now, has_planned_mtime);
}

/* ---- the plan ---- */

static void spare_replacements(struct undo *u)
{
    bool has_lost_content = u->q->is_log_incomplete;

    for (size_t n = 0; n < u->list->count; n++)
        has_lost_content |=
            action_has_lost_content(&u->list->v[n]) && !action_has_lost_routine(&u->list->v[n]);
    if (has_lost_content && !u->q->is_forced && PX_MUTANT != 83)
        action_list_cancel_removals(u->list);
    else if (!u->q->is_forced)
        action_list_cancel_removals_of_routine(u->list);
}

int undo_plan(const struct undo_request *q, struct undo_live *live, struct action_list *ret)
{
    struct undo u = { .q = q, .live = live, .list = ret };
    bool has_existed;

    undo_find_subjects(&u);
    for (struct subject *s = u.subjects; s != NULL && ret->error == 0; s = s->hh.next)
        plan_names(&u, s);
    plan_parents(&u);
    for (struct subject *s = u.subjects; s != NULL && ret->error == 0; s = s->hh.next)
        plan_inode(&u, s);
    spare_replacements(&u);
    if (ret->error == 0)
        ret->error = u.scope.error;
    has_existed = u.scope.root_count > 0;
    scope_close(&u.scope);
    HASH_CLEAR(hh, u.subjects);
    return has_existed || ret->error < 0 ? 0 : -ENOENT;
}
