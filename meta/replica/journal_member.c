/* journal_member: starts and stops a replica of the journal; its queues and its thread. */
#include "meta/replica/journal_member.h"
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/memory_size.h"
#include "common/os/thread.h"
#include "meta/model/entry.h"
#include "meta/names/feed.h"
#include "meta/replica/journal_member_impl.h"
#include <stdlib.h>
#include <string.h>

/* ---- requests and messages that arrive ---- */

void member_wake(struct journal_member *m)
{
    if (!m->is_lent) /* Otherwise the thread is woken when the core is given back. */
        pthread_cond_signal(&m->wake);
    pthread_mutex_unlock(&m->lock);
}

void journal_member_change(struct journal_member *m, struct meta_req *r)
{
    bool is_full;

    pthread_mutex_lock(&m->lock);
    VS_ASSERT(!m->is_stopping && r->op == META_CHANGE);
    is_full = m->change_count == JOURNAL_MEMBER_CHANGES_MAX;
    r->status = is_full ? -EAGAIN : 0;
    m->change_count += !is_full;
    /* The thread answers refused changes, too, because this call must not run callbacks. */
    vs_list_add_tail(is_full ? &m->refused : &m->changes, &r->link);
    member_wake(m);
}

void journal_member_read(struct journal_member *m, struct journal_member_read *r)
{
    pthread_mutex_lock(&m->lock);
    VS_ASSERT(!m->is_stopping);
    vs_list_add_tail(&m->reads, &r->link);
    member_wake(m);
}

int journal_member_receive(struct journal_member *m, uint32_t from, const void *frame, size_t len)
{
    struct member_message *msg = malloc(sizeof(*msg));
    struct paxos_head head;
    int r = -ENOMEM;

    if (msg == NULL)
        return r;
    msg->from = from;
    r = journal_msg_decode(frame, len, &head, &msg->msg, msg->item, journal_entry_make, NULL);
    if (r < 0) {
        free(msg);
        return r;
    }
    pthread_mutex_lock(&m->lock);
    if (m->is_stopping || m->message_count == JOURNAL_MEMBER_MESSAGES_MAX || head.pid != from ||
        memcmp(&head.cluster, &m->head.cluster, sizeof(head.cluster)) != 0) {
        r = head.pid == from ? -ENOBUFS : -VS_ECORRUPT;
        pthread_mutex_unlock(&m->lock);
        journal_msg_put(&msg->msg);
        free(msg);
        return r;
    }
    m->message_count++;
    vs_list_add_tail(&m->messages, &msg->link);
    member_run_here(m);
    return 0;
}

void journal_member_no_snapshot(struct journal_member *m)
{
    pthread_mutex_lock(&m->lock);
    m->has_no_snapshot = true;
    member_wake(m);
}

void journal_member_configure(struct journal_member *m, const struct member_set *set, bool open)
{
    pthread_mutex_lock(&m->lock);
    m->next = *set;
    m->is_next_open = open;
    m->is_configured = true;
    pthread_cond_signal(&m->wake);
    while (m->is_configured && !m->is_stopping)
        pthread_cond_wait(&m->in_effect, &m->lock);
    pthread_mutex_unlock(&m->lock);
}

static void member_applied(void *arg, uint64_t slot)
{
    struct journal_member *m = arg;

    m->applied_seen = slot;
    pthread_mutex_lock(&m->lock);
    m->applied = slot;
    member_run_here(m);
}

static void member_flushed(void *arg, uint64_t slot)
{
    struct journal_member *m = arg;

    pthread_mutex_lock(&m->lock);
    m->flushed = slot;
    member_wake(m);
}

static void member_failed(void *arg, int err)
{
    struct journal_member *m = arg;

    vs_error("metadata (namespace): applying a change failed: %s -> this replica does not vote "
             "until it is restarted and replays the journal; check the disk first",
             vs_err_text(err));
    m->failed_seen = err;
    pthread_mutex_lock(&m->lock);
    m->is_failed = true;
    member_wake(m);
}
void journal_member_resign(struct journal_member *m)
{
    pthread_mutex_lock(&m->lock);
    m->is_resigned = true;
    member_wake(m);
}

