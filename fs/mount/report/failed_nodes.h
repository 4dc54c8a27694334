/* failed_nodes: what the metadata knows about the nodes that are down or read-only, for an owner
 * who has to find and replace their disks.
 *
 * Failure: what cannot be read is left out. Threads: any that may wait for the metadata. */
#ifndef VS_FS_MOUNT_REPORT_FAILED_NODES_H
#define VS_FS_MOUNT_REPORT_FAILED_NODES_H

#include "common/base/json.h"
#include "fs/mount/inode/vsfs.h"

/* Return an object with a member for each such node: {"n3":{"model":..,"serial":..,
 * "stored_bytes":..}}. The last is what a replacement has to hold. If a mount hides the node,
 * "hidden_by" is its mount point. One that is down has its "uuid". The caller frees the object. */
struct vs_json *failed_nodes_describe(struct vsfs *fs);

#endif
