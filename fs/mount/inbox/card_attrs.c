/* card_attrs: an ACL that both directories have inherited is not set, so that the counterpart keeps
 * the one that it has inherited in the library. */
#include "fs/mount/inbox/card_attrs.h"
#include "fs/mount/tree/file_acl.h"
#include <errno.h>
#include <string.h>

#define OWN_XATTR_PREFIX "user.vstack."

static int acl_copy(struct vsfs *fs, const struct ns_attr *like, const struct ns_attr *dir,
                    uint32_t flag, const char *name)
{
    __attribute__((cleanup(vs_buf_close))) struct vs_buf acl = { 0 }, inherited = { 0 };
    struct ns_entry e = {
        .kind = NS_E_SETXATTR, .ino = dir->ino, .name = name, .name_len = strlen(name)
    };
    int r = file_acl_load(fs, like, flag, &acl);

    if (r == 0)
        r = file_acl_load(fs, dir, flag, &inherited);
    if (r < 0)
        return r;
    if (acl.len == inherited.len &&
        (acl.len == 0 || memcmp(acl.data, inherited.data, acl.len) == 0))
        return 0;
    if (acl.len == 0)
        e.kind = NS_E_REMOVEXATTR;
    e.value = acl.data;
    e.value_len = acl.len;
    return vsfs_change(fs, &e, NULL);
}

int card_attrs_copy_access(struct vsfs *fs, const struct ns_attr *like, const struct ns_attr *dir)
{
    const struct ns_entry change = {
        .kind = NS_E_SETATTR, .ino = dir->ino, .set = NS_SET_GID, .attr = *like
    };
    const int r = dir->gid != like->gid ? vsfs_change(fs, &change, NULL) : 0;

    return r < 0 ? r : acl_copy(fs, like, dir, NS_F_ACL, ACL_ACCESS_XATTR);
}

/* An encrypted value is bound to its name only. */
static int xattr_copy(struct vsfs *fs, uint64_t from, uint64_t to, const char *name)
{
    struct meta_req q = {
        .op = META_GETXATTR, .ino = from, .name = name, .name_len = strlen(name)
    };
    struct ns_entry e = { .kind = NS_E_SETXATTR, .ino = to, .name = name, .name_len = q.name_len };
    int r = meta_call(fs->meta, &q);

    e.value = q.bytes.data;
    e.value_len = q.bytes.len;
    if (r == 0)
        r = vsfs_change(fs, &e, NULL);
    vs_buf_close(&q.bytes);
    return r == -ENODATA ? 0 : r;
}

static bool is_users_xattr(const char *name)
{
    if (strcmp(name, ACL_ACCESS_XATTR) == 0 || strcmp(name, ACL_DEFAULT_XATTR) == 0)
        return false;
    return strncmp(name, OWN_XATTR_PREFIX, strlen(OWN_XATTR_PREFIX)) != 0;
}

int card_attrs_copy_rest(struct vsfs *fs, const struct ns_attr *like, const struct ns_attr *dir)
{
    struct meta_req list = { .op = META_LISTXATTR, .ino = like->ino };
    int r = acl_copy(fs, like, dir, NS_F_DEFAULT_ACL, ACL_DEFAULT_XATTR);

    if (r == 0)
        r = meta_call(fs->meta, &list);
    for (size_t at = 0; r == 0 && at < list.bytes.len;) {
        const char *name = (const char *)list.bytes.data + at;

        at += strnlen(name, list.bytes.len - at) + 1;
        if (at <= list.bytes.len && is_users_xattr(name))
            r = xattr_copy(fs, like->ino, dir->ino, name);
    }
    vs_buf_close(&list.bytes);
    return r;
}