void journal_member_pause(struct journal_member *m, bool is_paused)
{
    pthread_mutex_lock(&m->lock);
    m->wants_pause = is_paused;
    member_wake(m);
}

uint32_t journal_member_leader(struct journal_member *m)
{
    return m->leader;
}

uint64_t journal_member_applied(struct journal_member *m)
{
    return m->applied_seen;
}

int journal_member_failed(struct journal_member *m)
{
    return m->failed_seen;
}

void journal_member_state(struct journal_member *m, uint64_t *ret_epoch, uint64_t *ret_commit)
{
    *ret_epoch = m->epoch_seen;
    *ret_commit = m->commit_seen;
}

/* ---- the thread ---- */

/* Work that was taken from the queues. The lists are empty again when all of it is done. */
struct member_work {
    struct vs_list messages, refused, reads, written;
    uint64_t applied, flushed;
    bool has_no_snapshot, is_failed, is_stopping;
};
#define MEMBER_WORK_INIT(w)                                                                        \
    {                                                                                              \
        .messages = VS_LIST_INIT((w).messages), .refused = VS_LIST_INIT((w).refused),              \
        .reads = VS_LIST_INIT((w).reads), .written = VS_LIST_INIT((w).written)                     \
    }

static bool member_has_work(const struct journal_member *m)
{
    return m->is_configured || !vs_list_empty(&m->messages) || !vs_list_empty(&m->changes) ||
           !vs_list_empty(&m->refused) || !vs_list_empty(&m->reads) ||
           !vs_list_empty(&m->written) || m->has_no_snapshot || m->is_failed || m->is_resigned ||
           m->is_stopping || m->applied > m->journal.applied || m->flushed > m->journal.flushed ||
           m->wants_pause != m->is_paused;
}

/* Wait for work, for the time of the next timer, and until no caller uses the core. The thread
 * holds m->lock. */
static void member_sleep(struct journal_member *m)
{
    bool is_due = false;

    m->is_idle = true;
    while (m->is_lent || (!is_due && !member_has_work(m))) {
        m->is_wanted = m->is_lent;
        if (m->is_lent) {
            m->sleep_until_ns = INT64_MAX;
            pthread_cond_wait(&m->wake, &m->lock);
            is_due = false;
        } else {
            is_due = member_wait_for_timer(m);
        }
    }
    m->is_idle = m->is_wanted = false;
}

/* Take the waiting work. The caller holds m->lock. */
static void member_take(struct journal_member *m, struct member_work *w)
{
    vs_list_splice_tail(&w->messages, &m->messages);
    vs_list_splice_tail(&m->pending, &m->changes);
    vs_list_splice_tail(&w->refused, &m->refused);
    vs_list_splice_tail(&w->reads, &m->reads);
    vs_list_splice_tail(&w->written, &m->written);
    m->message_count = 0;
    w->applied = m->applied;
    w->flushed = m->flushed;
    w->has_no_snapshot = m->has_no_snapshot;
    w->is_failed = m->is_failed || m->is_resigned;
    w->is_stopping = m->is_stopping;
    m->has_no_snapshot = m->is_failed = m->is_resigned = false;
}

static void member_on_written(struct journal_member *m, struct vs_list *written)
{
    struct acceptor_job *job;

    while ((job = vs_list_first(written, struct acceptor_job, link)) != NULL) {
        struct member_batch *b = vs_container_of(job, struct member_batch, job);
        struct journal_event ev = { .kind = JOURNAL_EV_PERSISTED, .persist = b->persist };

        vs_list_del(&job->link);
        member_batch_free(b);
        pthread_mutex_lock(&m->lock);
        m->batches--;
        pthread_mutex_unlock(&m->lock);
        member_step(m, &ev);
    }
}

static void member_put_applied(struct journal_member *m, uint64_t slot)
{
    for (; m->put_to < slot; m->put_to++) {
        struct journal_entry **e = &m->applying[(m->put_to + 1) % JOURNAL_APPLIES_MAX];

        journal_entry_put(*e);
        *e = NULL;
    }
}

