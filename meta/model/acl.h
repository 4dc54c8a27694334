/* acl: POSIX access control lists, as acl(5) describes them.
 *
 * An ACL is the value of an extended attribute, in the encoding of <linux/posix_acl_xattr.h>. In an
 * access ACL, the entries of the owner, the mask and others equal the permission bits of the mode.
 *
 * Pure. */
#ifndef VS_META_MODEL_ACL_H
#define VS_META_MODEL_ACL_H

#include "meta/model/attr.h"

#define ACL_ACCESS_XATTR  "system.posix_acl_access"
#define ACL_DEFAULT_XATTR "system.posix_acl_default"
#define ACL_BYTES_MAX     4096 /* 511 entries; Linux reads an ACL from FUSE into one page */

/* Return NS_F_ACL or NS_F_DEFAULT_ACL for the name of an extended attribute, or 0. */
uint32_t acl_flag(const char *name, size_t len);
/* The reverse. */
const char *acl_name(uint32_t flag);

struct acl_user {
    uint32_t uid, gid;
    const uint32_t *groups; /* supplementary */
    size_t group_count;
    bool is_admin; /* has every permission; uid 0 alone has no privilege */
};

bool acl_user_has_group(const struct acl_user *who, uint32_t gid);
/* Say whether the user has `access`, a set of R_OK, W_OK and X_OK, to an inode with the mode, owner
 * and group of `attr`. `len` is 0 if it has no access ACL. An invalid ACL admits only the owner. */
bool acl_permits(const struct acl_user *who, const struct ns_attr *attr, const void *acl,
                 size_t len, unsigned access);

/* Say whether the entries are complete, not too many, in order, and have a mask if they need one.
 */
bool acl_is_valid(const void *acl, size_t len);

/* What an inode allows. `len` is 0 without an ACL; otherwise the mode overrides the entries of the
 * owner, the mask and others. */
struct acl_rights {
    uint32_t mode;
    const void *acl;
    size_t len;
};

/* Say whether some user, in whichever groups, may gain access by this change of an inode that keeps
 * its owner and group. An invalid ACL counts as a gain. */
bool acl_widens(const struct acl_rights *from, const struct acl_rights *to);
/* The same for the files that will inherit a default ACL. The modes are ignored. */
bool acl_default_widens(const struct acl_rights *from, const struct acl_rights *to);

/* The ACL that equals the mode 0. */
#define ACL_PLAIN_BYTES 28
extern const uint8_t acl_plain[ACL_PLAIN_BYTES];

/* The following functions take a valid ACL. */

/* Say whether the ACL says more than permission bits can. */
bool acl_is_extended(size_t len);
/* Return `mode` with the permission bits of the ACL. */
uint32_t acl_mode(const void *acl, size_t len, uint32_t mode);
/* Put the permission bits of `mode` into the ACL. */
void acl_chmod(void *acl, size_t len, uint32_t mode);

#endif
