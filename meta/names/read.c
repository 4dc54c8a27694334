/* Reads the namespace while another thread applies entries.
 *
 * Happy path: a few gets, or one scan. An answer that needs several records checks that they
 * belong together, and reads them again if an entry was applied between the reads. Failure modes:
 * the errno of the system call; -VS_ECORRUPT for a record that cannot be decoded. */
#include "meta/names/read.h"

#include "common/base/err.h"
#include "meta/model/name.h"
#include "meta/model/record.h"
#include "meta/model/schema.h"
#include "meta/names/locks.h"
#include "meta/names/runs.h"
#include "meta/names/scan.h"
#include "meta/names/trash.h"

#include <string.h>
#include <sys/stat.h>

/* Limit of the tries to read records that belong together. An entry can be applied between two
 * gets, but not so often in a row. */
#define READ_TRIES_MAX 100

int ns_read_record(struct kv *kv, const struct ns_key *key, struct vs_buf *scratch, void *ret)
{
    struct vs_buf own = { 0 }, *value = scratch != NULL ? scratch : &own;
    int r = kv_get(kv, key->b, key->len, value);

    if (r == 0)
        r = ns_record_decode(key->b[0], value->data, value->len, ret);
    vs_buf_close(&own);
    return r;
}

int ns_read_prefix(struct kv *kv, const struct ns_key *prefix, kv_scan_fn *fn, void *arg)
{
    struct ns_key end = ns_key_end(prefix);

    return kv_scan(kv, prefix->b, prefix->len, end.b, end.len, fn, arg);
}

int ns_write_record(struct kv *kv, const struct ns_key *key, const void *record)
{
    struct vs_buf value = { 0 };
    struct kv_batch *b;
    int r = kv_batch_new(&b);

    if (r < 0)
        return r;
    r = ns_record_encode(key->b[0], record, &value);
    kv_batch_put(b, key->b, key->len, value.data, value.len);
    if (r == 0)
        r = kv_write(kv, b, false);
    vs_buf_close(&value);
    kv_batch_free(b);
    return r;
}

static int read_inode(struct kv *kv, uint64_t ino, struct vs_buf *scratch, struct ns_inode *ret)
{
    struct ns_key key = ns_key_u64(NS_T_INODE, ino);

    return ns_read_record(kv, &key, scratch, ret);
}

static int read_dir(struct kv *kv, uint64_t ino, struct vs_buf *scratch, struct ns_inode *ret)
{
    int r = read_inode(kv, ino, scratch, ret);

    return r < 0 ? r : S_ISDIR(ret->attr.mode) ? 0 : -ENOTDIR;
}

/* ---- lookup, getattr and readdir ---- */

static int read_lookup(struct kv *kv, struct meta_req *r, struct vs_buf *scratch)
{
    struct ns_inode i = { 0 };
    struct ns_link link;
    struct ns_key key;
    uint64_t checked = 0; /* the inode that `i` holds */
    int err;

    err = ns_name_check(r->name, r->name_len);
    if (err < 0)
        return err;
    key = ns_key_named(NS_T_NAME, r->ino, r->name, r->name_len);
    for (unsigned tries = 0; tries < READ_TRIES_MAX; tries++) {
        err = ns_read_record(kv, &key, scratch, &link);
        if (err == -ENOENT) {
            err = read_dir(kv, r->ino, scratch, &i);
            return err < 0 ? err : -ENOENT;
        }
        if (err < 0)
            return err;
        if (checked != 0 && link.ino == checked) {
            r->attr = i.attr;
            return 0;
        }
        /* The next turn confirms that the inode still has this name. A PUBLISH, for example,
         * changes both the name and the attributes. */
        err = read_inode(kv, link.ino, scratch, &i);
        if (err < 0 && err != -ENOENT)
            return err;
        checked = err == 0 && i.attr.nlink > 0 ? link.ino : 0;
    }
    return -VS_ECORRUPT;
}

static int read_getattr(struct kv *kv, struct meta_req *r, struct vs_buf *scratch)
{
    struct ns_inode i;
    int err = read_inode(kv, r->ino, scratch, &i);

    if (err == 0)
        r->attr = i.attr;
    return err;
}

static int read_readdir(struct kv *kv, struct meta_req *r, struct vs_buf *scratch)
{
    struct ns_inode dir;
    const int err = read_dir(kv, r->ino, scratch, &dir);

    return err < 0 ? err : ns_read_page(kv, r, scratch);
}

/* ---- content, media descriptions, extended attributes ---- */

/* Read the value of this inode in `table`, in the same version as r->attr. -ENODATA: there is
 * none. */
static int read_versioned(struct kv *kv, struct meta_req *r, enum ns_table table,
                          struct vs_buf *scratch)
{
    struct ns_key key = ns_key_u64(table, r->ino);
    struct ns_inode i;
    uint64_t version;
    int64_t len;
    int err;

