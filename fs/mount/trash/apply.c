/* apply: makes the changes of a plan, and invalidates what the kernel and this mount have cached.
 *
 * Happy path: the entries of one level (fs/mount/trash/past/action.h) are sent in batches, which
 * the journal syncs together. Failure: the rules refuse an entry whose file has changed, and so
 * those that depend on it. If content has left the trash since the plan, nothing more is removed.
 */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/waiter.h"
#include "fs/mount/folders/granted.h"
#include "fs/mount/inode/announce.h"
#include "fs/mount/inode/cache_guard.h"
#include "fs/mount/inode/dir_view.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/inode/listing_cache.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/inode/provisional.h"
#include "fs/mount/jobs/media_worker.h"
#include "fs/mount/read/held.h"
#include "fs/mount/trash/plan.h"
#include "fs/mount/write/orphan.h"
#include "fs/mount/write/wfile.h"
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define BATCH_MAX 32

struct change {
    struct action *action;
    struct trash_version version;
    struct ns_entry entry;
    struct meta_req req;
    struct waiter answered;
    enum dir_view_change view;
    bool is_sent;
};

/* ---- before an entry ---- */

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
    *c = (struct change){ .action = a, .answered = WAITER_INIT };
    a->status = check_writers(p->fs, a);
    if (a->status == 0 && (a->kind == ACTION_REVERT || a->kind == ACTION_EXTRACT))
        a->status = version_prepare(p, a, &c->version);
    if (a->status == 0 && a->kind == ACTION_EXTRACT)
        a->status = version_restrict(p, a->record);
    /* Nobody could revoke them while it was deleted, and their people may be others by now. */
    if (a->status == 0 && a->kind == ACTION_LINK && S_ISDIR(a->record->mode))
        a->status = plan_check(p, granted_revoke_all(p->fs, a->ino));
    c->entry = action_entry(a, &c->version);
    /* The rules refuse these two operations unless the trash keeps what they take away. */
    if (a->kind == ACTION_REVERT || (a->kind == ACTION_UNLINK && p->q->verb != TRASH_DISCARD))
        VS_ASSERT(c->entry.flags == TRASH_OP_REVERT || c->entry.flags == TRASH_OP_UNLINK);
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
            listing_cache_note_change(fs->listings);
        }
        if (c->action->status == 0)
            applied(fs, c->action, &c->req.answer);
        if (c->action->status == -VS_EDOWN) /* The change feed brings it if it was made. */
            fs->lost_answer_until_ns = vs_now_ns(&vs_clock_system) + VSFS_LOST_ANSWER_NS;
        free(c->version.ids);
        free(c->version.current_ids);
    }
    kernel_wait(fs);
}

/* ---- the plan ---- */

/* Prepare the next actions of one level, from *next on. Returns their number. */
static unsigned batch_fill(struct plan *p, struct change *batch, size_t *next)
{
    const size_t level = p->list.v[*next].level;
    unsigned count = 0;

    for (; *next < p->list.count && p->list.v[*next].level == level && count < BATCH_MAX; ++*next)
        if (p->list.v[*next].status == ACTION_DUE)
            change_prepare(p, &batch[count++], &p->list.v[*next]);
    return count;
}

void plan_apply(struct plan *p)
{
    struct change *batch = plan_alloc(p, BATCH_MAX * sizeof(*batch));
    bool may_remove = true;

    action_list_order(&p->list, &p->live);
    for (size_t next = 0; !p->q->is_dry_run && p->list.error == 0 && next < p->list.count;) {
        const unsigned count = batch_fill(p, batch, &next);

        if (count > 0)
            batch_run(p, batch, count);
        for (unsigned n = 0; n < count && may_remove && !p->q->is_forced; n++)
            if (action_has_lost_content(batch[n].action)) {
                action_list_cancel_removals(&p->list);
                may_remove = false;
            }
    }
}
