/* file: the attributes and the content that an inode had at a point (fs/mount/trash/past/past.h),
 * without the privileges of a file that has changed since. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/list.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/read/content.h"
#include "fs/mount/trash/past/past.h"
#include "fs/mount/trash/snapshot/point.h"
#include "fs/mount/trash/snapshot/reach.h"
#include "fs/mount/trash/snapshot/unkept.h"
#include "fs/mount/tree/files.h"
#include "meta/model/acl.h"
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define TRIES_MAX        8 /* to read an inode between two of its changes */
#define CAPABILITY_XATTR "security.capability"
#define USER_PREFIX      "user."

/* An inode as it is now, and what has happened to it since the point. */
struct history {
    const struct snapshot_env *s;
    struct past_rewrites rewrites;
    uint64_t node, ino;
    struct point point;
    struct ns_attr live; /* `ino` is 0 if it is gone */
    struct trash_events events;
    struct trash_record record; /* the one that was read last */
    struct vs_buf texts;
};

static void history_close(struct history *h)
{
    free(h->events.v);
    vs_buf_close(&h->texts);
}

/* The link count is right only if no event is newer than `live`. */
static int history_load(struct history *h, uint64_t node, uint64_t ino)
{
    int r = 0;

    h->node = node;
    h->ino = ino;
    for (unsigned tries = 0; r == 0 && tries < TRIES_MAX; tries++) {
        const uint64_t known = trash_index_end(h->s->index);
        struct meta_req q = { .op = META_GETATTR, .ino = ino };

        r = meta_call(h->s->fs->meta, &q);
        h->live = r == 0 ? q.attr : (struct ns_attr){ .ino = 0 };
        if (r == 0 || r == -ENOENT)
            r = point_open(h->s, node, &h->point);
        if (r == 0)
            r = trash_index_find(h->s->index, TRASH_BY_INODE, ino, NULL,
                                 point_first_change(&h->point), &h->events);
        if (h->events.count == 0 || h->events.v[h->events.count - 1].seq < known)
            break;
    }
    return r;
}

static int history_read(struct history *h, const struct trash_event *e)
{
    return trash_record_read(h->s->fs->meta, e->seq, &h->texts, &h->record);
}

/* ---- attributes ---- */

static int attr_rewind(struct history *h, struct ns_attr *a)
{
    const struct trash_record *t = &h->record;
    const uint32_t acl = trash_index_name(h->s->index, ACL_ACCESS_XATTR, strlen(ACL_ACCESS_XATTR));
    int r = history_read(h, &h->events.v[0]);

    if (r < 0)
        return r;
    past_attributes(t, h->events.v, h->events.count, a);
    for (const struct trash_event *e = h->events.v; e < h->events.v + h->events.count; e++)
        if (e->kind == TRASH_XATTR && e->name == acl) /* It may have had one. */
            a->flags |= NS_F_ACL;
    if (h->live.ino == 0)
        a->size = a->data_bytes = t->size;
    /* Removing or changing a set-id program or a device must take its privileges away. */
    if (S_ISREG(a->mode))
        a->mode &= ~(uint32_t)(S_ISUID | S_ISGID);
    if (S_ISCHR(a->mode) || S_ISBLK(a->mode))
        a->mode &= S_IFMT;
    return 0;
}

/* The first change of a name in a directory has its old time. */
static int dir_rewind(struct history *h, struct snapshot_file *f)
{
    const uint64_t own_seq = h->events.count > 0 ? h->events.v[0].seq : UINT64_MAX;
    int r;

    h->events.wants_first = true;
    r = trash_index_find(h->s->index, TRASH_BY_DIR, f->ino, NULL, point_first_change(&h->point),
                         &h->events);
    f->attr.nlink = 1; /* The number of subdirectories is unknown. */
    f->attr.size = f->attr.data_bytes = 0;
    if (r < 0 || h->events.count == 0 || h->events.v[0].seq > own_seq)
        return r;
    r = history_read(h, &h->events.v[0]);
    if (r == 0)
        f->attr.mtime = past_directory_time(&h->record, f->ino);
    return r;
}

