/* file_acl: reads the ACLs of stored and uncommitted files. */
#include "fs/mount/tree/file_acl.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/tree/file_xattrs.h"
#include <string.h>

/* 1: the metadata has the attributes of the inode. */
static int load_uncommitted(struct inode *i, const char *name, struct vs_buf *ret)
{
    VS_LOCK_SCOPE(&i->lock);
    return i->provisional || i->xattrs != NULL ? file_xattrs_get(i->xattrs, name, ret) : 1;
}

/* Read an ACL. *ret stays empty if there is none. */
static int load(struct vsfs *fs, const struct ns_attr *attr, const char *name, struct vs_buf *ret)
{
    struct meta_req req = {
        .op = META_GETXATTR, .ino = attr->ino, .name = name, .name_len = strlen(name)
    };
    struct inode *i = inode_find(fs->inodes, attr->ino);
    int r = i != NULL ? load_uncommitted(i, name, ret) : 1;

    inode_put(fs->inodes, i);
    if (r == 1 && (attr->flags & NS_F_XATTRS) != 0) {
        r = meta_call(fs->meta, &req);
        *ret = req.bytes;
    }
    return r < 0 && r != -ENODATA ? r : 0;
}

int file_acl_check(struct vsfs *fs, const struct acl_user *who, const struct ns_attr *attr,
                   unsigned access)
{
    struct vs_buf acl = { 0 };
    int r = who->is_admin || who->uid == attr->uid ? 0 : load(fs, attr, ACL_ACCESS_XATTR, &acl);

    if (r == 0 && !acl_permits(who, attr, acl.data, acl.len, access))
        r = -EACCES;
    vs_buf_close(&acl);
    return r;
}
