/* attr: getattr, setattr, statfs. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/folders/usage.h"
#include "fs/mount/fuse/calls.h"
#include "fs/mount/fuse/report_reader.h"
#include "fs/mount/inode/dir_view.h"
#include "fs/mount/write/statfs.h"
#include <stdatomic.h>
#include <stdlib.h>

/* ---- getattr ---- */

#define GETATTR_PATIENCE_NS VS_NS_PER_S

/* A getattr request. The kernel sends it before reads, too. If the metadata cannot be reached or is
 * late, an open file and the root (which leads to `.vstack`) are answered with the attributes that
 * the kernel got last, so that an open film plays on. For other inodes it is an error. */
struct getattr {
    struct vsfs *fs;
    fuse_req_t req; /* NULL once it is answered */
    uint64_t nodeid, since;
    struct dir_view_moment moment;
    struct meta_req meta;
    struct inode *i; /* has a reference */
    struct vs_job late;
    bool timed;       /* whether the timer `late` was started */
    atomic_uint refs; /* references of the request to the metadata and of the timer */
    atomic_bool answered;
};

static void getattr_end(struct getattr *g)
{
    if (atomic_fetch_sub(&g->refs, 1) > 1)
        return;
    inode_put(g->fs->inodes, g->i);
    free(g);
    fuse_end();
}

/* Return the attributes that the kernel got last. False: there are none, or the inode is neither an
 * open file nor the root. */
static bool getattr_told(struct inode *i, struct ns_attr *ret)
{
    VS_LOCK_SCOPE(&i->lock);
    *ret = i->told;
    return i->told.ino != 0 && (i->opens > 0 || i->ino == NS_INO_ROOT);
}

/* The same in place of an answer of the metadata. The holder of a file lock must not get a size
 * that is known to be old. */
static bool getattr_substitute(struct getattr *g, struct ns_attr *ret)
{
    if (!getattr_told(g->i, ret))
        return false;
    VS_LOCK_SCOPE(&g->i->lock);
    return g->fs->lock_holders == 0 || ret->version >= g->i->version;
}

/* Say whether this directory was removed while a process has it open. The metadata does not have it
 * any more, so its last attributes are used. */
static bool getattr_removed(struct inode *i, struct ns_attr *ret)
{
    VS_LOCK_SCOPE(&i->lock);
    *ret = i->told;
    ret->nlink = 0;
    return i->unlinked && S_ISDIR(i->told.mode);
}

static void getattr_late(struct vs_job *job)
{
    struct getattr *g = vs_container_of(job, struct getattr, late);
    struct ns_attr told;

    if (getattr_substitute(g, &told) && !atomic_exchange(&g->answered, true))
        fuse_reply_attributes(g->req, g->since, g->nodeid, &told);
    getattr_end(g);
}

/* Translate an error. For a file -ENOENT becomes -ESTALE, so that the kernel looks up its path
 * again. A directory keeps it, because it may be the working directory of a process, which has no
 * path to look up. */
static int getattr_error(struct getattr *g)
{
    struct ns_attr told;

    (void)getattr_told(g->i, &told);
    return S_ISDIR(told.mode) ? g->meta.status : files_found_gone(g->meta.status);
}

static void getattr_done(struct meta_req *m)
{
    struct getattr *g = vs_container_of(m, struct getattr, meta);
    struct ns_attr told;

    if (m->status == 0)
        dir_view_cache_attr(g->fs->dirs, &g->moment, &m->attr);
    if (g->timed && vs_exec_cancel_after(g->fs->exec, &g->late) == 1)
        atomic_fetch_sub(&g->refs, 1);
    if (!atomic_exchange(&g->answered, true)) {
        if (m->status == 0)
            fuse_reply_attributes(g->req, g->since, g->nodeid, &m->attr);
        else if ((m->status == -VS_EDOWN && getattr_substitute(g, &told)) ||
                 (m->status == -ENOENT && getattr_removed(g->i, &told)))
            fuse_reply_attributes(g->req, g->since, g->nodeid, &told);
        else
            fuse_reply_error(g->req, getattr_error(g));
    }
    getattr_end(g);
}

static int getattr_control(struct fuse_call *c)
{
    struct report_reader reader;

    return files_found_gone(
        control_getattr(c->fs, fuse_report_reader(c, &reader), c->ino, &c->attr));
}

static void answer_attr(struct fuse_call *c)
{
    fuse_reply_attributes(c->req, c->since, c->ino, &c->attr);
}

static void getattr_start(fuse_req_t req, uint64_t nodeid, struct inode *i)
{
    struct getattr *g = calloc(1, sizeof(*g));
    struct vsfs *fs = fuse_fs(req);
    struct ns_attr told;

    if (g == NULL) {
        fuse_reply_err(req, ENOMEM);
        return;
    }
    fuse_begin();
    g->fs = fs;
    g->req = req;
    g->nodeid = nodeid;
    g->i = inode_ref(i, fs->inodes);
    g->moment = dir_view_moment(fs->dirs, i->ino);
    g->since = cache_guard_moment(fs->guard);
    g->meta = (struct meta_req){
        .op = META_GETATTR, .done = getattr_done, .stale_if_down = true, .ino = i->ino
    };
    g->timed = fs->metas != NULL && getattr_told(i, &told);
    atomic_store(&g->refs, g->timed ? 2 : 1);
    if (g->timed) {
        g->late.fn = getattr_late;
        vs_exec_after(fs->exec, &g->late, GETATTR_PATIENCE_NS);
    }
    fuse_ask(fs, &g->meta);
}

