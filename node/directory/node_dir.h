/* node_dir: which directory is a node's, whether one may be created there, and whether it may be
 * deleted afterwards.
 *
 * Happy path: a node is created in a directory that is empty, apart from lost+found, on a mounted
 * disk. Failure: a directory that cannot be read is neither empty nor deletable.
 *
 * Threads: any that may block, because a disk may have to spin up. */
#ifndef VS_NODE_DIRECTORY_NODE_DIR_H
#define VS_NODE_DIRECTORY_NODE_DIR_H

#include "common/base/err.h"
#include "common/base/id.h"
#include <limits.h>

#define NODE_DIR_HIDDEN    ".node"     /* the node of a disk that also has other files */
#define NODE_DIR_NAME_FILE "node.name" /* written by vstack-node */

/* Read the uuid of the node in this directory, and write nothing. -ENOENT: there is none. */
int node_dir_identify(const char *path, struct vs_id *ret_uuid);

/* Return the directory that a user means by `dir`: DIR/.node in `buffer`, if that exists and `dir`
 * is no node itself. Otherwise, and for a bucket, return `dir`. */
const char *node_dir_resolve(const char *dir, char buffer[PATH_MAX]);

/* Check that the file system of `path` can hold a new node. -ENODEV: /etc/fstab expects a disk
 * there that is not mounted. -ELOOP: it is in a V-Stack library or a mergerfs pool. */
int node_dir_check_disk(const char *path, char why[VS_WHY_BYTES]);

/* Return 1 if the directory is empty, apart from lost+found and what an interrupted
 * sb_store_format() leaves; 0 if it is not; or a negative errno. `path` is relative to `at_fd`.
 * `ret_other` may be NULL; it gets the name of another entry. */
int node_dir_is_unused(int at_fd, const char *path, char ret_other[NAME_MAX + 1]);

enum node_dir_content {
    NODE_DIR_UNKNOWN,   /* It cannot be read, or does not hold that node. */
    NODE_DIR_ONLY_NODE, /* Everything in it was written by that node. */
    NODE_DIR_MIXED,     /* It holds that node, and also the entry `ret_other`. */
};

/* Find out what `path` holds besides the node with this uuid. */
enum node_dir_content node_dir_inspect(const char *path, const struct vs_id *uuid,
                                       char ret_other[NAME_MAX + 1]);

#endif
