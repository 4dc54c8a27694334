/* join: makes an empty directory a voting member. Every attempt begins with an empty directory,
 * because records from a member that turns out not to belong to F must not be mixed with the
 * records that F has accepted. */
#include "meta/replica/join.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "meta/acceptor/store.h"
#include "meta/consensus/msg.h"
#include "meta/kv/synced_count.h"
#include "meta/replica/history_gate.h"
#include "meta/replica/join_impl.h"
#include "meta/replica/journal_member.h"
#include "meta/replica/link_wait.h"
#include "meta/replica/snapshots.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

void join_step(const struct join *j, const char *what)
{
    if (j->is_rejoin)
        vs_info("metadata: replica %u was left behind by epoch %llu: %s", j->config->pid,
                (unsigned long long)j->to.epoch, what);
    else if (j->config->lost == 0)
        vs_info("metadata: replica %u joins the cluster: %s", j->config->pid, what);
    else
        vs_info("metadata: replica %u replaces replica %u: %s", j->config->pid, j->config->lost,
                what);
    if (j->config->step != NULL)
        j->config->step(j->config->arg, what);
}

int join_pause(const struct join *j, int64_t ns)
{
    struct timespec t = { ns / VS_NS_PER_S, ns % VS_NS_PER_S };

    if (!*j->config->is_stopping)
        nanosleep(&t, NULL);
    return *j->config->is_stopping ? -ECANCELED : 0;
}

void join_commit(struct join *j, size_t bytes_min)
{
    if (acceptor_batch_empty(j->store) || acceptor_batch_bytes(j->store) < bytes_min)
        return;
    acceptor_commit(j->store);
}

/* ---- copying the namespace ---- */

static int take_snapshot(struct join *j, unsigned i)
{
    struct snapshots_config snapshots = { .store = &j->ns,
                                          .link = j->config->link,
                                          .cluster = j->config->cluster,
                                          .pid = j->config->pid };
    uint64_t slot;
    int r = snapshot_fetch(&snapshots, j->from.member[i].pid, j->config->is_stopping, &slot);

    if (r == 0)
        r = ns_store_take(&j->ns);
    if (r == 0)
        j->snapshot = slot;
    return r == -EALREADY ? 0 : r;
}

static int copy_namespace(struct join *j)
{
    int r = -VS_EDOWN;

    for (unsigned i = 0; i < j->from.count && r < 0 && r != -ECANCELED; i++)
        if (j->stay & 1u << i)
            r = take_snapshot(j, i);
    return r;
}

/* ---- fencing the members that stay ---- */

static int fence_one(struct join *j, unsigned i, const struct vs_buf *config)
{
    struct membership_msg ask = { .kind = MEMBERSHIP_MSG_FENCE,
                                  .epoch = j->to.epoch,
                                  .config = config->data,
                                  .config_len = config->len };
    struct membership_msg_in in;
    int r = join_ask(j, j->from.member[i].pid, &ask, REPLICA_FRAME_BYTES_MAX);

    if (r == 0)
        r = membership_msg_answer(&j->answer, j->from.member[i].pid, MEMBERSHIP_MSG_FENCED, &in);
    if (r == 0 && in.move.epoch != j->to.epoch)
        r = -VS_ECORRUPT;
    if (r == 0)
        paxos_fence_fenced(&j->fence, i, in.move.whole);
    return r;
}

/* Fence all members that stay. After `fence_ms` a majority is enough. */
static int fence_all(struct join *j)
{
    unsigned fence_ms = j->config->fence_ms > 0 ? j->config->fence_ms : META_JOIN_FENCE_MS;
    int64_t end = vs_now_ns(j->config->clock) + fence_ms * VS_NS_PER_MS;
    struct vs_buf config = { 0 };
    int r = member_set_encode(&j->to, &config);
    bool is_closed = false;

    while (r == 0 && !is_closed) {
        for (unsigned i = 0; i < j->from.count; i++)
            if (paxos_fence_wants_fence(&j->fence, i))
                (void)fence_one(j, i, &config);
        r = paxos_fence_close(&j->fence, vs_now_ns(j->config->clock) < end);
        is_closed = r == 0;
        if (r == -EAGAIN)
            r = join_pause(j, JOIN_POLL_NS);
    }
    vs_buf_close(&config);
    return r;
}

