/* acl: setxattr and removexattr of POSIX ACLs, and a cache for that of the root. The kernel has
 * checked that the caller owns the inode, and it enforces the ACLs that getxattr returns. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/fuse/calls.h"
#include "fs/mount/tree/file_acl.h"
#include <string.h>
#include <sys/stat.h>

#define GROUPS_MAX 1024 /* further groups of the caller are ignored */

/* ---- the root ---- */

/* The kernel makes the root inode before ACLs are negotiated, and some versions then never cache
 * its ACL. They ask for it in every path lookup by another user than the owner. */
static struct {
    pthread_mutex_t lock;
    uint64_t moment; /* counts the invalidations */
    bool is_known;
    size_t len;
    uint8_t acl[ACL_BYTES_MAX];
} root = { .lock = PTHREAD_MUTEX_INITIALIZER };

int fuse_acl_root_get(struct vs_buf *ret)
{
    VS_LOCK_SCOPE(&root.lock);
    if (!root.is_known)
        return 1;
    return root.len > 0 ? vs_buf_append(ret, root.acl, root.len, ACL_BYTES_MAX) : -ENODATA;
}

uint64_t fuse_acl_root_moment(void)
{
    VS_LOCK_SCOPE(&root.lock);
    return root.moment;
}

void fuse_acl_root_keep(uint64_t moment, int status, const struct vs_buf *acl)
{
    VS_LOCK_SCOPE(&root.lock);
    if (moment != root.moment || (status < 0 && status != -ENODATA) || acl->len > ACL_BYTES_MAX)
        return;
    root.is_known = true;
    root.len = status == 0 ? acl->len : 0;
    if (root.len > 0)
        memcpy(root.acl, acl->data, root.len);
}

void fuse_acl_root_forget(void)
{
    VS_LOCK_SCOPE(&root.lock);
    root.moment++;
    root.is_known = false;
}

/* ---- changes ---- */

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
    r = inbox_node_is_duplicate(c->fs, c->ino)
            ? 0
            : file_acl_set(c->fs, i, c->flags, c->text, c->len, &who);
    if (i->ino == NS_INO_ROOT)
        fuse_acl_root_forget();
    if (r == 0)
        inbox_attr_changed(c->fs, c->ino, i);
    inode_put(c->fs->inodes, i);
    return files_found_gone(r);
}

void fuse_acl_set(fuse_req_t req, fuse_ino_t ino, uint32_t flag, const char *value, size_t size)
{
    struct fuse_call *c;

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
