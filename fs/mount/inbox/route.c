/* route: follows the path of an inbox directory through the library, as PUBLISH will, and finds out
 * whether the library would hide its files as well as the inbox does.
 *
 * A directory is *private* if some user may not enter it. It is *exposed* if no directory on the
 * library's path keeps the same users out. Failure: an error of the metadata is returned, and
 * nothing is published. */
#include "common/base/cleanup.h"
#include "fs/mount/inbox/parts.h"
#include "fs/mount/tree/file_acl.h"
#include "meta/model/name.h"
#include <endian.h>
#include <errno.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdlib.h>
#include <sys/stat.h>

#define MAY_ENTER       (S_IXGRP | S_IXOTH)
#define ACL_HEAD_BYTES  sizeof(struct posix_acl_xattr_header)
#define ACL_ENTRY_BYTES sizeof(struct posix_acl_xattr_entry) /* little-endian */

/* A directory of the inbox, and its counterpart; all zero if the journal has yet to make that. */
struct level {
    struct inbox_name at;
    struct ns_attr dir, counterpart;
};

/* ---- the two paths ---- */

/* Return the directories from the inbox down to `dir`; the caller frees them. Only `at` and the
 * inode numbers are set. */
static struct level *levels_new(struct inbox *b, uint64_t dir, size_t *ret_count)
{
    const struct inbox_dir *d;
    struct level *levels;
    size_t count = 1;

    VS_LOCK_SCOPE(&b->lock);
    for (d = inbox_dir_find(b, dir); d != NULL && d->ino != NS_INO_INBOX && count < INBOX_PATH_MAX;
         d = inbox_dir_find(b, d->at.dir))
        count++;
    levels = calloc(count, sizeof(*levels));
    if (levels == NULL)
        return NULL;
    levels[0].counterpart.ino = NS_INO_ROOT;
    d = inbox_dir_find(b, dir);
    for (size_t n = count - 1; n > 0; n--, d = inbox_dir_find(b, d->at.dir))
        levels[n] = (struct level){ .at = d->at, .dir = { .ino = d->ino } };
    *ret_count = count;
    return levels;
}

static int attr_load(struct vsfs *fs, uint64_t ino, struct ns_attr *ret)
{
    struct meta_req q = { .op = META_GETATTR, .ino = ino };
    const int r = meta_call(fs->meta, &q);

    *ret = r == 0 ? q.attr : (struct ns_attr){ 0 };
    return r;
}

/* The library has got a twin of the directory since it was made: take that spelling. */
static int level_respell(struct vsfs *fs, struct level *l, struct inbox_name place)
{
    const struct inbox_name to = inbox_name(l->at.dir, place.text, place.len);
    int r = inbox_is_synced(fs, l->at.dir);

    if (r != 0)
        return r < 0 ? r : 0;
    r = inbox_rename_stored(fs, l->at, to);
    if (r < 0)
        return r == -ENOENT ? 0 : r; /* Another thread was faster. */
    inbox_dir_moved(fs->inbox, l->dir.ino, to);
    inbox_dir_set_mirror(fs->inbox, l->dir.ino, l->counterpart.ino);
    return 0;
}

static int level_load(struct vsfs *fs, struct level *l, uint64_t library_parent)
{
    const struct inbox_name wanted = inbox_name(library_parent, l->at.text, l->at.len);
    const uint64_t ino = l->dir.ino;
    struct inbox_name place = wanted;
    int r = inbox_stat(fs, l->at, &l->dir);

    if (r < 0 && r != -ENOENT)
        return r;
    if (l->dir.ino != ino) { /* Another mount has renamed it. */
        r = attr_load(fs, ino, &l->dir);
        if (r < 0 || l->dir.mirror == 0)
            return r;
        r = attr_load(fs, l->dir.mirror, &l->counterpart);
        return r == -ENOENT ? 0 : r;
    }
    r = inbox_stat_folded(fs, &place, &l->counterpart);
    if (r == 0 && !inbox_name_equal(&place, &wanted))
        r = level_respell(fs, l, place);
    for (unsigned n = 2; r == 0 && !S_ISDIR(l->counterpart.mode) && n <= NS_NAME_NUMBER_MAX; n++)
        r = inbox_stat(fs, inbox_name_numbered(place, n), &l->counterpart);
    return r == -ENOENT ? 0 : r;
}

