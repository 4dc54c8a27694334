/* synced: recognises the directories that a two-way sync tool has marked as its own. The tool would
 * take a published file for deleted, and delete it on the other devices. So in and below such a
 * directory nothing is published, hidden or swept.
 *
 * Happy path: a directory is searched for a marker once, and again after a marker's name was made
 * or removed in it, on any mount. Failure: the error is returned, and the files stay. */
#include "common/base/cleanup.h"
#include "fs/mount/inbox/parts.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/inode/provisional.h"
#include <errno.h>
#include <stdlib.h>

static int name_is_marker(struct vsfs *fs, uint64_t dir, const struct ns_dirent *e, void *arg)
{
    (void)fs;
    (void)dir;
    (void)arg;
    return inbox_is_sync_marker(e->name, e->name_len);
}

/* Uncommitted files come before the stored ones, so that a commit hides no marker. */
static int marker_search(struct vsfs *fs, uint64_t dir)
{
    VS_AUTO_FREE struct provisional_name *p = NULL;
    size_t count = 0;
    int r = provisional_list(fs->provisional, dir, &p, &count);

    for (size_t n = 0; r == 0 && n < count; n++)
        r = inbox_is_sync_marker(p[n].name, p[n].name_len);
    return r != 0 ? r : vsfs_each_name(fs, dir, false, name_is_marker, NULL);
}

/* 1: this very directory has a marker. */
static int dir_has_marker(struct vsfs *fs, uint64_t dir)
{
    struct inbox *b = fs->inbox;
    struct inbox_dir *d;
    uint64_t changes;
    int r;

    VS_LOCK_SCOPE(&b->lock);
    d = inbox_dir_find(b, dir);
    if (d == NULL)
        return 0;
    changes = d->marker_changes + fs->feed_resets;
    if (d->marker_listed > changes)
        return d->has_marker;
    pthread_mutex_unlock(&b->lock);
    r = marker_search(fs, dir);
    pthread_mutex_lock(&b->lock);
    d = inbox_dir_find(b, dir);
    if (r >= 0 && d != NULL && d->marker_listed <= changes) {
        d->has_marker = r == 1;
        d->marker_listed = changes + 1;
    }
    return r == -ENOENT ? 0 : r;
}

int inbox_is_synced(struct vsfs *fs, uint64_t dir)
{
    int r = 0;

    for (unsigned n = 0; r == 0 && dir > NS_INO_ROOT && n < INBOX_PATH_MAX; n++) {
        r = dir_has_marker(fs, dir);
        dir = inbox_dir_parent(fs->inbox, dir);
    }
    return r;
}

bool inbox_marker_note(struct inbox *b, struct inbox_name at)
{
    struct inbox_dir *d;

    VS_LOCK_SCOPE(&b->lock);
    d = inbox_dir_find(b, at.dir);
    if (d == NULL || !inbox_is_sync_marker(at.text, at.len))
        return false;
    d->marker_changes++;
    return true;
}

/* A tool that is later pointed at the library's folder would find its marker there, without the
 * files, and conclude that they were deleted. */
void inbox_marker_dir_made(struct vsfs *fs, struct inbox_name at, const struct ns_attr *dir)
{
    struct inbox_name place;
    struct ns_attr there;

    if (!inbox_is_sync_marker(at.text, at.len))
        return;
    place = inbox_target(fs->inbox, at);
    if (inbox_stat(fs, place, &there) < 0 || there.ino != dir->mirror)
        return;
    /* Otherwise it is the marker of another synced folder. */
    if ((there.flags & NS_F_FOLLOWS_INBOX) != 0 &&
        names_rmdir(fs, place.dir, place.text, place.len) == 0)
        notify_attr(fs->notify, place.dir);
}

void inbox_marker_changed(struct vsfs *fs, struct inbox_name at)
{
    /* Not at once: rm -r may be on its way to the files, or the tool may make its marker again. */
    if (inbox_marker_note(fs->inbox, at))
        (void)inbox_settle_below_later(fs, at.dir, INBOX_FOR_NOTHING, INBOX_REUSE_WAIT_S);
}
