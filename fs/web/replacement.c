/* replacement: setting the access ACL also sets the mode, so the sandbox need not allow chmod(2).
 */
#include "fs/web/replacement.h"
#include "common/base/assert.h"
#include "fs/web/caller.h"
#include "fs/web/sandbox/sandbox.h"
#include <endian.h>
#include <errno.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

/* ---- the decision ---- */

static void set_mode(struct permissions *p, uint32_t mode)
{
    p->mode = mode & ACCESSPERMS;
    acl_chmod(p->acl, p->acl_bytes, p->mode);
}

void permissions_init(struct permissions *p, uint32_t uid, uint32_t gid, uint32_t mode)
{
    const uint32_t no_id = htole32((uint32_t)ACL_UNDEFINED_ID);
    const struct {
        struct posix_acl_xattr_header header;
        struct posix_acl_xattr_entry entries[3];
    } acl = { { htole32(POSIX_ACL_XATTR_VERSION) },
              { { htole16(ACL_USER_OBJ), 0, no_id },
                { htole16(ACL_GROUP_OBJ), 0, no_id },
                { htole16(ACL_OTHER), 0, no_id } } };

    *p = (struct permissions){ .uid = uid, .gid = gid, .acl_bytes = sizeof(acl) };
    memcpy(p->acl, &acl, sizeof(acl));
    set_mode(p, mode);
}

/* Whether every entry of the ACL allows reading. */
static bool is_public(const struct permissions *p)
{
    struct posix_acl_xattr_entry e;

    for (size_t at = sizeof(struct posix_acl_xattr_header); at < p->acl_bytes; at += sizeof(e)) {
        memcpy(&e, p->acl + at, sizeof(e));
        if ((le16toh(e.e_perm) & ACL_READ) == 0)
            return false;
    }
    return true;
}

static bool has_same_group_and_acl(const struct permissions *a, const struct permissions *b)
{
    return a->gid == b->gid && a->acl_bytes == b->acl_bytes &&
           memcmp(a->acl, b->acl, a->acl_bytes) == 0;
}

static bool differ_only_in_owner_and_mode(const struct permissions *a, const struct permissions *b)
{
    struct permissions b_with_mode_of_a = *b;

    set_mode(&b_with_mode_of_a, a->mode);
    return has_same_group_and_acl(a, &b_with_mode_of_a);
}

static bool is_readable_by_owner_of(const struct permissions *p, const struct permissions *other)
{
    const struct acl_user owner = { .uid = other->uid, .gid = other->gid };
    const struct ns_attr attr = { .mode = S_IFREG | p->mode, .uid = p->uid, .gid = p->gid };

    return acl_permits(&owner, &attr, p->acl, p->acl_bytes, R_OK);
}

void replacement_decide(const struct permissions *file, const struct permissions *replaced,
                        const struct acl_user *caller, struct permissions *ret)
{
    const bool is_root = caller->uid == 0;
    const bool may_take_group =
        is_root || file->gid == replaced->gid || acl_user_has_group(caller, replaced->gid);
    uint32_t mode = file->mode & replaced->mode;

    *ret = *file;
    if (is_public(file) && may_take_group)
        *ret = *replaced;
    else if (!is_public(replaced) && !differ_only_in_owner_and_mode(file, replaced))
        mode &= S_IRWXU;
    ret->uid = file->uid;
    if (is_root && file->uid == caller->uid && is_readable_by_owner_of(file, replaced))
        ret->uid = replaced->uid;
    set_mode(ret, mode);
    VS_ASSERT((ret->mode & ~file->mode) == 0 && (ret->mode & ~replaced->mode) == 0);
}

static void append_entry(struct permissions *p, uint16_t tag, uint16_t allows, uint32_t id)
{
    const struct posix_acl_xattr_entry e = { htole16(tag), htole16(allows), htole32(id) };

    VS_ASSERT(p->acl_bytes + sizeof(e) <= sizeof(p->acl));
    memcpy(p->acl + p->acl_bytes, &e, sizeof(e));
    p->acl_bytes += sizeof(e);
}

