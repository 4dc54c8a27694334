/* usage_follow: keeps the tree equal to the metadata.
 *
 * A walk is not atomic, so the feed is replayed from a slot before it. A record only tells which
 * names have changed; sizes, limits and the parents of directories are read as they are now. So
 * replaying a record that the walk has already seen does no harm. After any error, or a gap in the
 * feed, the tree is built again. */
#include "common/base/cleanup.h"
#include "fs/mount/folders/setting.h"
#include "fs/mount/folders/usage_impl.h"
#include "meta/client/tree_walk.h"
#include "meta/model/feed_change.h"
#include <sys/stat.h>

#define WALK_NAMES_AWAITED 20000 /* Writers do not wait for a longer walk. */

/* An inode that is gone has no type. */
static int read_attr(struct usage *u, uint64_t ino, struct ns_attr *ret)
{
    struct meta_req q = { .op = META_GETATTR, .ino = ino };
    const int r = meta_call(u->fs->meta, &q);

    *ret = r == 0 ? q.attr : (struct ns_attr){ .ino = ino };
    return r == -ENOENT ? 0 : r;
}

/* ---- files ---- */

/* Under the lock. */
static uint64_t present_size(const struct usage *u, const struct ns_attr *file)
{
    const struct usage_writer *w = usage_writer_find(u, file->ino);

    return w != NULL ? w->bytes : file->size;
}

static int link_file(struct usage *u, struct usage_dir *dir, const struct ns_attr *file,
                     const char *name, size_t len)
{
    VS_LOCK_SCOPE(&u->lock);
    return usage_tree_link(&u->tree, file->ino, dir, usage_name_hash(name, len),
                           present_size(u, file));
}

static bool has_file(struct usage *u, uint64_t ino)
{
    VS_LOCK_SCOPE(&u->lock);
    return usage_tree_dir_of_file(&u->tree, ino) != NULL;
}

static int resize_file(struct usage *u, uint64_t ino)
{
    struct ns_attr attr;
    const int r = read_attr(u, ino, &attr);

    VS_LOCK_SCOPE(&u->lock);
    if (r == 0)
        usage_tree_resize(&u->tree, ino, present_size(u, &attr));
    return r;
}

/* ---- directories ---- */

/* Returns 1 if the directory is new in the tree, so that it must be walked. */
static int attach_dir(struct usage *u, uint64_t ino, struct usage_dir *parent)
{
    struct usage_dir *dir = usage_tree_dir(&u->tree, ino);

    VS_LOCK_SCOPE(&u->lock);
    if (dir != NULL)
        return usage_dir_move(dir, parent);
    dir = usage_tree_add_dir(&u->tree, ino);
    if (dir == NULL)
        return -ENOMEM;
    (void)usage_dir_move(dir, parent);
    return 1;
}

static int visit_name(void *arg, struct tree_walk_entry *entry)
{
    struct usage *u = arg;
    const struct ns_dirent *e = entry->dirent;
    struct usage_dir *dir = usage_tree_dir(&u->tree, entry->dir);
    int r = 0;

    if (++u->walked_names == WALK_NAMES_AWAITED) {
        VS_LOCK_SCOPE(&u->lock);
        u->is_walking_long = true;
        pthread_cond_broadcast(&u->changed);
    }
    if (u->is_stopping)
        return -ECANCELED;
    if (S_ISREG(e->attr.mode))
        return link_file(u, dir, &e->attr, e->name, e->name_len);
    if (S_ISDIR(e->attr.mode))
        r = attach_dir(u, e->attr.ino, dir);
    entry->is_pruned = r == 0;
    return r < 0 ? r : 0;
}

/* A limit that cannot be understood is none. */
static int read_limit(struct usage *u, const struct ns_attr *dir, uint64_t *ret)
{
    char value[FOLDER_VALUE_BYTES];
    int r = -ENODATA;

    *ret = 0;
    if ((dir->flags & NS_F_XATTRS) != 0)
        r = folder_setting_read(u->fs->meta, dir->ino, FOLDER_LIMIT, value);
    if (r == 0)
        (void)folder_limit_parse(value, ret);
    return r == -ENODATA || r == -ENOENT || r == -VS_ECORRUPT ? 0 : r;
}

