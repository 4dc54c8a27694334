/* listing: see the header. */
#include "fs/mount/fuse/listing.h"
#include "common/base/array.h"
#include "common/base/cleanup.h"
#include "common/base/codec.h"
#include "fs/mount/fuse/xattr_crypt.h"
#include "fs/mount/inbox/inbox.h"
#include "fs/mount/inode/provisional.h"
#include "fs/mount/report/control.h"
#include "fs/mount/report/mirrors.h"
#include "fs/mount/report/settings.h"
#include "fs/mount/trash/snapshot/point.h"
#include "fs/mount/tree/file_info.h"
#include <string.h>
#include <sys/stat.h>

#define PAGE_NAMES 256

static_assert(MIRRORS_IDENTITY_BYTES <= LISTING_TEXT_BYTES, "a record takes an identity");

/* ---- the extended attributes of a page (META_READDIR_XATTRS) ---- */

struct xattr {
    uint64_t ino;
    const uint8_t *name, *value;
    size_t name_len, value_len;
};

struct xattr_page {
    struct xattr *all; /* ascending by inode */
    size_t count, cap;
};

struct file_xattrs {
    const struct crypt_key *key;
    const struct xattr *first, *end;
};

static int xattr_page_parse(const struct vs_buf *bytes, struct xattr_page *ret)
{
    struct vs_rd rd = vs_rd_init(bytes->data, bytes->len);

    for (ret->count = 0; rd.err == 0 && vs_rd_left(&rd) > 0; ret->count++) {
        struct xattr *x;

        if (vs_array_room(ret->all, ret->count, ret->cap) < 0)
            return -ENOMEM;
        x = &ret->all[ret->count];
        x->ino = vs_rd_u64(&rd);
        x->name = vs_rd_blob(&rd, NS_XATTR_NAME_BYTES_MAX, &x->name_len);
        x->value = vs_rd_blob(&rd, NS_XATTR_VALUE_BYTES_MAX, &x->value_len);
    }
    return vs_rd_done(&rd);
}

static int compare_xattr(const void *ino, const void *xattr)
{
    const uint64_t x = *(const uint64_t *)ino, y = ((const struct xattr *)xattr)->ino;

    return (x > y) - (x < y);
}

/* False: the page has none of this inode. */
static bool xattr_page_find(const struct xattr_page *p, uint64_t ino, struct file_xattrs *ret)
{
    ret->first = ret->end =
        p->count > 0 ? bsearch(&ino, p->all, p->count, sizeof(*p->all), compare_xattr) : NULL;
    if (ret->first == NULL)
        return false;
    while (ret->first > p->all && ret->first[-1].ino == ino)
        ret->first--;
    while (ret->end < p->all + p->count && ret->end->ino == ino)
        ret->end++;
    return true;
}

static int list_xattrs(const struct file_xattrs *file, struct vs_buf *ret)
{
    struct vs_wr w = vs_wr_init(ret, NS_XATTR_LIST_BYTES_MAX);

    for (const struct xattr *x = file->first; x != file->end; x++) {
        vs_wr_bytes(&w, x->name, x->name_len);
        vs_wr_u8(&w, 0);
    }
    return w.err;
}

static int get_xattr(void *arg, const char *name, struct vs_buf *value)
{
    const struct file_xattrs *file = arg;

    for (const struct xattr *x = file->first; x != file->end; x++) {
        int r;

        if (x->name_len != strlen(name) || memcmp(x->name, name, x->name_len) != 0)
            continue;
        value->len = 0;
        r = vs_buf_append(value, x->value, x->value_len, NS_XATTR_VALUE_BYTES_MAX);
        return r < 0 ? r : xattr_decrypt(file->key, name, value);
    }
    return -ENODATA;
}

/* ---- the library ---- */

struct live_listing {
    bool wants_origins;
    struct ns_attr root;
    struct xattr_page xattrs;
    struct vs_buf *records;
};

