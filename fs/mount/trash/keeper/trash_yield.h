/* trash_yield: deletes the oldest entries of the trash to free space, and logs them. What is held
 * stays. Failure: less is freed.
 *
 * Threads: one; the functions block. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_TRASH_YIELD_H
#define VS_FS_MOUNT_TRASH_KEEPER_TRASH_YIELD_H

#include "fs/mount/inode/vsfs.h"
#include "meta/model/trash.h"

struct trash_yield {
    struct vsfs *fs;
    const _Atomic bool *is_stopping;
    uint64_t small_bytes_left; /* after the last attempt, which is not repeated in vain */
};

/* Free `wanted` bytes of files on the nodes. Returns the bytes that were freed. */
uint64_t trash_yield(struct trash_yield *y, const struct trash_state *s, uint64_t wanted);
/* Keep the small files of the trash from filling the disk of the metadata. */
void trash_yield_small(struct trash_yield *y, const struct trash_state *s);

#endif