    for (unsigned tries = 0; tries < READ_TRIES_MAX; tries++) {
        err = read_inode(kv, r->ino, scratch, &i);
        if (err < 0)
            return err;
        r->attr = i.attr;
        r->bytes.len = 0;
        if (table == NS_T_CONTENT && i.attr.content == NS_CONTENT_NONE)
            return -ENODATA;
        err = kv_get(kv, key.b, key.len, &r->bytes);
        if (err == -ENOENT && table == NS_T_MEDIA)
            return -ENODATA;
        if (err == -ENOENT)
            /* The content was removed or the inode deleted since the first read, so both are read
             * again. */
            continue;
        if (err < 0)
            return err;
        len = ns_versioned_decode(r->bytes.data, r->bytes.len, &version);
        if (len < 0)
            return (int)len;
        r->bytes.len = (size_t)len;
        if (version == i.attr.version)
            return 0;
    }
    return -VS_ECORRUPT;
}

static int read_content(struct kv *kv, struct meta_req *r, struct vs_buf *scratch)
{
    int err = read_versioned(kv, r, NS_T_CONTENT, scratch);

    return err == -ENODATA ? 0 : err; /* An empty file has no record of its content. */
}

int ns_read_fence_record(struct kv *kv, struct fence_state *ret)
{
    const struct ns_key key = fence_state_key();
    struct vs_buf record = { 0 };
    int r = kv_get(kv, key.b, key.len, &record);

    if (r == 0) {
        r = fence_state_decode(record.data, record.len, ret);
    } else if (r == -ENOENT) {
        *ret = (struct fence_state){ .mode = FENCE_UNARMED };
        r = 0;
    }
    vs_buf_close(&record);
    return r;
}

int ns_read_fence(struct kv *kv, struct fence_state *ret)
{
    const struct ns_key key = ns_key(NS_T_STATE);
    struct fence_state fence;
    struct ns_state state;
    /* In this order, a raise between the two reads never yields an armed fence with a low limit. */
    int r = ns_read_fence_record(kv, &fence);

    if (r == 0)
        r = ns_read_record(kv, &key, NULL, &state);
    if (r < 0)
        return r;
    fence.next_seq = state.next_seq;
    *ret = fence;
    return 0;
}

static bool asks_for_fence(const struct meta_req *r)
{
    return r->ino == NS_INO_TAIL && r->name_len == strlen(FENCE_XATTR) &&
           memcmp(r->name, FENCE_XATTR, r->name_len) == 0;
}

static int read_fence(struct kv *kv, struct meta_req *r)
{
    struct fence_state fence;
    int err = ns_read_fence(kv, &fence);

    r->bytes.len = 0;
    return err < 0 ? err : fence_state_encode(&fence, &r->bytes);
}

static int read_xattr(struct kv *kv, struct meta_req *r, struct vs_buf *scratch)
{
    struct ns_key key;
    struct ns_inode i;
    int err;

    if (r->name_len == 0 || r->name_len > NS_XATTR_NAME_BYTES_MAX)
        return -ERANGE;
    if (r->ino == NS_INO_TRASH)
        return ns_trash_read(kv, r);
    if (asks_for_fence(r))
        return read_fence(kv, r);
    if (ns_locks_are_requested(r))
        return ns_locks_answer(kv, r);
    if (r->ino == NS_INO_TAIL && (err = ns_runs_answer(kv, r)) != -ENOENT)
        return err;
    key = ns_key_named(NS_T_XATTR, r->ino, r->name, r->name_len);
    err = kv_get(kv, key.b, key.len, &r->bytes);
    if (err != -ENOENT)
        return err;
    err = read_inode(kv, r->ino, scratch, &i);
    return err < 0 ? err : -ENODATA;
}

static int xattr_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                      size_t value_len)
{
    struct vs_buf *names = arg;
    const size_t prefix = 1 + 8;
    int err = vs_buf_append(names, key + prefix, key_len - prefix, NS_XATTR_LIST_BYTES_MAX);

    (void)value;
    (void)value_len;
    return err < 0 ? err : vs_buf_append(names, "", 1, NS_XATTR_LIST_BYTES_MAX);
}

static int read_xattrs(struct kv *kv, struct meta_req *r, struct vs_buf *scratch)
{
    struct ns_key prefix = ns_key_u64(NS_T_XATTR, r->ino);
    struct ns_inode i;
    int err = read_inode(kv, r->ino, scratch, &i);

    r->bytes.len = 0;
    if (err < 0 || i.xattr_list_bytes == 0)
        return err;
    return ns_read_prefix(kv, &prefix, xattr_item, &r->bytes);
}

static int read_views(struct kv *kv, struct meta_req *r, struct vs_buf *scratch)
{
    struct ns_key key = ns_key_u64(NS_T_VIEWS, r->ino);
    struct ns_inode i;
    int err = read_inode(kv, r->ino, scratch, &i);

    if (err < 0)
        return err;
    r->attr = i.attr;
    err = kv_get(kv, key.b, key.len, &r->bytes);
    if (err == -ENOENT)
        r->bytes.len = 0;
    return err == -ENOENT ? 0 : err;
}

