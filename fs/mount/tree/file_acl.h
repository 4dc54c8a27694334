/* file_acl: the POSIX ACLs of a mount's inodes (meta/model/acl.h).
 *
 * The first commit of a provisional file stores its ACL in the same journal entry, so it never has
 * a mask in its mode without the ACL. `flag` is NS_F_ACL or NS_F_DEFAULT_ACL. The caller closes
 * every buffer, also after an error.
 *
 * Threads: any that may block; the caller holds no lock. */
#ifndef VS_FS_MOUNT_TREE_FILE_ACL_H
#define VS_FS_MOUNT_TREE_FILE_ACL_H

#include "fs/mount/inode/inode_table.h"
#include "meta/model/acl.h"

/* Check that the user has `access`, a set of R_OK, W_OK and X_OK, to the inode. `attr` comes from
 * the metadata or from names_attr(). An inode without an ACL costs no request.
 * -EACCES, or an error of the metadata. */
int file_acl_check(struct vsfs *fs, const struct acl_user *who, const struct ns_attr *attr,
                   unsigned access);
/* Read an ACL. *ret stays empty if there is none. */
int file_acl_load(struct vsfs *fs, const struct ns_attr *attr, uint32_t flag, struct vs_buf *ret);
/* Read an ACL without blocking. -ENODATA: there is none; 1: the metadata must be asked. */
int file_acl_known(struct inode *i, uint32_t flag, struct vs_buf *ret);

/* Limit the mode of a new inode by the default ACL of its directory, which *ret gets, or else by
 * the umask. */
int file_acl_inherit(struct vsfs *fs, const struct ns_attr *dir, uint32_t umask, uint32_t *mode,
                     struct vs_buf *ret);
/* Replace the ACL of a provisional file. An extended one is moved out of `acl`. The caller holds
 * i->names and i->lock, or is the only one to know the inode. */
void file_acl_take(struct inode *i, struct vs_buf *acl);
/* Give a provisional file the permission bits and the ACL of another file. */
int file_acl_copy(struct vsfs *fs, const struct ns_attr *from, struct inode *to);

/* Set an ACL like setxattr(2), or remove it if `len` is 0. An access ACL clears the set-group-id
 * bit unless `who` is in the group. -EOPNOTSUPP: the cluster format is too old. */
int file_acl_set(struct vsfs *fs, struct inode *i, uint32_t flag, const void *acl, size_t len,
                 const struct acl_user *who);

#endif
