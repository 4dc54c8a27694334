/* Reads pages of the lists that the program itself needs (META_SCAN).
 *
 * Happy path: one scan after the last item. Released ids come from three sources: single ids, and
 * the ranges of aborted sessions, once as chunks and once as segments. Each source gives its
 * smallest ids, and the smallest of all are the page. Failure modes: an invalid key or record. */
#include "meta/names/scan.h"

#include "common/base/err.h"
#include "meta/model/record.h"
#include "meta/model/redundancy.h"
#include "meta/model/schema.h"
#include "meta/model/tail_record.h"
#include "meta/names/hold.h"

#include <stdlib.h>
#include <string.h>

/* ---- lists of numbers ---- */

static int scan_u64_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                         size_t value_len)
{
    struct meta_req *r = arg;

    (void)value;
    (void)value_len;
    if (key_len != 1 + 8)
        return -VS_ECORRUPT;
    r->scan_u64[r->scan_count++] = ns_key_get_u64(key, 0);
    return r->scan_count == r->scan_max ? 1 : 0;
}

/* Handle an extended attribute, whose key has the inode and the name. Only the setting of the
 * redundancy is listed. */
static int scan_form_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                          size_t value_len)
{
    static const char name[] = REDUNDANCY_XATTR;

    if (key_len < 1 + 8)
        return -VS_ECORRUPT;
    if (key_len != 1 + 8 + strlen(name) || memcmp(key + 1 + 8, name, strlen(name)) != 0)
        return 0;
    return scan_u64_item(arg, key, 1 + 8, value, value_len);
}

/* The same for any setting. The attributes of an inode are adjacent, and it is listed once. */
static int scan_setting_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                             size_t value_len)
{
    const struct meta_req *r = arg;
    const size_t len = strlen(META_SETTING_PREFIX);

    if (key_len < 1 + 8)
        return -VS_ECORRUPT;
    if (key_len < 1 + 8 + len || memcmp(key + 1 + 8, META_SETTING_PREFIX, len) != 0)
        return 0;
    if (r->scan_count > 0 && r->scan_u64[r->scan_count - 1] == ns_key_get_u64(key, 0))
        return 0;
    return scan_u64_item(arg, key, 1 + 8, value, value_len);
}

/* Read a page of a table whose keys begin with a number other than 0: sessions, mounts, inodes. */
static int scan_numbers(struct kv *kv, struct meta_req *r, enum ns_table table, uint64_t after,
                        kv_scan_fn *item)
{
    struct ns_key prefix = ns_key(table), to = ns_key_end(&prefix), from;

    if (r->scan_max == 0 || after == UINT64_MAX)
        return 0;
    from = ns_key_u64(table, after + 1);
    return kv_scan(kv, from.b, from.len, to.b, to.len, item, r);
}

/* ---- lists of ids ---- */

/* The smallest ids after r->scan_after_id from all sources that were read. */
struct id_page {
    const struct meta_req *r;
    struct vs_id *ids; /* memory for the ids of all sources */
    size_t count, count_max;
    /* leaves out content that live mounts may still read; NULL lists all ids */
    struct ns_hold *hold;
};

static int id_page_add(struct id_page *p, const struct vs_id *id)
{
    if (vs_id_cmp(id, &p->r->scan_after_id) > 0)
        p->ids[p->count++] = *id;
    return p->count == p->count_max ? 1 : 0;
}

static int scan_id_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    struct ns_released released;
    struct id_page *p = arg;
    struct vs_id id;

    if (key_len != 1 + VS_ID_BYTES || ns_record_decode(key[0], value, value_len, &released) < 0)
        return -VS_ECORRUPT;
    if (p->hold != NULL && !ns_hold_frees(p->hold, &released))
        return 0;
    memcpy(id.b, key + 1, VS_ID_BYTES);
    return id_page_add(p, &id);
}

static int scan_single(struct kv *kv, struct id_page *p, enum ns_table table)
{
    struct ns_key prefix = ns_key(table), to = ns_key_end(&prefix);
    struct ns_key at = ns_key_id(table, &p->r->scan_after_id), from = ns_key_after(&at);

    p->count_max = p->count + p->r->scan_max;
    return kv_scan(kv, from.b, from.len, to.b, to.len, scan_id_item, p);
}

/* Add the ids of a range. Its key has type, pid, inc and the last number, its value the first
 * number. */
static int scan_range_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                           size_t value_len)
{
    struct id_page *p = arg;
    const struct vs_id *after = &p->r->scan_after_id;
    struct vs_id id = { { 0 } };
    enum vs_id_type type;
    uint64_t first, last;
    int r;

    if (key_len != 1 + 1 + 2 + 4 + 8 || ns_record_decode(key[0], value, value_len, &first) < 0)
        return -VS_ECORRUPT;
    type = (enum vs_id_type)key[1];
    memcpy(id.b, key + 2, 2 + 4); /* `pid` and `inc` have the same bytes in keys and in ids. */
    last = ns_key_get_u64(key, 1 + 2 + 4);
    if (memcmp(id.b, after->b, 2 + 4) == 0 && first < vs_id_seq(after))
        first = vs_id_seq(after);
    for (uint64_t n = first; n <= last; n++) {
        id = vs_id_make(vs_id_pid(&id), vs_id_inc(&id), n, type);
        r = id_page_add(p, &id);
        if (r != 0)
            return r;
        if (n == UINT64_MAX)
            break;
    }
    return 0;
}

