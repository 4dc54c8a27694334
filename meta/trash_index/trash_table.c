/* trash_table: see the header. */
#include "meta/trash_index/trash_table.h"

#include "common/base/assert.h"
#include "common/base/err.h"
#include "meta/model/record.h"
#include "meta/model/schema.h"
#include "meta/trash_index/trash_key.h"

#include <string.h>

#define PAGE_KEYS (TRASH_PAGE_BYTES / sizeof(uint64_t)) /* are examined for one request */

static struct ns_key stored_key(const struct trash_key *key)
{
    struct ns_key stored = ns_key(NS_T_TRASH_INDEX);

    VS_ASSERT(key->len <= sizeof(key->b) && stored.len + key->len <= sizeof(stored.b));
    memcpy(stored.b + stored.len, key->b, key->len);
    stored.len += key->len;
    return stored;
}

/* ---- changes of records ---- */

static void set_key(struct kv_batch *b, const struct trash_key *key, bool exists)
{
    const struct ns_key stored = stored_key(key);

    if (exists)
        kv_batch_put(b, stored.b, stored.len, NULL, 0);
    else
        kv_batch_del(b, stored.b, stored.len);
}

static bool has_key(const struct trash_key *keys, size_t count, const struct trash_key *key)
{
    for (size_t n = 0; n < count; n++)
        if (keys[n].len == key->len && memcmp(keys[n].b, key->b, key->len) == 0)
            return true;
    return false;
}

/* Either record may be NULL. Their texts may be in the batch, so all keys are made first. */
static void replace_keys(struct kv_batch *b, const struct trash_record *was,
                         const struct trash_record *t)
{
    struct trash_key old[TRASH_KEYS_MAX], new[TRASH_KEYS_MAX];
    const size_t old_count = was != NULL ? trash_keys_of(was, old) : 0;
    const size_t new_count = t != NULL ? trash_keys_of(t, new) : 0;

    for (size_t n = 0; n < old_count; n++)
        if (!has_key(new, new_count, &old[n]))
            set_key(b, &old[n], false);
    for (size_t n = 0; n < new_count; n++)
        if (!has_key(old, old_count, &new[n]))
            set_key(b, &new[n], true);
}

static void set_mark(struct kv_batch *b, const struct trash_record *t, bool exists)
{
    const struct trash_key mark = trash_key_mark(t->time, t->seq);

    if (t->seq % TRASH_MARK_STEP == 0)
        set_key(b, &mark, exists);
}

static void note_gap(struct trash_indexed *x, uint64_t complete_from)
{
    if (complete_from > x->complete_from)
        x->complete_from = complete_from;
}

/* `t` has its keys, and is the first record from x->end on. The times of a log need not ascend. */
static void advance_end(struct kv_batch *b, struct trash_indexed *x, const struct trash_record *t)
{
    const bool is_latest = !ns_time_before(t->time, x->latest);

    if (t->seq != x->end)
        note_gap(x, t->seq);
    x->end = t->seq + 1;
    if (is_latest)
        x->latest = t->time;
    set_mark(b, t, is_latest);
}

void trash_table_update(struct kv_batch *b, struct trash_indexed *x, const struct trash_record *was,
                        const struct trash_record *t)
{
    if (x->end == 0)
        return;
    replace_keys(b, was, t);
    if (was == NULL && t->seq == x->end)
        advance_end(b, x, t);
}

void trash_table_drop(struct kv_batch *b, struct trash_indexed *x, const struct trash_record *t)
{
    if (x->end == 0)
        return;
    replace_keys(b, t, NULL);
    set_mark(b, t, false);
    note_gap(x, t->seq + 1);
}

/* While `latest` is in the future, no new record would get a time mark. */
void trash_table_outdate(struct kv_batch *b, struct trash_indexed *x, const struct trash_record *t)
{
    if (x->end == 0)
        return;
    set_mark(b, t, false);
    x->end = 1;
    x->latest = (struct ns_time){ 0 };
}

/* ---- older records ---- */

struct extension {
    struct kv_batch *batch;
    struct trash_indexed *indexed;
    unsigned seen;
};

