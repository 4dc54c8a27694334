/* copy: restores a version that shares chunks with its file or another version. Every chunk has one
 * owner, so such a version cannot become a file of its own, and is copied.
 *
 * Happy path: before anything else changes, its bytes are written to a temporary name, and its
 * action becomes the move of that file. The version stays in the trash. Failure: the copy is
 * removed. One that a crash leaves behind is replaced by the next restore. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/folders/usage.h"
#include "fs/mount/read/content.h"
#include "fs/mount/trash/plan.h"
#include "fs/mount/tree/file_acl.h"
#include "fs/mount/tree/files.h"
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PIECE_BYTES    ((size_t)1 << 20)
#define NAME_BYTES     64
#define TEMPORARY_NAME ".vstackfs-restore-%" PRIu64 ".tmp" /* No trash keeps it. */

static size_t piece_bytes(uint64_t at, uint64_t end)
{
    return end - at < PIECE_BYTES ? (size_t)(end - at) : PIECE_BYTES;
}

static int piece_read(struct vsfs *fs, struct content *c, uint64_t at, void *dst, size_t len)
{
    const int64_t n = content_read_wait(c, fs->reader, at, dst, len);

    if (n < 0)
        return (int)n;
    if (fs->counts.is_ending)
        return -EINTR;
    return (size_t)n == len ? 0 : -EIO;
}

/* ---- finding an earlier copy ---- */

static bool has_same_bytes(struct vsfs *fs, struct content *a, struct content *b)
{
    VS_AUTO_FREE uint8_t *pieces = malloc(2 * PIECE_BYTES);
    bool is_same = pieces != NULL && a->size == b->size;

    for (uint64_t at = 0; is_same && at < a->size; at += PIECE_BYTES) {
        const size_t len = piece_bytes(at, a->size);

        is_same = piece_read(fs, a, at, pieces, len) == 0 &&
                  piece_read(fs, b, at, pieces + PIECE_BYTES, len) == 0 &&
                  memcmp(pieces, pieces + PIECE_BYTES, len) == 0;
    }
    return is_same;
}

bool version_has_copy(struct plan *p, const struct action *a, uint64_t ino)
{
    struct content *version = NULL, *file = NULL;
    struct ns_attr attr;
    bool is_copy;

    if (ino == a->ino || plan_getattr(p, ino, &attr) < 0 || !S_ISREG(attr.mode))
        return false;
    if (attr.size != a->record->size || attr.mtime.s != a->mtime.s || attr.mtime.ns != a->mtime.ns)
        return false;
    if (!plan_permits(p, &attr, R_OK) || version_check(p, a) != -EMLINK)
        return false;
    is_copy = content_load_wait(p->fs->meta, a->record->version_ino, &version, NULL) == 0 &&
              content_load_wait(p->fs->meta, ino, &file, NULL) == 0 &&
              has_same_bytes(p->fs, version, file);
    content_put(version);
    content_put(file);
    return is_copy;
}

/* ---- making a copy ---- */

/* Holes stay holes. */
static int copy_bytes(struct vsfs *fs, struct content *from, struct inode *to)
{
    VS_AUTO_FREE uint8_t *piece = malloc(PIECE_BYTES);
    int r = piece != NULL ? 0 : -ENOMEM;
    bool ends_with_hole = false;

    usage_exempt(fs->usage, to->ino);
    for (uint64_t at = 0; r == 0 && at < from->size;) {
        struct mf_chunk chunk;
        size_t len;

        r = content_find_wait(from, at, &chunk);
        if (r < 0)
            break;
        ends_with_hole = vs_id_is_zero(&chunk.id);
        if (ends_with_hole) {
            at = chunk.offset + chunk.bytes;
            continue;
        }
        len = piece_bytes(at, chunk.offset + chunk.bytes);
        r = piece_read(fs, from, at, piece, len);
        if (r == 0)
            r = wfile_write_wait(fs, to, at, piece, len);
        at += len;
    }
    return r == 0 && ends_with_hole ? wfile_truncate(fs, to, from->size) : r;
}

static int copy_xattr(struct vsfs *fs, uint64_t from, uint64_t to, const char *name, size_t len)
{
    struct meta_req q = { .op = META_GETXATTR, .ino = from, .name = name, .name_len = len };
    struct ns_entry e = { .kind = NS_E_SETXATTR, .ino = to, .name = name, .name_len = len };
    int r = meta_call(fs->meta, &q);

    e.value = q.bytes.data;
    e.value_len = q.bytes.len;
    if (r == 0)
        r = vsfs_change(fs, &e, NULL);
    vs_buf_close(&q.bytes);
    return r;
}

