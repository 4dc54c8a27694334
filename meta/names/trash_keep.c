/* The records of the trash, and the inodes and versions that they keep.
 *
 * Happy path: a kept inode stays in the namespace without a name, so repair, snapshots and salvage
 * treat it like any file. Purging hands its ids to the garbage collector. Failure modes: a record
 * that cannot be read stops the namespace (meta/names/tx.h). */
#include "meta/names/trash.h"

#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/decimal.h"
#include "common/base/err.h"
#include "meta/model/trash_xattrs.h"
#include "meta/names/read.h"
#include "meta/names/rules.h"
#include "meta/names/runs.h"
#include "meta/trash_index/trash_table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- records ---- */

bool ns_trash_load(struct ns_tx *tx, struct trash_state *ret)
{
    struct ns_key key = ns_key(NS_T_TRASH);

    *ret = (struct trash_state){ .days = 0 };
    return ns_tx_load(tx, &key, ret) == 0;
}

void ns_trash_store(struct ns_tx *tx, struct trash_state *s)
{
    struct ns_key key = ns_key(NS_T_TRASH);

    /* Once nothing is held, the records that were kept along with a hold must be scanned again. */
    if (s->held_files == 0 && s->hold_time.s != 0) {
        s->hold_time = (struct ns_time){ 0 };
        s->hold_from = s->expire_from = s->yield_from = 0;
        memset(s->losses, 0, sizeof(s->losses));
    }
    ns_tx_store(tx, &key, s);
}

struct trash_library ns_trash_library(struct ns_tx *tx, const struct trash_state *s)
{
    struct ns_key key = ns_key(NS_T_TRASH_LIBRARY);
    struct trash_library l = { .first_seq = s->next_seq };
    const bool is_new = ns_tx_load(tx, &key, &l) < 0;

    if (tx->is_salvaging)
        return l;
    ns_old_trash_note_time(tx, s, is_new, &l);
    ns_tx_store(tx, &key, &l);
    return l;
}

int ns_trash_get(struct ns_tx *tx, uint64_t seq, struct vs_buf *texts, struct trash_record *ret)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_LOG, seq);
    const uint8_t *value;
    size_t len;
    int r = ns_tx_get(tx, &key, &value, &len);

    texts->len = 0;
    if (r == 0)
        r = vs_buf_append(texts, value, len, KV_VALUE_BYTES_MAX);
    if (r == 0)
        r = ns_record_decode(NS_T_TRASH_LOG, texts->data, texts->len, ret);
    return ns_tx_keep_error(tx, r);
}

uint64_t ns_trash_small_bytes(const struct trash_record *t)
{
    return t != NULL && trash_is_item(t) && trash_is_in_metadata(t) ? t->size : 0;
}

static void count_small(struct ns_tx *tx, const struct trash_record *was,
                        const struct trash_record *t)
{
    const uint64_t more = ns_trash_small_bytes(t) - ns_trash_small_bytes(was);
    struct ns_key key = ns_key(NS_T_TRASH_LIBRARY);
    struct trash_library l;

    if (more == 0 || ns_tx_load(tx, &key, &l) < 0 || t->seq < l.first_seq)
        return;
    l.small_bytes += more;
    ns_tx_store(tx, &key, &l);
}

void ns_trash_put(struct ns_tx *tx, struct trash_state *s, const struct trash_record *was,
                  const struct trash_record *t)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_LOG, t->seq);
    const bool was_held = was != NULL && trash_hold_of(s, was) != TRASH_HOLD_NONE;
    const bool is_held = trash_hold_of(s, t) != TRASH_HOLD_NONE;

    if (was != NULL)
        trash_count(s, was, -1);
    trash_count(s, t, 1);
    ns_tx_store(tx, &key, t);
    count_small(tx, was, t);
    ns_trash_requeue(tx, s, was, t);
    trash_table_update(tx->batch, &s->indexed, was, t);
    if (!was_held || is_held)
        return;
    s->expire_from = t->seq < s->expire_from ? t->seq : s->expire_from;
    s->yield_from = t->seq < s->yield_from ? t->seq : s->yield_from;
}

struct trash_inode ns_trash_inode(struct ns_tx *tx, uint64_t ino)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_INODE, ino);
    struct trash_inode kept = { .versions = 0 };

    (void)ns_tx_load(tx, &key, &kept);
    return kept;
}

void ns_trash_put_inode(struct ns_tx *tx, uint64_t ino, const struct trash_inode *kept)
{
    struct ns_key key = ns_key_u64(NS_T_TRASH_INODE, ino);

    if (kept->removed_seq != 0 || kept->versions != 0 || kept->was_ordinary)
        ns_tx_store(tx, &key, kept);
    else
        ns_tx_del(tx, &key);
}

