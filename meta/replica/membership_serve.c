/* Answers the requests of other replicas during a change of membership: for this replica's epoch,
 * for the registers and journal records of its acceptor, and to leave an epoch.
 *
 * Failure: a request that cannot be answered gets an error status and will be repeated. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/acceptor/reclaimed.h"
#include "meta/consensus/fence.h"
#include "meta/consensus/msg.h"
#include "meta/names/read.h"
#include "meta/replica/membership_impl.h"
#include <stdlib.h>
#include <string.h>

/* ---- the epoch of this replica ---- */

static int answer_one(struct membership *m, const struct membership_msg *move, struct vs_buf *ret)
{
    struct paxos_head head = membership_head(m, move->epoch);
    struct membership_msg_out out;
    int r = membership_msg_begin(&out, ret, &head, move);

    return r < 0 ? r : membership_msg_end(&out, false);
}

static int serve_who(struct membership *m, struct vs_buf *ret)
{
    struct acceptor_members now = membership_now(m);
    struct membership_msg state = { .kind = MEMBERSHIP_MSG_STATE,
                                    .epoch = now.set.epoch,
                                    .whole = now.state == ACCEPTOR_VOTES,
                                    .members = now.begin };
    struct vs_buf set = { 0 };
    struct ns_members known;
    int r = ns_read_members(m->config.ns, &known);

    if (r == 0)
        state.mark = known.set.epoch;
    else if (r != -ENOENT)
        return r;
    r = member_set_encode(&now.set, &set);
    if (r == 0) {
        state.config = set.data;
        state.config_len = set.len;
        r = answer_one(m, &state, ret);
    }
    vs_buf_close(&set);
    return r;
}

/* ---- leaving an epoch ---- */

/* Leave the epoch, but only for a configuration that the journal has decided on. Otherwise two new
 * members could divide the replicas. */
static int serve_fence(struct membership *m, const struct membership_msg *ask, struct vs_buf *ret)
{
    struct membership_msg fenced = { .kind = MEMBERSHIP_MSG_FENCED };
    struct acceptor_members now = membership_now(m);
    struct ns_members known;
    struct member_set set;
    int r = member_set_decode(ask->config, ask->config_len, &set);

    if (r == 0 && set.epoch > now.set.epoch) {
        r = ns_read_members(m->config.ns, &known);
        if (r == -ENOENT || (r == 0 && !member_set_same(&known.set, &set)))
            r = -EAGAIN;
    }
    if (r == 0)
        r = membership_leave(m, &set);
    if (r < 0)
        return r;
    now = membership_now(m);
    if (now.set.epoch != set.epoch || now.state != ACCEPTOR_LEFT)
        return -ESTALE;
    fenced.epoch = set.epoch;
    fenced.whole = now.whole;
    return answer_one(m, &fenced, ret);
}

/* ---- pages of registers ---- */

#define RANGES_PAGE 512 /* few enough for one frame */

struct copy_page {
    struct membership_msg_out out;
    struct vs_buf storage;
    struct vs_id ids[REPLICA_FRAME_ENTRIES_MAX];
    struct vs_id after;
    bool is_full;
    unsigned count;
};

static int copy_ids(struct membership *m, struct copy_page *p, unsigned n)
{
    struct paxos_reg reg;
    int r = 0;

    for (unsigned i = 0; i < n && r == 0 && !p->is_full; i++) {
        r = acceptor_reg_read(m->config.store, &p->ids[i], &reg, &p->storage);
        if (r == 0 && !paxos_ballot_is_none(&reg.ballot)) {
            r = membership_msg_add(&p->out, &p->ids[i], &reg);
            p->count += r == 0;
        }
        p->is_full = r == -EMSGSIZE;
        r = p->is_full ? 0 : r;
        if (!p->is_full)
            p->after = p->ids[i];
    }
    return r;
}

/* Fill the frame, or stop at the last register. A page of registers with only promises is
 * continued, because it would not tell where the next page begins. */
static int copy_fill(struct membership *m, struct copy_page *p, uint64_t above)
{
    int n = 1, r = 0;

    while (r == 0 && n > 0 && !p->is_full) {
        n = acceptor_reg_list_above(m->config.store, above, &p->after, p->ids,
                                    REPLICA_FRAME_ENTRIES_MAX);
        r = n < 0 ? n : copy_ids(m, p, (unsigned)n);
    }
    return r;
}

