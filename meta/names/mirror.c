/* Keeps a published counterpart in the library for every directory below the inbox, so that
 * directories appear at once, with their mode and times, even empty ones.
 *
 * Happy path: the inbox directory's record names its counterpart. Failure modes: if the counterpart
 * was removed or moved into the inbox, it is made again, with all directories above it; if a file
 * has its name, it is called "name (2)".
 *
 * From cluster format 9 on, the counterpart is always the directory with the same path, and the
 * inbox changes only a counterpart that it has created (NS_F_FOLLOWS_INBOX). */
#include "meta/names/rules.h"

#include "common/base/err.h"
#include "meta/model/name.h"
#include "meta/names/acl.h"
#include "meta/names/publish_flags.h"
#include "meta/names/trash.h"

#include <string.h>
#include <sys/stat.h>

/* the deepest path of PATH_MAX bytes: names of one letter, each with a '/' */
#define MIRROR_DEPTH_MAX 2048

int ns_in_inbox(struct ns_tx *tx, uint64_t dir)
{
    return ns_tx_is_below(tx, dir, NS_INO_INBOX);
}

int ns_mirror_find(struct ns_tx *tx, const struct ns_inode *inbox_dir, struct ns_inode *ret)
{
    uint64_t ino = inbox_dir->attr.ino == NS_INO_INBOX ? NS_INO_ROOT : inbox_dir->attr.mirror;
    int r;

    if (ino == 0)
        return -ENOENT;
    r = ns_tx_dir(tx, ino, ret);
    if (r < 0)
        return r == -ENOTDIR ? -ENOENT : r;
    r = ns_in_inbox(tx, ino);
    return r > 0 ? -ENOENT : r;
}

bool ns_mirror_is_open(struct ns_tx *tx, const struct ns_inode *inbox_dir,
                       const struct ns_inode *dir)
{
    const struct ns_attr *who = &inbox_dir->attr, *to = &dir->attr;

    if ((to->flags & NS_F_ACL) != 0 && to->ino != NS_INO_ROOT && who->uid != 0 &&
        who->uid != to->uid)
        return ns_acl_may_add(tx, &(struct acl_user){ .uid = who->uid, .gid = who->gid }, dir);
    return !ns_checks_owners(tx) || to->ino == NS_INO_ROOT || who->uid == 0 ||
           who->uid == to->uid || (who->gid == to->gid && (to->mode & 0030) == 0030) ||
           (to->mode & 0003) == 0003;
}

static bool may_be_changed(const struct ns_tx *tx, const struct ns_inode *counterpart)
{
    return !ns_mirror_only_adds(tx) || (counterpart->attr.flags & NS_F_FOLLOWS_INBOX) != 0;
}

bool ns_mirror_follows(const struct ns_tx *tx, const struct ns_inode *inbox_dir,
                       const struct ns_inode *dir)
{
    if (!may_be_changed(tx, dir))
        return false;
    return !ns_checks_owners(tx) || inbox_dir->attr.uid == 0 ||
           inbox_dir->attr.uid == dir->attr.uid;
}

void ns_mirror_detach(struct ns_inode *dir)
{
    dir->attr.flags &= ~(uint32_t)NS_F_FOLLOWS_INBOX;
}

int ns_mirror_keep_times(struct ns_tx *tx, uint64_t dir, const struct ns_inode *set_on)
{
    struct ns_inode i;
    int r;

    if ((set_on->attr.flags & NS_F_DIR_TIMES) == 0)
        return 0;
    r = ns_tx_inode(tx, dir, &i);
    if (r < 0 || (dir != set_on->attr.ino && !may_be_changed(tx, &i)))
        return r;
    i.attr.mtime = set_on->attr.mtime;
    i.attr.flags |= NS_F_DIR_TIMES;
    ns_tx_put_inode(tx, &i);
    return 0;
}

/* ---- making the published directory ---- */

