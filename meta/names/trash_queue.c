/* Keeps the queues and the ledger of the trash (meta/model/trash_standing.h).
 *
 * Happy path: each change of a record passes through ns_trash_requeue(). A new item is unexamined
 * until the keeper classifies it, unless its class needs no judgement. */
#include "meta/names/trash.h"

#include "common/base/assert.h"
#include "common/base/decimal.h"
#include "common/base/err.h"
#include "meta/model/trash_op.h"
#include "meta/trash_index/trash_table.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define QUEUES          (TRASH_QUEUE_STOCK + 1)
#define QUEUE_KEY_BYTES (1 + 3 * 8)
#define STANDING_S_MAX  (CLOCK_WITNESS_S_MAX / 2)

static struct ns_key queue_key(uint64_t queue, uint64_t since_s, uint64_t seq)
{
    return ns_key_add_u64(ns_key_u64x2(NS_T_TRASH_QUEUE, queue, since_s), seq);
}

static struct ns_key queue_end(uint64_t queue)
{
    return ns_key_u64(NS_T_TRASH_QUEUE, queue + 1);
}

/* ---- changes of records ---- */

static int64_t bounded_time(int64_t time_s)
{
    if (time_s < 1)
        return 1;
    return time_s < STANDING_S_MAX ? time_s : STANDING_S_MAX;
}

static int64_t log_time_s(const struct ns_tx *tx)
{
    return bounded_time(tx->log_floor_s > tx->now.s ? tx->log_floor_s : tx->now.s);
}

int64_t ns_trash_standing_time(const struct ns_tx *tx, const struct trash_state *s)
{
    return retention_ledger_entry_time(&s->classes.ledger, log_time_s(tx));
}

static bool is_in_ledger(const struct trash_record *t)
{
    return t != NULL && t->standing.since_s != 0 && trash_is_item(t);
}

static void update_ledger(struct trash_classes *c, const struct trash_record *was,
                          const struct trash_record *t)
{
    const uint64_t uncounted = c->ledger.uncounted.files;
    struct retention_item item;

    if (is_in_ledger(was)) {
        item = trash_retention_item(was);
        retention_ledger_remove(&c->ledger, &item);
    }
    if (is_in_ledger(t)) {
        item = trash_retention_item(t);
        retention_ledger_add(&c->ledger, &item);
    }
    c->last_copy_serial += c->ledger.uncounted.files > uncounted;
}

void ns_trash_requeue(struct ns_tx *tx, struct trash_state *s, const struct trash_record *was,
                      const struct trash_record *t)
{
    const unsigned before = was != NULL ? trash_queues_of(was) : 0, after = trash_queues_of(t);

    for (unsigned queue = 0; queue < QUEUES; queue++) {
        struct ns_key key;

        if ((before >> queue & 1) != 0) {
            key = queue_key(queue, (uint64_t)was->standing.since_s, was->seq);
            ns_tx_del(tx, &key);
        }
        if ((after >> queue & 1) != 0) {
            key = queue_key(queue, (uint64_t)t->standing.since_s, t->seq);
            ns_tx_put(tx, &key, NULL, 0);
        }
    }
    update_ledger(&s->classes, was, t);
}

/* An append loses nothing, but the version before it must not go as soon as a draft. */
static struct trash_standing first_standing(const struct trash_record *t, bool is_disposable)
{
    struct trash_standing standing = { .since_s = bounded_time(t->time.s) };
    const bool is_append = t->kind == TRASH_REWRITTEN && (t->flags & TRASH_F_APPENDED) != 0;

    if (is_disposable || !S_ISREG(t->mode) || t->size == 0)
        standing.class = RETENTION_ROUTINE;
    else if (is_append)
        standing.class = RETENTION_REPLACED;
    return standing;
}

void ns_trash_enter(const struct ns_tx *tx, const struct trash_state *s, enum trash_policy policy,
                    struct trash_record *t)
{
    const bool is_own_doing = tx->is_restoring || tx->is_salvaging;
    const bool is_never_held = policy == TRASH_POLICY_NO_HOLD || policy == TRASH_POLICY_OFF;

