/* reply: runs calls on threads that may block, and sends the attributes of inodes to the kernel. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/fuse/calls.h"
#include "fs/mount/fuse/loop.h"
#include "fs/mount/fuse/wire.h"
#include "fs/mount/inbox/inbox.h"
#include "fs/mount/inode/cache_guard.h"
#include "fs/mount/inode/lost_name.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/inode/provisional.h"
#include "fs/mount/peers/feed_follow.h"
#include <stdlib.h>
#include <string.h>

/* value of st_blksize, which is the size of the reads and writes of cp and stdio */
#define FUSE_BLOCK_BYTES     (1u << 20)
#define FUSE_DIR_BLOCK_BYTES 4096u
/* `.vstack` never changes, and every path into a snapshot leads through it. */
#define CONTROL_DIR_CACHE_S  1.0

/* The number of requests that are not answered yet. There is one session per
 * process. */
static struct {
    pthread_mutex_t lock;
    pthread_cond_t none;
    unsigned count;
} fuse_open_calls = { PTHREAD_MUTEX_INITIALIZER, PTHREAD_COND_INITIALIZER, 0 };

static struct {
    const char *name;
    unsigned threads;
    struct vs_exec *exec;
} fuse_pools[FUSE_POOL_FILES] = {
    [FUSE_POOL_READS] = { "reads", 8 },       [FUSE_POOL_NAMES] = { "names", 8 },
    [FUSE_POOL_REPORTS] = { "reports", 4 },   [FUSE_POOL_STATUS] = { "status", 4 },
    [FUSE_POOL_COMMANDS] = { "commands", 4 },
};

int fuse_pools_start(void)
{
    int r = 0;

    for (unsigned n = 0; r == 0 && n < FUSE_POOL_FILES; n++)
        r = vs_exec_start(&fuse_pools[n].exec, fuse_pools[n].name, fuse_pools[n].threads);
    return r;
}

void fuse_pools_stop(void)
{
    for (unsigned n = 0; n < FUSE_POOL_FILES; n++) {
        vs_exec_stop(fuse_pools[n].exec);
        fuse_pools[n].exec = NULL;
    }
}

void fuse_begin(void)
{
    VS_LOCK_SCOPE(&fuse_open_calls.lock);
    fuse_open_calls.count++;
}

void fuse_end(void)
{
    VS_LOCK_SCOPE(&fuse_open_calls.lock);
    if (--fuse_open_calls.count == 0)
        pthread_cond_broadcast(&fuse_open_calls.none);
}

void fuse_wait_all(void)
{
    VS_LOCK_SCOPE(&fuse_open_calls.lock);
    while (fuse_open_calls.count > 0)
        pthread_cond_wait(&fuse_open_calls.none, &fuse_open_calls.lock);
}

bool fuse_is_idle(void)
{
    VS_LOCK_SCOPE(&fuse_open_calls.lock);
    return fuse_open_calls.count == 0;
}

struct vsfs *fuse_fs(fuse_req_t req)
{
    return fuse_req_userdata(req);
}

void fuse_reply_error(fuse_req_t req, int r)
{
    fuse_reply_err(req, r < 0 ? -vs_err_to_errno(r) : 0);
}

/* ---- calls on threads that may block ---- */

struct fuse_call *fuse_call_new(fuse_req_t req, uint64_t ino)
{
    struct fuse_call *c = calloc(1, sizeof(*c));
    const struct fuse_ctx *ctx = fuse_req_ctx(req);

    if (c == NULL) {
        fuse_reply_err(req, ENOMEM);
        return NULL;
    }
    c->req = req;
    c->unique = fuse_wire_unique();
    c->fs = fuse_fs(req);
    c->ino = ino;
    c->who = (struct names_caller){ .uid = ctx->uid, .gid = ctx->gid, .umask = ctx->umask };
    c->kills_privs = fuse_wire_kills_privs();
    c->since = cache_guard_moment(c->fs->guard);
    fuse_begin();
    return c;
}

static void fuse_call_free(struct fuse_call *c)
{
    handover_free(c->change);
    inode_put(c->fs->inodes, c->node);
    vs_buf_close(&c->bytes);
    free(c->text);
    free(c);
    fuse_end();
}

static bool fuse_call_fail(struct fuse_call *c, int err)
{
    fuse_reply_err(c->req, err);
    fuse_call_free(c);
    return false;
}

