/* lookup: lookup, forget, readlink, and lookups by inode number for file handles that outlive the
 * kernel's caches.
 *
 * A lookup searches the control files, the provisional names, the metadata and the aliases of the
 * inbox, in this order. If an upload is about to be published with the name, the lookup waits for
 * that once. Only control files need a thread of a pool, so lookups never wait behind commits.
 * On a cluster, a prefetched entry (fs/mount/inode/dir_view.h) may replace the metadata request. */
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/fuse/calls.h"
#include "fs/mount/fuse/report_reader.h"
#include "fs/mount/fuse/view_node.h"
#include "fs/mount/inbox/found.h"
#include "fs/mount/inode/dir_view.h"
#include "fs/mount/inode/provisional.h"
#include <stdlib.h>
#include <string.h>

struct lookup {
    fuse_req_t req;
    struct vsfs *fs;
    uint64_t parent, since;
    /* state of the directory when the request to the metadata began */
    struct dir_view_moment moment;
    char name[NS_NAME_BYTES_MAX + 1];
    size_t len;
    struct inode *node; /* the inbox node of an alias, with a reference; or NULL */
    struct meta_req meta;
    struct inbox_wait wait;
    struct vs_job job;
    /* whether an upload was about to get the name when the request to the metadata began */
    bool expected;
    bool waited;
};

/* Reply to the request; no other function does. If `r` is 0, `nodeid` with `attr` was found. */
static void lookup_answer(struct lookup *l, int r, uint64_t nodeid, const struct ns_attr *attr)
{
    const struct inbox_name at = inbox_name(l->parent, l->name, l->len);
    const pid_t pid = fuse_req_ctx(l->req)->pid;
    struct ns_attr found;

    if (r == 0) {
        inbox_found_note(l->fs->inbox, pid, at, attr);
    } else if (r == -ENOENT && inbox_found_recall(l->fs->inbox, pid, at, &found)) {
        l->node = inbox_node(l->fs, l->parent, l->name, l->len, found.ino);
        r = l->node != NULL ? 0 : -ENOMEM;
        nodeid = l->node != NULL ? l->node->ino : 0;
        attr = &found;
    }
    if (r == -ENOENT)
        dir_view_missing(l->fs->dirs, &l->moment, l->parent, l->name, l->len);
    if (r < 0)
        fuse_reply_error(l->req, r);
    else
        fuse_reply_found(l->req, l->since, l->parent, l->name, l->len, nodeid, attr);
    inode_put(l->fs->inodes, l->node);
    free(l);
    fuse_end();
}

/* ---- prefetched entries ---- */

struct prefetch {
    struct vsfs *fs;
    struct dir_view_page page;
    struct meta_req meta;
    struct ns_dirent entries[DIR_VIEW_PAGE];
};

static bool inode_allows_prefetched(const struct vsfs *fs, struct inode *i,
                                    const struct ns_attr *attr)
{
    VS_LOCK_SCOPE(&i->lock);
    /* The kernel looks up a name that it has cached only if it needs the current state: for O_EXCL,
     * or to retry after ESTALE. */
    if (vs_now_ns(fs->clock) < i->name_until_ns || i->wfile != NULL)
        return false;
    /* Another request may have shown a change that the change feed has not reported yet. */
    return i->version <= attr->version && i->told.version == attr->version &&
           i->told.ctime.s == attr->ctime.s && i->told.ctime.ns == attr->ctime.ns;
}

/* Say whether a prefetched entry with these attributes may answer the lookup. */
static bool lookup_allows_prefetched(const struct lookup *l, const struct ns_attr *attr)
{
    struct vsfs *fs = l->fs;
    struct inode *i = inode_find(fs->inodes, attr->ino);
    bool allows = i == NULL || inode_allows_prefetched(fs, i, attr);

    inode_put(fs->inodes, i);
    return allows && !inbox_has_dir(fs->inbox, l->parent) && !inbox_has_dir(fs->inbox, attr->ino);
}

static bool lookup_take_prefetched(struct lookup *l, struct ns_attr *ret)
{
    uint64_t since;

    if (!dir_view_take_entry(l->fs->dirs, l->parent, l->name, l->len, ret, &since) ||
        !lookup_allows_prefetched(l, ret))
        return false;
    l->since = since;
    return true;
}