static int first_rewrite(struct past_rewrites *source, uint64_t ino,
                         const struct trash_record **ret)
{
    struct history *h = vs_container_of(source, struct history, rewrites);
    const int r = ino != h->ino ? history_load(h, h->node, ino) : 0;
    const size_t n = past_first_rewrite(h->events.v, h->events.count);

    *ret = NULL;
    if (r < 0 || n == h->events.count)
        return r;
    *ret = &h->record;
    return history_read(h, &h->events.v[n]);
}

static int content_rewind(struct history *h, struct snapshot_file *f)
{
    struct past_content content;
    int r;

    h->rewrites.first = first_rewrite;
    r = past_content(&h->rewrites, f->ino, &content);
    if (r < 0 || content.ino == f->ino)
        return r;
    VS_ASSERT(h->ino == content.ino);
    f->content_ino = h->live.ino;
    f->attr.version = h->live.version;
    f->attr.size = content.size;
    f->attr.data_bytes = h->live.ino != 0 ? h->live.data_bytes : content.size;
    return 0;
}

/* 1: the content at the point was not kept. `h` is still that of the file itself. */
static int find_unkept(struct history *h)
{
    struct unkept_query q = { .cut = h->point.cut, .live = &h->live, .ino = h->ino };
    struct ns_time time = { .s = h->point.time_s };
    const bool is_seq = h->point.time_s == INT64_MAX;

    if (!h->point.is_sealed && is_seq && h->point.cut < trash_index_end(h->s->index)) {
        const int r = trash_record_read(h->s->fs->meta, h->point.cut, &h->texts, &h->record);

        if (r < 0)
            return r;
        time = h->record.time;
    }
    q.time = time;
    q.events = h->events.v;
    q.event_count = h->events.count;
    return unkept_find(h->s, &q);
}

static int file_rewind(struct history *h, struct snapshot_file *f)
{
    const int r = S_ISREG(f->attr.mode) ? find_unkept(h) : 0;

    if (r <= 0)
        return r < 0 ? r : content_rewind(h, f);
    f->is_unkept = true;
    f->content_ino = 0;
    return 0;
}

/* An open file of a snapshot stays on its content, even if the trash has not kept that. */
static void attr_of_open_content(struct vsfs *fs, struct ns_attr *a)
{
    struct inode *i = inode_find(fs->inodes, a->ino);

    if (i != NULL) {
        VS_LOCK_SCOPE(&i->lock);
        a->size = i->content != NULL ? i->content->size : a->size;
    }
    inode_put(fs->inodes, i);
}

static int file_stat(const struct snapshot_env *s, uint64_t node, struct snapshot_file *ret)
{
    struct history h = { .s = s };
    int r = history_load(&h, node, snapshot_ino(node));

    *ret =
        (struct snapshot_file){ h.live, snapshot_ino(node), h.live.ino, h.events.count > 0, false };
    if (r == 0 && ret->is_changed)
        r = attr_rewind(&h, &ret->attr);
    else if (r == 0 && h.live.ino == 0)
        r = -ESTALE;
    if (r == 0)
        r = S_ISDIR(ret->attr.mode) ? dir_rewind(&h, ret) : file_rewind(&h, ret);
    history_close(&h);
    ret->attr.ino = node;
    ret->attr.generation = 1;
    ret->attr.ctime = ret->attr.mtime; /* The log does not have it, and it must not change. */
    return r;
}