static void note_home(struct usage *u, const struct ns_attr *dir)
{
    char value[FOLDER_VALUE_BYTES];

    if (!u->has_seen_home && (dir->flags & NS_F_XATTRS) != 0)
        u->has_seen_home =
            folder_setting_read(u->fs->meta, dir->ino, FOLDER_DISKS, value) != -ENODATA;
}

static void drop_dir(struct usage *u, struct usage_dir *dir)
{
    VS_LOCK_SCOPE(&u->lock);
    if (dir == NULL)
        return;
    dir->limit_bytes = 0;
    usage_tree_drop_dir(&u->tree, dir);
}

static void set_limit(struct usage *u, struct usage_dir *dir, uint64_t limit_bytes)
{
    VS_LOCK_SCOPE(&u->lock);
    if (dir->limit_bytes != limit_bytes)
        dir->has_refused = false;
    dir->limit_bytes = limit_bytes;
}

/* A deleted folder with a limit stays in the tree, because an undo may bring it back. */
static int sync_dir(void *arg, const struct ns_attr *attr)
{
    struct usage *u = arg;
    const struct tree_walk walk = {
        .meta = u->fs->meta, .with_attr = true, .visit = visit_name, .arg = u
    };
    const bool has_parent = attr->nlink > 0 && attr->ino != NS_INO_ROOT;
    struct usage_dir *parent = has_parent ? usage_tree_dir(&u->tree, attr->parent) : NULL;
    uint64_t limit_bytes;
    int r = read_limit(u, attr, &limit_bytes);

    if (r < 0)
        return r;
    note_home(u, attr);
    if (limit_bytes == 0 && parent == NULL) {
        drop_dir(u, usage_tree_dir(&u->tree, attr->ino));
        return 0;
    }
    r = attach_dir(u, attr->ino, parent);
    if (r < 0)
        return r;
    set_limit(u, usage_tree_dir(&u->tree, attr->ino), limit_bytes);
    return r == 1 && attr->nlink > 0 ? tree_walk_run(&walk, attr->ino) : 0;
}

/* ---- the feed ---- */

static int apply_name(struct usage *u, const struct feed_change *c)
{
    struct usage_dir *dir = usage_tree_dir(&u->tree, c->dir);
    struct ns_attr attr;
    int r;

    if (c->ino == 0 || (dir == NULL && usage_tree_dir(&u->tree, c->ino) == NULL))
        return 0;
    r = read_attr(u, c->ino, &attr);
    if (r == 0 && S_ISDIR(attr.mode))
        return sync_dir(u, &attr);
    if (r == 0 && S_ISREG(attr.mode) && dir != NULL)
        return link_file(u, dir, &attr, c->name, c->name_len);
    return r;
}

/* A record does not say which inode has lost a name, but that inode has changed in it, too. */
static void unlink_changed_names(struct usage *u, uint64_t ino, struct feed_walk record)
{
    struct feed_change c;

    VS_LOCK_SCOPE(&u->lock);
    while (feed_walk_next(&record, &c) > 0) {
        const bool is_lost = c.what == FEED_NAME && c.ino != ino;
        const struct usage_dir *dir = is_lost ? usage_tree_dir(&u->tree, c.dir) : NULL;

        if (dir != NULL)
            usage_tree_unlink(&u->tree, ino, dir, usage_name_hash(c.name, c.name_len));
        if (record.left == 0)
            break;
    }
}

static int apply_inode(struct usage *u, const struct feed_change *c, struct feed_walk record)
{
    const bool is_known_dir = usage_tree_dir(&u->tree, c->ino) != NULL;
    const bool is_gone = (c->what & FEED_GONE) != 0;
    struct ns_attr attr;
    int r;

    if (has_file(u, c->ino)) {
        unlink_changed_names(u, c->ino, record);
        return has_file(u, c->ino) ? resize_file(u, c->ino) : 0;
    }
    if (is_gone ? !is_known_dir : (c->what & FEED_XATTR) == 0)
        return 0;
    r = read_attr(u, c->ino, &attr);
    if (r == 0 && (is_known_dir || S_ISDIR(attr.mode)))
        r = sync_dir(u, &attr);
    return r;
}

