/* acl: setxattr and removexattr of POSIX ACLs. The kernel has checked that the caller owns the
 * inode, and it enforces the ACLs that getxattr returns. */
#include "common/base/err.h"
#include "fs/mount/fuse/calls.h"
#include "fs/mount/fuse/wire.h"
#include "fs/mount/tree/file_acl.h"
#include <sys/stat.h>

#define GROUPS_MAX 1024 /* further groups of the caller are ignored */

/* Only a set-group-id inode needs the caller's groups, which are read from /proc. */
static size_t caller_groups(struct fuse_call *c, struct inode *i, gid_t groups[GROUPS_MAX])
{
    bool is_needed;
    int count;

    pthread_mutex_lock(&i->lock);
    is_needed = c->who.uid != 0 && (i->told.ino == 0 || (i->told.mode & S_ISGID) != 0);
    pthread_mutex_unlock(&i->lock);
    count = is_needed ? fuse_req_getgroups(c->req, GROUPS_MAX, groups) : 0;
    return count < 0 ? 0 : count < GROUPS_MAX ? (size_t)count : GROUPS_MAX;
}

static int work_set(struct fuse_call *c)
{
    struct inode *i = inode_resolve(c->fs->inodes, c->ino);
    gid_t groups[GROUPS_MAX];
    struct acl_user who = {
        .uid = c->who.uid, .gid = c->who.gid, .groups = groups, .is_admin = c->who.uid == 0
    };
    int r;

    if (i == NULL)
        return -ENOMEM;
    who.group_count = caller_groups(c, i, groups);
    r = file_acl_set(c->fs, i, c->flags, c->text, c->len, &who);
    if (r == 0)
        inbox_attr_changed(c->fs, c->ino, i);
    inode_put(c->fs->inodes, i);
    return files_found_gone(r);
}

void fuse_acl_set(fuse_req_t req, fuse_ino_t ino, uint32_t flag, const char *value, size_t size)
{
    struct fuse_call *c;

    if (!fuse_wire_has_acls()) {
        fuse_reply_err(req, EOPNOTSUPP);
        return;
    }
    if (control_owns(ino)) { /* `setfacl -R` of the library includes the file `ignore`. */
        fuse_reply_err(req, ino == CONTROL_INO_IGNORE ? 0 : EPERM);
        return;
    }
    c = fuse_call_new(req, ino);
    if (c == NULL || !fuse_call_text(c, value != NULL ? value : "", size))
        return;
    c->flags = flag;
    fuse_call_start(c, FUSE_POOL_NAMES, work_set, fuse_answer_done);
}
