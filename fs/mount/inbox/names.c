/* names: makes and removes names with the rules of the inbox.
 *
 * A stored name hides an alias. The alias of a film is added before its PUBLISH, and is found as
 * soon as the stored name is removed. */
#include "fs/mount/inbox/found.h"
#include "fs/mount/inbox/parts.h"
#include "fs/mount/inode/notify.h"
#include "meta/model/name.h"
#include "meta/names/publish_flags.h"
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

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

int inbox_rename_stored(struct vsfs *fs, struct inbox_name at, struct inbox_name to)
{
    struct ns_entry rename = { .kind = NS_E_RENAME,
                               .flags = NS_RENAME_NOREPLACE,
                               .parent = at.dir,
                               .name = at.text,
                               .name_len = at.len,
                               .new_parent = to.dir,
                               .new_name = to.text,
                               .new_name_len = to.len };

    return inbox_name_equal(&at, &to) ? 0 : vsfs_change(fs, &rename, NULL);
}

void inbox_name_changed_elsewhere(struct inbox *b, uint64_t dir, const char *name, size_t len)
{
    if (b == NULL)
        return;
    inbox_index_note(b, inbox_name(dir, name, len));
    (void)inbox_marker_note(b, inbox_name(dir, name, len));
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

int inbox_dir_make(struct vsfs *fs, const struct names_caller *who, struct inbox_name at,
                   uint32_t mode, struct ns_attr *ret)
{
    struct inbox_lease lease = { 0 };
    const int hides = inbox_private_hides(fs, at);
    int r = hides < 0 ? hides : inbox_twin_lease_dir(fs, at, &lease);

    if (r == 0)
        r = names_make_with(fs, who, at.dir, at.text, at.len, mode, 0, NULL,
                            hides ? NS_CREATE_UNPUBLISHED : 0, lease.mount, ret);
    inbox_lease_close(&lease);
    if (r == -ENOLCK)
        inbox_lease_all_names_end(fs->inbox);
    if (r < 0 || !hides || inbox_is_sync_marker(at.text, at.len))
        return r;
    inbox_dir_seen(fs->inbox, at.dir, at.text, at.len, ret);
    inbox_dir_active(fs->inbox, at.dir);
    inbox_private_show(fs, ret->ino); /* It waits for its parent to be opened. */
    ret->mirror = inbox_dir_mirror(fs->inbox, ret->ino);
    return 0;
}

int inbox_make(struct vsfs *fs, const struct names_caller *who, uint64_t parent, const char *name,
               size_t len, uint32_t mode, uint32_t rdev, const char *target, struct ns_attr *ret)
{
    int r = name_is_free(fs, parent, name, len);

    if (r == 0 && S_ISDIR(mode) && inbox_has_dir(fs->inbox, parent))
        r = inbox_dir_make(fs, who, inbox_name(parent, name, len), mode, ret);
    else if (r == 0)
        r = names_make(fs, who, parent, name, len, mode, rdev, target, ret);
    /* The kernel repeats the call. A lost lock of a program would fail that, too. */
    if (r == -ENOLCK && fs->exclusive_holders == 0)
        return -ESTALE;
    if (r < 0)
        return r;
    inbox_name_made(fs, inbox_name(parent, name, len));
    inbox_dir_used(fs->inbox, inbox_name(parent, name, len));
    if (!S_ISDIR(mode))
        inbox_named(fs, ret->ino, inbox_name(parent, name, len));
    else if (inbox_dir_seen(fs->inbox, parent, name, len, ret))
        inbox_marker_dir_made(fs, inbox_name(parent, name, len), ret);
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

int inbox_unlinked(struct vsfs *fs, struct inbox_name at, int r)
{
    if (r == 0)
        inbox_unexpect_name(fs, at);
    else if (r == -ENOENT && inbox_alias_drop(fs, at.dir, at.text, at.len) == 1)
        r = 0; /* The file was published, perhaps a moment ago, so only its alias was removed. */
    if (r != 0)
        return r;
    inbox_marker_changed(fs, at);
    inbox_dir_left(fs, at.dir);
    return 0;
}

static int delete_name(struct vsfs *fs, struct inbox_name at)
{
    return inbox_unlinked(fs, at, names_unlink(fs, at.dir, at.text, at.len));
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
        return r < 0 ? r : delete_name(fs, at);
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
        return inbox_unlinked(fs, at, r);
    }
    r = names_find(fs, parent, name, len, &found);
    if (r < 0)
        return r;
    names_found_close(fs, &found);
    if (found.kind == NAMES_STORED)
        return unlink_stored(fs, found.attr.ino, at);
    return found.kind == NAMES_NONE ? inbox_unlinked(fs, at, -ENOENT) : delete_name(fs, at);
}

/* ---- unlink(2) ---- */

static enum inbox_intent process_intent(pid_t pid)
{
    char program[INBOX_PROGRAM_BYTES];

    inbox_process_name(pid, program);
    return inbox_intent_of(program);
}

/* The file is published, and stays so: the caller may be cleaning up, or may have found its copy in
 * the library, so that this is the last one. mv accepts ENOENT for a name that it wants to reuse,
 * but rm -f would hide it. */
static int refuse_published(struct vsfs *fs, struct inbox_name at, enum inbox_intent intent)
{
    if (intent == INBOX_INTENT_DELETE && inbox_alias_find(fs, at.dir, at.text, at.len) != 0)
        return -EPERM;
    inbox_alias_drop(fs, at.dir, at.text, at.len);
    return -ENOENT;
}

/* Returns an enum inbox_fate. */
static int withdraw_found(struct vsfs *fs, const struct names_found *found, struct inbox_name at,
                          uint32_t uid, enum inbox_intent intent)
{
    struct inode *i;
    int r;

    if (found->kind != NAMES_STORED)
        return found->kind == NAMES_NONE ? INBOX_HAS_LEFT : INBOX_MAY_BE_DELETED;
    i = inode_get(fs->inodes, found->attr.ino);
    if (i == NULL)
        return -ENOMEM;
    pthread_mutex_lock(&i->names);
    r = inbox_withdraw(fs, i, at, uid, intent);
    pthread_mutex_unlock(&i->names);
    inode_put(fs->inodes, i);
    return r;
}

int inbox_remove(struct vsfs *fs, const struct names_caller *who, pid_t pid, uint64_t parent,
                 const char *name, size_t len)
{
    const struct inbox_name at = inbox_name(parent, name, len);
    const bool is_in_inbox = at.dir != 0 && inbox_has_dir(fs->inbox, parent);
    const enum inbox_intent intent = is_in_inbox ? process_intent(pid) : INBOX_INTENT_UNKNOWN;
    struct names_found found;
    int r;

    if (!is_in_inbox)
        return inbox_unlink(fs, parent, name, len);
    inbox_found_drop(fs->inbox, at);
    if (intent == INBOX_INTENT_REPLACE) {
        r = inbox_unlink(fs, parent, name, len);
        return r == -ENOENT ? 0 : r; /* The file was published after the kernel's lookup. */
    }
    r = names_find(fs, parent, name, len, &found);
    if (r < 0)
        return r;
    names_found_close(fs, &found);
    r = withdraw_found(fs, &found, at, who->uid, intent);
    if (r == INBOX_HAS_LEFT)
        return refuse_published(fs, at, intent);
    if (r == INBOX_MAY_BE_DELETED)
        r = names_unlink(fs, parent, name, len);
    if (r == -ENOENT)
        return refuse_published(fs, at, intent);
    return r < 0 ? r : inbox_unlinked(fs, at, 0);
}

int inbox_discard(struct vsfs *fs, struct inbox_name at)
{
    struct names_found found;
    int r = names_find(fs, at.dir, at.text, at.len, &found);

    if (r < 0)
        return r;
    names_found_close(fs, &found);
    r = withdraw_found(fs, &found, at, getuid(), INBOX_INTENT_DELETE);
    if (r == INBOX_HAS_LEFT) /* An alias does not count, because its file stays published. */
        return -ENOENT;
    /* Unlike rm, this command names one file, so it deletes even where no trash keeps that. */
    if (r == INBOX_MAY_BE_DELETED || r == -EPERM)
        r = names_unlink(fs, at.dir, at.text, at.len);
    return r < 0 ? r : inbox_unlinked(fs, at, 0);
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
    inbox_marker_changed(fs, inbox_name(parent, name, len));
    inbox_dir_left(fs, parent);
    return 0;
}
