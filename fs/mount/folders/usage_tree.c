/* usage_tree: keeps the sums. The names are in a chained hash table of their own, because an inode
 * may have several, and a handle of uthash would double their memory. */
#include "fs/mount/folders/usage_tree.h"
#include "common/base/assert.h"
#include "common/base/crc.h"
#include <errno.h>
#include <stdlib.h>

#define WRITE_BYTES_MAX (1u << 20) /* of one request from the kernel */
#define BUCKETS_MIN     1024
/* A larger, sparse file counts as this, which exceeds any limit, so that sums do not wrap. */
#define FILE_BYTES_MAX  (UINT64_C(1) << 54)

struct usage_name {
    struct usage_name *next;
    struct usage_dir *dir;
    uint64_t ino, hash, bytes;
};

uint64_t usage_name_hash(const char *name, size_t len)
{
    return vs_crc64(0, name, len) | 1;
}

static void sums_replace(struct usage_dir *dir, uint64_t old_bytes, uint64_t new_bytes)
{
    for (; dir != NULL; dir = dir->parent)
        dir->used_bytes += new_bytes - old_bytes;
}

/* ---- files ---- */

static struct usage_name **bucket_of(const struct usage_tree *t, uint64_t ino)
{
    return &t->buckets[ino % t->bucket_count];
}

static struct usage_name *name_from(struct usage_name *name, uint64_t ino)
{
    while (name != NULL && name->ino != ino)
        name = name->next;
    return name;
}

static struct usage_name *first_name(const struct usage_tree *t, uint64_t ino)
{
    return t->bucket_count > 0 ? name_from(*bucket_of(t, ino), ino) : NULL;
}

static struct usage_name *next_name(const struct usage_name *name)
{
    return name_from(name->next, name->ino);
}

static void name_insert(const struct usage_tree *t, struct usage_name *name)
{
    name->next = *bucket_of(t, name->ino);
    *bucket_of(t, name->ino) = name;
}

static void name_remove(struct usage_tree *t, struct usage_name **at)
{
    struct usage_name *name = *at;

    VS_ASSERT(name->dir->entry_count > 0);
    sums_replace(name->dir, name->bytes, 0);
    name->dir->entry_count--;
    t->name_count--;
    *at = name->next;
    free(name);
}

/* The count stays odd, because inode numbers come in ranges that are powers of two apart. */
static int buckets_grow(struct usage_tree *t)
{
    struct usage_tree grown = { .bucket_count = t->bucket_count * 2 + BUCKETS_MIN + 1 };

    grown.buckets = calloc(grown.bucket_count, sizeof(struct usage_name *));
    if (grown.buckets == NULL)
        return -ENOMEM;
    for (size_t n = 0; n < t->bucket_count; n++) {
        for (struct usage_name *name = t->buckets[n], *next; name != NULL; name = next) {
            next = name->next;
            name_insert(&grown, name);
        }
    }
    free(t->buckets);
    t->buckets = grown.buckets;
    t->bucket_count = grown.bucket_count;
    return 0;
}

struct usage_dir *usage_tree_dir_of_file(const struct usage_tree *t, uint64_t ino)
{
    const struct usage_name *name = first_name(t, ino);

    return name != NULL ? name->dir : NULL;
}

void usage_tree_resize(struct usage_tree *t, uint64_t ino, uint64_t bytes)
{
    if (bytes > FILE_BYTES_MAX)
        bytes = FILE_BYTES_MAX;
    for (struct usage_name *name = first_name(t, ino); name != NULL; name = next_name(name)) {
        sums_replace(name->dir, name->bytes, bytes);
        name->bytes = bytes;
    }
}

void usage_tree_unlink(struct usage_tree *t, uint64_t ino, const struct usage_dir *dir,
                       uint64_t hash)
{
    if (t->bucket_count == 0)
        return;
    for (struct usage_name **at = bucket_of(t, ino); *at != NULL;) {
        const bool matches = dir == NULL || ((*at)->dir == dir && (*at)->hash == hash);

        if ((*at)->ino == ino && matches)
            name_remove(t, at);
        else
            at = &(*at)->next;
    }
}

int usage_tree_link(struct usage_tree *t, uint64_t ino, struct usage_dir *dir, uint64_t hash,
                    uint64_t bytes)
{
    struct usage_name *name = first_name(t, ino);

    if (name != NULL && name->hash == USAGE_PROVISIONAL)
        usage_tree_unlink(t, ino, NULL, 0);
    else
        usage_tree_unlink(t, ino, dir, hash);
    if (t->name_count >= t->bucket_count && buckets_grow(t) < 0)
        return -ENOMEM;
    name = malloc(sizeof(*name));
    if (name == NULL)
        return -ENOMEM;
    *name = (struct usage_name){ .dir = dir, .ino = ino, .hash = hash };
    name_insert(t, name);
    dir->entry_count++;
    t->name_count++;
    usage_tree_resize(t, ino, bytes);
    return 0;
}