/* ---- versions ---- */

/* The key of a version holds the complement of its seq, so that the newest one comes first. */
static struct ns_key version_key(uint64_t ino, uint64_t seq)
{
    return ns_key_u64x2(NS_T_TRASH_VERSION, ino, ~seq);
}

void ns_trash_keep_version(struct ns_tx *tx, const struct ns_inode *i, struct trash_record *t)
{
    struct ns_key from = ns_key_u64(NS_T_CONTENT, i->attr.ino), to;
    struct trash_inode kept = ns_trash_inode(tx, i->attr.ino);
    struct ns_inode version = { .attr = i->attr, .chunks = i->chunks };
    const uint8_t *value;
    size_t len;

    version.attr.ino = t->version_ino = tx->state.next_ino++;
    version.attr.nlink = version.attr.flags = 0;
    to = ns_key_u64(NS_T_CONTENT, t->version_ino);
    if (ns_tx_get(tx, &from, &value, &len) == 0) /* The value may be in the batch, which moves. */
        ns_tx_put_encoded(tx, &to, vs_buf_append(&tx->out, value, len, KV_VALUE_BYTES_MAX));
    if (i->xattr_list_bytes > 0)
        (void)ns_xattr_copy(tx, i, &version);
    ns_runs_stamp(tx, &version);
    ns_tx_put_inode(tx, &version);
    t->flags |= TRASH_F_KEPT;
    t->id_limit = tx->state.next_seq;
    to = version_key(i->attr.ino, t->seq);
    ns_tx_put(tx, &to, NULL, 0);
    kept.versions++;
    ns_trash_put_inode(tx, i->attr.ino, &kept);
}

struct version_search {
    struct ns_tx *tx;
    uint64_t seq;
};

static int version_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    struct version_search *v = arg;

    if (key_len != 1 + 8 + 8)
        return -VS_ECORRUPT;
    if (kv_batch_find(v->tx->batch, key, key_len, &value, &value_len) == -ENOENT)
        return 0;
    v->seq = ~ns_key_get_u64(key, 8);
    return 1;
}

/* Return the seq of the newest version before `seq`, or 0. A scan does not see the version that
 * this entry has made, which can only be the last record. */
static uint64_t version_before(struct ns_tx *tx, uint64_t ino, uint64_t seq)
{
    struct ns_key from = version_key(ino, seq - 1), all = ns_key_u64(NS_T_TRASH_VERSION, ino);
    struct ns_key to = ns_key_end(&all);
    struct version_search v = { .tx = tx };
    const uint8_t *value;
    size_t len;

    if (ns_tx_get(tx, &from, &value, &len) == 0)
        return seq - 1;
    (void)ns_tx_keep_error(tx, kv_scan(tx->kv, from.b, from.len, to.b, to.len, version_item, &v));
    return v.seq;
}

uint64_t ns_trash_newest_version(struct ns_tx *tx, const struct trash_state *s, uint64_t ino)
{
    return version_before(tx, ino, s->next_seq);
}

/* Estimate the bytes that only this version has. */
static uint64_t version_bytes(struct ns_tx *tx, const struct trash_record *t)
{
    struct ns_inode v;

    if (ns_tx_inode(tx, t->version_ino, &v) < 0 || v.chunks == 0)
        return 0;
    return t->retired >= v.chunks ? v.attr.data_bytes : v.attr.data_bytes / v.chunks * t->retired;
}

/* Pass ids to the newest version before the record `seq`, or release those that it cannot have. */
static int retire_before(struct ns_tx *tx, struct trash_state *s, uint64_t ino, uint64_t seq,
                         const struct vs_id *ids, size_t count)
{
    VS_AUTO_FREE struct vs_id *unused = calloc(count + 1, sizeof(*unused));
    struct trash_record was = { .id_limit = 0 }, t;
    struct vs_buf texts = { 0 };
    size_t unused_count = 0;
    int r = unused != NULL ? 0 : ns_tx_keep_error(tx, -ENOMEM);

    seq = version_before(tx, ino, seq);
    if (r == 0 && seq != 0)
        r = ns_trash_get(tx, seq, &texts, &was);
    t = was;
    for (size_t n = 0; r == 0 && n < count; n++) {
        struct ns_key key = ns_key_retired(ino, &ids[n]);

        if (vs_id_is_zero(&ids[n]) || vs_id_seq(&ids[n]) >= t.id_limit) {
            unused[unused_count++] = ids[n];
            continue;
        }
        ns_tx_store(tx, &key, &seq);
        t.retired += vs_id_type(&ids[n]) == VS_ID_CHUNK;
    }
    if (r == 0 && t.retired != was.retired) {
        t.bytes = version_bytes(tx, &t);
        ns_trash_put(tx, s, &was, &t);
    }
    for (size_t n = 0; r == 0 && n < unused_count; n += NS_RELEASED_MAX)
        r = ns_release(tx, NS_T_RELEASED, unused + n,
                       unused_count - n < NS_RELEASED_MAX ? unused_count - n : NS_RELEASED_MAX,
                       ino);
    vs_buf_close(&texts);
    return r;
}

