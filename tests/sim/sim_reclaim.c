/* sim_reclaim: reclaiming registers, as meta/replica/reclaimer.c and meta/acceptor/reclaimed.c do.
 *
 * The reclaimer reads the horizon, lists the registers of a majority, reads them from a quorum, and
 * asks reclaim_extent(). The range then reaches any acceptors at any time, or never, so that some
 * have it while others still have a LIVE value, a TOMB or nothing. */
#include "common/base/assert.h"
#include "tests/sim/sim_reg.h"
#include <stdlib.h>

#define PAGE_IDS 4

enum reclaimer_step { RECLAIMER_PICK, RECLAIMER_LIST, RECLAIMER_LOOK };

/* ---- the ranges of an acceptor ---- */

bool reg_is_reclaimed(const struct reg_sim *s, unsigned r, unsigned key)
{
    const struct reg_ranges *ranges = &s->replica[r].disk.ranges;

    for (unsigned i = 0; i < ranges->count; i++)
        if (vs_id_cmp(&ranges->range[i].first, &s->id[key]) <= 0)
            return reclaim_covers(&ranges->range[i], &s->id[key]);
    return false;
}

struct paxos_reg reg_load(const struct reg_sim *s, unsigned r, unsigned key)
{
    static const struct reg_value tomb = { .state = REG_TOMB };

    return reg_is_reclaimed(s, r, key) ? paxos_final((const uint8_t *)&tomb, sizeof(tomb))
                                       : s->replica[r].disk.cell[key].reg;
}

void reg_reclaim_check(struct reg_sim *s, unsigned key)
{
    const struct reg_session *session = &s->session[s->session_of[key]];

    if (!s->reclaims || (session->state >= SESSION_COMMITTED && !session->linked))
        return;
    for (unsigned r = 0; r < s->replicas; r++)
        if (reg_load(s, r, key).ballot.round == UINT64_MAX)
            world_violation(s->w, "I13 key %u is reclaimed at r%u, and a file has it or may get it",
                            key, r);
}

/* While a merge runs, the set may have more ranges than afterwards. */
struct merging {
    unsigned count;
    struct reclaim_range range[4 * REG_RECLAIMS_MAX];
};

static void merging_put(void *arg, const struct reclaim_range *range)
{
    struct merging *m = arg;

    m->range[m->count++] = *range;
}

static void merging_remove(void *arg, const struct reclaim_range *range)
{
    struct merging *m = arg;

    for (unsigned i = 0; i < m->count; i++)
        if (vs_id_cmp(&m->range[i].first, &range->first) == 0)
            m->range[i] = m->range[--m->count];
}

static int descending(const void *a, const void *b)
{
    return vs_id_cmp(&((const struct reclaim_range *)b)->first,
                     &((const struct reclaim_range *)a)->first);
}

void reg_reclaim_put(struct reg_sim *s, unsigned r, const struct reclaim_range *range)
{
    static const struct reg_cell none;
    struct reg_disk *d = &s->replica[r].disk;
    struct merging all = { 0 };
    struct reclaim_merge merge = { *range, false, merging_put, merging_remove, &all };
    struct reg_ranges next = { 0 };

    for (unsigned i = 0; i < d->ranges.count; i++)
        merging_put(&all, &d->ranges.range[i]);
    for (unsigned i = 0; i < d->ranges.count; i++)
        if (vs_id_cmp(&d->ranges.range[i].first, &range->last) <= 0 &&
            vs_id_cmp(&d->ranges.range[i].last, &range->first) >= 0)
            reclaim_merge_old(&merge, &d->ranges.range[i]);
    reclaim_merge_end(&merge);
    qsort(all.range, all.count, sizeof(all.range[0]), descending);
    VS_ASSERT(all.count <= 2 * REG_RECLAIMS_MAX);
    for (unsigned i = 0; i < all.count; i++)
        next.range[next.count++] = all.range[i];
    world_put(s->w, r, 0, &d->ranges, &next, sizeof(next));
    for (unsigned k = 0; k < s->keys; k++) {
        if (reclaim_covers(range, &s->id[k]))
            world_put(s->w, r, 0, &d->cell[k], &none, sizeof(none));
        reg_reclaim_check(s, k);
    }
}

static void on_list(struct reg_sim *s, unsigned r, unsigned from, const struct reg_reclaim *m)
{
    const struct reg_disk *d = &s->replica[r].disk;
    struct reg_reclaim listed = { .kind = MSG_LISTED, .op = m->op };

    if (!d->votes || d->config.epoch != m->epoch)
        return;
    for (unsigned k = 0; k < s->keys; k++)
        if (!paxos_ballot_is_none(&d->cell[k].reg.promised))
            listed.keys |= UINT64_C(1) << k;
    world_send(s->w, r, from, &listed, sizeof(listed), s->replica[r].sync_at);
}

