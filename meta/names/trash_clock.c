/* Decides when a record of the trash has expired, also under a wrong clock.
 *
 * A clock that has jumped ahead expires nothing (common/expiry/clock_witness.h). When it returns,
 * the records that it has dated get the last right time, and their full retention. While a clock is
 * behind, new records get the newest time of the log. */
#include "meta/names/trash.h"

#include "common/base/err.h"
#include "meta/trash_index/trash_table.h"

#define REDATE_RECORDS_MAX 4096 /* in one entry */

static void clock_store(struct ns_tx *tx, const struct trash_clock *c)
{
    struct ns_key key = ns_key(NS_T_TRASH_CLOCK);

    ns_tx_store(tx, &key, c);
}

struct trash_clock ns_trash_clock(struct ns_tx *tx, const struct trash_state *s)
{
    struct ns_key key = ns_key(NS_T_TRASH_CLOCK), library_key = ns_key(NS_T_TRASH_LIBRARY);
    struct trash_clock c = { .gap_seq = 0 };
    struct trash_library library;
    bool is_new;

    if (!ns_trash_has_guard(tx) || tx->is_salvaging)
        return c;
    is_new = ns_tx_load(tx, &key, &c) < 0;
    if (is_new && ns_tx_load(tx, &library_key, &library) == 0 && library.seen_s <= INT64_MAX / 2)
        c.gap.seen_s = (int64_t)library.seen_s; /* The first boot after an upgrade may be wrong. */
    if (trash_clock_observe(&c, tx->now.s, s->next_seq) || is_new)
        clock_store(tx, &c);
    tx->log_floor_s = trash_clock_is_behind(&c, tx->now.s) ? c.gap.seen_s : 0;
    return c;
}

/* ---- retention ---- */

static int64_t log_time_s(const struct ns_tx *tx)
{
    return tx->log_floor_s > tx->now.s ? tx->log_floor_s : tx->now.s;
}

void ns_trash_retain_from_now(struct ns_tx *tx, uint64_t seq)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_RETAINED, seq);
    const uint64_t from_s = (uint64_t)log_time_s(tx);

    if (ns_trash_has_guard(tx))
        ns_tx_store(tx, &key, &from_s);
}

struct clock_reading ns_trash_proven_time(struct ns_tx *tx, struct trash_state *s,
                                          const struct trash_clock *clock, uint64_t running_s)
{
    const int64_t retention_s = (int64_t)s->days * TRASH_DAY_S;
    const int64_t format_9_s = clock_gap_proven_s(&clock->gap, tx->now.s, retention_s);
    const struct clock_reading now = { tx->now.s, (int64_t)running_s, s->next_seq };
    struct ns_key key = ns_key(NS_T_TRASH_WITNESS);
    struct clock_witness witness;

    if (!ns_trash_has_ages(tx))
        return (struct clock_reading){ .wall_s = format_9_s, .serial = UINT64_MAX };
    if ((uint64_t)now.wall_s > CLOCK_WITNESS_S_MAX || running_s > CLOCK_WITNESS_S_MAX)
        return (struct clock_reading){ .serial = 0 };
    if (ns_tx_load(tx, &key, &witness) == 0)
        clock_witness_observe(&witness, now, retention_s);
    else
        clock_witness_init(&witness, format_9_s > 0 ? format_9_s : 0, now);
    if (running_s > 0) /* An older mount reports none. */
        ns_tx_store(tx, &key, &witness);
    if (running_s > 0 && s->classes.is_on)
        trash_observe_time(&s->classes, witness.trusted.wall_s, now);
    return witness.trusted;
}

/* An owner who keeps only a week or less has asked for no report. Expiry passes what is held. */
static bool is_protected(const struct trash_state *s, const struct trash_record *t, int64_t limit_s)
{
    if (!trash_is_item(t) || trash_hold_of(s, t) != TRASH_HOLD_NONE)
        return false;
    if (t->standing.class == RETENTION_UNEXAMINED || t->standing.since_s > limit_s)
        return true;
    return s->days > TRASH_DAYS_SHORT && !trash_may_yield(&s->classes, t);
}

