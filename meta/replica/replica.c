/* replica: opens and stops a replica, and passes its requests on.
 *
 * Failure of an open: everything that was opened is closed again, and only the incarnation may have
 * changed. */
#include "meta/replica/replica.h"
#include "common/base/assert.h"
#include "common/base/err.h"
#include "common/os/memory_size.h"
#include "common/os/waiter.h"
#include "meta/acceptor/sums.h"
#include "meta/consensus/frame.h"
#include "meta/names/read.h"
#include "meta/replica/replica_impl.h"
#include <stdlib.h>
#include <time.h>

#define READ_THREADS 2
#define ALONE_PID    1     /* proposer id of a single replica without one in its configuration */
#define ALONE_RING   16384 /* number of slots that a single replica keeps */
#define ALONE_KEPT                                                                                 \
    1024 /* for the metadata log on the nodes (fs/mount/metadata_log/tail_resume.h) */
#define REFILL_NS    (5 * VS_NS_PER_S)
#define LEAD_POLL_NS VS_NS_PER_MS

/* ---- requests of clients ---- */

static int read_registers(struct meta_replica *m, struct meta_req *r)
{
    struct vs_buf storage = { 0 };

    for (uint32_t i = 0; i < r->reg_count; i++) {
        struct meta_reg *reg = &r->regs[i];
        struct paxos_reg state;

        reg->current.len = 0;
        reg->status = acceptor_reg_read(m->dir.store, &reg->id, &state, &storage);
        if (reg->status == 0 && paxos_ballot_is_none(&state.ballot))
            reg->status = -ENOENT;
        if (reg->status == 0)
            reg->status = vs_buf_append(&reg->current, state.accepted.value,
                                        state.accepted.value_len, PAXOS_VALUE_BYTES_MAX);
    }
    vs_buf_close(&storage);
    return 0;
}

static int read_dump(struct meta_replica *m, struct meta_req *r)
{
    struct snapshot_msg piece = { .id = r->dump, .offset = META_SNAPSHOT_NEXT };
    int err;

    r->bytes.len = 0;
    err = meta_snapshots_read(&m->dumps, 0, &piece, &r->bytes);
    r->dump = piece.id;
    r->dump_ended = piece.last;
    return err;
}

int replica_read_locally(struct meta_replica *m, struct meta_req *r)
{
    int status;

    if (r->op == META_REG_READ)
        return read_registers(m, r);
    if (r->op == META_SCAN && r->scan == META_SCAN_REGISTERS)
        return replica_list_own(m, r);
    if (replica_asks_for_small_files(r))
        return replica_read_small_files(m, r);
    if (r->op == META_GETXATTR && r->ino == CHUNK_SUMS_INO)
        return acceptor_sums_answer(m->dir.store, r->name, r->name_len, &r->bytes);
    if (r->op == META_SNAPSHOT)
        return read_dump(m, r);
    if (r->op == META_OPEN)
        return replica_open_file(m, r);
    if (meta_op_feed(r->op)) {
        feed_answer(feeds_select(&m->feeds, r), r);
        return r->status;
    }
    status = ns_read(m->ns, r);
    if (r->op == META_STATS && status == 0) {
        r->stats.first_slot = acceptor_first_slot(m->dir.store);
        r->stats.synced_batches = acceptor_synced(m->dir.store);
    }
    return status;
}

static void replica_read_job(struct vs_job *job)
{
    struct meta_req *r = vs_container_of(job, struct meta_req, job);
    struct meta_replica *m = r->client;

    r->status = replica_read_locally(m, r);
    r->done(r);
    replica_leave(m);
}

static void replica_wait_job(struct vs_job *job)
{
    struct meta_req *r = vs_container_of(job, struct meta_req, job);
    struct meta_replica *m = r->client;

    feed_ask(feeds_select(&m->feeds, r), r);
}

