/* listing: see the header. */
#include "fs/mount/fuse/listing.h"
#include "common/base/array.h"
#include "common/base/cleanup.h"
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

struct live_listing {
    bool wants_origins;
    struct ns_attr root;
    struct vs_buf *records;
};

/* ---- the library ---- */

struct xattr_source {
    struct vsfs *fs;
    uint64_t ino;
};

static int get_xattr(void *arg, const char *name, struct vs_buf *value)
{
    const struct xattr_source *file = arg;
    struct meta_req q = {
        .op = META_GETXATTR, .ino = file->ino, .name = name, .name_len = strlen(name)
    };
    const int r = meta_call(file->fs->meta, &q);

    vs_buf_close(value);
    *value = q.bytes;
    return r < 0 ? r : xattr_decrypt(file->fs->key, name, value);
}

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
    struct meta_req names = { .op = META_LISTXATTR, .ino = a->ino };
    int r = 0;

    if (!can_describe(fs, a))
        return -EBUSY;
    *ret = (struct listing_record){ .ino = a->ino,
                                    .size = a->size,
                                    .data_bytes = a->data_bytes,
                                    .mtime_s = a->mtime.s,
                                    .mtime_ns = a->mtime.ns,
                                    .mode = a->mode,
                                    .uid = a->uid,
                                    .gid = a->gid,
                                    .nlink = a->nlink };
    if ((a->flags & (NS_F_XATTRS | NS_F_ACLS)) != 0)
        r = meta_call(fs->meta, &names);
    if (r == 0)
        r = listing_digest_xattrs((const char *)names.bytes.data, names.bytes.len, get_xattr,
                                  &(struct xattr_source){ fs, a->ino }, ret->xattrs,
                                  l->wants_origins ? ret_text : NULL);
    vs_buf_close(&names.bytes);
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

static int add_live_name(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    const struct live_listing *l = arg;
    char name[NS_NAME_BYTES_MAX + 1], text[LISTING_TEXT_BYTES];
    struct listing_record file;

    (void)dir;
    if (describe_file(fs, l, &e->attr, &file, text) < 0)
        return listing_append(l->records, NULL, "", name_of(e, name));
    return listing_append(l->records, &file, text, name_of(e, name));
}

static int list_stored(struct vsfs *fs, const struct listing_request *q, struct vs_buf *ret)
{
    struct meta_req root = { .op = META_GETATTR, .ino = NS_INO_ROOT };
    const int r = meta_call(fs->meta, &root);
    struct live_listing l = { q->wants_origins != 0, root.attr, ret };

    return r < 0 ? r : vsfs_each_name(fs, snapshot_ino(q->directory), true, add_live_name, &l);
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
