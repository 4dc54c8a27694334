/* trash_yield: purges what the retention rules choose (meta/retention/purge.h), and logs what has
 * given way. Failure: less is freed.
 *
 * Threads: one; the functions block. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_TRASH_YIELD_H
#define VS_FS_MOUNT_TRASH_KEEPER_TRASH_YIELD_H

#include "fs/mount/inode/vsfs.h"
#include "fs/mount/trash/keeper/trash_expiry.h"
#include "meta/model/trash.h"

struct trash_yield {
    struct vsfs *fs;
    struct trash_expiry *expiry; /* has the running time */
    const _Atomic bool *is_stopping;
    uint64_t small_bytes_left; /* after the last attempt, which is not repeated in vain */
};

/* Purge the routine content that has expired, and what must give way in this space. Returns the
 * bytes that were freed. */
uint64_t trash_yield(struct trash_yield *y, struct retention_space space);
/* Report the running time, so that the state shows what may give way now. */
void trash_yield_prove_time(struct trash_yield *y);
/* Keep the small files of the trash from filling the disk of the metadata. */
void trash_yield_small(struct trash_yield *y, const struct trash_state *s);

#endif
