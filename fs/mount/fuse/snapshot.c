/* snapshot: answers the calls on snapshots. Their nodes have no state, so lookups are not counted.
 */
#include "fs/mount/fuse/snapshot.h"
#include "fs/mount/fuse/view.h"
#include "fs/mount/report/mirrors.h"
#include "fs/mount/report/xattrs.h"
#include <string.h>
#include <unistd.h>

/* The kernel is not notified when a snapshot expires. */
#define CACHE_S         1.0
#define XATTR_TRIES_MAX 8
#define GROUPS_MAX      1024 /* further groups of the caller are ignored */

static struct snapshot_env snapshots;

int fuse_snapshots_start(struct vsfs *fs)
{
    snapshots = (struct snapshot_env){ .fs = fs, .index = trash_index_new(fs->meta) };
    return snapshots.index != NULL ? 0 : -ENOMEM;
}

void fuse_snapshots_stop(void)
{
    trash_index_free(snapshots.index);
    snapshots.index = NULL;
}

const struct snapshot_env *fuse_snapshots(void)
{
    return &snapshots;
}

/* ---- readers ---- */

struct reader {
    struct snapshot_env env;
    struct acl_user user;
    gid_t groups[GROUPS_MAX];
};

/* Return the snapshots as the caller may see them. The result points into `r`. */
static const struct snapshot_env *env_of(const struct fuse_call *c, struct reader *r)
{
    const uint64_t folder = fuse_view_past_folder(c->unique);
    const bool is_admin = c->who.uid == 0 || c->who.uid == getuid();
    int count;

    if (is_admin && folder == 0)
        return &snapshots;
    count = fuse_req_getgroups(c->req, GROUPS_MAX, r->groups);
    r->user = (struct acl_user){ .uid = c->who.uid, .gid = c->who.gid, .groups = r->groups };
    if (count > 0)
        r->user.group_count = count < GROUPS_MAX ? (size_t)count : GROUPS_MAX;
    r->user.is_admin = is_admin;
    r->env = snapshots;
    r->env.folder = folder;
    r->env.reader = &r->user;
    return &r->env;
}

/* ---- names and attributes ---- */

/* The kernel shares its names among all users, and each must pass the checks of a lookup. `now`
 * must be looked up each time too. */
static double entry_timeout(const struct fuse_call *c)
{
    const bool is_in_snapshot = snapshot_ino(c->attr.ino) > NS_INO_ROOT;

    return S_ISLNK(c->attr.mode) || (is_in_snapshot && c->fs->opt.allow_other) ? 0 : CACHE_S;
}

/* The size of a file that was being written at the point is unknown. */
static double attr_timeout(const struct ns_attr *attr)
{
    return S_ISREG(attr->mode) && (attr->flags & NS_F_FLUSHED) == 0 ? 0 : CACHE_S;
}

static int work_getattr(struct fuse_call *c)
{
    struct snapshot_file f;
    int r = snapshot_stat(&snapshots, c->ino, &f);

    c->attr = f.attr;
    return r;
}

static int work_lookup(struct fuse_call *c)
{
    struct snapshot_file f = { .ino = 0 };
    struct reader reader;
    int r;

    if (c->ino == CONTROL_INO_DIR)
        c->ino = SNAPSHOT_NODE_TOP;
    else if (strcmp(c->name, "..") == 0) /* An NFS server asks for a handle's parent. */
        return -ESTALE;
    else if (strcmp(c->name, ".") != 0) {
        r = snapshot_lookup(env_of(c, &reader), c->ino, c->name, &f);
        c->attr = f.attr;
        return r;
    }
    return work_getattr(c);
}

static void answer_lookup(struct fuse_call *c)
{
    struct fuse_entry_param e = { .ino = c->attr.ino,
                                  .generation = 1,
                                  .attr_timeout = attr_timeout(&c->attr),
                                  .entry_timeout = entry_timeout(c) };

    fuse_stat(&c->attr, &e.attr);
    fuse_reply_entry(c->req, &e);
}

