/* listing_cache: decides whether the kernel may serve a directory's listing from its page cache
 * (FOPEN_CACHE_DIR).
 *
 * The kernel notices only the changes that pass through it. Publication, the trash and other mounts
 * change names without it. So any change of a name, in any directory, starts a new epoch:
 *
 * - An opendir keeps the cached listing only if it was read to its end in this epoch.
 * - A handle that is open during a change becomes stale. It may rewind, and may still add old
 *   entries to the cache. So its listing is dropped at the change, and again whenever it reaches
 *   the end. Meanwhile, new handles of that directory do not use the cache.
 *
 * Threads: any. `drop` is called with the cache's lock held, and must not block. */
#ifndef VS_FS_MOUNT_INODE_LISTING_CACHE_H
#define VS_FS_MOUNT_INODE_LISTING_CACHE_H

#include "common/base/clock.h"
#include "common/base/list.h"
#include <stdint.h>

/* Well below the time for which the kernel caches attributes. After that time, `ls -l` needs the
 * attributes that come with an uncached listing, or it would request them one by one. */
#define LISTING_CACHE_NS (600 * VS_NS_PER_S)

struct listing_cache;

/* The state of one directory; it starts zeroed. The cache's lock guards it. */
struct listing_dir {
    uint64_t epoch;   /* in which the cached listing was read */
    int64_t until_ns; /* when that listing expires */
    unsigned stale_handles;
};

/* An open directory that uses the cache. Private; zeroed, it is one that does not. */
struct listing_handle {
    struct listing_dir *dir;
    uint64_t ino;
    bool is_stale;
    struct vs_list link; /* unless it is stale */
};

enum listing_mode {
    LISTING_UNCACHED, /* The handle must not use the cache. */
    LISTING_FILL,     /* The kernel must drop the cached listing, and may cache a new one. */
    LISTING_KEEP,     /* The cached listing is current. */
};

/* Invalidates the listing of a directory in the kernel, soon. */
typedef void listing_drop_fn(void *arg, uint64_t ino);

/* The only error is -ENOMEM. */
int listing_cache_new(struct listing_cache **ret, listing_drop_fn *drop, void *arg);
void listing_cache_free(struct listing_cache *c); /* NULL is allowed. */

/* Say whether the kernel with this `uname -r` obeys LISTING_FILL. */
bool listing_cache_supports_kernel(const char *release);

/* Register a handle of the directory `ino`. `h` is zeroed, and `dir` stays valid until
 * listing_cache_close(). */
enum listing_mode listing_cache_open(struct listing_cache *c, struct listing_handle *h,
                                     struct listing_dir *dir, uint64_t ino, int64_t now_ns);

/* The next three functions ignore a handle that does not use the cache. */

/* The listing that the handle reads must not be served again. */
void listing_cache_reject(struct listing_cache *c, struct listing_handle *h);
/* The kernel has received all entries, and is about to learn that there are no more. */
void listing_cache_complete(struct listing_cache *c, struct listing_handle *h, int64_t now_ns);
void listing_cache_close(struct listing_cache *c, struct listing_handle *h);

/* A name may have changed. Call this after the change, and before it is acknowledged. NULL is
 * allowed. */
void listing_cache_note_change(struct listing_cache *c);

#endif