/* ---- who is kept out ---- */

static bool has_acl_entry(const struct vs_buf *acl, const uint8_t *entry)
{
    for (size_t at = ACL_HEAD_BYTES; at + ACL_ENTRY_BYTES <= acl->len; at += ACL_ENTRY_BYTES) {
        if (memcmp(acl->data + at, entry, ACL_ENTRY_BYTES) == 0)
            return true;
    }
    return false;
}

/* 1: the directory is private. Entries that it has inherited from the inbox itself do not count. */
static int dir_is_private(struct vsfs *fs, const struct ns_attr *dir)
{
    __attribute__((cleanup(vs_buf_close))) struct vs_buf acl = { 0 }, given = { 0 };
    struct ns_attr inbox;
    int r;

    if ((dir->mode & MAY_ENTER) != MAY_ENTER)
        return 1;
    r = file_acl_load(fs, dir, NS_F_ACL, &acl);
    if (r < 0 || acl.len == 0)
        return r;
    r = attr_load(fs, NS_INO_INBOX, &inbox);
    if (r == 0)
        r = file_acl_load(fs, &inbox, NS_F_DEFAULT_ACL, &given);
    for (size_t at = ACL_HEAD_BYTES; r == 0 && at + ACL_ENTRY_BYTES <= acl.len;
         at += ACL_ENTRY_BYTES) {
        const uint8_t *entry = acl.data + at;
        const bool admits = (entry[offsetof(struct posix_acl_xattr_entry, e_perm)] & S_IXOTH) != 0;

        r = !admits && !has_acl_entry(&given, entry);
    }
    return r;
}

/* A user or group that a directory names, by its group or its ACL. */
struct grant {
    uint32_t id;
    bool is_user, admits;
};

/* Return the grant with this number; false if there are no more. */
static bool grant_get(const struct ns_attr *dir, const struct vs_buf *acl, size_t n,
                      struct grant *ret)
{
    const size_t at = ACL_HEAD_BYTES + (n + 1) * ACL_ENTRY_BYTES; /* The owner is first. */
    struct posix_acl_xattr_entry e;
    uint16_t tag;

    *ret = (struct grant){ .id = dir->gid, .admits = (dir->mode & S_IXGRP) != 0 };
    if (at + ACL_ENTRY_BYTES > acl->len)
        return acl->len == 0 && n == 0;
    memcpy(&e, acl->data + at, sizeof(e));
    tag = le16toh(e.e_tag);
    if (tag != ACL_GROUP_OBJ)
        ret->id = le32toh(e.e_id);
    ret->is_user = tag == ACL_USER;
    ret->admits &= (le16toh(e.e_perm) & ACL_EXECUTE) != 0;
    return tag < ACL_MASK;
}

static bool has_grant(const struct ns_attr *dir, const struct vs_buf *acl, struct grant wanted)
{
    struct grant g;

    for (size_t n = 0; grant_get(dir, acl, n, &g); n++) {
        if (g.id == wanted.id && g.is_user == wanted.is_user && g.admits == wanted.admits)
            return true;
    }
    return false;
}

/* 1: neither admits others, and the ACL of `dir` names all whom `library` admits. */
static int dir_names_all_of(struct vsfs *fs, const struct ns_attr *dir,
                            const struct ns_attr *library)
{
    __attribute__((cleanup(vs_buf_close))) struct vs_buf own = { 0 }, other = { 0 };
    struct grant g;
    int r;

    if ((dir->flags & NS_F_ACL) == 0 || ((dir->mode | library->mode) & S_IXOTH) != 0)
        return 0;
    r = file_acl_load(fs, dir, NS_F_ACL, &own);
    if (r == 0)
        r = file_acl_load(fs, library, NS_F_ACL, &other);
    if (r < 0)
        return r;
    for (size_t n = 0; grant_get(library, &other, n, &g); n++) {
        if (g.admits && !has_grant(dir, &own, g))
            return 0;
    }
    /* The entry of a user keeps them out even if one of their groups is admitted. */
    for (size_t n = 0; grant_get(dir, &own, n, &g); n++) {
        if (g.is_user && !g.admits && !has_grant(library, &other, g))
            return 0;
    }
    return 1;
}

