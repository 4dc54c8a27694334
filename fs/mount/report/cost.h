/* cost: what the stores were asked for since the mount began, and what that costs by the prices of
 * meta/prices/prices.h; a part of the report `status`. */
#ifndef VS_FS_MOUNT_REPORT_COST_H
#define VS_FS_MOUNT_REPORT_COST_H

#include "common/base/json.h"
#include "fs/mount/inode/vsfs.h"

/* Add the member "cost" to the report, unless the metadata does not say the prices now. This waits
 * for the metadata. */
void cost_add(struct vsfs *fs, struct vs_json *report);

#endif
