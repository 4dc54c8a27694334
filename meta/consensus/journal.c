/* journal: starts and ends a replica of the journal, and its step function. An event is passed to
 * the role that it concerns; then every role does what is possible now.
 *
 * Happy path: a follower gets the entries of its leader, stores them, and applies the chosen ones.
 * Failure modes: without messages from a leader it becomes a candidate; a higher ballot ends a
 * leader; a message of an older epoch is answered only with the newer epoch. Nothing here can fail:
 * entries for which there is no room are sent again later. */
#include "meta/consensus/journal.h"
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/base/mutant.h"
#include "meta/consensus/journal_state.h"
#include <string.h>

/* ---- start and end of a replica ---- */

int journal_init(struct journal *j, const struct journal_config *config,
                 const struct paxos_ballot *promised, uint64_t first)
{
    memset(j, 0, sizeof(*j));
    if (config->pid == 0 || config->ring < 8 || config->ring > JOURNAL_RING_MAX ||
        config->window < 1 || config->window > JOURNAL_WINDOW_MAX ||
        config->window > config->ring / 2 || config->kept > config->ring / 2 || first < 1)
        return -EINVAL;
    j->config = *config;
    memset(config->slots, 0, config->ring * sizeof(*config->slots));
    memset(config->found, 0, config->ring * sizeof(*config->found));
    j->promised = *promised;
    j->round_seen = promised->round;
    j->first = first;
    return 0;
}

void journal_close(struct journal *j)
{
    if (j->config.slots == NULL)
        return;
    for (unsigned i = 0; i < j->config.ring; i++)
        journal_entry_put(j->config.slots[i].entry);
    journal_found_clear(j);
    memset(j, 0, sizeof(*j));
}

int journal_restore(struct journal *j, uint64_t slot, const struct paxos_ballot *ballot,
                    struct journal_entry *entry)
{
    struct journal_slot *s = journal_at(j, slot);

    if (slot < j->first || slot - j->first >= j->config.ring || paxos_ballot_is_none(ballot) ||
        paxos_ballot_cmp(ballot, &j->promised) > 0 || !paxos_ballot_is_none(&s->ballot))
        return -VS_ECORRUPT;
    *s = (struct journal_slot){ .ballot = *ballot, .entry = journal_entry_get(entry) };
    j->bytes += entry != NULL ? entry->len : 0;
    if (slot > j->last)
        j->last = slot;
    return 0;
}

int journal_start(struct journal *j, int64_t now_ns, uint64_t flushed, uint64_t installed)
{
    if (flushed + 1 < j->first)
        return -VS_EFORGOT; /* The acceptor has truncated slots that the namespace does not have. */
    if (flushed >= j->first && flushed > installed &&
        paxos_ballot_is_none(&journal_at(j, flushed)->ballot))
        /* An entry is stored before it is applied, so the acceptor must have lost some. */
        return -VS_EFORGOT;
    j->applying = j->applied = j->flushed = flushed;
    j->have = flushed;
    j->known = installed + 1;
    j->leader_seen_ns = now_ns - JOURNAL_ELECTION_MIN_NS;
    j->election_ns = now_ns + JOURNAL_ELECTION_MIN_NS;
    return 0;
}

enum journal_role journal_role(const struct journal *j)
{
    return j->role;
}

uint32_t journal_leader(const struct journal *j)
{
    return j->role == JOURNAL_LEADING ? j->config.pid : j->leader.pid;
}

uint64_t journal_commit(const struct journal *j)
{
    uint64_t commit = j->role == JOURNAL_LEADING ? j->commit : j->leader_commit;

    return commit > j->applied ? commit : j->applied;
}

/* ---- functions that the roles share ---- */

uint64_t journal_dirty(struct journal *j)
{
    if (!j->is_dirty) {
        if (j->issued == j->persisted)
            j->stall_ns = j->now_ns;
        j->is_dirty = true;
        j->out->persist = ++j->issued;
    }
    return j->issued;
}

struct journal_peer *journal_peer(struct journal *j, uint32_t pid)
{
    for (unsigned i = 0; i < j->members; i++)
        if (j->peer[i].pid == pid)
            return &j->peer[i];
    return NULL;
}

static void journal_on_message(struct journal *j, uint32_t from, const struct journal_msg *msg);

void journal_send(struct journal *j, uint32_t to, const struct journal_msg *msg)
{
    struct journal_msg m = *msg;

    m.epoch = j->epoch;
    if (to == j->config.pid) {
        journal_on_message(j, to, &m);
        return;
    }
    if (j->out->sends == JOURNAL_SENDS_MAX) {
        j->again = true; /* The message is dropped like a lost one, and will be sent again. */
        return;
    }
    j->out->send[j->out->sends++] = (struct journal_send){ .to = to, .msg = m };
}

void journal_nack(struct journal *j, uint32_t to, const struct journal_msg *request,
                  enum journal_nack reason)
{
    struct journal_msg nack = { .kind = JOURNAL_MSG_NACK,
                                .reason = reason,
                                .ballot = request->ballot,
                                .promised = j->promised,
                                .slot = j->first };

