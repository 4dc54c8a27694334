/* runs: the entry RUN, and the tables RUN and OWNER. */
#include "meta/names/runs.h"
#include "common/base/assert.h"
#include "common/base/decimal.h"
#include "common/base/err.h"
#include "meta/names/read.h"
#include "meta/names/rules.h"
#include <stdio.h>
#include <string.h>

/* This key of the table OWNER has `legacy_seq`. It is above all owners. */
#define OWNER_LEGACY (UINT64_C(1) << 48)
#define KEY_BYTES    (1 + 8)

/* A salvage may have stored a lower number than the fence's, because it has not used every id.
 * Without runs that number holds only until the next reservation, which is not recorded. */
static int legacy_seq_read(struct kv *kv, const struct ns_state *state,
                           const struct fence_state *record, uint64_t *ret)
{
    const struct ns_key key = ns_key_u64(NS_T_OWNER, OWNER_LEGACY);
    struct fence_state fence = *record;
    int r = -ENOENT;

    fence.next_seq = state->next_seq;
    if (state->first_run != 0 || fence_is_deferred(&fence))
        r = ns_read_record(kv, &key, NULL, ret);
    if (r != -ENOENT)
        return r;
    *ret = fence_limit(&fence);
    return 0;
}

/* ---- the rules ---- */

static int run_end(struct ns_tx *tx)
{
    const struct ns_key key = ns_key_u64(NS_T_RUN, tx->state.run);
    struct ns_run run;
    const int r = ns_tx_load(tx, &key, &run);

    if (r < 0)
        return ns_tx_keep_error(tx, r == -ENOENT ? -VS_ECORRUPT : r);
    run.last_slot = tx->state.run_slot;
    ns_tx_store(tx, &key, &run);
    return 0;
}

static int legacy_end(struct ns_tx *tx)
{
    const struct ns_key key = ns_key_u64(NS_T_OWNER, OWNER_LEGACY);
    uint64_t seq;
    const int r = legacy_seq_read(tx->kv, &tx->state, &tx->fence, &seq);

    if (r == 0)
        ns_tx_store(tx, &key, &seq);
    return ns_tx_keep_error(tx, r);
}

int ns_rule_run(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    const struct ns_key key = ns_key_u64(NS_T_RUN, e->count);
    const struct ns_run run = { .first_slot = tx->state.slot + 1, .last_slot = tx->state.slot + 1 };
    struct ns_run earlier;
    int r = 0;

    (void)a;
    if (e->count != run_id_make(e->count))
        return -EINVAL;
    if (ns_tx_load(tx, &key, &earlier) == 0)
        return -EEXIST;
    if (tx->state.first_run == 0)
        r = legacy_end(tx);
    else if (tx->state.run != 0)
        r = run_end(tx);
    if (r < 0)
        return r;
    if (tx->state.first_run == 0)
        tx->state.first_run = e->count;
    tx->state.run = e->count;
    ns_tx_store(tx, &key, &run);
    return 0;
}

void ns_runs_stamp(const struct ns_tx *tx, struct ns_inode *i)
{
    if (tx->state.run != 0)
        i->stamp = (struct stamp){ tx->state.run, tx->state.slot + 1 };
}

void ns_runs_note_ids(struct ns_tx *tx, const struct ns_session *session)
{
    const struct ns_key key = ns_key_u64(NS_T_OWNER, lineage_owner(session->pid, session->inc));

    if (tx->state.first_run != 0)
        ns_tx_store(tx, &key, &tx->state.next_seq);
}

static struct ns_key mark_key(void)
{
    return ns_key_named(NS_T_XATTR, NS_INO_TAIL, SALVAGE_MARK_XATTR, strlen(SALVAGE_MARK_XATTR));
}

