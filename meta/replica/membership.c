/* membership: the steps of an existing replica during a change of membership. */
#include "meta/replica/membership.h"
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/waiter.h"
#include "meta/consensus/fence.h"
#include "meta/names/read.h"
#include "meta/replica/link_wait.h"
#include "meta/replica/membership_impl.h"
#include <stdlib.h>
#include <string.h>

#define MEMBERSHIP_THREADS 2 /* One thread may be waiting for another replica. */

struct acceptor_members membership_now(struct membership *m)
{
    struct acceptor_members now;

    pthread_mutex_lock(&m->lock);
    now = m->now;
    pthread_mutex_unlock(&m->lock);
    return now;
}

bool membership_votes(struct membership *m)
{
    return membership_now(m).state == ACCEPTOR_VOTES;
}

static void membership_learn_urls(struct membership *m, const struct member_set *set)
{
    for (unsigned i = 0; i < set->count; i++)
        if (set->member[i].url[0] != '\0' && set->member[i].pid != m->config.pid)
            replica_link_learn(m->config.link, set->member[i].pid, set->member[i].url);
}

/* ---- storing the membership ---- */

struct membership_store {
    struct acceptor_job job;
    struct membership *m;
    struct acceptor_members next;
    struct waiter over;
    int err;
};

static int store_fill(struct acceptor_job *job, struct acceptor_store *store)
{
    struct membership_store *s = vs_container_of(job, struct membership_store, job);
    int r = acceptor_members_put(store, &s->next);

    if (r == 0)
        reg_serve_configure(s->m->config.serve, &s->next);
    return r;
}

static void store_done(struct acceptor_job *job, int err)
{
    struct membership_store *s = vs_container_of(job, struct membership_store, job);
    struct membership *m = s->m;

    s->err = err;
    pthread_mutex_lock(&m->lock);
    if (err == 0)
        m->now = s->next;
    pthread_mutex_unlock(&m->lock);
    waiter_wake(&s->over);
}

/* Make `next` durable, and use it for the registers. */
static int membership_store(struct membership *m, const struct acceptor_members *next)
{
    struct membership_store s = { .job = { .fill = store_fill, .done = store_done },
                                  .m = m,
                                  .next = *next,
                                  .over = WAITER_INIT };

    acceptor_writer_submit(m->config.writer, &s.job);
    waiter_wait(&s.over);
    return s.err;
}

/* ---- leaving and entering an epoch ---- */

static void membership_poll_soon(struct membership *m, int64_t ns)
{
    pthread_mutex_lock(&m->lock);
    if (!m->is_quit && !m->is_polling) {
        m->is_polling = true;
        vs_exec_after(m->exec, &m->poll, ns);
    }
    pthread_mutex_unlock(&m->lock);
}

static void record_open_soon(struct membership *m)
{
    pthread_mutex_lock(&m->lock);
    if (!m->is_quit && !m->is_recording && m->now.state == ACCEPTOR_VOTES && m->now.set.epoch > 1) {
        m->is_recording = true;
        vs_exec_after(m->exec, &m->record_open, MEMBERSHIP_RECORD_NS);
    }
    pthread_mutex_unlock(&m->lock);
}

int membership_leave(struct membership *m, const struct member_set *set)
{
    struct acceptor_members now, next = { .state = ACCEPTOR_LEFT, .set = *set };
    int r = 0;

    pthread_mutex_lock(&m->steps);
    now = membership_now(m);
    if (set->epoch <= now.set.epoch) {
        r = member_set_same(set, &now.set) ? 0 : -ESTALE;
        pthread_mutex_unlock(&m->steps);
        return r;
    }
    next.whole = paxos_fence_is_whole(now.state == ACCEPTOR_VOTES, now.set.epoch, set->epoch);
    /* Stop the journal first. Everything that it has accepted is then in the writer's queue before
     * this change. */
    journal_member_configure(m->config.journal, set, false);
    r = membership_store(m, &next);
    if (r == 0) {
        vs_info("metadata: this replica has left epoch %llu -> it votes again when epoch %llu is "
                "open",
                (unsigned long long)now.set.epoch, (unsigned long long)set->epoch);
        membership_learn_urls(m, set);
    }
    pthread_mutex_unlock(&m->steps);
    membership_poll_soon(m, MEMBERSHIP_POLL_NS);
    return r;
}

