/* file_acl: the POSIX ACLs of a mount's inodes (meta/model/acl.h).
 *
 * Threads: any that may block; the caller holds no lock. */
#ifndef VS_FS_MOUNT_TREE_FILE_ACL_H
#define VS_FS_MOUNT_TREE_FILE_ACL_H

#include "fs/mount/inode/vsfs.h"
#include "meta/model/acl.h"

/* Check that the user has `access`, a set of R_OK, W_OK and X_OK, to the inode. `attr` comes from
 * the metadata or from names_attr(). An inode without extended attributes costs no request.
 * -EACCES, or an error of the metadata. */
int file_acl_check(struct vsfs *fs, const struct acl_user *who, const struct ns_attr *attr,
                   unsigned access);

#endif
