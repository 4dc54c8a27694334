/* apply: makes the changes of a plan, and invalidates what the kernel and this mount have cached.
 *
 * Happy path: entries are sent in batches, which the journal syncs together. A change that depends
 * on another one is refused, and repeated in the next pass. If files must exchange names, one of
 * them gets a temporary name first. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/waiter.h"
#include "fs/mount/inode/announce.h"
#include "fs/mount/inode/cache_guard.h"
#include "fs/mount/inode/dir_view.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/inode/provisional.h"
#include "fs/mount/jobs/media_worker.h"
#include "fs/mount/read/held.h"
#include "fs/mount/trash/plan.h"
#include "fs/mount/write/orphan.h"
#include "fs/mount/write/wfile.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define BATCH_MAX         32
#define PARKED_NAME_BYTES 48

struct change {
    struct action *action;
    struct ns_entry entry;
    struct meta_req req;
    struct waiter answered;
    enum dir_view_change view;
    bool is_sent;
};

/* ---- before an entry ---- */

static void entry_name(struct ns_entry *e, const struct trash_place *at)
{
    e->parent = at->dir;
    e->name = at->name;
    e->name_len = at->name_len;
}

static struct ns_entry entry_of(const struct action *a)
{
    static const uint32_t ops[] = { [ACTION_LINK] = TRASH_OP_LINK,
                                    [ACTION_UNLINK] = TRASH_OP_UNLINK,
                                    [ACTION_MOVE] = TRASH_OP_MOVE,
                                    [ACTION_EXTRACT] = TRASH_OP_EXTRACT,
                                    [ACTION_REVERT] = TRASH_OP_REVERT };
    const struct trash_record *t = a->record;
    struct ns_entry e = { .kind = NS_E_TRASH, .ino = a->ino, .attr.mtime = a->mtime };

    if (a->kind == ACTION_MKDIR) {
        e.kind = NS_E_CREATE;
        e.set = NS_SET_GID;
        e.attr = (struct ns_attr){ .mode = t->mode, .uid = t->uid, .gid = t->gid };
        entry_name(&e, &a->to);
    } else if (a->kind <= ACTION_REVERT) {
        e.flags = a->is_final ? TRASH_OP_DISCARD : ops[a->kind];
        entry_name(&e, a->kind == ACTION_UNLINK || a->kind == ACTION_MOVE ? &a->from : &a->to);
        e.new_parent = a->to.dir;
        e.new_name = a->to.name;
        e.new_name_len = a->to.name_len;
    } else if (a->kind == ACTION_XATTR) {
        e.kind = (t->flags & TRASH_F_ABSENT) != 0 ? NS_E_REMOVEXATTR : NS_E_SETXATTR;
        entry_name(&e, &t->place);
        e.value = t->value;
        e.value_len = t->value_len;
    } else {
        e.kind = NS_E_SETATTR;
        e.set = a->kind == ACTION_ATTR ? a->set : NS_SET_MTIME;
        e.attr = (struct ns_attr){
            .mode = t->mode, .uid = t->uid, .gid = t->gid, .atime = t->atime, .mtime = a->mtime
        };
    }
    return e;
}

/* Refuse what would take away the work of a writer that has begun on this mount since the plan. */
static int check_writers(struct vsfs *fs, const struct action *a)
{
    struct inode *i;
    bool is_written = false;

    if (a->kind < ACTION_REVERT && a->kind != ACTION_UNLINK) {
        i = provisional_find(fs->provisional, a->to.dir, a->to.name, a->to.name_len);
        inode_put(fs->inodes, i);
        return i != NULL ? -EEXIST : 0;
    }
    if (a->kind != ACTION_UNLINK && a->kind != ACTION_REVERT)
        return 0;
    if (S_ISDIR(a->record->mode))
        return provisional_any(fs->provisional, a->ino) ? -ENOTEMPTY : 0;
    i = inode_find(fs->inodes, a->ino);
    is_written = i != NULL && (inode_state(i).writers > 0 || wfile_dirty(i));
    inode_put(fs->inodes, i);
    return is_written ? -ETXTBSY : 0;
}

/* ---- after an entry ---- */

