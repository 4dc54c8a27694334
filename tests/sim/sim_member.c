/* sim_member: changes of membership: the newcomer that collects what the new epoch begins with, and
 * members that leave the old one. Who is asked for what, and what it counts for, is decided by
 * paxos_fence, as in meta_join, meta_rejoin and membership.
 *
 * Happy path: copy in the background, fence, take the rest, open. Failure: a newcomer that dies
 * begins again; a member that comes late takes what a majority of the new epoch has before it
 * votes. The configuration itself is a journal entry: whoever looks it up gets the newest. */
#include "common/base/err.h"
#include "common/base/mutant.h"
#include "meta/consensus/fence.h"
#include "tests/sim/sim_reg.h"
#include <stddef.h>
#include <string.h>

#define JOIN_TICK_US  (5 * WORLD_MS)
#define JOIN_COPY_MAX 6 /* ticks of background copying */
#define JOIN_WAIT_MAX 4 /* more, for all that stay to be fenced */
#define JOIN_LATE_MAX 9 /* for a late member to take all that it needs */

static struct reg_records out; /* one world runs at a time */

static size_t records_bytes(const struct reg_records *m)
{
    return offsetof(struct reg_records, record) + m->n * sizeof(m->record[0]);
}

static unsigned index_of(const struct reg_config *c, unsigned replica)
{
    unsigned i = 0;

    while (i < c->n && c->member[i] != replica)
        i++;
    return i;
}

static void cell_put(struct reg_sim *s, unsigned r, struct reg_cell *to,
                     const struct paxos_reg *reg, const struct reg_value *value)
{
    struct reg_cell cell = { .reg = *reg, .batch = s->replica[r].disk.batches + 1 };

    if (!paxos_ballot_is_none(&reg->ballot)) {
        cell.value = *value;
        cell.reg.accepted.value = (const uint8_t *)&to->value;
    }
    world_put(s->w, r, 0, to, &cell, sizeof(cell));
}

static void batch_end(struct reg_sim *s, unsigned r)
{
    struct reg_disk *d = &s->replica[r].disk;
    uint64_t n = d->batches + 1;

    world_put(s->w, r, 0, &d->batches, &n, sizeof(n));
    s->replica[r].sync_at = world_batch_end(s->w, r, 0, true);
}

static void put_bool(struct reg_sim *s, unsigned r, bool *to, bool value)
{
    world_put(s->w, r, 0, to, &value, sizeof(value));
}

/* A page of the registers that accepted something, were stored by a batch above ask->above and are
 * not below ask->next. */
static void add_records(struct reg_sim *s, unsigned r, const struct reg_records *ask)
{
    const struct reg_cell *cells = s->replica[r].disk.cell;

    out.next = ask->next;
    out.mark = s->replica[r].disk.batches;
    for (unsigned k = ask->next; k < s->keys; k++) {
        if (cells[k].batch <= ask->above || paxos_ballot_is_none(&cells[k].reg.ballot))
            continue;
        out.more = out.n == s->page;
        if (out.more)
            break;
        out.record[out.n].key = (uint8_t)k;
        out.record[out.n].reg = cells[k].reg;
        out.record[out.n++].value = cells[k].value;
    }
    if (!out.more)
        out.ranges = s->replica[r].disk.ranges;
}

/* What another replica has accepted, as a page told it: the highest stays. */
static void take_records(struct reg_join *j, const struct reg_records *m)
{
    for (unsigned n = 0; n < m->n; n++) {
        struct reg_cell *to = &j->start[m->record[n].key];
        struct paxos_ballot was = to->reg.ballot;

        paxos_fence_merge(&to->reg, &m->record[n].reg);
        if (paxos_ballot_cmp(&was, &to->reg.ballot) == 0)
            continue;
        to->value = m->record[n].value;
        to->reg.accepted.value = (const uint8_t *)&to->value;
    }
}

/* Where the page behind this one begins; 0: that was the last. */
static uint8_t page_next(const struct reg_records *m)
{
    return m->more ? (uint8_t)(m->record[m->n - 1].key + 1) : 0;
}

/* ---- leaving an epoch ---- */

static void ask_others(struct reg_sim *s, unsigned r)
{
    struct reg_replica *rep = &s->replica[r];

    if (rep->asking || rep->disk.votes || rep->disk.newcomer)
        return;
    if (!reg_is_member(&rep->disk.config, r))
        return;
    rep->asking = true;
    world_timer(s->w, r, 2 * JOIN_TICK_US, TIMER_JOIN, 0);
}

