/* What must hold in every namespace, checked by looking at every key of it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/base/codec.h"
#include "meta/model/record.h"
#include "meta/model/schema.h"
#include "meta/trash_index/trash_key.h"
#include "tests/support/ns_fixture.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define ALL_FROM "\x01"
#define ALL_TO   "\xff"

/* One inode and what the rest of the store says of it. */
struct seen {
    struct ns_inode i;
    uint32_t names, subdirs;
    uint64_t entries; /* names in it */
    uint32_t xattr_list_bytes, xattr_bytes;
    bool orphan, due, content;
    bool trashed; /* a record of the trash keeps it */
    uint64_t in;  /* a directory that names it */
};

struct recount {
    struct nsf *f;
    struct seen *seen;
    size_t count, cap;
    struct ns_state state;    /* as recounted */
    struct trash_state trash; /* its counters go down to 0 as the records are counted */
    uint64_t names, cookies;
    struct retention_ledger ledger; /* as recounted */
    uint64_t queue_keys, queued;
    uint64_t index_keys, indexed; /* in the table, and among them those of a record */
    uint64_t next_seq;            /* after the last record so far */
    struct ns_time latest;        /* of the records so far */
};

static struct seen *recount_find(struct recount *c, uint64_t ino)
{
    size_t low = 0, high = c->count;

    while (low < high) { /* inode keys ascend, so does the array */
        size_t middle = low + (high - low) / 2;

        if (c->seen[middle].i.attr.ino < ino)
            low = middle + 1;
        else
            high = middle;
    }
    return low < c->count && c->seen[low].i.attr.ino == ino ? &c->seen[low] : NULL;
}

static int recount_inode(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                         size_t value_len)
{
    struct recount *c = arg;
    struct seen *s;

    if (c->count == c->cap) {
        c->cap = c->cap == 0 ? 64 : c->cap * 2;
        c->seen = realloc(c->seen, c->cap * sizeof(*c->seen));
        assert_non_null(c->seen);
    }
    s = &c->seen[c->count++];
    memset(s, 0, sizeof(*s));
    assert_int_equal(key_len, 9);
    assert_int_equal(ns_record_decode(NS_T_INODE, value, value_len, &s->i), 0);
    assert_int_equal(s->i.attr.ino, ns_key_get_u64(key, 0));
    return 0;
}

static void recount_item(struct recount *c, const uint8_t *key, const uint8_t *value,
                         size_t value_len)
{
    struct ns_item item;
    struct seen *dir = recount_find(c, ns_key_get_u64(key, 0)), *s;

    c->cookies++;
    assert_int_equal(ns_record_decode(NS_T_COOKIE, value, value_len, &item), 0);
    s = recount_find(c, item.ino);
    assert_non_null(dir); /* a name in no directory */
    assert_non_null(s);   /* a name of no inode */
    assert_int_equal(item.type, s->i.attr.mode & S_IFMT);
    assert_true(ns_key_get_u64(key, 8) >= NS_COOKIE_FIRST);
    dir->entries++;
    dir->subdirs += S_ISDIR(item.type) ? 1 : 0;
    s->names++;
    s->in = dir->i.attr.ino;
    if (S_ISDIR(item.type))
        assert_int_equal(s->i.cookie, ns_key_get_u64(key, 8));
}

/* Both keys of a name say the same. */
static void recount_name(struct recount *c, const uint8_t *key, size_t key_len,
                         const uint8_t *value, size_t value_len)
{
    struct vs_buf buf = { 0 };
    struct ns_item item;
    struct ns_link link;
    struct ns_key by_cookie;

    c->names++;
    assert_int_equal(ns_record_decode(NS_T_NAME, value, value_len, &link), 0);
    by_cookie = ns_key_u64x2(NS_T_COOKIE, ns_key_get_u64(key, 0), link.cookie);
    assert_int_equal(kv_get(c->f->kv, by_cookie.b, by_cookie.len, &buf), 0);
    assert_int_equal(ns_record_decode(NS_T_COOKIE, buf.data, buf.len, &item), 0);
    assert_int_equal(item.ino, link.ino);
    assert_int_equal(item.name_len, key_len - 9);
    assert_memory_equal(item.name, key + 9, item.name_len);
    vs_buf_close(&buf);
}