/* Answer with one page of registers after ask->after. */
static int serve_page(struct membership *m, const struct membership_msg *ask,
                      const struct membership_msg *answer, struct vs_buf *ret)
{
    struct paxos_head head = membership_head(m, ask->epoch);
    struct copy_page *p = calloc(1, sizeof(*p));
    int r;

    if (p == NULL)
        return -ENOMEM;
    p->after = ask->after;
    r = membership_msg_begin(&p->out, ret, &head, answer);
    if (r == 0 && answer->records)
        r = copy_fill(m, p, ask->above);
    if (r == 0 && acceptor_ranges_changed(m->config.store, ask->above))
        membership_msg_set_ranges(&p->out);
    if (r == 0)
        r = membership_msg_end(&p->out, p->is_full);
    vs_buf_close(&p->storage);
    free(p);
    return r;
}

static bool may_give(struct membership *m, enum paxos_fence_copy what, uint64_t next)
{
    struct acceptor_members now = membership_now(m);

    return paxos_fence_gives(what, next, now.set.epoch, now.state == ACCEPTOR_VOTES);
}

static int serve_copy(struct membership *m, const struct membership_msg *ask, struct vs_buf *ret)
{
    struct membership_msg copied = { .kind = MEMBERSHIP_MSG_COPIED,
                                     .records = ask->records,
                                     .rest = ask->rest,
                                     .epoch = ask->epoch };

    if (!may_give(m, ask->rest ? PAXOS_COPY_REST : PAXOS_COPY_BACKGROUND, ask->epoch))
        return -EAGAIN;
    /* The mark is taken before the first register is read, so that later changes are above it. */
    copied.mark = !ask->rest && vs_id_is_zero(&ask->after) ? acceptor_mark(m->config.store)
                                                           : acceptor_synced(m->config.store);
    return serve_page(m, ask, &copied, ret);
}

static int serve_gather(struct membership *m, const struct membership_msg *ask, struct vs_buf *ret)
{
    struct membership_msg gathered = { .kind = MEMBERSHIP_MSG_GATHERED,
                                       .records = true,
                                       .epoch = ask->epoch };

    if (!may_give(m, PAXOS_COPY_VOTER, ask->epoch))
        return -EAGAIN;
    return serve_page(m, ask, &gathered, ret);
}

/* An id that is final anywhere may be final everywhere, so ranges are sent in any epoch. */
static int serve_ranges(struct membership *m, const struct membership_msg *ask, struct vs_buf *ret)
{
    const struct membership_msg page = { .kind = MEMBERSHIP_MSG_RANGES_PAGE, .epoch = ask->epoch };
    VS_AUTO_FREE struct reclaim_range *ranges = calloc(RANGES_PAGE, sizeof(*ranges));
    struct paxos_head head = membership_head(m, ask->epoch);
    struct membership_msg_out out;
    int r, n = -ENOMEM;

    if (ranges != NULL)
        n = acceptor_ranges_below(m->config.store, &ask->after, ranges, RANGES_PAGE);
    r = n < 0 ? n : membership_msg_begin(&out, ret, &head, &page);
    for (int i = 0; r == 0 && i < n; i++)
        r = membership_msg_add_range(&out, &ranges[i]);
    return r < 0 ? r : membership_msg_end(&out, n == RANGES_PAGE);
}

/* ---- pages of journal records ---- */

struct tail_page {
    struct journal_item item[JOURNAL_ITEMS_MAX];
    struct journal_entry entry[JOURNAL_ITEMS_MAX];
    unsigned count;
    size_t bytes;
    uint64_t next; /* slot of the next page; 0 when there is none */
    struct vs_buf storage[JOURNAL_ITEMS_MAX];
};

