/* PUBLISH: moves a file of the inbox to its place in the library.
 *
 * Happy path: the counterpart of its directory exists or is made, the name is free there, and the
 * file is moved. Failure modes: the name is taken. If that file has the same content, the inbox
 * name is removed. If it has only the beginning, because an upload was interrupted, the complete
 * file replaces it. If it has other content, the entry decides: a numbered name, a replacement, or
 * a refusal. Another film is never replaced unless the entry requests it. */
#include "meta/names/rules.h"

#include "common/base/err.h"
#include "meta/model/name.h"
#include "meta/names/acl.h"
#include "meta/names/publish_flags.h"
#include "meta/names/trash.h"

#include <string.h>
#include <sys/stat.h>

struct publish {
    const struct ns_entry *e;
    struct ns_inode box; /* the directory in the inbox, before the change */
    struct ns_link from; /* the name in that directory */
    struct ns_inode file;
    uint64_t dir;       /* inode of the target directory */
    struct ns_inode to; /* that directory before the change */
    /* the present owner of the name in the target directory; `ino` is 0 when the name is free */
    struct ns_link there;
    struct ns_inode old; /* inode of that owner */
    uint8_t how;         /* result, enum ns_published */
};

static int publish_load(struct ns_tx *tx, struct publish *p)
{
    const struct ns_entry *e = p->e;
    int r = ns_name_check(e->name, e->name_len);

    if (r == 0)
        r = ns_tx_dir(tx, e->parent, &p->box);
    if (r == 0)
        r = ns_in_inbox(tx, e->parent);
    if (r <= 0)
        return r < 0 ? r : -EINVAL;
    r = ns_tx_find(tx, e->parent, e->name, e->name_len, &p->from);
    if (r < 0)
        return r;
    r = ns_tx_inode(tx, p->from.ino, &p->file);
    if (r < 0)
        return r == -ENOENT ? ns_tx_keep_error(tx, -VS_ECORRUPT) : r;
    if (ns_is_dir(&p->file))
        return -EISDIR; /* Directories are published when they are made, not by this entry. */
    return ns_mirror_make(tx, e->parent, (e->taken & NS_TAKEN_CHECKED) != 0, &p->dir);
}

/* Find or make the target directory. */
static int publish_to(struct ns_tx *tx, struct publish *p)
{
    int r = ns_tx_inode(tx, p->dir, &p->to);

    if (r < 0)
        return r;
    return (p->e->taken & NS_TAKEN_CHECKED) == 0 || ns_mirror_is_open(tx, &p->box, &p->to)
               ? 0
               : -EACCES;
}

static int publish_look(struct ns_tx *tx, struct publish *p, const char *name, size_t len)
{
    int r;

    p->there = (struct ns_link){ 0 };
    r = ns_tx_find(tx, p->dir, name, len, &p->there);
    if (r < 0)
        return r == -ENOENT ? 0 : r;
    r = ns_tx_inode(tx, p->there.ino, &p->old);
    return r == -ENOENT ? ns_tx_keep_error(tx, -VS_ECORRUPT) : r;
}

/* Say whether the entry names the existing file, and neither file was written since. */
static bool publish_was_compared(const struct publish *p)
{
    const struct ns_entry *e = p->e;

    return e->ino != 0 && e->ino == p->old.attr.ino && e->base_version == p->old.attr.version &&
           e->count == p->file.attr.version;
}

/* Say whether the file is a duplicate of the one that has its name. */
static int publish_is_same(struct ns_tx *tx, const struct publish *p)
{
    if (p->file.attr.ino == p->old.attr.ino)
        return 1;
    if (S_ISREG(p->file.attr.mode) && p->file.attr.size == 0)
        return 1; /* For an empty file only the name matters, and a file of that name exists. */
    if ((p->e->taken & NS_TAKEN_SAME) != 0 && publish_was_compared(p))
        return 1;
    return ns_content_same(tx, &p->file, &p->old);
}

/* Say whether the existing file cannot be read any more. Then the new file must not be dropped as
 * its duplicate. */
static bool publish_is_lost(const struct publish *p)
{
    return (p->e->taken & NS_TAKEN_LOST) != 0 && p->file.attr.size > 0 &&
           p->file.attr.ino != p->old.attr.ino;
}

/* Say whether the existing file may be damaged, but cannot give up its chunks, because a version in
 * the trash may share them. */
