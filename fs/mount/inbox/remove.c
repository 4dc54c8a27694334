/* remove: keeps the content of a file whose name in the inbox is removed or replaced.
 *
 * mv and tar unlink a name before they reuse it, so an unlink alone is no evidence that a file is
 * unwanted. If the name is known to be needed for another file, a complete file is published first.
 * Otherwise it goes to the trash, like the files that do not belong into the library as they are.
 * The trash records only changes to the library, so such a file is published and then deleted
 * there. If it may have been complete, and its name is reused within INBOX_REUSE_WAIT_S, the unlink
 * was part of a replacement, and the file is restored.
 *
 * Failure: after an error or a crash between two steps, the file is in the library or in the
 * trash. */
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "fs/mount/inbox/card.h"
#include "fs/mount/inbox/parts.h"
#include "fs/mount/inbox/recording.h"
#include "fs/mount/inode/announce.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/jobs/media_worker.h"
#include "fs/mount/write/orphan.h"
#include "meta/client/trash_read.h"
#include "meta/model/trash_op.h"
#include "meta/model/trash_subtree.h"
#include <sys/stat.h>

#define REWRITE_WAIT_S 86400 /* limit for one postprocessing step, which may transcode */

/* ---- files that a later request may refer to ---- */

static void recent_add(struct inbox *b, struct inbox_recent file, int64_t wait_s)
{
    struct inbox_recent *slot = &b->recent[0];

    VS_LOCK_SCOPE(&b->lock);
    for (size_t n = 0; n < INBOX_RECENT_MAX; n++) {
        struct inbox_recent *other = &b->recent[n];

        if (other->is_in_trash == file.is_in_trash && inbox_name_equal(&other->at, &file.at))
            other->until_ns = 0;
        if (other->until_ns < slot->until_ns)
            slot = other;
    }
    *slot = file;
    slot->until_ns = vs_now_ns(b->fs->clock) + wait_s * VS_NS_PER_S;
}

static bool recent_take(struct inbox *b, struct inbox_name at, bool is_in_trash,
                        struct inbox_recent *ret)
{
    int64_t now_ns = vs_now_ns(b->fs->clock);

    VS_LOCK_SCOPE(&b->lock);
    for (size_t n = 0; n < INBOX_RECENT_MAX; n++) {
        struct inbox_recent *file = &b->recent[n];

        if (file->until_ns > now_ns && file->is_in_trash == is_in_trash &&
            inbox_name_equal(&file->at, &at)) {
            *ret = *file;
            file->until_ns = 0;
            return true;
        }
    }
    return false;
}

/* ---- the trash ---- */

/* 1: the trash keeps the files that are deleted in this directory of the library. */
static int has_trash(struct vsfs *fs, uint64_t dir)
{
    struct trash_state trash;
    int r = trash_state_read(fs->meta, &trash);

    if (r < 0 || trash.days == 0)
        return r < 0 ? r : 0;
    for (unsigned n = 0; dir != 0 && n <= INBOX_DEPTH_MAX; n++) {
        struct meta_req policy = { .op = META_GETXATTR,
                                   .ino = dir,
                                   .name = TRASH_POLICY_XATTR,
                                   .name_len = strlen(TRASH_POLICY_XATTR) };
        struct meta_req own = { .op = META_GETATTR, .ino = dir };
        int found = TRASH_POLICY_INHERIT;

        r = meta_call(fs->meta, &policy);
        if (r == 0)
            found = trash_policy_parse(policy.bytes.data, policy.bytes.len);
        vs_buf_close(&policy.bytes);
        if (r < 0 && r != -ENODATA)
            return r == -ENOENT ? 0 : r;
        if (found > TRASH_POLICY_INHERIT || dir == NS_INO_ROOT)
            return found != TRASH_POLICY_OFF;
        r = meta_call(fs->meta, &own);
        if (r < 0)
            return r == -ENOENT ? 0 : r;
        dir = own.attr.parent;
    }
    return 0;
}