static void name_changed(struct vsfs *fs, const struct trash_place *at, bool is_there)
{
    if (fs->guard != NULL) {
        cache_guard_note_name(fs->guard, at->dir, at->name, at->name_len);
        cache_guard_note_inode(fs->guard, at->dir);
    }
    notify_entry(fs->notify, at->dir, at->name, at->name_len);
    (void)notify_attr(fs->notify, at->dir);
    announce_name(fs->announce, at->dir, at->name, at->name_len, is_there);
}

static void inode_changed(struct vsfs *fs, const struct action *a, const struct ns_attr *attr)
{
    struct inode *i = inode_find(fs->inodes, attr->ino);
    const bool is_content = a->kind == ACTION_REVERT;
    struct content *old = NULL;

    if (fs->guard != NULL)
        cache_guard_note_inode(fs->guard, attr->ino);
    if (i != NULL && a->kind < ACTION_REVERT)
        inode_set_name(i, a->to.dir, a->to.name, a->to.name_len);
    if (i != NULL) {
        VS_LOCK_SCOPE(&i->lock);
        i->no_capability = i->no_xattrs = i->no_privs = false;
        if (is_content) {
            i->cached_version = 0;
            i->version = i->version > attr->version ? i->version : attr->version;
            old = vs_take(&i->content);
        }
    }
    content_put(old);
    inode_put(fs->inodes, i);
    (void)notify_attr(fs->notify, attr->ino);
    if (is_content) {
        content_replaced(fs->meta, attr->ino, attr->version);
        notify_pages(fs->notify, attr->ino);
        announce_inode(fs->announce, attr->ino, true);
    }
    if ((attr->flags & NS_F_MEDIA_DUE) != 0)
        media_worker_add(fs->media, attr->ino, attr->version, NULL, 0);
}

static void applied(struct vsfs *fs, const struct action *a, const struct ns_answer *answer)
{
    if (a->kind == ACTION_LINK)
        orphan_relinked(fs, a->ino);
    if (a->kind == ACTION_UNLINK) {
        (void)notify_attr(fs->notify, a->ino);
        orphan_lost_name(fs, &answer->replaced);
    } else {
        inode_changed(fs, a, &answer->attr);
    }
    if (a->kind == ACTION_UNLINK || a->kind == ACTION_MOVE)
        name_changed(fs, &a->from, false);
    if (a->kind != ACTION_UNLINK && a->kind < ACTION_REVERT)
        name_changed(fs, &a->to, true);
}

struct fence {
    struct vs_job job;
    struct waiter passed;
};

static void fence_passed(struct vs_job *job)
{
    waiter_wake(&vs_container_of(job, struct fence, job)->passed);
}

/* Wait until the kernel has received all invalidations, so that the caller sees the result. */
static void kernel_wait(struct vsfs *fs)
{
    struct fence f = { .job.fn = fence_passed, .passed = WAITER_INIT };

    if (fs->notify == NULL)
        return;
    notify_fence(fs->notify, &f.job);
    waiter_wait(&f.passed);
}

/* ---- batches ---- */

static void change_answered(struct meta_req *req)
{
    waiter_wake(&vs_container_of(req, struct change, req)->answered);
}

static void change_prepare(struct plan *p, struct change *c, struct action *a)
{
    *c = (struct change){ .action = a, .entry = entry_of(a), .answered = WAITER_INIT };
    a->status = check_writers(p->fs, a);
    if (a->status == 0 && (a->kind == ACTION_REVERT || a->kind == ACTION_EXTRACT))
        a->status = version_prepare(p, a, &c->entry);
    c->is_sent = a->status == 0;
    c->req = (struct meta_req){ .op = META_CHANGE, .entry = &c->entry, .done = change_answered };
}

static void batch_run(struct plan *p, struct change *batch, unsigned count)
{
    struct vsfs *fs = p->fs;

    for (struct change *c = batch; c < batch + count; c++) {
        if (!c->is_sent)
            continue;
        c->entry.now = vsfs_now(fs);
        c->view = dir_view_begin(fs->dirs, &c->entry, false);
        meta_submit(fs->meta, &c->req);
    }
    for (struct change *c = batch; c < batch + count; c++) {
        if (c->is_sent) {
            waiter_wait(&c->answered);
            c->action->status = c->req.answer.status = plan_check(p, c->req.status);
            dir_view_end(fs->dirs, c->view, &c->entry, &c->req.answer);
        }
        if (c->action->status == 0)
            applied(fs, c->action, &c->req.answer);
        if (c->action->status == -VS_EDOWN) /* The change feed brings it if it was made. */
            fs->lost_answer_until_ns = vs_now_ns(&vs_clock_system) + VSFS_LOST_ANSWER_NS;
        free((void *)c->entry.collected);
        free((void *)c->entry.content.released);
    }
    kernel_wait(fs);
}

