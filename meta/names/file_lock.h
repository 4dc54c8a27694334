/* file_lock: the advisory locks of one file in a cluster, and their encoding.
 *
 * A lock belongs to a *holder*: a number that its mount gives to one process (fcntl) or one open
 * file (flock, open file description locks). The rules are those of fcntl(2). A flock(2) lock
 * covers the whole file and, as on ext4, conflicts only with its own kind.
 *
 * A lock is *lost* when another mount was granted a conflicting one after the lease of its mount
 * had expired. It conflicts with nothing, and stays in the list until its holder releases it, so
 * that the holder cannot continue unaware (meta/names/locks.h).
 *
 * Pure. docs/FORMAT.md has the bytes. */
#ifndef VS_META_NAMES_FILE_LOCK_H
#define VS_META_NAMES_FILE_LOCK_H

#include "common/base/buf.h"
#include <stddef.h>
#include <stdint.h>

#define FILE_LOCKS_MAX   1024                  /* on one file */
#define FILE_LOCK_END    ((uint64_t)INT64_MAX) /* as `last`: however far the file grows */
/* Clients read the locks of a file as this attribute. It lacks those of expired mounts. No system
 * call reaches it, because it is in no namespace. */
#define FILE_LOCKS_XATTR "locks"

enum file_lock_type { FILE_LOCK_NONE, FILE_LOCK_SHARED, FILE_LOCK_EXCLUSIVE };

struct file_lock {
    uint64_t mount, holder;
    uint64_t first, last; /* bytes, inclusive */
    uint32_t pid;         /* on the machine of `mount` */
    uint8_t type;         /* enum file_lock_type; NONE only in a request, which then unlocks */
    bool is_flock;
    bool is_lost;
};

struct file_locks {
    size_t count;
    struct file_lock at[FILE_LOCKS_MAX + 2]; /* A change adds two at most before it is checked. */
};

bool file_lock_same_holder(const struct file_lock *a, const struct file_lock *b);
bool file_lock_conflicts(const struct file_lock *held, const struct file_lock *wanted);
/* Return the first lock that conflicts with `wanted`, or NULL. */
const struct file_lock *file_locks_find_conflict(const struct file_locks *locks,
                                                 const struct file_lock *wanted);

/* Replace what the holder of `wanted` has in its range. The caller has resolved all conflicts.
 * -ENOLCK: there would be more than FILE_LOCKS_MAX, and `locks` must not be used any more. */
int file_locks_set(struct file_locks *locks, const struct file_lock *wanted);

/* Append a list. -ENOMEM. */
int file_locks_encode(const struct file_lock *locks, size_t count, struct vs_buf *ret);
/* Return the number of locks, which is at most `max`. -VS_ECORRUPT, -VS_ENEWER. */
int file_locks_decode(const void *bytes, size_t len, struct file_lock *ret, size_t max);

#endif
