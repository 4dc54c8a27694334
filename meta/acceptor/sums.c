/* sums: a table of the sums in memory, and their records in acceptor/. */
#include "meta/acceptor/sums.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/base/table.h"
#include <pthread.h>
#include <stdlib.h>

#define KEY_STATE  "u"
#define KEY_NODE   'v'
#define KEY_SET    'w'
#define KEY_END    "x"
#define RESETS_MAX 3 /* per start */

/* Added to the stamp, so that versions that count by different rules rebuild each other's sums. */
#define RULES_STAMP (UINT64_C(1) << 63)

struct set_row {
    struct chunk_set set;
    struct set_row *next_dirty;
    bool is_dirty;
    UT_hash_handle hh;
};

struct sums_state {
    uint64_t synced;
    uint8_t is_complete;
    struct vs_id counted_to; /* while incomplete: the registers up to this id are counted */
};

struct acceptor_sums {
    struct kv *kv;
    struct vs_buf key, record;
    struct set_row *dirty;
    bool is_node_dirty[NODES_MAX + 1];
    unsigned node_end; /* no node from this number on is dirty */
    pthread_mutex_t lock;
    /* The writer holds `lock` to change the fields from here on. */
    struct sums_state state;
    unsigned resets;
    struct set_row *rows;
    unsigned sets_used;        /* rows that name nodes and have chunks */
    struct chunk_sums *totals; /* without sets */
};

static void state_fields(struct vs_fields *f, void *s)
{
    struct sums_state *state = s;

    vs_field_u64(f, &state->synced);
    vs_field_u8(f, &state->is_complete);
    vs_field_bytes(f, state->counted_to.b, VS_ID_BYTES);
}

static void named_fields(struct vs_fields *f, void *s)
{
    struct frag_sum *named = s;

    vs_field_u64(f, &named->count);
    vs_field_u64(f, &named->digest);
}

/* ---- the table ---- */

static struct set_row *row_find(struct acceptor_sums *s, const struct chunk_set_key *key)
{
    struct set_row *row;

    HASH_FIND(hh, s->rows, key, sizeof(*key), row);
    return row;
}

static struct set_row *row_find_or_add(struct acceptor_sums *s, const struct chunk_set_key *key)
{
    struct set_row *row = row_find(s, key);

    if (row != NULL || (row = calloc(1, sizeof(*row))) == NULL)
        return row;
    row->set.key = *key;
    if (vs_table_add(s->rows, set.key, sizeof(*key), row))
        return row;
    free(row);
    return NULL;
}

static void row_change(struct acceptor_sums *s, struct set_row *row, struct chunk_set by, int sign)
{
    const bool has_nodes = row->set.key.node_count > 0;

    s->sets_used -= has_nodes && row->set.chunks > 0;
    row->set.chunks += (uint64_t)sign * by.chunks;
    row->set.bytes += (uint64_t)sign * by.bytes;
    row->set.stored_bytes += (uint64_t)sign * by.stored_bytes;
    s->sets_used += has_nodes && row->set.chunks > 0;
    s->totals->chunks += (uint64_t)sign * by.chunks;
    if (row->is_dirty)
        return;
    row->is_dirty = true;
    row->next_dirty = s->dirty;
    s->dirty = row;
}

static bool set_is_zero(const struct chunk_set *set)
{
    return (set->chunks | set->bytes | set->stored_bytes) == 0;
}

static struct set_row *remainder_of(struct acceptor_sums *s, const struct chunk_set *set)
{
    return row_find_or_add(s, &(struct chunk_set_key){ .red = set->key.red });
}

static int set_add(struct acceptor_sums *s, const struct chunk_set *one)
{
    struct set_row *row = row_find(s, &one->key);

    if (row == NULL || row->set.chunks == 0)
        row = s->sets_used < CHUNK_SETS_MAX ? row_find_or_add(s, &one->key) : remainder_of(s, one);
    if (row == NULL)
        return -ENOMEM;
    row_change(s, row, *one, 1);
    return 0;
}

/* Chunks with the same key are interchangeable, so it does not matter which of them was added to
 * the remainder. Only their sizes differ, and that difference moves to the remainder. */