static bool publish_cannot_heal(struct ns_tx *tx, const struct publish *p)
{
    return (p->e->taken & NS_TAKEN_HEAL) != 0 && p->file.attr.ino != p->old.attr.ino &&
           (ns_trash_inode(tx, p->old.attr.ino).versions > 0 ||
            ns_trash_inode(tx, p->file.attr.ino).versions > 0);
}

/* Say whether the existing file holds the beginning of this one: the two were compared byte for
 * byte, and neither was written since. Only the owner of the existing file, or root, may replace it
 * for that reason. Otherwise a user could find out the content of a file by guessing it. */
static bool publish_is_continued(const struct publish *p)
{
    return publish_was_compared(p) && S_ISREG(p->old.attr.mode) && S_ISREG(p->file.attr.mode) &&
           p->old.attr.size < p->file.attr.size &&
           (p->file.attr.uid == p->old.attr.uid || p->file.attr.uid == 0);
}

/* An entry that names the file which it has compared replaces no other one. */
static bool publish_may_replace(const struct ns_tx *tx, const struct publish *p)
{
    const bool means_another = p->e->ino != 0 && p->e->ino != p->there.ino;

    return !ns_is_dir(&p->old) && !(means_another && ns_mirror_only_adds(tx));
}

/* Try one name. 1: p->how is decided; 0: the next number must be tried. */
static int publish_try(struct ns_tx *tx, struct publish *p, const struct ns_answer *a, unsigned n)
{
    uint8_t taken = p->e->taken & (uint8_t) ~(NS_TAKEN_FLAGS | NS_TAKEN_SAME);
    int r = publish_look(tx, p, a->name, a->name_len);

    if (r < 0)
        return r;
    if (p->there.ino == 0) {
        p->how = n == 1 ? NS_PUBLISHED_MOVED : NS_PUBLISHED_NUMBERED;
        return 1;
    }
    if (publish_is_continued(p)) {
        p->how = NS_PUBLISHED_REPLACED;
        return 1;
    }
    r = (n == 1 && publish_is_lost(p)) || publish_cannot_heal(tx, p) ? 0 : publish_is_same(tx, p);
    if (r != 0) {
        p->how = NS_PUBLISHED_SAME;
        return r;
    }
    if (taken == NS_TAKEN_REFUSE)
        return -EEXIST;
    if (n == 1 && taken == NS_TAKEN_REPLACE && publish_may_replace(tx, p)) {
        p->how = NS_PUBLISHED_REPLACED;
        return 1;
    }
    return 0;
}

/* Choose the name and put it into the answer. The numbered names are searched for the same content,
 * too, so that a memory card that is copied twice is not stored twice. */
static int publish_name(struct ns_tx *tx, struct publish *p, struct ns_answer *a)
{
    const struct ns_entry *e = p->e;
    int r;

    memcpy(a->name, e->name, e->name_len);
    a->name_len = (uint8_t)e->name_len;
    r = publish_try(tx, p, a, 1);
    for (unsigned n = 2; r == 0 && n <= NS_NAME_NUMBER_MAX; n++) {
        a->name_len = ns_name_numbered(e->name, e->name_len, n, a->name);
        r = publish_try(tx, p, a, n);
    }
    if (r == 0)
        return -EEXIST;
    return r < 0 ? r : 0;
}

/* Remove the name from the inbox. The directory keeps times that a user has set. */
static int publish_leave(struct ns_tx *tx, const struct publish *p)
{
    const struct ns_entry *e = p->e;
    int r;

    ns_tx_del_name(tx, e->parent, e->name, e->name_len, p->from.cookie);
    r = ns_tx_touch_dir(tx, e->parent, -1, 0);
    return r < 0 ? r : ns_mirror_keep_times(tx, e->parent, &p->box);
}

/* Set the group. A set-group-id directory gives its group to files that are made in it. A group
 * that a user chose in the inbox is kept, as `mv` and `cp -p` would do. It counts as chosen if it
 * differs from the group that a set-group-id inbox directory gives. */
static void publish_group(const struct ns_tx *tx, struct publish *p)
{
    const struct ns_attr *to = &p->to.attr, *box = &p->box.attr;
    struct ns_attr *file = &p->file.attr;

    if (!ns_checks_owners(tx) || (to->mode & S_ISGID) == 0 || file->gid == to->gid ||
        ((box->mode & S_ISGID) != 0 && file->gid != box->gid))
        return;
    file->gid = to->gid;
    if (S_ISREG(file->mode))
        file->mode &= ~(uint32_t)S_ISGID; /* chown(2) does the same. */
}