/* ---- ids of upload sessions ---- */

/* Returns 1 if the id is in this reserved range. */
static int reserved_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                         size_t value_len)
{
    const struct meta_req *r = arg;
    uint64_t first, count, seq = vs_id_seq(&r->scan_after_id);

    if (key_len != 1 + 8 + 8 || ns_record_decode(key[0], value, value_len, &count) < 0)
        return -VS_ECORRUPT;
    first = ns_key_get_u64(key, 8);
    return seq >= first && seq - first < count;
}

static int read_reserved(struct kv *kv, struct meta_req *r, struct vs_buf *scratch)
{
    struct ns_key session = ns_key_u64(NS_T_SESSION, r->ino);
    struct ns_key ids = ns_key_u64(NS_T_SESSION_IDS, r->ino);
    struct ns_session s;
    int err = ns_read_record(kv, &session, scratch, &s);

    if (err < 0)
        return err == -ENOENT ? -ESTALE : err;
    if (s.pid != vs_id_pid(&r->scan_after_id) || s.inc != vs_id_inc(&r->scan_after_id))
        return -ENOENT;
    err = ns_read_prefix(kv, &ids, reserved_item, r);
    return err == 1 ? 0 : err < 0 ? err : -ENOENT;
}

/* ---- nodes and statistics ---- */

static int node_item(void *arg, const uint8_t *key, size_t key_len, const uint8_t *value,
                     size_t value_len)
{
    struct meta_req *r = arg;
    int err;

    (void)key;
    (void)key_len;
    if (r->nodes_count == r->nodes_max)
        return -ENOBUFS;
    err = ns_record_decode(NS_T_NODE, value, value_len, &r->nodes[r->nodes_count]);
    r->nodes_count += err == 0;
    return err;
}

static int read_nodes(struct kv *kv, struct meta_req *r)
{
    struct ns_key prefix = ns_key(NS_T_NODE);

    r->nodes_count = 0;
    return ns_read_prefix(kv, &prefix, node_item, r);
}

static int read_stats(struct kv *kv, struct meta_req *r, struct vs_buf *scratch)
{
    struct ns_key state = ns_key(NS_T_STATE), brake = ns_key(NS_T_BRAKE);
    struct ns_state s;
    int err = ns_read_record(kv, &state, scratch, &s);

    if (err < 0)
        return err;
    r->stats = (struct meta_stats){ .files = s.files,
                                    .directories = s.directories,
                                    .symlinks = s.symlinks,
                                    .logical_bytes = s.logical_bytes,
                                    .stored_bytes = s.stored_bytes,
                                    .chunks = s.chunks,
                                    .applied_slot = s.slot,
                                    .released_waiting = s.released };
    err = kv_get(kv, brake.b, brake.len, scratch);
    if (err == 0 && scratch->len > NS_BRAKE_BYTES_MAX)
        return -VS_ECORRUPT;
    if (err == 0)
        memcpy(r->stats.brake, scratch->data, scratch->len);
    return err == -ENOENT ? 0 : err;
}

int ns_read_cluster(struct kv *kv, struct vs_id *ret)
{
    struct ns_key key = ns_key(NS_T_STATE);
    struct ns_state s;
    int err = ns_read_record(kv, &key, NULL, &s);

    if (err == 0 && vs_id_is_zero(&s.cluster))
        err = -ENOENT;
    if (err == 0)
        *ret = s.cluster;
    return err;
}

int ns_read_members(struct kv *kv, struct ns_members *ret)
{
    struct ns_key key = ns_key(NS_T_MEMBERS);

    return ns_read_record(kv, &key, NULL, ret);
}

/* ---- choosing the function for a request ---- */

static int read_op(struct kv *kv, struct meta_req *r, struct vs_buf *scratch)
{
    switch (r->op) {
    case META_LOOKUP:
        return read_lookup(kv, r, scratch);
    case META_GETATTR:
        return read_getattr(kv, r, scratch);
    case META_READDIR:
    case META_READDIR_XATTRS:
        return read_readdir(kv, r, scratch);
    case META_CONTENT:
        return read_content(kv, r, scratch);
    case META_MEDIA:
        return read_versioned(kv, r, NS_T_MEDIA, scratch);
    case META_GETXATTR:
        return read_xattr(kv, r, scratch);
    case META_LISTXATTR:
        return read_xattrs(kv, r, scratch);
    case META_NODES:
        return read_nodes(kv, r);
    case META_VIEWS:
        return read_views(kv, r, scratch);
    case META_RESERVED:
        return read_reserved(kv, r, scratch);
    case META_STATS:
        return read_stats(kv, r, scratch);
    case META_SCAN:
        return ns_scan(kv, r);
    default:
        return -EINVAL; /* This request does not concern the namespace. */
    }
}

int ns_read(struct kv *kv, struct meta_req *r)
{
    struct vs_buf scratch = { 0 };
    int err = read_op(kv, r, &scratch);

    vs_buf_close(&scratch);
    return err;
}