/* Say whether this replica may answer alone, from its own state. */
static bool is_answered_locally(const struct meta_replica *m, const struct meta_req *r)
{
    switch (r->op) {
    case META_CHANGE:
    case META_REG_CREATE:
    case META_REG_CHANGE:
        return false;
    case META_SNAPSHOT:
        return true;    /* A dump of any slot is a valid answer. */
    case META_REG_READ: /* For a single replica, every accepted value is decided. */
        return (m->is_alone || r->allow_stale) && r->reg_count <= META_REGISTER_BATCH_MAX;
    case META_SCAN:
        return m->is_alone || (r->answer_locally && r->scan == META_SCAN_REGISTERS);
    default: /* A single replica answers a change only after it is applied. */
        return m->is_alone || (r->allow_stale && (r->op == META_CONTENT || r->op == META_NODES ||
                                                  r->op == META_GETXATTR));
    }
}

static bool replica_answer(struct meta_client *c, struct meta_req *r)
{
    struct meta_replica *m = vs_container_of(c, struct meta_replica, client);

    if (m->is_alone && r->op == META_CHANGE) {
        replica_change_here(m, r);
        return true;
    }
    if (meta_op_feed(r->op) || !is_answered_locally(m, r))
        return false;
    replica_enter(m);
    r->status = replica_read_locally(m, r);
    replica_leave(m);
    return true;
}

static void replica_no_space_job(struct vs_job *job)
{
    struct meta_req *r = vs_container_of(job, struct meta_req, job);
    struct meta_replica *m = r->client;

    r->status = -ENOSPC;
    for (uint32_t i = 0; i < r->reg_count; i++)
        r->regs[i].status = -ENOSPC;
    r->done(r);
    replica_leave(m);
}

static void replica_submit(struct meta_client *c, struct meta_req *r)
{
    struct meta_replica *m = vs_container_of(c, struct meta_replica, client);

    r->client = m;
    if (meta_op_feed(r->op) &&
        r->allow_stale) { /* A stop does not wait for this request, because the feed answers it. */
        r->job.fn = replica_wait_job;
        vs_exec_submit(m->readers, &r->job);
        return;
    }
    if (is_answered_locally(m, r)) {
        replica_enter(m);
        r->job.fn = replica_read_job;
        vs_exec_submit(m->readers, &r->job);
        return;
    }
    switch (r->op) {
    case META_REG_CREATE:
    case META_REG_READ:
    case META_REG_CHANGE:
        if (m->is_alone && disk_space_is_blocked(m->space)) {
            replica_enter(m);
            r->job.fn = replica_no_space_job;
            vs_exec_submit(m->readers, &r->job);
        } else {
            reg_coord_submit(m->coord, r);
        }
        return;
    case META_SCAN:
        if (r->scan == META_SCAN_REGISTERS) {
            replica_list(m, r);
            return;
        }
        [[fallthrough]];
    default:
        replica_ask(m, r);
        return;
    }
}

static void replica_client_stop(struct meta_client *c)
{
    meta_replica_stop(vs_container_of(c, struct meta_replica, client));
}

static bool replica_is_full(struct meta_client *c)
{
    return disk_space_is_full(vs_container_of(c, struct meta_replica, client)->space);
}

static void replica_watch_places(struct meta_client *c, meta_place_fn *fn, void *arg)
{
    reg_serve_watch(vs_container_of(c, struct meta_replica, client)->serve, fn, arg);
}

static const struct meta_client_ops replica_ops = { .submit = replica_submit,
                                                    .stop = replica_client_stop,
                                                    .answer = replica_answer,
                                                    .is_full = replica_is_full,
                                                    .watch_places = replica_watch_places };

struct meta_client *meta_replica_client(struct meta_replica *m)
{
    return &m->client;
}

/* ---- frames of other replicas ---- */

static void replica_tell(struct journal_link *l, uint32_t to, const void *frame, size_t len)
{
    struct meta_replica *m = vs_container_of(l, struct meta_replica, journal_link);

    replica_link_tell(m->link, to, frame, len);
}

static void replica_install(struct journal_link *l, uint32_t from)
{
    snapshots_install(vs_container_of(l, struct meta_replica, journal_link)->snapshots, from);
}

static void replica_installed(void *arg, uint64_t slot)
{
    struct meta_replica *m = arg;
    struct journal_member *journal;

    /* The lock is needed because the journal can request a snapshot before journal_member_open()
     * has returned. */
    pthread_mutex_lock(&m->lock);
    journal = m->journal;
    pthread_mutex_unlock(&m->lock);
    if (slot == 0)
        journal_member_no_snapshot(journal);
    else if (m->must_reopen != NULL)
        /* The journal waits for the restart and applies nothing until then. */
        m->must_reopen(m->must_reopen_arg);
}

