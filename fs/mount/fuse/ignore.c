/* ignore: lets programs restore inbox/.ignore from a backup, although that file is not stored.
 *
 * tar removes the file and creates it again; rsync renames an empty file onto it. Both succeed. A
 * file that is only removed comes back after IGNORE_REMOVED_S. It can never have content. */
#include "fs/mount/fuse/calls.h"
#include <errno.h>
#include <string.h>

#define IGNORE_REMOVED_S 10

static bool is_ignore(fuse_ino_t parent, const char *name)
{
    return parent == NS_INO_INBOX && strcmp(name, CONTROL_IGNORE_NAME) == 0;
}

bool fuse_ignore_unlink(fuse_req_t req, fuse_ino_t parent, const char *name)
{
    struct vsfs *fs = fuse_fs(req);

    if (!is_ignore(parent, name))
        return false;
    fs->ignore_removed_until_ns = vs_now_ns(fs->clock) + IGNORE_REMOVED_S * VS_NS_PER_S;
    fuse_reply_err(req, 0);
    return true;
}

/* The caller becomes the owner, because the kernel lets only the owner set times and mode. */
static int work_restore(struct fuse_call *c)
{
    c->fs->ignore_uid = c->who.uid;
    c->fs->ignore_removed_until_ns = 0;
    return control_getattr(c->fs, &reader_outside, CONTROL_INO_IGNORE, &c->attr);
}

static int work_create(struct fuse_call *c)
{
    int r = work_restore(c);

    if (r == 0)
        r = fuse_entry(c->fs, c->since, NS_INO_INBOX, NULL, 0, c->ino, &c->attr, &c->entry);
    return r < 0 ? r : fuse_file_open_control(c);
}

bool fuse_ignore_create(fuse_req_t req, fuse_ino_t parent, const char *name,
                        const struct fuse_file_info *fi)
{
    struct fuse_call *c;

    if (!is_ignore(parent, name))
        return false;
    c = fuse_call_new(req, CONTROL_INO_IGNORE);
    if (c != NULL && fi != NULL) {
        c->fi = *fi;
        fuse_call_start(c, FUSE_POOL_NAMES, work_create, fuse_answer_created);
    } else if (c != NULL) {
        fuse_call_start(c, FUSE_POOL_NAMES, work_restore, fuse_answer_entry);
    }
    return true;
}

int fuse_ignore_rename(struct fuse_call *c)
{
    struct names_found found;
    int r;

    if (!is_ignore(c->new_ino, c->new_name))
        return 0;
    r = names_find(c->fs, c->ino, c->name, c->name_len, &found);
    if (r < 0)
        return r;
    if (found.inode != NULL)
        r = names_attr(c->fs, found.inode, &found.attr);
    names_found_close(c->fs, &found);
    if (r == 0 && (c->flags != 0 || !S_ISREG(found.attr.mode) || found.attr.size > 0))
        r = -EPERM;
    if (r == 0)
        r = inbox_unlink(c->fs, c->ino, c->name, c->name_len);
    if (r == 0)
        r = work_restore(c);
    return r < 0 ? r : 1;
}
