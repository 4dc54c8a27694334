/* names: makes and removes names with the rules of the inbox.
 *
 * A stored name hides an alias. The alias of a film is added before its PUBLISH, and is found as
 * soon as the stored name is removed. */
#include "fs/mount/inbox/parts.h"
#include "fs/mount/inode/notify.h"
#include "meta/model/name.h"
#include <errno.h>
#include <sys/stat.h>

bool inbox_name_equal(const struct inbox_name *a, const struct inbox_name *b)
{
    return a->dir == b->dir && a->len == b->len && memcmp(a->text, b->text, a->len) == 0;
}

struct inbox_name inbox_name_numbered(struct inbox_name at, unsigned number)
{
    struct inbox_name to = at;

    if (number > 1 && at.len > 0)
        to.len = ns_name_numbered(at.text, at.len, number, to.text);
    return to;
}

bool inbox_name_stays(struct inbox_name at)
{
    return inbox_is_temporary(at.text, at.len) ||
           (at.dir == NS_INO_INBOX && inbox_is_ignore_marker(at.text, at.len));
}

int inbox_find(struct vsfs *fs, uint64_t parent, const char *name, size_t len,
               struct names_found *ret)
{
    int r = names_find(fs, parent, name, len, ret);

    if (r < 0 || ret->kind != NAMES_NONE)
        return r;
    ret->attr.ino = inbox_alias_find(fs, parent, name, len);
    if (ret->attr.ino != 0)
        ret->kind = NAMES_ALIAS;
    return 0;
}

struct inode *inbox_node(struct vsfs *fs, uint64_t parent, const char *name, size_t len,
                         uint64_t ino)
{
    struct inode *node;

    if (!inbox_has_dir(fs->inbox, parent))
        return inode_get(fs->inodes, ino);
    node = inode_inbox_node(fs->inodes, ino);
    if (node != NULL)
        inode_set_name(node, parent, name, len);
    return node;
}

static int name_is_free(struct vsfs *fs, uint64_t parent, const char *name, size_t len)
{
    struct names_found found;
    int r = inbox_find(fs, parent, name, len, &found);

    if (r < 0)
        return r;
    names_found_close(fs, &found);
    return found.kind == NAMES_NONE ? 0 : -EEXIST;
}

int inbox_create(struct vsfs *fs, const struct names_caller *who, uint64_t parent, const char *name,
                 size_t len, uint32_t mode, struct inode **ret)
{
    int r = names_create(fs, who, parent, name, len, mode, ret);

    if (r < 0)
        return r;
    /* A new upload gets the name. The film that was published with this name is unchanged. */
    inbox_alias_drop(fs, parent, name, len);
    inbox_name_made(fs, inbox_name(parent, name, len));
    inbox_dir_used(fs->inbox, inbox_name(parent, name, len));
    return 0;
}

int inbox_make(struct vsfs *fs, const struct names_caller *who, uint64_t parent, const char *name,
               size_t len, uint32_t mode, uint32_t rdev, const char *target, struct ns_attr *ret)
{
    int r = name_is_free(fs, parent, name, len);

    if (r == 0)
        r = names_make(fs, who, parent, name, len, mode, rdev, target, ret);
    if (r < 0)
        return r;
    inbox_name_made(fs, inbox_name(parent, name, len));
    inbox_dir_used(fs->inbox, inbox_name(parent, name, len));
    if (S_ISDIR(mode))
        inbox_dir_seen(fs->inbox, parent, name, len, ret);
    else
        inbox_named(fs, ret->ino, inbox_name(parent, name, len));
    return 0;
}

int inbox_link(struct vsfs *fs, uint64_t ino, uint64_t parent, const char *name, size_t len,
               struct ns_attr *ret)
{
    struct inode *i = inode_get(fs->inodes, ino);
    int r = i != NULL ? name_is_free(fs, parent, name, len) : -ENOMEM;

    if (r == 0 && inbox_has_dir(fs->inbox, parent)) {
        r = names_attr(fs, i, ret);
        if (r == 0)
            r = inbox_declare_complete(fs, ret, inbox_name(parent, name, len));
    }
    if (r == 0) {
        inbox_relinked(fs, i);
        r = names_link(fs, ino, parent, name, len, ret);
    }
    inode_put(fs->inodes, i);
    if (r < 0)
        return r;
    notify_attr(fs->notify, ino); /* The kernel may know the file as two nodes. */
    inbox_name_made(fs, inbox_name(parent, name, len));
    inbox_dir_used(fs->inbox, inbox_name(parent, name, len));
    inbox_named(fs, ino, inbox_name(parent, name, len));
    return 0;
}

/* Finish an unlink with the result `r`. */
static int unlinked(struct vsfs *fs, struct inbox_name at, int r)
{
    if (r == 0)
        inbox_unexpect_name(fs, at);
    else if (r == -ENOENT && inbox_alias_drop(fs, at.dir, at.text, at.len) == 1)
        r = 0; /* The file was published, perhaps a moment ago, so only its alias was removed. */
    if (r == 0)
        inbox_dir_left(fs, at.dir);
    return r;
}

int inbox_delete(struct vsfs *fs, struct inbox_name at)
{
    return unlinked(fs, at, names_unlink(fs, at.dir, at.text, at.len));
}

static int unlink_stored(struct vsfs *fs, uint64_t ino, struct inbox_name at)
{
    struct inode *i = inode_get(fs->inodes, ino);
    int r;

    if (i == NULL)
        return -ENOMEM;
    pthread_mutex_lock(&i->names);
    r = inbox_preserve(fs, i, at, true);
    pthread_mutex_unlock(&i->names);
    inode_put(fs->inodes, i);
    if (r <= 0)
        return r < 0 ? r : inbox_delete(fs, at);
    inbox_alias_drop(fs, at.dir, at.text, at.len);
    return 0;
}

int inbox_unlink(struct vsfs *fs, uint64_t parent, const char *name, size_t len)
{
    struct inbox_name at = inbox_name(parent, name, len);
    struct names_found found;
    int r;

    if (at.dir == 0 || !inbox_has_dir(fs->inbox, parent)) {
        r = names_unlink(fs, parent, name, len);
        if (r == 0)
            inbox_waiting_name_gone(fs->inbox, at);
        return unlinked(fs, at, r);
    }
    r = names_find(fs, parent, name, len, &found);
    if (r < 0)
        return r;
    names_found_close(fs, &found);
    if (found.kind == NAMES_STORED)
        return unlink_stored(fs, found.attr.ino, at);
    return found.kind == NAMES_NONE ? unlinked(fs, at, -ENOENT) : inbox_delete(fs, at);
}

int inbox_rmdir(struct vsfs *fs, uint64_t parent, const char *name, size_t len)
{
    struct names_found found;
    int r = inbox_find(fs, parent, name, len, &found);

    if (r < 0)
        return r;
    names_found_close(fs, &found);
    if (found.kind == NAMES_NONE)
        return -ENOENT;
    if (found.kind != NAMES_STORED || !S_ISDIR(found.attr.mode))
        return -ENOTDIR;
    if (found.attr.ino == NS_INO_INBOX)
        return -EBUSY;
    if (inbox_dir_busy(fs, found.attr.ino))
        return -ENOTEMPTY;
    r = names_rmdir(fs, parent, name, len);
    if (r < 0)
        return r;
    inbox_dir_gone(fs->inbox, found.attr.ino);
    inbox_dir_left(fs, parent);
    return 0;
}