static int receive_journal(struct meta_replica *m, const struct meta_replica_frame *f)
{
    int r = journal_member_receive(m->journal, f->from, f->bytes, f->len);

    return r == -ENOBUFS ? -EAGAIN : r;
}

/* Say whether another replica claims to vote in an epoch that has this one as its only member. It
 * was created as a cluster of its own, instead of joining. */
static bool is_rival(const struct meta_replica *m, const struct meta_replica_frame *f,
                     const struct replica_frame *frame)
{
    const struct member_set *first = &m->members_at_open.set;

    return first->count == 1 && frame->head.epoch == first->epoch && f->from != m->client.pid &&
           (frame->kind == REPLICA_FRAME_ASKS || frame->kind == REPLICA_FRAME_JOURNAL);
}

void meta_replica_receive(struct meta_replica *m, struct meta_replica_frame *f)
{
    struct replica_frame frame;

    f->answer = (struct vs_buf){ 0 };
    f->status = replica_frame_open(f->bytes, f->len, &frame);
    if (f->status == 0 && vs_id_cmp(&frame.head.cluster, &m->client.cluster) != 0)
        f->status = -ESTALE;
    if (f->status == 0 && is_rival(m, f, &frame))
        f->status = -EPERM;
    if (f->status == 0 && frame.kind == REPLICA_FRAME_ASKS) {
        reg_serve_frame(m->serve, f);
        return;
    }
    if (f->status == 0 && frame.kind == REPLICA_FRAME_SNAP && m->snapshots != NULL) {
        snapshots_receive(m->snapshots, f);
        return;
    }
    if (f->status == 0 && frame.kind == REPLICA_FRAME_MOVE && m->membership != NULL) {
        membership_receive(m->membership, f);
        return;
    }
    if (f->status == 0)
        f->status = frame.kind == REPLICA_FRAME_JOURNAL ? receive_journal(m, f) : -VS_ECORRUPT;
    f->done(f);
}

void meta_replica_state(struct meta_replica *m, struct meta_replica_state *ret)
{
    *ret = (struct meta_replica_state){ 0 };
    journal_member_state(m->journal, &ret->epoch, &ret->commit_slot);
    ret->leader = journal_member_leader(m->journal);
    ret->leading = ret->leader == m->client.pid;
    ret->voting = m->membership == NULL || membership_votes(m->membership);
    ret->applied_slot = journal_member_applied(m->journal);
}

/* ---- open and stop ---- */

static int config_check(const struct meta_replica_config *c)
{
    /* An existing replica has stored its members, which may differ from those in `c`. */
    bool is_member = !c->create;

    if (c->member_count == 1 && c->pid == 0 && !c->create)
        return 0; /* The stored pid is used. */
    if ((c->member_count != 1 && c->member_count != 3 && c->member_count != 5) || c->pid == 0 ||
        (c->link == NULL && c->member_count > 1))
        return -EINVAL;
    for (unsigned i = 0; i < c->member_count; i++) {
        is_member |= c->members[i] == c->pid;
        for (unsigned k = 0; k < i; k++)
            if (c->members[k] == c->members[i] || c->members[i] == 0)
                return -EINVAL;
    }
    return is_member ? 0 : -EINVAL;
}

static int open_dir(struct meta_replica *m, const struct meta_replica_config *c)
{
    struct meta_dir_config config = { .dir = c->dir,
                                      .in_memory = c->in_memory,
                                      .create = c->create,
                                      .cluster = c->cluster,
                                      .born_ns = c->born_ns,
                                      .root_uid = c->root_uid,
                                      .root_gid = c->root_gid,
                                      .pid = c->pid };
    int r = meta_dir_open(&m->dir, &config);
    const struct acceptor_identity *id;

    if (r < 0)
        return r;
    id = acceptor_identity(m->dir.store);
    if ((c->pid != 0 && id->pid != c->pid) ||
        (!vs_id_is_zero(&c->cluster) && vs_id_cmp(&id->cluster, &c->cluster) != 0))
        return -ESTALE;
    m->ns = m->dir.ns;
    m->client.pid = (uint16_t)id->pid;
    m->client.inc = id->inc;
    m->client.cluster = id->cluster;
    return replica_open_members(m, c);
}

