/* members: adds, replaces, drains and removes stores while the mount runs.
 *
 * Happy path: the change is recorded in the metadata, then the store is used or not any more. Lost
 * fragments are rebuilt and others moved in the background (meta/repair/heal.h). Failure: `why` is
 * a sentence that says what to do, and nothing has changed.
 *
 * Adding a directory that holds the disk of a node that is down, or replacing that node by it, uses
 * the disk again with its fragments.
 *
 * In a cluster only data_member_set() works, because a mount cannot start or end the processes of
 * the nodes. If the cluster has metadata replicas, it cannot remove a node either.
 *
 * Threads: any that may block, such as ops threads and the start of a mount. */
#ifndef VS_FS_START_MEMBERS_H
#define VS_FS_START_MEMBERS_H

#include "fs/start/dir.h"

#define DATA_MEMBER_NAME_BYTES 64

/* Add a store in the directory `path`, which must exist and be empty, or in a bucket. `domain` is
 * its failure domain; NULL: it has one of its own. `name` gets the name of its node. */
int data_member_add(struct vsfs *fs, const char *path, const char *domain,
                    char name[DATA_MEMBER_NAME_BYTES], char why[DATA_DIR_WHY_BYTES]);

/* Replace the store of node `name` by a new one in the directory `path`, which must exist and be
 * empty. -EBUSY: the old store works, is writable and has fragments. */
int data_member_replace(struct vsfs *fs, const char *name, const char *path,
                        char why[DATA_DIR_WHY_BYTES]);

/* Change the state of a node: NS_NODE_DRAINING empties its store, NS_NODE_IN lets it take new
 * fragments again, NS_NODE_GONE removes it for ever. -EBUSY: only a store that is empty and
 * draining, down, or on a read-only file system can be removed. */
int data_member_set(struct vsfs *fs, const char *name, enum ns_node_state state,
                    char why[DATA_DIR_WHY_BYTES]);

#endif
