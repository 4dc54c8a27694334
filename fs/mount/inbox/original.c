/* original: keeps a move from the library into the inbox from deleting its own result.
 *
 * A program that cannot rename a directory moves or copies its files, and then removes the source
 * with all that it contains. If the files have been published back into it, or were dropped as
 * duplicates, no copy is left. So such a rename is refused.
 *
 * Between two mount points or shares there is no rename to refuse. There a copy is recognised
 * because the library file of its name and content was open for reading during the upload. It waits
 * in the inbox, marked with ORIGINAL_XATTR so that it also waits after a restart. It is published
 * soon after the original has gone, or else after INBOX_ORIGINAL_WAIT_S.
 *
 * Failure: if the metadata cannot tell, the rename fails, or the upload waits. */
#include "common/base/cleanup.h"
#include "common/base/log.h"
#include "fs/mount/inbox/parts.h"
#include "fs/mount/read/content.h"
#include <errno.h>
#include <sys/stat.h>

#define ORIGINAL_XATTR "user.vstack.awaits_original"

/* ---- renames ---- */

/* 1: the directory `dir` is `top`, or is below it. */
static int is_within(struct vsfs *fs, uint64_t dir, uint64_t top)
{
    for (unsigned depth = 0; dir != top && dir > NS_INO_ROOT; depth++) {
        struct meta_req q = { .op = META_GETATTR, .ino = dir };
        const int r = depth < INBOX_PATH_MAX ? meta_call(fs->meta, &q) : -ELOOP;

        if (r < 0)
            return r == -ENOENT ? 0 : r;
        dir = q.attr.parent;
    }
    return dir == top;
}

/* 1: the subdirectory `e` of `source` would be published in the directory *arg, on the way to
 * `source`. */
static int leads_to_source(struct vsfs *fs, uint64_t source, const struct ns_dirent *e, void *arg)
{
    const uint64_t *target = arg;
    struct ns_attr there;

    if (!S_ISDIR(e->attr.mode) ||
        inbox_stat(fs, inbox_name(*target, e->name, e->name_len), &there) < 0)
        return 0;
    return is_within(fs, source, there.ino);
}

int inbox_check_dir_move(struct vsfs *fs, uint64_t source, struct inbox_name to)
{
    const struct inbox_name place = inbox_target(fs->inbox, to);
    struct ns_attr there;
    const bool exists = place.dir != 0 && inbox_stat(fs, place, &there) == 0 && S_ISDIR(there.mode);
    int r = is_within(fs, exists ? there.ino : place.dir, source);

    if (r == 0 && exists && is_within(fs, source, there.ino) != 0)
        r = vsfs_each_name(fs, source, false, leads_to_source, &there.ino);
    if (r > 0)
        vs_warn("inbox: %.*s: this folder would be published into itself -> it is not moved; its "
                "files are in the library already",
                (int)to.len, to.text);
    return r > 0 ? -EINVAL : r;
}

/* ---- copies ---- */

static bool was_read_between(struct inode *i, int64_t from_ns, int64_t until_ns)
{
    VS_LOCK_SCOPE(&i->lock);

    for (size_t n = 0; n < sizeof(i->read_periods) / sizeof(i->read_periods[0]); n++)
        if (i->read_periods[n].until_ns > from_ns && i->read_periods[n].from_ns <= until_ns)
            return true;
    return false;
}

/* A reader that comes after the close, to verify the copy for example, does not count. */
static bool was_open_during(struct vsfs *fs, uint64_t original, uint64_t upload)
{
    struct inode *source = inode_find(fs->inodes, original);
    struct inode *copy = inode_find(fs->inodes, upload);
    const bool is_known_upload = copy != NULL && copy->created_ns != 0 && copy->flushed_ns != 0;
    const bool was_open = source != NULL && is_known_upload &&
                          was_read_between(source, copy->created_ns, copy->flushed_ns);

    inode_put(fs->inodes, copy);
    inode_put(fs->inodes, source);
    return was_open;
}

static bool is_marked(struct vsfs *fs, uint64_t upload)
{
    struct meta_req q = { .op = META_GETXATTR,
                          .ino = upload,
                          .name = ORIGINAL_XATTR,
                          .name_len = sizeof(ORIGINAL_XATTR) - 1 };
    const int r = meta_call(fs->meta, &q);

    vs_buf_close(&q.bytes);
    return r != -ENODATA;
}

static void mark(struct vsfs *fs, uint64_t upload)
{
    struct ns_entry e = { .kind = NS_E_SETXATTR,
                          .ino = upload,
                          .name = ORIGINAL_XATTR,
                          .name_len = sizeof(ORIGINAL_XATTR) - 1,
                          .value = "1",
                          .value_len = 1 };

    (void)vsfs_change(fs, &e, NULL); /* The next examination tries again. */
}

/* A marked upload has been compared byte by byte before, if that was necessary. */
static bool may_be_equal(struct vsfs *fs, struct content *upload, uint64_t original, bool has_mark)
{
    struct content *c;
    struct ns_attr attr;
    bool is_same;
    int r;

    if (content_load_wait(fs->meta, original, &c, &attr) < 0)
        return true;
    r = inbox_hashes_are_equal(fs, c, upload);
    is_same = r >= 0 ? r == 1 : has_mark || !inbox_has_other_bytes(fs, upload, c);
    content_put(c);
    return is_same;
}

bool inbox_is_copy_of(struct vsfs *fs, struct content *upload, const struct ns_attr *there)
{
    bool has_mark;

    if (upload->size == 0 || upload->size != there->size || upload->ino == there->ino)
        return false;
    has_mark = is_marked(fs, upload->ino);
    if (!has_mark && !was_open_during(fs, there->ino, upload->ino))
        return false;
    if (!may_be_equal(fs, upload, there->ino, has_mark))
        return false;
    if (!has_mark)
        mark(fs, upload->ino);
    return true;
}
