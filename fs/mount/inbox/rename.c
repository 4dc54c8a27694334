/* rename: renames provisional names, stored names and aliases of published films, in every
 * combination.
 *
 * A provisional file only gets another key in the map of provisional names. If the new name belongs
 * to a stored file, it hides that file until its commit replaces it. A stored file is renamed in
 * the journal; a provisional file that has the new name loses it. Renaming an alias renames the
 * film: inside the inbox, to the same place in the tree.
 *
 * Lock order: the `names` of both inodes, lower number first. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/inbox/card.h"
#include "fs/mount/inbox/parts.h"
#include "fs/mount/inode/lost_name.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/inode/provisional.h"
#include "fs/mount/tree/names.h"
#include "fs/mount/tree/path_limit.h"
#include "fs/mount/write/orphan.h"
#include "meta/names/publish_flags.h"
#include <linux/fs.h>
#include <sys/stat.h>

#define RENAME_TRIES_MAX 5 /* Each retry means that a file has changed its kind meanwhile. */

struct rename_ends {
    struct inbox_name from, to;
    unsigned flags;
    struct names_found src, dst;
};

static bool found_dir(const struct names_found *f)
{
    return f->kind == NAMES_STORED && S_ISDIR(f->attr.mode);
}

static int rename_check_limits(struct vsfs *fs, const struct rename_ends *e)
{
    const struct path_limit_name from = { e->from.dir, e->from.len }, to = { e->to.dir, e->to.len };
    const int r = path_limit_check_move(fs, &e->src.attr, from, to);

    if (r < 0 || (e->flags & RENAME_EXCHANGE) == 0)
        return r;
    return path_limit_check_move(fs, &e->dst.attr, to, from);
}

static int rename_check(struct vsfs *fs, const struct rename_ends *e)
{
    bool crosses = inbox_has_dir(fs->inbox, e->from.dir) != inbox_has_dir(fs->inbox, e->to.dir);
    bool exchange = (e->flags & RENAME_EXCHANGE) != 0;

    if (e->src.kind == NAMES_NONE || (exchange && e->dst.kind == NAMES_NONE))
        return -ENOENT;
    if ((e->flags & RENAME_NOREPLACE) && e->dst.kind != NAMES_NONE)
        return -EEXIST;
    if (exchange && (e->src.kind != NAMES_STORED || e->dst.kind != NAMES_STORED))
        return -EINVAL;
    if (found_dir(&e->src) && e->src.attr.ino == NS_INO_INBOX)
        return -EBUSY;
    /* The files in the directory would have to be published, or moved back into the inbox. With
     * -EXDEV mv copies them. */
    if (crosses && (found_dir(&e->src) || (exchange && found_dir(&e->dst)))) {
        const bool enters = !exchange && inbox_has_dir(fs->inbox, e->to.dir);
        const int r = enters ? inbox_check_dir_move(fs, e->src.attr.ino, e->to) : 0;

        return r < 0 ? r : -EXDEV;
    }
    if (found_dir(&e->src) && !exchange) {
        if (e->dst.kind != NAMES_NONE && !found_dir(&e->dst))
            return -ENOTDIR;
        if (found_dir(&e->dst) && inbox_dir_busy(fs, e->dst.attr.ino))
            return -ENOTEMPTY;
    } else if (!exchange && found_dir(&e->dst)) {
        return -EISDIR;
    }
    return rename_check_limits(fs, e);
}

/* ---- both inode->names are held ---- */

static void lock_names(struct inode *a, struct inode *b)
{
    bool swap = a != NULL && b != NULL && a->ino > b->ino;
    struct inode *first = swap ? b : a, *second = swap ? a : b;

    if (first != NULL)
        pthread_mutex_lock(&first->names);
    if (second != NULL && second != first)
        pthread_mutex_lock(&second->names);
}

static void unlock_names(struct inode *a, struct inode *b)
{
    if (a != NULL)
        pthread_mutex_unlock(&a->names);
    if (b != NULL && b != a)
        pthread_mutex_unlock(&b->names);
}

