/* trash_room: measures the free space for which the trash gives way.
 *
 * Threads: any; the functions that take `fs` block. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_TRASH_ROOM_H
#define VS_FS_MOUNT_TRASH_KEEPER_TRASH_ROOM_H

#include "fs/mount/inode/vsfs.h"
#include "fs/mount/trash/keeper/yield_debt.h"
#include "meta/model/trash.h"

/* The failure domain with the least free space among those that a new chunk needs. */
struct trash_room {
    uint64_t free_bytes, machine;
    uint64_t wanted_bytes;       /* below this the trash yields; below half of it uploads wait */
    uint64_t file_bytes_per_100; /* so much must be deleted to free 100 bytes there */
    uint64_t total_bytes, device;
};

/* The trash yields before a node counts as full, so that it causes no alert. The result is zeroed
 * if no chunk can be stored. */
struct trash_room trash_room_find(struct store_set *set);
struct trash_room trash_room_refresh(struct vsfs *fs);
/* *ret_node is a node on that file system, or NULL if none is up. */
struct yield_reading trash_room_read_device(struct store_set *set, uint64_t device,
                                            const char **ret_node);

/* Say whether the free space of the library is known: all its nodes are up, and none is a bucket.
 */
bool trash_room_is_known(struct store_set *set);
bool trash_room_has_bucket(struct store_set *set);
/* Estimate the space of the whole library, in bytes of files. Nothing is wanted. */
struct retention_space trash_room_of_library(struct store_set *set, const struct trash_state *s,
                                             uint64_t file_bytes);

#endif
