/* reclaimer: the passes over the queue, and the two ways to fill it.
 *
 * Safety rests on one order: the horizon is read first, then the registers are listed, then they
 * are read. The queue and the sweep only say where to look. */
#include "meta/replica/reclaimer.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/waiter.h"
#include "meta/acceptor/reclaimed.h"
#include "meta/model/entry.h"
#include "meta/model/place_value.h"
#include "meta/model/tail_record.h"
#include "meta/names/horizon.h"
#include "meta/names/read.h"
#include "meta/replica/replica_impl.h"
#include <stdlib.h>

#define PAGE_MIN         16 /* the first page is small, because most end at a live register */
#define PAGE_MAX         256
#define SWEEP_SHARE      4   /* the sweep works for this fraction of each pause */
#define SWEEP_SAVE_PAGES 256 /* pages without a find after which the position is stored */

struct reclaimer {
    struct meta_replica *m;
    struct vs_worker turn;
    int64_t pause_ns;
    _Atomic bool is_stopping;

    /* Only the thread uses the fields from here on. */
    bool has_sweep; /* whether `sweep` was loaded */
    struct acceptor_sweep sweep;
    unsigned unsaved_pages;
    uint64_t slot;     /* COLLECTED entries up to this slot were handled */
    bool has_work;     /* whether the queue may have ids */
    struct vs_id from; /* no queued id is lower */
    int logged_err;
    struct reclaim_horizon horizon;
    struct vs_id ids[PAGE_MAX];
    struct meta_reg regs[PAGE_MAX];
};

/* ---- writing to the acceptor ---- */

/* The fields that are set say what is written. */
struct change {
    const struct reclaim_range *range;
    const struct vs_id *queue;
    size_t queue_count;
    const struct vs_id *dequeue;
    const struct acceptor_sweep *sweep;
    struct acceptor_job job;
    struct waiter over;
    int result;
};

static int change_fill(struct acceptor_job *job, struct acceptor_store *store)
{
    struct change *w = vs_container_of(job, struct change, job);

    if (w->range != NULL)
        w->result = acceptor_reclaim(store, w->range);
    for (size_t i = 0; i < w->queue_count && w->result == 0; i++)
        w->result = acceptor_queue_add(store, &w->queue[i]);
    if (w->dequeue != NULL)
        acceptor_queue_remove(store, w->dequeue);
    if (w->sweep != NULL && w->result == 0)
        w->result = acceptor_sweep_put(store, w->sweep);
    return 0; /* The ids that were queued before an error do no harm. */
}

static void change_done(struct acceptor_job *job, int err)
{
    (void)err;
    waiter_wake(&vs_container_of(job, struct change, job)->over);
}

static int write_change(struct reclaimer *c, struct change *w)
{
    w->job = (struct acceptor_job){ .fill = change_fill, .done = change_done };
    w->over = (struct waiter)WAITER_INIT;
    acceptor_writer_submit(c->m->writer, &w->job);
    waiter_wait(&w->over);
    return w->result;
}

static int write_range(struct reclaimer *c, const struct reclaim_range *range)
{
    int r = 1;

    while (r > 0)
        r = c->is_stopping ? -ECANCELED : write_change(c, &(struct change){ .range = range });
    return r;
}

/* ---- finding ranges ---- */

static bool is_dead(const struct meta_reg *reg)
{
    return reg->status == -ENOENT ||
           (reg->status == 0 && reg->current.len > 0 && reg->current.data[0] == PLACE_TOMB);
}

/* List registers from `from` on into c->ids, from a majority that votes in one epoch. */
static int list_registers(struct reclaimer *c, const struct vs_id *from, uint32_t max)
{
    struct meta_req r = { .op = META_SCAN,
                          .scan = META_SCAN_REGISTERS,
                          .scan_after_id = reclaim_id_prev(from),
                          .scan_ids = c->ids,
                          .scan_max = max };
    struct member_set set;
    int err;

    if (c->is_stopping)
        return -ECANCELED;
    (void)meta_replica_members(c->m, &set);
    r.scan_after = set.epoch;
    err = meta_call(&c->m->client, &r);
    return err < 0 ? err : (int)r.scan_count;
}

