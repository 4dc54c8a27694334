/* snapshot_rig: see the header. */
#include "tests/support/snapshot_rig.h"
#include "common/base/err.h"
#include "meta/model/entry.h"
#include "tests/support/timing.h"
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include <cmocka.h>

#define RIG_POLL_NS (2 * VS_NS_PER_MS)

static struct snapshot_rig *rig;                               /* one at a time */
static pthread_rwlock_t rig_lock = PTHREAD_RWLOCK_INITIALIZER; /* member and snapshots pointers */

/* ---- links ---- */

static void rig_send(struct journal_link *l, uint32_t to, const void *frame, size_t len)
{
    struct snapshot_node *from = vs_container_of(l, struct snapshot_node, link);
    struct snapshot_node *n = &rig->node[to - 1];

    pthread_rwlock_rdlock(&rig_lock);
    if (from->member != NULL && n->member != NULL)
        (void)journal_member_receive(n->member, from->pid, frame, len);
    pthread_rwlock_unlock(&rig_lock);
}

static void rig_install(struct journal_link *l, uint32_t from)
{
    snapshots_install(vs_container_of(l, struct snapshot_node, link)->snapshots, from);
}

static void rig_tell(struct replica_link *l, uint32_t to, const void *frame, size_t len)
{
    (void)l;
    (void)to;
    (void)frame;
    (void)len;
    fail_msg("snapshots are asked for, not told");
}

/* An ask on its way. */
struct rig_ask {
    struct meta_replica_frame frame;
    struct replica_link_ask *ask;
    unsigned count;
};

static void *rig_ask_end(void *arg)
{
    struct replica_link_ask *a = arg;

    a->done(a);
    return NULL;
}

static void rig_answered(struct meta_replica_frame *f)
{
    struct rig_ask *r = vs_container_of(f, struct rig_ask, frame);
    struct replica_link_ask *a = r->ask;

    a->status = f->status;
    a->answer = f->answer;
    if (rig->on_answer != NULL && a->status == 0)
        rig->on_answer(rig->arg, r->count, &a->answer);
    assert_true(a->answer.len <= a->answer_max);
    free(r);
    a->done(a);
}

static void rig_ask(struct replica_link *l, uint32_t to, struct replica_link_ask *a)
{
    struct snapshot_node *from = vs_container_of(l, struct snapshot_node, asks);
    struct rig_ask *r = calloc(1, sizeof(*r));
    unsigned count = rig->asks++;
    pthread_t thread;

    a->answer = (struct vs_buf){ 0 };
    a->status = rig->on_ask != NULL ? rig->on_ask(rig->arg, count, from->pid, to) : 0;
    pthread_rwlock_rdlock(&rig_lock);
    if (a->status == 0 && rig->node[to - 1].snapshots == NULL)
        a->status = -ECONNREFUSED;
    if (a->status == 0) {
        r->frame = (struct meta_replica_frame){
            .from = from->pid, .bytes = a->bytes, .len = a->len, .done = rig_answered
        };
        r->ask = a;
        r->count = count;
        snapshots_receive(rig->node[to - 1].snapshots, &r->frame);
        pthread_rwlock_unlock(&rig_lock);
        return;
    }
    pthread_rwlock_unlock(&rig_lock);
    free(r);
    assert_int_equal(pthread_create(&thread, NULL, rig_ask_end, a), 0); /* not inside this call */
    pthread_detach(thread);
}

static const struct replica_link_ops rig_ops = { .tell = rig_tell, .ask = rig_ask };

/* ---- replicas ---- */

static void rig_installed(void *arg, uint64_t slot)
{
    struct snapshot_node *n = arg;

    n->installed += slot > 0;
    n->is_ready = slot > 0;
    if (slot == 0)
        journal_member_no_snapshot(n->member);
}