void fuse_call_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi)
{
    struct vsfs *fs = fuse_fs(req);
    struct ns_attr attr;
    struct fuse_call *c;
    struct inode *i;
    uint64_t since;

    (void)fi;
    if (snapshot_owns(ino)) {
        fuse_snapshot_getattr(req, ino);
        return;
    }
    if (control_owns(ino)) {
        c = fuse_call_new(req, ino);
        if (c != NULL)
            fuse_call_start(c, FUSE_POOL_STATUS, getattr_control, answer_attr);
        return;
    }
    i = inode_resolve(fs->inodes, ino);
    if (i == NULL)
        fuse_reply_err(req, ENOMEM);
    else if (fuse_provisional_attr(i, &attr))
        fuse_reply_attributes(req, 0, ino, &attr); /* Only this mount has the attributes. */
    else if (dir_view_attr(fs->dirs, i->ino, &attr, &since))
        fuse_reply_attributes(req, since, ino, &attr);
    else
        getattr_start(req, ino, i);
    inode_put(fs->inodes, i);
}

/* ---- setattr ---- */

/* Clear suid and sgid after a chown, or after a truncate by a caller who may not keep them. */
static int setattr_drop_privs(struct fuse_call *c)
{
    struct inode *i = c->file != NULL ? inode_ref(c->file->inode, c->fs->inodes)
                                      : inode_resolve(c->fs->inodes, c->ino);
    int r = i != NULL ? files_drop_privs(c->fs, i) : -ENOMEM;

    if (r == 0)
        r = names_attr(c->fs, i, &c->attr);
    inode_put(c->fs->inodes, i);
    return r;
}

static int work_setattr(struct fuse_call *c)
{
    struct ns_attr attr = c->attr;
    int r;

    if (snapshot_owns(c->ino))
        return -EROFS;
    /* Changes of the file `ignore` succeed without an effect, because `chgrp -R` and `chmod -R` of
     * the library include it. */
    if (control_owns(c->ino))
        return c->has_size || c->ino == CONTROL_INO_IGNORE ? getattr_control(c) : -EPERM;
    r = inbox_setattr(c->fs, &c->who, c->ino, c->file, c->set, &attr, c->has_size ? &c->size : NULL,
                      &c->attr);
    if (c->file != NULL)
        fuse_handle_save(c->file);
    if (r == 0 && c->kills_privs)
        r = setattr_drop_privs(c);
    return c->file == NULL ? files_found_gone(r) : r;
}

/* chown(2) without an owner and a group still changes ctime, and clears suid and sgid. */
static int work_chown_nothing(struct fuse_call *c)
{
    struct inode *i = inode_resolve(c->fs->inodes, c->ino);
    int r = i != NULL ? names_attr(c->fs, i, &c->attr) : -ENOMEM;

    inode_put(c->fs->inodes, i);
    if (r < 0)
        return files_found_gone(r);
    c->set = NS_SET_MODE;
    c->attr.mode = files_mode_without_privs(c->attr.mode);
    return work_setattr(c);
}

static struct ns_time setattr_time(struct vsfs *fs, bool now, const struct timespec *t)
{
    return now ? vsfs_now(fs) : (struct ns_time){ .s = t->tv_sec, .ns = (uint32_t)t->tv_nsec };
}

void fuse_call_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *attr, int to_set,
                       struct fuse_file_info *fi)
{
    struct file *f = fi != NULL ? fuse_file(req, fi) : NULL;
    struct fuse_call *c = fi == NULL || f != NULL ? fuse_call_new(req, ino) : NULL;

    if (c == NULL)
        return;
    c->file = f;
    if (to_set & FUSE_SET_ATTR_MODE)
        c->set |= NS_SET_MODE;
    if (to_set & FUSE_SET_ATTR_UID)
        c->set |= NS_SET_UID;
    if (to_set & FUSE_SET_ATTR_GID)
        c->set |= NS_SET_GID;
    if (to_set & (FUSE_SET_ATTR_ATIME | FUSE_SET_ATTR_ATIME_NOW))
        c->set |= NS_SET_ATIME;
    if (to_set & (FUSE_SET_ATTR_MTIME | FUSE_SET_ATTR_MTIME_NOW))
        c->set |= NS_SET_MTIME;
    c->attr.mode = attr->st_mode;
    c->attr.uid = attr->st_uid;
    c->attr.gid = attr->st_gid;
    c->attr.atime = setattr_time(c->fs, to_set & FUSE_SET_ATTR_ATIME_NOW, &attr->st_atim);
    c->attr.mtime = setattr_time(c->fs, to_set & FUSE_SET_ATTR_MTIME_NOW, &attr->st_mtim);
    c->has_size = to_set & FUSE_SET_ATTR_SIZE;
    c->size = (uint64_t)attr->st_size;
    if (c->has_size)
        fuse_call_start(c, control_owns(ino) ? FUSE_POOL_STATUS : FUSE_POOL_FILES, work_setattr,
                        answer_attr);
    else
        fuse_call_start(c, FUSE_POOL_NAMES,
                        to_set == 0 && !snapshot_owns(ino) ? work_chown_nothing : work_setattr,
                        answer_attr);
}

/* ---- statfs ---- */

static int work_statfs(struct fuse_call *c)
{
    struct statvfs *st = calloc(1, sizeof(*st));
    const int r = st != NULL ? statfs_fill(c->fs, c->ino, st) : -ENOMEM;

    c->bytes.data = (uint8_t *)st;
    if (r == 0)
        usage_limit_statfs(c->fs->usage, c->ino, st);
    return r;
}

static void answer_statfs(struct fuse_call *c)
{
    fuse_reply_statfs(c->req, (const struct statvfs *)c->bytes.data);
}

void fuse_call_statfs(fuse_req_t req, fuse_ino_t ino)
{
    struct fuse_call *c = fuse_call_new(req, ino);

    if (c != NULL)
        fuse_call_start(c, FUSE_POOL_READS, work_statfs, answer_statfs);
}