/* ---- copying the journal ---- */

/* Copy one page of journal records from slot *from on. *from becomes the first slot of the next
 * page, or 0 after the last one. -ENODATA: the member has deleted these slots, but has a newer
 * snapshot. */
static int tail_page(struct join *j, unsigned i, uint64_t *from)
{
    struct membership_msg ask = {
        .kind = MEMBERSHIP_MSG_TAIL, .whole = j->is_rejoin, .epoch = j->to.epoch, .above = *from
    };
    struct journal_item items[JOURNAL_ITEMS_MAX];
    struct journal_msg msg;
    struct paxos_head head;
    int r = join_ask(j, j->from.member[i].pid, &ask, REPLICA_FRAME_JOURNAL_BYTES_MAX);

    if (r == 0)
        r = journal_msg_decode(j->answer.data, j->answer.len, &head, &msg, items,
                               journal_entry_make, NULL);
    if (r < 0)
        return r;
    if (head.pid != j->from.member[i].pid || msg.epoch != j->to.epoch)
        r = -VS_ECORRUPT;
    else if (msg.kind == JOURNAL_MSG_NACK)
        r = -ENODATA;
    else if (msg.kind != JOURNAL_MSG_PROMISE || msg.slot != *from ||
             (msg.next != 0 && msg.next <= *from))
        r = -VS_ECORRUPT;
    for (unsigned n = 0; n < msg.item_count && r == 0; n++)
        r = journal_base_record(&j->base, msg.items[n].slot, &msg.items[n].ballot,
                                msg.items[n].entry);
    *from = msg.next;
    journal_msg_put(&msg);
    return r;
}

static int take_tail(struct join *j, unsigned i)
{
    uint64_t from = j->snapshot + 1;
    int r = 0;

    for (unsigned page = 0; from != 0 && r == 0; page++)
        r = page == META_JOIN_PAGES_MAX ? -EMSGSIZE : tail_page(j, i, &from);
    return r;
}

/* Copy the slots after the snapshot from each member of F. If a member has deleted some of these
 * slots, its own snapshot is newer: copy that one, and begin again. */
int join_take_journal(struct join *j)
{
    int r = -ENODATA;

    for (unsigned again = 0; r == -ENODATA && again <= j->from.count; again++) {
        journal_base_close(&j->base);
        journal_base_init(&j->base, j->slots, JOURNAL_RING_MAX);
        journal_base_head(&j->base, j->snapshot + 1);
        r = 0;
        for (unsigned i = 0; i < j->from.count && r == 0; i++) {
            if ((j->fence.members & 1u << i) == 0)
                continue;
            r = take_tail(j, i);
            if (r == -ENODATA && take_snapshot(j, i) < 0)
                r = -EAGAIN;
        }
    }
    return r;
}

/* ---- opening the epoch ---- */

/* Return the members of the next epoch that vote with the records that they have: this new one, and
 * F. */
static uint32_t begin_mask(const struct join *j)
{
    uint32_t mask = 1u << member_set_find(&j->to, j->config->pid);

    for (unsigned i = 0; i < j->from.count; i++) {
        int at = member_set_find(&j->to, j->from.member[i].pid);

        if ((j->fence.members & 1u << i) != 0 && at >= 0)
            mask |= 1u << at;
    }
    return mask;
}

int join_put_slots(struct join *j, const struct paxos_ballot *promised)
{
    bool own = paxos_ballot_cmp(&j->base.promised, promised) > 0;
    int r = acceptor_head_put(j->store, own ? &j->base.promised : promised, j->base.first);

    for (uint64_t slot = j->base.first; slot <= j->base.last && r == 0; slot++) {
        const struct journal_slot *s = &j->base.slots[slot % j->base.ring];

        if (paxos_ballot_is_none(&s->ballot))
            continue;
        r = acceptor_slot_put(j->store, slot, &s->ballot, s->entry != NULL ? s->entry->bytes : NULL,
                              s->entry != NULL ? s->entry->len : 0);
        join_commit(j, JOIN_BATCH_BYTES);
    }
    return r;
}

