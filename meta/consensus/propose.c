/* propose: runs one operation on a register.
 *
 * Happy path: the first value of a new id is decided in one round trip; any other change is
 * promised, computed, and accepted.
 * Failure: after a refusal or a timeout the operation begins again with a higher round, after a
 * random back-off that grows; after PAXOS_ATTEMPTS_MAX attempts the result is unknown.
 * Implementations often get these rules wrong:
 *  - an answer counts only for the operation, epoch, phase and ballot that it repeats;
 *  - a value that is only reported, by a refused compare-and-set or a read, must be a chosen one:
 * it is written again unless everybody who promised has accepted it with the same ballot;
 *  - a restart may find its own change done: the last operations are part of the register. */
#include "meta/consensus/propose.h"
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/base/mutant.h"
#include <string.h>

#define ASK0_REPEATS 3

static bool is_majority(const struct paxos_propose *p, uint32_t mask)
{
    return (unsigned)__builtin_popcount(mask) * 2 > p->proposer->acceptors;
}

static uint32_t everybody(const struct paxos_propose *p)
{
    return (1u << p->proposer->acceptors) - 1;
}

static void set_timer(struct paxos_propose *p, uint32_t us, struct paxos_actions *ret)
{
    ret->timer_us = us;
    ret->timer = ++p->timer;
}

static void finish(struct paxos_propose *p, int status, struct paxos_actions *ret)
{
    p->state = PAXOS_DONE;
    p->timer++;
    *ret = (struct paxos_actions){ .done = true, .status = status };
}

static void send(struct paxos_propose *p, enum paxos_phase phase, uint32_t to,
                 struct paxos_actions *ret)
{
    ret->send_to = to;
    ret->ask = (struct paxos_ask){
        .id = p->wish.id, .seq = p->seq, .phase = (uint8_t)phase, .ballot = p->ballot
    };
    if (phase == PAXOS_ACCEPT0 || phase == PAXOS_ACCEPT)
        ret->ask.value = p->next;
    if (phase == PAXOS_ACCEPT)
        ret->ask.create = paxos_ballot_is_none(&p->at);
}

static void enter(struct paxos_propose *p, enum paxos_state state)
{
    p->state = state;
    p->said_yes = p->said_no = 0;
}

/* Set the timeout for answers, which grows with each attempt. An acceptor with a slow disk needs
 * time, and with a new ballot its late answer would be useless. */
static void set_patience(struct paxos_propose *p, struct paxos_actions *ret)
{
    unsigned doublings = p->attempts > 0 ? p->attempts - 1 : 0;

    set_timer(p,
              PAXOS_PATIENCE_US << (doublings < PAXOS_PATIENCE_DOUBLINGS
                                        ? doublings
                                        : PAXOS_PATIENCE_DOUBLINGS),
              ret);
}

/* ---- beginning an attempt ---- */

static void begin_fresh(struct paxos_propose *p, struct paxos_actions *ret)
{
    enter(p, PAXOS_ASKING0);
    /* After a change of epoch this still has the value that an abandoned attempt has found. */
    p->cur = (struct paxos_accepted){ 0 };
    p->ballot = (struct paxos_ballot){ .pid = p->proposer->pid, .inc = p->proposer->inc };
    if (PX_MUTANT == 9)
        p->ballot.inc = vs_id_inc(&p->wish.id);
    p->next = paxos_follow(&p->cur, &p->wish.op, p->wish.value, p->wish.value_len);
    send(p, PAXOS_ACCEPT0, everybody(p), ret);
    set_patience(p, ret);
}

static void begin_classic(struct paxos_propose *p, struct paxos_actions *ret)
{
    if (p->attempts++ >= PAXOS_ATTEMPTS_MAX) {
        finish(p, -ETIMEDOUT, ret);
        return;
    }
    enter(p, PAXOS_PREPARING);
    p->ballot = (struct paxos_ballot){ .round = ++p->round_seen,
                                       .pid = p->proposer->pid,
                                       .inc = p->proposer->inc };
    p->at = (struct paxos_ballot){ 0 };
    p->cur = (struct paxos_accepted){ 0 };
    p->uniform = true;
    send(p, PAXOS_PREPARE, everybody(p), ret);
    set_patience(p, ret);
}

static void begin_read(struct paxos_propose *p, struct paxos_actions *ret)
{
    enter(p, PAXOS_READING);
    /* By the incarnation these answers differ from late ones to an earlier process that used the
     * same sequence number. */
    p->ballot = (struct paxos_ballot){ .pid = p->proposer->pid, .inc = p->proposer->inc };
    p->at = (struct paxos_ballot){ 0 };
    p->cur = (struct paxos_accepted){ 0 };
    send(p, PAXOS_READ, everybody(p), ret);
    set_timer(p, PAXOS_HEDGE_US, ret);
}

/* Say whether phase 1 is unnecessary. Round 0 belongs to the process that made the id, in the same
 * incarnation, and is used for one value only. */