void snapshot_rig_up(struct snapshot_rig *r, unsigned node)
{
    struct snapshot_node *n = &r->node[node];
    struct journal_member_config config = {
        .clock = &r->clock[node].clock,
        .link = &n->link,
        .set = { 1, SNAPSHOT_RIG_NODES, { { 1, "" }, { 2, "" }, { 3, "" } } },
        .ring = SNAPSHOT_RIG_RING,
        .kept = SNAPSHOT_RIG_KEPT
    };
    struct snapshots_config snapshots = { .store = &n->ns,
                                          .dumps = &n->dumps,
                                          .link = &n->asks,
                                          .pid = n->pid,
                                          .installed = rig_installed,
                                          .arg = n };
    struct journal_member *m;
    struct snapshots *s;

    if (!n->ns.in_memory) {
        char dir[NS_STORE_PATH_MAX];

        memcpy(dir, n->ns.dir, sizeof(dir));
        assert_int_equal(ns_store_open(&n->ns, dir, true), 0);
    } else if (n->is_ready) {
        assert_int_equal(ns_store_take(&n->ns), 0);
    }
    n->is_ready = 0;
    config.ns = n->ns.kv;
    assert_int_equal(acceptor_store_open(&n->store, n->acceptor, NULL), 0);
    assert_int_equal(acceptor_writer_new(&n->writer, n->store, &vs_clock_system), 0);
    assert_int_equal(ns_store_base(n->ns.kv, &config.installed), 0);
    if (config.installed > 0 && n->installed == 0)
        n->installed = 1; /* it went down when the snapshot was in its place, before it said so */
    snapshots.cluster = acceptor_identity(n->store)->cluster;
    snapshots.inc = acceptor_identity(n->store)->inc;
    assert_int_equal(vs_exec_start(&n->readers, "rig-read", 1), 0);
    meta_snapshots_init(&n->dumps, n->ns.kv, n->readers, &vs_clock_system);
    snapshots.readers = n->readers;
    assert_int_equal(snapshots_new(&s, &snapshots), 0);
    n->snapshots = s;
    config.store = n->store;
    config.writer = n->writer;
    pthread_rwlock_wrlock(&rig_lock); /* it is told to install as soon as it runs */
    assert_int_equal(journal_member_open(&m, &config), 0);
    n->member = r->clock[node].member = m;
    pthread_rwlock_unlock(&rig_lock);
}

void snapshot_rig_down(struct snapshot_rig *r, unsigned node)
{
    struct snapshot_node *n = &r->node[node];
    struct journal_member *m = n->member;
    struct snapshots *s = n->snapshots;

    snapshots_quit(s);
    pthread_rwlock_wrlock(&rig_lock);
    n->member = r->clock[node].member = NULL;
    pthread_rwlock_unlock(&rig_lock);
    journal_member_stop(m); /* until it has ended, it may ask for a snapshot */
    pthread_rwlock_wrlock(&rig_lock);
    n->snapshots = NULL;
    pthread_rwlock_unlock(&rig_lock);
    vs_exec_stop(n->readers);
    snapshots_free(s);
    meta_snapshots_close(&n->dumps);
    acceptor_writer_free(n->writer);
    acceptor_store_close(n->store);
    if (!n->ns.in_memory)
        ns_store_close(&n->ns); /* dir stays known */
    election_hasten(r->clock, SNAPSHOT_RIG_NODES, node + 1);
}

void snapshot_rig_start(struct snapshot_rig *r, const char *dir)
{
    struct ns_entry entry = { .kind = NS_E_CLUSTER, .attr = { .mode = S_IFDIR | 0755 } };
    struct vs_buf bytes = { 0 };

    *r = (struct snapshot_rig){ 0 };
    rig = r;
    memset(entry.cluster.b, 5, VS_ID_BYTES);
    assert_int_equal(ns_entry_encode(&entry, &bytes), 0);
    for (unsigned i = 0; i < SNAPSHOT_RIG_NODES; i++) {
        struct snapshot_node *n = &r->node[i];

        n->link = (struct journal_link){ .send = rig_send, .install = rig_install };
        n->asks.ops = &rig_ops;
        n->pid = i + 1;
        election_clock_init(&r->clock[i]);
        assert_int_equal(kv_mem_new(&n->acceptor), 0);
        if (dir == NULL) {
            assert_int_equal(ns_store_open(&n->ns, NULL, true), 0);
        } else {
            snprintf(n->ns.dir, sizeof(n->ns.dir), "%s/%u", dir, n->pid);
            assert_int_equal(mkdir(n->ns.dir, 0700), 0);
        }
        assert_int_equal(
            acceptor_store_create(n->acceptor, &entry.cluster, n->pid, bytes.data, bytes.len), 0);
    }
    for (unsigned i = 0; i < SNAPSHOT_RIG_NODES; i++)
        snapshot_rig_up(r, i);
    election_hasten(r->clock, SNAPSHOT_RIG_NODES, 0);
    vs_buf_close(&bytes);
}

void snapshot_rig_stop(struct snapshot_rig *r)
{
    for (unsigned i = 0; i < SNAPSHOT_RIG_NODES; i++) {
        if (r->node[i].member != NULL)
            snapshot_rig_down(r, i);
        if (r->node[i].ns.in_memory)
            ns_store_close(&r->node[i].ns);
        kv_close(r->node[i].acceptor);
    }
}

/* ---- callers ---- */

struct rig_waiter {
    pthread_mutex_t lock;
    bool is_done;
    int status;
};

static void rig_wake(struct rig_waiter *w, int status)
{
    pthread_mutex_lock(&w->lock);
    w->is_done = true;
    w->status = status;
    pthread_mutex_unlock(&w->lock);
}