/* Return the counterpart of this directory, or else that of the nearest one above it. */
static uint64_t nearest_mirror(struct inbox *b, uint64_t dir)
{
    for (unsigned n = 0; dir != 0 && inbox_dir_mirror(b, dir) == 0 && n < INBOX_DEPTH_MAX; n++)
        dir = inbox_dir_parent(b, dir);
    return inbox_dir_mirror(b, dir);
}

/* Move a file of the library to the trash, or back. The journal refuses the first if the trash is
 * off, or if the name belongs to another file. */
static int trash_change(struct vsfs *fs, enum trash_op op, const struct inbox_recent *file)
{
    const struct inbox_name *place = &file->place;
    const struct trash_place at = { .dir = place->dir,
                                    .name = place->text,
                                    .name_len = place->len };
    const struct ns_entry e =
        op == TRASH_OP_UNLINK ? trash_op_unlink(file->ino, &at) : trash_op_link(file->ino, &at);
    struct ns_answer answer;
    int r = vsfs_change(fs, &e, &answer);

    if (r < 0)
        return r;
    if (op == TRASH_OP_UNLINK)
        orphan_lost_name(fs, &answer.replaced);
    else
        orphan_relinked(fs, file->ino);
    if (op == TRASH_OP_LINK && (answer.attr.flags & NS_F_MEDIA_DUE) != 0)
        media_worker_add(fs->media, file->ino, answer.attr.version, NULL, 0);
    notify_entry(fs->notify, place->dir, place->text, place->len);
    notify_attr(fs->notify, place->dir);
    notify_attr(fs->notify, file->ino);
    return 0;
}

/* Move a file of the inbox to the trash. INBOX_MAY_BE_DELETED: the trash is off, or the
 * owner may not write to the library directory. The caller holds inode->names. */
static int discard(struct vsfs *fs, uint64_t ino, struct inbox_name at, bool may_return)
{
    struct inbox_recent file = { .at = at, .ino = ino, .is_in_trash = true };
    char path[INBOX_PATH_MAX];
    int r = has_trash(fs, nearest_mirror(fs->inbox, at.dir));

    if (r <= 0)
        return r;
    r = inbox_publish_for_trash(fs, ino, at, &file.place);
    if (r < 0)
        return r == -EACCES ? 0 : r == -ENOENT ? INBOX_HAS_LEFT : r;
    if (file.place.dir == 0)
        return INBOX_DISCARDED; /* The library has the same content. */
    inbox_path(fs->inbox, at, path);
    r = trash_change(fs, TRASH_OP_UNLINK, &file);
    if (r < 0) {
        vs_warn("inbox: %s: cannot be moved to the trash: %s -> it is in the library", path,
                vs_err_text(r));
        return INBOX_HAS_LEFT;
    }
    vs_info("inbox: %s -> trash", path);
    if (may_return && (fs->opt.taken != NS_TAKEN_REFUSE || file.place.len == at.len))
        recent_add(fs->inbox, file, INBOX_REUSE_WAIT_S);
    return INBOX_DISCARDED;
}

static void restore(struct vsfs *fs, const struct inbox_recent *file)
{
    const struct inbox_name *place = &file->place;
    char from[INBOX_PATH_MAX], to[INBOX_PATH_MAX];
    int r = trash_change(fs, TRASH_OP_LINK, file);

    inbox_path(fs->inbox, file->at, from);
    if (r < 0) {
        vs_warn("inbox: %s: the replaced file cannot be restored: %s -> see vstackfs trash ls",
                from, vs_err_text(r));
        return;
    }
    announce_name(fs->announce, place->dir, place->text, place->len, true);
    inbox_path(fs->inbox, inbox_name(file->at.dir, place->text, place->len), to);
    vs_info("inbox: %s -> %s (restored, because another file has replaced it)", from, to);
    inbox_result_add(fs->inbox, file->ino, from, to, "published", 0);
}

/* ---- before a name is removed or replaced ---- */

#define IS_FLUSHED (INBOX_DISCARDED + 1)