/* Find the range from `from` on that one page of registers proves reclaimable, at most up to
 * `until`. 1: *ret is that range; 0: there is none. *ret_more: the next page may extend it. */
static int find_range(struct reclaimer *c, const struct vs_id *from, const struct vs_id *until,
                      uint32_t max, struct reclaim_range *ret, bool *ret_more)
{
    struct reclaim_page page = { .from = *from, .ids = c->ids };
    uint32_t wanted = 0;
    int r = vs_id_is_zero(from) ? -EINVAL : list_registers(c, from, max);

    if (r < 0)
        return r;
    page.count = (size_t)r;
    while (wanted < page.count && vs_id_cmp(&c->ids[wanted], until) <= 0)
        wanted++;
    r = meta_regs_read(&c->m->client, c->ids, wanted, c->regs);
    while (r == 0 && page.dead < wanted && is_dead(&c->regs[page.dead]))
        page.dead++;
    meta_regs_close(c->regs, wanted);
    if (r < 0 || !reclaim_extent(&c->horizon, &page, ret))
        return r;
    if (vs_id_cmp(&ret->last, until) > 0)
        ret->last = *until;
    *ret_more = page.dead > 0 && page.dead == page.count && vs_id_cmp(&ret->last, until) < 0 &&
                vs_id_cmp(&ret->last, &c->ids[page.count - 1]) == 0;
    return 1;
}

/* Move *first to the beginning of the range below it, if nothing live lies between. 1: it moved. */
static int join_below(struct reclaimer *c, const struct vs_id *owner_first, struct vs_id *first)
{
    struct vs_id until = reclaim_id_prev(first), from;
    struct reclaim_range below, found;
    bool more;
    int r = acceptor_ranges_below(c->m->dir.store, &until, &below, 1);

    if (r <= 0)
        return r;
    if (vs_id_cmp(first, owner_first) == 0 && vs_id_cmp(&below.last, &until) == 0)
        return 0; /* reclaim_around() has made this cut. */
    from = reclaim_covered_until(&below);
    if (vs_id_cmp(&from, &until) > 0)
        from = until;
    r = find_range(c, &from, &until, PAGE_MIN, &found, &more);
    if (r <= 0 || vs_id_cmp(&found.last, &until) < 0)
        return r < 0 ? r : 0;
    *first = below.first;
    return 1;
}

/* Extend the range page by page. The search stays one page ahead of the writes, so that a queued id
 * is left if it is interrupted. */
static int extend_and_write(struct reclaimer *c, struct reclaim_range *range, bool more,
                            const struct vs_id *until)
{
    while (more) {
        struct vs_id next = reclaim_id_next(&range->last);
        struct reclaim_range ahead;
        int r = find_range(c, &next, until, PAGE_MAX, &ahead, &more);

        if (r == 0)
            break;
        if (r > 0 && more)
            r = write_range(c, range);
        if (r < 0)
            return r;
        range->last = ahead.last;
    }
    return write_range(c, range);
}

/* Reclaim as much as possible around `id`. 1: done; 0: the register is live.
 * The range is cut where the ids of its owner begin and end: extending a range of one owner
 * needs no second look at its inside, where a scan would have to pass every deleted key. */
static int reclaim_around(struct reclaimer *c, const struct vs_id *id)
{
    const struct reclaim_range owner =
        reclaim_range_of(vs_id_pid(id), vs_id_inc(id), 0, UINT64_MAX);
    struct vs_id first = *id;
    struct reclaim_range range;
    bool more = false;
    int r = find_range(c, id, &owner.last, PAGE_MIN, &range, &more);

    if (r <= 0)
        return r;
    while (r > 0)
        r = join_below(c, &owner.first, &first);
    if (r == 0 && vs_id_cmp(&first, &owner.first) < 0) {
        r = write_range(
            c, &(struct reclaim_range){ first, reclaim_id_prev(&owner.first), range.seq_limit });
        first = owner.first;
    }
    range.first = first;
    if (r == 0)
        r = extend_and_write(c, &range, more, &owner.last);
    return r < 0 ? r : 1;
}

