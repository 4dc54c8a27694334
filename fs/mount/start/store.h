/* store: finds, identifies, opens and formats the stores that the mount itself uses. The path of
 * one is a directory, or a bucket of an object store (node/s3/place.h, the full form). */
#ifndef VS_FS_MOUNT_START_STORE_H
#define VS_FS_MOUNT_START_STORE_H

#include "common/base/err.h"
#include "fs/mount/start/path.h"

#define DATA_STORE_LINKS "disks" /* directory of symbolic links below DATA */

/* Return the absolute path of a node: the recorded one if that is absolute, otherwise one below the
 * data directory. */
void data_store_path(const struct vsfs *fs, const struct ns_node *node, char path[DATA_PATH_BYTES]);

/* Record `path` as the place of the node's store. If it is too long for the record, DATA/disks/NAME
 * is recorded, a symbolic link to it. Negative errno. */
int data_store_place(const struct vsfs *fs, struct ns_node *node, const char *path);

/* Find the store with this uuid: in a --disk directory that has it, otherwise at the recorded
 * path. */
void data_store_locate(const struct vsfs *fs, const struct ns_node *node,
                       char path[DATA_PATH_BYTES]);

/* Open the store of `node` at `path`. If the result is negative, `why` is a sentence. One in a
 * bucket is down until it has answered: store_set_refresh() waits for that. */
int data_store_open(struct vsfs *fs, const struct ns_node *node, const char *path,
                    struct chunk_store **ret, char why[VS_WHY_BYTES]);

/* Make an empty store in `path`, with a new uuid that is written to node->uuid. */
int data_store_format(struct vsfs *fs, struct ns_node *node, const char *path,
                      char why[VS_WHY_BYTES]);

/* Read the cluster and the uuid of the store in this directory. Negative errno: there is no store,
 * or it cannot be read. */
int data_store_identify(const char *path, struct vs_id *ret_cluster, struct vs_id *ret_uuid);

/* Say whether this directory has a store, or a file that cannot be read. */
bool data_store_exists(const char *path);

/* Say whether this directory has the store with that cluster and uuid. */
bool data_store_is(const char *path, const struct vs_id *cluster, const struct vs_id *uuid);

/* Empty a directory that was formatted for `cluster` and never used. Returns 0 also if there is no
 * store. -ENOTEMPTY: the store has been written to; -ESTALE: it belongs to another cluster. */
int data_store_unformat(const char *path, const struct vs_id *cluster);

/* Register a node, or its new place or uuid, in the metadata. This blocks. */
int data_store_record(struct vsfs *fs, const struct ns_node *node);

#endif
