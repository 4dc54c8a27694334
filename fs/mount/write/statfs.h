/* statfs: the used and free space that df shows.
 *
 * Threads: those of fs->ops, because statfs_fill() may block. */
#ifndef VS_FS_MOUNT_WRITE_STATFS_H
#define VS_FS_MOUNT_WRITE_STATFS_H

#include "fs/mount/inode/vsfs.h"
#include <sys/statvfs.h>

/* A store that accepts puts. */
struct statfs_store {
    uint64_t domain; /* failure domain, which gets at most one fragment of a chunk */
    /* the file system of the store, whose space all stores on it share */
    uint64_t device, free_bytes;
    uint64_t machine; /* gets at most m fragments of a chunk; 0: there is no such limit */
};

/* Return how many bytes of film still fit. `up` of `total` failure domains have a store that
 * accepts puts. Pure. */
uint64_t statfs_film_bytes(const struct statfs_store *stores, unsigned count, unsigned up,
                           unsigned total);

/* The same for these stores, as they are now. */
uint64_t statfs_free_bytes(struct store_set *set);

/* The same two for exactly the scheme `red`. */
uint64_t statfs_room(const struct statfs_store *stores, unsigned count,
                     const struct vs_redundancy *red);
uint64_t statfs_scheme_bytes(struct store_set *set, const struct vs_redundancy *red);

/* The same for the scheme that new files get, which is read from the metadata. */
uint64_t statfs_new_file_bytes(struct vsfs *fs);

/* Set all fields, f_bsize and f_namemax included.
 * `dir` is the inode that was asked about, or 0 for the library (trash_keeper_df_bytes()). */
int statfs_fill(struct vsfs *fs, uint64_t dir, struct statvfs *ret);

#endif