static bool copy_name(struct fuse_call *c, const char *name, char *to, size_t *ret_len)
{
    *ret_len = strlen(name);
    if (*ret_len > NS_NAME_BYTES_MAX)
        return fuse_call_fail(c, ENAMETOOLONG);
    memcpy(to, name, *ret_len + 1);
    return true;
}

bool fuse_call_name(struct fuse_call *c, const char *name)
{
    return copy_name(c, name, c->name, &c->name_len);
}

bool fuse_call_new_name(struct fuse_call *c, const char *name)
{
    return copy_name(c, name, c->new_name, &c->new_name_len);
}

bool fuse_call_text(struct fuse_call *c, const void *bytes, size_t len)
{
    c->text = malloc(len + 1);
    if (c->text == NULL)
        return fuse_call_fail(c, ENOMEM);
    memcpy(c->text, bytes, len);
    c->text[len] = '\0';
    c->len = len;
    return true;
}

static void fuse_call_run(struct vs_job *job)
{
    struct fuse_call *c = vs_container_of(job, struct fuse_call, job);
    int r = c->work(c);

    handover_change_begin(NULL);
    if (r < 0)
        fuse_reply_error(c->req, r);
    else
        c->answer(c);
    fuse_call_free(c);
}

void fuse_call_start(struct fuse_call *c, enum fuse_pool pool, fuse_work_fn *work,
                     fuse_answer_fn *answer)
{
    c->work = work;
    c->answer = answer;
    if (fuse_loop_call_begin()) {
        fuse_call_run(&c->job);
        fuse_loop_call_end();
    } else {
        vs_exec_run(pool == FUSE_POOL_FILES ? c->fs->ops : fuse_pools[pool].exec, &c->job,
                    fuse_call_run);
    }
}

void fuse_ask(struct vsfs *fs, struct meta_req *r)
{
    bool is_here = fuse_loop_call_begin(), is_answered = is_here && meta_answer(fs->meta, r);

    if (is_answered)
        r->done(r);
    if (is_here)
        fuse_loop_call_end();
    if (!is_answered)
        meta_submit(fs->meta, r);
}

void fuse_answer_done(struct fuse_call *c)
{
    fuse_reply_err(c->req, 0);
}

void fuse_answer_bytes(struct fuse_call *c)
{
    fuse_reply_buf(c->req, (const char *)c->bytes.data, c->bytes.len);
}

void fuse_answer_entry(struct fuse_call *c)
{
    fuse_reply_found(c->req, c->since, c->new_ino, c->name, c->name_len, c->attr.ino, &c->attr);
}

void fuse_answer_created(struct fuse_call *c)
{
    int r = fuse_handle_add_file(c, c->entry.ino, true);

    c->fi.keep_cache = c->keep_pages;
    if (r < 0) {
        fuse_file_close(c->fs, c->file);
        fuse_reply_error(c->req, r);
    } else if (fuse_reply_create(c->req, &c->entry, &c->fi) == -ENOENT) {
        fuse_handle_release(c->fs, c->fi.fh); /* The call was interrupted. */
    } else {
        return;
    }
    inode_forget(c->fs->inodes, c->entry.ino, 1);
}

/* ---- attributes of inodes for the kernel ---- */

static struct timespec fuse_time(struct ns_time t)
{
    return (struct timespec){ .tv_sec = t.s, .tv_nsec = t.ns };
}

void fuse_stat(const struct ns_attr *attr, struct stat *ret)
{
    *ret =
        (struct stat){ .st_ino = control_owns(attr->ino) ? control_number(attr->ino) : attr->ino,
                       .st_mode = attr->mode,
                       .st_nlink = attr->nlink,
                       .st_uid = attr->uid,
                       .st_gid = attr->gid,
                       .st_rdev = attr->rdev,
                       .st_size = (off_t)attr->size,
                       .st_blksize = S_ISREG(attr->mode) ? FUSE_BLOCK_BYTES : FUSE_DIR_BLOCK_BYTES,
                       .st_blocks = (blkcnt_t)((attr->data_bytes + 511) / 512),
                       .st_atim = fuse_time(attr->atime),
                       .st_mtim = fuse_time(attr->mtime),
                       .st_ctim = fuse_time(attr->ctime) };
}