static void membership_vote(struct membership *m, const struct member_set *set, uint32_t begin)
{
    struct acceptor_members next = { .state = ACCEPTOR_VOTES, .begin = begin, .set = *set };
    struct acceptor_members now;

    pthread_mutex_lock(&m->steps);
    now = membership_now(m);
    if (now.state == ACCEPTOR_LEFT && now.set.epoch == set->epoch &&
        membership_store(m, &next) == 0) {
        reg_coord_configure(m->config.coord, set);
        journal_member_configure(m->config.journal, set, true);
        m->config.changed(m->config.arg, set);
        /* The mark was needed only while the new member copied the registers. */
        acceptor_mark_drop(m->config.store);
        vs_info("metadata: epoch %llu is open -> this replica votes in it",
                (unsigned long long)set->epoch);
    }
    pthread_mutex_unlock(&m->steps);
    record_open_soon(m);
}

static void membership_left_out(struct membership *m, const struct member_set *set)
{
    bool is_first;

    pthread_mutex_lock(&m->lock);
    is_first = !m->is_left_out;
    m->is_left_out = true;
    pthread_mutex_unlock(&m->lock);
    if (is_first && member_set_find(set, m->config.pid) >= 0) {
        vs_info("metadata: epoch %llu was opened without this replica -> it copies registers and "
                "journal from the others, then votes again",
                (unsigned long long)set->epoch);
        m->config.must_reopen(m->config.arg);
    } else if (is_first) {
        vs_error("metadata: replica %u was replaced (epoch %llu), so it must not vote any more -> "
                 "stop it; start a replacement with: vstack-meta --id NEW --replace LOST --data "
                 "EMPTY_DIRECTORY --listen HOST:PORT --peers ID=URL,...",
                 m->config.pid, (unsigned long long)set->epoch);
    }
}

/* ---- asking the other replicas for their epoch ---- */

static int ask_who(struct membership *m, uint32_t to, struct membership_msg *ret,
                   struct member_set *set)
{
    struct paxos_head head = membership_head(m, 0);

    return link_wait_who(m->config.link, to, &head, MEMBERSHIP_ASK_MS, ret, set);
}

/* Act on the epoch that another replica has reported. True: there is nothing more to wait for. */
static bool membership_consider(struct membership *m, const struct membership_msg *state,
                                const struct member_set *set)
{
    struct acceptor_members now = membership_now(m);
    int own = member_set_find(set, m->config.pid);

    if (set->epoch > now.set.epoch) {
        (void)membership_leave(m, set);
        return false;
    }
    if (now.state != ACCEPTOR_LEFT)
        return true;
    if (set->epoch < now.set.epoch || !state->whole)
        return false;
    if (paxos_fence_keeps(state->members, own, now.whole))
        membership_vote(m, set, state->members);
    else
        membership_left_out(m, set);
    return true;
}

static void poll_job(struct vs_job *job)
{
    struct membership *m = vs_container_of(job, struct membership, poll);
    struct acceptor_members now = membership_now(m);
    bool is_over = now.state != ACCEPTOR_LEFT, is_quit = false;
    struct member_set set;
    struct membership_msg state;

    for (unsigned i = 0; i < now.set.count && !is_over && !is_quit; i++) {
        uint32_t pid = now.set.member[i].pid;

        if (pid != m->config.pid && ask_who(m, pid, &state, &set) == 0)
            is_over = membership_consider(m, &state, &set);
        pthread_mutex_lock(&m->lock);
        is_quit = m->is_quit;
        pthread_mutex_unlock(&m->lock);
    }
    pthread_mutex_lock(&m->lock);
    m->is_polling = false;
    pthread_mutex_unlock(&m->lock);
    if (!is_over)
        membership_poll_soon(m, MEMBERSHIP_POLL_NS);
}

static void learn_job(struct vs_job *job)
{
    struct membership *m = vs_container_of(job, struct membership, learn);
    struct member_set set;
    struct membership_msg state;
    uint32_t from;

    pthread_mutex_lock(&m->lock);
    from = m->learn_from;
    pthread_mutex_unlock(&m->lock);
    if (ask_who(m, from, &state, &set) == 0)
        (void)membership_consider(m, &state, &set);
    pthread_mutex_lock(&m->lock);
    m->is_learning = false;
    pthread_mutex_unlock(&m->lock);
}

void membership_heard(struct membership *m, uint64_t epoch, uint32_t from)
{
    pthread_mutex_lock(&m->lock);
    if (!m->is_quit && !m->is_learning && epoch > m->now.set.epoch) {
        m->is_learning = true;
        m->learn_from = from;
        vs_exec_submit(m->exec, &m->learn);
    }
    pthread_mutex_unlock(&m->lock);
}

/* ---- the journal entry that says that the epoch is open ---- */