    if (!s->classes.is_on || S_ISDIR(t->mode))
        return;
    t->standing = first_standing(t, is_never_held && !is_own_doing);
    if (is_own_doing)
        t->standing.source = TRASH_SOURCE_UNDO;
}

/* ---- a wrong clock ---- */

static void redate_reports(const struct ns_tx *tx, struct trash_state *s)
{
    const int64_t future_s = log_time_s(tx) + TRASH_CLOCK_MARGIN_S;
    struct retention_ledger *l = &s->classes.ledger;

    if (l->earlier_report_s >= future_s)
        l->earlier_report_s = 0;
    if (l->report_s >= future_s)
        l->report_s = l->earlier_report_s;
}

void ns_trash_redate_standing(struct ns_tx *tx, struct trash_state *s,
                              const struct trash_record *was)
{
    struct trash_record t = *was;

    if (was->standing.since_s <= log_time_s(tx) + TRASH_CLOCK_MARGIN_S)
        return;
    redate_reports(tx, s);
    t.standing.since_s = ns_trash_standing_time(tx, s);
    ns_trash_put(tx, s, was, &t);
}

struct redating {
    struct ns_tx *tx;
    struct trash_state *s;
    struct vs_buf texts;
    unsigned count;
};

static int redate_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                       size_t value_len)
{
    struct redating *d = arg;
    struct trash_record was;

    (void)value;
    (void)value_len;
    if (key_len != QUEUE_KEY_BYTES ||
        ns_trash_get(d->tx, ns_key_get_u64(key, 16), &d->texts, &was) < 0)
        return -VS_ECORRUPT;
    ns_trash_redate_standing(d->tx, d->s, &was);
    return ++d->count >= TRASH_PURGE_MAX;
}

bool ns_trash_redate_queues(struct ns_tx *tx, struct trash_state *s)
{
    const int64_t future_s = log_time_s(tx) + TRASH_CLOCK_MARGIN_S;
    struct redating d = { .tx = tx, .s = s };

    redate_reports(tx, s);
    for (unsigned queue = 0; queue < QUEUES && d.count == 0; queue++) {
        const struct ns_key from = queue_key(queue, (uint64_t)future_s + 1, 0);
        const struct ns_key to = queue_end(queue);

        (void)ns_tx_keep_error(tx,
                               kv_scan(tx->kv, from.b, from.len, to.b, to.len, redate_item, &d));
    }
    vs_buf_close(&d.texts);
    return d.count > 0;
}

/* ---- the upgrade ---- */

struct adoption {
    struct ns_tx *tx;
    struct trash_state *s;
    unsigned seen;
};

static int adopt_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                      size_t value_len)
{
    struct adoption *a = arg;
    struct trash_classes *c = &a->s->classes;
    struct trash_record was, t;
    const int r =
        key_len == 1 + 8 ? ns_record_decode(key[0], value, value_len, &was) : -VS_ECORRUPT;

    if (r < 0)
        return r;
    c->adopt_from = was.seq + 1;
    if ((was.flags & TRASH_F_PURGED) != 0 && was.size > 0 && was.seq > c->yielded_seq)
        c->yielded_seq = was.seq;
    if ((was.flags & TRASH_F_KEPT) != 0 && !S_ISDIR(was.mode)) {
        t = was;
        if (t.standing.since_s == 0)
            t.standing = first_standing(&t, false);
        if (a->s->hold_from != 0 && t.seq >= a->s->hold_from && trash_is_item(&t))
            t.flags |= TRASH_F_MASS;
        ns_trash_put(a->tx, a->s, &was, &t);
    }
    return ++a->seen == TRASH_SCAN_MAX;
}

/* Give the next records their standings. */
static void adopt_records(struct ns_tx *tx, struct trash_state *s)
{
    const struct ns_key all = ns_key(NS_T_TRASH_LOG), to = ns_key_end(&all);
    const struct ns_key from = ns_key_u64(NS_T_TRASH_LOG, s->classes.adopt_from);
    struct adoption adoption = { .tx = tx, .s = s };

    (void)ns_tx_keep_error(tx,
                           kv_scan(tx->kv, from.b, from.len, to.b, to.len, adopt_item, &adoption));
    if (adoption.seen < TRASH_SCAN_MAX) /* Each held record has a flag now. */
        s->classes.adopt_from = s->hold_from = 0;
    ns_trash_store(tx, s);
}

