/* twin_search: walks the library for files that have the bytes of files in the trash.
 *
 * Errors are those of the metadata. Threads: any that may block. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_TWIN_SEARCH_H
#define VS_FS_MOUNT_TRASH_KEEPER_TWIN_SEARCH_H

#include "fs/mount/trash/keeper/fingerprint.h"
#include "meta/client/tree_walk.h"

struct twin_wanted {
    uint64_t size, ino; /* of the inode or version that the trash keeps */
    void *owner;
    struct fingerprint print; /* Unless it has a size, it is loaded when it is needed. */
    bool is_satisfied;        /* The callback sets it to get no further twins. */
    bool is_loaded;           /* private */
};

/* `is_certain`: both have a SHA-256. */
typedef void twin_found_fn(void *arg, struct twin_wanted *w, const struct tree_walk_entry *twin,
                           bool is_certain);

/* This sorts `wanted`. The inbox is left out. -ECANCELED: *is_stopping was set. */
int twin_search_run(struct vsfs *fs, struct twin_wanted *wanted, size_t count,
                    const _Atomic bool *is_stopping, twin_found_fn *found, void *arg);

#endif
