/* journal_member_act: carries out the actions of one step of the core. Frames are sent at once,
 * records are passed to the acceptor's writer, which reports when they are durable, chosen entries
 * to the applier, and answers to waiting callers. */
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/base/rand.h"
#include "common/http/lost_time.h"
#include "meta/model/entry.h"
#include "meta/replica/clock_wait.h"
#include "meta/replica/journal_member_impl.h"
#include <stdlib.h>
#include <string.h>

/* ---- references to entries ---- */

static void entry_free(struct journal_entry *e)
{
    free(e);
}

struct journal_entry *journal_entry_make(void *arg, const uint8_t *bytes, uint32_t len)
{
    struct journal_entry *e = malloc(sizeof(*e) + len);

    (void)arg;
    if (e == NULL)
        return NULL;
    *e = (struct journal_entry){
        .refs = 1, .len = len, .bytes = (const uint8_t *)(e + 1), .free = entry_free
    };
    memcpy(e + 1, bytes, len);
    return e;
}

/* ---- sending frames ---- */

static void act_send(struct journal_member *m, const struct journal_send *send)
{
    int r;

    m->frame.len = 0;
    r = journal_msg_encode(&m->head, &send->msg, &m->frame);
    if (r < 0) /* Without memory the frame is dropped like a lost one. */
        vs_warn("metadata (journal): a message of kind %u is not sent: %s", send->msg.kind,
                vs_err_text(r));
    else
        m->config.link->send(m->config.link, send->to, m->frame.data, m->frame.len);
}

/* ---- storing records ---- */

int member_batch_fill(struct acceptor_job *job, struct acceptor_store *store)
{
    struct member_batch *b = vs_container_of(job, struct member_batch, job);
    int r = 0;

    for (unsigned n = 0; n < b->count && r == 0; n++) {
        const struct journal_item *i = &b->item[n];

        r = acceptor_slot_put(store, i->slot, &i->ballot, i->entry != NULL ? i->entry->bytes : NULL,
                              i->entry != NULL ? i->entry->len : 0);
    }
    if (r == 0)
        r = acceptor_head_put(store, &b->promised, b->first);
    /* The core relies on this batch. Without it the replica could break a promise. */
    if (r < 0) {
        vs_error("metadata (journal): a record cannot be stored: %s -> stopping, to keep its "
                 "promises; free some memory, then restart",
                 vs_err_text(r));
        abort();
    }
    return 0;
}

void member_batch_written(struct acceptor_job *job, int err)
{
    struct member_batch *b = vs_container_of(job, struct member_batch, job);
    struct journal_member *m = b->member;

    VS_ASSERT(err == 0);
    pthread_mutex_lock(&m->lock);
    vs_list_add_tail(&m->written, &b->job.link);
    member_run_here(m);
}

void member_batch_free(struct member_batch *b)
{
    for (unsigned n = 0; n < b->count; n++)
        journal_entry_put(b->item[n].entry);
    free(b);
}

static void act_persist(struct journal_member *m)
{
    const struct journal_actions *out = m->out;
    struct member_batch *b = malloc(sizeof(*b) + out->puts * sizeof(b->item[0]));

    if (b == NULL) {
        vs_error("metadata (journal): out of memory for records -> stopping; free some memory, "
                 "then restart");
        abort();
    }
    *b = (struct member_batch){
        .job = { .fill = member_batch_fill, .done = member_batch_written, .weight = out->puts },
        .member = m,
        .persist = out->persist,
        .first = out->first,
        .promised = out->promised,
        .count = out->puts
    };
    for (unsigned n = 0; n < out->puts; n++) {
        b->item[n] = out->put[n];
        journal_entry_get(b->item[n].entry);
    }
    pthread_mutex_lock(&m->lock);
    m->batches++;
    pthread_mutex_unlock(&m->lock);
    if (!m->writes_here || !acceptor_writer_run(m->config.writer, &b->job))
        acceptor_writer_submit(m->config.writer, &b->job);
    m->writes_here = false;
}

/* ---- applying entries, and snapshots ---- */

static void act_apply(struct journal_member *m, const struct journal_apply *a)
{
    struct meta_req *r = (struct meta_req *)(uintptr_t)a->token;

    if (a->token == MEMBER_TOKEN_RUN)
        r = NULL;
    m->applying[a->slot % JOURNAL_APPLIES_MAX] = journal_entry_get(a->entry);
    if (!m->applies_here || !journal_applier_run(m->applier, a->slot, a->entry, r))
        journal_applier_add(m->applier, a->slot, a->entry, r);
}