/* Check that the new name still belongs to the file that was found. If that is a complete upload in
 * the inbox, it is published first, because two cameras may both name a film CLIP0001.MP4. -ESTALE:
 * look up both names again. The caller holds both inode->names. */
static int target_check(struct vsfs *fs, const struct rename_ends *e)
{
    int r = 0;

    if (e->dst.kind == NAMES_PROVISIONAL)
        return inode_state(e->dst.inode).provisional ? 0 : -ESTALE;
    if (e->dst.kind == NAMES_STORED && !found_dir(&e->dst) && (e->flags & RENAME_EXCHANGE) == 0)
        r = inbox_preserve(fs, e->dst.inode, e->to, false);
    return r > 0 ? -ESTALE : r;
}

/* The renamed file has taken the name of an alias, whose file is unchanged. Call this before the
 * file can be published, which gives it an alias of the same name. */
static void target_alias_drop(struct vsfs *fs, const struct rename_ends *e)
{
    if (e->dst.kind == NAMES_ALIAS)
        inbox_alias_drop(fs, e->to.dir, e->to.text, e->to.len);
}

/* ---- renaming a provisional file ---- */

/* Free the new name. 1: a stored file keeps it until the commit replaces that file. The caller
 * holds both inode->names. */
static int target_clear(struct vsfs *fs, const struct rename_ends *e)
{
    int r;

    if (e->dst.kind == NAMES_PROVISIONAL)
        return names_detach(fs, e->dst.inode);
    if (e->dst.kind != NAMES_STORED)
        return 0;
    if (!inbox_has_dir(fs->inbox, e->to.dir))
        return 1;
    /* An incomplete upload can be removed, because close() has not succeeded for it. If it stayed
     * hidden, it could be completed, and would then be replaced. */
    r = names_unlink_locked(fs, e->to.dir, e->to.text, e->to.len);
    if (r == 0)
        inbox_unexpect_name(fs, e->to);
    return r;
}

static int rename_provisional(struct vsfs *fs, struct rename_ends *e)
{
    struct inode *i = e->src.inode;
    bool hid = false;
    int r, over = 0;

    lock_names(i, e->dst.inode); /* This prevents commits of both files meanwhile. */
    r = inode_state(i).provisional ? target_check(fs, e) : -ESTALE;
    if (r == 0)
        r = over = target_clear(fs, e);
    if (r >= 0)
        r = provisional_move(fs->provisional, i, e->to.dir, e->to.text, e->to.len, vsfs_now(fs));
    if (r == 0) {
        target_alias_drop(fs, e);
        pthread_mutex_lock(&i->lock);
        hid = i->replace;
        i->replace = over == 1;
        pthread_mutex_unlock(&i->lock);
    }
    unlock_names(i, e->dst.inode);
    if (r == 0 && hid) {
        r = names_unlink_stored(fs, 0, e->from.dir, e->from.text, e->from.len);
        if (r == -ENOENT)
            r = 0;
    }
    return r;
}

/* ---- renaming a stored file or directory ---- */

/* A file or directory got a new name. A file may be settled by it. */
static void renamed(struct vsfs *fs, const struct names_found *f, struct inbox_name to)
{
    if (f->inode != NULL)
        inode_set_name(f->inode, to.dir, to.text, to.len);
    if (found_dir(f)) {
        struct meta_req dir = { .op = META_GETATTR, .ino = f->attr.ino };
        const bool was_in_card = inbox_is_in_card(fs->inbox, f->attr.ino);
        const bool was_held =
            inbox_is_synced(fs, f->attr.ino) != 0 || inbox_private_waits(fs->inbox, f->attr.ino);

        inbox_dir_moved(fs->inbox, f->attr.ino, to);
        if (inbox_has_dir(fs->inbox, to.dir) && meta_call(fs->meta, &dir) == 0)
            inbox_dir_set_mirror(fs->inbox, f->attr.ino, dir.attr.mirror);
        if (inbox_has_dir(fs->inbox, to.dir) && (was_held || dir.attr.mirror == 0))
            inbox_private_show(fs, f->attr.ino);
        if (was_in_card || was_held) /* Its files have no waits of their own. */
            inbox_recover_soon(fs);
        return;
    }
    inbox_unexpect(fs, f->attr.ino);
    inbox_named(fs, f->attr.ino, to);
}

