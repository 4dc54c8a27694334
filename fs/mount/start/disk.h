/* disk: keeps the disk of a node in use for as long as the mount runs (node/store/retry_store.h).
 *
 * A disk that is down is looked for once a second: at the path of its entry in fs->stores, and in
 * the --disk directories. It is recognised by its uuid, so nothing is written to an empty mount
 * point or to another disk. It is opened when its files are the same at two checks in a row, so
 * that a directory is not opened while it is being copied or deleted. */
#ifndef VS_FS_MOUNT_START_DISK_H
#define VS_FS_MOUNT_START_DISK_H

#include "common/base/err.h"
#include "fs/mount/start/path.h"

/* Like data_store_open(), but a directory gets a store in *ret even if the result is negative: one
 * that is down until the disk returns. Otherwise *ret is NULL after an error. */
int data_disk_open(struct vsfs *fs, const struct ns_node *node, const char *path,
                   struct chunk_store **ret, char why[VS_WHY_BYTES]);

/* The result of data_store_locate() and data_disk_open() for one node. */
struct disk_opening {
    char path[DATA_PATH_BYTES];
    struct chunk_store *store;
    char why[VS_WHY_BYTES];
    int status;
    /* private from here on */
    struct vsfs *fs;
    const struct ns_node *node;
    struct vs_job job;
};

/* Locate and open the nodes, the disks in parallel, because each takes seconds to load its index.
 * `ret` has `count` elements. */
void data_disks_open(struct vsfs *fs, const struct ns_node nodes[], unsigned count,
                     struct disk_opening ret[]);

/* Like store_set_close(), but the disks in parallel, because each may have to spin up. */
void data_disks_close(struct store_set *stores);

/* Start to spin up the mount's own idle disks, and do not wait for them. */
void data_disks_wake(struct vsfs *fs);

/* Return the time that the disks of the nodes may need to spin up; 0 if all are awake. */
unsigned data_disks_spin_up_ms(struct vsfs *fs);

#endif
