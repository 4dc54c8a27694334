/* tree_walk: visits the names below a directory of the metadata, depth first.
 *
 * A directory comes before its contents, and its names come in the order of their creation. The
 * walk is not atomic: a name that is moved meanwhile may be visited twice, or not at all. A
 * directory that is removed meanwhile is empty.
 *
 * Threads: any; it waits for the metadata. */
#ifndef VS_META_CLIENT_TREE_WALK_H
#define VS_META_CLIENT_TREE_WALK_H

#include "meta/client/client.h"

/* Ends a walk through damaged metadata that has a cycle. */
#define TREE_WALK_DEPTH_MAX 65536

/* Valid during one call of `visit`. */
struct tree_walk_entry {
    uint64_t dir; /* the inode of the directory that has the name */
    const struct ns_dirent *dirent;
    const char *path; /* relative to the top, without a leading slash; ends with a NUL */
    size_t path_len;
    unsigned depth; /* 1 for a name in the top directory */
    bool is_pruned; /* `visit` sets this to skip the contents of a directory. */
};

struct tree_walk {
    struct meta_client *meta;
    bool with_attr; /* Otherwise dirent->attr has only the inode and the type. */
    /* Any result but 0 ends the walk, and is its result. */
    int (*visit)(void *arg, struct tree_walk_entry *entry);
    /* A directory cannot be listed; -ELOOP if it is too deep. 0 skips the rest of it, and any other
     * result ends the walk. If this is NULL, the error ends the walk. */
    int (*on_error)(void *arg, int err);
    void *arg;
};

/* Returns 0, the result of a callback, or an error. The top itself is not visited. */
int tree_walk_run(const struct tree_walk *walk, uint64_t top);

/* Visit only the names in `dir`, without `path`. Every error ends this, also -ENOENT. */
int tree_walk_list(const struct tree_walk *walk, uint64_t dir);

#endif