/* Look for the directory `name` in `parent`. *ret is its inode, or 0 if the name is free. -EEXIST:
 * a file has the name. */
static int mirror_look(struct ns_tx *tx, uint64_t parent, const char *name, size_t len,
                       uint64_t *ret)
{
    struct ns_link link;
    struct ns_inode i;
    int r;

    *ret = 0;
    r = ns_tx_find(tx, parent, name, len, &link);
    if (r < 0)
        return r == -ENOENT ? 0 : r;
    r = ns_tx_inode(tx, link.ino, &i);
    if (r < 0)
        return r == -ENOENT ? ns_tx_keep_error(tx, -VS_ECORRUPT) : r;
    if (!ns_is_dir(&i))
        return -EEXIST;
    *ret = link.ino;
    return 0;
}

/* Create a directory in the library with the mode, owner and extended attributes of the inbox
 * directory, which is in `above`. */
static int mirror_create(struct ns_tx *tx, const struct ns_inode *inbox_dir,
                         const struct ns_inode *above, const struct ns_inode *parent,
                         const char *name, size_t len, uint64_t *ret)
{
    const struct ns_attr *like = &inbox_dir->attr;
    struct ns_inode i = { 0 };
    int r;

    i.attr.ino = tx->state.next_ino++;
    i.attr.generation = 1;
    i.attr.mode = like->mode;
    i.attr.uid = like->uid;
    i.attr.gid = like->gid;
    /* mkdir(2) does the same in a set-group-id directory. */
    if (ns_checks_owners(tx) && (parent->attr.mode & S_ISGID) != 0) {
        i.attr.gid = parent->attr.gid;
        i.attr.mode |= S_ISGID;
    }
    i.attr.nlink = 2;
    i.attr.version = 1;
    i.attr.flags = ns_mirror_only_adds(tx) ? NS_F_FOLLOWS_INBOX : 0;
    i.attr.atime = i.attr.mtime = i.attr.ctime = i.attr.btime = tx->now;
    r = ns_xattr_copy(tx, inbox_dir, &i);
    if (r < 0)
        return r;
    ns_acl_publish(tx, &i, above, parent);
    ns_tx_count(tx, &i, 1);
    *ret = i.attr.ino;
    return ns_tx_add_name(tx, parent->attr.ino, name, len, &i);
}

/* Create the counterpart under that name, in the counterpart of the directory above. */
static int mirror_make_new(struct ns_tx *tx, const struct ns_inode *inbox_dir, uint64_t parent,
                           const char *name, size_t len, bool checks, uint64_t *ret)
{
    struct ns_inode above, to;
    int r;

    r = ns_tx_inode(tx, inbox_dir->attr.parent, &above);
    if (r == 0)
        r = ns_tx_inode(tx, parent, &to);
    if (r < 0)
        return r;
    if (checks && !ns_mirror_is_open(tx, &above, &to))
        return -EACCES;
    r = mirror_create(tx, inbox_dir, &above, &to, name, len, ret);
    return r < 0 || above.attr.ino == NS_INO_INBOX ? r : ns_mirror_keep_times(tx, parent, &above);
}

/* An existing directory becomes the counterpart of another directory than its creator. */
static int mirror_adopt(struct ns_tx *tx, uint64_t ino)
{
    struct ns_inode dir;
    int r = ns_tx_inode(tx, ino, &dir);

    if (r < 0 || (dir.attr.flags & NS_F_FOLLOWS_INBOX) == 0)
        return r;
    ns_mirror_detach(&dir);
    ns_tx_put_inode(tx, &dir);
    return 0;
}