/* 1: the library's directory admits nobody but its owner and those whom `dir` admits. */
static int dir_is_covered_by(struct vsfs *fs, const struct ns_attr *dir,
                             const struct ns_attr *library)
{
    __attribute__((cleanup(vs_buf_close))) struct vs_buf own = { 0 }, other = { 0 };
    /* A set-group-id directory gives its group to all that is published in it. */
    const bool has_its_group = library->gid == dir->gid || (library->mode & S_ISGID) != 0;
    const bool is_its_copy = library->ino == dir->mirror && (library->flags & NS_F_FOLLOWS_INBOX);
    int r;

    if ((library->mode & MAY_ENTER) == 0)
        return 1;
    r = dir_names_all_of(fs, dir, library);
    if (r != 0)
        return r;
    if ((library->mode & ~dir->mode & MAY_ENTER) != 0 || !has_its_group)
        return 0;
    if (is_its_copy) /* It may have inherited a default ACL, like any new directory there. */
        return 1;
    r = file_acl_load(fs, dir, NS_F_ACL, &own);
    if (r == 0)
        r = file_acl_load(fs, library, NS_F_ACL, &other);
    if (r < 0 || own.len != other.len)
        return r;
    return own.len == 0 || memcmp(own.data, other.data, own.len) == 0;
}

/* 1: the directory levels[at] is exposed. */
static int level_is_exposed(struct vsfs *fs, struct level *levels, size_t count, size_t at)
{
    int r;

    if (levels[at].counterpart.ino == 0) /* The journal will make a copy of it. */
        return 0;
    r = dir_is_private(fs, &levels[at].dir);
    if (r <= 0)
        return r;
    r = levels[0].counterpart.mode == 0 ? attr_load(fs, NS_INO_ROOT, &levels[0].counterpart) : 0;
    for (size_t n = 0; r == 0 && n < count && levels[n].counterpart.ino != 0; n++)
        r = dir_is_covered_by(fs, &levels[at].dir, &levels[n].counterpart);
    return r < 0 ? r : r == 0;
}

static void route_add_exposed(struct inbox_route *route, const struct ns_attr *dir)
{
    const bool admits_group = (dir->mode & S_IXGRP) != 0 && (dir->flags & NS_F_ACL) == 0;

    if (route->exposed.ino == 0) {
        route->exposed = *dir;
        route->admits_group = true;
    }
    route->admits_group &= admits_group && dir->gid == route->exposed.gid;
}

int inbox_route_find(struct vsfs *fs, uint64_t dir, struct inbox_route *ret)
{
    size_t count = 0;
    VS_AUTO_FREE struct level *levels = levels_new(fs->inbox, dir, &count);
    struct inbox_route route = { .admits_group = false };
    int r = levels != NULL ? 0 : -ENOMEM;

    for (size_t n = 1; r == 0 && n < count; n++)
        r = level_load(fs, &levels[n], levels[n - 1].counterpart.ino);
    /* The inbox itself does not count: its mode says who may upload. */
    for (size_t n = 1; r >= 0 && n < count; n++) {
        r = level_is_exposed(fs, levels, count, n);
        if (r == 1)
            route_add_exposed(&route, &levels[n].dir);
    }
    if (r < 0)
        return r;
    for (size_t n = 1; route.exposed.ino != 0 && route.hidden.ino == 0 && n < count; n++) {
        if (levels[n].counterpart.ino != 0)
            continue;
        route.hidden = levels[n].dir;
        route.hidden_at = levels[n].at;
        route.hidden_target = levels[n - 1].counterpart;
    }
    route.target = levels[count - 1].counterpart;
    *ret = route;
    return 0;
}
