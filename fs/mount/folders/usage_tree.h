/* usage_tree: the directories below the folders that have a limit, the names of their files, and
 * the sum of the sizes below each directory. A file counts once for each name, as with find(1).
 *
 * Each change costs one step for each directory above it, and may be repeated without effect.
 * A name takes about 60 bytes. Failure: -ENOMEM, after which the tree is incomplete.
 *
 * No I/O, no lock. */
#ifndef VS_FS_MOUNT_FOLDERS_USAGE_TREE_H
#define VS_FS_MOUNT_FOLDERS_USAGE_TREE_H

#include "common/base/table.h"
#include <stdint.h>

/* in place of usage_name_hash(): the name of a file that is not committed yet */
#define USAGE_PROVISIONAL 0

struct usage_dir {
    uint64_t ino;
    struct usage_dir *parent; /* NULL: no folder above it has a limit */
    uint64_t limit_bytes;     /* 0: none */
    uint64_t used_bytes;      /* of all files below it */
    uint64_t entry_count;     /* its files and subdirectories */
    bool has_refused;         /* a write, under its present limit */
    bool is_dropped;          /* private */
    UT_hash_handle hh;
};

/* A zeroed one is empty. */
struct usage_tree {
    struct usage_dir *dirs;
    struct usage_name **buckets; /* by inode */
    size_t bucket_count, name_count;
};

void usage_tree_close(struct usage_tree *t);
uint64_t usage_name_hash(const char *name, size_t len);

/* ---- directories ---- */

struct usage_dir *usage_tree_dir(const struct usage_tree *t, uint64_t ino);
/* Add one that is not in the tree, without a parent. NULL: no memory. */
struct usage_dir *usage_tree_add_dir(struct usage_tree *t, uint64_t ino);
/* `parent` may be NULL. -ELOOP: it is below `dir`. */
int usage_dir_move(struct usage_dir *dir, struct usage_dir *parent);
/* Remove a directory that has no limit, with all below it but the folders that have one. */
void usage_tree_drop_dir(struct usage_tree *t, struct usage_dir *dir);
/* Say whether it is at its limit, or so close that it has refused a write. */
bool usage_dir_is_full(const struct usage_dir *dir);

/* ---- files ---- */

/* Return the directory of one of its names, or NULL. */
struct usage_dir *usage_tree_dir_of_file(const struct usage_tree *t, uint64_t ino);
/* Add a name, which replaces a provisional one, and give all names of the file this size. */
int usage_tree_link(struct usage_tree *t, uint64_t ino, struct usage_dir *dir, uint64_t hash,
                    uint64_t bytes);
/* Move the provisional name to `dir`, which may be NULL. A file with another name gets none. */
int usage_tree_place(struct usage_tree *t, uint64_t ino, struct usage_dir *dir, uint64_t bytes);
/* Remove one name, or all if `dir` is NULL. */
void usage_tree_unlink(struct usage_tree *t, uint64_t ino, const struct usage_dir *dir,
                       uint64_t hash);
void usage_tree_resize(struct usage_tree *t, uint64_t ino, uint64_t bytes);
/* Return a folder above a name of the file that is over its limit, or NULL. */
struct usage_dir *usage_tree_exceeded(const struct usage_tree *t, uint64_t ino);

#endif