static void member_on_namespace(struct journal_member *m, const struct member_work *w)
{
    struct journal_event applied = { .kind = JOURNAL_EV_APPLIED, .slot = w->applied };
    struct journal_event flushed = { .kind = JOURNAL_EV_FLUSHED, .slot = w->flushed };
    struct journal_event no_snapshot = { .kind = JOURNAL_EV_NO_SNAPSHOT };

    if (w->applied > m->journal.applied) {
        member_put_applied(m, w->applied);
        member_step(m, &applied);
    }
    if (w->flushed > m->journal.flushed)
        member_step(m, &flushed);
    if (w->has_no_snapshot)
        member_step(m, &no_snapshot);
}

static void member_on_messages(struct journal_member *m, struct vs_list *messages)
{
    struct member_message *msg;

    while ((msg = vs_list_first(messages, struct member_message, link)) != NULL) {
        struct journal_event ev = { .kind = JOURNAL_EV_MESSAGE,
                                    .from = msg->from,
                                    .msg = &msg->msg };

        vs_list_del(&msg->link);
        member_step(m, &ev);
        journal_msg_put(&msg->msg);
        free(msg);
    }
}

static void member_configure(struct journal_member *m, bool is_open)
{
    const struct member_set *set = &m->config.set;
    uint32_t pid[MEMBER_SET_MAX];
    struct journal_event ev = { .kind = JOURNAL_EV_CONFIG,
                                .epoch = set->epoch,
                                .pids = pid,
                                .count = set->count,
                                .open = is_open };

    for (unsigned i = 0; i < set->count; i++)
        pid[i] = set->member[i].pid;
    member_step(m, &ev);
}

static bool member_votes(const struct journal_member *m)
{
    return !m->config.is_closed && !m->has_failed && !m->is_paused;
}

/* Use the configuration that another thread has set. Only this thread uses m->config. */
static void member_take_config(struct journal_member *m)
{
    struct journal_member_config *c = &m->config;

    pthread_mutex_lock(&m->lock);
    if (m->wants_pause != m->is_paused) {
        m->is_paused = m->wants_pause;
        pthread_mutex_unlock(&m->lock);
        member_configure(m, member_votes(m));
        pthread_mutex_lock(&m->lock);
    }
    if (m->is_configured && m->next.epoch >= c->set.epoch) {
        c->set = m->next;
        c->is_closed = !m->is_next_open;
        pthread_mutex_unlock(&m->lock);
        member_configure(m, member_votes(m));
        pthread_mutex_lock(&m->lock);
    }
    m->is_configured = false;
    pthread_cond_broadcast(&m->in_effect);
    pthread_mutex_unlock(&m->lock);
}

/* Take the waiting work and do it. The caller holds m->lock, which is released meanwhile. */
static void member_work(struct journal_member *m, struct member_work *w)
{
    struct journal_event tick = { .kind = JOURNAL_EV_TIMER };

    member_take(m, w);
    pthread_mutex_unlock(&m->lock);
    member_take_config(m);
    member_on_refused(&w->refused);
    member_on_messages(m, &w->messages);
    member_on_written(m, &w->written);
    member_on_namespace(m, w);
    member_on_reads(m, &w->reads);
    m->has_failed |= w->is_failed;
    if (w->is_failed || w->is_stopping)
        member_configure(m, false); /* This also answers the waiting requests. */
    else if (vs_now_ns(m->config.clock) >= journal_wake_ns(&m->journal))
        member_step(m, &tick);
    member_on_changes(m);
    pthread_mutex_lock(&m->lock);
}

static void *member_main(void *arg)
{
    struct journal_member *m = arg;
    struct member_work w = MEMBER_WORK_INIT(w);

    pthread_setname_np(pthread_self(), "vs-journal");
    member_configure(m, !m->config.is_closed);
    pthread_mutex_lock(&m->lock);
    while (!w.is_stopping) {
        member_sleep(m);
        member_work(m, &w);
    }
    pthread_mutex_unlock(&m->lock);
    return NULL;
}

/* ---- work on the thread that brings it ---- */

/* End the loan of the core. This releases m->lock. */
static void member_give_back(struct journal_member *m)
{
    m->is_lent = false;
    if (m->is_wanted || member_has_work(m) || journal_wake_ns(&m->journal) < m->sleep_until_ns)
        pthread_cond_signal(&m->wake);
    pthread_mutex_unlock(&m->lock);
}

