/* undo: gives the planner of an undo (fs/mount/trash/past/undo.h) the present state of the library,
 * and the permissions of its user. */
#include "fs/mount/trash/past/undo.h"
#include "common/base/list.h"
#include "fs/mount/trash/plan.h"
#include "meta/model/acl.h"
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct present {
    struct undo_live live;
    struct plan *p;
};

static struct plan *plan_of(struct undo_live *live)
{
    return vs_container_of(live, struct present, live)->p;
}

/* ---- the library ---- */

static int live_getattr(struct past_live *tree, uint64_t ino, struct ns_attr *ret)
{
    return plan_getattr(plan_of(vs_container_of(tree, struct undo_live, tree)), ino, ret);
}

static int live_lookup(struct past_live *tree, uint64_t dir, const char *name, size_t len,
                       struct ns_attr *ret)
{
    struct plan *p = plan_of(vs_container_of(tree, struct undo_live, tree));

    return plan_lookup(p, dir, name, len, ret);
}

struct listing {
    undo_name_fn *fn;
    void *arg;
};

static int list_name(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    const struct listing *l = arg;

    (void)fs;
    (void)dir;
    return l->fn(l->arg, e->attr.ino, e->attr.mode, e->name, e->name_len);
}

static void each_name(struct undo_live *live, uint64_t dir, undo_name_fn *fn, void *arg)
{
    struct plan *p = plan_of(live);

    (void)plan_check(p, vsfs_each_name(p->fs, dir, false, list_name, &(struct listing){ fn, arg }));
}

static bool has_version(struct undo_live *live, const struct trash_record *version)
{
    return version_is_current(plan_of(live), version);
}

static int get_xattr(struct undo_live *live, uint64_t ino, const char *name, size_t len,
                     struct vs_buf *ret)
{
    struct plan *p = plan_of(live);
    struct meta_req q = { .op = META_GETXATTR, .ino = ino, .name = name, .name_len = len };
    const int r = plan_check(p, meta_call(p->fs->meta, &q));

    *ret = q.bytes;
    return r;
}

/* ---- permissions ---- */

static bool may_list(struct undo_live *live, uint64_t dir)
{
    return plan_may_list(plan_of(live), dir);
}

static bool may_change_names(struct plan *p, const struct action *a)
{
    /* A new link would bring a file back that has moved into a closed directory. */
    if (a->kind == ACTION_LINK && !plan_may_see(p, a->record))
        return false;
    return (a->kind == ACTION_LINK || plan_may_change(p, a->from.dir, a->record)) &&
           (a->kind == ACTION_UNLINK || plan_may_change(p, a->to.dir, a->record));
}

/* A write would clear the set-id bits, and a revert does not. */
static bool may_revert(struct plan *p, const struct action *a, const struct ns_attr *now)
{
    const bool knows_version = a->record->uid == p->who->uid || plan_may_read(p, a->record);

    return knows_version && plan_permits(p, now, R_OK | W_OK) &&
           (now->mode & (S_ISUID | S_ISGID)) == 0;
}

static bool may_set_attributes(const struct trash_caller *who, const struct action *a,
                               const struct ns_attr *now)
{
    const struct trash_record *then = a->record;
    const bool needs_group =
        (a->set & (NS_SET_UID | NS_SET_GID)) != 0 || (then->mode & S_ISGID) != 0;

    return now->uid == who->uid && then->uid == who->uid &&
           (!needs_group || caller_has_group(who, then->gid));
}

static bool may_set_xattr(struct plan *p, const struct trash_place *at, const struct ns_attr *now)
{
    if (acl_flag(at->name, at->name_len) != 0) /* setxattr would clear the set-group-id bit. */
        return now->uid == p->who->uid &&
               ((now->mode & S_ISGID) == 0 || caller_has_group(p->who, now->gid));
    return at->name_len >= 5 && memcmp(at->name, "user.", 5) == 0 && plan_permits(p, now, W_OK);
}

static int permit(struct undo_live *live, const struct action *a, const struct ns_attr *now)
{
    struct plan *p = plan_of(live);

    if (p->who->is_admin)
        return ACTION_DUE;
    switch (a->kind) {
    case ACTION_REVERT:
        return may_revert(p, a, now) ? ACTION_DUE : -EACCES;
    case ACTION_XATTR:
        return may_set_xattr(p, &a->record->place, now) ? ACTION_DUE : -EPERM;
    case ACTION_ATTR:
        return may_set_attributes(p->who, a, now) ? ACTION_DUE : -EPERM;
    default:
        return may_change_names(p, a) ? ACTION_DUE : -EACCES;
    }
}

/* ---- the plan ---- */

bool plan_lacks_history(const struct plan *p)
{
    const struct ns_time since = { p->q->since_s, p->q->since_ns };

    return p->state.complete_since.s != 0 && ns_time_before(since, p->state.complete_since);
}

static int run_planner(struct plan *p, const struct undo_request *q)
{
    struct present present = { .live = { .tree = { live_getattr, live_lookup },
                                         .each_name = each_name,
                                         .has_version = has_version,
                                         .get_xattr = get_xattr,
                                         .may_list = may_list,
                                         .permit = permit },
                               .p = p };

    return undo_plan(q, &present.live, &p->list);
}

void plan_undo_records(struct plan *p, const struct trash_record *records, size_t count)
{
    const struct undo_request q = {
        .records = records, .record_count = count, .path = "", .may_widen = p->q->may_widen != 0
    };

    (void)run_planner(p, &q); /* The whole library has always existed. */
}

int plan_undo(struct plan *p)
{
    struct undo_request q = { .records = p->records,
                              .record_count = p->record_count,
                              .path = p->q->path,
                              .path_len = p->path_len,
                              .is_log_incomplete = plan_lacks_history(p),
                              .is_forced = p->q->is_forced != 0,
                              .may_widen = p->q->may_widen != 0 };
    int r;

    for (; q.record_count > 0 && q.records->seq < p->cut; q.records++)
        q.record_count--;
    r = run_planner(p, &q);
    for (size_t n = 0; n < q.record_count; n++) {
        if (q.records[n].kind <= TRASH_RENAMED)
            plan_note_dir_time(p, &q.records[n].place);
        plan_note_dir_time(p, &q.records[n].new_place);
    }
    plan_skip_busy(p);
    sidecars_follow_undo(p);
    plan_add_dir_times(p);
    return r;
}

/* The library is not searched for the same bytes: what has not been examined is a last copy. */
void plan_mark_last_copies(struct plan *p)
{
    uint64_t unlinked_ino = 0;
    uint32_t unlinked_names = 0;

    for (size_t n = 0; n < p->list.count; n++) {
        struct action *a = &p->list.v[n];
        const bool takes_content = a->kind == ACTION_UNLINK || a->kind == ACTION_REVERT;
        struct ns_attr file;

        if (!takes_content || a->status != ACTION_DUE || !S_ISREG(a->record->mode) ||
            plan_getattr(p, a->ino, &file) < 0)
            continue;
        if (a->kind == ACTION_UNLINK) { /* The planner lists the names of a file together. */
            unlinked_names = a->ino == unlinked_ino ? unlinked_names + 1 : 1;
            unlinked_ino = a->ino;
        }
        if (a->kind == ACTION_REVERT || unlinked_names == file.nlink)
            a->last_copy_bytes = file.size;
    }
}
