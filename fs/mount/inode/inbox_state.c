/* inbox_state: the table of directories in the inbox, and the search for an upload. */
#include "fs/mount/inode/inbox_state.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/client/tree_walk.h"
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

struct inbox_key inbox_key(uint64_t dir, const char *text, size_t len)
{
    struct inbox_key key = { .dir = dir };

    key.len = name_fold_case(text, len, key.text);
    return key;
}

bool inbox_name_equal_folded(const struct inbox_name *a, const struct inbox_name *b)
{
    const struct inbox_key x = inbox_key(a->dir, a->text, a->len);
    const struct inbox_key y = inbox_key(b->dir, b->text, b->len);

    return x.dir == y.dir && x.len == y.len && memcmp(x.text, y.text, x.len) == 0;
}

static struct vs_list *dir_bucket(struct inbox *b, struct inbox_name at)
{
    const struct inbox_key key = inbox_key(at.dir, at.text, at.len);
    unsigned hash;

    HASH_VALUE(&key.dir, INBOX_KEY_BYTES(key), hash);
    return &b->dir_buckets[hash % INBOX_DIR_BUCKETS];
}

struct inbox_name inbox_dir_twin(struct inbox *b, struct inbox_name at)
{
    const struct inbox_dir *parent;
    struct vs_list *bucket;
    struct inbox_dir *d;

    VS_LOCK_SCOPE(&b->lock);
    parent = inbox_dir_find(b, at.dir);
    if (parent == NULL || parent->children == 0)
        return (struct inbox_name){ 0 };
    bucket = dir_bucket(b, at);
    vs_list_each (d, bucket, twin_link) {
        const bool is_same = d->at.len == at.len && memcmp(d->at.text, at.text, at.len) == 0;

        if (!is_same && inbox_name_equal_folded(&d->at, &at))
            return d->at;
    }
    return (struct inbox_name){ 0 };
}

struct inbox_dir *inbox_dir_find(struct inbox *b, uint64_t ino)
{
    struct inbox_dir *d;

    HASH_FIND(hh, b->dirs, &ino, sizeof(ino), d);
    return d;
}

/* Change the number of children of a directory. The caller holds b->lock. */
static void dir_count_child(struct inbox *b, uint64_t parent, int n)
{
    struct inbox_dir *d = inbox_dir_find(b, parent);

    if (d != NULL)
        d->children += (unsigned)n;
}

/* Set the name of a directory; without text, only its parent. The caller holds b->lock. */
static void dir_set_name(struct inbox *b, struct inbox_dir *d, struct inbox_name at)
{
    dir_count_child(b, d->at.dir, -1);
    dir_count_child(b, at.dir, 1);
    d->at = at.len > 0 ? at : inbox_name(at.dir, d->at.text, d->at.len);
    d->is_classified &= at.len == 0;
    vs_list_del(&d->twin_link);
    vs_list_add(dir_bucket(b, d->at), &d->twin_link);
}

void inbox_dir_delete(struct inbox *b, struct inbox_dir *d)
{
    dir_count_child(b, d->at.dir, -1);
    vs_list_del(&d->twin_link);
    HASH_DEL(b->dirs, d);
    free(d);
}

bool inbox_dir_seen(struct inbox *b, uint64_t parent, const char *name, size_t len,
                    const struct ns_attr *dir)
{
    struct inbox_dir *d;

    VS_LOCK_SCOPE(&b->lock);
    d = inbox_dir_find(b, dir->ino);
    if (d == NULL && dir->ino != NS_INO_INBOX && inbox_dir_find(b, parent) == NULL)
        return false;
    if (d == NULL) {
        if (HASH_COUNT(b->dirs) >= INBOX_DIRS_MAX)
            return true;
        d = calloc(1, sizeof(*d));
        if (d != NULL)
            d->ino = dir->ino;
        if (d == NULL || !vs_table_add(b->dirs, ino, sizeof(d->ino), d)) {
            free(d);
            return true; /* Files below it are published only at the next start. */
        }
        vs_list_init(&d->twin_link);
    }
    dir_set_name(b, d, inbox_name(parent, name, len));
    d->mirror = d->ino == NS_INO_INBOX ? NS_INO_ROOT : dir->mirror;
    return true;
}

bool inbox_has_dir(struct inbox *b, uint64_t dir)
{
    VS_LOCK_SCOPE(&b->lock);
    if (inbox_dir_find(b, dir) == NULL)
        return false;
    b->last_use_ns = vs_now_ns(b->fs->clock);
    return true;
}

void inbox_dir_moved(struct inbox *b, uint64_t dir, struct inbox_name to)
{
    struct inbox_dir *d;

    VS_LOCK_SCOPE(&b->lock);
    d = inbox_dir_find(b, dir);
    if (d != NULL)
        dir_set_name(b, d, to);
}