void reg_member_learn(struct reg_sim *s, unsigned r)
{
    struct reg_disk *d = &s->replica[r].disk;
    struct reg_config config = s->coming;

    if (!d->identity || config.epoch <= d->config.epoch)
        return;
    put_bool(s, r, &d->whole, paxos_fence_is_whole(d->votes, d->config.epoch, config.epoch));
    put_bool(s, r, &d->votes, false);
    put_bool(s, r, &d->newcomer, false);
    world_put(s->w, r, 0, &d->config, &config, sizeof(config));
    batch_end(s, r);
    world_say(s->w, "  r%u leaves epoch %u", r, (unsigned)config.epoch - 1);
    reg_member_forget(s, r);
    reg_replica_awake(s, r);
    reg_coordinator_epoch(s, r);
    ask_others(s, r);
}

static void on_fence(struct reg_sim *s, unsigned r, unsigned from, const struct reg_records *m)
{
    struct reg_disk *d = &s->replica[r].disk;
    struct reg_records reply = { .kind = MSG_FENCED };

    if (!d->identity)
        return;
    if (m->epoch > d->config.epoch)
        reg_member_learn(s, r);
    if (m->epoch != d->config.epoch)
        return;
    reply.epoch = m->epoch;
    reply.whole = d->whole;
    world_send(s->w, r, from, &reply, records_bytes(&reply), s->replica[r].sync_at);
}

static void on_copy(struct reg_sim *s, unsigned r, unsigned from, const struct reg_records *m)
{
    const struct reg_disk *d = &s->replica[r].disk;

    if (!d->identity ||
        !paxos_fence_gives((enum paxos_fence_copy)m->what, m->epoch, d->config.epoch, d->votes))
        return;
    out = (struct reg_records){ .kind = MSG_COPIED, .what = m->what, .attempt = m->attempt };
    out.epoch = m->epoch;
    add_records(s, r, m);
    world_send(s->w, r, from, &out, records_bytes(&out), s->replica[r].sync_at);
}

/* ---- taking registers: newcomers and late members ---- */

/* What it has now: its promises. */
static void join_clear(struct reg_sim *s, unsigned r)
{
    struct reg_join *j = &s->join[r];

    j->attempt++;
    j->ticks = 0;
    memset(j->next, 0, sizeof(j->next));
    for (unsigned k = 0; k < s->keys; k++) {
        j->start[k] = s->replica[r].disk.cell[k];
        paxos_fence_forget(&j->start[k].reg);
    }
}

static enum paxos_fence_copy join_what(const struct reg_join *j)
{
    return j->late ? PAXOS_COPY_VOTER : j->fencing ? PAXOS_COPY_REST : PAXOS_COPY_BACKGROUND;
}

static void join_ask(struct reg_sim *s, unsigned r, unsigned i)
{
    struct reg_join *j = &s->join[r];
    struct reg_records ask = {
        .kind = MSG_COPY, .what = (uint8_t)join_what(j), .attempt = j->attempt, .next = j->next[i]
    };

    ask.epoch = s->replica[r].disk.config.epoch;
    if (j->fencing)
        (void)paxos_fence_wants_rest(&j->fence, i, &ask.above);
    world_send(s->w, r, j->from.member[i], &ask, records_bytes(&ask), 0);
}

static void join_ask_rest(struct reg_sim *s, unsigned r)
{
    const struct reg_join *j = &s->join[r];
    uint64_t above;

    for (unsigned i = 0; i < j->from.n; i++)
        if (paxos_fence_wants_rest(&j->fence, i, &above))
            join_ask(s, r, i);
}

static void join_store(struct reg_sim *s, unsigned r)
{
    for (unsigned k = 0; k < s->keys; k++) {
        struct reg_cell *start = &s->join[r].start[k];

        if (!reg_is_reclaimed(s, r, k))
            cell_put(s, r, &s->replica[r].disk.cell[k], &start->reg,
                     (const struct reg_value *)start->reg.accepted.value);
        history_replaced(&s->history, k, r);
    }
}

/* ---- the newcomer ---- */

static void join_begin(struct reg_sim *s, unsigned r)
{
    struct reg_join *j = &s->join[r];
    uint32_t stay = 0;

    if (!j->active)
        world_timer(s->w, r, 1, TIMER_JOIN, 0);
    j->active = true;
    j->fencing = j->late = false;
    j->from = s->config;
    for (unsigned i = 0; i < j->from.n; i++)
        if (reg_is_member(&s->replica[r].disk.config, j->from.member[i]))
            stay |= 1u << i;
    paxos_fence_begin(&j->fence, j->from.n, stay);
    join_clear(s, r);
}