/* Return what every user may do who has no entry of their own. */
static uint16_t allowed_in_any_group(const struct permissions *p)
{
    uint16_t allows = p->mode & S_IRWXO;
    struct posix_acl_xattr_entry e;

    for (size_t at = sizeof(struct posix_acl_xattr_header); at < p->acl_bytes; at += sizeof(e)) {
        memcpy(&e, p->acl + at, sizeof(e));
        if ((le16toh(e.e_tag) & (ACL_GROUP_OBJ | ACL_GROUP)) != 0)
            allows &= le16toh(e.e_perm);
    }
    return allows;
}

/* Express `p` for an inode of any other group, by an entry that names the group of `p`. False: the
 * ACL would be too long. */
static bool name_owning_group(const struct permissions *p, struct permissions *ret)
{
    struct posix_acl_xattr_entry e;

    if (p->acl_bytes + 2 * sizeof(e) > sizeof(p->acl))
        return false;
    *ret = *p;
    ret->acl_bytes = sizeof(struct posix_acl_xattr_header);
    for (size_t at = ret->acl_bytes; at < p->acl_bytes; at += sizeof(e)) {
        memcpy(&e, p->acl + at, sizeof(e));
        if (le16toh(e.e_tag) != ACL_GROUP_OBJ) {
            append_entry(ret, le16toh(e.e_tag), le16toh(e.e_perm), le32toh(e.e_id));
            continue;
        }
        append_entry(ret, ACL_GROUP_OBJ, allowed_in_any_group(p), (uint32_t)ACL_UNDEFINED_ID);
        append_entry(ret, ACL_GROUP, le16toh(e.e_perm), p->gid);
        if (!acl_is_extended(p->acl_bytes))
            append_entry(ret, ACL_MASK, le16toh(e.e_perm), (uint32_t)ACL_UNDEFINED_ID);
    }
    return true;
}

/* ---- files ---- */

static int permissions_read(int fd, struct permissions *ret)
{
    char path[WEB_FD_PATH_BYTES];
    struct stat st;
    ssize_t len;

    if (fstat(fd, &st) < 0)
        return -errno;
    permissions_init(ret, st.st_uid, st.st_gid, st.st_mode);
    len = getxattr(web_fd_path(fd, path), ACL_ACCESS_XATTR, ret->acl, sizeof(ret->acl));
    if (len < 0)
        return errno == ENODATA || errno == EOPNOTSUPP ? 0 : -errno;
    ret->acl_bytes = (size_t)len;
    return acl_is_valid(ret->acl, ret->acl_bytes) ? 0 : -EIO;
}

static int write_acl(int fd, const struct permissions *p)
{
    char path[WEB_FD_PATH_BYTES];

    return setxattr(web_fd_path(fd, path), ACL_ACCESS_XATTR, p->acl, p->acl_bytes, 0) < 0 ? -errno
                                                                                          : 0;
}

int replacement_prepare(int fd, int replaced)
{
    struct permissions now, old, wanted;
    int r = permissions_read(fd, &now);

    if (r == 0)
        r = permissions_read(replaced, &old);
    if (r < 0)
        return r;
    replacement_decide(&now, &old, caller_ids(), &wanted);
    if (wanted.uid == now.uid && has_same_group_and_acl(&wanted, &now))
        return 0;
    if (wanted.uid != now.uid || wanted.gid != now.gid) {
        set_mode(&now,
                 wanted.mode & S_IRWXU); /* The new group must not get the old one's rights. */
        r = write_acl(fd, &now);
        if (r == 0 && fchown(fd, wanted.uid, wanted.gid) < 0)
            r = -errno;
    }
    return r < 0 ? r : write_acl(fd, &wanted);
}

int replacement_admit_like(int fd, int folder)
{
    struct permissions wanted, named;
    const int r = permissions_read(folder, &wanted);

    if (r < 0)
        return r;
    set_mode(&wanted, wanted.mode | S_IRWXU);
    if (fchown(fd, (uid_t)-1, wanted.gid) == 0)
        return write_acl(fd, &wanted);
    if (errno != EPERM)
        return -errno;
    return name_owning_group(&wanted, &named) ? write_acl(fd, &named) : 0;
}