void inbox_path(struct inbox *b, struct inbox_name at, char ret[INBOX_PATH_MAX])
{
    size_t start = INBOX_PATH_MAX;
    const struct inbox_dir *d;

    VS_LOCK_SCOPE(&b->lock);
    for (char end = '\0'; at.len < start; end = '/') {
        ret[--start] = end;
        start -= at.len;
        memcpy(ret + start, at.text, at.len);
        d = inbox_dir_find(b, at.dir);
        if (d == NULL || d->ino == NS_INO_INBOX)
            break;
        at = d->at;
    }
    memmove(ret, ret + start, INBOX_PATH_MAX - start);
}

struct inbox_name inbox_name_of(struct inode *i)
{
    struct inode_state at = inode_state(i);

    return inbox_name(at.parent, at.name, at.len);
}

int inbox_stat(struct vsfs *fs, struct inbox_name at, struct ns_attr *ret)
{
    struct meta_req req = { .op = META_LOOKUP, .ino = at.dir, .name = at.text, .name_len = at.len };
    int r = at.dir != 0 ? meta_call(fs->meta, &req) : -ENOENT;

    *ret = r == 0 ? req.attr : (struct ns_attr){ 0 };
    return r;
}

struct inbox_walk {
    struct vsfs *fs;
    vsfs_name_fn *fn;
    void *arg;
};

static int walk_name(void *arg, struct tree_walk_entry *entry)
{
    const struct inbox_walk *w = arg;
    const struct ns_dirent *e = entry->dirent;

    if (S_ISDIR(e->attr.mode))
        inbox_dir_seen(w->fs->inbox, entry->dir, e->name, e->name_len, &e->attr);
    return w->fn(w->fs, entry->dir, e, w->arg);
}

int inbox_walk(struct vsfs *fs, vsfs_name_fn *fn, void *arg)
{
    struct inbox_walk w = { .fs = fs, .fn = fn, .arg = arg };
    const struct tree_walk walk = {
        .meta = fs->meta, .with_attr = true, .visit = walk_name, .arg = &w
    };

    return tree_walk_run(&walk, NS_INO_INBOX);
}

struct located {
    struct inode *inode;
    struct ns_attr attr;
};

static int locate_one(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    struct located *wanted = arg;
    int r;

    if (e->attr.ino != wanted->inode->ino || S_ISDIR(e->attr.mode))
        return 0;
    /* The attributes in a listing may be newer than its names. */
    r = inbox_stat(fs, inbox_name(dir, e->name, e->name_len), &wanted->attr);
    if (r < 0 || wanted->attr.ino != e->attr.ino)
        return r == -ENOENT ? 0 : r;
    inode_set_name(wanted->inode, dir, e->name, e->name_len);
    return 1;
}

int inbox_locate(struct vsfs *fs, struct inode *i, struct ns_attr *ret)
{
    struct inbox_name at = inbox_name_of(i);
    struct located wanted = { .inode = i };
    int r;

    if (at.dir != 0 && !inbox_has_dir(fs->inbox, at.dir))
        return 0;
    r = inbox_stat(fs, at, &wanted.attr);
    if (r < 0 && r != -ENOENT)
        return r;
    /* The last known name is outdated if another mount has renamed or published the file. */
    r = r == 0 && wanted.attr.ino == i->ino ? 1 : inbox_walk(fs, locate_one, &wanted);
    *ret = wanted.attr;
    return r;
}

int inbox_is_upload(struct vsfs *fs, struct inode *i, struct ns_attr *ret)
{
    struct inode_state state = inode_state(i);
    int r;

    *ret = (struct ns_attr){ 0 };
    if (!state.is_stored)
        return !state.displaced;
    r = inbox_locate(fs, i, ret);
    return r == 1 ? ret->nlink == 1 : r;
}

int inbox_check_overwrite(struct vsfs *fs, struct inode *i)
{
    struct inode_state state = inode_state(i);
    struct ns_attr attr;
    int r;

    if (state.relinked || state.inbox_writers == 0 || state.inbox_writers < state.writers)
        return 0;
    r = inbox_is_upload(fs, i, &attr);
    return r == 0 ? -ESTALE : r < 0 ? r : 0;
}

void inbox_result_add(struct inbox *b, uint64_t ino, const char *name, const char *path,
                      const char *what, int err)
{
    struct inbox_result *r;

    VS_LOCK_SCOPE(&b->lock);
    r = &b->results[b->result_count++ % INBOX_RESULTS_MAX];
    r->at = vsfs_now(b->fs);
    r->ino = ino;
    r->what = what;
    r->err = err;
    snprintf(r->name, sizeof(r->name), "%s", name);
    snprintf(r->path, sizeof(r->path), "%s", path);
}

void inbox_not_stored(struct vsfs *fs, struct inode *i, int err)
{
    struct inbox_name at = inbox_name_of(i);
    char path[INBOX_PATH_MAX];

    if (!inbox_has_dir(fs->inbox, at.dir))
        return;
    inbox_path(fs->inbox, at, path);
    inbox_result_add(fs->inbox, 0, path, "", "not stored", err);
}