/* Find or make the counterpart of one directory, whose parent has a counterpart already. */
static int mirror_make_one(struct ns_tx *tx, struct ns_inode *inbox_dir, uint64_t parent,
                           bool checks, uint64_t *ret)
{
    char name[NS_NAME_BYTES_MAX];
    struct ns_item item;
    uint8_t len;
    int r;

    r = ns_tx_item(tx, inbox_dir->attr.parent, inbox_dir->cookie, &item);
    if (r < 0)
        return r == -ENOENT ? ns_tx_keep_error(tx, -VS_ECORRUPT) : r;
    memcpy(name, item.name, item.name_len);
    len = item.name_len;
    r = mirror_look(tx, parent, name, len, ret);
    for (unsigned n = 2; r == -EEXIST && n <= NS_NAME_NUMBER_MAX; n++) {
        len = ns_name_numbered(item.name, item.name_len, n, name);
        r = mirror_look(tx, parent, name, len, ret);
    }
    if (r < 0 || (*ret != 0 && *ret == inbox_dir->attr.mirror && ns_mirror_only_adds(tx)))
        return r;
    r = *ret == 0 ? mirror_make_new(tx, inbox_dir, parent, name, len, checks, ret)
                  : mirror_adopt(tx, *ret);
    if (r < 0)
        return r;
    inbox_dir->attr.mirror = *ret;
    ns_tx_put_inode(tx, inbox_dir);
    return 0;
}

int ns_mirror_make(struct ns_tx *tx, uint64_t inbox_dir, bool checks, uint64_t *ret)
{
    uint64_t chain[MIRROR_DEPTH_MAX]; /* directories whose counterpart is sought, deepest first */
    struct ns_inode dir, mirror;
    unsigned depth = 0;
    int r;

    for (;;) {
        r = ns_tx_dir(tx, inbox_dir, &dir);
        if (r < 0)
            return r;
        if (ns_mirror_only_adds(tx) && inbox_dir != NS_INO_INBOX)
            r = -ENOENT; /* Its counterpart, or a directory above that, may have been renamed. */
        else
            r = ns_mirror_find(tx, &dir, &mirror);
        if (r != -ENOENT)
            break;
        if (depth == MIRROR_DEPTH_MAX)
            return -ENAMETOOLONG;
        chain[depth++] = inbox_dir;
        inbox_dir = dir.attr.parent;
    }
    if (r < 0)
        return r;
    *ret = mirror.attr.ino;
    while (depth > 0) {
        uint64_t parent = *ret;

        r = ns_tx_inode(tx, chain[--depth], &dir);
        if (r == 0)
            r = mirror_make_one(tx, &dir, parent, checks, ret);
        if (r < 0)
            return r;
    }
    return 0;
}

int ns_mirror_answer(struct ns_tx *tx, uint64_t ino, struct ns_answer *a)
{
    struct ns_inode i, mirror;
    struct ns_item item;
    int r;

    r = ns_tx_inode(tx, ino, &i);
    if (r < 0 || i.attr.mirror == 0)
        return r;
    r = ns_tx_inode(tx, i.attr.mirror, &mirror);
    if (r == 0)
        r = ns_tx_item(tx, mirror.attr.parent, mirror.cookie, &item);
    if (r < 0)
        return r == -ENOENT ? 0 : r; /* The published directory was removed. */
    a->dir = mirror.attr.parent;
    a->name_len = item.name_len;
    memcpy(a->name, item.name, item.name_len);
    return 0;
}

/* ---- renames in the inbox ---- */

/* Say whether the counterpart is renamed, too. 1: yes, into the directory *ret_parent. That
 * requires that the counterpart still corresponds to the old place and name of the inbox directory,
 * and that the new name is free there. */
