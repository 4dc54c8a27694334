/* stat_ahead: directory entries with their attributes, prefetched for a program that looks up many
 * names of one directory. Without it each lookup on a cluster is a request to the metadata.
 *
 * Happy path: after every STAT_AHEAD_MISSES lookups in a directory that needed a request, the
 * caller reads the next page of that directory, and adds it here. So the extra work is bounded by
 * that of the lookups, however large the directory is. Each entry answers one lookup, after which
 * the kernel caches it. Missing names are never cached.
 *
 * An entry is valid under the conditions of the kernel's cache: the cache guard is live
 * (fs/inode/cache_guard.h), and neither another mount nor this one has changed its name or inode
 * since the page was requested. Failure: without memory or a valid entry, the lookup is a request.
 *
 * It holds at most STAT_AHEAD_ENTRIES_MAX entries of STAT_AHEAD_DIRS directories, and evicts the
 * least recently used directory.
 *
 * Threads: any. Its lock is the innermost one. */
#ifndef VS_FS_INODE_STAT_AHEAD_H
#define VS_FS_INODE_STAT_AHEAD_H

#include "fs/inode/cache_guard.h"
#include "meta/model/types.h"

#define STAT_AHEAD_MISSES      8
#define STAT_AHEAD_PAGE        512 /* entries per request */
#define STAT_AHEAD_DIRS        8
#define STAT_AHEAD_ENTRIES_MAX 16384

struct stat_ahead;

/* `guard` must stay valid until stat_ahead_free(). The only error is -ENOMEM. */
int stat_ahead_new(struct stat_ahead **ret, const struct cache_guard *guard);
void stat_ahead_free(struct stat_ahead *s); /* NULL is allowed. */

/* Remove the entry of a name, and return its attributes and the value of cache_guard_moment() from
 * before they were read. False: there is no valid entry. */
bool stat_ahead_take(struct stat_ahead *s, uint64_t dir, const char *name, size_t len,
                     struct ns_attr *ret, uint64_t *ret_since);

/* A page that is being read: up to STAT_AHEAD_PAGE entries of `dir` after `cookie`. */
struct stat_ahead_page {
    uint64_t dir, cookie;
    uint64_t since, changes; /* private to stat_ahead.c */
};
/* Count a lookup that found `ino` with a request. True: the caller must read the page `ret` with a
 * strict read, and then call stat_ahead_add(), with a `count` of 0 after an error. */
bool stat_ahead_count_miss(struct stat_ahead *s, uint64_t dir, uint64_t ino,
                           struct stat_ahead_page *ret);
void stat_ahead_add(struct stat_ahead *s, const struct stat_ahead_page *page,
                    const struct ns_dirent *entries, uint32_t count);

/* This mount may have changed an inode (0 is ignored), or any name and inode. Call these when the
 * change has ended, before the kernel learns of it. */
void stat_ahead_note_inode(struct stat_ahead *s, uint64_t ino);
void stat_ahead_note_all(struct stat_ahead *s);

#endif
