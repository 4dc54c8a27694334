/* dir_view: a cache of directory attributes and of missing names, for a mount whose cluster is
 * changed by other mounts, too. Creating a file needs both, while the kernel holds the lock of the
 * directory.
 *
 * Happy path: the answer of a strict (linearizable) read is cached. Files that this mount creates
 * in the directory are added to the cached attributes. These are valid while the cache guard is
 * live (fs/inode/cache_guard.h) and no other mount has changed the directory. Failure: any other
 * change of directories by this mount, or a create without an answer, makes cached attributes
 * invalid. If files are created at the same time, their order is unknown, so after the last one the
 * attributes are read again.
 *
 * A missing name is cached for the open(2) that follows: the kernel looks a name up before it
 * creates the file. The entry is used once, within DIR_VIEW_ABSENT_NS.
 *
 * Both kinds are in hash tables of DIR_VIEW_SLOTS slots; a collision costs one more read. Every
 * function allows NULL, and then nothing is cached.
 *
 * Threads: any. Its lock is the innermost one. */
#ifndef VS_FS_INODE_DIR_VIEW_H
#define VS_FS_INODE_DIR_VIEW_H

#include "fs/inode/cache_guard.h"
#include "meta/model/types.h"

#define DIR_VIEW_SLOTS     256
#define DIR_VIEW_ABSENT_NS (100 * VS_NS_PER_MS)

struct dir_view;
struct stat_ahead;

/* `guard` and `clock` must stay valid until dir_view_free(). The only error is -ENOMEM. */
int dir_view_new(struct dir_view **ret, const struct cache_guard *guard,
                 const struct vs_clock *clock);
void dir_view_free(struct dir_view *v); /* NULL is allowed. */

/* Return the prefetched entries (fs/inode/stat_ahead.h), or NULL. dir_view_end() invalidates those
 * that this mount changes. */
struct stat_ahead *dir_view_stat_ahead(struct dir_view *v);

/* The state before a request to the metadata. It shows later whether something has changed
 * meanwhile. */
struct dir_view_moment {
    uint64_t since; /* value of cache_guard_moment() */
    uint64_t changes, made;
};
struct dir_view_moment dir_view_moment(struct dir_view *v, uint64_t dir);

/* Cache the answer of a strict read of a directory. */
void dir_view_cache_attr(struct dir_view *v, const struct dir_view_moment *m,
                         const struct ns_attr *dir);
/* Return the cached attributes of a directory, and the moment from which the kernel may cache them.
 * False: they are not cached. */
bool dir_view_attr(struct dir_view *v, uint64_t dir, struct ns_attr *ret, uint64_t *ret_since);

/* Cache that a strict read found no such name. */
void dir_view_missing(struct dir_view *v, const struct dir_view_moment *m, uint64_t dir,
                      const char *name, size_t len);
/* Say whether the name was missing a moment ago. Each cache entry is used only once. */
bool dir_view_take_missing(struct dir_view *v, uint64_t dir, const char *name, size_t len);

/* Call dir_view_begin() before a change by this mount is submitted, and dir_view_end() with its
 * answer. `is_file` says that e->ino is certainly no directory. */
enum dir_view_change {
    DIR_VIEW_NOTHING, /* It changes no directory. */
    DIR_VIEW_MAKES,   /* It creates one file in one directory. */
    DIR_VIEW_ANY,
};
enum dir_view_change dir_view_begin(struct dir_view *v, const struct ns_entry *e, bool is_file);
void dir_view_end(struct dir_view *v, enum dir_view_change what, const struct ns_entry *e,
                  const struct ns_answer *a);

#endif
