/* mount_id: the number that identifies a mount to the metadata, kept in DATA/mount.id as 16 hex
 * digits.
 *
 * Upload sessions have the number of their mount. So the next start on the same directory aborts
 * those that were left open, but not those of other mounts. Happy path: the number is read from the
 * file. Failure: if the file is missing or invalid, a new random number is made, which is durable
 * before it is used. The metadata aborts the sessions of the old number when they have been silent
 * for long.
 *
 * Threads: one at a time, which holds the lock of the directory. */
#ifndef VS_FS_MOUNT_PEERS_MOUNT_ID_H
#define VS_FS_MOUNT_PEERS_MOUNT_ID_H

#include "fs/mount/inode/vsfs.h"

/* The number is never 0. */
int mount_id_take(const struct vsfs *fs, uint64_t *ret);

/* Parse the text of the file. 0: it is no number that this program has written. */
uint64_t mount_id_parse(const char *text);

#endif
