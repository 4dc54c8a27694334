/* reclaimed: ranges of final ids, the queue and the sweep of an acceptor.
 *
 * The key of a range is the complement of its first id, because a scan only ascends and a lookup
 * needs the nearest range below an id. */
#include "meta/acceptor/reclaimed.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/acceptor/store_impl.h"
#include "meta/model/place_value.h"
#include <stdlib.h>
#include <string.h>

#define KEY_BYTES ACCEPTOR_REG_KEY_BYTES

struct key {
    uint8_t b[KEY_BYTES];
};

static struct key key_of(uint8_t table, const struct vs_id *id)
{
    struct key key = { { table } };

    for (unsigned i = 0; i < VS_ID_BYTES; i++)
        key.b[1 + i] = table == ACCEPTOR_TABLE_RANGES ? (uint8_t)~id->b[i] : id->b[i];
    return key;
}

static int key_decode(const uint8_t *key, size_t len, struct vs_id *ret)
{
    if (len != KEY_BYTES)
        return -VS_ECORRUPT;
    memcpy(ret->b, key + 1, VS_ID_BYTES);
    memcpy(ret->b, key_of(key[0], ret).b + 1, VS_ID_BYTES);
    return 0;
}

/* Scan a table from the key of `id` on. */
static int scan_from(struct acceptor_store *s, uint8_t table, const struct vs_id *id,
                     kv_scan_fn *fn, void *arg)
{
    const struct key from = key_of(table, id);
    const uint8_t to = table + 1;

    return kv_scan(s->kv, from.b, KEY_BYTES, &to, 1, fn, arg);
}

/* ---- reading ranges ---- */

static int range_decode(const uint8_t *key, size_t key_len, const uint8_t *value, size_t value_len,
                        struct reclaim_range *ret)
{
    struct vs_id first;
    int r = key_decode(key, key_len, &first);

    if (r == 0)
        r = acceptor_decode(value, value_len, acceptor_range_fields, ret);
    return r == 0 && vs_id_cmp(&first, &ret->first) != 0 ? -VS_ECORRUPT : r;
}

struct range_list {
    struct reclaim_range *ranges;
    uint32_t count, max;
};

static int range_list_add(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                          size_t value_len)
{
    struct range_list *l = arg;
    int r = range_decode(key, key_len, value, value_len, &l->ranges[l->count]);

    return r < 0 ? r : ++l->count == l->max;
}

int acceptor_ranges_below(struct acceptor_store *s, const struct vs_id *id,
                          struct reclaim_range *ranges, uint32_t max)
{
    struct range_list l = { .ranges = ranges, .max = max };
    int r = scan_from(s, ACCEPTOR_TABLE_RANGES, id, range_list_add, &l);

    return r < 0 ? r : (int)l.count;
}

bool acceptor_ranges_changed(const struct acceptor_store *s, uint64_t mark)
{
    return s->ranges_batch > mark;
}

int acceptor_reg_absent(struct acceptor_store *s, const struct vs_id *id, struct paxos_reg *ret)
{
    /* an encoded TOMB whose session, generation and size are 0 */
    static const uint8_t tomb[2 + 8 + 4 + 4] = { PLACE_TOMB, 1 };
    struct reclaim_range range;
    int n = s->ranges_batch == 0 ? 0 : acceptor_ranges_below(s, id, &range, 1);

    if (n < 0)
        return n;
    *ret = n > 0 && reclaim_covers(&range, id) ? paxos_final(tomb, sizeof(tomb))
                                               : (struct paxos_reg){ 0 };
    return 0;
}

/* ---- adding a range ---- */

struct reclaiming {
    struct acceptor_store *s;
    struct reclaim_merge merge;
    struct vs_id *covered; /* records to delete; room for ACCEPTOR_RECLAIM_RECORDS_MAX */
    unsigned covered_count;
    int err;
};