static void recount_standing(struct recount *c, const struct trash_record *t)
{
    const struct retention_item item = trash_retention_item(t);
    const struct trash_classes *classes = &c->trash.classes;
    struct vs_buf value = { 0 };

    if (classes->is_on && classes->adopt_from == 0 && trash_is_item(t))
        assert_int_not_equal(t->standing.since_s, 0);
    c->ledger.report_s = classes->ledger.report_s;
    if (trash_is_item(t) && t->standing.since_s != 0)
        retention_ledger_add(&c->ledger, &item);
    for (unsigned queue = 0; queue <= TRASH_QUEUE_STOCK; queue++) {
        const struct ns_key key = ns_key_add_u64(
            ns_key_u64x2(NS_T_TRASH_QUEUE, queue, (uint64_t)t->standing.since_s), t->seq);

        if ((trash_queues_of(t) >> queue & 1) == 0)
            continue;
        assert_int_equal(kv_get(c->f->kv, key.b, key.len, &value), 0);
        c->queued++;
    }
    vs_buf_close(&value);
}

static bool has_index_key(struct recount *c, const struct trash_key *key)
{
    struct ns_key stored = ns_key(NS_T_TRASH_INDEX);
    struct vs_buf value = { 0 };
    int r;

    memcpy(stored.b + 1, key->b, key->len);
    r = kv_get(c->f->kv, stored.b, 1u + key->len, &value);
    vs_buf_close(&value);
    c->indexed += r == 0;
    return r == 0;
}

static void recount_index(struct recount *c, const struct trash_record *t)
{
    const struct trash_indexed *x = &c->trash.indexed;
    const struct trash_key mark = trash_key_mark(t->time, t->seq);
    const bool is_indexed = t->seq < x->end, has_mark = has_index_key(c, &mark);
    struct trash_key keys[TRASH_KEYS_MAX];

    for (size_t n = 0, count = trash_keys_of(t, keys); n < count; n++) {
        bool is_repeated = false;

        for (size_t k = 0; k < n; k++)
            is_repeated |= memcmp(&keys[k], &keys[n], sizeof(keys[n])) == 0;
        if (!is_repeated)
            assert_true(has_index_key(c, &keys[n]) || !is_indexed);
    }
    if (!is_indexed)
        return;
    assert_false(has_mark && ns_time_before(t->time, c->latest));
    assert_false(ns_time_before(x->latest, t->time));
    assert_true(t->seq == c->next_seq || t->seq <= x->complete_from);
    c->next_seq = t->seq + 1;
    if (ns_time_before(c->latest, t->time))
        c->latest = t->time;
}

static void recount_trash(struct recount *c, const uint8_t *value, size_t value_len)
{
    struct trash_record t;

    assert_int_equal(ns_record_decode(NS_T_TRASH_LOG, value, value_len, &t), 0);
    trash_count(&c->trash, &t, -1);
    recount_standing(c, &t);
    recount_index(c, &t);
    if ((t.flags & TRASH_F_KEPT) == 0)
        return;
    for (unsigned n = 0; n < (t.kind == TRASH_REWRITTEN ? 2 : 1); n++) {
        struct seen *s = recount_find(c, n == 0 ? t.ino : t.version_ino);

        assert_non_null(s);
        s->trashed = true;
    }
}

static int recount_key(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                       size_t value_len)
{
    struct recount *c = arg;
    struct seen *s = key_len >= 9 ? recount_find(c, ns_key_get_u64(key, 0)) : NULL;
    uint64_t first;

    switch (key[0]) {
    case NS_T_COOKIE:
        recount_item(c, key, value, value_len);
        break;
    case NS_T_TRASH:
        assert_int_equal(ns_record_decode(NS_T_TRASH, value, value_len, &c->trash), 0);
        break;
    case NS_T_TRASH_LOG:
        recount_trash(c, value, value_len);
        break;
    case NS_T_TRASH_QUEUE:
        c->queue_keys++;
        break;
    case NS_T_TRASH_INDEX:
        c->index_keys++;
        break;
    case NS_T_ORPHAN:
        assert_non_null(s);
        s->orphan = true;
        break;
    case NS_T_MEDIA_DUE:
        assert_non_null(s);
        s->due = true;
        break;
    case NS_T_CONTENT:
        assert_non_null(s);
        s->content = true;
        break;
    case NS_T_MEDIA:
        assert_non_null(s);
        break;
    case NS_T_XATTR:
        assert_non_null(s);
        s->xattr_list_bytes += (uint32_t)(key_len - 9 + 1);
        s->xattr_bytes += (uint32_t)value_len;
        break;
    case NS_T_RELEASED:
    case NS_T_RELEASED_WHOLE:
        c->state.released++;
        break;
    case NS_T_ABORTED_IDS:
        assert_int_equal(ns_record_decode(NS_T_NUMBERS, value, value_len, &first), 0);
        assert_true(first <= ns_key_get_u64(key, 7));
        c->state.released += ns_key_get_u64(key, 7) - first + 1;
        break;
    default:
        break;
    }
    return 0;
}

/* A store must not be asked inside a scan of it: names are checked from a copy. */
static int copy_name(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    struct vs_wr w = vs_wr_init(arg, SIZE_MAX);

    vs_wr_blob(&w, key, key_len);
    vs_wr_blob(&w, value, value_len);
    return w.err;
}