int ns_trash_retire(struct ns_tx *tx, uint64_t ino, const struct vs_id *ids, size_t count)
{
    struct trash_state s;
    int r;

    if (count == 0 || ns_trash_inode(tx, ino).versions == 0 || !ns_trash_load(tx, &s))
        return ns_release(tx, NS_T_RELEASED, ids, count, ino);
    r = retire_before(tx, &s, ino, s.next_seq, ids, count);
    ns_trash_store(tx, &s);
    return r;
}

/* ---- purging ---- */

/* The retired ids of one version. */
struct retired_list {
    struct ns_tx *tx;
    uint64_t seq;
    struct vs_id *ids;
    size_t count, cap;
};

static int retired_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    struct retired_list *l = arg;
    uint64_t owner;

    if (kv_batch_find(l->tx->batch, key, key_len, &value, &value_len) == -ENOENT)
        return 0;
    if (key_len != 1 + 8 + VS_ID_BYTES || ns_record_decode(key[0], value, value_len, &owner) < 0)
        return -VS_ECORRUPT;
    if (owner != l->seq)
        return 0;
    if (vs_array_room(l->ids, l->count, l->cap) < 0)
        return -ENOMEM;
    memcpy(l->ids[l->count++].b, key + 1 + 8, VS_ID_BYTES);
    kv_batch_del(l->tx->batch, key, key_len);
    return 0;
}

static size_t unkeep_version(struct ns_tx *tx, struct trash_state *s, const struct trash_record *t,
                             bool deletes)
{
    struct ns_key key = version_key(t->ino, t->seq), all = ns_key_u64(NS_T_TRASH_RETIRED, t->ino);
    struct retired_list l = { .tx = tx, .seq = t->seq };
    int r = ns_tx_scan(tx, &all, retired_item, &l);

    ns_tx_del(tx, &key);
    if (r == 0 && l.count > 0)
        r = retire_before(tx, s, t->ino, t->seq, l.ids, l.count);
    if (r == 0 && deletes)
        r = ns_inode_delete(tx, t->version_ino, false);
    (void)ns_tx_keep_error(tx, r);
    free(l.ids);
    return l.count;
}

size_t ns_trash_unkeep(struct ns_tx *tx, struct trash_state *s, struct trash_record *t,
                       bool deletes)
{
    struct ns_key orphan = ns_key_u64(NS_T_ORPHAN, t->ino);
    struct trash_inode kept = ns_trash_inode(tx, t->ino);
    size_t ids = 0, len;
    const uint8_t *value;
    struct ns_inode i;

    if ((t->flags & TRASH_F_KEPT) == 0)
        return 0;
    if (t->kind == TRASH_REWRITTEN) {
        ids = unkeep_version(tx, s, t, deletes);
        kept.versions--;
    } else {
        kept.removed_seq = 0;
    }
    t->flags &= (uint8_t) ~(TRASH_F_KEPT | TRASH_F_PENDING);
    t->flags |= deletes ? TRASH_F_PURGED : TRASH_F_RESTORED;
    t->hold = TRASH_HOLD_NONE;
    ns_trash_put_inode(tx, t->ino, &kept);
    /* An orphan may be open, so its last FORGET deletes it. */
    if ((deletes || t->kind == TRASH_REWRITTEN) && kept.removed_seq == 0 && kept.versions == 0 &&
        ns_tx_inode(tx, t->ino, &i) == 0 && i.attr.nlink == 0 &&
        ns_tx_get(tx, &orphan, &value, &len) == -ENOENT)
        (void)ns_tx_keep_error(tx,
                               ns_inode_delete(tx, t->ino, i.attr.content == NS_CONTENT_CHUNKS));
    return ids;
}

/* ---- reading ---- */

static int log_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                    size_t value_len)
{
    struct vs_wr *w = arg;

    (void)key;
    (void)key_len;
    vs_wr_blob(w, value, value_len);
    return w->err < 0 ? w->err : w->buf->len >= TRASH_PAGE_BYTES;
}

static int pending_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    struct vs_wr *w = arg;
    struct trash_watch watch;

    if (key_len != 1 + 8 || ns_record_decode(key[0], value, value_len, &watch) < 0)
        return -VS_ECORRUPT;
    if (!watch.is_judged)
        vs_wr_u64(w, ns_key_get_u64(key, 0));
    return w->err < 0 ? w->err : w->buf->len >= TRASH_PAGE_BYTES;
}