static int note_covered(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    struct reclaiming *w = arg;
    struct vs_id id;
    int r = acceptor_reg_key_decode(key, key_len, &id);

    (void)value;
    (void)value_len;
    if (r < 0 || !reclaim_covers(&w->merge.rest, &id))
        return r;
    w->covered[w->covered_count++] = id;
    if (w->covered_count < ACCEPTOR_RECLAIM_RECORDS_MAX)
        return 0;
    w->merge.rest.last = id;
    return 1;
}

/* Find the records in the new range. 1: there are too many, and the range was shortened. */
static int find_records(struct reclaiming *w)
{
    const struct reclaim_range *range = &w->merge.rest;
    uint8_t from[KEY_BYTES], to[KEY_BYTES + 1] = { 0 };
    struct vs_id start = range->first;
    struct reclaim_range old;
    int n = acceptor_ranges_below(w->s, &start, &old, 1);

    if (n < 0)
        return n;
    /* A scan of the part that is reclaimed already would pass all of its deleted keys. */
    if (n > 0 && reclaim_covers(&old, &start)) {
        old.first = start;
        start = reclaim_covered_until(&old);
    }
    if (vs_id_cmp(&start, &range->last) > 0)
        return 0;
    acceptor_reg_key(&start, from);
    acceptor_reg_key(&range->last, to);
    return kv_scan(w->s->kv, from, sizeof(from), to, sizeof(to), note_covered, w);
}

static void range_put(void *arg, const struct reclaim_range *range)
{
    struct reclaiming *w = arg;

    if (w->err == 0)
        w->err = acceptor_put_record(w->s, key_of(ACCEPTOR_TABLE_RANGES, &range->first).b,
                                     KEY_BYTES, acceptor_range_fields, range);
}

static void range_remove(void *arg, const struct reclaim_range *range)
{
    struct reclaiming *w = arg;

    kv_batch_del(w->s->batch, key_of(ACCEPTOR_TABLE_RANGES, &range->first).b, KEY_BYTES);
}

static int merge_old(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    struct reclaiming *w = arg;
    struct reclaim_range old;
    int r = range_decode(key, key_len, value, value_len, &old);

    if (r < 0 || vs_id_cmp(&old.last, &w->merge.rest.first) < 0)
        return r < 0 ? r : 1;
    reclaim_merge_old(&w->merge, &old);
    return 0;
}

int acceptor_reclaim(struct acceptor_store *s, const struct reclaim_range *range)
{
    VS_AUTO_FREE struct vs_id *covered = calloc(ACCEPTOR_RECLAIM_RECORDS_MAX, sizeof(*covered));
    struct reclaiming w = {
        .s = s,
        .merge = { .rest = *range, .put = range_put, .remove = range_remove, .arg = &w },
        .covered = covered
    };
    bool is_first = s->ranges_batch == 0;
    int more, r;

    if (covered == NULL)
        return -ENOMEM;
    if (!kv_batch_is_empty(s->batch)) /* The scans do not see the batch. */
        acceptor_commit(s);
    s->ranges_batch = s->synced + 1; /* Readers must know before a record disappears. */
    r = more = find_records(&w);
    if (r >= 0)
        r = scan_from(s, ACCEPTOR_TABLE_RANGES, &w.merge.rest.last, merge_old, &w);
    if (r >= 0) {
        reclaim_merge_end(&w.merge);
        r = w.err;
    }
    if (r == 0 && is_first)
        r = acceptor_put_identity(s);
    if (r < 0) {
        kv_batch_clear(s->batch);
        s->batch_bytes = 0;
        if (is_first)
            s->ranges_batch = 0;
        return r;
    }
    for (unsigned i = 0; i < w.covered_count; i++) {
        acceptor_reg_delete(s, &covered[i]);
        acceptor_queue_remove(s, &covered[i]);
    }
    acceptor_write_unsynced(s);
    return more;
}

/* ---- the queue ---- */

