/* acl: the rules for POSIX ACLs (meta/model/acl.h).
 *
 * Except for ns_acl_change(), the caller stores the
 * changed inode. A damaged ACL sets tx->fail. */
#ifndef VS_META_NAMES_ACL_H
#define VS_META_NAMES_ACL_H

#include "meta/model/acl.h"
#include "meta/names/tx.h"

/* Apply a SETXATTR or REMOVEXATTR of an ACL. An access ACL also sets the permission bits, and is
 * stored only if it is extended. -EINVAL, -ENODATA, -ENOSPC; -EACCES: a default ACL for what is no
 * directory; -EOPNOTSUPP: a symlink. */
int ns_acl_change(struct ns_tx *tx, const struct ns_entry *e, struct ns_inode *i);
/* Set the permissions in the mode and in the access ACL. */
void ns_acl_chmod(struct ns_tx *tx, struct ns_inode *i, uint32_t mode);
/* Give a new inode the ACLs that follow from its mode and a valid default ACL. */
void ns_acl_inherit(struct ns_tx *tx, struct ns_inode *i, const void *acl, size_t len);
void ns_acl_copy(struct ns_tx *tx, const struct ns_inode *from, struct ns_inode *to);
/* An inode of the inbox directory `box` arrives in `to`, and inherits its default ACL. It stays as
 * it is if a user has given it an ACL, or if it has another name. */
void ns_acl_publish(struct ns_tx *tx, struct ns_inode *i, const struct ns_inode *box,
                    const struct ns_inode *to);
/* Say whether the user may add names to the directory. */
bool ns_acl_may_add(struct ns_tx *tx, const struct acl_user *who, const struct ns_inode *dir);

#endif