/* Say whether another action may remove the cause of this failure. */
static bool may_succeed_later(const struct action *a)
{
    return a->kind < ACTION_REVERT && (a->status == -EEXIST || a->status == -ENOENT ||
                                       a->status == -ENOTEMPTY || a->status == -EINVAL);
}

/* Try the actions in `todo`, and leave those in it that may succeed later. Returns their number. */
static size_t pass_run(struct plan *p, struct change *batch, struct action **todo, size_t count)
{
    size_t left = 0;

    for (size_t first = 0; first < count && p->error == 0; first += BATCH_MAX) {
        unsigned size = count - first < BATCH_MAX ? (unsigned)(count - first) : BATCH_MAX;

        for (unsigned n = 0; n < size; n++)
            change_prepare(p, &batch[n], todo[first + n]);
        batch_run(p, batch, size);
        for (unsigned n = 0; n < size; n++)
            if (may_succeed_later(batch[n].action))
                todo[left++] = batch[n].action;
    }
    return left;
}

/* ---- cycles ---- */

/* Return the blocked move of the file that has the name which `a` wants, or NULL. */
static struct action *blocker_of(const struct action *a, struct action **todo, size_t count)
{
    for (size_t n = 0; n < count; n++) {
        struct action *b = todo[n];

        if (b->kind == ACTION_MOVE && b->from.dir == a->to.dir &&
            b->from.name_len == a->to.name_len &&
            memcmp(b->from.name, a->to.name, a->to.name_len) == 0)
            return b;
    }
    return NULL;
}

/* Break one cycle of moves by a temporary name. False: there is none. */
static bool cycle_break(struct plan *p, struct change *batch, struct action **todo, size_t count)
{
    for (size_t n = 0; n < count; n++) {
        struct action *a = todo[n], *next = a, park = *a;
        size_t steps = 0;
        char *name;

        if (a->kind != ACTION_MOVE || a->is_parked)
            continue;
        do
            next = blocker_of(next, todo, count);
        while (next != NULL && next != a && ++steps < count);
        name = next == a ? plan_alloc(p, PARKED_NAME_BYTES) : NULL;
        if (name == NULL)
            continue;
        park.to = a->from;
        park.to.name = name;
        park.to.name_len = (size_t)snprintf(name, PARKED_NAME_BYTES, "vstack-undo-%llu",
                                            (unsigned long long)a->ino);
        change_prepare(p, batch, &park);
        batch_run(p, batch, 1);
        a->is_parked = true;
        if (park.status == 0)
            a->from = park.to;
        return true;
    }
    return false;
}

/* ---- the plan ---- */

static unsigned phase_of(const struct action *a)
{
    return a->kind < ACTION_REVERT ? 0 : a->kind;
}

static int action_cmp(const void *a, const void *b)
{
    const struct action *x = a, *y = b;

    if (phase_of(x) != phase_of(y))
        return phase_of(x) < phase_of(y) ? -1 : 1;
    if (x->order != y->order)
        return x->order > y->order ? -1 : 1;
    return x->ino < y->ino ? -1 : x->ino > y->ino;
}

void plan_apply(struct plan *p)
{
    struct action **todo = (struct action **)plan_alloc(p, (p->action_count + 1) * sizeof(void *));
    struct change *batch = plan_alloc(p, BATCH_MAX * sizeof(*batch));

    if (p->action_count > 0)
        qsort(p->actions, p->action_count, sizeof(*p->actions), action_cmp);
    for (size_t next = 0; !p->q->is_dry_run && p->error == 0 && next < p->action_count;) {
        const unsigned phase = phase_of(&p->actions[next]);
        size_t count = 0, before;

        for (; next < p->action_count && phase_of(&p->actions[next]) == phase; next++)
            if (p->actions[next].status == ACTION_DUE)
                todo[count++] = &p->actions[next];
        do {
            before = count;
            count = pass_run(p, batch, todo, count);
        } while (count > 0 && p->error == 0 &&
                 (count < before || cycle_break(p, batch, todo, count)));
    }
}