static bool may_skip_phase_1(const struct paxos_propose *p)
{
    const struct paxos_wish *wish = &p->wish;

    if (wish->goal != PAXOS_CREATE || vs_id_pid(&wish->id) != p->proposer->pid)
        return false;
    return (wish->fresh && vs_id_inc(&wish->id) == p->proposer->inc) || PX_MUTANT == 9;
}

static void begin(struct paxos_propose *p, struct paxos_actions *ret)
{
    p->epoch = p->proposer->epoch;
    if (p->wish.goal == PAXOS_LOOK)
        begin_read(p, ret);
    else if (may_skip_phase_1(p))
        begin_fresh(p, ret);
    else
        begin_classic(p, ret);
}

/* Wait after a refusal, because another proposer is active: 1, 2, 4 .. 64 ms, half of it random. */
static void back_off(struct paxos_propose *p, uint64_t draw, struct paxos_actions *ret)
{
    unsigned doublings = p->attempts > 0 ? p->attempts - 1 : 0;
    uint32_t us = PAXOS_BACKOFF_MAX_US;

    if (doublings < 6)
        us = PAXOS_BACKOFF_MIN_US << doublings;
    enter(p, PAXOS_WAITING);
    set_timer(p, us / 2 + (uint32_t)(draw % (us / 2 + 1)), ret);
}

/* ---- answers ---- */

/* Keep the value of an answer as the current one. */
static bool keep(struct paxos_propose *p, const struct paxos_answer *a)
{
    p->at = a->accepted_at;
    p->cur = a->accepted;
    p->version = a->accepted.version;
    if (p->wish.space == NULL)
        return true;
    if (a->accepted.value_len > p->wish.space_len)
        return false;
    if (a->accepted.value_len > 0)
        memcpy(p->wish.space, a->accepted.value, a->accepted.value_len);
    p->cur.value = p->wish.space;
    return true;
}

static int create_over(struct paxos_propose *p)
{
    struct paxos_accepted wanted = { .value = p->wish.value, .value_len = p->wish.value_len };

    if (paxos_ballot_is_none(&p->at)) {
        p->next = paxos_follow(&p->cur, &p->wish.op, p->wish.value, p->wish.value_len);
        return 0;
    }
    p->result = paxos_same_value(&p->cur, &wanted) ? 0 : -VS_EEXISTS_OTHER;
    return 1;
}

/* Apply the requested change to the current value. 0: p->next is the new value; 1: the value stays,
 * and p->result is the status. */
static int follow(struct paxos_propose *p)
{
    bool absent = paxos_ballot_is_none(&p->at);
    const uint8_t *value = NULL;
    size_t value_len = 0;
    uint64_t mine = paxos_op_version(&p->cur, &p->wish.op);
    int r;

    p->result = 0;
    p->version = mine != 0 ? mine : p->cur.version;
    if (mine != 0 || p->wish.goal == PAXOS_LOOK)
        return 1;
    if (p->wish.goal == PAXOS_CREATE)
        return create_over(p);
    r = p->wish.fn(p->wish.arg, absent ? NULL : p->cur.value, absent ? 0 : p->cur.value_len, &value,
                   &value_len);
    p->result = r < 0 ? r : 0;
    if (r != 0)
        return 1;
    p->next = paxos_follow(&p->cur, &p->wish.op, value, value_len);
    return 0;
}

static void promised_by_majority(struct paxos_propose *p, struct paxos_actions *ret)
{
    if (follow(p) != 0) {
        if (p->uniform || PX_MUTANT == 8) { /* The value is chosen already, or there is none. */
            finish(p, p->result, ret);
            return;
        }
        p->next = p->cur;
    } else {
        p->version = p->next.version;
    }
    enter(p, PAXOS_ACCEPTING);
    send(p, PAXOS_ACCEPT, everybody(p), ret);
    set_patience(p, ret);
}

static void on_promise(struct paxos_propose *p, unsigned from, const struct paxos_answer *a,
                       struct paxos_actions *ret)
{
    uint32_t bit = 1u << from;
    int order = paxos_ballot_cmp(&a->accepted_at, &p->at);

    if ((p->said_yes & bit) != 0)
        return;
    if (p->said_yes != 0 && order != 0)
        p->uniform = false;
    if (order > 0 && !keep(p, a)) {
        finish(p, -EMSGSIZE, ret);
        return;
    }
    p->said_yes |= bit;
    if (is_majority(p, p->said_yes))
        promised_by_majority(p, ret);
}

static void on_accepted(struct paxos_propose *p, unsigned from, struct paxos_actions *ret)
{
    p->said_yes |= 1u << from;
    if (!is_majority(p, p->said_yes))
        return;
    if (p->state == PAXOS_ASKING0) {
        p->result = 0;
        p->version = p->next.version;
    }
    /* Invariant I2: a chosen value is the one chosen before, or was made from it. */
    VS_ASSERT(p->next.version - p->cur.version <= 1);
    p->cur = p->next;
    p->at = p->ballot;
    finish(p, p->result, ret);
}

static void on_read(struct paxos_propose *p, unsigned from, const struct paxos_answer *a,
                    struct paxos_actions *ret)
{
    unsigned same = 0;

