/* unkept: reports the files that an undo cannot return to their earlier content, because they have
 * changed without a version (fs/mount/trash/snapshot/unkept.h).
 *
 * The log need not have any record of such a file since TIME, so this walks PATH. It does so after
 * the undo, when the files are back in their places. */
#include "fs/mount/trash/snapshot/unkept.h"
#include "fs/mount/trash/plan.h"
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define TRIES_MAX 8 /* to read a file between two of its changes */

struct walk {
    struct plan *p;
    struct ns_time since;
    struct trash_events events;
    char path[TRASH_PATH_BYTES_MAX];
    size_t len; /* of the path, or of its part that fits */
};

/* Read the file and all its events, none of which is newer than `ret` unless the file is busy. */
static int read_history(struct walk *w, uint64_t ino, struct ns_attr *ret)
{
    struct trash_window window;
    int r = 0;

    for (unsigned tries = 0; r == 0 && tries < TRIES_MAX; tries++) {
        const uint64_t known = trash_index_end(w->p->index);

        r = plan_getattr(w->p, ino, ret);
        if (r == 0)
            r = trash_index_update(w->p->index, &window);
        if (r == 0)
            r = trash_index_find(w->p->index, TRASH_BY_INODE, ino, NULL, 0, &w->events);
        if (w->events.count == 0 || w->events.v[w->events.count - 1].seq < known)
            break;
    }
    return r;
}

static bool is_unkept(struct walk *w, uint64_t ino)
{
    struct plan *p = w->p;
    const struct snapshot_env env = { .fs = p->fs, .index = p->index };
    struct ns_attr live;
    struct unkept_query q = { .ino = ino, .cut = p->cut, .time = w->since, .live = &live };
    size_t first = 0;
    int64_t links;

    if (plan_check(p, read_history(w, ino, &live)) < 0)
        return false;
    while (first < w->events.count && w->events.v[first].seq < p->cut)
        first++;
    q.event_count = w->events.count - first;
    q.events = q.event_count > 0 ? w->events.v + first : NULL;
    links = live.nlink;
    for (size_t n = 0; n < q.event_count; n++)
        links -= q.events[n].links;
    /* Without a name at that time it is a newer file, which the plan has dealt with. */
    return links > 0 && plan_check(p, unkept_find(&env, &q)) == 1;
}

static void report(struct plan *p, uint64_t ino, const char *path, size_t len)
{
    char *copy = plan_alloc(p, len + 1);

    if (copy == NULL)
        return;
    memcpy(copy, path, len);
    plan_add(p, (struct action){ .kind = ACTION_REVERT,
                                 .status = -ERANGE,
                                 .ino = ino,
                                 .to = { .path = copy, .path_len = len } });
}

static vsfs_name_fn visit_name;

/* `w->path` is the path of the inode. */
/* NOLINTNEXTLINE(misc-no-recursion): bounded by the length of the path */
static void visit(struct walk *w, const struct ns_attr *attr)
{
    struct plan *p = w->p;

    if (S_ISDIR(attr->mode) && attr->ino != NS_INO_INBOX && plan_may_list(p, attr->ino))
        (void)plan_check(p, vsfs_each_name(p->fs, attr->ino, true, visit_name, w));
    if (S_ISREG(attr->mode) && !ns_time_before(attr->ctime, w->since) && is_unkept(w, attr->ino))
        report(p, attr->ino, w->path, w->len);
}

/* NOLINTNEXTLINE(misc-no-recursion) */
static int visit_name(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    struct walk *w = arg;
    const size_t before = w->len;
    const bool is_temporary = !S_ISDIR(e->attr.mode) && trash_is_temporary(e->name, e->name_len);

    (void)fs;
    (void)dir;
    if (is_temporary || before + 1 + e->name_len > sizeof(w->path))
        return 0;
    if (before > 0)
        w->path[w->len++] = '/';
    memcpy(w->path + w->len, e->name, e->name_len);
    w->len += e->name_len;
    visit(w, &e->attr);
    w->len = before;
    return w->p->list.error;
}

/* The walk does not find the files that a dry run has only planned to bring back. */
static void visit_planned(struct walk *w)
{
    struct plan *p = w->p;

    for (size_t n = 0, count = p->list.count; n < count; n++) {
        const struct action a = p->list.v[n];
        const bool comes_from_outside =
            a.kind == ACTION_LINK || (a.kind == ACTION_MOVE && !plan_covers(p, &a.from));

        if (comes_from_outside && a.status == ACTION_DUE && S_ISREG(a.record->mode) &&
            is_unkept(w, a.ino))
            report(p, a.ino, a.to.path, a.to.path_len);
    }
}

void plan_report_unkept(struct plan *p)
{
    struct walk w = { .p = p, .since = { p->q->since_s, p->q->since_ns }, .len = p->path_len };
    struct trash_place at;
    struct ns_attr root;

    /* Without the records from TIME on, the undo has failed anyway, and every file looks so. */
    if (p->list.error < 0 || plan_lacks_history(p))
        return;
    memcpy(w.path, p->q->path, p->path_len);
    if (plan_resolve(p, p->q->path, p->path_len, &at, &root) == 0 &&
        (S_ISDIR(root.mode) || plan_may_list(p, at.dir)))
        visit(&w, &root);
    visit_planned(&w);
    free(w.events.v);
}
