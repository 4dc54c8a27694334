/* cache_guard: decides whether the kernel may cache an answer while other mounts change the same
 * cluster.
 *
 * Happy path: the change feed (fs/mount/peers/feed_follow.h) notes each change of another mount
 * here, then invalidates it in the kernel. While the feed is at most CACHE_GUARD_LIVE_NS behind,
 * the guard is live, and answers may be cached for long. Changes may arrive while an answer is
 * computed. So the answer has the moment at which it began, and may not be cached if its inode or
 * name was noted since. Failure: when the feed is further behind, no answer may be cached.
 *
 * Notes are in a hash table of CACHE_GUARD_SLOTS slots; a collision only prevents that an answer is
 * cached. Functions that return something allow NULL, which means that no other mount changes the
 * cluster.
 *
 * Threads: notes come from one thread, all other calls from any. */
#ifndef VS_FS_MOUNT_INODE_CACHE_GUARD_H
#define VS_FS_MOUNT_INODE_CACHE_GUARD_H

#include "common/base/clock.h"
#include <stddef.h>
#include <stdint.h>

#define CACHE_GUARD_SLOTS   8192
#define CACHE_GUARD_LIVE_NS (900 * VS_NS_PER_MS) /* leaves time to notify the kernel within 1 s */

struct cache_guard;

int cache_guard_new(struct cache_guard **ret, const struct vs_clock *clock);
void cache_guard_free(struct cache_guard *g); /* NULL is allowed. */

/* Return the current moment. Call this before a request to the metadata. */
uint64_t cache_guard_moment(const struct cache_guard *g);
/* Say whether the kernel may cache an answer that began at `since`. Call this after the kernel's
 * new reference was counted. */
bool cache_guard_inode(const struct cache_guard *g, uint64_t ino, uint64_t since);
bool cache_guard_name(const struct cache_guard *g, uint64_t dir, const char *name, size_t len,
                      uint64_t since);
/* Say whether the change feed is recent enough to cache answers. */
bool cache_guard_is_live(const struct cache_guard *g);

/* Another mount has changed this inode or name. Call this before the kernel is notified. */
void cache_guard_note_inode(struct cache_guard *g, uint64_t ino);
void cache_guard_note_name(struct cache_guard *g, uint64_t dir, const char *name, size_t len);
/* Other mounts may have changed everything. */
void cache_guard_note_all(struct cache_guard *g);

/* All changes from before the time `at_ns` have been received; 0 means that changes were missed. */
void cache_guard_renew(struct cache_guard *g, int64_t at_ns);
/* Return the time until which the guard is live. */
int64_t cache_guard_until_ns(const struct cache_guard *g);

#endif
