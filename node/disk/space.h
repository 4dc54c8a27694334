/* space: how much of its file system a store may use.
 *
 * Files leave a reserve free. The snapshot and log of the metadata may take half of it, so that a
 * full library still records its changes. Deletes may take all of it, because they free space.
 *
 * A file system may refuse space that statfs(2) shows as free, above all at a quota. The store then
 * reports itself as full, and counts only what is freed afterwards. It tests from time to time
 * whether that limit is gone.
 *
 * Threads: any, unless stated otherwise. */
#ifndef VS_NODE_DISK_SPACE_H
#define VS_NODE_DISK_SPACE_H

#include "common/os/file_io.h"

struct sb_store;

enum sb_space_use { SB_FOR_FILES, SB_FOR_METADATA, SB_FOR_DELETES };

/* s->lock guards it. */
struct sb_limit {
    uint64_t unusable_bytes; /* of the free space of the file system; 0: no limit is known */
    int64_t probe_ns, pause_ns;
};

/* Return the number of free bytes that this use must leave on the disk. */
uint64_t sb_space_reserve(const struct sb_store *s, const struct vs_io_space *space,
                          enum sb_space_use use);
/* Return the free bytes for files, without preallocated ones. The caller holds s->lock. */
uint64_t sb_space_free_bytes(const struct sb_store *s);
/* The file system has refused up to `bytes` for a file. */
void sb_space_note_refusal(struct sb_store *s, uint64_t bytes);
/* Test the limit if that is due. Only the commit thread calls this, without a lock. */
void sb_space_check_limit(struct sb_store *s);

#endif