static void join_fence(struct reg_sim *s, unsigned r, unsigned i)
{
    struct reg_records ask = { .kind = MSG_FENCE };

    ask.epoch = s->replica[r].disk.config.epoch;
    world_send(s->w, r, s->join[r].from.member[i], &ask, records_bytes(&ask), 0);
}

/* Newcomers wait a little for all that stay; some are hasty. */
static void join_close(struct reg_sim *s, unsigned r)
{
    struct reg_join *j = &s->join[r];

    for (unsigned i = 0; i < j->from.n; i++)
        if (paxos_fence_wants_fence(&j->fence, i) && (!s->hasty || world_chance(s->w, 40)))
            join_fence(s, r, i);
    if (paxos_fence_close(&j->fence, !s->hasty && j->ticks++ < JOIN_WAIT_MAX) == -ESTALE)
        join_begin(s, r);
}

static void join_tick(struct reg_sim *s, unsigned r)
{
    struct reg_join *j = &s->join[r];

    world_timer(s->w, r, JOIN_TICK_US, TIMER_JOIN, 0);
    if (!j->fencing && j->ticks++ < JOIN_COPY_MAX && world_chance(s->w, 75)) {
        for (unsigned i = 0; i < j->from.n; i++)
            if (paxos_fence_wants_copy(&j->fence, i))
                join_ask(s, r, i);
        return;
    }
    if (!j->fencing) {
        j->fencing = true;
        j->ticks = 0;
        memset(j->next, 0, sizeof(j->next)); /* of the rest, from now on */
    }
    join_close(s, r);
    join_ask_rest(s, r);
}

/* I8: nobody can form a quorum of the epoch before any more. */
static void check_fenced(struct reg_sim *s, const struct reg_config *from)
{
    unsigned left = 0;

    for (unsigned i = 0; i < from->n; i++) {
        const struct reg_disk *d = &s->replica[from->member[i]].disk;

        left += d->identity && d->votes && d->config.epoch == from->epoch;
    }
    if (left * 2 > from->n)
        world_violation(s->w, "I8 epoch %u opens, and %u of %u acceptors still vote in the last",
                        (unsigned)from->epoch + 1, left, from->n);
}

static void join_open(struct reg_sim *s, unsigned r)
{
    struct reg_join *j = &s->join[r];
    struct reg_disk *d = &s->replica[r].disk;
    uint8_t begin = (uint8_t)(1u << r);

    join_store(s, r);
    for (unsigned i = 0; i < j->from.n; i++)
        if ((j->fence.members & 1u << i) != 0)
            begin |= (uint8_t)(1u << j->from.member[i]);
    world_put(s->w, r, 0, &d->begin, &begin, sizeof(begin));
    put_bool(s, r, &d->votes, true);
    batch_end(s, r);
    world_say(s->w, "  epoch %u opens, and %x begin it", (unsigned)d->config.epoch, begin);
    check_fenced(s, &j->from);
    j->active = false;
    s->config = d->config;
    s->wiped = 0;
    reg_replica_awake(s, r);
}

static void on_fenced(struct reg_sim *s, unsigned r, unsigned from, const struct reg_records *m)
{
    struct reg_join *j = &s->join[r];
    unsigned i = index_of(&j->from, from);

    if (j->active && m->epoch == s->replica[r].disk.config.epoch && i < j->from.n)
        paxos_fence_fenced(&j->fence, i, m->whole);
}

/* ---- members that have left, once the epoch is open ---- */

static void on_open(struct reg_sim *s, unsigned r, unsigned from, const struct reg_records *m)
{
    const struct reg_disk *d = &s->replica[r].disk;
    struct reg_records reply = { .kind = MSG_OPENED, .begin = d->begin };

    if (!d->identity || !d->votes || m->epoch != d->config.epoch)
        return;
    reply.epoch = m->epoch;
    world_send(s->w, r, from, &reply, records_bytes(&reply), s->replica[r].sync_at);
}

static void vote(struct reg_sim *s, unsigned r, uint8_t begin, const char *with)
{
    struct reg_disk *d = &s->replica[r].disk;

    world_say(s->w, "  r%u votes in epoch %u with the records of %s", r, (unsigned)d->config.epoch,
              with);
    s->join[r].late = false;
    world_put(s->w, r, 0, &d->begin, &begin, sizeof(begin));
    put_bool(s, r, &d->votes, true);
    batch_end(s, r);
    reg_replica_awake(s, r);
}