struct open_record {
    struct meta_req req;
    struct membership *m;
    struct ns_entry entry;
    struct vs_buf bytes;
};

static void open_recorded(struct meta_req *r)
{
    struct open_record *t = vs_container_of(r, struct open_record, req);
    struct membership *m = t->m;

    vs_buf_close(&t->bytes);
    free(t);
    pthread_mutex_lock(&m->lock);
    m->is_recording = false;
    pthread_mutex_unlock(&m->lock);
    record_open_soon(m); /* This checks whether the journal has the entry now. */
}

/* Submit the entry. False: there was no memory. */
static bool record_open_submit(struct membership *m, const struct member_set *set)
{
    struct open_record *t = calloc(1, sizeof(*t));
    int64_t now_ns = vs_real_ns(m->config.clock);

    if (t == NULL)
        return false;
    if (member_set_encode(set, &t->bytes) < 0) {
        vs_buf_close(&t->bytes);
        free(t);
        return false;
    }
    t->m = m;
    t->entry = (struct ns_entry){ .kind = NS_E_MEMBERS,
                                  .now = { now_ns / VS_NS_PER_S, (uint32_t)(now_ns % VS_NS_PER_S) },
                                  .flags = NS_MEMBERS_OPEN,
                                  .value = t->bytes.data,
                                  .value_len = t->bytes.len };
    t->req = (struct meta_req){ .op = META_CHANGE, .entry = &t->entry, .done = open_recorded };
    journal_member_change(m->config.journal, &t->req);
    return true;
}

static void record_open_job(struct vs_job *job)
{
    struct membership *m = vs_container_of(job, struct membership, record_open);
    struct acceptor_members now = membership_now(m);
    struct ns_members known;
    bool is_known = ns_read_members(m->config.ns, &known) == 0 && known.is_open &&
                    known.set.epoch >= now.set.epoch;
    bool is_leader = journal_member_leader(m->config.journal) == m->config.pid;

    pthread_mutex_lock(&m->lock);
    if (!is_known && is_leader && !m->is_quit && record_open_submit(m, &now.set)) {
        pthread_mutex_unlock(&m->lock);
        return; /* open_recorded() continues. */
    }
    m->is_recording = false;
    pthread_mutex_unlock(&m->lock);
    if (!is_known)
        record_open_soon(m);
}

/* ---- start and stop ---- */

void membership_receive(struct membership *m, struct meta_replica_frame *f)
{
    bool is_full;

    pthread_mutex_lock(&m->lock);
    is_full = m->ask_count == MEMBERSHIP_ASKS_MAX || m->is_quit;
    if (!is_full) {
        vs_list_add_tail(&m->asks, &f->link);
        m->ask_count++;
        if (!m->is_serving)
            vs_exec_submit(m->exec, &m->serve);
        m->is_serving = true;
    }
    pthread_mutex_unlock(&m->lock);
    if (is_full) {
        f->status = -EAGAIN;
        f->done(f);
    }
}

int membership_new(struct membership **ret, const struct membership_config *config)
{
    struct membership *m = calloc(1, sizeof(*m));
    int r;

    if (m == NULL)
        return -ENOMEM;
    m->config = *config;
    m->now = config->now;
    vs_list_init(&m->asks);
    pthread_mutex_init(&m->steps, NULL); /* These calls cannot fail on Linux. */
    pthread_mutex_init(&m->lock, NULL);
    m->serve.fn = membership_serve_job;
    m->poll.fn = poll_job;
    m->learn.fn = learn_job;
    m->record_open.fn = record_open_job;
    r = vs_exec_start(&m->exec, "vs-membership", MEMBERSHIP_THREADS);
    if (r < 0) {
        membership_free(m);
        return r;
    }
    *ret = m;
    membership_learn_urls(m, &m->now.set);
    if (m->now.state == ACCEPTOR_LEFT)
        membership_poll_soon(m, 0);
    else
        record_open_soon(m);
    return 0;
}

void membership_quit(struct membership *m)
{
    struct vs_exec *exec;

    if (m == NULL)
        return;
    pthread_mutex_lock(&m->lock);
    m->is_quit = true;
    exec = m->exec;
    pthread_mutex_unlock(&m->lock);
    vs_exec_stop(exec); /* This answers the waiting frames. */
    pthread_mutex_lock(&m->lock);
    m->exec = NULL;
    pthread_mutex_unlock(&m->lock);
}

void membership_free(struct membership *m)
{
    if (m == NULL)
        return;
    if (m->exec != NULL)
        membership_quit(m);
    pthread_mutex_destroy(&m->lock);
    pthread_mutex_destroy(&m->steps);
    free(m);
}
