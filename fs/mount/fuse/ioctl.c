/* ioctl: passes commands for the trash (fs/mount/trash/request.h) on, with the identity of the
 * caller, and requests for a listing (fs/mount/fuse/listing.h). */
#include "common/base/cleanup.h"
#include "fs/mount/fuse/calls.h"
#include "fs/mount/fuse/handles.h"
#include "fs/mount/fuse/listing.h"
#include "fs/mount/fuse/view.h"
#include "fs/mount/report/control.h"
#include "fs/mount/tree/files.h"
#include <errno.h>
#include <string.h>
#include <unistd.h>

#define GROUPS_MAX 1024 /* further groups of the caller are ignored */

static bool is_admin(const struct fuse_call *c)
{
    return !fuse_view_is_trash(c->ino) && (c->who.uid == 0 || c->who.uid == getuid());
}

static int work_trash(struct fuse_call *c)
{
    gid_t groups[GROUPS_MAX];
    const int count = fuse_req_getgroups(c->req, GROUPS_MAX, groups);
    const bool is_person = fuse_view_is_trash(c->ino);
    const struct trash_caller who = {
        .uid = c->who.uid,
        .gid = c->who.gid,
        .groups = groups,
        .group_count = count < 0            ? 0
                       : count < GROUPS_MAX ? (size_t)count
                                            : GROUPS_MAX,
        .is_admin = is_admin(c),
        .is_person = is_person,
    };

    return control_trash(c->fs, fuse_snapshots()->index, c->file->control, &who,
                         (const void *)c->text);
}

/* A listing passes over the permissions of the directory and of its files. */
static int work_listing(struct fuse_call *c)
{
    struct control_file *f = c->file->control;
    struct listing_request q;
    int r;

    if (!is_admin(c))
        return -EPERM;
    memcpy(&q, c->text, sizeof(q));
    r = fuse_listing_make(fuse_snapshots(), &q, &c->bytes);
    if (r == 0) {
        VS_LOCK_SCOPE(&f->lock);
        vs_buf_close(&f->text);
        f->text = c->bytes;
        c->bytes = (struct vs_buf){ 0 };
    }
    return r;
}

static void answer_ioctl(struct fuse_call *c)
{
    fuse_reply_ioctl(c->req, 0, NULL, 0);
}

void fuse_call_ioctl(fuse_req_t req, fuse_ino_t ino, unsigned cmd, void *arg,
                     struct fuse_file_info *fi, unsigned flags, const void *in, size_t in_len,
                     size_t out_len)
{
    const bool is_command = cmd == TRASH_IOCTL && in_len == sizeof(struct trash_request);
    const bool is_listing = cmd == LISTING_IOCTL && in_len == sizeof(struct listing_request);
    struct fuse_call *c;
    struct file *f;

    (void)arg;
    (void)out_len;
    if (!(is_command || is_listing) || (flags & FUSE_IOCTL_DIR) != 0 || !control_is_trash(ino)) {
        fuse_reply_err(req, ENOTTY);
        return;
    }
    f = fuse_file(req, fi);
    c = f != NULL ? fuse_call_new(req, ino) : NULL;
    if (c == NULL || !fuse_call_text(c, in, in_len))
        return;
    c->file = f;
    fuse_handle_note_command(f);
    if (is_listing)
        fuse_call_start(c, FUSE_POOL_SNAPSHOTS, work_listing, answer_ioctl);
    else
        fuse_call_start(c, FUSE_POOL_COMMANDS, work_trash, answer_ioctl);
}