bool ns_trash_has_expired(struct ns_tx *tx, const struct trash_state *s,
                          struct clock_reading proven, const struct trash_record *t)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_RETAINED, t->seq);
    const int64_t limit_s = proven.wall_s - (int64_t)s->days * TRASH_DAY_S;
    uint64_t from_s;

    if (s->days == 0)
        return true;
    if (t->time.s > limit_s || t->seq >= proven.serial) /* A slow clock may have dated it. */
        return false;
    if (s->classes.is_on && is_protected(s, t, limit_s))
        return false;
    if (!ns_trash_has_guard(tx) || ns_tx_load(tx, &key, &from_s) < 0)
        return true;
    if ((int64_t)from_s - TRASH_CLOCK_MARGIN_S >
        log_time_s(tx)) /* A wrong clock has released it. */
        ns_trash_retain_from_now(tx, t->seq);
    return (int64_t)from_s <= limit_s;
}

/* ---- correcting the log ---- */

struct redating {
    struct ns_tx *tx;
    struct trash_state *s;
    struct trash_clock clock;
    unsigned seen;
};

static bool is_future(const struct ns_tx *tx, struct ns_time time)
{
    return time.s - TRASH_CLOCK_MARGIN_S > log_time_s(tx);
}

static int redate_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                       size_t value_len)
{
    struct redating *d = arg;
    struct trash_record t;
    const int r = key_len == 1 + 8 ? ns_record_decode(key[0], value, value_len, &t) : -VS_ECORRUPT;
    struct ns_key record_key;

    if (r < 0)
        return r;
    if (is_future(d->tx, t.time)) {
        trash_table_outdate(d->tx->batch, &d->s->indexed, &t);
        t.time = (struct ns_time){ .s = d->clock.right_s };
        record_key = ns_key_u64(NS_T_TRASH_LOG, t.seq);
        ns_tx_store(d->tx, &record_key, &t);
        ns_trash_retain_from_now(d->tx, t.seq);
    } else if (t.time.s > d->clock.right_s) {
        d->clock.right_s = t.time.s;
    }
    ns_trash_redate_standing(d->tx, d->s, &t);
    d->clock.wrong_from = t.seq + 1;
    return ++d->seen == REDATE_RECORDS_MAX;
}

/* The log may have expired up to the wrong records, so the library's own age is the first bound. */
static struct trash_clock clock_from_now(struct ns_tx *tx, const struct trash_state *s)
{
    struct trash_clock c = { .gap.seen_s = tx->now.s, .wrong_from = 1, .wrong_to = s->next_seq };
    struct ns_inode root;

    tx->log_floor_s = 0;
    if (ns_tx_inode(tx, NS_INO_ROOT, &root) == 0 && root.attr.btime.s > 0)
        c.right_s = root.attr.btime.s < tx->now.s ? root.attr.btime.s : tx->now.s;
    return c;
}

bool ns_trash_redate(struct ns_tx *tx, struct trash_state *s, bool is_confirmed)
{
    struct redating d = { .tx = tx, .s = s, .clock = ns_trash_clock(tx, s) };
    struct ns_key from, to;
    struct ns_time right;
    bool has_more;

    if (is_confirmed && tx->now.s > 0 && tx->now.s <= INT64_MAX / 2)
        d.clock = clock_from_now(tx, s);
    right = (struct ns_time){ .s = d.clock.right_s };
    if (is_future(tx, s->complete_since))
        s->complete_since = right;
    if (is_future(tx, s->hold_time))
        s->hold_time = right;
    from = ns_key_u64(NS_T_TRASH_LOG, d.clock.wrong_from);
    to = ns_key_u64(NS_T_TRASH_LOG, d.clock.wrong_to);
    (void)ns_tx_keep_error(tx, kv_scan(tx->kv, from.b, from.len, to.b, to.len, redate_item, &d));
    /* The queues get an entry of their own, because a scan does not see this one's changes. */
    has_more = d.seen == REDATE_RECORDS_MAX;
    if (s->classes.is_on)
        has_more = d.seen > 0 || ns_trash_redate_queues(tx, s);
    if (!has_more)
        d.clock.wrong_from = d.clock.wrong_to = 0;
    clock_store(tx, &d.clock);
    return has_more;
}
