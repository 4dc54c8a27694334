/* journal_leader: completes the entries that phase 1 found, then proposes those of callers.
 *
 * Happy path: after phase 1 the leader proposes, with its new ballot, the entry that was found for
 * every slot (or a no-op for a gap), then a no-op of its own, then the callers' entries. The
 * leader's own acceptor stores them first. Then each member gets the slots that it does not have,
 * even those that were chosen long ago, with this ballot. A slot is chosen when a majority has it
 * durably.
 * Failure modes: the leader steps down if an acceptor has promised a higher ballot, a majority has
 * not answered for too long, or its own disk hangs. Callers are told that their entries may or may
 * not have been applied. Pure. */
#include "common/base/assert.h"
#include "common/base/mutant.h"
#include "meta/consensus/journal_state.h"

/* ---- begin and end of leadership ---- */

/* Invariant I5: slots that were applied on this replica had been chosen, so phase 1 found them
 * again. */
static void leader_check_found(const struct journal *j)
{
    for (uint64_t slot = j->start; slot <= j->applied; slot++)
        VS_ASSERT(slot < j->first ||
                  !paxos_ballot_is_none(&j->config.found[slot % j->config.ring].ballot));
}

void journal_lead(struct journal *j)
{
    leader_check_found(j);
    j->role = JOURNAL_LEADING;
    j->next = j->start;
    j->own_noop = j->found_last >= j->start ? j->found_last + 1 : j->start;
    j->commit = j->applied;
    j->told = 0;
    j->round = 0;
    j->heartbeat_ns = j->notice_ns = j->now_ns;
    j->reads = j->reads_head = 0;
    for (unsigned i = 0; i < j->members; i++) {
        struct journal_peer *p = &j->peer[i];

        p->have = p->flushed = p->round = 0;
        p->sent = 0;
        p->answered_ns = p->resend_ns = j->now_ns;
    }
}

void journal_leader_end(struct journal *j)
{
    for (uint64_t slot = j->applying + 1; slot < j->next; slot++) {
        struct journal_slot *s = journal_at(j, slot);

        if (s->token != 0)
            journal_answer(j, s->token, JOURNAL_UNKNOWN);
        s->token = 0;
    }
    journal_read_end(j);
}

/* ---- proposing entries ---- */

/* Propose an entry in the next slot. False: there is no room, or a higher ballot was promised. */
static bool leader_put(struct journal *j, struct journal_entry *e, uint64_t token)
{
    switch (journal_accept(j, &j->ballot, j->next, e)) {
    case JOURNAL_TAKEN:
        journal_at(j, j->next)->token = token;
        break;
    case JOURNAL_BELOW:
        /* The slot became durable in the namespace here and on a majority since phase 1 began. */
        VS_ASSERT(j->next <= j->flushed && token == 0);
        break;
    case JOURNAL_HELD:
    case JOURNAL_REFUSED:
        /* A higher ballot was promised, so the next heartbeat ends this leadership. */
    case JOURNAL_FULL:
        return false;
    }
    if (paxos_ballot_cmp(&j->ack, &j->ballot) != 0) {
        j->ack = j->ballot; /* The own acceptor sends its acknowledgements to this leader, too. */
        j->acked = 0;
    }
    j->next++;
    return true;
}

static bool leader_has_room(const struct journal *j)
{
    return j->next <= j->commit + j->config.window;
}

/* Propose the entries that phase 1 found, a no-op for each gap, and one no-op of its own. */
static void leader_complete(struct journal *j)
{
    while (j->next <= j->own_noop && leader_has_room(j)) {
        uint64_t slot = j->next;
        struct journal_slot *f = &j->config.found[slot % j->config.ring];

        if (!leader_put(j, slot < j->own_noop ? f->entry : NULL, 0))
            return;
        if (slot < j->own_noop) {
            journal_entry_put(f->entry);
            *f = (struct journal_slot){ 0 };
        }
    }
}

unsigned journal_room(const struct journal *j)
{
    uint64_t ring = j->first + j->config.ring, window = j->commit + j->config.window + 1;
    uint64_t end = window < ring ? window : ring;

    if (j->role != JOURNAL_LEADING || !j->is_open)
        return JOURNAL_ITEMS_MAX;
    if (j->next <= j->own_noop || j->bytes >= j->config.ring_bytes || j->next >= end)
        return 0;
    return (unsigned)(end - j->next);
}

