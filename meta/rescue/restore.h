/* restore: makes a metadata directory from a backup (meta/rescue/backup.h).
 *
 * Happy path: the file is read once to check it completely, and again to fill the directory. The
 * proposer id is new, and inode numbers, sessions and ids continue far above those of the backup,
 * so that no number from after the backup is used again. A deletion hold begins, because the nodes
 * have chunks that are newer than the backup. Nodes that have joined since are added
 * (meta/rescue/restore_nodes.h); moved fragments are found by the next mount
 * (meta/inventory/relocate.h). Failure: no directory is made.
 *
 * The call blocks. */
#ifndef VS_META_RESCUE_RESTORE_H
#define VS_META_RESCUE_RESTORE_H

#include "common/base/err.h"
#include "common/base/id.h"

struct meta_restored {
    struct vs_id cluster;
    uint64_t slot, pairs, registers;
    int64_t made_ns;      /* time of the backup in nanoseconds since 1970 */
    unsigned nodes_found; /* nodes that were added, replaced or moved after the backup */
};

struct meta_restore_config {
    const char *path;         /* the backup */
    const char *into;         /* must not exist or be empty */
    uint16_t id;              /* of the replica, or 0 for a single one */
    const char *const *disks; /* nodes that the backup may not know */
    unsigned disk_count;
};

/* If the result is negative, `why` is a sentence. */
int meta_restore(const struct meta_restore_config *config, struct meta_restored *ret,
                 char why[VS_WHY_BYTES]);

#endif