int snapshot_stat(const struct snapshot_env *s, uint64_t node, struct snapshot_file *ret)
{
    const struct ns_time now = vsfs_now(s->fs);
    const bool is_top = node == SNAPSHOT_NODE_TOP;
    int r;

    if (snapshot_ino(node) != 0) {
        r = file_stat(s, node, ret);
        attr_of_open_content(s->fs, &ret->attr);
        return r;
    }
    /* The kernel cuts the target of a cached symlink to its size. */
    *ret = (struct snapshot_file){ .attr = { .ino = node,
                                             .generation = 1,
                                             .mode = is_top ? S_IFDIR | 0555 : S_IFLNK | 0777,
                                             .uid = getuid(),
                                             .gid = getgid(),
                                             .nlink = 1,
                                             .size = is_top ? 0 : POINT_NAME_BYTES,
                                             .atime = now,
                                             .mtime = now,
                                             .ctime = now } };
    return 0;
}

/* ---- content ---- */

int snapshot_stat_content(const struct snapshot_env *s, uint64_t node, struct snapshot_file *ret)
{
    int r = file_stat(s, node, ret);

    if (r == 0 && ret->is_changed)
        r = reach_inode(s, node, R_OK);
    if (r == 0 && ret->content_ino != 0 && ret->content_ino != ret->ino)
        r = reach_restored_version(s, node, ret->content_ino);
    if (r < 0 || ret->content_ino != 0)
        return r;
    return ret->is_unkept ? -EBUSY : -ENODATA;
}

static int content_at(const struct snapshot_env *s, uint64_t node, struct content **ret)
{
    for (unsigned tries = 0; tries < TRIES_MAX; tries++) {
        struct snapshot_file f;
        int r = snapshot_stat_content(s, node, &f);

        if (r < 0)
            return r;
        r = content_load_wait(s->fs->meta, f.content_ino, ret, NULL);
        if (r == 0 && (*ret)->version == f.attr.version)
            return 0;
        if (r == 0) /* It was rewritten meanwhile, so the next try finds it in the trash. */
            content_put(*ret);
        else if (r != -ENOENT)
            return r;
    }
    return -EIO;
}

/* The inode object has the node id as its number. The metadata has no such inode, so a read whose
 * chunks are gone fails, and never moves on to another version. */
int snapshot_open(const struct snapshot_env *s, uint64_t node, struct file **ret)
{
    char name[64];
    const int len =
        snprintf(name, sizeof(name), "inode %" PRIu64 " in a snapshot", snapshot_ino(node));
    struct content *c;
    struct inode *i;
    int r = content_at(s, node, &c);

    if (r < 0)
        return r;
    i = inode_get(s->fs->inodes, node);
    r = i != NULL ? files_open(s->fs, i, false, ret) : -ENOMEM;
    if (r == 0) {
        VS_LOCK_SCOPE(&i->lock);
        if (i->content == NULL)
            i->content = content_ref(c);
    }
    if (r == 0) /* for the log of failed reads */
        inode_set_name(i, NS_INO_ROOT, name, (size_t)len);
    content_put(c);
    inode_put(s->fs->inodes, i);
    return r;
}

int snapshot_readlink(const struct snapshot_env *s, uint64_t node, struct vs_buf *ret)
{
    char name[POINT_NAME_BYTES];
    struct content *c;
    struct point p;
    int r = snapshot_ino(node) == 0 ? point_open(s, node, &p) : content_at(s, node, &c);

    if (r < 0)
        return r;
    if (snapshot_ino(node) == 0) {
        point_name(&p, name);
        return vs_buf_append(ret, name, strlen(name), NS_SYMLINK_BYTES_MAX);
    }
    r = c->kind == NS_CONTENT_INLINE
            ? vs_buf_append(ret, c->inline_bytes, c->size, NS_SYMLINK_BYTES_MAX)
            : -EINVAL;
    content_put(c);
    return r;
}

/* ---- extended attributes ---- */