static void prefetch_done(struct meta_req *m)
{
    struct prefetch *p = vs_container_of(m, struct prefetch, meta);

    dir_view_add_page(p->fs->dirs, &p->page, p->entries, m->status == 0 ? m->dirents_count : 0);
    free(p);
    fuse_end();
}

/* Count a lookup that found `attr` with a request, and prefetch a page of its directory if that is
 * due. No lookup waits for the page. */
static void lookup_prefetch(const struct lookup *l, const struct ns_attr *attr)
{
    struct dir_view_page page;
    struct prefetch *p;

    if (l->fs->dirs == NULL || !lookup_allows_prefetched(l, attr) ||
        !dir_view_count_miss(l->fs->dirs, l->parent, attr->ino, &page))
        return;
    p = malloc(sizeof(*p));
    if (p == NULL) {
        dir_view_add_page(l->fs->dirs, &page, NULL, 0);
        return;
    }
    p->fs = l->fs;
    p->page = page;
    p->meta = (struct meta_req){ .op = META_READDIR,
                                 .done = prefetch_done,
                                 .ino = page.dir,
                                 .for_lookups = true,
                                 .cookie = page.cookie,
                                 .with_attr = true,
                                 .dirents = p->entries,
                                 .dirents_max = DIR_VIEW_PAGE };
    fuse_begin();
    meta_submit(l->fs->meta, &p->meta);
}

/* ---- stored names and aliases ---- */

static void lookup_ask(struct lookup *l);

static void lookup_waited(struct inbox_wait *w)
{
    struct lookup *l = vs_container_of(w, struct lookup, wait);

    l->waited = true;
    lookup_ask(l);
}

static void lookup_missing(struct lookup *l);

static void lookup_alias_gone(struct vs_job *job)
{
    struct lookup *l = vs_container_of(job, struct lookup, job);

    if (inbox_alias_drop_gone(l->fs, l->parent, l->name, l->len, l->meta.ino))
        lookup_answer(l, -ENOENT, 0, NULL);
    else
        lookup_missing(l); /* The upload was a duplicate, and the alias leads to the original. */
}

static void lookup_alias_done(struct meta_req *m)
{
    struct lookup *l = vs_container_of(m, struct lookup, meta);

    if (m->status == -ENOENT || (m->status == 0 && m->attr.nlink == 0)) {
        vs_exec_run(l->fs->ops, &l->job, lookup_alias_gone);
        return;
    }
    if (m->status < 0) {
        lookup_answer(l, m->status, 0, NULL);
        return;
    }
    l->node = inbox_node(l->fs, l->parent, l->name, l->len, m->ino);
    lookup_answer(l, l->node != NULL ? 0 : -ENOMEM, l->node != NULL ? l->node->ino : 0, &m->attr);
}

/* The name may be another spelling of a directory in the inbox. */
static void lookup_twin(struct vs_job *job)
{
    struct lookup *l = vs_container_of(job, struct lookup, job);
    const int r = inbox_respell(l->fs, l->parent, l->name, &l->len);

    if (r == 1)
        lookup_ask(l);
    else
        lookup_answer(l, r < 0 ? r : -ENOENT, 0, NULL);
}

/* Continue after the metadata has reported that it does not have the name. */
static void lookup_missing(struct lookup *l)
{
    uint64_t published = inbox_alias_find(l->fs, l->parent, l->name, l->len);

    if (published != 0) {
        l->meta =
            (struct meta_req){ .op = META_GETATTR, .done = lookup_alias_done, .ino = published };
        fuse_ask(l->fs, &l->meta);
        return;
    }
    l->wait = (struct inbox_wait){ .dir = l->parent,
                                   .name = l->name,
                                   .name_len = l->len,
                                   .wait_ms = INBOX_EXPECT_WAIT_MS,
                                   .done = lookup_waited };
    if (!l->waited && inbox_wait(l->fs, &l->wait))
        return;
    if (!l->waited && l->expected)
        lookup_waited(&l->wait); /* The name was published during the request. */
    else if (inbox_dir_twin(l->fs->inbox, inbox_name(l->parent, l->name, l->len)).dir != 0)
        vs_exec_run(l->fs->ops, &l->job, lookup_twin);
    else
        lookup_answer(l, -ENOENT, 0, NULL);
}

static void lookup_done(struct meta_req *m)
{
    struct lookup *l = vs_container_of(m, struct lookup, meta);

    if (m->status == 0)
        lookup_prefetch(l, &m->attr);
    if (m->status == -ENOENT)
        lookup_missing(l);
    else
        lookup_answer(l, m->status, m->attr.ino, &m->attr);
}