bool fuse_snapshot_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
    struct fuse_call *c;

    if (!snapshot_owns(parent) &&
        (parent != CONTROL_INO_DIR || strcmp(name, SNAPSHOT_DIR_NAME) != 0))
        return false;
    c = fuse_call_new(req, parent);
    if (c != NULL && fuse_call_name(c, name))
        fuse_call_start(c, FUSE_POOL_SNAPSHOTS, work_lookup, answer_lookup);
    return true;
}

static void answer_getattr(struct fuse_call *c)
{
    struct stat st;

    fuse_stat(&c->attr, &st);
    fuse_reply_attr(c->req, &st, attr_timeout(&c->attr));
}

void fuse_snapshot_getattr(fuse_req_t req, fuse_ino_t ino)
{
    struct fuse_call *c = fuse_call_new(req, ino);

    if (c != NULL)
        fuse_call_start(c, FUSE_POOL_SNAPSHOTS, work_getattr, answer_getattr);
}

int fuse_snapshot_readdir(const struct fuse_call *c, uint64_t dir,
                          struct snapshot_listing **listing, uint64_t cookie, struct ns_dirent *ret,
                          unsigned max)
{
    struct reader reader;

    return snapshot_readdir(env_of(c, &reader), dir, listing, cookie, ret, max);
}

/* ---- content ---- */

static int work_readlink(struct fuse_call *c)
{
    struct reader reader;
    int r = snapshot_readlink(env_of(c, &reader), c->ino, &c->bytes);

    return r < 0 ? r : vs_buf_append(&c->bytes, "", 1, NS_SYMLINK_BYTES_MAX + 1);
}

static void answer_readlink(struct fuse_call *c)
{
    fuse_reply_readlink(c->req, (const char *)c->bytes.data);
}

void fuse_snapshot_readlink(fuse_req_t req, fuse_ino_t ino)
{
    struct fuse_call *c = fuse_call_new(req, ino);

    if (c != NULL)
        fuse_call_start(c, FUSE_POOL_SNAPSHOTS, work_readlink, answer_readlink);
}

int fuse_snapshot_open(struct fuse_call *c)
{
    struct reader reader;

    if (files_open_writes(c->fi.flags))
        return -EROFS;
    return snapshot_open(env_of(c, &reader), c->ino, &c->file);
}

/* ---- extended attributes ---- */

static int xattr_fact(struct fuse_call *c, const struct snapshot_file *f)
{
    char text[MIRRORS_IDENTITY_BYTES];
    int r;

    if (strcmp(c->name, XATTRS_PREFIX "identity") != 0)
        return xattrs_get(c->fs, f->content_ino, c->name, &c->bytes);
    r = mirrors_version_identity(c->fs, f->ino, f->content_ino, text);
    return r < 0 ? r : vs_buf_append(&c->bytes, text, strlen(text), XATTRS_TEXT_MAX);
}

/* The facts are those of the inode that has the content, which may be rewritten meanwhile. */
static int xattr_virtual(const struct snapshot_env *s, struct fuse_call *c)
{
    struct snapshot_file before, after;
    int r = snapshot_ino(c->ino) != 0 ? snapshot_stat_content(s, c->ino, &before) : -ENODATA;

    for (unsigned tries = 0; r == 0 && tries < XATTR_TRIES_MAX; tries++, before = after) {
        int status;

        c->bytes.len = 0;
        status = xattr_fact(c, &before);
        r = snapshot_stat_content(s, c->ino, &after);
        if (r == 0 && after.content_ino == before.content_ino &&
            after.attr.version == before.attr.version)
            return status;
    }
    return r < 0 ? r : -EAGAIN;
}

int fuse_snapshot_xattr(struct fuse_call *c)
{
    struct reader reader;
    const struct snapshot_env *s = env_of(c, &reader);

    if (strncmp(c->name, XATTRS_PREFIX, strlen(XATTRS_PREFIX)) == 0)
        return xattr_virtual(s, c);
    return snapshot_xattr(s, c->ino, c->name_len > 0 ? c->name : NULL, &c->bytes);
}