void member_run_here(struct journal_member *m)
{
    struct member_work w = MEMBER_WORK_INIT(w);

    if (!m->is_idle || m->is_lent || m->is_stopping || m->is_configured) {
        member_wake(m);
        return;
    }
    m->is_lent = true;
    member_work(m, &w);
    member_give_back(m);
}

/* A change is proposed and written, then applied, then its slot is noted as applied. */
#define MEMBER_ROUNDS_HERE 3

bool journal_member_change_here(struct journal_member *m, struct meta_req *r)
{
    struct member_work w = MEMBER_WORK_INIT(w);

    VS_ASSERT(r->op == META_CHANGE);
    pthread_mutex_lock(&m->lock);
    if (!m->is_idle || m->is_lent || member_has_work(m)) {
        pthread_mutex_unlock(&m->lock);
        return false;
    }
    m->is_lent = true;
    m->writes_here = m->applies_here = true;
    m->change_count++;
    vs_list_add_tail(&m->changes, &r->link);
    for (unsigned n = 0; n < MEMBER_ROUNDS_HERE && member_has_work(m) && !m->is_stopping; n++)
        member_work(m, &w);
    m->writes_here = m->applies_here = false;
    member_give_back(m);
    return true;
}

/* ---- start and stop ---- */

#define REFILL_SLOTS_MAX 4096

static int member_load_slot(void *arg, uint64_t slot, const struct paxos_ballot *ballot,
                            const uint8_t *entry, size_t entry_len)
{
    struct journal_member *m = arg;
    struct journal_entry *e = NULL;
    int r;

    if (slot < m->journal.first)
        return 0; /* This slot is older than the snapshot of the namespace. */
    if (entry_len > 0) {
        e = journal_entry_make(NULL, entry, (uint32_t)entry_len);
        if (e == NULL)
            return -ENOMEM;
    }
    r = journal_restore(&m->journal, slot, ballot, e);
    journal_entry_put(e);
    return r;
}

/* Put the last applied entries back into their feed, so that the metadata log on the nodes can
 * continue where it was before this start. */
static void member_refill_entries(struct journal_member *m, uint64_t applied)
{
    /* The slot of an installed snapshot holds a placeholder, not the entry that was chosen. */
    uint64_t after = m->config.installed;

    if (m->config.entries == NULL || after > applied)
        return;
    if (after + 1 < m->journal.first)
        after = m->journal.first - 1;
    if (applied - after > REFILL_SLOTS_MAX)
        after = applied - REFILL_SLOTS_MAX;
    feed_begin(m->config.entries, after);
    for (uint64_t slot = after + 1; slot <= applied; slot++) {
        const struct journal_slot *s = journal_at(&m->journal, slot);

        if (paxos_ballot_is_none(&s->ballot))
            feed_begin(m->config.entries, slot);
        else
            feed_note_entry(m->config.entries, slot, s->entry != NULL ? s->entry->bytes : NULL,
                            s->entry != NULL ? s->entry->len : 0);
    }
}

static int member_load(struct journal_member *m)
{
    struct paxos_ballot promised = acceptor_promised(m->config.store);
    uint64_t ring_bytes = memory_scale(JOURNAL_MEMBER_RING_BYTES, UINT64_C(2) * NS_ENTRY_BYTES_MAX);
    uint32_t window = m->config.ring / 2;
    struct journal_config config = { .pid = m->head.pid,
                                     .inc = m->head.inc,
                                     .ring = m->config.ring,
                                     .window =
                                         window < JOURNAL_WINDOW_MAX ? window : JOURNAL_WINDOW_MAX,
                                     .kept = m->config.kept,
                                     .ring_bytes = ring_bytes,
                                     .slots = m->slots,
                                     .found = m->found };
    uint64_t flushed = journal_applier_slot(m->applier);
    int r;

    r = journal_init(&m->journal, &config, &promised, acceptor_first_slot(m->config.store));
    if (r == 0)
        r = acceptor_records_scan(m->config.store, 1, member_load_slot, m);
    if (r == 0)
        r = journal_start(&m->journal, vs_now_ns(m->config.clock), flushed, m->config.installed);
    /* A single replica cannot get a missing entry from another one. */
    for (uint64_t slot = flushed + 1; r == 0 && m->config.set.count == 1 && slot <= m->journal.last;
         slot++)
        if (paxos_ballot_is_none(&journal_at(&m->journal, slot)->ballot))
            r = -VS_ECORRUPT;
    if (r == 0)
        member_refill_entries(m, flushed);
    m->put_to = m->applied = m->flushed = flushed;
    m->applied_seen = flushed;
    return r;
}