static int extend_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                       size_t value_len)
{
    struct extension *e = arg;
    struct trash_record t;
    int r;

    /* The scan does not see a hold that this batch has given the record. */
    (void)kv_batch_find(e->batch, key, key_len, &value, &value_len);
    r = key_len == 1 + 8 ? ns_record_decode(key[0], value, value_len, &t) : -VS_ECORRUPT;
    if (r < 0)
        return r;
    replace_keys(e->batch, NULL, &t);
    advance_end(e->batch, e->indexed, &t);
    return ++e->seen == TRASH_SCAN_MAX;
}

int trash_table_extend(struct kv *kv, struct kv_batch *b, struct trash_indexed *x,
                       uint64_t next_seq)
{
    const struct ns_key all = ns_key(NS_T_TRASH_LOG), to = ns_key_end(&all);
    const struct ns_key from = ns_key_u64(NS_T_TRASH_LOG, x->end);
    struct extension e = { .batch = b, .indexed = x };
    int r;

    if (x->end == 0)
        x->end = 1;
    r = kv_scan(kv, from.b, from.len, to.b, to.len, extend_item, &e);
    if (r == 0 && x->end < next_seq) { /* The newest records are gone. */
        note_gap(x, next_seq);
        x->end = next_seq;
    }
    return r < 0 ? r : 0;
}

/* ---- reading ---- */

static int read_state(struct kv *kv, struct trash_state *ret)
{
    const struct ns_key key = ns_key(NS_T_TRASH);
    struct vs_buf value = { 0 };
    int r = kv_get(kv, key.b, key.len, &value);

    *ret = (struct trash_state){ .days = 0 };
    if (r == 0)
        r = ns_record_decode(NS_T_TRASH, value.data, value.len, ret);
    vs_buf_close(&value);
    return r == -ENOENT ? 0 : r;
}

/* Scan the keys with this prefix from `start` on. */
static int scan_keys(struct kv *kv, const struct trash_key *prefix, const struct trash_key *start,
                     kv_scan_fn *fn, void *arg)
{
    const struct ns_key all = stored_key(prefix), to = ns_key_end(&all), from = stored_key(start);

    return kv_scan(kv, from.b, from.len, to.b, to.len, fn, arg);
}

static bool is_whole_key(size_t key_len)
{
    return key_len >= 2 + sizeof(uint64_t) && key_len <= 1 + TRASH_KEY_BYTES_MAX;
}

static uint64_t last_number(const uint8_t *key, size_t key_len)
{
    return ns_key_get_u64(key, key_len - 1 - sizeof(uint64_t));
}

static bool take_key(struct vs_rd *rd, struct trash_key *ret)
{
    ret->len = vs_rd_u8(rd);
    if (ret->len > sizeof(ret->b))
        return false;
    vs_rd_bytes(rd, ret->b, ret->len);
    return rd->err == 0;
}

struct seq_page {
    struct vs_wr *w;
    uint64_t from;
    bool wants_first;
    size_t seen;
    struct trash_key resume;
};

static int seq_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                    size_t value_len)
{
    struct seq_page *p = arg;

    (void)value;
    (void)value_len;
    if (!is_whole_key(key_len))
        return -VS_ECORRUPT;
    if (p->seen++ == PAGE_KEYS) {
        p->resume.len = (uint8_t)(key_len - 1);
        memcpy(p->resume.b, key + 1, p->resume.len);
        return 1;
    }
    if (last_number(key, key_len) < p->from)
        return 0;
    vs_wr_u64(p->w, last_number(key, key_len));
    return p->wants_first;
}

