/* announce: answers the system calls of the child that causes inotify events
 * (fs/mount/inode/announce.h) as if they had changed something. They change nothing; a call that
 * does not match the current event is refused.
 *
 * For a new name the child gets "no such file", and its open(O_CREAT), mkdir or symlink is answered
 * with the file that has the name already. For a removed name the child gets an empty file, which
 * it unlinks. The kernel holds the lock of the directory from the lookup to the answer, so other
 * processes notice neither. */
#include "fs/mount/inode/announce.h"
#include "common/base/err.h"
#include "fs/mount/fuse/calls.h"
#include "fs/mount/fuse/view.h"
#include "fs/mount/fuse/wire.h"
#include <fcntl.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>

/* Inode numbers for removed names, which the metadata and inbox nodes never use. */
#define GONE_NODEIDS ((INODE_INBOX_FIRST << 1) - (UINT64_C(1) << 40))

static bool is_child(fuse_req_t req)
{
    return announce_is_child(fuse_fs(req)->announce, fuse_req_ctx(req)->pid);
}

static unsigned kind_of(fuse_req_t req, uint64_t dir, const char *name)
{
    return announce_kind_of(fuse_fs(req)->announce, dir, name, strlen(name));
}

/* ---- lookup ---- */

/* Answer with an empty file that exists only for the child, until it unlinks it. */
static void reply_gone(fuse_req_t req)
{
    static _Atomic uint64_t next = GONE_NODEIDS;
    const struct fuse_ctx *who = fuse_req_ctx(req);
    struct fuse_entry_param e = { .ino = atomic_fetch_add(&next, 1),
                                  .generation = 1,
                                  .attr_timeout = FUSE_TREE_TIMEOUT_S };

    e.attr = (struct stat){
        .st_ino = e.ino, .st_mode = S_IFREG, .st_nlink = 1, .st_uid = who->uid, .st_gid = who->gid
    };
    fuse_reply_entry(req, &e);
}

void fuse_announce_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
    unsigned kind = is_child(req) ? kind_of(req, parent, name) : 0;

    if (kind == ANNOUNCE_FILE || kind == ANNOUNCE_DIR || kind == ANNOUNCE_LINK)
        fuse_reply_err(req, ENOENT);
    else if (kind == ANNOUNCE_GONE)
        reply_gone(req);
    else
        fuse_call_lookup(req, parent, name);
}

/* ---- a name that was created ---- */

static int work_find(struct fuse_call *c)
{
    struct meta_req m = {
        .op = META_LOOKUP, .ino = c->new_ino, .name = c->name, .name_len = c->name_len
    };
    int r = meta_call(c->fs->meta, &m);

    c->attr = m.attr;
    if (r == 0 && (m.attr.mode & S_IFMT) != c->mode)
        r = -ESTALE;
    if (r == 0 && S_ISREG(c->mode))
        r = inbox_open(c->fs, &c->who, m.attr.ino, O_RDONLY, &c->file, &c->keep_pages);
    if (r < 0 || c->file == NULL)
        return r;
    r = fuse_entry(c->fs, c->since, c->new_ino, c->name, c->name_len, c->attr.ino, &c->attr,
                   &c->entry);
    c->entry.entry_timeout = 0;
    if (r < 0)
        inbox_release(c->fs, c->file);
    return r;
}

static void start_found(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t type,
                        unsigned kind, const struct fuse_file_info *fi)
{
    struct fuse_call *c;

    if (kind_of(req, parent, name) != kind) {
        fuse_reply_err(req, ESTALE);
        return;
    }
    c = fuse_call_new(req, 0);
    if (c == NULL || !fuse_call_name(c, name))
        return;
    c->new_ino = parent;
    c->mode = type;
    if (fi != NULL)
        c->fi = *fi;
    fuse_call_start(c, FUSE_POOL_READS, work_find,
                    fi != NULL ? fuse_answer_created : fuse_answer_entry);
}

void fuse_announce_create(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
                          struct fuse_file_info *fi)
{
    if (is_child(req))
        start_found(req, parent, name, S_IFREG, ANNOUNCE_FILE, fi);
    else
        fuse_call_create(req, parent, name, mode, fi);
}

void fuse_announce_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode)
{
    if (is_child(req)) {
        start_found(req, parent, name, S_IFDIR, ANNOUNCE_DIR, NULL);
        return;
    }
    if (fuse_view_node(fuse_wire_unique()) == 0)
        announce_dir_made(fuse_fs(req)->announce, parent, name, strlen(name));
    fuse_call_mkdir(req, parent, name, mode);
}

void fuse_announce_symlink(fuse_req_t req, const char *link, fuse_ino_t parent, const char *name)
{
    if (is_child(req))
        start_found(req, parent, name, S_IFLNK, ANNOUNCE_LINK, NULL);
    else
        fuse_call_symlink(req, link, parent, name);
}

/* ---- a name that was removed, or a file that was changed ---- */

void fuse_announce_unlink(fuse_req_t req, fuse_ino_t parent, const char *name)
{
    if (is_child(req))
        fuse_reply_err(req, kind_of(req, parent, name) == ANNOUNCE_GONE ? 0 : ESTALE);
    else
        fuse_call_unlink(req, parent, name);
}

void fuse_announce_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    if (is_child(req))
        fi->flags = O_RDONLY; /* The child writes nothing, and the kernel keeps its own flags. */
    fuse_call_open(req, ino, fi);
}

void fuse_announce_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *attr, int to_set,
                           struct fuse_file_info *fi)
{
    if (is_child(req))
        fuse_call_getattr(req, ino, NULL);
    else
        fuse_call_setattr(req, ino, attr, to_set, fi);
}