static int scan_ranges(struct kv *kv, struct id_page *p, uint8_t type)
{
    const struct vs_id *after = &p->r->scan_after_id;
    struct ns_key from = ns_key_aborted(type, vs_id_pid(after), vs_id_inc(after));
    struct ns_key to = ns_key_aborted((uint8_t)(type + 1), 0, 0);

    from = ns_key_add_u64(from, vs_id_seq(after));
    p->count_max = p->count + p->r->scan_max;
    return kv_scan(kv, from.b, from.len, to.b, to.len, scan_range_item, p);
}

static int id_cmp(const void *a, const void *b)
{
    return vs_id_cmp(a, b);
}

static int scan_released(struct kv *kv, struct meta_req *r)
{
    struct ns_hold hold = { 0 };
    struct id_page p = { .r = r, .hold = &hold };
    int err;

    if (r->scan_max == 0 || r->scan_max > META_LIST_MAX)
        return r->scan_max == 0 ? 0 : -EINVAL;
    p.ids = calloc((size_t)r->scan_max * 3, sizeof(*p.ids));
    if (p.ids == NULL)
        return -ENOMEM;
    err = ns_hold_load(kv, &hold);
    if (err >= 0)
        err = scan_single(kv, &p, NS_T_RELEASED);
    if (err >= 0)
        err = scan_ranges(kv, &p, VS_ID_CHUNK);
    if (err >= 0)
        err = scan_ranges(kv, &p, VS_ID_SEGMENT);
    qsort(p.ids, p.count, sizeof(*p.ids), id_cmp);
    for (size_t n = 0; err >= 0 && n < p.count && r->scan_count < r->scan_max; n++)
        if (n == 0 || vs_id_cmp(&p.ids[n], &p.ids[n - 1]) != 0)
            r->scan_ids[r->scan_count++] = p.ids[n];
    free(p.ids);
    ns_hold_close(&hold);
    return err;
}

static int scan_released_whole(struct kv *kv, struct meta_req *r)
{
    struct id_page p = { .r = r, .ids = r->scan_ids };
    int err;

    if (r->scan_max == 0)
        return 0;
    err = scan_single(kv, &p, NS_T_RELEASED_WHOLE);
    r->scan_count = (uint32_t)p.count;
    return err;
}

/* ---- lists of pairs of numbers ---- */

/* Add a pair. Its first number is in the key; the second one depends on the list. */
static int scan_pair_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                          size_t value_len)
{
    struct meta_req *r = arg;
    union {
        struct ns_session session;
        struct ns_mount mount;
        uint64_t writer;
    } of;
    uint64_t second;

    if (key_len != 1 + 8 || ns_record_decode(key[0], value, value_len, &of) < 0)
        return -VS_ECORRUPT;
    if (r->scan == META_SCAN_WRITERS)
        second = of.writer;
    else if (r->scan == META_SCAN_MOUNTS)
        second = of.mount.keepalives;
    else if (r->scan == META_SCAN_SESSION_MOUNTS)
        second = of.session.mount;
    else if ((of.session.mount & NS_MOUNT_TAIL) != 0)
        second = 0; /* This session is no upload, so it must never expire. */
    else
        second = of.session.keepalives;
    r->scan_ids[r->scan_count++] = meta_pair(ns_key_get_u64(key, 0), second);
    return r->scan_count == r->scan_max ? 1 : 0;
}

static int scan_pairs(struct kv *kv, struct meta_req *r, enum ns_table table)
{
    uint64_t after, ignored;

    meta_pair_get(&r->scan_after_id, &after, &ignored);
    return scan_numbers(kv, r, table, after, scan_pair_item);
}

/* ---- choosing the list ---- */

static int scan_list(struct kv *kv, struct meta_req *r)
{
    switch (r->scan) {
    case META_SCAN_SESSIONS:
        /* Every session in the table is open, because a closed one has no record. */
        return scan_numbers(kv, r, NS_T_SESSION, r->scan_after, scan_u64_item);
    case META_SCAN_ORPHANS:
        return scan_numbers(kv, r, NS_T_ORPHAN, r->scan_after, scan_u64_item);
    case META_SCAN_MEDIA_DUE:
        return scan_numbers(kv, r, NS_T_MEDIA_DUE, r->scan_after, scan_u64_item);
    case META_SCAN_WATCHED:
        return scan_numbers(kv, r, NS_T_VIEWS, r->scan_after, scan_u64_item);
    case META_SCAN_CONTENTS:
        return scan_numbers(kv, r, NS_T_CONTENT, r->scan_after, scan_u64_item);
    case META_SCAN_FORMS:
        return scan_numbers(kv, r, NS_T_XATTR, r->scan_after, scan_form_item);
    case META_SCAN_SETTINGS:
        return scan_numbers(kv, r, NS_T_XATTR, r->scan_after, scan_setting_item);
    case META_SCAN_SESSION_MOUNTS:
    case META_SCAN_SESSION_KEEPALIVES:
        return scan_pairs(kv, r, NS_T_SESSION);
    case META_SCAN_MOUNTS:
        return scan_pairs(kv, r, NS_T_MOUNT);
    case META_SCAN_WRITERS:
        return scan_pairs(kv, r, NS_T_WRITER);
    case META_SCAN_RELEASED:
        return scan_released(kv, r);
    case META_SCAN_RELEASED_WHOLE:
        return scan_released_whole(kv, r);
    default:
        return -EINVAL;
    }
}

int ns_scan(struct kv *kv, struct meta_req *r)
{
    int err;

    r->scan_count = 0;
    err = scan_list(kv, r);
    return err < 0 ? err : 0;
}
