/* read_page: one page of a directory, with the attributes and extended attributes of its entries.
 *
 * Happy path: one scan for the names, and few for their inodes. Failure: the store's error, or
 * -VS_ECORRUPT for a record that cannot be decoded. */
#include "common/base/assert.h"
#include "common/base/codec.h"
#include "common/base/err.h"
#include "meta/model/schema.h"
#include "meta/names/read.h"

#include <stdlib.h>
#include <string.h>

#define RUN_GAP        8 /* between the inodes of one scan */
#define RUN_INODES_MIN 4 /* Fewer are faster with a get each. */

static int readdir_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                        size_t value_len)
{
    struct meta_req *r = arg;
    struct ns_dirent *d = &r->dirents[r->dirents_count];
    struct ns_item item;
    int err;

    if (key_len != 1 + 8 + 8)
        return -VS_ECORRUPT;
    err = ns_record_decode(NS_T_COOKIE, value, value_len, &item);
    if (err < 0)
        return err;
    memset(&d->attr, 0, sizeof(d->attr));
    d->cookie = ns_key_get_u64(key, 8);
    d->attr.ino = item.ino;
    d->attr.mode = item.type;
    d->name_len = item.name_len;
    memcpy(d->name, item.name, item.name_len);
    r->dirents_count++;
    return r->dirents_count == r->dirents_max ? 1 : 0;
}

/* The entries of a page, in the order of their inodes. */
struct inode_order {
    struct ns_dirent *entries[META_LIST_MAX];
    uint32_t count;
    uint32_t next;        /* during a scan: the first whose inode it has not passed */
    struct vs_wr xattrs;  /* likewise */
    size_t complete_len;  /* of those, without the current inode */
    uint64_t current_ino; /* 0 before the first */
};

static int compare_inodes(const void *a, const void *b)
{
    const uint64_t x = (*(struct ns_dirent *const *)a)->attr.ino;
    const uint64_t y = (*(struct ns_dirent *const *)b)->attr.ino;

    return (x > y) - (x < y);
}

/* Take the entries that have one of these flags; for 0, all. */
static void order_init(struct inode_order *o, const struct meta_req *r, uint32_t flags)
{
    VS_ASSERT(r->dirents_count <= META_LIST_MAX);
    o->count = o->next = 0;
    for (uint32_t n = 0; n < r->dirents_count; n++)
        if (flags == 0 || (r->dirents[n].attr.flags & flags) != 0)
            o->entries[o->count++] = &r->dirents[n];
    qsort(o->entries, o->count, sizeof(struct ns_dirent *), compare_inodes);
}

/* Return the end of the entries from `first` on whose inodes are close enough for one scan. Those
 * of a folder that was copied are, and a step of a scan costs a tenth of a get. */
static uint32_t order_run_end(const struct inode_order *o, uint32_t first)
{
    uint32_t end = first + 1;

    while (end < o->count && o->entries[end]->attr.ino - o->entries[end - 1]->attr.ino <= RUN_GAP)
        end++;
    return end;
}

static int order_scan(struct kv *kv, enum ns_table table, struct inode_order *o, uint32_t first,
                      uint32_t end, kv_scan_fn *fn)
{
    const struct ns_key from = ns_key_u64(table, o->entries[first]->attr.ino);
    const struct ns_key last = ns_key_u64(table, o->entries[end - 1]->attr.ino);
    const struct ns_key to = ns_key_end(&last);

    VS_ASSERT(first < end && end <= o->count);
    o->next = first;
    return kv_scan(kv, from.b, from.len, to.b, to.len, fn, o);
}

/* Advance to this inode, and say whether the page has it. */
static bool order_seek(struct inode_order *o, uint64_t ino)
{
    while (o->next < o->count && o->entries[o->next]->attr.ino < ino)
        o->next++;
    return o->next < o->count && o->entries[o->next]->attr.ino == ino;
}

static int inode_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                      size_t value_len)
{
    struct inode_order *o = arg;
    struct ns_inode i;

    if (key_len != 1 + 8)
        return -VS_ECORRUPT;
    while (order_seek(o, ns_key_get_u64(key, 0))) { /* Hard links share it. */
        const int err = ns_record_decode(NS_T_INODE, value, value_len, &i);

        if (err < 0)
            return err;
        o->entries[o->next++]->attr = i.attr;
    }
    return 0;
}