int ns_trash_rule_upgrade(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct trash_state s;

    if (!ns_trash_has_seals(tx) || e->count > TRASH_DAYS_MAX)
        return -EINVAL;
    if (!ns_trash_load(tx, &s) && e->count == 0)
        return -ENOENT;
    if (s.next_seq == 0)
        s = (struct trash_state){ .days = (uint32_t)e->count,
                                  .next_seq = 1,
                                  .complete_since = tx->now };
    (void)ns_trash_clock(tx, &s);
    if (!s.classes.is_on) {
        s.classes = (struct trash_classes){ .is_on = true, .adopt_from = 1 };
        s.classes.ledger.report_s = log_time_s(tx) - 1;
        if (s.days == TRASH_DAYS_SHORT && e->count != 0)
            s.days = (uint32_t)e->count;
    }
    if (e->base_version == TRASH_UPGRADE_DIR_TIMES && !s.classes.logs_dir_times) {
        s.classes.logs_dir_times = true;
        ns_trash_store(tx, &s);
    }
    if (s.classes.adopt_from != 0)
        adopt_records(tx, &s);
    a->first = s.classes.adopt_from != 0;
    if (s.classes.adopt_from == 0 && s.classes.logs_dir_times && ns_trash_has_index(tx)) {
        (void)ns_tx_keep_error(tx, trash_table_extend(tx->kv, tx->batch, &s.indexed, s.next_seq));
        ns_trash_store(tx, &s);
    }
    return 0;
}

/* ---- reading ---- */

struct queue_page {
    struct kv *kv;
    struct vs_wr w;
    struct vs_buf record;
    uint64_t left;
};

static int page_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    struct queue_page *p = arg;
    struct ns_key record;
    int r;

    (void)value;
    (void)value_len;
    if (key_len != QUEUE_KEY_BYTES)
        return -VS_ECORRUPT;
    record = ns_key_u64(NS_T_TRASH_LOG, ns_key_get_u64(key, 16));
    r = kv_get(p->kv, record.b, record.len, &p->record);
    if (r < 0) /* An entry may have been applied since the scan began. */
        return r == -ENOENT ? 0 : r;
    vs_wr_blob(&p->w, p->record.data, p->record.len);
    if (p->w.err < 0)
        return p->w.err;
    return --p->left == 0 || p->w.buf->len >= TRASH_PAGE_BYTES;
}

int ns_trash_read_queue(struct kv *kv, struct meta_req *r)
{
    enum { QUEUE, SINCE, SEQ, COUNT, NUMBERS };
    struct queue_page p = { .kv = kv, .w = vs_wr_init(&r->bytes, 2 * (size_t)TRASH_PAGE_BYTES) };
    char name[NS_XATTR_NAME_BYTES_MAX + 1];
    const char *pos = name + strlen(TRASH_READ_QUEUE);
    uint64_t numbers[NUMBERS];
    struct ns_key from, to;
    int err;

    snprintf(name, sizeof(name), "%.*s", (int)r->name_len, r->name);
    if (strncmp(name, TRASH_READ_QUEUE, strlen(TRASH_READ_QUEUE)) != 0)
        return 1;
    for (unsigned n = 0; n < NUMBERS; n++)
        if (vs_decimal(&pos, UINT64_MAX, &numbers[n]) < 0 || *pos++ != (n < COUNT ? '.' : '\0'))
            return -EINVAL;
    if (numbers[QUEUE] >= QUEUES || numbers[COUNT] == 0)
        return -EINVAL;
    from = queue_key(numbers[QUEUE], numbers[SINCE], numbers[SEQ]);
    to = queue_end(numbers[QUEUE]);
    p.left = numbers[COUNT];
    r->bytes.len = 0;
    err = kv_scan(kv, from.b, from.len, to.b, to.len, page_item, &p);
    vs_buf_close(&p.record);
    return err < 0 ? err : 0;
}