static int open_registers(struct meta_replica *m)
{
    const struct acceptor_identity *id = acceptor_identity(m->dir.store);
    struct reg_coord_config config = { .id = id,
                                       .store = m->dir.store,
                                       .link = m->link,
                                       .clock = m->clock,
                                       .set = m->members_at_open.set,
                                       .patience_ms = m->is_alone ? 0 : m->patience_ms,
                                       .count = m->count };
    int r = reg_serve_new(&m->serve, m->writer, id, &m->members_at_open);

    config.serve = m->serve;
    return r < 0 ? r : reg_coord_new(&m->coord, &config);
}

/* Begin to send snapshots to other replicas, and to fetch them. */
static int open_snapshots(struct meta_replica *m)
{
    struct snapshots_config config = { .store = &m->dir.names,
                                       .dumps = &m->dumps,
                                       .readers = m->readers,
                                       .space = m->space,
                                       .link = m->link,
                                       .cluster = m->client.cluster,
                                       .pid = m->client.pid,
                                       .inc = m->client.inc,
                                       .installed = replica_installed,
                                       .arg = m };

    if (m->is_alone)
        return 0;
    m->journal_link.install = replica_install;
    return snapshots_new(&m->snapshots, &config);
}

static int open_journal(struct meta_replica *m, const struct meta_replica_config *c)
{
    struct journal_member_config config = { .store = m->dir.store,
                                            .writer = m->writer,
                                            .ns = m->ns,
                                            .clock = m->clock,
                                            .link = &m->journal_link,
                                            .feed = m->feeds.changes,
                                            .entries = m->feeds.entries,
                                            .effects = m->feeds.effects,
                                            .set = m->members_at_open.set,
                                            .is_closed = m->members_at_open.state != ACCEPTOR_VOTES,
                                            .ring = c->ring,
                                            .kept = c->kept };
    int r = ns_store_base(m->ns, &config.installed);

    if (r < 0)
        return r;
    if (m->is_alone && config.ring == 0) { /* No other replica needs old slots. */
        config.ring = ALONE_RING;
        config.kept = ALONE_KEPT;
    }
    m->journal_link.send = replica_tell;
    m->journal_link.config = replica_heard;
    pthread_mutex_lock(&m->lock);
    r = journal_member_open(&m->journal, &config);
    pthread_mutex_unlock(&m->lock);
    return r;
}

struct lead_wait {
    struct journal_member_read read;
    struct waiter over;
    int status;
};

static void lead_said(struct journal_member_read *read, int status)
{
    struct lead_wait *w = vs_container_of(read, struct lead_wait, read);

    w->status = status;
    waiter_wake(&w->over);
}

/* For a single replica: wait until it is the leader and has applied its whole journal. */
static int open_lead(struct meta_replica *m)
{
    const struct timespec pause = { 0, LEAD_POLL_NS };
    struct lead_wait w = { .read = { .done = lead_said },
                           .over = WAITER_INIT,
                           .status = m->is_alone ? -EREMOTE : 0 };

    while (w.status < 0 && journal_member_failed(m->journal) == 0) {
        journal_member_read(m->journal, &w.read);
        waiter_wait(&w.over);
        if (w.status < 0)
            nanosleep(&pause, NULL);
    }
    return journal_member_failed(m->journal);
}

/* A member that cannot write leaves the decisions to the others. */
static void replica_blocked(void *arg, bool is_blocked)
{
    struct meta_replica *m = arg;

    if (m->is_alone)
        return;
    journal_member_pause(m->journal, is_blocked);
    reg_serve_pause(m->serve, is_blocked);
}

/* A leader refills its reserve before each change. A follower gets no such calls. */
static void replica_refill(struct vs_worker *p)
{
    (void)disk_space_is_full(vs_container_of(p, struct meta_replica, refill)->space);
}

