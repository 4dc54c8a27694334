/* trash_yield: sends the entries, and logs their effect. */
#include "fs/mount/trash/keeper/trash_yield.h"
#include "common/base/cleanup.h"
#include "common/base/log.h"
#include "meta/client/trash_read.h"
#include "meta/model/trash_op.h"
#include "meta/retention/purge.h"
#include <errno.h>
#include <stdlib.h>
#include <sys/statvfs.h>

#define LOGGED_MAX              16 /* paths that one round logs, besides those of last copies */
/* Small files may take a quarter of what is free on the disk of embedded metadata. */
#define SMALL_SHARE             4
#define SMALL_BYTES_MIN         (UINT64_C(8) << 20) /* deleting less would not help a full disk */
#define SMALL_CLUSTER_BYTES_MAX (UINT64_C(1) << 30) /* the free space of replicas is not known */
#define SMALL_VERSIONS          16 /* a file with more versions gives them up first */

/* ---- files in chunks ---- */

struct heads {
    struct trash_queued queues[RETENTION_CLASSES];
    struct retention_item items[RETENTION_CLASSES][RETENTION_PURGE_MAX];
    struct retention_page pages[RETENTION_CLASSES];
};

static int read_heads(struct vsfs *fs, size_t count, struct heads *h)
{
    int r = 0;

    for (unsigned c = RETENTION_ROUTINE; r == 0 && c < RETENTION_CLASSES; c++) {
        struct trash_queued *q = &h->queues[c];

        trash_queued_close(q);
        r = trash_queue_read(fs->meta, c, count, q);
        for (size_t n = 0; n < q->count; n++)
            h->items[c][n] = trash_retention_item(&q->v[n]);
        h->pages[c] = (struct retention_page){ h->items[c], q->count, q->has_more };
    }
    return r;
}

static void log_yielded(const struct heads *h, const struct retention_plan *plan, size_t count,
                        unsigned *logged)
{
    for (const struct retention_purge *p = plan->purges; p < plan->purges + count; p++) {
        const enum retention_class c = p->item->class;
        const struct trash_record *t = &h->queues[c].v[p->item - h->items[c]];

        if (p->cause != RETENTION_CAUSE_SPACE ||
            (c != RETENTION_LAST_COPY && ++*logged > LOGGED_MAX))
            continue;
        vs_info("trash: /%.*s, %s at @%lld, has yielded to new data", (int)t->place.path_len,
                t->place.path, t->kind == TRASH_REMOVED ? "deleted" : "overwritten",
                (long long)t->time.s);
    }
}

/* The plan uses the time that its entry will prove. Only the sweep expires anything but routine
 * content, because that needs the longer proof. */
static int make_plan(struct trash_yield *y, const struct retention_space *space, size_t count,
                     struct heads *h, struct retention_plan *ret)
{
    const struct retention_settings settings = { .days = TRASH_DAYS_MAX };
    const struct clock_reading now = { .wall_s = vsfs_now(y->fs).s,
                                       .running_s = trash_expiry_running_s(y->expiry) };
    struct trash_state s;
    int r = trash_state_read(y->fs->meta, &s);

    if (r == 0)
        r = read_heads(y->fs, count, h);
    if (r < 0 || now.running_s < 0 || now.wall_s < 0 || now.wall_s > CLOCK_WITNESS_S_MAX)
        return r < 0 ? r : -ERANGE;
    trash_observe_time(&s.classes, 0, now);
    retention_plan_purge(&s.classes.ledger, space, &settings, h->pages,
                         s.classes.witness.trusted.wall_s, ret);
    return 0;
}

static int send_purge(struct trash_yield *y, const struct retention_plan *plan,
                      struct ns_answer *ret)
{
    struct trash_marks marks = { .count = 0 };
    struct ns_entry e;

    for (size_t n = 0; n < plan->count; n++)
        trash_marks_add(&marks, (struct trash_mark){ .seq = plan->purges[n].item->seq });
    e = trash_op_purge(&marks, trash_expiry_running_s(y->expiry));
    return meta_change(y->fs->meta, y->fs->clock, &e, ret);
}

/* Usually there is nothing to do, and the first item of each queue shows that. */
uint64_t trash_yield(struct trash_yield *y, struct retention_space space)
{
    VS_AUTO_FREE struct heads *h = calloc(1, sizeof(*h));
    struct retention_plan plan;
    struct ns_answer answer;
    uint64_t freed = 0, last_first = 0;
    unsigned logged = 0;
    bool has_work = h != NULL && make_plan(y, &space, 1, h, &plan) == 0 && plan.count > 0;

    while (has_work && !*y->is_stopping &&
           make_plan(y, &space, RETENTION_PURGE_MAX, h, &plan) == 0) {
        const bool was_refused = plan.count > 0 && plan.purges[0].item->seq == last_first;

        if (plan.count == 0 || was_refused || send_purge(y, &plan, &answer) < 0)
            break;
        last_first = plan.purges[0].item->seq;
        log_yielded(h, &plan, trash_marks_done(&answer), &logged);
        freed += trash_freed_bytes(&answer);
        space.free_bytes += trash_freed_bytes(&answer);
        collect_wake(y->fs->collect);
    }
    for (unsigned c = 0; h != NULL && c < RETENTION_CLASSES; c++)
        trash_queued_close(&h->queues[c]);
    return freed;
}

void trash_yield_prove_time(struct trash_yield *y)
{
    struct ns_answer answer;

    if (trash_expiry_running_s(y->expiry) > 0)
        (void)send_purge(y, &(struct retention_plan){ .count = 0 }, &answer);
}

/* ---- small files, which are in the metadata ---- */

/* Returns the bytes that were freed. */
static uint64_t yield_run(struct trash_yield *y, uint64_t versions, uint64_t wanted)
{
    struct ns_answer answer = { .status = 0 };
    uint64_t freed = 0;
    bool has_more = true;

    while (!*y->is_stopping && freed < wanted && has_more) {
        struct ns_entry e = trash_op_yield_small(wanted - freed, versions, &answer);

        if (meta_change(y->fs->meta, y->fs->clock, &e, &answer) < 0)
            break;
        freed += trash_freed_bytes(&answer);
        has_more = trash_has_more(&answer);
    }
    return freed;
}

static uint64_t small_bytes_max(struct vsfs *fs)
{
    struct statvfs st;
    uint64_t share;

    if (fs->metas != NULL || fs->data_pinned == NULL || statvfs(fs->data_pinned, &st) < 0)
        return SMALL_CLUSTER_BYTES_MAX;
    share = (uint64_t)st.f_bavail * st.f_frsize / SMALL_SHARE;
    return share > SMALL_BYTES_MIN ? share : SMALL_BYTES_MIN;
}

void trash_yield_small(struct trash_yield *y, const struct trash_state *s)
{
    const uint64_t max = small_bytes_max(y->fs);
    struct trash_library library;
    uint64_t freed;

    if (s->files == s->held_files || trash_library_read(y->fs->meta, &library) < 0 ||
        library.small_bytes <= max || library.small_bytes == y->small_bytes_left)
        return;
    freed = yield_run(y, SMALL_VERSIONS, library.small_bytes - max / 4 * 3);
    if (freed < library.small_bytes - max)
        freed += yield_run(y, 0, library.small_bytes - max / 4 * 3 - freed);
    y->small_bytes_left = library.small_bytes - freed;
    if (freed > 0)
        vs_info("trash: small files may take %llu bytes of the metadata -> %llu bytes of them were "
                "deleted, first old versions of often rewritten files",
                (unsigned long long)max, (unsigned long long)freed);
}