static void renamed_stored(struct vsfs *fs, const struct rename_ends *e, const struct ns_answer *a)
{
    uint64_t mirror = found_dir(&e->src) ? inbox_dir_mirror(fs->inbox, e->from.dir) : 0;

    renamed(fs, &e->src, e->to);
    if (e->flags & RENAME_EXCHANGE)
        renamed(fs, &e->dst, e->from);
    if (mirror == 0)
        return;
    inbox_index_note(fs->inbox, inbox_name(mirror, e->to.text, e->to.len));
    /* The journal may have renamed the directory's counterpart in the tree, too. */
    notify_entry(fs->notify, mirror, e->from.text, e->from.len);
    notify_attr(fs->notify, mirror);
    if (a->dir != 0)
        notify_attr(fs->notify, a->dir);
}

/* 1: the kernel must look up the new name again, of which the library has got a twin. */
static int rename_entry(struct vsfs *fs, const struct rename_ends *e, struct ns_entry *entry,
                        struct ns_answer *ret)
{
    const bool is_respelling = inbox_name_equal_folded(&e->from, &e->to);
    const bool names_dir = found_dir(&e->src) && e->dst.kind == NAMES_NONE && !is_respelling;
    INBOX_LEASE_SCOPE(lease);
    int r = found_dir(&e->src) && inbox_has_dir(fs->inbox, e->to.dir)
                ? inbox_private_hides(fs, e->to)
                : 0;

    if (r == 1)
        entry->flags |= NS_RENAME_UNPUBLISHED;
    if (r >= 0 && names_dir)
        r = inbox_twin_lease_dir(fs, e->to, &lease);
    if (r < 0)
        return r == -ESTALE ? 1 : r;
    return vsfs_change(fs, entry, ret);
}

static int rename_stored(struct vsfs *fs, struct rename_ends *e)
{
    struct ns_entry entry = { .kind = NS_E_RENAME,
                              .parent = e->from.dir,
                              .name = e->from.text,
                              .name_len = e->from.len,
                              .new_parent = e->to.dir,
                              .new_name = e->to.text,
                              .new_name_len = e->to.len };
    struct inode *src = e->src.inode, *dst = e->dst.inode;
    struct ns_answer answer;
    int r;

    if (e->dst.kind == NAMES_STORED && e->src.attr.ino == e->dst.attr.ino)
        return 0; /* The two names belong to one file, so rename(2) does nothing. */
    entry.flags = ((e->flags & RENAME_NOREPLACE) ? NS_RENAME_NOREPLACE : 0) |
                  ((e->flags & RENAME_EXCHANGE) ? NS_RENAME_EXCHANGE : 0);
    /* Another mount may have completed an upload under the new name since the lookup. */
    if (e->dst.kind != NAMES_STORED && inbox_has_dir(fs->inbox, e->to.dir))
        entry.flags |= NS_RENAME_NOREPLACE;
    lock_names(src, dst);
    if (dst != NULL)
        lost_name_begin(dst);
    r = target_check(fs, e);
    if (r == 0)
        r = rename_entry(fs, e, &entry, &answer);
    if (r == -EEXIST && (e->flags & RENAME_NOREPLACE) == 0)
        r = -ESTALE;
    if (r == 0) {
        target_alias_drop(fs, e);
        orphan_lost_name(fs, &answer.replaced);
    }
    if (r == 0 && e->dst.kind == NAMES_PROVISIONAL)
        names_detach(fs, dst);
    if (dst != NULL)
        lost_name_end(fs, dst, e->from.dir, e->from.text, e->from.len);
    unlock_names(src, dst);
    if (r == 0)
        renamed_stored(fs, e, &answer);
    return r;
}

