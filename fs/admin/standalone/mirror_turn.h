/* mirror_turn: mounts a disk that takes turns before its run, and unmounts it afterwards.
 *
 * Failure: the reason is on standard error. Threads: that of the command. */
#ifndef VS_FS_ADMIN_STANDALONE_MIRROR_TURN_H
#define VS_FS_ADMIN_STANDALONE_MIRROR_TURN_H

#include "common/base/err.h"

#define MIRROR_TURN_ABSENT (-1) /* The disk is not connected, which is no fault. */

struct mirror_turn {
    const char *mount_point; /* set by the caller */
    char disk[VS_WHY_BYTES]; /* its name, from before the run, during which it may be pulled */
    int namespace;           /* of the mount, which the run of an encrypted mirror leaves */
};

/* Returns the exit code, or MIRROR_TURN_ABSENT. Only 0 is followed by mirror_turn_end(). */
int mirror_turn_begin(struct mirror_turn *t);
/* Unmount the disk, and tell the user. `code` is the exit code of the run. */
void mirror_turn_end(struct mirror_turn *t, int code);

#endif