/* ---- a pass over the queue ---- */

/* Handle the queued ids from c->from on. Those of open sessions stay for a later pass. */
static int walk_queue(struct reclaimer *c)
{
    const struct vs_id max = reclaim_id_max();
    struct vs_id at = c->from, id;
    bool is_waiting = false;
    int r;

    while ((r = acceptor_queue_next(c->m->dir.store, &at, &id)) > 0) {
        if (!is_waiting)
            c->from = id;
        if (vs_id_is_zero(&id) || !reclaim_is_closed(&c->horizon, &id))
            is_waiting = true;
        else if ((r = reclaim_around(c, &id)) == 0)
            r = write_change(c, &(struct change){ .dequeue = &id });
        if (r < 0 || vs_id_cmp(&id, &max) == 0)
            break;
        at = reclaim_id_next(&id); /* The range may contain newer ids, which it does not cover. */
    }
    c->has_work = r < 0 || is_waiting;
    return r < 0 ? r : 0;
}

/* Say whether to wait: during a deletion hold, and while a new member copies the ranges, because it
 * would have to copy them again while writes pause. */
static bool must_wait(struct meta_replica *m)
{
    struct meta_req stats = { .op = META_STATS };
    struct ns_members members;

    return disk_space_is_full(m->space) || ns_read(m->ns, &stats) < 0 ||
           stats.stats.brake[0] != '\0' ||
           (!m->is_alone && ns_read_members(m->ns, &members) == 0 && !members.is_open);
}

static int reclaim_queued(struct reclaimer *c)
{
    struct vs_id lowest;
    int r;

    if (acceptor_queue_take(c->m->dir.store, &lowest)) {
        if (!c->has_work || vs_id_cmp(&lowest, &c->from) < 0)
            c->from = lowest;
        c->has_work = true;
    }
    if (!c->has_work || must_wait(c->m))
        return 0;
    r = ns_horizon_load(c->m->ns, &c->horizon);
    if (r == 0)
        r = walk_queue(c);
    ns_horizon_close(&c->horizon);
    return r;
}

/* ---- filling the queue ---- */

static int sweep_begin(struct reclaimer *c)
{
    struct acceptor_sweep sweep = { .is_running = true };
    int r = ns_store_base(c->m->ns, &sweep.base);

    if (r == 0)
        r = write_change(c, &(struct change){ .sweep = &sweep });
    if (r == 0)
        c->sweep = sweep;
    return r;
}

/* Continue the stored sweep, unless a snapshot has replaced the namespace since it began. */
static int sweep_load(struct reclaimer *c)
{
    uint64_t base;
    int r = ns_store_base(c->m->ns, &base);

    if (r == 0 && (acceptor_sweep_read(c->m->dir.store, &c->sweep) < 0 || c->sweep.base != base))
        r = sweep_begin(c);
    c->has_sweep = r == 0;
    return r;
}

static int sweep_page(struct reclaimer *c)
{
    struct acceptor_sweep next = c->sweep;
    struct change w = { .queue = c->ids, .sweep = &next };
    int r, n = acceptor_reg_list(c->m->dir.store, &next.after, c->ids, PAGE_MAX);

    if (n < 0)
        return n;
    next.is_running = n == PAGE_MAX;
    if (n > 0)
        next.after = c->ids[n - 1];
    r = meta_regs_read(&c->m->client, c->ids, (uint32_t)n, c->regs);
    for (int i = 0; r == 0 && i < n; i++)
        if (is_dead(&c->regs[i]))
            c->ids[w.queue_count++] = c->regs[i].id;
    meta_regs_close(c->regs, (uint32_t)n);
    if (r == 0 &&
        (w.queue_count > 0 || !next.is_running || ++c->unsaved_pages == SWEEP_SAVE_PAGES)) {
        c->unsaved_pages = 0;
        r = write_change(c, &w);
    }
    if (r == 0)
        c->sweep = next;
    return r;
}