static void recount_names(struct recount *c)
{
    struct vs_buf copy = { 0 };
    struct vs_rd r;

    assert_int_equal(kv_scan(c->f->kv, "D", 1, "E", 1, copy_name, &copy), 0);
    r = vs_rd_init(copy.data, copy.len);
    while (vs_rd_left(&r) > 0) {
        size_t key_len, value_len;
        const uint8_t *key = vs_rd_blob(&r, KV_KEY_BYTES_MAX, &key_len);
        const uint8_t *value = vs_rd_blob(&r, KV_VALUE_BYTES_MAX, &value_len);

        recount_name(c, key, key_len, value, value_len);
    }
    assert_int_equal(r.err, 0);
    vs_buf_close(&copy);
}

static void recount_check(struct recount *c, const struct seen *s)
{
    const struct ns_attr *a = &s->i.attr;
    bool is_dir = S_ISDIR(a->mode);

    assert_int_equal(s->orphan || (s->trashed && a->nlink == 0), a->nlink == 0);
    assert_int_equal(s->due, (a->flags & NS_F_MEDIA_DUE) != 0);
    assert_int_equal(s->content, a->content != NS_CONTENT_NONE);
    assert_int_equal(s->i.xattr_list_bytes, s->xattr_list_bytes);
    assert_int_equal(s->i.xattr_bytes, s->xattr_bytes);
    if (is_dir) {
        assert_int_equal(s->names, a->nlink > 0 && a->ino != NS_INO_ROOT);
        assert_int_equal(a->nlink, a->nlink > 0 ? 2 + s->subdirs : 0);
        assert_int_equal(a->size, s->entries);
        assert_int_equal(a->parent, s->in);
    } else {
        assert_int_equal(a->nlink, s->names);
        assert_int_equal(a->parent, 0);
        assert_int_equal(a->mirror, 0);
    }
    if (a->nlink == 0)
        return;
    c->state.directories += is_dir;
    c->state.symlinks += S_ISLNK(a->mode);
    c->state.files += !is_dir && !S_ISLNK(a->mode);
    c->state.logical_bytes += a->data_bytes;
    c->state.stored_bytes += a->stored_bytes;
    c->state.chunks += s->i.chunks;
}

void nsf_check(struct nsf *f)
{
    struct recount c = { .f = f, .next_seq = 1 };
    struct meta_stats s = nsf_stats(f);

    assert_int_equal(kv_scan(f->kv, "I", 1, "J", 1, recount_inode, &c), 0);
    assert_int_equal(kv_scan(f->kv, ALL_FROM, 1, ALL_TO, 1, recount_key, &c), 0);
    recount_names(&c);
    assert_int_equal(c.names, c.cookies);
    for (size_t i = 0; i < c.count; i++)
        recount_check(&c, &c.seen[i]);
    assert_int_equal(s.files, c.state.files);
    assert_int_equal(s.directories, c.state.directories);
    assert_int_equal(s.symlinks, c.state.symlinks);
    assert_int_equal(s.logical_bytes, c.state.logical_bytes);
    assert_int_equal(s.stored_bytes, c.state.stored_bytes);
    assert_int_equal(s.chunks, c.state.chunks);
    assert_int_equal(s.released_waiting, c.state.released);
    assert_int_equal(c.trash.files | c.trash.bytes | c.trash.held_files | c.trash.held_bytes, 0);
    assert_int_equal(c.queue_keys, c.queued);
    assert_int_equal(c.index_keys, c.indexed);
    assert_memory_equal(c.ledger.classes, c.trash.classes.ledger.classes, sizeof(c.ledger.classes));
    assert_memory_equal(&c.ledger.held, &c.trash.classes.ledger.held, sizeof(c.ledger.held));
    assert_int_equal(c.ledger.archived_bytes, c.trash.classes.ledger.archived_bytes);
    assert_int_equal(s.applied_slot, f->slot);
    free(c.seen);
}

static int digest_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                       size_t value_len)
{
    uint8_t lengths[2] = { (uint8_t)key_len, (uint8_t)(key_len >> 8) };

    vs_sha_update(arg, lengths, sizeof(lengths));
    vs_sha_update(arg, key, key_len);
    vs_sha_update(arg, &value_len, sizeof(value_len));
    vs_sha_update(arg, value, value_len);
    return 0;
}

void nsf_digest(struct kv *kv, uint8_t digest[VS_SHA256_BYTES])
{
    struct vs_sha *sha;

    assert_int_equal(vs_sha_new(&sha), 0);
    assert_int_equal(kv_scan(kv, ALL_FROM, 1, ALL_TO, 1, digest_item, sha), 0);
    vs_sha_final(sha, digest);
    vs_sha_free(sha);
}