static void act_install(struct journal_member *m)
{
    if (m->config.link->install != NULL)
        m->config.link->install(m->config.link, m->out->install_from);
    else
        journal_member_no_snapshot(m);
}

/* ---- answering callers ---- */

static int answer_status(enum journal_answer_kind kind)
{
    switch (kind) {
    case JOURNAL_READ_NOW:
        return 0;
    case JOURNAL_NOT_LEADER:
        return -EREMOTE;
    case JOURNAL_BUSY:
        return -EAGAIN;
    case JOURNAL_UNKNOWN:
        return -ETIMEDOUT;
    }
    return -EIO;
}

/* The lowest bit of a token distinguishes reads from changes. */
static void act_answer(struct journal_member *m, const struct journal_answer *a)
{
    if (a->token == MEMBER_TOKEN_RUN) { /* It has failed, so the next change begins a run. */
        m->run_ballot = (struct paxos_ballot){ 0 };
    } else if (a->token & 1) {
        struct journal_member_read *r =
            (struct journal_member_read *)(uintptr_t)(a->token & ~UINT64_C(1));

        r->done(r, answer_status(a->kind));
    } else {
        struct meta_req *r = (struct meta_req *)(uintptr_t)a->token;

        r->status = answer_status(a->kind);
        r->done(r);
    }
}

static void note_leader(struct journal_member *m)
{
    const uint32_t before = m->leader, now = journal_leader(&m->journal);
    const uint32_t self = m->journal.config.pid;
    const enum journal_role role = journal_role(&m->journal);
    const bool is_candidate = role == JOURNAL_ASKING || role == JOURNAL_PREPARING;
    /* A candidate remembers its leader until there is a new one, which may take for ever. */
    const bool misses_leader = is_candidate && !m->is_candidate && now != 0 && now != self;

    m->leader = now;
    m->is_candidate = is_candidate;
    if ((now == before && !misses_leader) || m->journal.members < 2)
        return;
    if (now == 0 && before == self)
        vs_info("replica %u: no longer the leader -> changes wait for an election", self);
    else if (now == 0 || misses_leader)
        vs_info("replica %u: lost the leader, replica %u -> changes wait for an election", self,
                before);
    else if (now == self)
        vs_info("replica %u: won the election -> it is the leader", self);
    else
        vs_info("replica %u: replica %u won the election -> following it", self, now);
}

void member_act(struct journal_member *m)
{
    const struct journal_actions *out = m->out;

    note_leader(m);
    m->commit_seen = journal_commit(&m->journal);
    m->epoch_seen = m->journal.epoch;
    for (unsigned n = 0; n < out->sends; n++)
        act_send(m, &out->send[n]);
    if (out->persist != 0)
        act_persist(m);
    for (unsigned n = 0; n < out->applies; n++)
        act_apply(m, &out->apply[n]);
    if (out->flush)
        journal_applier_flush(m->applier);
    if (out->install_from != 0)
        act_install(m);
    if (out->config_epoch != 0 && m->config.link->config != NULL)
        m->config.link->config(m->config.link, out->config_epoch, out->config_from);
    for (unsigned n = 0; n < out->answers; n++)
        act_answer(m, &out->answer[n]);
}

/* A thread notices that it is not scheduled only when it wants to run. So it sleeps in short steps
 * while the leader is overdue, and reports each late wake-up. */
bool member_wait_for_timer(struct journal_member *m)
{
    const int64_t began_ns = vs_now_ns(m->config.clock);
    const int64_t real_began_ns = vs_now_ns(&vs_clock_system);
    int64_t probe_ns = journal_leader_overdue_ns(&m->journal);
    int64_t until_ns = journal_wake_ns(&m->journal);
    const bool has_peers = m->journal.members > 1;

    if (probe_ns < began_ns + LOST_TIME_SLEEP_NS)
        probe_ns = began_ns + LOST_TIME_SLEEP_NS;
    if (probe_ns < until_ns)
        until_ns = probe_ns;
    m->sleep_until_ns = until_ns;
    if (clock_wait_until(&m->wake, &m->lock, m->config.clock, until_ns))
        return false;
    if (has_peers && until_ns > began_ns) {
        const int64_t slept_ns = vs_now_ns(&vs_clock_system) - real_began_ns;

        lost_time_note_late_wake(slept_ns - (until_ns - began_ns));
    }
    return true;
}

void member_step(struct journal_member *m, struct journal_event *ev)
{
    ev->now_ns = vs_now_ns(m->config.clock);
    ev->lost_ns = vs_lost_ns();
    vs_rand_system(&ev->random, sizeof(ev->random));
    journal_step(&m->journal, ev, m->out);
    member_act(m);
}
