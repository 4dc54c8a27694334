/* vsfs: functions that every file-system operation needs: the time, journal changes, lists of the
 * metadata.
 *
 * Failure: vsfs_change() returns the journal's error; it does not retry. */
#include "fs/mount/inode/vsfs.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "fs/mount/inode/dir_view.h"
#include "fs/mount/inode/handover.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/inode/listing_cache.h"
#include "fs/mount/inode/notify.h"
#include "meta/client/tree_walk.h"
#include "meta/model/fence_state.h"
#include <sys/stat.h>
#include <sys/utsname.h>

struct ns_time vsfs_now(const struct vsfs *fs)
{
    int64_t ns = vs_real_ns(fs->clock);
    int64_t s = ns / VS_NS_PER_S;

    if (ns % VS_NS_PER_S < 0)
        s--;
    return (struct ns_time){ .s = s, .ns = (uint32_t)(ns - s * VS_NS_PER_S) };
}

/* Say whether this inode is known to be a regular file. */
static bool is_file(struct vsfs *fs, uint64_t ino)
{
    struct inode *i = ino != 0 ? inode_find(fs->inodes, ino) : NULL;
    bool is;

    if (i == NULL)
        return false;
    is = inode_state(i).is_file;
    inode_put(fs->inodes, i);
    return is;
}

static bool is_move(const struct ns_entry *e)
{
    switch (e->kind) {
    case NS_E_CREATE: /* The writer of a file with content has announced it already. */
        return S_ISDIR(e->attr.mode) || e->content.size == 0;
    case NS_E_LINK:
    case NS_E_RENAME:
    case NS_E_PUBLISH:
    case NS_E_TRASH:
        return true;
    default:
        return false;
    }
}

int vsfs_change(struct vsfs *fs, const struct ns_entry *e, struct ns_answer *ret)
{
    struct ns_entry entry = *e;
    struct meta_req req = { .op = META_CHANGE, .entry = &entry };
    enum dir_view_change what;
    int r;

    if (entry.now.s == 0 && entry.now.ns == 0)
        entry.now = vsfs_now(fs);
    if (entry.kind == NS_E_CREATE)
        handover_change_creates(entry.now.s * VS_NS_PER_S + entry.now.ns);
    if (fs->exclusive_holders > 0 && fence_change_of(&entry) == FENCE_CHANGE_USER)
        entry.lock_holder = fs->mount;
    what = dir_view_begin(fs->dirs, &entry, fs->dirs != NULL && is_file(fs, entry.ino));
    r = meta_call(fs->meta, &req);
    req.answer.status = r;
    dir_view_end(fs->dirs, what, &entry, &req.answer);
    if (dir_view_may_change_names(&entry))
        listing_cache_note_change(fs->listings);
    if (is_move(&entry))
        fs->moves++;
    VS_ASSERT(r <= 0);
    if (r == -VS_EDOWN)
        atomic_store(&fs->lost_answer_until_ns, vs_now_ns(&vs_clock_system) + VSFS_LOST_ANSWER_NS);
    if (r == -ENOLCK)
        fs->may_have_lost_locks = true;
    fs->change_error = r == -VS_EDOWN || r == -EIO ? r : 0;
    if (ret != NULL)
        *ret = req.answer;
    return r;
}

static void drop_listing(void *arg, uint64_t ino)
{
    struct vsfs *fs = arg;

    notify_pages(fs->notify, ino);
}

int vsfs_start_listing_cache(struct vsfs *fs)
{
    struct utsname kernel;

    if (uname(&kernel) < 0 || !listing_cache_supports_kernel(kernel.release))
        return 0;
    return listing_cache_new(&fs->listings, drop_listing, fs);
}

struct name_visitor {
    struct vsfs *fs;
    vsfs_name_fn *fn;
    void *arg;
};

static int visit_name(void *arg, struct tree_walk_entry *entry)
{
    const struct name_visitor *v = arg;

    return v->fn(v->fs, entry->dir, entry->dirent, v->arg);
}

int vsfs_each_name(struct vsfs *fs, uint64_t dir, bool with_attr, vsfs_name_fn *fn, void *arg)
{
    struct name_visitor v = { .fs = fs, .fn = fn, .arg = arg };
    const struct tree_walk walk = {
        .meta = fs->meta, .with_attr = with_attr, .visit = visit_name, .arg = &v
    };

    return tree_walk_list(&walk, dir);
}

int vsfs_next_pair(struct vsfs_pairs *p)
{
    if (p->at == p->count && !p->is_last) {
        int n = meta_scan_ids(p->fs->meta, p->scan, &p->after, p->page, VSFS_PAIRS_PAGE);

        if (n < 0)
            return n;
        p->at = 0;
        p->count = (uint32_t)n;
        p->is_last = n < VSFS_PAIRS_PAGE;
    }
    if (p->at == p->count)
        return 0;
    p->after = p->page[p->at++];
    meta_pair_get(&p->after, &p->first, &p->second);
    return 1;
}

int vsfs_find_pair(struct vsfs *fs, enum meta_scan scan, uint64_t first, uint64_t *ret)
{
    struct vsfs_pairs p = { .fs = fs, .scan = scan, .after = meta_pair(first - 1, 0) };
    int r = vsfs_next_pair(&p);

    *ret = p.second;
    return r == 1 ? p.first == first : r;
}