int ns_runs_give_up_others(struct ns_tx *tx)
{
    const struct ns_key key = mark_key();
    struct salvage_mark mark;
    const int r = ns_tx_keep_error(tx, ns_runs_read_mark(tx->kv, &mark));

    if (r < 0)
        return r;
    mark.is_incomplete = false;
    mark.examined_seq = tx->state.next_seq;
    memset(mark.read_nodes, UINT8_MAX, sizeof(mark.read_nodes));
    ns_tx_put_encoded(tx, &key, salvage_mark_encode(&mark, &tx->out));
    return 0;
}

/* ---- reading ---- */

static int run_decode(const uint8_t *key, size_t key_len, const uint8_t *value, size_t value_len,
                      uint64_t *ret_id, struct ns_run *ret)
{
    if (key_len != KEY_BYTES)
        return -VS_ECORRUPT;
    *ret_id = ns_key_get_u64(key, 0);
    if (*ret_id != run_id_make(*ret_id))
        return -VS_ECORRUPT;
    return ns_record_decode(NS_T_RUN, value, value_len, ret);
}

static int run_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                    size_t value_len)
{
    struct ns_run run;
    uint64_t id;
    const int r = run_decode(key, key_len, value, value_len, &id, &run);

    return r < 0 ? r : lineage_add_run(arg, (struct stamp){ id, run.last_slot });
}

struct owner_reading {
    struct lineage *lineage;
    size_t left;
};

static int owner_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                      size_t value_len)
{
    struct owner_reading *reading = arg;
    uint64_t end;

    if (key_len != KEY_BYTES || ns_record_decode(NS_T_OWNER, value, value_len, &end) < 0)
        return -VS_ECORRUPT;
    if (lineage_add_owner(reading->lineage, ns_key_get_u64(key, 0), end) < 0)
        return -ENOMEM;
    return --reading->left == 0;
}

/* Add `legacy_seq`, and at most `max` owners. */
static int owners_read(struct kv *kv, uint64_t from, size_t max, struct lineage *l,
                       struct ns_state *ret_state)
{
    const struct ns_key first = ns_key_u64(NS_T_OWNER, from), key = ns_key(NS_T_STATE);
    const struct ns_key end = ns_key_u64(NS_T_OWNER, OWNER_LEGACY);
    struct owner_reading reading = { .lineage = l, .left = max };
    struct fence_state fence;
    uint64_t legacy_seq;
    int r = ns_read_fence_record(kv, &fence);

    if (r == 0)
        r = ns_read_record(kv, &key, NULL, ret_state);
    if (r == 0)
        r = legacy_seq_read(kv, ret_state, &fence, &legacy_seq);
    if (r < 0)
        return r;
    if (legacy_seq > l->legacy_seq)
        l->legacy_seq = legacy_seq;
    if (from < OWNER_LEGACY)
        r = kv_scan(kv, first.b, first.len, end.b, end.len, owner_item, &reading);
    return r < 0 ? r : 0;
}

int ns_runs_read(struct kv *kv, struct lineage *l)
{
    const struct ns_key runs = ns_key(NS_T_RUN);
    struct ns_state state;
    int r = owners_read(kv, 0, SIZE_MAX, l, &state);

    if (r == 0)
        r = ns_read_prefix(kv, &runs, run_item, l);
    if (r != 0 || state.run == 0)
        return r;
    if (state.run != run_id_make(state.run))
        return -VS_ECORRUPT;
    return lineage_add_run(l, (struct stamp){ state.run, state.run_slot });
}

int ns_runs_read_mark(struct kv *kv, struct salvage_mark *ret)
{
    const struct ns_key key = mark_key();
    struct vs_buf value = { 0 };
    int r = kv_get(kv, key.b, key.len, &value);

    if (r == 0) {
        r = salvage_mark_decode(value.data, value.len, ret);
    } else if (r == -ENOENT) {
        *ret = (struct salvage_mark){ .examined_seq = 0 };
        r = 0;
    }
    vs_buf_close(&value);
    return r;
}

/* ---- requests of clients ---- */

struct run_search {
    uint64_t slot;
    uint64_t id, first_slot; /* of the latest run that has begun by then */
    bool has_own_run;
};