static void on_opened(struct reg_sim *s, unsigned r, unsigned from, const struct reg_records *m)
{
    struct reg_disk *d = &s->replica[r].disk;
    struct reg_join *j = &s->join[r];

    if (!d->identity || d->votes || d->newcomer || m->epoch != d->config.epoch || j->late)
        return;
    if (paxos_fence_keeps(m->begin, (int)r, d->whole)) {
        vote(s, r, m->begin, "its own");
        return;
    }
    j->voters |= 1u << index_of(&d->config, from);
    if (!paxos_fence_rejoin(&j->fence, d->config.n, j->voters))
        return;
    put_bool(s, r, &d->whole, false); /* as if its records were replaced one by one */
    batch_end(s, r);
    j->late = true;
    j->begin = m->begin;
    j->from = d->config;
    join_clear(s, r);
    join_ask_rest(s, r);
}

static void on_copied(struct reg_sim *s, unsigned r, unsigned from, const struct reg_records *m)
{
    struct reg_join *j = &s->join[r];
    unsigned i = index_of(&j->from, from);

    if ((!j->active && !j->late) || m->epoch != s->replica[r].disk.config.epoch || i == j->from.n ||
        m->attempt != j->attempt || m->what != join_what(j) || m->next != j->next[i])
        return; /* came twice, or too late */
    paxos_fence_page(&j->fence, i, m->mark);
    take_records(j, m);
    for (unsigned n = 0; n < m->ranges.count && PX_MUTANT != 64; n++)
        reg_reclaim_put(s, r, &m->ranges.range[n]);
    if (m->ranges.count > 0)
        batch_end(s, r);
    j->next[i] = page_next(m);
    if (m->more)
        join_ask(s, r, i);
    else
        paxos_fence_copied(&j->fence, i);
    if (!paxos_fence_may_open(&j->fence))
        return;
    if (j->active) {
        join_open(s, r);
    } else {
        join_store(s, r);
        vote(s, r, j->begin, "a majority that votes");
    }
}

/* ---- all that ---- */

void reg_member_forget(struct reg_sim *s, unsigned r)
{
    struct reg_join *j = &s->join[r];

    j->active = j->late = j->fencing = false;
    j->voters = 0;
}

void reg_member_begin(struct reg_sim *s, unsigned r)
{
    if (s->replica[r].disk.newcomer)
        join_begin(s, r);
    else
        ask_others(s, r);
}

void reg_member_message(struct reg_sim *s, unsigned to, unsigned from, const struct reg_records *m)
{
    switch ((enum reg_msg_kind)m->kind) {
    case MSG_COPY:
        on_copy(s, to, from, m);
        break;
    case MSG_COPIED:
        on_copied(s, to, from, m);
        break;
    case MSG_FENCE:
        on_fence(s, to, from, m);
        break;
    case MSG_FENCED:
        on_fenced(s, to, from, m);
        break;
    case MSG_OPEN:
        on_open(s, to, from, m);
        break;
    default:
        on_opened(s, to, from, m);
        break;
    }
}

void reg_member_timer(struct reg_sim *s, unsigned r)
{
    struct reg_replica *rep = &s->replica[r];
    struct reg_join *j = &s->join[r];
    struct reg_records ask = { .kind = MSG_OPEN };

    if (j->active) {
        join_tick(s, r);
        return;
    }
    rep->asking = false;
    if (!rep->disk.identity || rep->disk.votes || rep->disk.newcomer)
        return;
    reg_member_learn(s, r);
    if (j->late && j->ticks++ < JOIN_LATE_MAX) {
        join_ask_rest(s, r);
    } else {
        if (j->late)
            j->voters = 0; /* one of them does not answer any more: begin again */
        j->late = false;
        ask.epoch = rep->disk.config.epoch;
        for (unsigned i = 0; i < rep->disk.config.n; i++)
            world_send(s->w, r, rep->disk.config.member[i], &ask, records_bytes(&ask), 0);
    }
    ask_others(s, r);
}

void reg_member_restart(struct reg_sim *s, unsigned r)
{
    const struct reg_disk *d = &s->replica[r].disk;

    reg_member_forget(s, r);
    if (d->newcomer && !d->votes)
        join_begin(s, r);
    else
        ask_others(s, r);
}