/* Read a page if the request names this list. 1: it does not. */
static int read_list(struct kv *kv, struct meta_req *r, const char *list, enum ns_table table,
                     kv_scan_fn *item)
{
    struct ns_key all = ns_key(table), to = ns_key_end(&all), from;
    struct vs_wr w = vs_wr_init(&r->bytes, 2 * (size_t)TRASH_PAGE_BYTES);
    uint64_t after = 0;
    int err;

    if (r->name_len < strlen(list) || memcmp(r->name, list, strlen(list)) != 0)
        return 1;
    for (size_t n = strlen(list); n < r->name_len; n++) {
        if (r->name[n] < '0' || r->name[n] > '9' || after >= UINT64_MAX / 10)
            return -EINVAL;
        after = after * 10 + (uint64_t)(r->name[n] - '0');
    }
    from = ns_key_u64(table, after + 1);
    r->bytes.len = 0;
    err = kv_scan(kv, from.b, from.len, to.b, to.len, item, &w);
    return err < 0 ? err : 0;
}

/* Read the records that the request names. 1: it is not TRASH_READ_RECORDS. */
static int read_records(struct kv *kv, struct meta_req *r)
{
    struct vs_wr w = vs_wr_init(&r->bytes, 2 * (size_t)TRASH_PAGE_BYTES);
    char name[NS_XATTR_NAME_BYTES_MAX + 1];
    const char *pos = name + strlen(TRASH_READ_RECORDS);
    struct vs_buf value = { 0 };
    uint64_t seq = 0, step;
    int err;

    snprintf(name, sizeof(name), "%.*s", (int)r->name_len, r->name);
    if (strncmp(name, TRASH_READ_RECORDS, strlen(TRASH_READ_RECORDS)) != 0)
        return 1;
    r->bytes.len = 0;
    do {
        struct ns_key key;

        if (vs_decimal(&pos, UINT64_MAX - seq, &step) < 0 || (*pos != '+' && *pos != '\0')) {
            err = -EINVAL;
            break;
        }
        seq += step;
        key = ns_key_u64(NS_T_TRASH_LOG, seq);
        err = kv_get(kv, key.b, key.len, &value);
        if (err == 0)
            err = log_item(&w, key.b, key.len, value.data, value.len);
        else if (err == -ENOENT)
            err = 0;
    } while (err == 0 && *pos++ == '+');
    vs_buf_close(&value);
    return err < 0 ? err : 0;
}

static bool numbered_key_of(const char *name, const char *prefix, enum ns_table table,
                            struct ns_key *ret)
{
    uint64_t ino;

    if (strncmp(name, prefix, strlen(prefix)) != 0)
        return false;
    name += strlen(prefix);
    if (vs_decimal(&name, UINT64_MAX, &ino) < 0 || *name != '\0')
        return false;
    *ret = ns_key_u64(table, ino);
    return true;
}

/* Find the key of the single record that the request names. */
static bool key_of(const struct meta_req *r, struct ns_key *ret)
{
    static const struct {
        const char *name;
        enum ns_table table;
    } singles[] = { { TRASH_READ_STATE, NS_T_TRASH },
                    { TRASH_READ_LIBRARY, NS_T_TRASH_LIBRARY },
                    { TRASH_READ_CLOCK, NS_T_TRASH_CLOCK },
                    { TRASH_READ_WITNESS, NS_T_TRASH_WITNESS } };
    char name[NS_XATTR_NAME_BYTES_MAX + 1];

    snprintf(name, sizeof(name), "%.*s", (int)r->name_len, r->name);
    for (size_t n = 0; n < sizeof(singles) / sizeof(singles[0]); n++)
        if (strcmp(name, singles[n].name) == 0) {
            *ret = ns_key(singles[n].table);
            return true;
        }
    return numbered_key_of(name, TRASH_READ_ARCHIVE, NS_T_TRASH_ARCHIVE, ret) ||
           numbered_key_of(name, TRASH_READ_AGE, NS_T_TRASH_AGE, ret);
}

int ns_trash_read(struct kv *kv, struct meta_req *r)
{
    int err = read_list(kv, r, TRASH_READ_LOG, NS_T_TRASH_LOG, log_item);
    struct ns_key key;

    if (err == 1)
        err = read_list(kv, r, TRASH_READ_PENDING, NS_T_TRASH_PENDING, pending_item);
    if (err == 1)
        err = read_records(kv, r);
    if (err == 1)
        err = ns_trash_read_queue(kv, r);
    if (err == 1)
        err = trash_table_read(kv, r->name, r->name_len, &r->bytes);
    if (err != 1)
        return err;
    return key_of(r, &key) ? kv_get(kv, key.b, key.len, &r->bytes) : -ENODATA;
}