static int sweep_some(struct reclaimer *c)
{
    int64_t end_ns = vs_now_ns(&vs_clock_system) + c->pause_ns / SWEEP_SHARE;
    int r = 0;

    while (r == 0 && c->sweep.is_running && !c->is_stopping && !disk_space_is_full(c->m->space)) {
        r = sweep_page(c);
        if (vs_now_ns(&vs_clock_system) >= end_ns)
            break;
    }
    return r;
}

static int queue_collected_of(struct reclaimer *c, const struct vs_buf *entries)
{
    struct vs_rd rd = vs_rd_init(entries->data, entries->len);
    struct tail_entry t;
    int r = 0;

    while (r == 0 && tail_entry_next(&rd, &t) > 0) {
        struct ns_entry e;
        void *ids = NULL;

        if (t.len > 0 && ns_entry_decode(t.bytes, t.len, &e, &ids) == 0 && e.kind == NS_E_COLLECTED)
            r = write_change(
                c, &(struct change){ .queue = e.collected, .queue_count = e.collected_count });
        free(ids);
    }
    return r;
}

/* Queue the registers of the COLLECTED entries that were applied since the last pass. A replica
 * that missed their TOMBs would otherwise keep their old values. */
static int queue_collected(struct reclaimer *c)
{
    struct meta_req req = { .op = META_ENTRIES };
    int r = 0;

    while (r == 0 && !c->is_stopping) {
        req.after = c->slot;
        feed_answer(c->m->feeds.entries, &req);
        if (req.status == 0 && req.slot <= c->slot)
            break;
        r = req.status < 0 ? req.status
            : req.reset    ? sweep_begin(c)
                           : queue_collected_of(c, &req.bytes);
        if (r == 0)
            c->slot = req.slot;
    }
    vs_buf_close(&req.bytes);
    return r;
}

/* ---- the thread ---- */

static int reclaimer_pass(struct reclaimer *c)
{
    struct meta_replica *m = c->m;
    int r = 0;

    if (!c->has_sweep) {
        if (disk_space_is_full(m->space))
            return 0;
        r = sweep_load(c);
    }
    if (r == 0 && !m->is_alone && !disk_space_is_blocked(m->space))
        r = queue_collected(c);
    /* Without a leader there is probably no majority, and a stop would wait for the reads. */
    if (r < 0 || journal_member_leader(m->journal) == 0)
        return r;
    r = sweep_some(c);
    return r < 0 ? r : reclaim_queued(c);
}

static void reclaimer_turn(struct vs_worker *p)
{
    struct reclaimer *c = vs_container_of(p, struct reclaimer, turn);
    int r = reclaimer_pass(c);

    if (r == -VS_EDOWN || r == -ECANCELED)
        return;
    if (r < 0 && r != c->logged_err)
        vs_warn("metadata: the records of deleted chunks cannot be reclaimed: %s -> retrying",
                vs_err_text(r));
    c->logged_err = r;
}

int reclaimer_start(struct reclaimer **ret, struct meta_replica *m, unsigned pause_ms)
{
    struct reclaimer *c = calloc(1, sizeof(*c));
    struct feed_state feed;

    if (c == NULL)
        return -ENOMEM;
    feed_state(m->feeds.entries, &feed);
    c->m = m;
    c->pause_ns = pause_ms * VS_NS_PER_MS;
    c->slot = feed.oldest;
    c->has_work = true;
    *ret = c;
    vs_worker_start(&c->turn, "vs-reclaim", 0, c->pause_ns, reclaimer_turn);
    return 0;
}

void reclaimer_stop(struct reclaimer *c)
{
    if (c == NULL)
        return;
    c->is_stopping = true;
    vs_worker_stop(&c->turn);
    free(c);
}