static int set_remove(struct acceptor_sums *s, const struct chunk_set *one)
{
    struct set_row *row = row_find(s, &one->key), *remainder;

    if (row == NULL || row->set.chunks == 0)
        row = remainder_of(s, one);
    if (row == NULL || row->set.chunks == 0)
        return row == NULL ? -ENOMEM : -VS_ECORRUPT;
    row_change(s, row, *one, -1);
    if (row->set.chunks > 0 || row->set.key.node_count == 0 || set_is_zero(&row->set))
        return 0;
    remainder = remainder_of(s, one);
    if (remainder == NULL)
        return -ENOMEM;
    row_change(s, remainder, row->set, 1);
    row_change(s, row, row->set, -1);
    return 0;
}

static void node_touch(struct acceptor_sums *s, unsigned node)
{
    s->is_node_dirty[node] = true;
    s->node_end = node >= s->node_end ? node + 1 : s->node_end;
}

/* Add a chunk's register (`sign` 1) or remove it (-1). `reg` is NULL if its record is corrupt. */
static int register_count(struct acceptor_sums *s, const struct vs_id *id,
                          const struct paxos_reg *reg, int sign)
{
    struct place_value v;
    struct chunk_set one;
    bool is_valid;

    if (reg != NULL && paxos_ballot_is_none(&reg->ballot))
        return 0;
    is_valid =
        reg != NULL && place_value_decode(reg->accepted.value, reg->accepted.value_len, &v) == 0;
    if (is_valid && v.state != PLACE_LIVE)
        return 0;
    one = chunk_set_of(is_valid ? &v : NULL);
    for (unsigned f = 0; is_valid && f < one.key.node_count; f++) {
        const unsigned node = v.frag[f].node <= NODES_MAX ? v.frag[f].node : 0;
        struct frag_key key = { *id, (uint8_t)f, v.frag[f].generation };

        /* No fragment has this generation, so a guess never proves that the node is complete. */
        if (!place_frag_has_checksums(&v.frag[f]))
            key.generation = 0;
        frag_sum_change(&s->totals->node[node].named, &key, sign);
        s->totals->node[node].added += sign > 0;
        node_touch(s, node);
    }
    return sign > 0 ? set_add(s, &one) : set_remove(s, &one);
}

static int record_count(struct acceptor_sums *s, const struct vs_id *id, const uint8_t *record,
                        size_t len, int sign)
{
    struct paxos_reg reg;
    bool is_valid = acceptor_decode(record, len, acceptor_reg_fields, &reg) == 0;

    return register_count(s, id, is_valid ? &reg : NULL, sign);
}

/* ---- building ---- */

static void sums_clear(struct acceptor_sums *s)
{
    for (struct set_row *row = s->rows; row != NULL; row = row->hh.next)
        row_change(s, row, row->set, -1);
    for (unsigned node = 0; node <= NODES_MAX; node++) {
        if (s->totals->node[node].named.count != 0 || s->totals->node[node].named.digest != 0)
            node_touch(s, node);
        s->totals->node[node].named = (struct frag_sum){ 0 };
    }
    s->state = (struct sums_state){ .is_complete = false };
}

static void sums_reset(struct acceptor_sums *s, int err)
{
    sums_clear(s);
    s->resets++;
    vs_warn("metadata (acceptor): chunk sums: %s -> %s", vs_err_text(err),
            s->resets <= RESETS_MAX ? "counting again" : "reports read all registers instead");
}

struct build_page {
    struct acceptor_sums *sums;
    unsigned left;
};

static int build_one(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    struct build_page *page = arg;
    struct vs_id *id = &page->sums->state.counted_to;
    int r = acceptor_reg_key_decode(key, key_len, id);

    if (r == 0 && vs_id_type(id) == VS_ID_CHUNK)
        r = record_count(page->sums, id, value, value_len, 1);
    return r < 0 ? r : --page->left == 0;
}

bool acceptor_sums_are_due(const struct acceptor_sums *s)
{
    return !s->state.is_complete && s->resets <= RESETS_MAX;
}