static void replica_close(struct meta_replica *m, bool flush)
{
    vs_worker_stop(&m->refill);
    membership_quit(m->membership);
    snapshots_quit(m->snapshots);
    journal_member_stop(m->journal);
    membership_free(m->membership);
    reg_coord_stop(m->coord);
    acceptor_writer_free(m->writer);
    reg_serve_free(m->serve);
    feeds_stop(&m->feeds);
    vs_exec_stop(m->readers);
    snapshots_free(m->snapshots);
    meta_snapshots_close(&m->dumps);
    feeds_close(&m->feeds);
    /* A flush is optional, and not worth a part of the reserve. */
    meta_dir_close(&m->dir, flush && !disk_space_is_full(m->space));
    disk_space_free(m->space);
    pthread_cond_destroy(&m->idle);
    pthread_mutex_destroy(&m->lock);
    free(m);
}

int meta_replica_open(struct meta_replica **ret, const struct meta_replica_config *config)
{
    unsigned threads = config->read_threads > 0 ? config->read_threads : READ_THREADS;
    struct meta_replica *m;
    int r = config_check(config);

    if (r < 0)
        return r;
    m = calloc(1, sizeof(*m));
    if (m == NULL)
        return -ENOMEM;
    m->client.ops = &replica_ops;
    m->link = config->link;
    m->count = config->count;
    m->clock = config->clock;
    m->must_reopen = config->must_reopen;
    m->must_reopen_arg = config->arg;
    m->patience_ms = config->patience_ms > 0 ? config->patience_ms : META_REPLICA_PATIENCE_MS;
    pthread_mutex_init(&m->lock, NULL); /* These calls cannot fail on Linux. */
    pthread_cond_init(&m->idle, NULL);
    r = open_dir(m, config);
    if (r == 0)
        r = disk_space_new(&m->space, config->in_memory ? NULL : config->dir);
    if (r == 0)
        r = acceptor_writer_new(&m->writer, m->dir.store, m->clock);
    if (r == 0)
        r = vs_exec_start(&m->readers, "vs-meta-read", threads);
    if (r == 0)
        meta_snapshots_init(&m->dumps, m->ns, m->readers, m->clock);
    if (r == 0)
        r = feeds_open(&m->feeds, m->readers);
    if (r == 0)
        r = open_registers(m);
    if (r == 0)
        r = open_snapshots(m);
    if (r == 0)
        r = open_journal(m, config);
    if (r == 0)
        r = replica_open_membership(m);
    if (r == 0)
        r = open_lead(m);
    if (r == 0 && config->reclaim_ms > 0)
        r = reclaimer_start(&m->reclaimer, m, config->reclaim_ms);
    if (r < 0) {
        replica_close(m, false);
        return r;
    }
    disk_space_watch(m->space, &m->dir, replica_blocked, m);
    if (!m->is_alone)
        vs_worker_start(&m->refill, "vs-meta-refill", REFILL_NS, REFILL_NS, replica_refill);
    *ret = m;
    return 0;
}

int meta_replica_alone(struct meta_client **ret, const struct meta_replica_config *config)
{
    uint16_t pid = !config->create ? 0 : config->pid == 0 ? ALONE_PID : config->pid;
    struct meta_replica_config alone = *config;
    struct meta_replica *m;
    int r;

    if (!config->create)
        alone.cluster = (struct vs_id){ { 0 } };
    alone.born_ns = vs_real_ns(config->clock);
    alone.pid = alone.members[0] = pid;
    alone.member_count = 1;
    /* Threads wait by the system's clock. The caller's clock only tells the time of day. */
    alone.clock = &vs_clock_system;
    r = meta_replica_open(&m, &alone);
    if (r == 0)
        *ret = &m->client;
    return r;
}

static void replica_end(struct meta_replica *m)
{
    pthread_mutex_lock(&m->lock);
    m->is_stopping = true;
    pthread_mutex_unlock(&m->lock);
}

void meta_replica_resign(struct meta_replica *m)
{
    replica_end(m);
    journal_member_resign(m->journal);
}

void meta_replica_stop(struct meta_replica *m)
{
    if (m == NULL)
        return;
    replica_end(m);
    disk_space_quit(m->space);
    reclaimer_stop(m->reclaimer);
    pthread_mutex_lock(&m->lock);
    while (m->asks > 0)
        pthread_cond_wait(&m->idle, &m->lock);
    pthread_mutex_unlock(&m->lock);
    replica_close(m, true);
}
