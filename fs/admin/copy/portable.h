/* portable: tells a user's files and attributes from those that belong to the file system, or to
 * the parity tool, of a source.
 *
 * Pure. */
#ifndef VS_FS_ADMIN_COPY_PORTABLE_H
#define VS_FS_ADMIN_COPY_PORTABLE_H

#include <stdbool.h>
#include <stddef.h>

#define COPY_NFS4_ACL_XATTR "system.nfs4_acl"
#define COPY_HEAD_BYTES     8

/* Whether a copy must have this extended attribute. That includes any ACL, also one of a kind that
 * the destination will refuse: dropping it silently could grant access. */
bool copy_xattr_is_portable(const char *name);
/* Whether an NFSv4 ACL (RFC 8881, section 6) concerns only the owner, the group and everyone. The
 * server then reflects it in the mode. */
bool copy_nfs4_acl_is_mode(const void *value, size_t len);

/* Whether SnapRAID may have given a file this name. */
bool copy_may_be_snapraid(const char *name);
/* Whether it is SnapRAID's parity, content or lock file. `head` has its first `len` bytes, at most
 * COPY_HEAD_BYTES. */
bool copy_is_snapraid(const char *name, const void *head, size_t len);

#endif