/* The first commit has stored the ACL. */
static int copy_xattrs(struct vsfs *fs, uint64_t from, uint64_t to)
{
    struct meta_req q = { .op = META_LISTXATTR, .ino = from };
    int r = meta_call(fs->meta, &q);

    for (size_t at = 0, len; r == 0 && at < q.bytes.len; at += len + 1) {
        const char *name = (const char *)q.bytes.data + at;

        len = strnlen(name, q.bytes.len - at);
        if (acl_flag(name, len) == 0)
            r = copy_xattr(fs, from, to, name, len);
    }
    vs_buf_close(&q.bytes);
    return r;
}

/* `copy` is a new file, whose one handle this ends. */
static int copy_fill(struct vsfs *fs, struct content *from, const struct ns_attr *attr,
                     struct inode *copy)
{
    struct file *f;
    bool is_last;
    int closed, r = files_open(fs, copy, true, &f);

    if (r < 0)
        return r;
    r = files_setattr(fs, copy, NS_SET_UID | NS_SET_GID, attr);
    if (r == 0)
        r = file_acl_copy(fs, attr, copy);
    if (r == 0)
        r = copy_bytes(fs, from, copy);
    if (r == 0)
        r = files_setattr(fs, copy, NS_SET_MODE | NS_SET_ATIME | NS_SET_MTIME, attr);
    closed = files_close_writer(fs, copy, &is_last);
    files_release(fs, f);
    if (r == 0)
        r = closed;
    return r < 0 ? r : copy_xattrs(fs, attr->ino, copy->ino);
}

/* The directory decides the redundancy scheme, but it may still be in the trash. */
static int place_choose(struct plan *p, const struct action *a, struct trash_place *ret)
{
    char *name = plan_alloc(p, NAME_BYTES);
    struct ns_attr dir;
    const bool has_dir = plan_getattr(p, a->to.dir, &dir) == 0 && dir.nlink > 0;

    if (name == NULL)
        return -ENOMEM;
    *ret = (struct trash_place){ .dir = has_dir ? a->to.dir : NS_INO_ROOT, .name = name };
    ret->name_len = (size_t)snprintf(name, NAME_BYTES, TEMPORARY_NAME, a->record->seq);
    return 0;
}

static void copy_remove(struct vsfs *fs, const struct trash_place *at)
{
    (void)names_unlink(fs, at->dir, at->name, at->name_len);
}

/* On success `a` is the move of the copy. */
static int copy_make(struct plan *p, struct action *a)
{
    struct vsfs *fs = p->fs;
    struct content *version = NULL;
    struct inode *copy = NULL;
    struct trash_place at;
    struct ns_attr attr;
    int r = version_restrict(p, a->record);

    if (r == 0)
        r = place_choose(p, a, &at);
    if (r == 0)
        r = content_load_wait(fs->meta, a->record->version_ino, &version, &attr);
    if (r < 0)
        return r;
    attr.mtime = a->mtime;
    copy_remove(fs, &at);
    r = names_create(fs, &(struct names_caller){ .uid = attr.uid, .gid = attr.gid }, at.dir,
                     at.name, at.name_len, 0, &copy);
    if (r == 0)
        r = copy_fill(fs, version, &attr, copy);
    if (r == 0) {
        a->kind = ACTION_MOVE;
        a->is_copy = true;
        a->ino = copy->ino;
        a->from = at;
    } else if (copy != NULL) {
        copy_remove(fs, &at);
    }
    inode_put(fs->inodes, copy);
    content_put(version);
    return r;
}

/* A damaged replacement keeps its name if nothing takes it. */
static void cancel_displacement(struct plan *p, const struct action *failed)
{
    for (struct action *a = p->list.v; a < p->list.v + p->list.count; a++) {
        const bool frees_name = a->kind == ACTION_MOVE && a->from.dir == failed->to.dir &&
                                a->from.name_len == failed->to.name_len &&
                                memcmp(a->from.name, failed->to.name, a->from.name_len) == 0;

        if (frees_name)
            a->status = failed->status;
    }
}

void plan_copy_shared(struct plan *p)
{
    for (size_t n = 0; !p->q->is_dry_run && p->list.error == 0 && n < p->list.count; n++) {
        struct action *a = &p->list.v[n];
        int r;

        if (a->kind != ACTION_EXTRACT || a->status != ACTION_DUE || version_check(p, a) != -EMLINK)
            continue;
        r = copy_make(p, a);
        if (r == 0)
            continue;
        a->status = r;
        cancel_displacement(p, a);
    }
}

void plan_remove_unused_copies(struct plan *p)
{
    for (size_t n = 0; n < p->list.count; n++)
        if (p->list.v[n].is_copy && p->list.v[n].status != 0)
            copy_remove(p->fs, &p->list.v[n].from);
}