void journal_propose(struct journal *j, const struct journal_event *ev)
{
    VS_ASSERT(ev->count <= JOURNAL_ITEMS_MAX);
    for (unsigned i = 0; i < ev->count; i++) {
        const struct journal_proposal *p = &ev->proposals[i];

        if (j->role != JOURNAL_LEADING || !j->is_open)
            journal_answer(j, p->token, JOURNAL_NOT_LEADER);
        else if (j->next <= j->own_noop || !leader_has_room(j) ||
                 j->bytes >= j->config.ring_bytes || !leader_put(j, p->entry, p->token))
            journal_answer(j, p->token, JOURNAL_BUSY);
    }
}

/* ---- sending entries to members ---- */

static uint64_t leader_lowest(const struct journal *j)
{
    return j->first > j->known ? j->first : j->known;
}

static void leader_notice(struct journal *j, struct journal_msg *msg)
{
    msg->ballot = j->ballot;
    msg->commit = j->commit;
    msg->safe = j->safe;
    msg->slot = leader_lowest(j);
}

static bool leader_item(struct journal *j, uint64_t slot, struct journal_msg *msg, size_t *bytes)
{
    const struct journal_slot *s = journal_at(j, slot);

    VS_ASSERT(!paxos_ballot_is_none(&s->ballot));
    *bytes += s->entry != NULL ? s->entry->len : 0;
    if (msg->item_count == JOURNAL_ITEMS_MAX || j->out->items == JOURNAL_OUT_ITEMS ||
        (msg->item_count > 0 && *bytes > JOURNAL_ITEM_BYTES_MAX))
        return false;
    j->out->item[j->out->items++] =
        (struct journal_item){ .slot = slot, .ballot = j->ballot, .entry = s->entry };
    msg->item_count++;
    return true;
}

/* Send one message with slots that this member does not have and that are not in flight to it. */
static void leader_send(struct journal *j, struct journal_peer *p)
{
    struct journal_msg msg = { .kind = JOURNAL_MSG_ACCEPT };
    size_t bytes = 0;
    uint64_t slot;

    if (!p->is_met || p->at + 1 < leader_lowest(j))
        return; /* A heartbeat will find out what it has, or make it install a snapshot. */
    if (p->sent > p->at + 1 && j->now_ns >= p->resend_ns)
        p->sent = p->at + 1;
    if (p->sent < p->at + 1)
        p->sent = p->at + 1;
    if (p->sent >= j->next || p->sent > p->at + j->config.window)
        return;
    leader_notice(j, &msg);
    msg.items = &j->out->item[j->out->items];
    for (slot = p->sent; slot < j->next && slot <= p->at + j->config.window; slot++)
        if (!leader_item(j, slot, &msg, &bytes)) {
            j->again = true;
            break;
        }
    if (msg.item_count == 0)
        return;
    p->sent = slot;
    p->resend_ns = j->now_ns + JOURNAL_RESEND_NS;
    journal_send(j, p->pid, &msg);
}

/* Say whether `p` is among the other members that complete a majority soonest: those that have
 * confirmed the latest heartbeat, and did so first. */
static bool leader_prefers(const struct journal *j, const struct journal_peer *p)
{
    unsigned better = 0;

    for (const struct journal_peer *q = j->peer; q < j->peer + j->members; q++) {
        if (q->pid == j->config.pid)
            continue;
        if (q->round != p->round)
            better += q->round > p->round;
        else
            better += q->answered_ns != p->answered_ns ? q->answered_ns < p->answered_ns : q < p;
    }
    return better < j->members / 2;
}

static void leader_send_round(struct journal *j, bool to_all)
{
    struct journal_msg msg = { .kind = JOURNAL_MSG_HEARTBEAT, .round = ++j->round };

    leader_notice(j, &msg);
    for (unsigned i = 0; i < j->members && j->role == JOURNAL_LEADING; i++) {
        struct journal_peer *p = &j->peer[i];

        if (PX_MUTANT == 24 && p->pid == j->config.pid) {
            p->round = j->round;
            p->answered_ns = j->now_ns;
            continue;
        }
        if (to_all || p->pid == j->config.pid || leader_prefers(j, p))
            journal_send(j, p->pid, &msg);
    }
}

void journal_confirm(struct journal *j)
{
    leader_send_round(j, false);
}

static void leader_heartbeat(struct journal *j)
{
    j->heartbeat_ns = j->now_ns + (j->members == 1 ? JOURNAL_ALONE_NS : JOURNAL_HEARTBEAT_NS);
    j->told = j->commit;
    leader_send_round(j, true);
}

