/* Entries that reserve and release numbers: inode numbers (RESERVE), upload sessions and their ids
 * (SESSION_OPEN, SESSION_EXTEND, SESSION_TOUCH, SESSION_ABORT), and the end of released ids
 * (COLLECTED).
 *
 * Happy path: a session is open as long as it has a record. The entry that links its content
 * removes the record. An abort removes it, too, and queues the reserved ids for the garbage
 * collector as ranges, so that its batch is small however much was uploaded. Failure modes:
 * -ECANCELED for an upload whose session is closed, -ESTALE for the abort of a closed session.
 * docs/CHUNKPAXOS.md, "Sessions". */
#include "meta/names/rules.h"

#include "common/base/assert.h"
#include "common/base/err.h"
#include "meta/names/prune.h"
#include "meta/names/runs.h"

#include <string.h>

/* ---- sets of ranges of numbers ---- */

struct range_search {
    struct ns_tx *tx;
    size_t key_len;
    struct ns_key key; /* key of the range that was found */
    uint64_t first, last;
};

/* Stop at the first range that still exists; the batch may have removed or shortened it. */
static int range_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                      size_t value_len)
{
    struct range_search *s = arg;
    int r = kv_batch_find(s->tx->batch, key, key_len, &value, &value_len);

    if (r == -ENOENT)
        return 0;
    if (key_len != s->key_len || ns_record_decode(key[0], value, value_len, &s->first) < 0)
        return -VS_ECORRUPT;
    memcpy(s->key.b, key, key_len);
    s->key.len = key_len;
    s->last = ns_key_get_u64(key, key_len - 1 - 8);
    return 1;
}

int ns_range_take(struct ns_tx *tx, const struct ns_key *prefix, uint64_t n)
{
    struct ns_key from = ns_key_add_u64(*prefix, n), to = ns_key_end(prefix);
    struct range_search s = { .tx = tx, .key_len = from.len };
    int r;

    r = ns_tx_keep_error(tx, kv_scan(tx->kv, from.b, from.len, to.b, to.len, range_item, &s));
    if (r < 0)
        return r;
    if (r == 0 || s.first > n)
        return -ENOENT;
    if (s.first < n) { /* The numbers below `n` become a range with its own key. */
        struct ns_key below = ns_key_add_u64(*prefix, n - 1);

        ns_tx_store(tx, &below, &s.first);
    }
    s.first = n + 1;
    if (n < s.last)
        ns_tx_store(tx, &s.key, &s.first);
    else
        ns_tx_del(tx, &s.key);
    return 0;
}

int ns_rule_reserve(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct ns_key key;

    if (e->count < 1 || e->count > NS_RESERVE_MAX)
        return -EINVAL;
    if (ns_prunes(tx))
        ns_numbers_prune(tx);
    a->first = tx->state.next_ino;
    tx->state.next_ino += e->count;
    key = ns_key_u64(NS_T_NUMBERS, tx->state.next_ino - 1);
    ns_tx_store(tx, &key, &a->first);
    return 0;
}

/* ---- upload sessions ---- */

static int session_load(struct ns_tx *tx, uint64_t session, struct ns_session *ret)
{
    struct ns_key key = ns_key_u64(NS_T_SESSION, session);

    return ns_tx_load(tx, &key, ret);
}

/* Reserve the next ids. They extend the newest range of the session if no other session has
 * reserved ids since. */
static int session_reserve(struct ns_tx *tx, uint64_t session, struct ns_session *s, uint64_t count,
                           uint64_t *ret_first)
{
    struct ns_key key = ns_key_u64(NS_T_SESSION, session), range;

    if (count < 1 || count > NS_RESERVE_MAX)
        return -EINVAL;
    *ret_first = tx->state.next_seq;
    if (s->range_count > 0 && s->last_first + s->last_count == tx->state.next_seq) {
        s->last_count += count;
    } else {
        if (s->range_count == NS_SESSION_RANGES_MAX)
            return -ENOSPC;
        s->last_first = tx->state.next_seq;
        s->last_count = count;
        s->range_count++;
    }
    tx->state.next_seq += count;
    /* Invariant I6: reserved numbers are never reserved again. */
    VS_ASSERT(tx->state.next_seq > *ret_first);
    ns_runs_note_ids(tx, s);
    s->extended = tx->now;
    s->keepalives++;
    range = ns_key_u64x2(NS_T_SESSION_IDS, session, s->last_first);
    ns_tx_store(tx, &range, &s->last_count);
    ns_tx_store(tx, &key, s);
    return 0;
}

int ns_rule_session_open(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct ns_session s = { .pid = e->pid, .inc = e->inc, .opened = tx->now, .mount = e->mount };

    a->session = tx->state.next_session++;
    return session_reserve(tx, a->session, &s, e->count, &a->first);
}

int ns_rule_session_extend(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct ns_session s;
    int r;

    r = session_load(tx, e->session, &s);
    if (r < 0)
        return r == -ENOENT ? -ECANCELED : r;
    a->session = e->session;
    return session_reserve(tx, e->session, &s, e->count, &a->first);
}

struct session_touch {
    struct ns_tx *tx;
    uint64_t mount;
    uint64_t touched;
};

static int session_touch_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                              size_t value_len)
{
    struct session_touch *t = arg;
    struct ns_session s;
    struct ns_key to;

    if (key_len != 1 + 8 || ns_record_decode(NS_T_SESSION, value, value_len, &s) < 0)
        return -VS_ECORRUPT;
    if (s.mount != t->mount)
        return 0;
    s.extended = t->tx->now;
    s.keepalives++;
    t->touched++;
    to = ns_key_u64(NS_T_SESSION, ns_key_get_u64(key, 0));
    ns_tx_store(t->tx, &to, &s);
    return 0;
}

