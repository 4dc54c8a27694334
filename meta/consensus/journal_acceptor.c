/* journal_acceptor: stores promises and entries, and answers only when they are durable.
 *
 * There is one promise for all slots, and one record per slot. Happy path: a record or a promise is
 * put into the batch of this step, and the sender gets its answer when the batch is durable.
 * Failure modes: a lower ballot is refused, and the answer has the promise. A slot that is not kept
 * any more is refused, and the answer has the lowest kept one; with an empty answer the candidate
 * could replace a chosen entry by a no-op. If the ring is full, the message is ignored as if it was
 * lost. Pure. */
#include "common/base/assert.h"
#include "common/base/mutant.h"
#include "meta/consensus/journal_state.h"

/* ---- phase 1: promises ---- */

void journal_on_prepare(struct journal *j, uint32_t from, const struct journal_msg *msg)
{
    int c = paxos_ballot_cmp(&msg->ballot, &j->promised);

    /* This is the same ballot again: its candidate has lost the answer, or needs the next part of
     * it. */
    if (c < 0 || msg->ballot.pid != from || msg->ballot.round == 0) {
        journal_nack(j, from, msg, JOURNAL_NACK_PROMISED);
        return;
    }
    if (msg->slot < j->first && PX_MUTANT != 15) {
        journal_nack(j, from, msg, JOURNAL_NACK_SNAPSHOT);
        return;
    }
    /* A repeated request is no progress: its candidate may be unable to receive anything. */
    if (c > 0) {
        j->promised = msg->ballot;
        j->progress_until_ns = j->now_ns + JOURNAL_ELECTION_MIN_NS;
        journal_dirty(j);
    } else if (msg->slot > j->promise.slot) {
        j->progress_until_ns = j->now_ns + JOURNAL_PREPARE_MIN_NS;
    }
    j->promise.to = from;
    j->promise.ballot = msg->ballot;
    j->promise.slot = msg->slot;
    j->promise.persist = j->issued;
}

/* Fill one message with the records from `slot` on. Returns the slot where the next message begins,
 * or 0 after the last record. */
static uint64_t acceptor_tell(struct journal *j, uint64_t slot, struct journal_msg *msg)
{
    size_t bytes = 0;

    msg->items = &j->out->item[j->out->items];
    if (slot < j->first)
        slot = j->first;
    for (; slot <= j->last; slot++) {
        const struct journal_slot *s = journal_at(j, slot);

        if (paxos_ballot_is_none(&s->ballot))
            continue;
        bytes += s->entry != NULL ? s->entry->len : 0;
        if (msg->item_count == JOURNAL_ITEMS_MAX || j->out->items == JOURNAL_OUT_ITEMS ||
            (msg->item_count > 0 && bytes > JOURNAL_ITEM_BYTES_MAX))
            return slot;
        j->out->item[j->out->items++] =
            (struct journal_item){ .slot = slot, .ballot = s->ballot, .entry = s->entry };
        msg->item_count++;
    }
    return 0;
}

/* Send the promise once it is durable, with the current records. A record that was added since the
 * promise can only have this same ballot. */
static void acceptor_promise(struct journal *j)
{
    struct journal_msg msg = { .kind = JOURNAL_MSG_PROMISE,
                               .ballot = j->promised,
                               .slot = j->promise.slot,
                               .have = j->applied };
    uint32_t to = j->promise.to;

    if (to == 0 || j->promise.persist > j->persisted)
        return;
    j->promise.to = 0;
    if (paxos_ballot_cmp(&j->promise.ballot, &j->promised) != 0)
        return; /* A higher ballot was promised since, which may not be durable yet. */
    if (msg.slot < j->first && PX_MUTANT != 15) {
        journal_nack(j, to, &msg, JOURNAL_NACK_SNAPSHOT); /* The slots were truncated since. */
        return;
    }
    msg.next = acceptor_tell(j, msg.slot, &msg);
    journal_send(j, to, &msg);
}

/* ---- phase 2: entries ---- */

/* Accept an entry. JOURNAL_HELD: the slot has this record already, and its `persist` names the
 * batch. */
enum journal_verdict journal_accept(struct journal *j, const struct paxos_ballot *b, uint64_t slot,
                                    struct journal_entry *e)
{
    struct journal_slot *s = journal_at(j, slot);