/* A notice is a heartbeat of round 0, which gets no answer. */
static void leader_send_notice(struct journal *j)
{
    struct journal_msg msg = { .kind = JOURNAL_MSG_HEARTBEAT };

    leader_notice(j, &msg);
    j->told = j->commit;
    if (j->members > 1)
        j->notice_ns = j->now_ns + JOURNAL_NOTICE_NS;
    for (unsigned i = 0; i < j->members; i++)
        if (j->peer[i].pid != j->config.pid)
            journal_send(j, j->peer[i].pid, &msg);
}

int64_t journal_leader_wake_ns(const struct journal *j)
{
    return j->commit > j->told && j->notice_ns < j->heartbeat_ns ? j->notice_ns : j->heartbeat_ns;
}

/* ---- answers of members ---- */

static struct journal_peer *leader_met(struct journal *j, uint32_t from,
                                       const struct journal_msg *msg)
{
    struct journal_peer *p = journal_peer(j, from);

    if (j->role != JOURNAL_LEADING || paxos_ballot_cmp(&msg->ballot, &j->ballot) != 0)
        return NULL;
    if (!p->is_met || msg->have > p->at)
        p->resend_ns = j->now_ns + JOURNAL_RESEND_NS;
    p->is_met = true;
    /* This may be lower than before, because the member was restarted or the message is old. */
    p->at = msg->have;
    if (msg->have > p->have)
        p->have = msg->have;
    p->flushed = msg->flushed;
    return p;
}

void journal_on_accepted(struct journal *j, uint32_t from, const struct journal_msg *msg)
{
    leader_met(j, from, msg);
}

void journal_on_heartbeat_ok(struct journal *j, uint32_t from, const struct journal_msg *msg)
{
    struct journal_peer *p = leader_met(j, from, msg);

    if (p == NULL || msg->round > j->round)
        return;
    if (msg->round > p->round)
        p->round = msg->round;
    p->answered_ns = j->now_ns;
}

/* A slot is chosen when a majority has accepted it with this ballot, or applied it. */
static void leader_choose(struct journal *j)
{
    uint64_t have[JOURNAL_REPLICAS_MAX], flushed[JOURNAL_REPLICAS_MAX], chosen, safe;

    for (unsigned i = 0; i < j->members; i++) {
        have[i] = j->peer[i].have;
        flushed[i] = j->peer[i].flushed;
    }
    chosen = journal_majority(j, have);
    safe = journal_majority(j, flushed);
    if (chosen >= j->next)
        chosen = j->next - 1;
    if (chosen > j->commit)
        j->commit = chosen;
    if (safe > j->safe)
        j->safe = safe;
}

static bool leader_is_lonely(const struct journal *j)
{
    unsigned near = 0;

    if (j->members == 1)
        return false; /* A single replica stays the leader, however long its process was stopped. */
    for (unsigned i = 0; i < j->members; i++)
        near += j->now_ns - j->peer[i].answered_ns <= JOURNAL_LONELY_NS;
    return near <= j->members / 2 && PX_MUTANT != 114;
}

/* Say whether the leader's disk hangs while a majority has stored entries that it cannot apply. If
 * all disks are slow, another leader would be no better. */
static bool leader_is_slow(const struct journal *j)
{
    return j->members > 1 && journal_is_stalled(j) && j->commit > j->applying;
}

void journal_leader_pump(struct journal *j)
{
    if (j->role != JOURNAL_LEADING || !j->is_open)
        return;
    if (leader_is_lonely(j) || leader_is_slow(j)) {
        journal_step_down(j, JOURNAL_ELECTION_MIN_NS, JOURNAL_ELECTION_MAX_NS);
        return;
    }
    leader_choose(j);
    leader_complete(j);
    /* Messages contain the records of the own acceptor. Once it has promised a higher ballot, it
     * may have entries of another leader, which must not be sent with this ballot. */
    for (unsigned i = 0; i < j->members && paxos_ballot_cmp(&j->promised, &j->ballot) == 0; i++)
        if (j->peer[i].pid != j->config.pid)
            leader_send(j, &j->peer[i]);
    if (j->role == JOURNAL_LEADING && j->now_ns >= j->heartbeat_ns)
        leader_heartbeat(j);
    else if (j->role == JOURNAL_LEADING && j->commit > j->told && j->now_ns >= j->notice_ns)
        leader_send_notice(j);
    if (j->role == JOURNAL_LEADING)
        journal_read_pump(j);
}
