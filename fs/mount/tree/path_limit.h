/* path_limit: keeps paths short enough for the trash, which records at most TRASH_PATH_BYTES_MAX,
 * and directories shallow enough for changes to be cheap, each of which walks up to the root.
 *
 * Paths are relative to the top of the library. The limit for a directory leaves space for any name
 * in it, so a moved directory is checked without reading the names of its files. A name that is
 * already beyond the limits may stay, and move to any place that is neither deeper nor longer.
 *
 * Happy path: the last known names of the directories above give the answer without a request. They
 * are old if another mount has moved one, so a refusal is confirmed by the metadata. Failure modes:
 * -ENAMETOOLONG, and the errors of the metadata.
 *
 * Threads: ops threads; the calls may wait for the metadata. */
#ifndef VS_FS_MOUNT_TREE_PATH_LIMIT_H
#define VS_FS_MOUNT_TREE_PATH_LIMIT_H

#include <stddef.h>
#include <stdint.h>

#define PATH_LIMIT_DIR_DEPTH_MAX 256
#define PATH_LIMIT_DIR_BYTES_MAX 3800

struct ns_attr;
struct vsfs;

/* A name of `len` bytes in the directory `dir`. */
struct path_limit_name {
    uint64_t dir;
    size_t len;
};

int path_limit_check_new(struct vsfs *fs, struct path_limit_name at, bool is_dir);

/* `moved` has the attributes of a directory; for a file they may be zero. If a directory gets a
 * deeper or longer path, this lists those directories below it that have subdirectories. */
int path_limit_check_move(struct vsfs *fs, const struct ns_attr *moved, struct path_limit_name from,
                          struct path_limit_name to);

#endif