    p->said[from] = a->accepted_at;
    p->said_yes |= 1u << from;
    for (unsigned i = 0; i < p->proposer->acceptors; i++)
        if ((p->said_yes & 1u << i) != 0)
            same += paxos_ballot_cmp(&p->said[i], &a->accepted_at) == 0;
    if (PX_MUTANT == 5 && paxos_ballot_cmp(&a->accepted_at, &p->at) > 0)
        keep(p, a);
    if (PX_MUTANT == 5 && is_majority(p, p->said_yes)) {
        finish(p, 0, ret);
        return;
    }
    /* A majority has accepted the same ballot, so its value is chosen, and this answer has that
     * value. */
    if (same * 2 > p->proposer->acceptors)
        finish(p, keep(p, a) ? 0 : -EMSGSIZE, ret);
    else if ((p->said_yes | p->said_no) == everybody(p))
        begin_classic(p, ret);
}

static void on_refusal(struct paxos_propose *p, unsigned from, const struct paxos_answer *a,
                       uint64_t draw, struct paxos_actions *ret)
{
    uint32_t bit = 1u << from;

    if (a->phase == PAXOS_PREPARE && (p->said_yes & bit) != 0)
        return; /* The network has delivered the answer twice. The first one counts. */
    if (a->promised.round > p->round_seen)
        p->round_seen = a->promised.round;
    if ((p->said_yes & bit) == 0)
        p->said_no |= bit;
    if (is_majority(p, everybody(p) & ~p->said_no))
        return;
    if (p->state == PAXOS_ASKING0)
        begin_classic(p, ret);
    else
        back_off(p, draw, ret);
}

static const uint8_t phase_of[] = { [PAXOS_ASKING0] = PAXOS_ACCEPT0,
                                    [PAXOS_PREPARING] = PAXOS_PREPARE,
                                    [PAXOS_ACCEPTING] = PAXOS_ACCEPT,
                                    [PAXOS_READING] = PAXOS_READ,
                                    [PAXOS_DONE] = 0 };

static bool answer_counts(const struct paxos_propose *p, const struct paxos_head *head,
                          const struct paxos_answer *a)
{
    if (a->seq != p->seq || phase_of[p->state] == 0)
        return false;
    if (PX_MUTANT == 7)
        return true;
    return head->epoch == p->epoch && a->phase == phase_of[p->state] &&
           paxos_ballot_cmp(&a->ballot, &p->ballot) == 0 && vs_id_cmp(&a->id, &p->wish.id) == 0;
}

void paxos_propose_answer(struct paxos_propose *p, unsigned from, const struct paxos_head *head,
                          const struct paxos_answer *a, uint64_t draw, struct paxos_actions *ret)
{
    *ret = (struct paxos_actions){ 0 };
    VS_ASSERT(from < p->proposer->acceptors);
    if (a->word == PAXOS_SAYS_EPOCH) {
        ret->config = a->seq == p->seq && head->epoch > p->epoch && p->state != PAXOS_DONE;
        return;
    }
    if (!answer_counts(p, head, a))
        return;
    if (a->word != PAXOS_SAYS_OK)
        on_refusal(p, from, a, draw, ret);
    else if (p->state == PAXOS_PREPARING)
        on_promise(p, from, a, ret);
    else if (p->state == PAXOS_READING)
        on_read(p, from, a, ret);
    else
        on_accepted(p, from, ret);
}

/* ---- timers and changes of the configuration ---- */

void paxos_propose_timer(struct paxos_propose *p, uint32_t timer, uint64_t draw,
                         struct paxos_actions *ret)
{
    *ret = (struct paxos_actions){ 0 };
    if (timer != p->timer || p->state == PAXOS_DONE)
        return;
    switch (p->state) {
    case PAXOS_ASKING0:
        if (p->attempts++ >= ASK0_REPEATS) {
            begin_classic(p, ret);
            break;
        }
        send(p, PAXOS_ACCEPT0, everybody(p) & ~p->said_yes, ret);
        set_patience(p, ret);
        break;
    case PAXOS_WAITING:
    case PAXOS_READING:
        begin_classic(p, ret);
        break;
    default:
        p->attempts++;
        back_off(p, draw, ret);
        break;
    }
}

void paxos_propose_epoch(struct paxos_propose *p, struct paxos_actions *ret)
{
    *ret = (struct paxos_actions){ 0 };
    if (p->state != PAXOS_DONE && p->epoch != p->proposer->epoch)
        begin(p, ret);
}

void paxos_propose_start(struct paxos_propose *p, struct paxos_proposer *proposer,
                         const struct paxos_wish *wish, struct paxos_actions *ret)
{
    *ret = (struct paxos_actions){ 0 };
    VS_ASSERT(proposer->acceptors >= 1 && proposer->acceptors <= PAXOS_ACCEPTORS_MAX);
    VS_ASSERT(wish->goal != PAXOS_CHANGE || wish->fn != NULL);
    *p = (struct paxos_propose){
        .proposer = proposer, .wish = *wish, .seq = ++proposer->seq, .round_seen = wish->round
    };
    begin(p, ret);
}
