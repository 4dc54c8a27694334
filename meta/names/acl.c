/* acl: stores ACLs, and passes default ACLs on to new and published inodes. The flags of an inode
 * say which ACLs it has, so one without them costs no read. */
#include "meta/names/acl.h"

#include "common/base/err.h"
#include "meta/names/rules.h"
#include "meta/names/trash.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct acl {
    size_t len; /* 0: there is none */
    uint8_t bytes[ACL_BYTES_MAX];
};

static struct ns_key key_of(const struct ns_inode *i, uint32_t flag)
{
    return ns_key_named(NS_T_XATTR, i->attr.ino, acl_name(flag), strlen(acl_name(flag)));
}

static void load(struct ns_tx *tx, const struct ns_inode *i, uint32_t flag, struct acl *ret)
{
    const uint8_t *value;
    struct ns_key key;
    size_t len;

    ret->len = 0;
    if ((i->attr.flags & flag) == 0)
        return;
    key = key_of(i, flag);
    if (ns_tx_get(tx, &key, &value, &len) < 0 || !acl_is_valid(value, len)) {
        (void)ns_tx_keep_error(tx, -VS_ECORRUPT);
        return;
    }
    memcpy(ret->bytes, value, len);
    ret->len = len;
}

/* Store an ACL, or remove it if `len` is 0. An access ACL gets the permission bits of the inode. */
static void store(struct ns_tx *tx, struct ns_inode *i, uint32_t flag, const void *value,
                  size_t len)
{
    const uint32_t name_bytes = (uint32_t)strlen(acl_name(flag)) + 1;
    const struct ns_key key = key_of(i, flag);
    struct acl acl;

    load(tx, i, flag, &acl);
    if (acl.len > 0) {
        i->xattr_list_bytes -= name_bytes;
        i->xattr_bytes -= (uint32_t)acl.len;
        i->attr.flags &= ~flag;
        ns_tx_del(tx, &key);
    }
    if (len == 0 || (flag == NS_F_ACL && !acl_is_extended(len)))
        return;
    memcpy(acl.bytes, value, len);
    if (flag == NS_F_ACL)
        acl_chmod(acl.bytes, len, i->attr.mode);
    i->xattr_list_bytes += name_bytes;
    i->xattr_bytes += (uint32_t)len;
    i->attr.flags |= flag | NS_F_XATTRS;
    tx->state.has_acls = true;
    ns_tx_put(tx, &key, acl.bytes, len);
}

int ns_acl_change(struct ns_tx *tx, const struct ns_entry *e, struct ns_inode *i)
{
    const uint32_t flag = acl_flag(e->name, e->name_len);
    const bool sets = e->kind == NS_E_SETXATTR;

    if (!sets && (i->attr.flags & flag) == 0)
        return -ENODATA;
    if (sets && !acl_is_valid(e->value, e->value_len))
        return -EINVAL;
    if (S_ISLNK(i->attr.mode) || (flag == NS_F_DEFAULT_ACL && !ns_is_dir(i)))
        return S_ISLNK(i->attr.mode) ? -EOPNOTSUPP : -EACCES;
    ns_trash_xattr(tx, e, i);
    if (sets && flag == NS_F_ACL) {
        ns_trash_attr(tx, i, NS_SET_MODE);
        i->attr.mode = acl_mode(e->value, e->value_len, i->attr.mode);
    }
    store(tx, i, flag, e->value, sets ? e->value_len : 0);
    if (sets && i->xattr_list_bytes > NS_XATTR_LIST_BYTES_MAX)
        return -ENOSPC;
    i->attr.ctime = tx->now;
    ns_tx_put_inode(tx, i);
    return 0;
}

void ns_acl_chmod(struct ns_tx *tx, struct ns_inode *i, uint32_t mode)
{
    const struct ns_entry named = { .name = ACL_ACCESS_XATTR,
                                    .name_len = sizeof(ACL_ACCESS_XATTR) - 1 };
    struct acl acl = { .len = 0 };

    if (((i->attr.mode ^ mode) & 0777) != 0)
        load(tx, i, NS_F_ACL, &acl);
    if (acl.len > 0) /* An undo that restores a later ACL would also restore the later mode. */
        ns_trash_xattr(tx, &named, i);
    i->attr.mode = (i->attr.mode & S_IFMT) | (mode & 07777);
    if (acl.len > 0)
        store(tx, i, NS_F_ACL, acl.bytes, acl.len);
}

void ns_acl_inherit(struct ns_tx *tx, struct ns_inode *i, const void *acl, size_t len)
{
    store(tx, i, NS_F_ACL, acl, len);
    if (ns_is_dir(i))
        store(tx, i, NS_F_DEFAULT_ACL, acl, len);
}

void ns_acl_copy(struct ns_tx *tx, const struct ns_inode *from, struct ns_inode *to)
{
    struct acl acl;

    load(tx, from, NS_F_ACL, &acl);
    store(tx, to, NS_F_ACL, acl.bytes, acl.len);
    load(tx, from, NS_F_DEFAULT_ACL, &acl);
    store(tx, to, NS_F_DEFAULT_ACL, acl.bytes, acl.len);
}

/* Say whether the inode has an ACL that it has not inherited from `box`. */
static bool is_chosen(struct ns_tx *tx, const struct ns_inode *i, uint32_t flag,
                      const struct ns_inode *box)
{
    struct acl own, given;

    load(tx, i, flag, &own);
    load(tx, box, NS_F_DEFAULT_ACL, &given);
    if (flag == NS_F_ACL && given.len > 0)
        acl_chmod(given.bytes, given.len, i->attr.mode);
    return own.len > 0 && (own.len != given.len || memcmp(own.bytes, given.bytes, own.len) != 0);
}

void ns_acl_publish(struct ns_tx *tx, struct ns_inode *i, const struct ns_inode *box,
                    const struct ns_inode *to)
{
    struct acl acl;

    load(tx, to, NS_F_DEFAULT_ACL, &acl);
    if (acl.len == 0 || S_ISLNK(i->attr.mode) || (!ns_is_dir(i) && i->attr.nlink > 1) ||
        is_chosen(tx, i, NS_F_ACL, box) || is_chosen(tx, i, NS_F_DEFAULT_ACL, box))
        return;
    i->attr.mode &= acl_mode(acl.bytes, acl.len, i->attr.mode);
    ns_acl_inherit(tx, i, acl.bytes, acl.len);
}

bool ns_acl_may_add(struct ns_tx *tx, const struct acl_user *who, const struct ns_inode *dir)
{
    struct acl acl;

    load(tx, dir, NS_F_ACL, &acl);
    return acl_permits(who, &dir->attr, acl.bytes, acl.len, W_OK | X_OK);
}