    if (reason == JOURNAL_NACK_PROMISED && paxos_ballot_cmp(&j->leader, &nack.promised) > 0)
        nack.promised = j->leader;
    journal_send(j, to, &nack);
}

void journal_answer(struct journal *j, uint64_t token, enum journal_answer_kind kind)
{
    VS_ASSERT(token != 0 && j->out->answers < JOURNAL_ANSWERS_MAX);
    j->out->answer[j->out->answers++] = (struct journal_answer){ .token = token, .kind = kind };
}

int64_t journal_soon_ns(struct journal *j, int64_t min_ns, int64_t max_ns)
{
    uint64_t spread = (uint64_t)(max_ns - min_ns);

    j->random = j->random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return j->now_ns + min_ns + (int64_t)((j->random >> 16) % (spread + 1));
}

uint64_t journal_majority(const struct journal *j, uint64_t v[JOURNAL_REPLICAS_MAX])
{
    /* An insertion sort, highest first, because there are only a few members. */
    for (unsigned i = 1; i < j->members; i++)
        for (unsigned k = i; k > 0 && v[k] > v[k - 1]; k--) {
            uint64_t higher = v[k];

            v[k] = v[k - 1];
            v[k - 1] = higher;
        }
    return v[j->members / 2];
}

bool journal_is_stalled(const struct journal *j)
{
    return j->issued > j->persisted && j->now_ns - j->stall_ns > JOURNAL_STALL_NS;
}

/* ---- events ---- */

static void journal_see(struct journal *j, const struct paxos_ballot *b)
{
    if (b->round > j->round_seen)
        j->round_seen = b->round;
}

/* True: the message has the current epoch and must be handled. */
static bool journal_check_epoch(struct journal *j, uint32_t from, const struct journal_msg *msg)
{
    bool is_config = msg->kind == JOURNAL_MSG_NACK && msg->reason == JOURNAL_NACK_CONFIG;

    if (msg->epoch > j->epoch) {
        j->out->config_epoch = msg->epoch;
        j->out->config_from = from;
        return false;
    }
    if (!j->is_open || !j->is_member || is_config)
        return false;
    if (msg->epoch < j->epoch) {
        if (msg->kind != JOURNAL_MSG_NACK)
            journal_nack(j, from, msg, JOURNAL_NACK_CONFIG);
        return false;
    }
    return journal_peer(j, from) != NULL;
}

static void journal_on_message(struct journal *j, uint32_t from, const struct journal_msg *msg)
{
    if (!journal_check_epoch(j, from, msg))
        return;
    journal_see(j, &msg->ballot);
    switch (msg->kind) {
    case JOURNAL_MSG_ASK:
        journal_on_ask(j, from, msg);
        break;
    case JOURNAL_MSG_ASKED:
        journal_on_asked(j, from, msg);
        break;
    case JOURNAL_MSG_PREPARE:
        journal_on_prepare(j, from, msg);
        break;
    case JOURNAL_MSG_PROMISE:
        journal_on_promise(j, from, msg);
        break;
    case JOURNAL_MSG_ACCEPT:
        journal_on_accept(j, from, msg);
        break;
    case JOURNAL_MSG_ACCEPTED:
        journal_on_accepted(j, from, msg);
        break;
    case JOURNAL_MSG_HEARTBEAT:
        journal_on_heartbeat(j, from, msg);
        break;
    case JOURNAL_MSG_HEARTBEAT_OK:
        journal_on_heartbeat_ok(j, from, msg);
        break;
    case JOURNAL_MSG_NACK:
        journal_see(j, &msg->promised);
        journal_on_nack(j, from, msg);
        break;
    default:
        break; /* Only a newer version knows this kind. */
    }
}

static void journal_on_persisted(struct journal *j, uint64_t persist)
{
    VS_ASSERT(persist <= j->issued);
    if (persist > j->persisted) {
        j->persisted = persist;
        j->stall_ns = j->now_ns;
    }
}

static void journal_on_applied(struct journal *j, uint64_t slot)
{
    VS_ASSERT(slot >= j->applied && slot <= j->applying);
    j->applied = slot;
}

static void journal_on_flushed(struct journal *j, uint64_t slot)
{
    VS_ASSERT(slot <= j->applied);
    j->is_flushing = false;
    if (slot > j->flushed)
        j->flushed = slot;
}

static void journal_on_no_snapshot(struct journal *j)
{
    j->installing = 0;
    j->election_ns = journal_soon_ns(j, JOURNAL_ELECTION_MIN_NS, JOURNAL_ELECTION_MAX_NS);
}

/* Take a new configuration. A change of the epoch ends leadership, because another set of replicas
 * gave the promises. */