static int join_open(struct join *j)
{
    struct acceptor_members members = { .state = ACCEPTOR_VOTES,
                                        .begin = begin_mask(j),
                                        .set = j->to };
    const struct paxos_ballot none = { 0 };
    int r = join_put_slots(j, &none);

    return r < 0 ? r : acceptor_members_commit(j->store, &members);
}

/* ---- one attempt ---- */

int join_path(const struct join *j, const char *name, char path[NS_STORE_PATH_MAX])
{
    int len = snprintf(path, NS_STORE_PATH_MAX, "%s/%s", j->config->dir, name);

    return len < 0 || len >= NS_STORE_PATH_MAX ? -ENAMETOOLONG : 0;
}

/* 1: the directory belongs to a member already; 0: it is empty, or from an attempt that failed. */
static int join_look(struct join *j)
{
    char path[NS_STORE_PATH_MAX];
    struct acceptor_store *store = NULL;
    int r = join_path(j, "acceptor", path);

    if (r == 0)
        r = kv_rocks_open(&j->acceptor, path, false, KV_ACCEPTOR);
    if (r < 0)
        return r == -ENOENT ? 0 : r;
    r = acceptor_store_open(&store, j->acceptor, NULL);
    if (r == 0 && (acceptor_identity(store)->pid != j->config->pid ||
                   vs_id_cmp(&acceptor_identity(store)->cluster, &j->config->cluster) != 0 ||
                   acceptor_members(store) == NULL))
        r = -EEXIST;
    j->is_begun = r == 0 && acceptor_members(store)->state == ACCEPTOR_JOINING;
    if (r == 0)
        r = !j->is_begun;
    else if (r == -ENOENT)
        r = 0;
    acceptor_store_close(store);
    kv_close(j->acceptor);
    j->acceptor = NULL;
    return r;
}

static int join_clear(struct join *j)
{
    char path[NS_STORE_PATH_MAX];
    int r = join_path(j, "acceptor", path);

    if (r == 0)
        r = kv_rocks_remove(path);
    if (r == 0)
        r = ns_store_remove(j->config->dir);
    if (r == 0) {
        r = vs_io_unlink(j->io, SYNCED_COUNT_NAME);
        r = r == -ENOENT ? 0 : r;
    }
    return r;
}

static int join_open_acceptor(struct join *j, bool create)
{
    char path[NS_STORE_PATH_MAX];
    int r = join_path(j, "acceptor", path);

    if (r == 0)
        r = kv_rocks_open(&j->acceptor, path, create, KV_ACCEPTOR);
    if (r == 0 && create)
        r = acceptor_store_create_joining(j->acceptor, &j->config->cluster, j->config->pid, &j->to);
    return r == 0 ? acceptor_store_open(&j->store, j->acceptor, j->io) : r;
}

/* Begin with an empty directory. */
static int join_make(struct join *j)
{
    int r = join_clear(j);

    if (r == 0)
        r = join_open_acceptor(j, true);
    if (r == 0)
        r = ns_store_open(&j->ns, j->config->dir, true);
    if (r == 0)
        r = vs_io_sync_dir(j->io);
    j->slots = calloc(JOURNAL_RING_MAX, sizeof(*j->slots));
    return r == 0 && j->slots == NULL ? -ENOMEM : r;
}

void join_close(struct join *j)
{
    journal_base_close(&j->base);
    free(j->slots);
    ns_store_close(&j->ns);
    acceptor_store_close(j->store);
    kv_close(j->acceptor);
    vs_io_free(j->io);
    vs_buf_close(&j->answer);
    vs_buf_close(&j->storage);
}

static int join_copy(struct join *j)
{
    int r;

    paxos_fence_begin(&j->fence, j->from.count, j->stay);
    join_step(j, "copying registers");
    r = join_copy_background(j);
    if (r == 0) {
        join_step(j, "copying the namespace");
        r = copy_namespace(j);
    }
    return r;
}