static int read_seqs(struct kv *kv, struct vs_rd *rd, struct vs_wr *w)
{
    struct seq_page p = { .w = w, .from = vs_rd_u64(rd) };
    struct trash_key prefix = {}, start;
    struct trash_state s;
    uint8_t done = 0;
    int r;

    p.wants_first = vs_rd_u8(rd) != 0;
    if (!take_key(rd, &start))
        return -EINVAL;
    for (; vs_rd_left(rd) > 0; done++, start.len = 0) {
        if (!take_key(rd, &prefix) || prefix.len == 0)
            return -EINVAL;
        if (start.len == 0)
            start = trash_key_from(prefix, p.from);
        if (!(start.len >= prefix.len && memcmp(start.b, prefix.b, prefix.len) == 0))
            return -EINVAL;
        r = scan_keys(kv, &prefix, &start, seq_item, &p);
        if (r < 0)
            return r;
        if (p.resume.len > 0)
            break;
    }
    r = read_state(kv, &s);
    if (r < 0)
        return r;
    vs_wr_u64(w, 0);
    vs_wr_u8(w, done);
    vs_wr_u8(w, p.resume.len);
    vs_wr_bytes(w, p.resume.b, p.resume.len);
    vs_wr_u64(w, trash_complete_from(&s));
    return w->err;
}

struct cut_search {
    struct ns_time time;
    uint64_t indexed_end;
    uint64_t seq; /* No earlier record has reached the time. */
    bool is_found;
    unsigned seen;
};

/* A mark from `indexed_end` on may be from before trash_table_outdate(). */
static int mark_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    struct cut_search *c = arg;

    (void)value;
    (void)value_len;
    if (!is_whole_key(key_len))
        return -VS_ECORRUPT;
    if (~last_number(key, key_len) >= c->indexed_end)
        return 0;
    c->seq = ~last_number(key, key_len) + 1;
    return 1;
}

static int cut_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                    size_t value_len)
{
    struct cut_search *c = arg;
    struct trash_record t;
    const int r = key_len == 1 + 8 ? ns_record_decode(key[0], value, value_len, &t) : -VS_ECORRUPT;

    if (r < 0)
        return r;
    c->seq = t.seq;
    c->is_found = !ns_time_before(t.time, c->time);
    return c->is_found || ++c->seen == TRASH_SCAN_MAX;
}

/* Skip to the latest mark before the time. No record has the seq 0, so no mark equals `start`. */
static int skip_to_mark(struct kv *kv, struct cut_search *c)
{
    const struct trash_key marks = { .len = 1, .b = { TRASH_BY_TIME } };
    const struct trash_key start = trash_key_mark(c->time, 0);
    struct trash_state s;
    const int r = read_state(kv, &s);

    if (r < 0)
        return r;
    c->indexed_end = s.indexed.end;
    return scan_keys(kv, &marks, &start, mark_item, c);
}

static int read_cut(struct kv *kv, struct vs_rd *rd, struct vs_wr *w)
{
    const struct ns_key all = ns_key(NS_T_TRASH_LOG), to = ns_key_end(&all);
    struct cut_search c = { .time.s = (int64_t)vs_rd_u64(rd) };
    struct ns_key from;
    int r = 0;

    c.time.ns = vs_rd_u32(rd);
    c.seq = vs_rd_u64(rd);
    if (vs_rd_done(rd) < 0)
        return -EINVAL;
    if (c.seq == 0 && c.time.s >= 0)
        r = skip_to_mark(kv, &c);
    from = ns_key_u64(NS_T_TRASH_LOG, c.seq);
    if (r >= 0)
        r = kv_scan(kv, from.b, from.len, to.b, to.len, cut_item, &c);
    if (r < 0)
        return r;

    const bool has_stopped = r > 0;

    vs_wr_u64(w, has_stopped ? c.seq : UINT64_MAX);
    vs_wr_u8(w, has_stopped && !c.is_found);
    return w->err;
}

/* If the name begins with this text, `ret` reads the rest. */
static bool open_request(const char *name, size_t len, const char *text, struct vs_rd *ret)
{
    if (len < strlen(text) || memcmp(name, text, strlen(text)) != 0)
        return false;
    *ret = vs_rd_init(name + strlen(text), len - strlen(text));
    return true;
}

int trash_table_read(struct kv *kv, const char *name, size_t len, struct vs_buf *ret)
{
    struct vs_wr w = vs_wr_init(ret, 2 * (size_t)TRASH_PAGE_BYTES);
    struct vs_rd rd;

    ret->len = 0;
    if (open_request(name, len, TRASH_READ_INDEX, &rd))
        return read_seqs(kv, &rd, &w);
    return open_request(name, len, TRASH_READ_CUT, &rd) ? read_cut(kv, &rd, &w) : 1;
}