/* Handle the files that are never published to free their name. Returns an enum inbox_fate, or for
 * any other file IS_FLUSHED and its attributes. */
static int preserve_unpublishable(struct vsfs *fs, struct inode *i, struct inbox_name at,
                                  bool is_unlink, bool may_return, struct ns_attr *attr)
{
    int r;

    if (!inbox_has_dir(fs->inbox, at.dir) || inbox_name_stays(at) ||
        inbox_is_sync_marker(at.text, at.len))
        return INBOX_MAY_BE_DELETED;
    r = inbox_stat(fs, at, attr);
    if (r < 0 || attr->ino != i->ino)
        return r == 0 || r == -ENOENT ? INBOX_HAS_LEFT : r;
    if (!S_ISREG(attr->mode) || attr->size == 0 || (is_unlink && attr->nlink > 1) ||
        file_kind_of(at.text, at.len) == FILE_KIND_DESKTOP)
        return INBOX_MAY_BE_DELETED;
    if ((attr->flags & NS_F_FLUSHED) == 0) {
        r = inode_state(i).writers > 0 ? INBOX_MAY_BE_DELETED : discard(fs, i->ino, at, false);
        return r == -ENOSPC ? INBOX_MAY_BE_DELETED : r; /* It must be possible to free space. */
    }
    r = inbox_is_synced(fs, at.dir);
    if (r != 0)
        return r < 0 ? r : discard(fs, i->ino, at, false);
    if (inbox_is_recording(fs, i->ino, at))
        return inbox_is_playlist(at.text, at.len) ? 0 : discard(fs, i->ino, at, may_return);
    if (is_unlink && inbox_is_intermediate(at.text, at.len))
        return discard(fs, i->ino, at, may_return);
    if (is_unlink) /* It may be unknown if another mount has written the file. */
        inode_set_name(i, at.dir, at.text, at.len);
    return IS_FLUSHED;
}

static int preserve_flushed(struct vsfs *fs, struct inode *i, struct inbox_name at, bool is_unlink,
                            const struct ns_attr *attr)
{
    /* From the trash, a file would be restored into the folder of another card. */
    const bool may_discard = is_unlink && !inbox_is_in_card(fs->inbox, at.dir);
    int r;

    /* A file manager removes its partial copy when the user cancels. */
    if (may_discard && (inode_state(i).writers > 0 || inbox_is_unfinished(fs, i, attr))) {
        r = discard(fs, i->ino, at, true);
        return r != 0 ? r : inbox_publish_beside(fs, i->ino, at);
    }
    r = inbox_publish_first(fs, i->ino, at);
    return r != 0 ? r : discard(fs, i->ino, at, false); /* The library has refused it. */
}

int inbox_preserve(struct vsfs *fs, struct inode *i, struct inbox_name at, bool is_unlink)
{
    struct ns_attr attr;
    const int r = preserve_unpublishable(fs, i, at, is_unlink, true, &attr);

    return r == IS_FLUSHED ? preserve_flushed(fs, i, at, is_unlink, &attr) : r;
}

/* Say whether the library refuses the file, so that it would never leave the inbox. */
static bool is_refused(struct vsfs *fs, uint64_t ino, struct inbox_name at)
{
    struct inbox_name place = inbox_target(fs->inbox, at);
    struct inbox_task wait;
    struct ns_attr there;

    if (inbox_waiting_find(fs->inbox, ino, &wait) && wait.why == INBOX_FOR_RIGHTS)
        return true;
    return fs->opt.taken == NS_TAKEN_REFUSE && inbox_stat_folded(fs, &place, &there) == 0;
}

int inbox_withdraw(struct vsfs *fs, struct inode *i, struct inbox_name at, uint32_t uid,
                   enum inbox_intent intent)
{
    const bool deletes = intent == INBOX_INTENT_DELETE;
    struct ns_attr attr;
    bool is_owner;
    int r = preserve_unpublishable(fs, i, at, true, !deletes, &attr);