static void lookup_ask(struct lookup *l)
{
    struct vsfs *fs = l->fs;
    struct inode *i = provisional_find(fs->provisional, l->parent, l->name, l->len);
    struct ns_attr attr;

    if (i != NULL) {
        pthread_mutex_lock(&i->lock);
        attr = i->attr;
        pthread_mutex_unlock(&i->lock);
        lookup_answer(l, 0, i->ino, &attr);
        inode_put(fs->inodes, i);
        return;
    }
    l->moment = dir_view_moment(fs->dirs, l->parent);
    l->expected = inbox_expects(fs, l->parent, l->name, l->len);
    if (!l->expected && lookup_take_prefetched(l, &attr)) {
        lookup_answer(l, 0, attr.ino, &attr);
        return;
    }
    l->meta = (struct meta_req){ .op = META_LOOKUP,
                                 .done = lookup_done,
                                 .stale_if_down = true,
                                 .ino = l->parent,
                                 .name = l->name,
                                 .name_len = l->len };
    fuse_ask(fs, &l->meta);
}

static int lookup_control(struct fuse_call *c)
{
    struct report_reader reader;

    c->new_ino = c->ino;
    return control_lookup(c->fs, fuse_report_reader(c, &reader), c->ino, c->name, c->name_len,
                          &c->attr);
}

/* ---- lookup by inode number ---- */

/* The kernel has a file handle of an inode that it does not know. For instance, an NFS client has
 * kept it over a remount, or got it from another mount of the cluster. The kernel then looks up "."
 * in that inode, and ".." to find the path of a directory. */

static int number_getattr(struct vsfs *fs, uint64_t ino, struct ns_attr *ret)
{
    struct meta_req m = { .op = META_GETATTR, .ino = ino };
    struct inode *i = inode_find(fs->inodes, ino);
    bool provisional;
    int r;

    provisional = i != NULL && fuse_provisional_attr(i, ret);
    inode_put(fs->inodes, i);
    if (provisional)
        return 0;
    r = meta_call(fs->meta, &m);
    *ret = m.attr;
    return r == -ENOENT || (r == 0 && m.attr.nlink == 0) ? -ESTALE : r;
}

/* Register a directory and its parents with the inbox. It learns of its directories when their
 * names are looked up, but this one was found without its name. */
static int number_see_parents(struct vsfs *fs, const struct ns_attr *dir)
{
    struct ns_attr above[INBOX_DEPTH_MAX];
    unsigned depth = 0;
    int r = 0;

    above[0] = *dir;
    while (r == 0 && above[depth].parent != NS_INO_ROOT && above[depth].ino != NS_INO_ROOT &&
           !inbox_has_dir(fs->inbox, above[depth].parent) && depth + 1 < INBOX_DEPTH_MAX) {
        r = number_getattr(fs, above[depth].parent, &above[depth + 1]);
        depth++;
    }
    for (unsigned n = depth + 1; r == 0 && n-- > 0;)
        inbox_dir_seen(fs->inbox, above[n].parent, NULL, 0, &above[n]);
    return r;
}

/* An inbox node that the kernel has forgotten is valid while its file is in the inbox. Later it is
 * unknown which file the node was forwarding to. c->node gets a reference. */
static int number_inbox_node(struct fuse_call *c)
{
    struct inode *i = inode_get(c->fs->inodes, c->ino % INODE_INBOX_STEP);
    struct inode_state at;
    int r = i == NULL ? -ENOMEM : fuse_provisional_attr(i, &c->attr) ? 1 : 0;

    if (r == 0)
        r = inbox_locate(c->fs, i, &c->attr);
    if (r == 1) {
        at = inode_state(i);
        c->node = inbox_node(c->fs, at.parent, at.name, at.len, i->ino);
    }
    inode_put(c->fs->inodes, i);
    if (r < 0)
        return r;
    return c->node != NULL && c->node->ino == c->ino ? 0 : -ESTALE;
}

static int lookup_number(struct fuse_call *c)
{
    struct report_reader reader;
    int r;

    if (control_owns(c->ino))
        return control_getattr(c->fs, fuse_report_reader(c, &reader), c->ino, &c->attr);
    if (inode_is_inbox_node(c->ino))
        return number_inbox_node(c);
    r = number_getattr(c->fs, c->ino, &c->attr);
    if (r == 0 && strcmp(c->name, "..") == 0)
        r = number_getattr(c->fs, c->attr.parent, &c->attr);
    if (r == 0 && S_ISDIR(c->attr.mode))
        r = number_see_parents(c->fs, &c->attr);
    return r;
}