/* Read the first change of an attribute into h->record. 0: it has not changed. */
static int xattr_first_change(struct history *h, const char *name, size_t len)
{
    const uint32_t hash = trash_index_name(h->s->index, name, len);
    const struct trash_place *at = &h->record.place;

    for (size_t n = 0; n < h->events.count; n++) {
        const struct trash_event *e = &h->events.v[n];
        int r;

        if (e->kind != TRASH_XATTR || e->name != hash)
            continue;
        r = history_read(h, e);
        if (r < 0 || (at->name_len == len && memcmp(at->name, name, len) == 0))
            return r < 0 ? r : 1;
    }
    return 0;
}

/* `live` is the status of reading the attribute into `value`. */
static int xattr_rewind(struct history *h, const char *name, int live, struct vs_buf *value)
{
    int r = xattr_first_change(h, name, strlen(name));

    if (r == 0)
        return live == -ENOENT ? -ENODATA : live;
    if (r < 0 || (h->record.flags & TRASH_F_ABSENT) != 0)
        return r < 0 ? r : -ENODATA;
    value->len = 0;
    return vs_buf_append(value, h->record.value, h->record.value_len, NS_XATTR_VALUE_BYTES_MAX);
}

/* Like the set-id bits, capabilities end with a change of the file. */
static bool is_withheld(const struct history *h, const char *name, size_t len)
{
    return h->events.count > 0 && len == strlen(CAPABILITY_XATTR) &&
           memcmp(name, CAPABILITY_XATTR, len) == 0;
}

static int name_append(const struct history *h, const char *name, size_t len, struct vs_buf *to)
{
    int r;

    if (is_withheld(h, name, len))
        return 0;
    r = vs_buf_append(to, name, len, NS_XATTR_LIST_BYTES_MAX);
    return r < 0 ? r : vs_buf_append(to, "", 1, NS_XATTR_LIST_BYTES_MAX);
}

static int names_rewind(struct history *h, struct vs_buf *names)
{
    struct vs_buf live = *names;
    int r = 0;

    *names = (struct vs_buf){ 0 };
    for (size_t at = 0, len; r >= 0 && at < live.len; at += len + 1) {
        const char *name = (const char *)live.data + at;

        len = strnlen(name, live.len - at);
        r = xattr_first_change(h, name, len);
        if (r == 0)
            r = name_append(h, name, len, names);
    }
    vs_buf_close(&live);
    for (size_t n = 0; r >= 0 && n < h->events.count; n++)
        if (past_is_first_xattr(h->events.v, n) && (r = history_read(h, &h->events.v[n])) == 0 &&
            (h->record.flags & TRASH_F_ABSENT) == 0)
            r = name_append(h, h->record.place.name, h->record.place.name_len, names);
    return r < 0 ? r : 0;
}

int snapshot_xattr(const struct snapshot_env *s, uint64_t node, const char *name,
                   struct vs_buf *ret)
{
    struct meta_req q = { .op = name != NULL ? META_GETXATTR : META_LISTXATTR,
                          .ino = snapshot_ino(node),
                          .name = name,
                          .name_len = name != NULL ? strlen(name) : 0 };
    struct history h = { .s = s };
    int live, r;

    *ret = (struct vs_buf){ 0 };
    if (q.ino == 0)
        return name != NULL ? -ENODATA : 0;
    /* As in the library, only these need the permission to read. */
    if (name != NULL && strncmp(name, USER_PREFIX, strlen(USER_PREFIX)) == 0) {
        r = reach_inode(s, node, R_OK);
        if (r < 0)
            return r;
    }
    live = meta_call(s->fs->meta, &q);
    *ret = q.bytes;
    r = live == -ENOENT || live == -ENODATA ? 0 : live;
    if (r == 0)
        r = point_open(s, node, &h.point);
    if (r == 0)
        r = trash_index_find(s->index, TRASH_BY_INODE, q.ino, NULL, point_first_change(&h.point),
                             &h.events);
    if (r == 0 && name == NULL)
        r = names_rewind(&h, ret);
    else if (r == 0)
        r = is_withheld(&h, name, q.name_len) ? -ENODATA : xattr_rewind(&h, name, live, ret);
    history_close(&h);
    return r;
}