/* Say whether the file is being written. Then only this mount knows its size and times. */
static bool inode_moving(struct inode *i)
{
    VS_LOCK_SCOPE(&i->lock);
    return i->wfile != NULL || i->provisional;
}

/* Say whether the directory has uncommitted names, which have changed its times, too. */
static bool dir_moving(struct vsfs *fs, struct ns_attr *attr)
{
    struct ns_time newest;

    if (!S_ISDIR(attr->mode) || !provisional_newest(fs->provisional, attr->ino, &newest))
        return false;
    if (newest.s > attr->mtime.s || (newest.s == attr->mtime.s && newest.ns > attr->mtime.ns))
        attr->mtime = attr->ctime = newest;
    return true;
}

/* Say whether the attributes were read before a commit that has ended since. The kernel may have
 * asked for them after it got the new bytes, so it must not cache them. */
static bool attr_is_old(struct inode *i, const struct ns_attr *attr)
{
    VS_LOCK_SCOPE(&i->lock);
    return attr->version < i->version;
}

/* Note the attributes that the kernel gets. A getattr repeats them while the metadata cannot be
 * reached. The kernel asks for the ACL next, if the caller is not the owner. */
static void attr_note(struct inode *i, const struct ns_attr *attr)
{
    VS_LOCK_SCOPE(&i->lock);
    if (attr->version < i->told.version)
        return;
    if (i->ino == NS_INO_ROOT &&
        (attr->ctime.s != i->told.ctime.s || attr->ctime.ns != i->told.ctime.ns))
        fuse_acl_root_forget();
    i->told = *attr;
    i->absent_acls = i->acl_changed ? 0 : ~attr->flags & NS_F_ACLS;
}

/* Note that a file has no extended attributes, because `ls -l` asks each file for security.selinux.
 * A directory may get attributes together with another one (its mirror), so it is left out. */
static void xattrs_note(struct inode *i, const struct ns_attr *attr)
{
    VS_LOCK_SCOPE(&i->lock);
    i->no_xattrs = S_ISREG(attr->mode) && (attr->flags & NS_F_XATTRS) == 0 && !i->xattrs_set;
}

/* The change feed cannot doubt the size of a file that the kernel does not have yet. So doubt the
 * first answer about it, if a change may have overtaken that. Call this before attr_note(). */
static void doubt_first_size(struct vsfs *fs, uint64_t since, struct inode *i)
{
    VS_LOCK_SCOPE(&i->lock);
    if (i->told.ino == 0 && !cache_guard_inode(fs->guard, i->ino, since))
        size_doubt_begin(&i->size_doubt, vs_now_ns(fs->clock));
}

/* Say whether other mounts allow the kernel to cache these attributes. The guard is asked under the
 * inode's lock, so it knows each change for which the change feed has invalidated nothing. */
static bool attr_is_settled(struct vsfs *fs, uint64_t since, struct inode *i,
                            const struct ns_attr *attr)
{
    VS_LOCK_SCOPE(&i->lock);
    if (!cache_guard_inode(fs->guard, i->ino, since))
        return false;
    if (S_ISREG(attr->mode))
        size_doubt_note_answer(&i->size_doubt, vs_now_ns(fs->clock));
    else
        i->size_doubt = (struct size_doubt){ 0 };
    return !size_doubt_exists(&i->size_doubt);
}

/* Update the attributes of a file that is being written. Returns for how many seconds the kernel
 * may cache them. */
static double fuse_attr_timeout(struct vsfs *fs, uint64_t since, uint64_t parent, uint64_t nodeid,
                                struct inode *i, struct ns_attr *attr)
{
    doubt_first_size(fs, since, i);
    attr_note(i, attr);
    wfile_getattr(i, attr);
    if (lost_name_is_pending(i)) /* Then the kernel ignores the attributes of this answer. */
        notify_attr(fs->notify, i->ino);
    if (attr_is_old(i, attr) || dir_moving(fs, attr) || inode_is_inbox_node(nodeid) ||
        inode_moving(i) || inbox_has_dir(fs->inbox, parent) || inbox_has_dir(fs->inbox, nodeid) ||
        !attr_is_settled(fs, since, i, attr))
        return 0;
    xattrs_note(i, attr);
    return FUSE_TREE_TIMEOUT_S;
}

