/* restore_nodes: adds the nodes that joined a library after its backup to the restored metadata.
 *
 * Happy path: nodes of the library are searched at the recorded paths, in directories whose path
 * differs from one of them in its last or last but one name (/mnt/disk6 for /mnt/disk1), and at the
 * paths that the user gives. An unknown one at a recorded path replaces the node that was there;
 * any other gets the next number. Failure: a given path without such a node is an error. The nodes
 * of a cluster are not searched, because they register themselves.
 *
 * The call blocks, and changes nothing on the nodes. */
#ifndef VS_META_RESCUE_RESTORE_NODES_H
#define VS_META_RESCUE_RESTORE_NODES_H

#include "common/base/err.h"
#include "meta/kv/kv.h"
#include "meta/rescue/node_search.h"
#include "meta/rescue/restore.h"

/* Returns the number of node records that were added or changed, or a negative code; `why` is a
 * sentence if a given path is the cause. */
int restore_nodes_find(struct kv *ns, const struct meta_restore_config *config,
                       char why[VS_WHY_BYTES]);
/* Record where these nodes are now, in the namespace of `meta_dir`, and search no further. */
int restore_nodes_record(struct kv *ns, const char *meta_dir, const struct found_node *nodes[],
                         unsigned count);

#endif