int usage_tree_place(struct usage_tree *t, uint64_t ino, struct usage_dir *dir, uint64_t bytes)
{
    const struct usage_name *name = first_name(t, ino);

    if (name != NULL && (name->hash != USAGE_PROVISIONAL || name->dir == dir))
        return 0;
    usage_tree_unlink(t, ino, NULL, 0);
    return dir != NULL ? usage_tree_link(t, ino, dir, USAGE_PROVISIONAL, bytes) : 0;
}

struct usage_dir *usage_tree_exceeded(const struct usage_tree *t, uint64_t ino)
{
    for (struct usage_name *name = first_name(t, ino); name != NULL; name = next_name(name))
        for (struct usage_dir *dir = name->dir; dir != NULL; dir = dir->parent)
            if (dir->limit_bytes > 0 && dir->used_bytes > dir->limit_bytes)
                return dir;
    return NULL;
}

/* ---- directories ---- */

struct usage_dir *usage_tree_dir(const struct usage_tree *t, uint64_t ino)
{
    struct usage_dir *dir;

    HASH_FIND(hh, t->dirs, &ino, sizeof(ino), dir);
    return dir;
}

struct usage_dir *usage_tree_add_dir(struct usage_tree *t, uint64_t ino)
{
    struct usage_dir *dir = calloc(1, sizeof(*dir));

    VS_ASSERT(usage_tree_dir(t, ino) == NULL);
    if (dir == NULL)
        return NULL;
    dir->ino = ino;
    if (vs_table_add(t->dirs, ino, sizeof(ino), dir))
        return dir;
    free(dir);
    return NULL;
}

int usage_dir_move(struct usage_dir *dir, struct usage_dir *parent)
{
    for (const struct usage_dir *above = parent; above != NULL; above = above->parent)
        if (above == dir)
            return -ELOOP;
    if (dir->parent != NULL)
        dir->parent->entry_count--;
    sums_replace(dir->parent, dir->used_bytes, 0);
    dir->parent = parent;
    if (parent != NULL)
        parent->entry_count++;
    sums_replace(parent, 0, dir->used_bytes);
    return 0;
}

bool usage_dir_is_full(const struct usage_dir *dir)
{
    if (dir->limit_bytes == 0)
        return false;
    if (dir->used_bytes >= dir->limit_bytes)
        return true;
    return dir->has_refused && dir->used_bytes > 0 &&
           dir->limit_bytes - dir->used_bytes < WRITE_BYTES_MAX;
}

static bool is_under_a_limit(const struct usage_dir *dir)
{
    while (dir != NULL && dir->limit_bytes == 0)
        dir = dir->parent;
    return dir != NULL;
}

static void remove_dropped_names(struct usage_tree *t)
{
    for (size_t n = 0; n < t->bucket_count; n++) {
        for (struct usage_name **at = &t->buckets[n]; *at != NULL;) {
            if ((*at)->dir->is_dropped)
                name_remove(t, at);
            else
                at = &(*at)->next;
        }
    }
}

static void dir_free(struct usage_tree *t, struct usage_dir *dir)
{
    VS_ASSERT(t->dirs != NULL);
    HASH_DEL(t->dirs, dir); /* NOLINT(clang-analyzer-unix.Malloc): it misreads uthash */
    free(dir);
}

void usage_tree_drop_dir(struct usage_tree *t, struct usage_dir *dir)
{
    struct usage_dir *next;

    VS_ASSERT(dir->limit_bytes == 0);
    (void)usage_dir_move(dir, NULL);
    if (dir->entry_count == 0) { /* The usual case, after rmdir, needs no pass over the tree. */
        dir_free(t, dir);
        return;
    }
    HASH_ITER (hh, t->dirs, dir, next)
        dir->is_dropped = !is_under_a_limit(dir);
    remove_dropped_names(t);
    HASH_ITER (hh, t->dirs, dir, next)
        if (dir->parent != NULL && dir->parent->is_dropped)
            dir->parent = NULL;
    HASH_ITER (hh, t->dirs, dir, next)
        if (dir->is_dropped)
            dir_free(t, dir);
}

void usage_tree_close(struct usage_tree *t)
{
    struct usage_dir *dir, *next;

    HASH_ITER (hh, t->dirs, dir, next)
        dir->is_dropped = true;
    remove_dropped_names(t);
    HASH_ITER (hh, t->dirs, dir, next)
        dir_free(t, dir);
    free(t->buckets);
    *t = (struct usage_tree){ 0 };
}