static void member_free(struct journal_member *m)
{
    journal_close(&m->journal);
    journal_applier_free(m->applier);
    free(m->slots);
    free(m->found);
    free(m->out);
    vs_buf_close(&m->frame);
    vs_buf_close(&m->encoded);
    pthread_cond_destroy(&m->wake);
    pthread_cond_destroy(&m->in_effect);
    pthread_mutex_destroy(&m->lock);
    free(m);
}

static void member_init(struct journal_member *m, const struct journal_member_config *config)
{
    const struct acceptor_identity *id = acceptor_identity(config->store);

    m->config = *config;
    m->config.ring = config->ring > 0 ? config->ring : JOURNAL_MEMBER_RING;
    m->config.kept = config->kept > 0 ? config->kept : JOURNAL_MEMBER_KEPT;
    m->head = (struct paxos_head){ .cluster = id->cluster, .pid = id->pid, .inc = id->inc };
    vs_list_init(&m->messages);
    vs_list_init(&m->changes);
    vs_list_init(&m->refused);
    vs_list_init(&m->pending);
    vs_list_init(&m->reads);
    vs_list_init(&m->written);
    pthread_mutex_init(&m->lock, NULL); /* These calls cannot fail on Linux. */
    vs_cond_init(&m->wake);
    pthread_cond_init(&m->in_effect, NULL);
}

int journal_member_open(struct journal_member **ret, const struct journal_member_config *config)
{
    struct journal_member *m = calloc(1, sizeof(*m));
    struct journal_applier_calls calls = { .applied = member_applied,
                                           .flushed = member_flushed,
                                           .failed = member_failed,
                                           .arg = m,
                                           .feed = config->feed,
                                           .entries = config->entries,
                                           .effects = config->effects };
    int r = -ENOMEM;

    if (m == NULL)
        return r;
    member_init(m, config);
    m->slots = calloc(m->config.ring, sizeof(*m->slots));
    m->found = calloc(m->config.ring, sizeof(*m->found));
    m->out = calloc(1, sizeof(*m->out));
    if (m->slots != NULL && m->found != NULL && m->out != NULL)
        r = journal_applier_new(&m->applier, config->ns, &calls);
    if (r == 0)
        r = member_load(m);
    if (r == 0)
        r = vs_thread_start(&m->thread, member_main, m);
    if (r < 0) {
        member_free(m);
        return r;
    }
    *ret = m;
    return 0;
}

/* The thread has ended: wait for the batches that the writer still has, and free them. */
static void member_drain(struct journal_member *m)
{
    struct vs_list written = VS_LIST_INIT(written);
    struct acceptor_job *job;
    bool is_more = true;

    while (is_more) {
        pthread_mutex_lock(&m->lock);
        while (m->batches > 0 && vs_list_empty(&m->written))
            pthread_cond_wait(&m->wake, &m->lock);
        vs_list_splice_tail(&written, &m->written);
        pthread_mutex_unlock(&m->lock);
        while ((job = vs_list_first(&written, struct acceptor_job, link)) != NULL) {
            vs_list_del(&job->link);
            member_batch_free(vs_container_of(job, struct member_batch, job));
            m->batches--; /* No other thread changes this counter any more. */
        }
        is_more = m->batches > 0;
    }
}

void journal_member_stop(struct journal_member *m)
{
    if (m == NULL)
        return;
    pthread_mutex_lock(&m->lock);
    m->is_stopping = true;
    pthread_cond_broadcast(&m->in_effect);
    member_wake(m);
    pthread_join(m->thread, NULL);
    member_drain(m);
    /* This answers its remaining requests, and needs their entries. */
    journal_applier_free(m->applier);
    m->applier = NULL;
    for (unsigned n = 0; n < JOURNAL_APPLIES_MAX; n++)
        journal_entry_put(m->applying[n]);
    member_free(m);
}
