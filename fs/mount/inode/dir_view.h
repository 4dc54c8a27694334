/* dir_view: what a mount knows of directories while other mounts change the same cluster: their
 * attributes, missing names, and prefetched entries. Each saves a request to the metadata.
 *
 * All come from strict (linearizable) reads, and share one rule: they are valid while the cache
 * guard is live (fs/mount/inode/cache_guard.h), and neither another mount nor this one has changed
 * what they describe since they were requested. Without memory or a valid entry, the caller asks.
 *
 * - Attributes: files that this mount creates are added to them. If files are created at the same
 *   time, their order is unknown, so after the last one the attributes are read again.
 * - A missing name serves the open(2) that follows its lookup, within DIR_VIEW_ABSENT_NS.
 * - After every DIR_VIEW_MISSES lookups in a directory that needed a request, the caller reads its
 *   next page, so the extra work is bounded by that of the lookups. Each entry answers one lookup,
 *   after which the kernel caches it. The least recently used directory is evicted.
 *
 * Every function allows NULL, and then nothing is cached.
 *
 * Threads: any. Its lock is the innermost one. */
#ifndef VS_FS_MOUNT_INODE_DIR_VIEW_H
#define VS_FS_MOUNT_INODE_DIR_VIEW_H

#include "fs/mount/inode/cache_guard.h"
#include "meta/model/types.h"

#define DIR_VIEW_SLOTS                                                                             \
    256 /* for attributes, and for missing names; a collision costs a request                      \
         */
#define DIR_VIEW_MISSES      8
#define DIR_VIEW_PAGE        512 /* entries per request */
#define DIR_VIEW_AHEAD_DIRS  8
#define DIR_VIEW_ENTRIES_MAX 16384
#define DIR_VIEW_ABSENT_NS   (100 * VS_NS_PER_MS)

struct dir_view;

/* `guard` and `clock` must stay valid until dir_view_free(). The only error is -ENOMEM. */
int dir_view_new(struct dir_view **ret, const struct cache_guard *guard,
                 const struct vs_clock *clock);
void dir_view_free(struct dir_view *v); /* NULL is allowed. */

/* The state before a request to the metadata. It shows later whether something has changed
 * meanwhile. */
struct dir_view_moment {
    uint64_t since; /* value of cache_guard_moment() */
    uint64_t changes, made, notes;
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

/* Remove the prefetched entry of a name, and return its attributes and the moment from which the
 * kernel may cache them. False: there is no valid one. */
bool dir_view_take_entry(struct dir_view *v, uint64_t dir, const char *name, size_t len,
                         struct ns_attr *ret, uint64_t *ret_since);

/* A page that is being read: up to DIR_VIEW_PAGE entries of `dir` after `cookie`. */
struct dir_view_page {
    uint64_t dir, cookie;
    struct dir_view_moment moment;
};
/* Count a lookup that found `ino` with a request. True: the caller must read the page `ret` with a
 * strict read, and then call dir_view_add_page(), with a `count` of 0 after an error. */
bool dir_view_count_miss(struct dir_view *v, uint64_t dir, uint64_t ino, struct dir_view_page *ret);
void dir_view_add_page(struct dir_view *v, const struct dir_view_page *page,
                       const struct ns_dirent *entries, uint32_t count);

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

/* Say whether this change may add, remove or replace a name. */
bool dir_view_may_change_names(const struct ns_entry *e);

#endif
