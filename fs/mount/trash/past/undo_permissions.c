/* undo_permissions: plans the owner, mode and ACLs of an inode. Unless the request asks for it,
 * they never admit anybody whom the present ones do not.
 *
 * Happy path: those of the cut are no wider, and are restored. Otherwise the inode keeps its owner
 * and ACLs, and loses the mode bits that it did not have then, which protects reverted content.
 *
 * Pure. */
#include "common/base/mutant.h"
#include "fs/mount/trash/past/undo_impl.h"
#include "meta/model/acl.h"
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#define OWNER_OR_MODE   (NS_SET_MODE | NS_SET_UID | NS_SET_GID)
#define SECURITY_PREFIX "security." /* capabilities, labels, and the ACLs of Samba */

bool undo_has_xattr(const struct undo *u, uint64_t ino, const struct trash_record *t)
{
    struct vs_buf value = { 0 };
    const int r = u->live->get_xattr(u->live, ino, t->place.name, t->place.name_len, &value);
    const bool has_value = r == 0 && value.len == t->value_len &&
                           (value.len == 0 || memcmp(value.data, t->value, value.len) == 0);

    vs_buf_close(&value);
    return (t->flags & TRASH_F_ABSENT) != 0 ? r == -ENODATA : has_value;
}

static uint32_t acl_flag_of(const struct trash_record *xattr)
{
    return acl_flag(xattr->place.name, xattr->place.name_len);
}

/* Only their removal is known to grant nothing. */
static bool sets_security_xattr(const struct trash_record *xattr)
{
    return (xattr->flags & TRASH_F_ABSENT) == 0 &&
           xattr->place.name_len > strlen(SECURITY_PREFIX) &&
           memcmp(xattr->place.name, SECURITY_PREFIX, strlen(SECURITY_PREFIX)) == 0;
}

/* Setting an access ACL also sets the mode. So each one carries the mode of the cut, and in place
 * of a removal, which would give the mask to the owning group, there is one without named entries.
 */
static void put_mode_into_acl(struct undo *u, struct action *a, uint32_t mode)
{
    const bool was_absent = (a->record->flags & TRASH_F_ABSENT) != 0;
    const size_t len = was_absent ? ACL_PLAIN_BYTES : a->record->value_len;
    const void *acl = was_absent ? acl_plain : a->record->value;
    struct trash_record *t;

    if (!acl_is_valid(acl, len))
        return;
    t = action_list_alloc(u->list, sizeof(*t) + len);
    if (t == NULL)
        return;
    *t = *a->record;
    t->flags &= (uint8_t)~TRASH_F_ABSENT;
    t->value = memcpy(t + 1, acl, len);
    t->value_len = len;
    acl_chmod(t + 1, len, mode);
    a->record = t;
}

/* ---- what would be wider ---- */

/* `old` is the record with the other ACL, or NULL if only the mode would change. */
static bool acl_would_widen(const struct undo *u, const struct ns_attr *now, uint32_t flag,
                            const struct trash_record *old, uint32_t mode)
{
    struct vs_buf value = { 0 };
    struct acl_rights present = { .mode = now->mode }, other;
    bool would_widen;
    int r = 0;

    if ((now->flags & flag) != 0)
        r = u->live->get_xattr(u->live, now->ino, acl_name(flag), strlen(acl_name(flag)), &value);
    present.acl = value.data;
    present.len = value.len;
    other = (struct acl_rights){ .mode = mode, .acl = value.data, .len = value.len };
    if (old != NULL) {
        other.acl = old->value;
        other.len = old->value_len;
    }
    if (flag == NS_F_DEFAULT_ACL)
        would_widen = acl_default_widens(&present, &other);
    else
        would_widen = acl_widens(&present, &other);
    vs_buf_close(&value);
    return r < 0 || would_widen;
}

static bool would_widen(const struct undo *u, size_t first, const struct ns_attr *then,
                        const struct ns_attr *now)
{
    const struct trash_record *access = NULL;

    if (then->uid != now->uid || then->gid != now->gid)
        return true;
    if ((then->mode & ~now->mode & (S_ISUID | S_ISGID)) != 0)
        return true;
    if ((now->mode & ~then->mode & S_ISVTX) != 0)
        return true;
    for (size_t n = first; n < u->list->count; n++) {
        const struct trash_record *t = u->list->v[n].record;

        if (sets_security_xattr(t))
            return true;
        if (acl_flag_of(t) == NS_F_DEFAULT_ACL && acl_would_widen(u, now, NS_F_DEFAULT_ACL, t, 0))
            return true;
        if (acl_flag_of(t) == NS_F_ACL)
            access = t;
    }
    if (access == NULL && then->mode == now->mode)
        return false;
    return acl_would_widen(u, now, NS_F_ACL, access, then->mode);
}

/* ---- keeping the present permissions ---- */

static void drop_permission_xattrs(struct action_list *list, size_t first)
{
    size_t kept = first;

    for (size_t n = first; n < list->count; n++)
        if (acl_flag_of(list->v[n].record) == 0 && !sets_security_xattr(list->v[n].record))
            list->v[kept++] = list->v[n];
    list->count = kept;
}

/* Make `a` set only the mode bits that the inode has both then and now. */
static void narrow_mode(struct undo *u, struct action *a, const struct ns_attr *now)
{
    const uint32_t mode = (a->record->mode & now->mode) | (now->mode & S_ISVTX);
    struct trash_record *t;

    a->set &= ~(uint32_t)OWNER_OR_MODE;
    /* An empty mask would turn off the entries that deny access. */
    if (mode == now->mode || acl_would_widen(u, now, NS_F_ACL, NULL, mode))
        return;
    t = action_list_alloc(u->list, sizeof(*t));
    if (t == NULL)
        return;
    *t = *a->record;
    t->mode = mode;
    a->record = t;
    a->set |= NS_SET_MODE;
}

void undo_plan_permissions(struct undo *u, size_t first, struct action *a,
                           const struct ns_attr *then, const struct ns_attr *now)
{
    struct action kept;

    if (then->mode != now->mode)
        a->set |= NS_SET_MODE;
    if (then->uid != now->uid)
        a->set |= NS_SET_UID;
    if (then->gid != now->gid)
        a->set |= NS_SET_GID;
    for (size_t n = first; n < u->list->count; n++)
        if (acl_flag_of(u->list->v[n].record) == NS_F_ACL)
            put_mode_into_acl(u, &u->list->v[n], then->mode);
    if (u->q->may_widen || PX_MUTANT == 88 || !would_widen(u, first, then, now))
        return;
    kept = *a;
    kept.status = u->live->permit(u->live, &kept, now);
    if (kept.status == ACTION_DUE)
        kept.status = -EKEYREJECTED;
    drop_permission_xattrs(u->list, first);
    action_list_add(u->list, kept);
    narrow_mode(u, a, now);
}
