/* busy: takes the files that are open for writing, on any mount, out of a plan.
 *
 * Happy path: no action concerns such a file. Otherwise the question is repeated for a moment,
 * because the kernel reports the last close of a file after close(2) has returned. Failure: if a
 * mount does not respond, files whose last commit was not made by a close count as open. */
#include "fs/mount/trash/keeper/open_writers.h"
#include "fs/mount/trash/plan.h"
#include "fs/mount/tree/files.h"
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#define POLL_US 200000
#define IDLE_S  3600 /* without a response, a file that is unchanged for longer is closed */

/* Restoring a name takes nothing away from a writer. */
static bool disturbs_writer(const struct action *a)
{
    return a->status == ACTION_DUE && a->kind != ACTION_LINK &&
           (!S_ISDIR(a->record->mode) || a->kind == ACTION_UNLINK);
}

static bool is_open(const struct open_writers *w, const struct action *a)
{
    return disturbs_writer(a) && open_writers_has(w, a->ino);
}

static bool any_is_open(const struct plan *p, const struct open_writers *w)
{
    for (size_t n = 0; n < p->list.count; n++)
        if (is_open(w, &p->list.v[n]))
            return true;
    return false;
}

static bool may_be_open(struct plan *p, const struct action *a)
{
    struct ns_attr attr;

    return disturbs_writer(a) && S_ISREG(a->record->mode) && plan_getattr(p, a->ino, &attr) == 0 &&
           (attr.flags & NS_F_FLUSHED) == 0 && attr.ctime.s > vsfs_now(p->fs).s - IDLE_S;
}

/* A version that was restored as a file is to take the name of its original. If it is being
 * written, it has no action that is due, and the original must keep that name. */
static void spare_originals(struct plan *p)
{
    for (const struct action *busy = p->list.v; busy < p->list.v + p->list.count; busy++) {
        const bool replaces_original =
            busy->kind == ACTION_MOVE && busy->status < 0 && busy->record->ino != busy->ino;

        for (struct action *a = p->list.v; replaces_original && a < p->list.v + p->list.count; a++)
            if (a->kind == ACTION_UNLINK && a->ino == busy->record->ino && a->status == ACTION_DUE)
                a->status = busy->status;
    }
}

void plan_skip_busy(struct plan *p)
{
    const int64_t until_ns = vs_now_ns(&vs_clock_system) + FILES_RELEASE_WAIT_NS;
    struct open_writers w;
    int r;

    if (p->list.error < 0 || p->list.count == 0)
        return;
    while ((r = open_writers_find(p->fs, &w)) == 0 && any_is_open(p, &w) &&
           vs_now_ns(&vs_clock_system) < until_ns) {
        open_writers_close(&w);
        usleep(POLL_US);
    }
    p->list.error = r;
    for (struct action *a = p->list.v; p->list.error == 0 && a < p->list.v + p->list.count; a++)
        if (is_open(&w, a))
            a->status = S_ISDIR(a->record->mode) ? -ENOTEMPTY : -ETXTBSY;
        else if (w.is_incomplete && may_be_open(p, a))
            a->status = -EHOSTUNREACH;
    open_writers_close(&w);
    spare_originals(p);
}
