/* mass_watch: see the header. */
#include "fs/mount/trash/keeper/mass_watch.h"
#include "common/base/log.h"
#include "meta/client/trash_read.h"
#include "meta/client/tree_walk.h"
#include "meta/model/trash_op.h"
#include "meta/retention/mass.h"
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* The records of one top folder, or of the library. */
struct part {
    struct vsfs *fs;
    const _Atomic bool *is_stopping;
    const struct trash_record *v;
    size_t count;
    int64_t now_s;
    struct retention_stock stock;
    struct retention_tally remaining;
    bool has_unheld;
};

/* 0: the file was in the root. */
static size_t top_bytes(const struct trash_record *t)
{
    const char *slash = memchr(t->place.path, '/', t->place.path_len);

    return slash != NULL ? (size_t)(slash - t->place.path) : 0;
}

static int compare_tops(const void *a, const void *b)
{
    const struct trash_record *x = a, *y = b;

    if (top_bytes(x) != top_bytes(y))
        return top_bytes(x) < top_bytes(y) ? -1 : 1;
    return memcmp(x->place.path, y->place.path, top_bytes(x));
}

/* False: nothing would be held, whatever remains. */
static bool count_stock(struct part *p)
{
    for (const struct trash_record *t = p->v; t < p->v + p->count; t++) {
        const struct retention_item item = trash_retention_item(t);

        retention_stock_add(&p->stock, &item);
        p->has_unheld = p->has_unheld || (t->flags & TRASH_F_MASS) == 0;
    }
    return p->has_unheld && retention_stock_is_mass(&p->stock, p->remaining, p->now_s);
}

/* The walk ends as soon as enough remains. */
static int count_remaining(void *arg, struct tree_walk_entry *e)
{
    struct part *p = arg;

    if (*p->is_stopping)
        return -ECANCELED;
    if (S_ISREG(e->dirent->attr.mode))
        retention_tally_add(&p->remaining, e->dirent->attr.data_bytes);
    return !retention_stock_is_mass(&p->stock, p->remaining, p->now_s);
}

static int hold_if_mass(const struct part *p)
{
    struct trash_marks marks = { .count = 0 };
    int r = 0;

    if (!retention_stock_is_mass(&p->stock, p->remaining, p->now_s))
        return 0;
    for (size_t n = 0; r == 0 && n < p->count; n++) {
        if ((p->v[n].flags & TRASH_F_MASS) == 0)
            trash_marks_add(&marks, (struct trash_mark){ .seq = p->v[n].seq });
        if (marks.count == TRASH_MARKS_MAX || (marks.count > 0 && n + 1 == p->count)) {
            struct ns_entry e = trash_op_mark(TRASH_OP_HOLD_MASS, &marks);

            r = meta_change(p->fs->meta, p->fs->clock, &e, NULL);
            marks.count = 0;
        }
    }
    if (r == 0)
        vs_info("trash: %zu last copies of 30 days are a mass change -> held", p->count);
    return r < 0 ? r : 1;
}

/* Returns 1 if it is a mass change, also one that is held already. */
static int check_top(struct part *p)
{
    const struct tree_walk walk = {
        .meta = p->fs->meta, .with_attr = true, .visit = count_remaining, .arg = p
    };
    struct meta_req top = {
        .op = META_LOOKUP, .ino = NS_INO_ROOT, .name = p->v->place.path, .name_len = top_bytes(p->v)
    };
    int r;

    if (!count_stock(p))
        return !p->has_unheld;
    if (top.name_len == 0)
        return 0;
    r = meta_call(p->fs->meta, &top);
    if (r == 0 && S_ISDIR(top.attr.mode))
        r = tree_walk_run(&walk, top.attr.ino);
    return r < 0 && r != -ENOENT ? r : hold_if_mass(p);
}

static int check_library(struct part *p)
{
    struct meta_req req = { .op = META_STATS };
    int r;

    if (!count_stock(p))
        return 0;
    r = meta_call(p->fs->meta, &req);
    p->remaining = (struct retention_tally){ req.stats.files, req.stats.logical_bytes };
    return r < 0 ? r : hold_if_mass(p);
}

/* A folder with a mass change of its own does not count for the library, or its alarm would take in
 * the ordinary deletions of all others. */
int mass_watch_run(struct vsfs *fs, const _Atomic bool *is_stopping)
{
    const struct part blank = { .fs = fs, .is_stopping = is_stopping, .now_s = vsfs_now(fs).s };
    struct trash_queued stock = { .next_s = retention_stock_begin(blank.now_s) };
    struct part p;
    size_t others = 0;
    int r;

    if (stock.next_s < 0)
        stock.next_s = 0;
    r = trash_queue_read(fs->meta, TRASH_QUEUE_STOCK, SIZE_MAX, &stock);
    if (r == 0 && stock.count > 0)
        qsort(stock.v, stock.count, sizeof(*stock.v), compare_tops);
    for (size_t first = 0; r >= 0 && first < stock.count; first += p.count) {
        p = blank;
        p.v = stock.v + first;
        while (first + p.count < stock.count && compare_tops(p.v, p.v + p.count) == 0)
            p.count++;
        r = check_top(&p);
        if (r == 0) {
            memmove(stock.v + others, p.v, p.count * sizeof(*p.v));
            others += p.count;
        }
    }
    p = blank;
    p.v = stock.v;
    p.count = others;
    if (r >= 0 && others > 0)
        r = check_library(&p);
    trash_queued_close(&stock);
    return r < 0 ? r : 0;
}