/* Read the attributes after the scan. Entries that were removed since are left out. */
static int readdir_attrs(struct kv *kv, struct meta_req *r, struct vs_buf *scratch)
{
    struct inode_order o;
    uint32_t kept = 0;
    int err = 0;

    order_init(&o, r, 0);
    for (uint32_t first = 0, end = 0; err == 0 && first < o.count; first = end) {
        const struct ns_key key = ns_key_u64(NS_T_INODE, o.entries[first]->attr.ino);
        struct ns_inode i;

        end = order_run_end(&o, first);
        if (end - first >= RUN_INODES_MIN) {
            err = order_scan(kv, NS_T_INODE, &o, first, end, inode_item);
            continue;
        }
        end = first + 1;
        err = ns_read_record(kv, &key, scratch, &i);
        if (err == 0)
            o.entries[first]->attr = i.attr;
        else if (err == -ENOENT)
            err = 0;
    }
    for (uint32_t n = 0; n < r->dirents_count; n++) {
        const bool is_removed = r->dirents[n].attr.nlink == 0; /* also if no inode was found */

        if (is_removed)
            continue;
        if (kept != n)
            r->dirents[kept] = r->dirents[n];
        kept++;
    }
    r->dirents_count = kept;
    return err;
}

static int page_xattr_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                           size_t value_len)
{
    const size_t prefix = 1 + 8;
    struct inode_order *o = arg;
    uint64_t ino;

    if (key_len <= prefix)
        return -VS_ECORRUPT;
    ino = ns_key_get_u64(key, 0);
    if (!order_seek(o, ino)) /* It lies between two inodes of the page. */
        return 0;
    if (ino != o->current_ino)
        o->complete_len = o->xattrs.buf->len;
    o->current_ino = ino;
    vs_wr_u64(&o->xattrs, ino);
    vs_wr_blob(&o->xattrs, key + prefix, key_len - prefix);
    vs_wr_blob(&o->xattrs, value, value_len);
    return o->xattrs.err;
}

static int readdir_xattrs(struct kv *kv, struct meta_req *r)
{
    struct inode_order o = { .xattrs = vs_wr_init(&r->bytes, META_PAGE_XATTRS_BYTES_MAX) };
    int err = 0;

    r->bytes.len = 0;
    order_init(&o, r, NS_F_XATTRS | NS_F_ACLS);
    for (uint32_t first = 0, end; err == 0 && first < o.count; first = end) {
        end = order_run_end(&o, first);
        err = order_scan(kv, NS_T_XATTR, &o, first, end, page_xattr_item);
    }
    if (o.xattrs.err == 0)
        return err;
    r->bytes.len = o.complete_len; /* The rest does not fit. */
    return 0;
}

static int page_read(struct kv *kv, struct meta_req *r, struct vs_buf *scratch)
{
    const struct ns_key prefix = ns_key_u64(NS_T_COOKIE, r->ino), to = ns_key_end(&prefix);
    struct ns_key from;
    uint64_t after = r->cookie;
    int err;

    /* The loop continues if all entries of a page were removed since, because an empty page would
     * mean the end of the directory. */
    do {
        r->dirents_count = 0;
        if (r->dirents_max == 0 || after == UINT64_MAX)
            return 0;
        from = ns_key_u64x2(NS_T_COOKIE, r->ino, after + 1);
        err = kv_scan(kv, from.b, from.len, to.b, to.len, readdir_item, r);
        if (err < 0 || r->dirents_count == 0 || !r->with_attr)
            return err < 0 ? err : 0;
        after = r->dirents[r->dirents_count - 1].cookie;
        err = readdir_attrs(kv, r, scratch);
    } while (err == 0 && r->dirents_count == 0);
    return err;
}

int ns_read_page(struct kv *kv, struct meta_req *r, struct vs_buf *scratch)
{
    const int err = page_read(kv, r, scratch);

    return err == 0 && r->op == META_READDIR_XATTRS ? readdir_xattrs(kv, r) : err;
}