static void lookup_number_answer(struct fuse_call *c)
{
    struct fuse_entry_param e;
    uint64_t nodeid = c->node != NULL ? c->node->ino : c->attr.ino;
    int r = fuse_entry(c->fs, c->since, c->attr.parent, NULL, 0, nodeid, &c->attr, &e);

    if (r < 0) {
        fuse_reply_error(c->req, r);
        return;
    }
    e.entry_timeout = 0; /* The inode was found without a name. */
    if (!S_ISDIR(c->attr.mode))
        e.attr_timeout = 0; /* The file may be in the inbox, where nothing may be cached. */
    if (fuse_reply_entry(c->req, &e) == -ENOENT)
        inode_forget(c->fs->inodes, e.ino, 1);
}

/* ---- lookup by name ---- */

void fuse_call_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
    size_t len = strlen(name);
    struct fuse_call *c;
    struct lookup *l;

    if (fuse_snapshot_lookup(req, parent, name))
        return;
    if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0) {
        c = fuse_call_new(req, parent);
        if (c != NULL && fuse_call_name(c, name))
            fuse_call_start(c, FUSE_POOL_READS, lookup_number, lookup_number_answer);
        return;
    }
    if (control_has_name(parent, name, len)) {
        bool is_inbox_list = strcmp(name, "inbox") == 0;

        c = fuse_call_new(req, parent);
        if (c != NULL && fuse_call_name(c, name))
            fuse_call_start(c, is_inbox_list ? FUSE_POOL_REPORTS : FUSE_POOL_STATUS, lookup_control,
                            fuse_answer_entry);
        return;
    }
    l = len <= NS_NAME_BYTES_MAX ? calloc(1, sizeof(*l)) : NULL;
    if (l == NULL) {
        fuse_reply_err(req, len <= NS_NAME_BYTES_MAX ? ENOMEM : ENAMETOOLONG);
        return;
    }
    fuse_begin();
    l->req = req;
    l->fs = fuse_fs(req);
    l->parent = parent;
    l->since = cache_guard_moment(l->fs->guard);
    l->len = len;
    memcpy(l->name, name, len + 1);
    lookup_ask(l);
}

void fuse_call_forget(fuse_req_t req, fuse_ino_t ino, uint64_t nlookup)
{
    inode_forget(fuse_fs(req)->inodes, view_node_counted(ino), nlookup);
    fuse_reply_none(req);
}

void fuse_call_forget_multi(fuse_req_t req, size_t count, struct fuse_forget_data *forgets)
{
    for (size_t n = 0; n < count; n++)
        inode_forget(fuse_fs(req)->inodes, view_node_counted(forgets[n].ino), forgets[n].nlookup);
    fuse_reply_none(req);
}

/* ---- readlink ---- */

struct readlink {
    fuse_req_t req;
    struct meta_req meta;
};

static void readlink_done(struct meta_req *m)
{
    struct readlink *l = vs_container_of(m, struct readlink, meta);
    int r = m->status;

    if (r == 0 && !S_ISLNK(m->attr.mode))
        r = -EINVAL;
    if (r == 0)
        r = vs_buf_append(&m->bytes, "", 1, NS_SYMLINK_BYTES_MAX + 1);
    if (r < 0)
        fuse_reply_error(l->req, r);
    else
        fuse_reply_readlink(l->req, (const char *)m->bytes.data);
    vs_buf_close(&m->bytes);
    free(l);
    fuse_end();
}

void fuse_call_readlink(fuse_req_t req, fuse_ino_t ino)
{
    struct vsfs *fs = fuse_fs(req);
    struct readlink *l;
    struct inode *i;

    if (snapshot_owns(ino)) {
        fuse_snapshot_readlink(req, ino);
        return;
    }
    l = calloc(1, sizeof(*l));
    if (l == NULL) {
        fuse_reply_err(req, ENOMEM);
        return;
    }
    fuse_begin();
    i = inode_resolve(fs->inodes, ino);
    l->req = req;
    l->meta = (struct meta_req){ .op = META_CONTENT,
                                 .done = readlink_done,
                                 .ino = i != NULL ? i->ino : ino };
    inode_put(fs->inodes, i);
    fuse_ask(fs, &l->meta);
}
