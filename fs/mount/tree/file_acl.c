/* file_acl: reads and changes the ACLs of stored and provisional inodes. */
#include "fs/mount/tree/file_acl.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/tree/files.h"
#include <string.h>
#include <sys/stat.h>

/* ---- reading ---- */

int file_acl_known(struct inode *i, uint32_t flag, struct vs_buf *ret)
{
    int r;

    VS_LOCK_SCOPE(&i->lock);
    if (!i->provisional)
        return (i->absent_acls & flag) != 0 ? -ENODATA : 1;
    if ((i->attr.flags & flag) == 0)
        return -ENODATA;
    r = vs_buf_append(ret, i->acl.data, i->acl.len, ACL_BYTES_MAX);
    if (r == 0)
        acl_chmod(ret->data, ret->len, i->attr.mode);
    return r;
}

int file_acl_load(struct vsfs *fs, const struct ns_attr *attr, uint32_t flag, struct vs_buf *ret)
{
    struct meta_req req = { .op = META_GETXATTR,
                            .ino = attr->ino,
                            .name = acl_name(flag),
                            .name_len = strlen(acl_name(flag)) };
    struct inode *i;
    int r;

    if ((attr->flags & flag) == 0)
        return 0;
    i = inode_find(fs->inodes, attr->ino);
    r = i != NULL ? file_acl_known(i, flag, ret) : 1;
    inode_put(fs->inodes, i);
    if (r == 1 || r == -ENODATA) { /* `attr` may be newer than what this mount knows. */
        r = meta_call(fs->meta, &req);
        *ret = req.bytes;
    }
    if (r == 0 && !acl_is_valid(ret->data, ret->len))
        return -VS_ECORRUPT;
    return r == -ENODATA ? 0 : r;
}

int file_acl_check(struct vsfs *fs, const struct acl_user *who, const struct ns_attr *attr,
                   unsigned access)
{
    struct vs_buf acl = { 0 };
    int r = who->is_admin || who->uid == attr->uid ? 0 : file_acl_load(fs, attr, NS_F_ACL, &acl);

    if (r == 0 && !acl_permits(who, attr, acl.data, acl.len, access))
        r = -EACCES;
    vs_buf_close(&acl);
    return r;
}

/* ---- new inodes ---- */

int file_acl_inherit(struct vsfs *fs, const struct ns_attr *dir, uint32_t umask, uint32_t *mode,
                     struct vs_buf *ret)
{
    int r = file_acl_load(fs, dir, NS_F_DEFAULT_ACL, ret);

    if (r == 0)
        *mode &= ret->len > 0 ? acl_mode(ret->data, ret->len, *mode) : ~(umask & 0777);
    return r;
}

void file_acl_take(struct inode *i, struct vs_buf *acl)
{
    vs_buf_close(&i->acl);
    i->attr.flags &= ~(uint32_t)NS_F_ACL;
    i->absent_acls = 0;
    if (!acl_is_extended(acl->len))
        return;
    i->acl = *acl;
    *acl = (struct vs_buf){ 0 };
    i->attr.flags |= NS_F_ACL;
}

int file_acl_copy(struct vsfs *fs, const struct ns_attr *from, struct inode *to)
{
    struct vs_buf acl = { 0 };
    int r = file_acl_load(fs, from, NS_F_ACL, &acl);

    if (r == 0) {
        VS_LOCK_SCOPE(&to->names);
        VS_LOCK_SCOPE(&to->lock);
        file_acl_take(to, &acl);
        to->attr.mode = (to->attr.mode & ~0777u) | (from->mode & 0777);
    }
    vs_buf_close(&acl);
    return r;
}

/* ---- changing ---- */

/* Get the mode and the flags of the ACLs. `cp -p` sets an ACL on every file in place of a chmod,
 * which must cost no further request to the metadata. */
static int current_attr(struct vsfs *fs, struct inode *i, struct ns_attr *ret)
{
    bool is_known;

    pthread_mutex_lock(&i->lock);
    *ret = i->told;
    is_known = !i->provisional && i->absent_acls == NS_F_ACLS && (ret->mode & 07000) == 0;
    pthread_mutex_unlock(&i->lock);
    return is_known ? 0 : names_attr(fs, i, ret);
}

/* 1: the file is stored. */
static int change_provisional(struct inode *i, const struct ns_entry *e, struct ns_time now)
{
    struct vs_buf acl = { 0 };
    int r = 0;

    VS_LOCK_SCOPE(&i->lock);
    i->acl_changed = true;
    i->absent_acls = 0;
    i->no_xattrs = false;
    i->xattrs_set = true;
    if (!i->provisional)
        return 1;
    if (e->value_len > 0)
        r = vs_buf_append(&acl, e->value, e->value_len, ACL_BYTES_MAX);
    if (r < 0)
        return r;
    file_acl_take(i, &acl);
    vs_buf_close(&acl);
    if (e->value_len > 0)
        i->attr.mode = acl_mode(e->value, e->value_len, i->attr.mode);
    i->attr.ctime = now;
    return 0;
}

static int change(struct vsfs *fs, struct inode *i, uint32_t flag, const void *acl, size_t len)
{
    const struct ns_entry e = { .kind = len > 0 ? NS_E_SETXATTR : NS_E_REMOVEXATTR,
                                .ino = i->ino,
                                .name = acl_name(flag),
                                .name_len = strlen(acl_name(flag)),
                                .value = acl,
                                .value_len = len };
    int r;

    VS_LOCK_SCOPE(&i->names);
    r = change_provisional(i, &e, vsfs_now(fs));
    if (r == 1)
        r = vsfs_change(fs, &e, NULL);
    return r == -ENODATA ? 0 : r;
}

int file_acl_set(struct vsfs *fs, struct inode *i, uint32_t flag, const void *acl, size_t len,
                 const struct acl_user *who)
{
    const bool sets_mode = flag == NS_F_ACL && len > 0;
    bool has_acl, clears_sgid;
    struct ns_attr attr;
    int r;

    if (len > 0 && !acl_is_valid(acl, len))
        return len > ACL_BYTES_MAX ? -ENOSPC : -EINVAL;
    r = current_attr(fs, i, &attr);
    if (r < 0)
        return r;
    if (flag == NS_F_DEFAULT_ACL && !S_ISDIR(attr.mode))
        return len > 0 ? -EACCES : 0;
    has_acl = (attr.flags & flag) != 0;
    clears_sgid = sets_mode && (attr.mode & S_ISGID) != 0 && !who->is_admin &&
                  !acl_user_has_group(who, attr.gid);
    if (clears_sgid)
        attr.mode &= ~(uint32_t)S_ISGID;
    if (!has_acl && len == 0)
        return 0;
    if (!has_acl && sets_mode && !acl_is_extended(len)) { /* This works in every cluster format. */
        attr.mode = acl_mode(acl, len, attr.mode);
        return files_setattr(fs, i, NS_SET_MODE, &attr);
    }
    if (clears_sgid)
        r = files_setattr(fs, i, NS_SET_MODE, &attr);
    /* A cluster of an older format must refuse this call, and not later the file's content. */
    if (r == 0 && !has_acl && fs->metas != NULL && inode_state(i).provisional)
        r = files_commit(fs, i, WFILE_FSYNC);
    return r < 0 ? r : change(fs, i, flag, acl, len);
}
