/* volume: what a source's file system, with its snapshots and clones, means for a copy.
 *
 * Failure: what cannot be examined counts as an ordinary directory, or as not shared.
 * Threads: one for each struct copy_volumes. */
#ifndef VS_FS_ADMIN_COPY_VOLUME_H
#define VS_FS_ADMIN_COPY_VOLUME_H

#include <stdint.h>
#include <sys/stat.h>

#define COPY_VOLUMES_MAX       256
#define COPY_VOLUME_UUID_BYTES 16

/* The writable btrfs subvolumes that a scan has met. */
struct copy_volumes {
    uint8_t uuids[COPY_VOLUMES_MAX][COPY_VOLUME_UUID_BYTES];
    unsigned count;
};

/* Whether a directory with this inode number may be the top of a subvolume. */
bool copy_volume_is_possible(uint64_t inode);
/* Note the open directory, if it is a writable subvolume. */
void copy_volume_note(struct copy_volumes *v, int fd);
/* Whether the open directory `name` is a btrfs snapshot, or snapper's subvolume for them. A
 * writable snapshot counts only if its original was noted, because after a rollback it is the live
 * data. */
bool copy_volume_is_snapshot(const struct copy_volumes *v, int fd, const char *name);
/* Whether it is what a snapshot shows for a nested subvolume. All of these have one inode number.
 */
bool copy_volume_is_placeholder(const struct stat *st);

/* Whether it is on NFS or SMB. They refuse a lease unless the server has delegated the file, so a
 * refusal does not show a writer. */
bool copy_volume_is_remote(int fd);

/* Whether files on this file system can share their blocks, and say so. */
bool copy_volume_can_share(int fd);
/* Return the bytes of an open file that a snapshot or clone has too. Deleting it leaves them. */
uint64_t copy_volume_shared_bytes(int fd);

#endif
