/* The operations of the trash that only old logs have (meta/names/old_log.h). They name no records,
 * and act on whatever was held at the time, or was not. */
#include "meta/names/trash.h"

#include "common/base/err.h"

#include <string.h>

/* ---- the hold of cluster format 3 ---- */

struct hold_change {
    struct ns_tx *tx;
    struct trash_state *s;
    uint64_t hold_from;
};

static int recount_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    struct hold_change *c = arg;
    const uint64_t before = c->s->hold_from;
    struct trash_record t;
    int r;

    (void)kv_batch_find(c->tx->batch, key, key_len, &value, &value_len);
    r = ns_record_decode(NS_T_TRASH_LOG, value, value_len, &t);
    if (r < 0)
        return r;
    trash_count(c->s, &t, -1);
    c->s->hold_from = c->hold_from;
    trash_count(c->s, &t, 1);
    c->s->hold_from = before;
    return 0;
}

void ns_old_trash_hold_from(struct ns_tx *tx, struct trash_state *s, uint64_t seq)
{
    struct ns_key from = ns_key_u64(NS_T_TRASH_LOG, seq != 0 ? seq : s->hold_from);
    struct ns_key all = ns_key(NS_T_TRASH_LOG), to = ns_key_end(&all);
    struct hold_change c = { tx, s, seq };

    (void)ns_tx_keep_error(tx, kv_scan(tx->kv, from.b, from.len, to.b, to.len, recount_item, &c));
    s->hold_from = seq;
}

/* ---- releasing ---- */

struct mass_release {
    struct ns_tx *tx;
    struct trash_state *s;
    unsigned count;
    bool has_policy_hold;
};

static int mass_release_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                             size_t value_len)
{
    struct mass_release *m = arg;
    struct trash_record was, t;
    int r = key_len == 1 + 8 ? ns_record_decode(key[0], value, value_len, &was) : -VS_ECORRUPT;

    if (r < 0 || !trash_is_item(&was))
        return r;
    m->has_policy_hold = m->has_policy_hold || (was.flags & TRASH_F_POLICY) != 0;
    if ((was.flags & TRASH_F_MASS) == 0)
        return 0;
    t = was;
    t.flags &= (uint8_t)~TRASH_F_MASS;
    ns_trash_put(m->tx, m->s, &was, &t);
    ns_trash_retain_from_now(m->tx, t.seq);
    (void)ns_age_expect(m->tx, trash_kept_ino(&t));
    ns_old_trash_released(m->tx, t.seq);
    return ++m->count == TRASH_SCAN_MAX;
}

/* True: there may be more records to release. */
static bool release_mass(struct ns_tx *tx, struct trash_state *s)
{
    struct ns_key all = ns_key(NS_T_TRASH_LOG);
    struct mass_release m = { .tx = tx, .s = s };

    if (ns_trash_has_subtrees(tx))
        (void)ns_tx_keep_error(tx, ns_tx_scan(tx, &all, mass_release_item, &m));
    if (m.count == TRASH_SCAN_MAX)
        return true;
    if (s->hold_from < TRASH_FROM_POLICY) /* Expiry does not pass this record. */
        ns_trash_retain_from_now(tx, s->hold_from);
    ns_old_trash_hold_from(tx, s, 0);
    memset(s->losses, 0, sizeof(s->losses));
    s->expire_from = s->yield_from = 0;
    s->hold_from = m.has_policy_hold ? TRASH_FROM_POLICY : 0;
    return false;
}

int ns_old_trash_rule_release(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct vs_buf texts = { 0 };
    struct trash_record was;
    struct trash_state s;
    int r = 0;

    if (!ns_trash_load(tx, &s))
        return -ENOENT;
    (void)ns_trash_clock(tx, &s);
    if (e->count == 0 && s.hold_from != 0) {
        a->first = release_mass(tx, &s);
    } else if (e->count != 0 && (r = ns_trash_get(tx, e->count, &texts, &was)) == 0) {
        ns_trash_release(tx, &s, &was);
    }
    ns_trash_store(tx, &s);
    vs_buf_close(&texts);
    return r;
}

int ns_old_trash_rule_end_mass(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct trash_state s;

    (void)a;
    if (!ns_trash_load(tx, &s) || s.hold_from != TRASH_FROM_MASS || s.held_files != e->count)
        return -ESTALE;
    s.hold_from = TRASH_FROM_POLICY;
    ns_trash_store(tx, &s);
    return 0;
}

/* ---- yielding, the oldest first ---- */

struct yield {
    struct ns_tx *tx;
    struct trash_state s;
    bool is_cursor_fixed; /* a record was passed that must be examined again */
    bool has_more;
    unsigned seen, purged;
    uint64_t wanted_bytes, bytes, ids;
};

static bool frees_chunks(const struct trash_state *s, const struct trash_record *t)
{
    if (trash_hold_of(s, t) != TRASH_HOLD_NONE || (t->flags & TRASH_F_KEPT) == 0)
        return false;
    if (t->kind == TRASH_REMOVED)
        return t->bytes > 0;
    return t->kind != TRASH_REWRITTEN || !trash_is_in_metadata(t);
}

static int yield_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                      size_t value_len)
{
    struct yield *y = arg;
    struct trash_record t;
    const int r = key_len == 1 + 8 ? ns_record_decode(key[0], value, value_len, &t) : -VS_ECORRUPT;

    if (r < 0)
        return r;
    if (y->bytes >= y->wanted_bytes)
        return 1;
    y->has_more = y->purged == TRASH_PURGE_MAX || y->ids > NS_RELEASED_MAX ||
                  (!y->is_cursor_fixed && ++y->seen > TRASH_SCAN_MAX);
    if (y->has_more)
        return 1;
    if ((t.flags & TRASH_F_PENDING) != 0) {
        y->is_cursor_fixed = true;
    } else if (frees_chunks(&y->s, &t)) {
        y->bytes += trash_is_item(&t) ? t.bytes : 0;
        y->purged++;
        (void)ns_trash_purge_content(y->tx, &y->s, &t, &y->ids);
    }
    if (!y->is_cursor_fixed)
        y->s.yield_from = t.seq + 1;
    return y->tx->fail;
}

int ns_old_trash_rule_yield(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct ns_key all = ns_key(NS_T_TRASH_LOG), to = ns_key_end(&all), from;
    struct yield y = { .tx = tx, .wanted_bytes = e->count };
    int r;

    if (!ns_trash_load(tx, &y.s))
        return 0;
    (void)ns_trash_clock(tx, &y.s);
    if (ns_trash_has_subtrees(tx))
        (void)ns_trash_library(tx, &y.s);
    from = ns_key_u64(NS_T_TRASH_LOG, y.s.yield_from);
    r = ns_tx_keep_error(tx, kv_scan(tx->kv, from.b, from.len, to.b, to.len, yield_item, &y));
    ns_trash_store(tx, &y.s);
    a->first = y.has_more;
    a->session = y.bytes;
    return r < 0 ? r : 0;
}