static void publish_log(struct ns_tx *tx, const struct publish *p, const struct ns_answer *a)
{
    const struct ns_name to = { p->dir, a->name, a->name_len };

    if (p->how == NS_PUBLISHED_REPLACED)
        ns_trash_removed(tx, to, p->there.ino, &p->file);
    ns_trash_renamed(tx, (struct ns_name){ p->e->parent, p->e->name, p->e->name_len }, to,
                     &p->file);
}

static int publish_arrive(struct ns_tx *tx, struct publish *p, struct ns_answer *a)
{
    bool replaces = p->how == NS_PUBLISHED_REPLACED;
    struct ns_link link = { .ino = p->file.attr.ino, .cookie = p->there.cookie };
    int r = 0;

    publish_log(tx, p, a);
    if (replaces)
        r = ns_tx_unlink_inode(tx, p->there.ino, &a->replaced);
    else
        link.cookie = tx->state.next_cookie++;
    if (r < 0)
        return r;
    ns_tx_set_name(tx, p->dir, a->name, a->name_len, &link, p->file.attr.mode);
    publish_group(tx, p);
    ns_acl_publish(tx, &p->file, &p->box, &p->to);
    p->file.attr.flags &= ~(uint32_t)NS_F_FLUSHED;
    p->file.attr.ctime = tx->now;
    ns_tx_put_inode(tx, &p->file);
    r = ns_tx_touch_dir(tx, p->dir, replaces ? 0 : 1, 0);
    if (r < 0 || p->e->parent == NS_INO_INBOX)
        return r; /* Times that were set on the inbox itself are not copied to the root. */
    return ns_mirror_keep_times(tx, p->dir, &p->box);
}

/* Give the chunks of the new copy to the damaged film, which keeps its inode, links and times. Its
 * old chunks are deleted with the inode of the copy. */
static int publish_heal(struct ns_tx *tx, struct publish *p)
{
    if ((p->e->taken & NS_TAKEN_HEAL) == 0 || p->file.attr.ino == p->old.attr.ino ||
        p->file.attr.content != NS_CONTENT_CHUNKS || p->old.attr.content != NS_CONTENT_CHUNKS)
        return 0;
    return ns_content_exchange(tx, &p->file, &p->old);
}

static int publish_directory(struct ns_tx *tx, uint64_t ino, struct ns_answer *a)
{
    struct ns_inode dir;
    uint64_t counterpart;
    int r = ns_tx_dir(tx, ino, &dir);

    if (r == 0)
        r = ns_in_inbox(tx, ino);
    if (r <= 0)
        return r < 0 ? r : -EINVAL;
    r = ns_mirror_make(tx, ino, true, &counterpart);
    if (r == 0)
        r = ns_mirror_keep_times(tx, counterpart, &dir);
    if (r < 0)
        return r;
    a->attr = dir.attr;
    a->attr.mirror = counterpart;
    return ns_mirror_answer(tx, ino, a);
}

int ns_rule_publish(struct ns_tx *tx, const struct ns_entry *e, struct ns_answer *a)
{
    /* A replica of the first release refuses the other flags, so all replicas must. */
    const uint8_t known_flags = ns_checks_owners(tx) ? NS_TAKEN_FLAGS : NS_TAKEN_LOST;
    struct publish p = { .e = e };
    int r;

    if (e->taken == NS_TAKEN_DIRECTORY)
        return publish_directory(tx, e->parent, a);
    if ((e->taken & (uint8_t) ~(known_flags | NS_TAKEN_SAME)) > NS_TAKEN_REFUSE)
        return -EINVAL;
    r = publish_load(tx, &p);
    if (r == 0)
        r = publish_to(tx, &p);
    if (r == 0)
        r = publish_name(tx, &p, a);
    if (r == 0)
        r = publish_leave(tx, &p);
    if (r < 0)
        return r;
    ns_writer_put(tx, p.file.attr.ino, 0);
    a->published = p.how;
    a->dir = p.dir;
    if (p.how == NS_PUBLISHED_SAME) {
        r = publish_heal(tx, &p);
        if (r < 0)
            return r;
        r = ns_tx_unlink_inode(tx, p.file.attr.ino, &a->replaced);
        if (r == 0)
            /* This may be the inode that was changed above, so it is read again. */
            r = ns_tx_inode(tx, p.there.ino, &p.old);
        a->attr = p.old.attr;
        return r;
    }
    r = publish_arrive(tx, &p, a);
    a->attr = p.file.attr;
    return r;
}