/* Apply the changes of one record that concern names, or the others. Returns 1, or 0 at the end. */
static int apply_record(struct usage *u, struct feed_walk *walk, bool names)
{
    const struct feed_walk record = *walk;
    struct feed_change c;

    do {
        int r = feed_walk_next(walk, &c);

        if (r > 0 && (c.what == FEED_NAME) != names)
            continue;
        if (r <= 0)
            return r;
        r = names ? apply_name(u, &c) : apply_inode(u, &c, record);
        if (r < 0)
            return r;
    } while (walk->left > 0);
    return 1;
}

/* Old names go first, so that a renamed file never counts twice and makes a write fail. */
static int apply_records(struct usage *u, const struct vs_buf *bytes)
{
    struct feed_walk walk = feed_walk_init(bytes->data, bytes->len);
    int r;

    do {
        struct feed_walk again = walk;

        r = apply_record(u, &again, false);
        if (r > 0)
            r = apply_record(u, &walk, true);
    } while (r > 0);
    return r;
}

/* -ESTALE: changes are missing. */
static int read_feed(struct usage *u)
{
    bool may_have_more = true;
    int r = 0;

    while (r == 0 && may_have_more && !u->is_stopping) {
        struct meta_req q = { .op = META_CHANGES, .after = u->slot };

        r = meta_call(u->fs->meta, &q);
        if (r < 0) /* The tree is intact, and the next round continues here. */
            return r;
        r = q.reset || q.slot < u->slot ? -ESTALE : apply_records(u, &q.bytes);
        u->is_loaded = r == 0;
        u->slot = q.slot;
        may_have_more = q.bytes.len + FEED_RECORD_BYTES_MAX > FEED_ANSWER_BYTES_MAX;
        vs_buf_close(&q.bytes);
    }
    return r;
}

static int load(struct usage *u)
{
    struct meta_req q = { .op = META_STATS };
    int r = meta_call(u->fs->meta, &q);

    if (r < 0)
        return r;
    pthread_mutex_lock(&u->lock);
    usage_tree_close(&u->tree);
    pthread_mutex_unlock(&u->lock);
    u->slot = q.stats.applied_slot;
    r = folder_each_with_deleted(u->fs->meta, sync_dir, u);
    u->is_loaded = r == 0;
    return r == 0 ? read_feed(u) : r;
}

/* ---- writers ---- */

static struct usage_writer *next_writer(struct usage *u, const struct usage_writer *w)
{
    VS_LOCK_SCOPE(&u->lock);
    return w != NULL ? w->hh.next : u->writers;
}

static void examine_writer(struct usage *u, struct usage_writer *w)
{
    struct inode_state s = { 0 };
    struct inode *i;

    pthread_mutex_lock(&u->lock);
    w->was_closed = w->was_committed = true; /* A write from here on clears them. */
    pthread_mutex_unlock(&u->lock);
    i = inode_find(u->fs->inodes, w->ino);
    if (i != NULL)
        s = inode_state(i);
    inode_put(u->fs->inodes, i);
    VS_LOCK_SCOPE(&u->lock);
    if (s.has_wfile)
        w->was_closed = false;
    if (s.provisional && !s.unlinked) {
        w->was_closed = w->was_committed = false;
        (void)usage_tree_place(&u->tree, w->ino, usage_tree_dir(&u->tree, s.parent), w->bytes);
    }
}

/* The feed has now brought whatever was committed when the writer was examined. */
static int settle_writer(struct usage *u, struct usage_writer *w)
{
    const uint64_t ino = w->ino;

    {
        VS_LOCK_SCOPE(&u->lock);
        if (w->was_committed)
            (void)usage_tree_place(&u->tree, ino, NULL, 0);
        if (!w->was_closed)
            return 0;
        HASH_DEL(u->writers, w);
        free(w);
    }
    return has_file(u, ino) ? resize_file(u, ino) : 0;
}

int usage_follow(struct usage *u)
{
    struct usage_writer *w, *next;
    int r = 0;

    u->walked_names = 0;
    for (w = next_writer(u, NULL); w != NULL; w = next_writer(u, w))
        examine_writer(u, w);
    if (u->is_loaded)
        r = read_feed(u);
    if (!u->is_loaded)
        r = load(u);
    for (w = next_writer(u, NULL); r == 0 && w != NULL; w = next) {
        next = next_writer(u, w);
        r = settle_writer(u, w);
        u->is_loaded = r == 0;
    }
    return r;
}
