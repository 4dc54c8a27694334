/* path_limit: measures paths, first in memory and then in the metadata. */
#include "fs/mount/tree/path_limit.h"
#include "common/base/assert.h"
#include "fs/mount/inode/inbox_state.h"
#include "fs/mount/inode/inode_table.h"
#include "meta/client/tree_walk.h"
#include "meta/model/trash.h"
#include <errno.h>
#include <sys/stat.h>

#define LEAF_NLINK 2 /* of a directory without subdirectories */

static_assert(PATH_LIMIT_DIR_BYTES_MAX + 1 + NS_NAME_BYTES_MAX <= TRASH_PATH_BYTES_MAX,
              "the trash records the path of every name in a directory");
static_assert(PATH_LIMIT_DIR_DEPTH_MAX <= INBOX_DEPTH_MAX, "the inbox handles every directory");

struct path_size {
    size_t depth, bytes; /* "a/bc" has 2 and 4 */
};

enum path_source { PATH_FROM_MEMORY, PATH_FROM_METADATA };

/* ---- measuring ---- */

/* -ENOENT: this mount knows no name of the directory. */
static int name_in_memory(struct vsfs *fs, uint64_t dir, struct path_limit_name *ret)
{
    struct inode *i = inode_find(fs->inodes, dir);
    struct inode_state known;

    if (i == NULL)
        return -ENOENT;
    known = inode_state(i);
    inode_put(fs->inodes, i);
    if (known.parent == 0 || known.len == 0)
        return -ENOENT;
    *ret = (struct path_limit_name){ known.parent, known.len };
    return 0;
}

struct name_search {
    uint64_t ino;
    struct path_limit_name found;
};

static int match_name(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    struct name_search *search = arg;
    struct inode *i;

    if (e->attr.ino != search->ino)
        return 0;
    search->found = (struct path_limit_name){ dir, e->name_len };
    i = inode_find(fs->inodes, search->ino);
    if (i != NULL) /* The next check then needs no request. */
        inode_set_name(i, dir, e->name, e->name_len);
    inode_put(fs->inodes, i);
    return 1;
}

/* -ENOENT: the directory is removed, or has just been moved. */
static int name_in_metadata(struct vsfs *fs, uint64_t dir, struct path_limit_name *ret)
{
    struct meta_req req = { .op = META_GETATTR, .ino = dir };
    struct name_search search = { .ino = dir };
    int r = meta_call(fs->meta, &req);

    if (r == 0)
        r = vsfs_each_name(fs, req.attr.parent, false, match_name, &search);
    if (r < 0)
        return r;
    if (r == 0)
        return -ENOENT;
    *ret = search.found;
    return 0;
}

static int path_measure(struct vsfs *fs, enum path_source source, struct path_limit_name at,
                        struct path_size *ret)
{
    struct path_size size = { .depth = 1, .bytes = at.len };

    while (at.dir != NS_INO_ROOT) {
        const int r = source == PATH_FROM_MEMORY ? name_in_memory(fs, at.dir, &at)
                                                 : name_in_metadata(fs, at.dir, &at);

        if (r < 0)
            return r;
        if (size.depth == TREE_WALK_DEPTH_MAX) /* Old names can form a cycle. */
            return -ELOOP;
        size.depth++;
        size.bytes += at.len + 1;
    }
    *ret = size;
    return 0;
}

/* ---- the rules ---- */

/* The path of a name before and after a change. A new name has the size zero before. */
struct path_change {
    struct path_size from, to;
};

static int check_file(const struct path_change *c)
{
    const bool is_too_long = c->to.bytes > c->from.bytes && c->to.bytes > TRASH_PATH_BYTES_MAX;

    return is_too_long ? -ENAMETOOLONG : 0;
}

/* Check the directory that is `below` the one that changes; zero for that one itself. */
static int check_dir(const struct path_change *c, struct path_size below)
{
    const bool is_too_deep =
        c->to.depth > c->from.depth && c->to.depth + below.depth > PATH_LIMIT_DIR_DEPTH_MAX;
    const bool is_too_long =
        c->to.bytes > c->from.bytes && c->to.bytes + below.bytes > PATH_LIMIT_DIR_BYTES_MAX;

    return is_too_deep || is_too_long ? -ENAMETOOLONG : 0;
}

static int visit_subdir(void *arg, struct tree_walk_entry *e)
{
    if (!S_ISDIR(e->dirent->attr.mode))
        return 0;
    e->is_pruned = e->dirent->attr.nlink <= LEAF_NLINK;
    return check_dir(arg, (struct path_size){ .depth = e->depth, .bytes = e->path_len + 1 });
}

static int check_subtree(struct vsfs *fs, struct path_change *c, const struct ns_attr *dir)
{
    const struct tree_walk walk = {
        .meta = fs->meta, .with_attr = true, .visit = visit_subdir, .arg = c
    };
    int r;

    VS_ASSERT(S_ISDIR(dir->mode));
    if (c->to.depth <= c->from.depth && c->to.bytes <= c->from.bytes)
        return 0;
    r = check_dir(c, (struct path_size){ 0 });
    if (r == 0 && dir->nlink > LEAF_NLINK)
        r = tree_walk_run(&walk, dir->ino);
    /* A directory in the inbox takes its counterpart along, which may hold more than it does. */
    if (r == 0 && dir->mirror != 0)
        r = tree_walk_run(&walk, dir->mirror);
    return r;
}

/* ---- the checks ---- */

/* `from` is NULL for a new name. */
static int check_by(struct vsfs *fs, enum path_source source, const struct ns_attr *attr,
                    const struct path_limit_name *from, struct path_limit_name to)
{
    struct path_change c = { 0 };
    int r = path_measure(fs, source, to, &c.to);

    if (r == 0 && from != NULL)
        r = path_measure(fs, source, *from, &c.from);
    if (r < 0)
        return r;
    return S_ISDIR(attr->mode) ? check_subtree(fs, &c, attr) : check_file(&c);
}

static int check_change(struct vsfs *fs, const struct ns_attr *attr,
                        const struct path_limit_name *from, struct path_limit_name to)
{
    int r = check_by(fs, PATH_FROM_MEMORY, attr, from, to);
    const bool may_be_outdated = r == -ENAMETOOLONG || r == -ENOENT || r == -ELOOP;

    if (may_be_outdated)
        r = check_by(fs, PATH_FROM_METADATA, attr, from, to);
    /* The change itself fails if its directory is removed. */
    return r == -ENOENT ? 0 : r;
}

int path_limit_check_new(struct vsfs *fs, struct path_limit_name at, bool is_dir)
{
    const struct ns_attr attr = { .mode = is_dir ? S_IFDIR : S_IFREG };

    return check_change(fs, &attr, NULL, at);
}

int path_limit_check_move(struct vsfs *fs, const struct ns_attr *moved, struct path_limit_name from,
                          struct path_limit_name to)
{
    if (from.dir == to.dir && to.len <= from.len)
        return 0;
    return check_change(fs, moved, &from, to);
}