static int join_move(struct join *j)
{
    int64_t begin_ns = vs_now_ns(j->config->clock);
    int r;

    join_step(j, "fencing");
    r = fence_all(j);
    if (r == 0) {
        join_step(j, "taking the rest");
        r = join_take_rest(j);
    }
    if (r == 0)
        r = join_take_journal(j);
    if (r == 0) {
        join_step(j, "opening");
        r = join_open(j);
    }
    if (r == 0)
        vs_info("metadata: epoch %llu is open: replica %u votes; writes waited %lld ms, while it "
                "copied %llu registers",
                (unsigned long long)j->to.epoch, j->config->pid,
                (long long)((vs_now_ns(j->config->clock) - begin_ns) / VS_NS_PER_MS),
                (unsigned long long)j->rest);
    if (r == 0 && j->config->rest != NULL)
        *j->config->rest = j->rest;
    return r;
}

/* For a growing cluster: repeat the survey until it sets *flag. */
static int survey_until(struct join *j, const bool *flag)
{
    int r = 0;

    if (!*flag)
        join_step(j, "waiting for the other new replica");
    while (r == 0 && !*flag) {
        r = join_pause(j, META_JOIN_AGAIN_NS);
        r = r < 0 ? r : join_survey(j);
    }
    return r;
}

/* The first, or only, new member: fence the epoch and open the next one. */
static int join_first(struct join *j)
{
    int r = j->config->lost == 0 ? survey_until(j, &j->is_proposed) : 0;

    if (r == 0)
        r = join_make(j);
    if (r == 0) {
        join_step(j, "the others decide on it");
        r = join_decide(j);
    }
    if (r == 0)
        r = join_copy(j);
    return r == 0 ? join_move(j) : r;
}

/* The second new member. Its directory is never cleared again, because without it this id would be
 * refused once the epoch is open. It ends as that of a member without records. */
static int join_late(struct join *j)
{
    struct acceptor_members left = { .state = ACCEPTOR_LEFT };
    int r = j->is_begun ? join_open_acceptor(j, false) : join_make(j);

    j->is_begun = true;
    if (r == 0 && !j->is_open && !j->is_proposed)
        r = join_decide(j);
    if (r == 0)
        r = survey_until(j, &j->is_open);
    left.set = j->to;
    return r == 0 ? acceptor_members_commit(j->store, &left) : r;
}

/* Survey the cluster as one of its history. An attempt copies only from replicas of the history
 * that it has adopted, and fails unless they are a majority. */
static int join_history(struct join *j)
{
    struct replica_link *link = j->config->link;
    int r;

    if (link->history == NULL)
        return join_survey(j);
    replica_link_greet(link);
    history_gate_adopt(link->history, j->config->lost);
    r = join_survey(j);
    return r < 0 ? r : history_gate_save(link->history);
}

static int join_attempt(const struct meta_join_config *config)
{
    struct join j = { .config = config };
    int r = synced_count_io_new(&j.io, config->dir);

    if (r == 0)
        r = join_look(&j);
    if (r == 0)
        r = join_history(&j);
    if (r == 0)
        r = j.is_late ? join_late(&j) : join_first(&j);
    join_close(&j);
    return r == 1 ? 0 : r;
}

/* False: another attempt may succeed. */
static bool is_final(int r)
{
    switch (r) {
    case 0:
    case -ECANCELED:
    case -EEXIST:
    case -VS_EFORGOT:
    case -ENOENT:
    case -EINVAL:
    case -ENOSPC:
    case -EIO:
    case -EACCES:
    case -EROFS:
    case -VS_ENEWER:
        return true;
    default:
        return false;
    }
}

int join_try(const struct meta_join_config *config, join_attempt_fn *attempt)
{
    const struct join j = { .config = config };

    for (;;) {
        int r = attempt(config);

        if (is_final(r))
            return r;
        vs_warn("metadata: replica %u does not vote yet: %s -> retrying", config->pid,
                vs_err_text(r));
        if (join_pause(&j, META_JOIN_AGAIN_NS) < 0)
            return -ECANCELED;
    }
}

int meta_join(const struct meta_join_config *config)
{
    if (mkdir(config->dir, 0700) < 0 && errno != EEXIST)
        return -errno;
    return join_try(config, join_attempt);
}
