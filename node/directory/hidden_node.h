/* hidden_node: finds a node whose directory is hidden, because a file system was mounted over it or
 * over one of its parents. Such a node looks like a replaced disk, but its data is intact.
 *
 * Happy path: it is read through a detached clone of the mount below, which no other process sees.
 * Failure: nothing is found without CAP_SYS_ADMIN, or if the node's own file system has the same
 * mount point as the one on top.
 *
 * Threads: any that may block. */
#ifndef VS_NODE_DIRECTORY_HIDDEN_NODE_H
#define VS_NODE_DIRECTORY_HIDDEN_NODE_H

#include "common/base/id.h"
#include "common/os/mount_table.h"

/* The `why` in the health of such a node begins with these words. */
#define HIDDEN_NODE_WORDS "another mount hides its directory"

/* Return whether `path` would hold a node if its present file system were unmounted. */
bool hidden_node_find(const char *path, struct vs_id *ret_uuid);
/* The same for a path that is resolved. It does not touch the file system on top. */
bool hidden_node_find_below(const struct mount_place *place, struct vs_id *ret_uuid);

#endif
