/* history: see the header. */
#include "fs/mount/write/history.h"
#include "fs/mount/read/content.h"
#include "fs/mount/trash/keeper/seal.h"
#include "meta/client/trash_read.h"

#define MINUTE_S     60
#define RUN_PAUSE_S  ((int64_t)TRASH_LOSS_SLOTS * TRASH_LOSS_SLOT_S) /* ends a run of appends */
#define CLOCK_SKEW_S 2                                               /* between mounts */
#define NO_SEAL_NS   1 /* in `seal_ns`, where 0 means unknown */

static int get_stored(const struct commit *c, struct ns_attr *ret)
{
    struct meta_req q = { .op = META_GETATTR, .ino = c->inode->ino };
    const int r = meta_call(c->fs->meta, &q);

    *ret = q.attr;
    return r == -ENOENT ? 0 : r; /* The entry gets the error. */
}

/* ---- seals ---- */

/* For a version that another write state has committed, only its times can tell. */
static bool may_precede_seal(const struct commit *c, const struct ns_entry *e,
                             const struct ns_attr *stored, const struct seal *seal)
{
    const struct ns_time sealed = { (int64_t)(seal->time_ns / VS_NS_PER_S) +
                                        (c->fs->shared ? CLOCK_SKEW_S : 0),
                                    (uint32_t)(seal->time_ns % VS_NS_PER_S) };

    if (e->keep_times && vsfs_now(c->fs).s - sealed.s < RUN_PAUSE_S) /* They are overwritten. */
        return true;
    return !ns_time_before(sealed, stored->mtime) || !ns_time_before(sealed, stored->ctime);
}

/* Only the journal knows whether an addition continues a run, which keeps no version. It always
 * keeps one for a writer that has missed a seal. */
static void demand_version(struct commit *c, struct ns_entry *e)
{
    e->flags &= ~(NS_SWAP_CONTINUES | TRASH_SEAL_TAG_MASK);
    e->flags |= trash_seal_tag(0);
    c->has_only_added = (e->flags & NS_SWAP_ADDS) != 0 && c->w->base->size > 0;
}

static int honor_seal(struct commit *c, struct ns_entry *e)
{
    const struct wfile *w = c->w;
    const bool may_keep_none = (e->flags & (NS_SWAP_CONTINUES | NS_SWAP_ADDS)) != 0;
    bool knows_last_seal, is_open;
    struct ns_attr stored;
    struct seal seal;
    int r = seal_read(c->fs, &seal);

    c->seal_ns = seal.time_ns != 0 ? seal.time_ns : NO_SEAL_NS;
    if (r < 0 || e->kind == NS_E_CREATE)
        return r;
    knows_last_seal = w->own_version == w->base->version && w->seal_ns != 0;
    if (content_has_head(w->base, &e->content)) { /* The trash ignores it, so the seal stays due. */
        c->seal_ns = knows_last_seal ? w->seal_ns : NO_SEAL_NS;
        return 0;
    }
    is_open = seal_is_open(c->fs, &seal);
    if (may_keep_none && c->fs->shared) /* This mount may freeze now, and miss the next seal. */
        e->flags |= trash_seal_tag(seal.time_ns);
    if (!may_keep_none || seal.time_ns == 0)
        return 0;
    if (knows_last_seal && w->seal_ns == seal.time_ns && !is_open)
        return 0;
    if (is_open || knows_last_seal) {
        demand_version(c, e);
        return 0;
    }
    r = get_stored(c, &stored);
    if (r == 0 && may_precede_seal(c, e, &stored, &seal))
        demand_version(c, e);
    return r;
}

/* ---- minutes ---- */

/* The time of a SWAP becomes the modification time, so it must stay. A change of nothing gives the
 * log a record of the file with the present time instead. */
static int log_present_time(struct commit *c)
{
    struct ns_entry e = { .kind = NS_E_SETATTR, .ino = c->inode->ino, .set = NS_SET_ATIME };
    int r = get_stored(c, &e.attr);

    if (r == 0 && e.attr.nlink > 0)
        r = vsfs_change(c->fs, &e, NULL);
    return r == -ENOENT || r == -ENOSPC ? 0 : r; /* The SWAP gets its own result. */
}

static int stay_out_of_past_minutes(struct commit *c, struct ns_entry *e)
{
    const int64_t now_s = vsfs_now(c->fs).s;
    const struct ns_time minute = { .s = now_s - now_s % MINUTE_S };
    struct trash_state trash;
    int r;

    if (e->now.s == 0 || !ns_time_before(e->now, minute)) /* 0: it gets the present time. */
        return 0;
    r = trash_state_read(c->fs->meta, &trash);
    if (r < 0 || trash.days == 0)
        return r;
    if (e->kind == NS_E_SWAP)
        return log_present_time(c);
    e->now = minute;
    return 0;
}

static int fit_history(struct commit *c, struct ns_entry *e)
{
    /* Most new files are closed now, and must not wait for another request. */
    const bool is_new_and_closed = e->kind == NS_E_CREATE && c->content.flushed;
    const int r = stay_out_of_past_minutes(c, e);

    return r < 0 || is_new_and_closed ? r : honor_seal(c, e);
}

int commit_send_in_history(struct commit *c, struct ns_entry *e)
{
    struct seal_commit in_flight;
    int r;

    seal_commit_begin(&in_flight);
    r = fit_history(c, e);
    c->entry_sent = r == 0;
    if (r == 0)
        r = vsfs_change(c->fs, e, &c->answer);
    seal_commit_end(&in_flight);
    return r;
}