static int run_search_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                           size_t value_len)
{
    struct run_search *search = arg;
    struct ns_run run;
    uint64_t id;
    const int r = run_decode(key, key_len, value, value_len, &id, &run);

    if (r < 0)
        return r;
    search->has_own_run |= run.first_slot != 0;
    if (run.first_slot > search->first_slot && run.first_slot <= search->slot) {
        search->id = id;
        search->first_slot = run.first_slot;
    }
    return 0;
}

static int answer_run(struct kv *kv, uint64_t slot, struct vs_wr *w)
{
    const struct ns_key runs = ns_key(NS_T_RUN);
    struct run_search search = { .slot = slot };
    const int r = ns_read_prefix(kv, &runs, run_search_item, &search);

    if (r < 0)
        return r;
    if (!search.has_own_run)
        return -ENODATA;
    vs_wr_u64(w, search.id);
    return w->err;
}

static int answer_owners(struct kv *kv, uint64_t from, struct vs_wr *w)
{
    struct lineage page = { .legacy_seq = 0 };
    struct ns_state state;
    const int r = owners_read(kv, from, RUNS_OWNERS_PAGE, &page, &state);

    vs_wr_u64(w, page.legacy_seq);
    for (size_t i = 0; i < page.owners.count; i++) {
        vs_wr_u64(w, page.owners.at[i].key);
        vs_wr_u64(w, page.owners.at[i].value);
    }
    lineage_close(&page);
    return r < 0 ? r : w->err;
}

static bool name_parse(const struct meta_req *r, const char *prefix, uint64_t *ret_number)
{
    char name[NS_XATTR_NAME_BYTES_MAX + 1];
    const char *digits = name + strlen(prefix);

    snprintf(name, sizeof(name), "%.*s", (int)r->name_len, r->name);
    if (strncmp(name, prefix, strlen(prefix)) != 0)
        return false;
    return vs_decimal(&digits, UINT64_MAX, ret_number) == 0 && *digits == '\0';
}

int ns_runs_answer(struct kv *kv, struct meta_req *r)
{
    struct vs_wr w = vs_wr_init(&r->bytes, NS_XATTR_VALUE_BYTES_MAX);
    uint64_t number;

    r->bytes.len = 0;
    if (name_parse(r, RUNS_XATTR_RUN, &number))
        return answer_run(kv, number, &w);
    if (name_parse(r, RUNS_XATTR_OWNERS, &number))
        return answer_owners(kv, number, &w);
    return -ENOENT;
}

/* ---- a rebuild ---- */

static int run_write(struct kv *kv, struct stamp last)
{
    const struct ns_key key = ns_key_u64(NS_T_RUN, last.run);
    struct ns_run run = { .first_slot = 0 };
    const int r = ns_read_record(kv, &key, NULL, &run);

    if (r < 0 && r != -ENOENT)
        return r;
    VS_ASSERT(last.slot >= run.last_slot);
    run.last_slot = last.slot;
    return ns_write_record(kv, &key, &run);
}

int ns_runs_end(struct kv *kv, struct ns_state *state)
{
    const struct stamp last = { state->run, state->run_slot };

    state->run = 0;
    return last.run != 0 ? run_write(kv, last) : 0;
}

int ns_runs_write(struct kv *kv, const struct lineage *l)
{
    struct ns_key key = ns_key_u64(NS_T_OWNER, OWNER_LEGACY);
    int r = ns_write_record(kv, &key, &l->legacy_seq);

    for (size_t i = 0; r == 0 && i < l->owners.count; i++) {
        key = ns_key_u64(NS_T_OWNER, l->owners.at[i].key);
        r = ns_write_record(kv, &key, &l->owners.at[i].value);
    }
    for (size_t i = 0; r == 0 && i < l->runs.count; i++)
        r = run_write(kv, (struct stamp){ l->runs.at[i].key, l->runs.at[i].value });
    return r;
}