bool acceptor_sums_build(struct acceptor_sums *s)
{
    uint8_t from[ACCEPTOR_REG_KEY_BYTES + 1] = { 0 }; /* one more byte: after that key */
    struct build_page page = { s, ACCEPTOR_SUMS_PAGE };
    int r;

    if (!acceptor_sums_are_due(s))
        return false;
    VS_LOCK_SCOPE(&s->lock);
    acceptor_reg_key(&s->state.counted_to, from);
    r = kv_scan(s->kv, from, sizeof(from), "s", 1, build_one, &page);
    if (r < 0)
        sums_reset(s, r);
    s->state.is_complete = r == 0;
    return r != 0;
}

/* ---- changes ---- */

void acceptor_sums_change(struct acceptor_sums *s, const struct kv_batch *batch,
                          const struct vs_id *id, const struct paxos_reg *reg)
{
    uint8_t key[ACCEPTOR_REG_KEY_BYTES];
    const uint8_t *old = NULL;
    size_t len = 0;
    int r;

    if (vs_id_type(id) != VS_ID_CHUNK ||
        (!s->state.is_complete && vs_id_cmp(id, &s->state.counted_to) > 0))
        return;
    acceptor_reg_key(id, key);
    r = kv_batch_find(batch, key, sizeof(key), &old, &len);
    if (r == 0) {
        r = kv_get(s->kv, key, sizeof(key), &s->record);
        old = s->record.data;
        len = s->record.len;
    }
    VS_LOCK_SCOPE(&s->lock);
    r = r >= 0 ? record_count(s, id, old, len, -1) : r == -ENOENT ? 0 : r;
    if (r == 0 && reg != NULL)
        r = register_count(s, id, reg, 1);
    if (r < 0)
        sums_reset(s, r);
}

/* Put a record into the batch, or its deletion if `record` is NULL. */
static int record_put(struct acceptor_sums *s, struct kv_batch *batch, const void *key,
                      size_t key_len, vs_fields_fn *fields, const void *record)
{
    int r = record != NULL ? acceptor_encode(fields, record, &s->record) : 0;

    if (record == NULL)
        kv_batch_del(batch, key, key_len);
    else if (r == 0)
        kv_batch_put(batch, key, key_len, s->record.data, s->record.len);
    return r;
}

static int rows_put(struct acceptor_sums *s, struct kv_batch *batch)
{
    while (s->dirty != NULL) {
        struct vs_wr w = vs_wr_init(&s->key, KV_KEY_BYTES_MAX);
        struct set_row *row = s->dirty;
        const bool is_zero = set_is_zero(&row->set);
        int r;

        s->key.len = 0;
        vs_wr_u8(&w, KEY_SET);
        r = vs_fields_write(&w, chunk_set_key_fields, &row->set.key);
        if (r == 0)
            r = record_put(s, batch, s->key.data, s->key.len, chunk_set_fields,
                           is_zero ? NULL : &row->set);
        if (r < 0)
            return r;
        s->dirty = row->next_dirty;
        row->is_dirty = false;
        if (is_zero && s->rows != NULL) {
            VS_LOCK_SCOPE(&s->lock);

            HASH_DEL(s->rows, row);
            free(row);
        }
    }
    return 0;
}

int acceptor_sums_put(struct acceptor_sums *s, struct kv_batch *batch, uint64_t synced)
{
    struct sums_state state = s->state;
    int r = rows_put(s, batch);

    for (unsigned node = 0; r == 0 && node < s->node_end; node++) {
        const uint8_t key[] = { KEY_NODE, (uint8_t)(node >> 8), (uint8_t)node };
        const struct frag_sum *named = &s->totals->node[node].named;

        if (s->is_node_dirty[node])
            r = record_put(s, batch, key, sizeof(key), named_fields,
                           named->count > 0 ? named : NULL);
        s->is_node_dirty[node] = r < 0;
    }
    if (r < 0)
        return r;
    s->node_end = 0;
    state.synced = synced + RULES_STAMP;
    return record_put(s, batch, KEY_STATE, 1, state_fields, &state);
}

/* ---- opening and reading ---- */