static int mirror_follows(struct ns_tx *tx, const struct ns_entry *e, const struct ns_inode *mirror,
                          uint64_t *ret_parent)
{
    struct ns_inode old_parent, old_mirror, new_parent, new_mirror;
    struct ns_item item;
    uint64_t taken;
    int r;

    r = ns_tx_inode(tx, e->parent, &old_parent);
    if (r == 0)
        r = ns_mirror_find(tx, &old_parent, &old_mirror);
    if (r == 0)
        r = ns_tx_item(tx, mirror->attr.parent, mirror->cookie, &item);
    if (r < 0)
        return r == -ENOENT ? 0 : r;
    if (mirror->attr.parent != old_mirror.attr.ino || item.name_len != e->name_len ||
        memcmp(item.name, e->name, e->name_len) != 0)
        return 0;
    r = ns_mirror_make(tx, e->new_parent, true, ret_parent);
    if (r == 0)
        r = mirror_look(tx, *ret_parent, e->new_name, e->new_name_len, &taken);
    if (r < 0)
        return r == -EEXIST || r == -ENAMETOOLONG || r == -EACCES ? 0 : r;
    if (taken != 0)
        return 0;
    r = ns_tx_inode(tx, e->new_parent, &new_parent);
    if (r == 0)
        r = ns_tx_inode(tx, *ret_parent, &new_mirror);
    if (r < 0 || !ns_mirror_is_open(tx, &old_parent, &old_mirror) ||
        !ns_mirror_is_open(tx, &new_parent, &new_mirror))
        return r < 0 ? r : 0;
    r = ns_tx_is_below(tx, *ret_parent, mirror->attr.ino);
    return r < 0 ? r : r == 0;
}

static int mirror_move(struct ns_tx *tx, const struct ns_entry *e, struct ns_inode *mirror,
                       uint64_t new_parent)
{
    uint64_t old_parent = mirror->attr.parent;
    struct ns_link link = { .ino = mirror->attr.ino, .cookie = mirror->cookie };
    int r;

    ns_trash_renamed(tx, (struct ns_name){ old_parent, e->name, e->name_len },
                     (struct ns_name){ new_parent, e->new_name, e->new_name_len }, mirror);
    ns_tx_del_name(tx, old_parent, e->name, e->name_len, link.cookie);
    if (old_parent != new_parent)
        link.cookie = tx->state.next_cookie++;
    ns_tx_set_name(tx, new_parent, e->new_name, e->new_name_len, &link, mirror->attr.mode);
    mirror->attr.parent = new_parent;
    mirror->attr.ctime = tx->now;
    mirror->cookie = link.cookie;
    ns_tx_put_inode(tx, mirror);
    r = ns_tx_touch_dir(tx, old_parent, -1, -1);
    return r < 0 ? r : ns_tx_touch_dir(tx, new_parent, 1, 1);
}

int ns_mirror_renamed(struct ns_tx *tx, const struct ns_entry *e, uint64_t ino)
{
    struct ns_inode i, mirror;
    uint64_t parent = 0;
    int from, to, r;

    r = ns_tx_inode(tx, ino, &i);
    if (r < 0 || i.attr.mirror == 0)
        return r;
    from = ns_in_inbox(tx, e->parent);
    to = ns_in_inbox(tx, e->new_parent);
    if (from < 0 || to < 0)
        return from < 0 ? from : to;
    if ((e->flags & NS_RENAME_UNPUBLISHED) != 0)
        to = 0;
    r = from > 0 && to > 0 ? ns_mirror_find(tx, &i, &mirror) : -ENOENT;
    if (r == 0 && ns_mirror_follows(tx, &i, &mirror))
        r = mirror_follows(tx, e, &mirror, &parent);
    if (r > 0) {
        /* Creating its new parent may have changed the inode. */
        r = ns_tx_inode(tx, mirror.attr.ino, &mirror);
        return r < 0 ? r : mirror_move(tx, e, &mirror, parent);
    }
    if (r < 0 && r != -ENOENT)
        return r;
    i.attr.mirror = 0; /* The next publish finds or makes a counterpart by name. */
    ns_tx_put_inode(tx, &i);
    r = to > 0 && ns_mirror_only_adds(tx) ? ns_mirror_make(tx, ino, true, &parent) : 0;
    return r == -EACCES || r == -ENAMETOOLONG || r == -EEXIST ? 0 : r;
}
