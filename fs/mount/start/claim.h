/* claim: decides whether a mount may use a data directory, before anything is written to it.
 *
 * It may if the directory does not exist, is empty, or has files that a mount makes. A directory
 * with other files is refused, and so is a cluster file that cannot be read. With --existing the
 * directory must have been used before. */
#ifndef VS_FS_MOUNT_START_CLAIM_H
#define VS_FS_MOUNT_START_CLAIM_H

#include "common/base/err.h"
#include "fs/mount/start/dir.h"

/* Returns 0, or a negative errno with a sentence in `why`. */
int data_claim_check(const struct vsfs_options *o, char why[VS_WHY_BYTES]);

#endif