static double fuse_entry_timeout(struct vsfs *fs, uint64_t since, uint64_t parent, const char *name,
                                 size_t len, struct inode *i)
{
    double timeout = feed_follow_names_long(fs->follow) ? FUSE_TREE_TIMEOUT_S : FEED_FOLLOW_NAMES_S;

    if (inbox_has_dir(fs->inbox, parent) || !cache_guard_name(fs->guard, parent, name, len, since))
        return 0;
    VS_LOCK_SCOPE(&i->lock);
    /* If a commit fails, the name becomes provisional again. */
    if (i->provisional || i->name_uncached)
        return 0;
    i->name_cached = true;
    i->name_until_ns = vs_now_ns(fs->clock) + (int64_t)(timeout * VS_NS_PER_S);
    return timeout;
}

int fuse_entry(struct vsfs *fs, uint64_t since, uint64_t parent, const char *name, size_t len,
               uint64_t nodeid, const struct ns_attr *attr, struct fuse_entry_param *ret)
{
    struct inode *i, *target;
    struct ns_attr now = *attr;

    *ret = (struct fuse_entry_param){ .ino = nodeid, .generation = 1 };
    if (attr->generation > 1) /* a directory that was restored from the trash */
        ret->generation = attr->generation;
    if (control_owns(nodeid)) {
        fuse_stat(attr, &ret->attr);
        if (nodeid == CONTROL_INO_DIR)
            ret->entry_timeout = ret->attr_timeout = CONTROL_DIR_CACHE_S;
        return 0;
    }
    i = nodeid == attr->ino && !S_ISDIR(attr->mode) && name != NULL
            ? inbox_node(fs, parent, name, len, nodeid)
            : inode_get(fs->inodes, nodeid);
    target = i != NULL ? inode_get(fs->inodes, attr->ino) : NULL;
    if (target == NULL) {
        inode_put(fs->inodes, i);
        return -ENOMEM;
    }
    if (S_ISDIR(attr->mode))
        inbox_dir_seen(fs->inbox, parent, name, len, attr);
    if (name != NULL && nodeid == attr->ino)
        inode_set_name(target, parent, name, len);
    ret->ino = i->ino;
    inode_looked_up(fs->inodes, i); /* From here on, changes of the inode are sent to the kernel. */
    ret->attr_timeout = fuse_attr_timeout(fs, since, parent, i->ino, target, &now);
    ret->entry_timeout = i != target ? 0 : fuse_entry_timeout(fs, since, parent, name, len, i);
    fuse_stat(&now, &ret->attr);
    inode_put(fs->inodes, i);
    inode_put(fs->inodes, target);
    return 0;
}

void fuse_reply_found(fuse_req_t req, uint64_t since, uint64_t parent, const char *name, size_t len,
                      uint64_t nodeid, const struct ns_attr *attr)
{
    struct vsfs *fs = fuse_fs(req);
    struct fuse_entry_param e;
    int r = fuse_entry(fs, since, parent, name, len, nodeid, attr, &e);

    if (r < 0)
        fuse_reply_error(req, r);
    /* The call was interrupted, so the kernel does not count the lookup. */
    else if (fuse_reply_entry(req, &e) == -ENOENT)
        inode_forget(fs->inodes, e.ino, 1);
}

bool fuse_provisional_attr(struct inode *i, struct ns_attr *ret)
{
    VS_LOCK_SCOPE(&i->lock);
    if (i->provisional)
        *ret = i->attr;
    return i->provisional;
}

void fuse_reply_attributes(fuse_req_t req, uint64_t since, uint64_t nodeid,
                           const struct ns_attr *attr)
{
    struct vsfs *fs = fuse_fs(req);
    struct ns_attr now = *attr;
    struct inode *i = NULL;
    double timeout = nodeid == CONTROL_INO_DIR ? CONTROL_DIR_CACHE_S : 0;
    struct stat st;
    uint64_t parent;

    if (!control_owns(nodeid))
        i = inode_resolve(fs->inodes, nodeid);
    if (i != NULL) {
        pthread_mutex_lock(&i->lock);
        parent = i->parent;
        pthread_mutex_unlock(&i->lock);
        timeout = fuse_attr_timeout(fs, since, parent, nodeid, i, &now);
    }
    inode_put(fs->inodes, i);
    fuse_stat(&now, &st);
    fuse_reply_attr(req, &st, timeout);
}