static int tail_record(void *arg, uint64_t slot, const struct paxos_ballot *ballot,
                       const uint8_t *entry, size_t entry_len)
{
    struct tail_page *p = arg;
    unsigned n = p->count;
    int r;

    if (n == JOURNAL_ITEMS_MAX || (n > 0 && p->bytes + entry_len > JOURNAL_ITEM_BYTES_MAX)) {
        p->next = slot;
        return 1;
    }
    r = vs_buf_append(&p->storage[n], entry, entry_len, ACCEPTOR_RECORD_BYTES_MAX);
    if (r < 0)
        return r;
    p->entry[n] = (struct journal_entry){ .refs = 1,
                                          .len = (uint32_t)entry_len,
                                          .bytes = p->storage[n].data };
    p->item[n] = (struct journal_item){ .slot = slot,
                                        .ballot = *ballot,
                                        .entry = entry_len > 0 ? &p->entry[n] : NULL };
    p->count++;
    p->bytes += entry_len;
    return 0;
}

static int tail_encode(struct membership *m, const struct membership_msg *ask,
                       const struct tail_page *p, struct vs_buf *ret)
{
    struct paxos_head head = membership_head(m, ask->epoch);
    uint64_t first = acceptor_first_slot(m->config.store);
    struct journal_msg msg = { .kind = JOURNAL_MSG_PROMISE,
                               .epoch = ask->epoch,
                               .ballot = { 1, m->config.pid, m->config.inc },
                               .slot = ask->above,
                               .next = p->next,
                               .items = p->item,
                               .item_count = (uint16_t)p->count };

    if (ask->above < first) {
        msg.kind = JOURNAL_MSG_NACK;
        msg.reason = JOURNAL_NACK_SNAPSHOT;
        msg.slot = first;
        msg.next = 0;
        msg.item_count = 0;
    }
    return journal_msg_encode(&head, &msg, ret);
}

static int serve_tail(struct membership *m, const struct membership_msg *ask, struct vs_buf *ret)
{
    struct tail_page *p;
    int r;

    if (ask->above == 0 ||
        !may_give(m, ask->whole ? PAXOS_COPY_VOTER : PAXOS_COPY_REST, ask->epoch))
        return -EAGAIN;
    p = calloc(1, sizeof(*p));
    if (p == NULL)
        return -ENOMEM;
    r = acceptor_records_scan(m->config.store, ask->above, tail_record, p);
    if (r >= 0)
        r = tail_encode(m, ask, p, ret);
    for (unsigned n = 0; n < JOURNAL_ITEMS_MAX; n++)
        vs_buf_close(&p->storage[n]);
    free(p);
    return r;
}

/* ---- receiving frames ---- */

static int serve_ask(struct membership *m, const struct membership_msg *ask, struct vs_buf *ret)
{
    switch ((enum membership_msg_kind)ask->kind) {
    case MEMBERSHIP_MSG_WHO:
        return serve_who(m, ret);
    case MEMBERSHIP_MSG_FENCE:
        return serve_fence(m, ask, ret);
    case MEMBERSHIP_MSG_COPY:
        return serve_copy(m, ask, ret);
    case MEMBERSHIP_MSG_GATHER:
        return serve_gather(m, ask, ret);
    case MEMBERSHIP_MSG_RANGES:
        return serve_ranges(m, ask, ret);
    case MEMBERSHIP_MSG_TAIL:
        return serve_tail(m, ask, ret);
    default:
        return -VS_ECORRUPT;
    }
}

static void serve_frame(struct membership *m, struct meta_replica_frame *f)
{
    struct membership_msg_in in;
    int r = membership_msg_open(f->bytes, f->len, &in);

    if (r == 0 && in.head.pid != f->from)
        r = -VS_ECORRUPT;
    if (r == 0 && vs_id_cmp(&in.head.cluster, &m->config.cluster) != 0)
        r = -ESTALE;
    if (r == 0)
        r = serve_ask(m, &in.move, &f->answer);
    if (r < 0)
        f->answer.len = 0;
    f->status = r;
    f->done(f); /* After this call `f` may be freed memory. */
}

void membership_serve_job(struct vs_job *job)
{
    struct membership *m = vs_container_of(job, struct membership, serve);
    struct meta_replica_frame *f;

    do {
        pthread_mutex_lock(&m->lock);
        f = vs_list_first(&m->asks, struct meta_replica_frame, link);
        if (f != NULL) {
            vs_list_del(&f->link);
            m->ask_count--;
        }
        m->is_serving = f != NULL;
        pthread_mutex_unlock(&m->lock);
        if (f != NULL)
            serve_frame(m, f);
    } while (f != NULL);
}
