/* replacement: the permissions of a file that takes the place of another.
 *
 * The name must not become accessible to more users than before, and neither must the new content.
 * So the file gets the permission bits that both have, and the group and ACL of the more private
 * one. If neither can be shown to be that, only its owner keeps access. A file of the caller, such
 * as an upload, goes to the owner of the replaced one, as if that had been overwritten.
 *
 * Failure modes: the file may be left with fewer permissions, never with more.
 *
 * Threads: any that may wait for the mount. */
#ifndef VS_FS_WEB_REPLACEMENT_H
#define VS_FS_WEB_REPLACEMENT_H

#include "meta/model/acl.h"

struct permissions {
    uint32_t uid, gid;
    uint32_t mode;    /* permission bits only */
    size_t acl_bytes; /* never 0: without an extended ACL, `acl` repeats the mode */
    uint8_t acl[ACL_BYTES_MAX];
};

/* Describe a file without an extended ACL. */
void permissions_init(struct permissions *p, uint32_t uid, uint32_t gid, uint32_t mode);

/* Decide the permissions of `file`. Only root can give a file away. Pure. */
void replacement_decide(const struct permissions *file, const struct permissions *replaced,
                        const struct acl_user *caller, struct permissions *ret);

/* Give them to the open regular file `fd`, as the caller of this thread. `replaced` may have
 * O_PATH. -EPERM: they must change, and the caller does not own the file. */
int replacement_prepare(int fd, int replaced);
/* Give the caller's open directory `fd`, which admits nobody else, the group and ACL of `folder`.
 * If the caller is not in that group, the ACL names it instead. */
int replacement_admit_like(int fd, int folder);

#endif