struct loading {
    struct acceptor_sums *sums;
    struct kv_batch *batch;
    bool is_corrupt;
};

static int load_set(struct acceptor_sums *s, const uint8_t *value, size_t len)
{
    struct chunk_set set;
    struct set_row *row;
    int r = acceptor_decode(value, len, chunk_set_fields, &set);

    if (r < 0)
        return r;
    row = row_find_or_add(s, &set.key);
    if (row == NULL)
        return -ENOMEM;
    row->set = set;
    s->sets_used += set.key.node_count > 0 && set.chunks > 0;
    s->totals->chunks += set.chunks;
    return 0;
}

static int load_one(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value, size_t len)
{
    const unsigned node = key_len == 3 ? (unsigned)key[1] << 8 | key[2] : NODES_MAX + 1;
    struct loading *l = arg;
    int r = -VS_ECORRUPT;

    if (key_len == 1 && key[0] == KEY_STATE[0])
        r = acceptor_decode(value, len, state_fields, &l->sums->state);
    else if (key[0] == KEY_NODE && node <= NODES_MAX)
        r = acceptor_decode(value, len, named_fields, &l->sums->totals->node[node].named);
    else if (key[0] == KEY_SET)
        r = load_set(l->sums, value, len);
    if (r == 0 || r == -ENOMEM)
        return r;
    kv_batch_del(l->batch, key, key_len);
    l->is_corrupt = true;
    return 0;
}

int acceptor_sums_open(struct acceptor_sums **ret, struct kv *kv, struct kv_batch *batch,
                       uint64_t synced)
{
    struct acceptor_sums *s = calloc(1, sizeof(*s));
    struct loading l = { .sums = s, .batch = batch };
    int r;

    if (s == NULL)
        return -ENOMEM;
    s->kv = kv;
    pthread_mutex_init(&s->lock, NULL);
    s->totals = calloc(1, sizeof(*s->totals));
    r = s->totals != NULL ? kv_scan(kv, KEY_STATE, 1, KEY_END, 1, load_one, &l) : -ENOMEM;
    if (r < 0) {
        acceptor_sums_free(s);
        return r;
    }
    if (l.is_corrupt || s->state.synced != synced + RULES_STAMP)
        sums_clear(s);
    if (acceptor_sums_build(s))
        vs_info("metadata: the chunk sums are missing or outdated -> counting in the background");
    *ret = s;
    return 0;
}

void acceptor_sums_free(struct acceptor_sums *s)
{
    struct set_row *row;

    if (s == NULL)
        return;
    row = s->rows;
    HASH_CLEAR(hh, s->rows);
    for (struct set_row *next; row != NULL; row = next) {
        next = row->hh.next;
        free(row);
    }
    vs_buf_close(&s->key);
    vs_buf_close(&s->record);
    pthread_mutex_destroy(&s->lock);
    free(s->totals);
    free(s);
}

static bool name_is(const char *name, size_t len, const char *text)
{
    return len == strlen(text) && memcmp(name, text, len) == 0;
}

int acceptor_sums_answer(struct acceptor_store *store, const char *name, size_t name_len,
                         struct vs_buf *ret)
{
    const bool with_sets = name_is(name, name_len, CHUNK_SUMS_ALL);
    const struct acceptor_identity *id = acceptor_identity(store);
    struct acceptor_sums *s = acceptor_sums(store);
    struct vs_wr w = vs_wr_init(ret, CHUNK_SUMS_BYTES_MAX);
    VS_LOCK_SCOPE(&s->lock);

    if (!with_sets && !name_is(name, name_len, CHUNK_SUMS_NODES))
        return -ENOENT;
    if (s->resets > RESETS_MAX)
        return -EIO;
    ret->len = 0;
    s->totals->pid = id->pid;
    s->totals->inc = id->inc;
    s->totals->is_complete = s->state.is_complete;
    s->totals->set_count = with_sets ? HASH_COUNT(s->rows) : 0;
    chunk_sums_write_head(&w, s->totals);
    for (const struct set_row *row = s->rows; with_sets && row != NULL; row = row->hh.next)
        (void)vs_fields_write(&w, chunk_set_fields, &row->set);
    return w.err;
}