/* A directory may have settings without an attribute, and its uncommitted names change its time. */
static bool can_describe(struct vsfs *fs, const struct ns_attr *a)
{
    struct vs_json *settings;
    struct ns_attr unused;
    struct ns_time newest;
    bool has_no_settings;

    if (S_ISREG(a->mode))
        return !file_is_uploading(fs, a->ino, &unused);
    if (!S_ISDIR(a->mode) || provisional_newest(fs->provisional, a->ino, &newest))
        return false;
    settings = vs_json_object();
    has_no_settings = settings_of_inode(fs, a->ino, settings) == -ENODATA;
    vs_json_free(settings);
    return has_no_settings;
}

static int describe_file(struct vsfs *fs, const struct live_listing *l, const struct ns_attr *a,
                         struct listing_record *ret, char ret_text[LISTING_TEXT_BYTES])
{
    struct file_xattrs xattrs = { .key = fs->key };
    struct vs_buf names = { 0 };
    int r;

    if (!can_describe(fs, a))
        return -EBUSY;
    if ((a->flags & (NS_F_XATTRS | NS_F_ACLS)) != 0 &&
        !xattr_page_find(&l->xattrs, a->ino, &xattrs))
        return -E2BIG;
    *ret = (struct listing_record){ .ino = a->ino,
                                    .size = a->size,
                                    .data_bytes = a->data_bytes,
                                    .mtime_s = a->mtime.s,
                                    .mtime_ns = a->mtime.ns,
                                    .mode = a->mode,
                                    .uid = a->uid,
                                    .gid = a->gid,
                                    .nlink = a->nlink };
    r = list_xattrs(&xattrs, &names);
    if (r == 0)
        r = listing_digest_xattrs((const char *)names.data, names.len, get_xattr, &xattrs,
                                  ret->xattrs, l->wants_origins ? ret_text : NULL);
    vs_buf_close(&names);
    if (!l->wants_origins)
        mirrors_format_identity(&l->root, a->ino, a, ret_text);
    return r;
}

static const char *name_of(const struct ns_dirent *e, char ret[NS_NAME_BYTES_MAX + 1])
{
    memcpy(ret, e->name, e->name_len);
    ret[e->name_len] = '\0';
    return ret;
}

static int add_live_name(struct vsfs *fs, const struct live_listing *l, const struct ns_dirent *e)
{
    char name[NS_NAME_BYTES_MAX + 1], text[LISTING_TEXT_BYTES];
    struct listing_record file;

    if (describe_file(fs, l, &e->attr, &file, text) < 0)
        return listing_append(l->records, NULL, "", name_of(e, name));
    return listing_append(l->records, &file, text, name_of(e, name));
}

static int list_stored(struct vsfs *fs, const struct listing_request *q, struct vs_buf *ret)
{
    VS_AUTO_FREE struct ns_dirent *names = malloc(PAGE_NAMES * sizeof(*names));
    struct meta_req root = { .op = META_GETATTR, .ino = NS_INO_ROOT };
    struct meta_req page = { .op = META_READDIR_XATTRS,
                             .ino = snapshot_ino(q->directory),
                             .with_attr = true,
                             .dirents = names,
                             .dirents_max = PAGE_NAMES };
    int r = names != NULL ? meta_call(fs->meta, &root) : -ENOMEM;
    struct live_listing l = { .wants_origins = q->wants_origins != 0,
                              .root = root.attr,
                              .records = ret };

    while (r == 0 && (r = meta_call(fs->meta, &page)) == 0 && page.dirents_count > 0) {
        r = xattr_page_parse(&page.bytes, &l.xattrs);
        for (uint32_t i = 0; r == 0 && i < page.dirents_count; i++)
            r = add_live_name(fs, &l, &names[i]);
        page.cookie = names[page.dirents_count - 1].cookie;
    }
    free(l.xattrs.all);
    vs_buf_close(&page.bytes);
    return r;
}

static int list_live(struct vsfs *fs, const struct listing_request *q, struct vs_buf *ret)
{
    VS_AUTO_FREE struct provisional_name *uncommitted = NULL;
    size_t count = 0;
    int r;

    if (control_owns(q->directory) || inbox_has_dir(fs->inbox, q->directory))
        return -EINVAL;
    r = provisional_list(fs->provisional, q->directory, &uncommitted, &count);
    if (r < 0)
        return r;
    return count > 0 ? -EBUSY : list_stored(fs, q, ret);
}

