/* ioctl: passes commands for the trash (fs/mount/trash/request.h) on, with the identity of the
 * caller. */
#include "fs/mount/fuse/calls.h"
#include "fs/mount/fuse/handles.h"
#include "fs/mount/fuse/view.h"
#include "fs/mount/report/control.h"
#include "fs/mount/tree/files.h"
#include <errno.h>
#include <unistd.h>

#define GROUPS_MAX 1024 /* further groups of the caller are ignored */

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
        .is_admin = !is_person && (c->who.uid == 0 || c->who.uid == getuid()),
        .is_person = is_person,
    };

    return control_trash(c->fs, fuse_snapshots()->index, c->file->control, &who,
                         (const void *)c->text);
}

static void answer_trash(struct fuse_call *c)
{
    fuse_reply_ioctl(c->req, 0, NULL, 0);
}

void fuse_call_ioctl(fuse_req_t req, fuse_ino_t ino, unsigned cmd, void *arg,
                     struct fuse_file_info *fi, unsigned flags, const void *in, size_t in_len,
                     size_t out_len)
{
    struct fuse_call *c;
    struct file *f;

    (void)arg;
    (void)out_len;
    if (cmd != TRASH_IOCTL || in_len != sizeof(struct trash_request) ||
        (flags & FUSE_IOCTL_DIR) != 0 || !control_is_trash(ino)) {
        fuse_reply_err(req, ENOTTY);
        return;
    }
    f = fuse_file(req, fi);
    c = f != NULL ? fuse_call_new(req, ino) : NULL;
    if (c == NULL || !fuse_call_text(c, in, in_len))
        return;
    c->file = f;
    fuse_handle_note_command(f);
    fuse_call_start(c, FUSE_POOL_COMMANDS, work_trash, answer_trash);
}