void reg_reclaim_message(struct reg_sim *s, unsigned to, unsigned from, const struct reg_reclaim *m)
{
    struct reg_reclaimer *w = &s->reclaimer;

    if (m->kind == MSG_LISTED) {
        if (m->op != w->op)
            return;
        w->listed_by |= 1u << from;
        w->keys |= m->keys;
    } else if (s->replica[to].disk.identity && m->kind == MSG_LIST) {
        on_list(s, to, from, m);
    } else if (s->replica[to].disk.identity) {
        reg_reclaim_put(s, to, &m->range);
        s->replica[to].sync_at = world_batch_end(s->w, to, 0, true);
    }
}

/* ---- the reclaimer ---- */

static void reclaimer_wait(struct reg_sim *s, struct reg_client *c, enum reclaimer_step step)
{
    c->step = (uint8_t)step;
    if (s->reclaimer.found < REG_RECLAIMS_MAX)
        reg_client_wait(s, c, WORLD_MS << world_below(s->w, 7));
}

static void reclaimer_list(struct reg_sim *s, struct reg_client *c)
{
    struct reg_reclaimer *w = &s->reclaimer;
    struct reg_reclaim ask = { .kind = MSG_LIST, .op = ++w->op, .epoch = s->config.epoch };
    unsigned key = (unsigned)world_below(s->w, s->keys);

    w->horizon = (struct reclaim_horizon){ .seq_limit = s->keys + 1, .open = w->open };
    for (unsigned k = 0; k < s->keys; k++)
        if (s->session[s->session_of[k]].state < SESSION_COMMITTED)
            w->open[w->horizon.open_count++] =
                reclaim_range_of(vs_id_pid(&s->id[k]), vs_id_inc(&s->id[k]), k + 1, k + 1);
    if (s->session[s->session_of[key]].state < SESSION_COMMITTED) {
        reclaimer_wait(s, c, RECLAIMER_PICK);
        return;
    }
    w->page = (struct reclaim_page){ .from = s->id[key], .ids = w->ids };
    w->config = s->config;
    w->listed_by = 0;
    w->keys = 0;
    for (unsigned i = 0; i < w->config.n; i++)
        world_send(s->w, c->proc, w->config.member[i], &ask, sizeof(ask), 0);
    reclaimer_wait(s, c, RECLAIMER_LIST);
}

static void reclaimer_decide(struct reg_sim *s, struct reg_client *c)
{
    struct reg_reclaimer *w = &s->reclaimer;
    struct reg_reclaim m = { .kind = MSG_RECLAIM };

    if (reclaim_extent(&w->horizon, &w->page, &m.range)) {
        w->found++;
        for (unsigned r = 0; r < s->replicas; r++)
            if (world_chance(s->w, 70))
                world_send(s->w, c->proc, r, &m, sizeof(m), 0);
    }
    reclaimer_wait(s, c, RECLAIMER_PICK);
}

static int ascending(const void *a, const void *b)
{
    return vs_id_cmp(a, b);
}

static void reclaimer_look(struct reg_sim *s, struct reg_client *c)
{
    struct reg_reclaimer *w = &s->reclaimer;
    size_t count = 0;

    for (unsigned k = 0; k < s->keys; k++)
        if ((w->keys >> k & 1) != 0 && vs_id_cmp(&s->id[k], &w->page.from) >= 0)
            w->ids[count++] = s->id[k];
    qsort(w->ids, count, sizeof(w->ids[0]), ascending);
    w->page.count = count < PAGE_IDS ? count : PAGE_IDS;
    if (count == 0) {
        reclaimer_decide(s, c);
        return;
    }
    c->at = s->config.member[world_below(s->w, s->config.n)];
    c->request.n = (uint8_t)w->page.count;
    for (unsigned i = 0; i < c->request.n; i++)
        c->request.item[i] =
            (struct reg_item){ .key = (uint8_t)reg_key_of(s, &w->ids[i]), .what = WHAT_LOOK };
    c->step = RECLAIMER_LOOK;
    reg_client_call(s, c, CALL_REQUEST);
}

void reg_reclaimer_step(struct reg_sim *s, struct reg_client *c)
{
    const struct reg_reclaimer *w = &s->reclaimer;

    if (c->step == RECLAIMER_LIST && paxos_is_majority(w->listed_by, w->config.n))
        reclaimer_look(s, c);
    else if (s->keys > 0)
        reclaimer_list(s, c);
    else
        reclaimer_wait(s, c, RECLAIMER_PICK);
}

void reg_reclaimer_done(struct reg_sim *s, struct reg_client *c, bool answered)
{
    struct reclaim_page *page = &s->reclaimer.page;

    for (; answered && page->dead < page->count; page->dead++) {
        const struct reg_reply *m = &c->reply[page->dead];

        if (m->status < 0 || (m->present && m->value.state != REG_TOMB))
            break;
    }
    reclaimer_decide(s, c);
}