static void lowest_add(struct acceptor_lowest *l, const struct vs_id *id)
{
    if (!l->is_set || vs_id_cmp(id, &l->id) < 0)
        *l = (struct acceptor_lowest){ true, *id };
}

static void queue_put(struct acceptor_store *s, const struct vs_id *id)
{
    kv_batch_put(s->batch, key_of(ACCEPTOR_TABLE_QUEUE, id).b, KEY_BYTES, "", 0);
    s->batch_bytes += KEY_BYTES;
    lowest_add(&s->queueing, id);
}

void acceptor_reclaimed_stored(struct acceptor_store *s, const struct vs_id *id,
                               const struct paxos_reg *reg)
{
    if (s->is_queueing && reg->accepted.value_len > 0 && reg->accepted.value[0] == PLACE_TOMB)
        queue_put(s, id);
}

void acceptor_reclaimed_synced(struct acceptor_store *s)
{
    if (!s->queueing.is_set)
        return;
    VS_LOCK_SCOPE(&s->queued_lock);
    lowest_add(&s->queued, &s->queueing.id);
    s->queueing.is_set = false;
}

bool acceptor_queue_take(struct acceptor_store *s, struct vs_id *ret)
{
    VS_LOCK_SCOPE(&s->queued_lock);
    bool is_set = s->queued.is_set;

    *ret = s->queued.id;
    s->queued.is_set = false;
    return is_set;
}

int acceptor_queue_add(struct acceptor_store *s, const struct vs_id *id)
{
    uint8_t key[KEY_BYTES];
    int r = kv_get(s->kv, key_of(ACCEPTOR_TABLE_QUEUE, id).b, KEY_BYTES, &s->scratch);

    if (r != -ENOENT)
        return r;
    acceptor_reg_key(id, key);
    r = kv_get(s->kv, key, sizeof(key), &s->scratch);
    if (r == 0)
        queue_put(s, id);
    return r == -ENOENT ? 0 : r;
}

void acceptor_queue_remove(struct acceptor_store *s, const struct vs_id *id)
{
    kv_batch_del(s->batch, key_of(ACCEPTOR_TABLE_QUEUE, id).b, KEY_BYTES);
}

static int queue_first(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                       size_t value_len)
{
    int r = key_decode(key, key_len, arg);

    (void)value;
    (void)value_len;
    return r < 0 ? r : 1;
}

int acceptor_queue_next(struct acceptor_store *s, const struct vs_id *from, struct vs_id *ret)
{
    return scan_from(s, ACCEPTOR_TABLE_QUEUE, from, queue_first, ret);
}

/* ---- the sweep, and the start ---- */

int acceptor_sweep_put(struct acceptor_store *s, const struct acceptor_sweep *sweep)
{
    int r = acceptor_put_record(s, ACCEPTOR_KEY_SWEEP, ACCEPTOR_KEY_BYTES, acceptor_sweep_fields,
                                sweep);

    s->is_queueing |= r == 0;
    return r;
}

int acceptor_sweep_read(struct acceptor_store *s, struct acceptor_sweep *ret)
{
    struct vs_buf bytes = { 0 };
    int r = kv_get(s->kv, ACCEPTOR_KEY_SWEEP, ACCEPTOR_KEY_BYTES, &bytes);

    if (r == 0)
        r = acceptor_decode(bytes.data, bytes.len, acceptor_sweep_fields, ret);
    vs_buf_close(&bytes);
    return r;
}

int acceptor_reclaimed_load(struct acceptor_store *s)
{
    const struct vs_id max = reclaim_id_max();
    struct reclaim_range range;
    int r = acceptor_ranges_below(s, &max, &range, 1);

    if (r < 0)
        return r;
    s->ranges_batch = r > 0 ? s->synced + 1 : 0; /* The last change may not have been synced. */
    r = kv_get(s->kv, ACCEPTOR_KEY_SWEEP, ACCEPTOR_KEY_BYTES, &s->scratch);
    s->is_queueing = r == 0;
    return r == -ENOENT ? 0 : r;
}