    if (paxos_ballot_cmp(b, &j->promised) < 0)
        return JOURNAL_REFUSED;
    if (slot < j->first)
        return JOURNAL_BELOW;
    if (slot - j->first >= j->config.ring || j->out->puts == JOURNAL_PUTS_MAX)
        return JOURNAL_FULL;
    if (paxos_ballot_cmp(b, &s->ballot) == 0)
        return JOURNAL_HELD;
    /* Invariant I3: no record has a higher ballot than the promise. */
    VS_ASSERT(paxos_ballot_cmp(b, &s->ballot) > 0);
    j->promised = *b;
    if (s->token != 0) /* This replica has proposed it as an earlier leader, and a caller waits. */
        journal_answer(j, s->token, JOURNAL_UNKNOWN);
    if (s->entry != NULL)
        j->bytes -= s->entry->len;
    journal_entry_put(s->entry);
    *s = (struct journal_slot){ .ballot = *b,
                                .entry = journal_entry_get(e),
                                .persist = journal_dirty(j) };
    if (e != NULL)
        j->bytes += e->len;
    if (slot > j->last)
        j->last = slot;
    j->out->put[j->out->puts++] =
        (struct journal_item){ .slot = slot, .ballot = *b, .entry = s->entry };
    return JOURNAL_TAKEN;
}

void journal_on_accept(struct journal *j, uint32_t from, const struct journal_msg *msg)
{
    bool is_below = false, is_new = false;

    if (msg->ballot.pid != from || msg->item_count == 0)
        return;
    for (unsigned i = 0; i < msg->item_count; i++) {
        enum journal_verdict v =
            journal_accept(j, &msg->ballot, msg->items[i].slot, msg->items[i].entry);

        if (v == JOURNAL_REFUSED) {
            journal_nack(j, from, msg, JOURNAL_NACK_PROMISED);
            return;
        }
        is_below |= v == JOURNAL_BELOW;
        is_new |= v == JOURNAL_TAKEN;
    }
    if (is_below)
        journal_nack(j, from, msg, JOURNAL_NACK_SNAPSHOT);
    if (paxos_ballot_cmp(&j->ack, &msg->ballot) != 0 || !is_new)
        /* All slots are acknowledged again to the new leader, even if it knows some already. */
        j->acked = 0;
    j->ack = msg->ballot;
    /* Only refusals of acceptors, its own included, tell a leader that it was deposed
     * (leader_on_nack). Messages of other leaders to its acceptor do not. */
    if (j->role != JOURNAL_LEADING)
        journal_follow(j, msg);
}

/* Return the last slot up to which all are durably accepted with `b`, or applied. The result is
 * cached for the last `b`, which rarely changes. */
uint64_t journal_have(struct journal *j, const struct paxos_ballot *b)
{
    if (paxos_ballot_cmp(b, &j->have_ballot) != 0) {
        j->have_ballot = *b;
        j->have = 0;
    }
    if (j->have < j->applied)
        j->have = j->applied;
    while (j->have < j->last) {
        const struct journal_slot *s = journal_at(j, j->have + 1);

        if (paxos_ballot_cmp(&s->ballot, b) != 0 || (s->persist > j->persisted && PX_MUTANT != 4))
            break;
        j->have++;
    }
    return j->have;
}

static void acceptor_ack(struct journal *j)
{
    struct journal_msg msg = { .kind = JOURNAL_MSG_ACCEPTED,
                               .ballot = j->ack,
                               .flushed = j->flushed };

    if (paxos_ballot_is_none(&j->ack))
        return;
    msg.have = journal_have(j, &j->ack);
    if (msg.have <= j->acked)
        return;
    j->acked = msg.have;
    journal_send(j, j->ack.pid, &msg);
}

void journal_acceptor_pump(struct journal *j)
{
    if (!j->is_open || !j->is_member)
        return;
    acceptor_promise(j);
    acceptor_ack(j);
}

/* ---- truncation: deleting old slots ---- */

/* Delete slots that a majority, this replica included, has applied and made durable. A member that
 * needs them gets a snapshot, which can be made at any time. Many slots are deleted at once,
 * because each truncation costs a batch, and `kept` slots stay for replicas that were down, unless
 * the entries take too many bytes. */
void journal_truncate(struct journal *j)
{
    uint64_t gone = j->safe < j->flushed ? j->safe : j->flushed;
    bool is_tight = j->bytes > j->config.ring_bytes / 2;
    uint64_t step = is_tight ? 1 : j->config.ring / 8;
    uint64_t kept = is_tight ? 0 : j->config.kept;

    if (gone + 1 < j->first + kept + step)
        return;
    if (j->out->puts > 0 || j->out->items > 0)
        return; /* The entries of this step's actions must stay valid. */
    gone -= kept;
    for (unsigned n = 0; n < j->config.ring && j->first + n <= gone; n++) {
        struct journal_slot *s = journal_at(j, j->first + n);

        if (s->entry != NULL)
            j->bytes -= s->entry->len;
        journal_entry_put(s->entry);
        *s = (struct journal_slot){ 0 };
    }
    j->first = gone + 1;
    if (j->last < j->first)
        j->last = 0;
    VS_ASSERT(j->first <= j->flushed + 1);
    journal_dirty(j);
}