/* ---- renaming the alias of a published film ---- */

/* -EEXIST: another file of the library has the name `to`, or a twin of it. */
static int twin_check(struct vsfs *fs, struct inbox_name from, struct inbox_name to)
{
    struct ns_attr there;
    const int r = inbox_stat_folded(fs, &to, &there);

    if (r < 0)
        return r == -ENOENT ? 0 : r;
    return inbox_name_equal(&from, &to) ? 0 : -EEXIST;
}

static int rename_alias(struct vsfs *fs, struct rename_ends *e)
{
    bool inside = inbox_has_dir(fs->inbox, e->to.dir);
    struct inbox_name from, to = inside ? inbox_target(fs->inbox, e->to) : e->to;
    uint64_t ino;
    int r = inbox_alias_place(fs, e->from, &from);

    if (r < 0 || to.dir == 0)
        return r < 0 ? r : -ENOENT;
    r = inside ? twin_check(fs, from, to) : 0;
    if (r < 0)
        return r;
    /* A rename within the inbox never replaces a published film. */
    r = inbox_rename(fs, from.dir, from.text, from.len, to.dir, to.text, to.len,
                     inside ? RENAME_NOREPLACE : e->flags);
    if (r < 0)
        return r;
    if (inside && (e->dst.kind == NAMES_PROVISIONAL || e->dst.kind == NAMES_STORED))
        inbox_unlink(fs, e->to.dir, e->to.text, e->to.len);
    target_alias_drop(fs, e);
    inbox_name_made(fs, e->to);
    ino = inbox_alias_find(fs, e->from.dir, e->from.text, e->from.len);
    if (inbox_alias_drop(fs, e->from.dir, e->from.text, e->from.len) == 1 && inside &&
        inbox_alias_add(fs->inbox, e->to, ino) == 0)
        inbox_alias_set(fs->inbox, e->to, ino, to);
    notify_entry(fs->notify, from.dir, from.text, from.len);
    notify_attr(fs->notify, from.dir);
    notify_attr(fs->notify, to.dir);
    return 0;
}

/* ---- any rename ---- */

/* The kernel moves a cached name together with its node and its timeout, so the inbox name would
 * lead to the library node. True: it must first look up the old name again, which -ESTALE makes it
 * do, and then gets no timeout. */
static bool uncache_name(struct inode *i)
{
    bool was_cached;

    VS_LOCK_SCOPE(&i->lock);
    was_cached = i->name_cached;
    i->name_cached = false;
    i->name_uncached = true;
    return was_cached;
}

/* Prepare the file `f` for its move. 1: see uncache_name(). */
static int move_prepare(struct vsfs *fs, const struct names_found *f, struct inbox_name from,
                        struct inbox_name to)
{
    bool from_inbox = inbox_has_dir(fs->inbox, from.dir);
    bool to_inbox = inbox_has_dir(fs->inbox, to.dir);

    if (f->inode != NULL && from_inbox && !to_inbox)
        inbox_relinked(fs, f->inode);
    if (f->inode != NULL && !from_inbox && to_inbox && uncache_name(f->inode)) {
        notify_entry(fs->notify, to.dir, to.text, to.len); /* for nfsd, which does not retry */
        return 1;
    }
    if (f->inode != NULL && to_inbox && !found_dir(f)) /* Open handles need their new name. */
        inode_put(fs->inodes, inbox_node(fs, to.dir, to.text, to.len, f->inode->ino));
    if (f->kind != NAMES_STORED || (from_inbox && !inbox_name_stays(from)))
        return 0;
    return inbox_declare_complete(fs, &f->attr, to);
}

/* `mv --backup` renames a file to "NAME~" before it reuses the name. A complete file would never be
 * published under that name, and the next backup would replace it. -ESTALE: it is published now. */
