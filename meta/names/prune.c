/* prune: removes expired retry records, and merges old ranges of inode numbers. */
#include "meta/names/prune.h"
#include "common/base/err.h"

/* ---- retry records ---- */

struct retry_scan {
    struct ns_tx *tx;
    unsigned left;
};

void ns_retry_stamp(const struct ns_tx *tx, struct ns_retry *retry)
{
    retry->slot = tx->state.slot + 1;
    retry->time_s = tx->now.s > 0 ? (uint64_t)tx->now.s : 0;
}

static int retry_prune(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                       size_t value_len)
{
    struct retry_scan *s = arg;
    struct ns_retry retry, now;
    struct ns_key at;

    if (key_len != 1 + 8 || ns_record_decode(NS_T_RETRY, value, value_len, &retry) < 0)
        return -VS_ECORRUPT;
    at = ns_key_u64(NS_T_RETRY, ns_key_get_u64(key, 0));
    ns_retry_stamp(s->tx, &now);
    if (retry.slot == 0) { /* Its age is unknown, so it counts from now. */
        ns_retry_stamp(s->tx, &retry);
        ns_tx_store(s->tx, &at, &retry);
    } else if (now.slot > retry.slot + NS_RETRY_KEPT_SLOTS &&
               now.time_s > retry.time_s + NS_RETRY_KEPT_S) {
        ns_tx_del(s->tx, &at);
    }
    return --s->left == 0;
}

void ns_retries_prune(struct ns_tx *tx, uint64_t client)
{
    struct ns_key all = ns_key(NS_T_RETRY), end = ns_key_end(&all);
    struct ns_key own = ns_key_u64(NS_T_RETRY, client), next = ns_key_after(&own);
    struct retry_scan s = { tx, NS_RETRY_PRUNED };
    int r = kv_scan(tx->kv, next.b, next.len, end.b, end.len, retry_prune, &s);

    if (r == 0)
        r = kv_scan(tx->kv, all.b, all.len, own.b, own.len, retry_prune, &s);
    ns_tx_keep_error(tx, r);
}

/* ---- inode numbers ---- */

struct numbers_scan {
    struct ns_tx *tx;
    unsigned count;
    uint64_t first, last; /* the merged range */
};

static int numbers_count(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                         size_t value_len)
{
    struct numbers_scan *s = arg;

    (void)key;
    (void)key_len;
    (void)value;
    (void)value_len;
    return ++s->count == NS_NUMBERS_KEPT + NS_NUMBERS_MERGED;
}

static int numbers_merge(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                         size_t value_len)
{
    struct numbers_scan *s = arg;

    if (key_len != 1 + 8 ||
        (s->last == 0 && ns_record_decode(NS_T_NUMBERS, value, value_len, &s->first) < 0))
        return -VS_ECORRUPT;
    s->last = ns_key_get_u64(key, 0);
    kv_batch_del(s->tx->batch, key, key_len);
    return --s->count == NS_NUMBERS_KEPT;
}

void ns_numbers_prune(struct ns_tx *tx)
{
    struct ns_key all = ns_key(NS_T_NUMBERS), merged;
    struct numbers_scan s = { .tx = tx };

    if (ns_tx_keep_error(tx, ns_tx_scan(tx, &all, numbers_count, &s)) < 0 ||
        s.count <= NS_NUMBERS_KEPT + 1 ||
        ns_tx_keep_error(tx, ns_tx_scan(tx, &all, numbers_merge, &s)) < 0)
        return;
    merged = ns_key_u64(NS_T_NUMBERS, s.last);
    ns_tx_store(tx, &merged, &s.first);
}
