/* setup: the first start of a data directory, which makes a new cluster, its stores and its
 * metadata.
 *
 * Happy path: DATA/setup is written, with the uuid of the new cluster; stores and metadata are
 * made; DATA/setup is removed last, and only then are requests served. Failure: a failed or
 * interrupted start leaves DATA/setup. The next start removes the files of that attempt, and begins
 * again. A store that was written to since is never removed: the start is refused, with a
 * sentence. */
#ifndef VS_FS_MOUNT_START_SETUP_H
#define VS_FS_MOUNT_START_SETUP_H

#include "common/base/err.h"
#include "fs/mount/start/dir.h"
#include "fs/mount/start/path.h"

/* Return the number of nodes of a new cluster. */
unsigned data_setup_count(const struct vsfs *fs);
/* Make the record of the node number `n`, from 1 on, whose store is below the data directory. */
void data_setup_node(unsigned n, struct ns_node *node);
/* Return the directory of its store: its --disk, or the one below the data directory. */
void data_setup_place(const struct vsfs *fs, unsigned n, char path[DATA_PATH_BYTES]);

/* Say whether a first start was interrupted, so that data_setup_undo() must remove its files. */
bool data_setup_pending(const struct vsfs *fs);
int data_setup_undo(struct vsfs *fs, char why[VS_WHY_BYTES]);
/* Make stores and metadata, and set d->meta, fs->cluster and fs->meta. */
int data_setup_create(struct data_dir *d, struct vsfs *fs, char why[VS_WHY_BYTES]);

#endif