static int backup_prepare(struct vsfs *fs, const struct rename_ends *e)
{
    struct inode *i;
    int r;

    if (!inbox_has_dir(fs->inbox, e->to.dir) || !inbox_has_dir(fs->inbox, e->from.dir) ||
        !inbox_glob("*~", e->to.text, e->to.len) || found_dir(&e->src) ||
        (e->flags & RENAME_EXCHANGE) != 0 || fs->opt.alias_s == 0)
        return 0;
    i = inode_get(fs->inodes, e->src.attr.ino);
    if (i == NULL)
        return -ENOMEM;
    pthread_mutex_lock(&i->names);
    r = inbox_publish_beside(fs, i->ino, e->from);
    pthread_mutex_unlock(&i->names);
    inode_put(fs->inodes, i);
    return r > 0 ? -ESTALE : r;
}

/* 1: see uncache_name(). -ESTALE: one of the two files has changed its kind meanwhile (provisional,
 * stored, published). */
static int rename_once(struct vsfs *fs, struct rename_ends *e)
{
    int r = inbox_find(fs, e->from.dir, e->from.text, e->from.len, &e->src);

    if (r == 0)
        r = inbox_find(fs, e->to.dir, e->to.text, e->to.len, &e->dst);
    if (r == 0)
        r = rename_check(fs, e);
    if (r == 0 && e->dst.kind == NAMES_STORED && e->dst.inode == NULL) {
        e->dst.inode = inode_get(fs->inodes, e->dst.attr.ino);
        r = e->dst.inode != NULL ? 0 : -ENOMEM;
    }
    if (r == 0 && e->src.kind == NAMES_STORED)
        r = backup_prepare(fs, e);
    if (r == 0)
        r = move_prepare(fs, &e->src, e->from, e->to);
    if (r == 0 && (e->flags & RENAME_EXCHANGE))
        r = move_prepare(fs, &e->dst, e->to, e->from);
    if (r != 0)
        return r;
    if (e->src.kind == NAMES_STORED && (e->flags & RENAME_EXCHANGE) == 0)
        inbox_rewrite_ends(fs, &e->src.attr, e->from, e->to);
    inbox_name_made(fs, e->to);
    /* This comes first, because the file may be published before the rename returns. */
    inbox_dir_used(fs->inbox, e->to);
    if (e->src.kind == NAMES_PROVISIONAL)
        r = rename_provisional(fs, e);
    else if (e->src.kind == NAMES_ALIAS)
        r = rename_alias(fs, e);
    else
        r = rename_stored(fs, e);
    if (r == -ENOENT && e->src.kind == NAMES_STORED && inbox_has_dir(fs->inbox, e->from.dir))
        r = -ESTALE; /* The file was published after it was found. */
    return r;
}

int inbox_rename(struct vsfs *fs, uint64_t parent, const char *name, size_t len,
                 uint64_t new_parent, const char *new_name, size_t new_len, unsigned flags)
{
    struct rename_ends e = { .from = inbox_name(parent, name, len),
                             .to = inbox_name(new_parent, new_name, new_len),
                             .flags = flags };
    int r = -ESTALE;

    if (flags & ~(unsigned)(RENAME_NOREPLACE | RENAME_EXCHANGE))
        return -EINVAL;
    if (e.from.dir == 0 || e.to.dir == 0)
        return -ENAMETOOLONG;
    if (inbox_name_equal(&e.from, &e.to))
        return 0;
    for (unsigned n = 0; r == -ESTALE && n < RENAME_TRIES_MAX; n++) {
        r = rename_once(fs, &e);
        names_found_close(fs, &e.src);
        names_found_close(fs, &e.dst);
    }
    if (r != 0)
        return r == -ESTALE ? -ENOENT : r > 0 ? -ESTALE : r;
    inbox_index_note(fs->inbox, e.to);
    inbox_marker_changed(fs, e.from);
    (void)inbox_marker_note(fs->inbox, e.to);
    inbox_waiting_name_gone(fs->inbox, e.from);
    inbox_dir_left(fs, parent);
    return 0;
}