void snapshot_rig_pause(void)
{
    struct timespec t = { 0, RIG_POLL_NS };

    nanosleep(&t, NULL);
    for (unsigned i = 0; i < SNAPSHOT_RIG_NODES; i++)
        if (rig->node[i].is_ready && rig->node[i].member != NULL) {
            snapshot_rig_down(rig, i);
            snapshot_rig_up(rig, i);
        }
}

/* Whoever is down and up again meanwhile may be needed for the answer. */
static int rig_wait(struct rig_waiter *w)
{
    bool is_done = false;

    while (!is_done) {
        pthread_mutex_lock(&w->lock);
        is_done = w->is_done;
        pthread_mutex_unlock(&w->lock);
        if (!is_done)
            snapshot_rig_pause();
    }
    return w->status;
}

static void rig_change_done(struct meta_req *r)
{
    rig_wake(r->waiter, r->status);
}

int snapshot_rig_leader(struct snapshot_rig *r)
{
    for (unsigned i = 0; i < SNAPSHOT_RIG_NODES; i++)
        if (r->node[i].member != NULL && journal_member_leader(r->node[i].member) == i + 1)
            return (int)i;
    return -1;
}

void snapshot_rig_change(struct snapshot_rig *r)
{
    static uint64_t request;
    int64_t end = vs_now_ns(&vs_clock_system) + HANG_NS;
    struct ns_entry entry = { .kind = NS_E_RESERVE, .count = 1, .client = 1 };

    entry.request = ++request;
    while (vs_now_ns(&vs_clock_system) < end) {
        struct rig_waiter w = { .lock = PTHREAD_MUTEX_INITIALIZER };
        struct meta_req q = {
            .op = META_CHANGE, .entry = &entry, .done = rig_change_done, .waiter = &w
        };
        int leader = snapshot_rig_leader(r);

        if (leader >= 0) {
            journal_member_change(r->node[leader].member, &q);
            if (rig_wait(&w) == 0)
                return;
        }
        snapshot_rig_pause();
    }
    fail_msg("no change within %d s", HANG_S);
}

struct rig_read {
    struct journal_member_read read;
    struct rig_waiter w;
};

static void rig_read_done(struct journal_member_read *read, int status)
{
    rig_wake(&vs_container_of(read, struct rig_read, read)->w, status);
}

static bool rig_strict(struct snapshot_rig *r, int leader)
{
    struct rig_read q = { .read = { .done = rig_read_done },
                          .w = { .lock = PTHREAD_MUTEX_INITIALIZER } };

    journal_member_read(r->node[leader].member, &q.read);
    return rig_wait(&q.w) == 0;
}

uint64_t snapshot_rig_settle(struct snapshot_rig *r)
{
    int64_t end = vs_now_ns(&vs_clock_system) + HANG_NS;
    uint64_t slot = 0;
    bool is_all = false;

    while (!is_all && vs_now_ns(&vs_clock_system) < end) {
        int leader = snapshot_rig_leader(r);

        snapshot_rig_pause();
        if (leader < 0 || !rig_strict(r, leader))
            continue;
        slot = journal_member_applied(r->node[leader].member);
        is_all = true;
        for (unsigned i = 0; i < SNAPSHOT_RIG_NODES; i++)
            if (r->node[i].member != NULL && journal_member_applied(r->node[i].member) != slot)
                is_all = false;
    }
    if (!is_all)
        fail_msg("not all have applied slot %lu", (unsigned long)slot);
    return slot;
}

static int rig_next(struct kv_view *v, const uint8_t **key, size_t *key_len, const uint8_t **value,
                    size_t *value_len)
{
    int r = kv_view_next(v, key, key_len, value, value_len);

    if (r == 1 && *key_len == 1 && (*key)[0] == 'B')
        r = kv_view_next(v, key, key_len, value, value_len);
    return r;
}

bool snapshot_rig_equal(struct snapshot_rig *r, unsigned a, unsigned b)
{
    struct kv_view *va, *vb;
    const uint8_t *key[2], *value[2];
    size_t key_len[2], value_len[2];
    bool is_equal;
    int got;

    assert_int_equal(kv_view_open(r->node[a].ns.kv, &va), 0);
    assert_int_equal(kv_view_open(r->node[b].ns.kv, &vb), 0);
    do {
        got = rig_next(va, &key[0], &key_len[0], &value[0], &value_len[0]);
        assert_in_range(got, 0, 1);
        is_equal = rig_next(vb, &key[1], &key_len[1], &value[1], &value_len[1]) == got;
        if (is_equal && got == 1)
            is_equal = key_len[0] == key_len[1] && memcmp(key[0], key[1], key_len[0]) == 0 &&
                       value_len[0] == value_len[1] &&
                       (value_len[0] == 0 || memcmp(value[0], value[1], value_len[0]) == 0);
    } while (is_equal && got == 1);
    kv_view_close(va);
    kv_view_close(vb);
    return is_equal;
}
