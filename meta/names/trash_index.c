/* Keeps and reads the index of the trash (meta/model/trash_key.h).
 *
 * Happy path: each change of a record passes through ns_trash_index(). The records of a log that is
 * older than its index get their keys from TRASH_OP_UPGRADE, in order. `indexed.end` is stored with
 * them, so that work is resumed after a crash, and readers know what they must scan instead. */
#include "meta/names/trash.h"

#include "common/base/err.h"
#include "meta/model/trash_key.h"
#include "meta/names/read.h"

#include <string.h>

#define PAGE_KEYS (TRASH_PAGE_BYTES / sizeof(uint64_t)) /* are examined for one request */

static struct ns_key stored_key(const struct trash_key *key)
{
    struct ns_key stored = ns_key(NS_T_TRASH_INDEX);

    memcpy(stored.b + stored.len, key->b, key->len);
    stored.len += key->len;
    return stored;
}

/* ---- changes of records ---- */

static void set_key(struct ns_tx *tx, const struct trash_key *key, bool exists)
{
    const struct ns_key stored = stored_key(key);

    if (exists)
        ns_tx_put(tx, &stored, NULL, 0);
    else
        ns_tx_del(tx, &stored);
}

static bool has_key(const struct trash_key *keys, size_t count, const struct trash_key *key)
{
    for (size_t n = 0; n < count; n++)
        if (keys[n].len == key->len && memcmp(keys[n].b, key->b, key->len) == 0)
            return true;
    return false;
}

/* Either record may be NULL. */
static void replace_keys(struct ns_tx *tx, const struct trash_record *was,
                         const struct trash_record *t)
{
    struct trash_key old[TRASH_KEYS_MAX], new[TRASH_KEYS_MAX];
    const size_t old_count = was != NULL ? trash_keys_of(was, old) : 0;
    const size_t new_count = t != NULL ? trash_keys_of(t, new) : 0;

    for (size_t n = 0; n < old_count; n++)
        if (!has_key(new, new_count, &old[n]))
            set_key(tx, &old[n], false);
    for (size_t n = 0; n < new_count; n++)
        if (!has_key(old, old_count, &new[n]))
            set_key(tx, &new[n], true);
}

static void set_mark(struct ns_tx *tx, const struct trash_record *t, bool exists)
{
    const struct trash_key mark = trash_key_mark(t->time, t->seq);

    if (t->seq % TRASH_MARK_STEP == 0)
        set_key(tx, &mark, exists);
}

static void note_gap(struct trash_indexed *x, uint64_t complete_from)
{
    if (complete_from > x->complete_from)
        x->complete_from = complete_from;
}

/* `t` has its keys, and is the first record from x->end on. The times of a log need not ascend. */
static void advance_end(struct ns_tx *tx, struct trash_indexed *x, const struct trash_record *t)
{
    const bool is_latest = !ns_time_before(t->time, x->latest);

    if (t->seq != x->end)
        note_gap(x, t->seq);
    x->end = t->seq + 1;
    if (is_latest)
        x->latest = t->time;
    set_mark(tx, t, is_latest);
}

void ns_trash_index(struct ns_tx *tx, struct trash_state *s, const struct trash_record *was,
                    const struct trash_record *t)
{
    if (s->indexed.end == 0)
        return;
    replace_keys(tx, was, t);
    if (was == NULL && t->seq == s->indexed.end)
        advance_end(tx, &s->indexed, t);
}

void ns_trash_unindex(struct ns_tx *tx, struct trash_state *s, const struct trash_record *t)
{
    if (s->indexed.end == 0)
        return;
    replace_keys(tx, t, NULL);
    set_mark(tx, t, false);
    note_gap(&s->indexed, t->seq + 1);
}

/* While `latest` is in the future, no new record would get a time mark. */
void ns_trash_outdate_index(struct ns_tx *tx, struct trash_state *s, const struct trash_record *t)
{
    if (s->indexed.end == 0)
        return;
    set_mark(tx, t, false);
    s->indexed.end = 1;
    s->indexed.latest = (struct ns_time){ 0 };
}

/* ---- older records ---- */

struct extension {
    struct ns_tx *tx;
    struct trash_indexed *indexed;
    struct vs_buf texts;
    unsigned seen;
};

/* The scan does not see the flags that this entry has given a record, so that is read again. */
static int extend_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                       size_t value_len)
{
    struct extension *x = arg;
    struct trash_record t;

    (void)value;
    (void)value_len;
    if (key_len != 1 + 8 || ns_trash_get(x->tx, ns_key_get_u64(key, 0), &x->texts, &t) < 0)
        return -VS_ECORRUPT;
    replace_keys(x->tx, NULL, &t);
    advance_end(x->tx, x->indexed, &t);
    return ++x->seen == TRASH_SCAN_MAX;
}

void ns_trash_extend_index(struct ns_tx *tx, struct trash_state *s)
{
    const struct ns_key all = ns_key(NS_T_TRASH_LOG), to = ns_key_end(&all);
    const struct ns_key from = ns_key_u64(NS_T_TRASH_LOG, s->indexed.end);
    struct extension x = { .tx = tx, .indexed = &s->indexed };

    if (s->indexed.end == 0)
        s->indexed.end = 1;
    (void)ns_tx_keep_error(tx, kv_scan(tx->kv, from.b, from.len, to.b, to.len, extend_item, &x));
    vs_buf_close(&x.texts);
    if (x.seen < TRASH_SCAN_MAX && s->indexed.end < s->next_seq) { /* The newest ones are gone. */
        note_gap(&s->indexed, s->next_seq);
        s->indexed.end = s->next_seq;
    }
}

/* ---- reading ---- */

static int read_state(struct kv *kv, struct trash_state *ret)
{
    const struct ns_key key = ns_key(NS_T_TRASH);
    const int r = ns_read_record(kv, &key, NULL, ret);

    if (r != -ENOENT)
        return r;
    *ret = (struct trash_state){ .days = 0 };
    return 0;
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

/* A mark from `indexed_end` on may be from before ns_trash_outdate_index(). */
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

/* If the name of the request begins with this text, `ret` reads the rest. */
static bool open_request(const struct meta_req *r, const char *text, struct vs_rd *ret)
{
    const size_t len = strlen(text);

    if (r->name_len < len || memcmp(r->name, text, len) != 0)
        return false;
    *ret = vs_rd_init(r->name + len, r->name_len - len);
    return true;
}

int ns_trash_read_index(struct kv *kv, struct meta_req *r)
{
    struct vs_wr w = vs_wr_init(&r->bytes, 2 * (size_t)TRASH_PAGE_BYTES);
    struct vs_rd rd;

    r->bytes.len = 0;
    if (open_request(r, TRASH_READ_INDEX, &rd))
        return read_seqs(kv, &rd, &w);
    return open_request(r, TRASH_READ_CUT, &rd) ? read_cut(kv, &rd, &w) : 1;
}