    VS_ASSERT(intent != INBOX_INTENT_REPLACE);
    if (r != IS_FLUSHED)
        return r;
    /* Permission to upload is no permission to delete the uploads of others. */
    is_owner = uid == attr.uid || uid == 0 || uid == getuid();
    /* mv may be bringing the next card, so only rm takes a file out of one. */
    if (is_owner && (deletes || !inbox_is_in_card(fs->inbox, at.dir))) {
        r = discard(fs, i->ino, at, !deletes);
        if (r != INBOX_MAY_BE_DELETED || is_refused(fs, i->ino, at))
            return r;
    }
    if (deletes) /* Without a trash, a clean-up of the inbox would destroy the only copy. */
        return -EPERM;
    return preserve_flushed(fs, i, at, true, &attr);
}

int inbox_preserve_overwritten(struct vsfs *fs, struct inode *i, const struct ns_attr *attr)
{
    struct inbox_name at = inbox_name_of(i);
    struct ns_attr now;
    int r;

    if (attr->size == 0 || inode_state(i).writers > 1 || inbox_name_stays(at) ||
        file_kind_of(at.text, at.len) == FILE_KIND_DESKTOP || inbox_stat(fs, at, &now) < 0 ||
        now.ino != i->ino || inbox_is_recording(fs, i->ino, at))
        return 0;
    r = (now.flags & NS_F_FLUSHED) == 0 ? inbox_is_theirs(fs, i->ino) : 0;
    if (r != 0)
        return r < 0 ? r : 0;
    return discard(fs, i->ino, at, false);
}

/* ---- new names ---- */

/* "NAME.temp.EXT" was created, so a program may be rewriting NAME.EXT. */
static void rewrite_begins(struct vsfs *fs, struct inbox_name original)
{
    struct inbox_recent file = { .at = original };
    struct inbox_task wait;
    struct ns_attr attr;

    if (inbox_stat(fs, original, &attr) == 0) { /* Its publish may be due, but not done yet. */
        (void)files_await_releases(fs, FILES_RELEASE_WAIT_NS);
        (void)inbox_settle(fs, &(struct inbox_settle){ .ino = attr.ino, .at = original });
    }
    if (inbox_waiting_find(fs->inbox, attr.ino, &wait) && wait.why == INBOX_FOR_STEM)
        (void)inbox_settle(fs, &wait.s);
    if (inbox_alias_place(fs, original, &file.place) < 0 || inbox_stat(fs, file.place, &attr) < 0)
        return;
    file.ino = attr.ino;
    recent_add(fs->inbox, file, REWRITE_WAIT_S);
}

/* Return NAME.EXT for "NAME.temp.EXT"; otherwise no name. */
static struct inbox_name rewritten_name(struct inbox_name at)
{
    struct inbox_name original = { .dir = at.dir };

    original.len = inbox_rewritten_name(at.text, at.len, original.text);
    return original.len > 0 ? original : (struct inbox_name){ 0 };
}

void inbox_name_made(struct vsfs *fs, struct inbox_name at)
{
    struct inbox_name original = rewritten_name(at);
    struct inbox_recent file;

    if (!inbox_has_dir(fs->inbox, at.dir))
        return;
    (void)inbox_marker_note(fs->inbox, at);
    if (recent_take(fs->inbox, at, true, &file))
        restore(fs, &file);
    if (original.dir == 0)
        return;
    (void)recent_take(fs->inbox, original, false, &file); /* of a rewrite that was abandoned */
    rewrite_begins(fs, original);
}

void inbox_rewrite_ends(struct vsfs *fs, const struct ns_attr *attr, struct inbox_name from,
                        struct inbox_name to)
{
    struct inbox_name original = rewritten_name(from);
    struct inbox_recent file;
    struct ns_attr old;

    if (original.dir != 0 && inbox_name_equal(&original, &to) &&
        recent_take(fs->inbox, to, false, &file) && inbox_stat(fs, file.place, &old) == 0 &&
        old.uid == attr->uid && has_trash(fs, file.place.dir) == 1)
        (void)trash_change(fs, TRASH_OP_UNLINK, &file); /* Otherwise both are kept. */
}