/* ---- a snapshot ---- */

/* The described files of the live directory, sorted by inode. */
struct live_files {
    struct vs_buf records;
    const struct listing_record **sorted;
    size_t count, cap;
};

static int compare_inodes(const void *a, const void *b)
{
    const uint64_t x = (*(const struct listing_record *const *)a)->ino;
    const uint64_t y = (*(const struct listing_record *const *)b)->ino;

    return (x > y) - (x < y);
}

static int live_files_load(struct vsfs *fs, const struct listing_request *q, struct live_files *ret)
{
    const struct listing_record *file;
    int r = list_stored(fs, q, &ret->records);

    for (size_t at = 0; r == 0 && (file = listing_next(&ret->records, &at)) != NULL;) {
        r = vs_array_room(ret->sorted, ret->count, ret->cap);
        if (r == 0 && file->mode != 0)
            ret->sorted[ret->count++] = file;
    }
    if (ret->count > 0)
        qsort(ret->sorted, ret->count, sizeof(*ret->sorted), compare_inodes);
    return r;
}

static int add_past_name(const struct snapshot_env *s, const struct point *p,
                         const struct live_files *live, const struct ns_dirent *e,
                         struct vs_buf *ret)
{
    const struct listing_record wanted = { .ino = snapshot_ino(e->attr.ino) }, *key = &wanted;
    const struct listing_record *const *found = NULL;
    struct trash_events events = { .wants_first = S_ISDIR(e->attr.mode) };
    char name[NS_NAME_BYTES_MAX + 1];
    struct listing_record file;
    int r = trash_index_find(s->index, TRASH_BY_INODE, wanted.ino, NULL, p->cut, &events);

    if (r == 0 && events.count == 0 && S_ISDIR(e->attr.mode)) /* Its names change its time. */
        r = trash_index_find(s->index, TRASH_BY_DIR, wanted.ino, NULL, p->cut, &events);
    free(events.v);
    if (r < 0)
        return r;
    if (events.count == 0 && live->count > 0)
        found = bsearch(&key, live->sorted, live->count, sizeof(key), compare_inodes);
    if (found == NULL)
        return listing_append(ret, NULL, "", name_of(e, name));
    file = **found;
    file.ino = e->attr.ino;
    return listing_append(ret, &file, (*found)->texts, name_of(e, name));
}

/* The live state is read first and the log afterwards, so the log has what changes in between. */
static int list_past(const struct snapshot_env *s, const struct listing_request *q,
                     struct vs_buf *ret)
{
    VS_AUTO_FREE struct ns_dirent *page = malloc(PAGE_NAMES * sizeof(*page));
    struct snapshot_listing *names = NULL;
    struct live_files live = { 0 };
    struct point p;
    int r = page != NULL ? live_files_load(s->fs, q, &live) : -ENOMEM;

    if (r == 0)
        r = point_open(s, q->directory, &p);
    for (uint64_t cookie = 0; r == 0; cookie += PAGE_NAMES) {
        const int count = snapshot_readdir(s, q->directory, &names, cookie, page, PAGE_NAMES);

        r = count < 0 ? count : 0;
        for (int i = 0; r == 0 && i < count; i++)
            r = add_past_name(s, &p, &live, &page[i], ret);
        if (count < PAGE_NAMES)
            break;
    }
    snapshot_listing_free(names);
    free(live.sorted);
    vs_buf_close(&live.records);
    return r;
}

int fuse_listing_make(const struct snapshot_env *s, const struct listing_request *q,
                      struct vs_buf *ret)
{
    struct listing_head head = { 0 };
    int r = vs_buf_append(ret, &head, sizeof(head), LISTING_BYTES_MAX);

    if (r == 0)
        r = snapshot_owns(q->directory) ? list_past(s, q, ret) : list_live(s->fs, q, ret);
    if (r < 0)
        return r;
    head.bytes = ret->len - sizeof(head);
    memcpy(ret->data, &head, sizeof(head));
    return 0;
}