int ns_rule_session_touch(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct session_touch t = { tx, e->mount, 0 };
    struct ns_key all = ns_key(NS_T_SESSION);
    int r;

    if (e->mount == 0)
        return -EINVAL;
    r = ns_tx_keep_error(tx, ns_tx_scan(tx, &all, session_touch_item, &t));
    a->first = t.touched;
    return r;
}

/* For each range of ids of a session that is being closed: the range is deleted, and after an abort
 * queued for the garbage collector, once as chunks and once as segments, because the session does
 * not know which of the two an id became. */
struct session_close {
    struct ns_tx *tx;
    const struct ns_session *aborted; /* session to abort; NULL for a commit */
};

static int session_close_range(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                               size_t value_len)
{
    const uint8_t types[] = { VS_ID_CHUNK, VS_ID_SEGMENT };
    struct session_close *c = arg;
    uint64_t first, count;

    if (key_len != 1 + 8 + 8 || ns_record_decode(key[0], value, value_len, &count) < 0 ||
        count == 0)
        return -VS_ECORRUPT;
    first = ns_key_get_u64(key, 8);
    kv_batch_del(c->tx->batch, key, key_len);
    for (size_t t = 0; c->aborted != NULL && t < sizeof(types); t++) {
        struct ns_key to = ns_key_aborted(types[t], c->aborted->pid, c->aborted->inc);

        to = ns_key_add_u64(to, first + count - 1);
        ns_tx_store(c->tx, &to, &first);
        c->tx->state.released += count;
    }
    return 0;
}

static int session_close(struct ns_tx *tx, uint64_t session, const struct ns_session *aborted)
{
    struct ns_key key = ns_key_u64(NS_T_SESSION, session);
    struct ns_key ids = ns_key_u64(NS_T_SESSION_IDS, session);
    struct session_close c = { .tx = tx, .aborted = aborted };

    ns_tx_del(tx, &key);
    return ns_tx_keep_error(tx, ns_tx_scan(tx, &ids, session_close_range, &c));
}

int ns_session_commit(struct ns_tx *tx, uint64_t session)
{
    struct ns_session s;
    int r;

    r = session_load(tx, session, &s);
    if (r < 0)
        return r == -ENOENT ? -ECANCELED : r;
    return session_close(tx, session, NULL);
}

int ns_rule_session_abort(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    struct ns_session s;
    int r;

    (void)a;
    r = session_load(tx, e->session, &s);
    if (r < 0)
        return r == -ENOENT ? -ESTALE : r;
    /* A keep-alive came after the session was declared silent. */
    if (e->keepalives != 0 && e->keepalives != s.keepalives)
        return -EBUSY;
    r = ns_release(tx, NS_T_RELEASED, e->content.released, e->content.released_count, 0);
    return r < 0 ? r : session_close(tx, e->session, &s);
}

/* ---- released ids ---- */

int ns_release(struct ns_tx *tx, enum ns_table table, const struct vs_id *ids, size_t count,
               uint64_t ino)
{
    struct ns_released whose = { tx->state.slot + 1, ino };
    const uint8_t *value;
    size_t len;
    int r, held = 0;

    if (count > NS_RELEASED_MAX)
        return -EINVAL;
    if (ino != 0 && count > 0)
        held = ns_mounts_live(tx);
    if (held < 0)
        return held;
    for (size_t i = 0; i < count; i++) {
        struct ns_key key = ns_key_id(table, &ids[i]);

        if (vs_id_is_zero(&ids[i])) /* This entry of the list is a hole, which has no id. */
            continue;
        r = ns_tx_get(tx, &key, &value, &len);
        if (r == 0) /* The id is twice in the list, or was released before. */
            continue;
        if (r != -ENOENT)
            return r;
        if (held)
            ns_tx_store(tx, &key, &whose);
        else
            ns_tx_put(tx, &key, NULL, 0);
        tx->state.released++;
    }
    return 0;
}

/* Remove a deleted id from the queue `table`. 1: done; 0: it was not in the queue. */
static int collected_from(struct ns_tx *tx, enum ns_table table, const struct vs_id *id)
{
    struct ns_key key = ns_key_id(table, id);
    const uint8_t *value;
    size_t len;
    int r;

    r = ns_tx_get(tx, &key, &value, &len);
    if (r == -ENOENT)
        return 0;
    if (r < 0)
        return r;
    ns_tx_del(tx, &key);
    return 1;
}

int ns_rule_collected(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    (void)a;
    if (e->collected_count > NS_RELEASED_MAX)
        return -EINVAL;
    for (size_t i = 0; i < e->collected_count; i++) {
        const struct vs_id *id = &e->collected[i];
        struct ns_key aborted = ns_key_aborted(vs_id_type(id), vs_id_pid(id), vs_id_inc(id));
        int alone, whole, range;

        alone = collected_from(tx, NS_T_RELEASED, id);
        whole = collected_from(tx, NS_T_RELEASED_WHOLE, id);
        range = ns_range_take(tx, &aborted, vs_id_seq(id));
        if (tx->fail < 0)
            return tx->fail;
        tx->state.released -= (uint64_t)(alone + whole + (range == 0 ? 1 : 0));
    }
    return 0;
}