static void journal_on_config(struct journal *j, const struct journal_event *ev)
{
    bool was_leading = j->role == JOURNAL_LEADING;

    VS_ASSERT(ev->count >= 1 && ev->count <= JOURNAL_REPLICAS_MAX && ev->epoch >= j->epoch);
    if (!(PX_MUTANT == 16 && was_leading)) {
        journal_step_down(j, JOURNAL_HEARTBEAT_NS, JOURNAL_ELECTION_MIN_NS);
        j->leader = (struct paxos_ballot){ 0 };
        j->leader_commit = 0;
    }
    j->promise.to = 0;
    j->ack = (struct paxos_ballot){ 0 }; /* Answers count only within one epoch. */
    j->epoch = ev->epoch;
    j->is_open = ev->open;
    j->members = ev->count;
    memset(j->peer, 0, sizeof(j->peer));
    for (unsigned i = 0; i < ev->count; i++) {
        j->peer[i].pid = ev->pids[i];
        j->peer[i].answered_ns = j->now_ns;
    }
    j->is_member = journal_peer(j, j->config.pid) != NULL;
    if (j->members == 1)
        /* This replica is the only member, so it need not wait for a leader. */
        j->election_ns = j->now_ns;
}

static void journal_dispatch(struct journal *j, const struct journal_event *ev)
{
    switch (ev->kind) {
    case JOURNAL_EV_TIMER:
        break;
    case JOURNAL_EV_MESSAGE:
        journal_on_message(j, ev->from, ev->msg);
        break;
    case JOURNAL_EV_PERSISTED:
        journal_on_persisted(j, ev->persist);
        break;
    case JOURNAL_EV_APPLIED:
        journal_on_applied(j, ev->slot);
        break;
    case JOURNAL_EV_FLUSHED:
        journal_on_flushed(j, ev->slot);
        break;
    case JOURNAL_EV_PROPOSE:
        journal_propose(j, ev);
        break;
    case JOURNAL_EV_READ:
        journal_read(j, ev->token);
        break;
    case JOURNAL_EV_NO_SNAPSHOT:
        journal_on_no_snapshot(j);
        break;
    case JOURNAL_EV_CONFIG:
        journal_on_config(j, ev);
        break;
    }
}

static int64_t journal_sooner(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* Time in which this process was not scheduled is no evidence against a peer or a disk, so every
 * timeout that ends a leadership or an election is extended by it. Heartbeats and repetitions keep
 * their times, because the peers may not have lost any. Safety depends on no timer. */
static void journal_excuse_lost_time(struct journal *j, int64_t total_ns)
{
    const int64_t lost_ns = total_ns - j->lost_ns;

    VS_ASSERT(lost_ns >= 0);
    j->lost_ns = total_ns;
    if (lost_ns == 0 || j->members <= 1)
        return;
    j->election_ns += lost_ns;
    if (j->progress_until_ns != 0)
        j->progress_until_ns += lost_ns;
    j->leader_seen_ns = journal_sooner(j->leader_seen_ns + lost_ns, j->now_ns);
    j->stall_ns = journal_sooner(j->stall_ns + lost_ns, j->now_ns);
    for (unsigned i = 0; i < j->members; i++)
        j->peer[i].answered_ns = journal_sooner(j->peer[i].answered_ns + lost_ns, j->now_ns);
}

void journal_step(struct journal *j, const struct journal_event *ev, struct journal_actions *out)
{
    struct paxos_ballot before = j->promised;

    out->sends = out->puts = out->applies = out->answers = out->items = 0;
    out->persist = out->config_epoch = 0;
    out->flush = false;
    out->install_from = out->config_from = 0;
    j->out = out;
    j->now_ns = ev->now_ns;
    j->random = ev->random;
    j->is_dirty = j->again = false;

    journal_excuse_lost_time(j, ev->lost_ns);
    journal_dispatch(j, ev);
    journal_acceptor_pump(j);
    journal_candidate_pump(j);
    journal_leader_pump(j);
    journal_follower_pump(j);

    /* invariant I3 of docs/CHUNKPAXOS.md */
    VS_ASSERT(paxos_ballot_cmp(&j->promised, &before) >= 0);
    out->promised = j->promised;
    out->first = j->first;
    j->out = NULL;
}

int64_t journal_leader_overdue_ns(const struct journal *j)
{
    const bool has_peers = j->is_open && j->is_member && j->members > 1;

    if (!has_peers || j->role == JOURNAL_LEADING)
        return INT64_MAX;
    return j->leader_seen_ns + 3 * JOURNAL_HEARTBEAT_NS;
}

int64_t journal_wake_ns(const struct journal *j)
{
    int64_t wake = j->election_ns;

    if (j->again)
        return j->now_ns;
    if (!j->is_open || !j->is_member)
        return j->now_ns + JOURNAL_ELECTION_MAX_NS;
    switch (j->role) {
    case JOURNAL_FOLLOWER:
        break;
    case JOURNAL_ASKING:
    case JOURNAL_PREPARING:
        wake = journal_sooner(wake, j->resend_ns);
        break;
    case JOURNAL_LEADING:
        wake = journal_leader_wake_ns(j); /* Messages are sent again at this time, too. */
        break;
    }
    return wake;
}
