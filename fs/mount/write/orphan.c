/* orphan: sends FORGET entries to the journal.
 *
 * An entry that is sent alone costs a separate sync, and `rm -r` would need two for each file. So
 * entries are collected for ORPHAN_GATHER_NS, or until there are ORPHAN_GATHER_MAX, and sent
 * together: the journal syncs entries that arrive together at once. */
#include "fs/mount/write/orphan.h"
#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/list.h"
#include "common/base/log.h"
#include "fs/mount/inode/handover.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/read/held.h"
#include "fs/mount/trash/keeper/trash_keeper.h"
#include "fs/mount/write/wfile.h"
#include <stdlib.h>
#include <sys/stat.h>

#define ORPHANS_PAGE 256

/* There is one for the whole process, which has one mount. Only orphan_wait() waits for the
 * answers. */
static struct {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    struct vs_list gathered;
    unsigned gathered_count;
    unsigned count; /* entries without an answer, including those that were not sent yet */
    struct vs_list kept;
    unsigned kept_count;
    bool timed; /* whether `job` is scheduled or runs */
    struct vs_exec *exec;
    struct vs_job job;
} forgets = { .lock = PTHREAD_MUTEX_INITIALIZER,
              .changed = PTHREAD_COND_INITIALIZER,
              .gathered = VS_LIST_INIT(forgets.gathered),
              .kept = VS_LIST_INIT(forgets.kept) };

/* The handle that orphan_keep() holds for the kernel. */
struct kept {
    struct vs_list link;
    struct vsfs *fs;
    struct inode *inode;
    unsigned looks; /* one after each ORPHAN_GATHER_NS */
};

struct forget {
    struct vs_list link;
    struct vsfs *fs;
    struct ns_entry entry;
    struct meta_req req;
};

static void forget_done(struct meta_req *req)
{
    struct forget *f = vs_container_of(req, struct forget, req);

    if (req->status < 0 && req->status != -ENOENT && req->status != -EBUSY) /* EBUSY: restored */
        vs_warn("inode %llu: %s -> its space is freed at the next start",
                (unsigned long long)f->entry.ino, vs_err_text(req->status));
    else if (f->fs->collect != NULL)
        collect_wake(f->fs->collect);
    free(f);
    VS_LOCK_SCOPE(&forgets.lock);
    forgets.count--;
    pthread_cond_broadcast(&forgets.changed);
}

/* Send all collected entries. */
static void forgets_send(void)
{
    struct forget *f;
    struct vs_list going = VS_LIST_INIT(going);

    pthread_mutex_lock(&forgets.lock);
    vs_list_splice_tail(&going, &forgets.gathered);
    forgets.gathered_count = 0;
    pthread_mutex_unlock(&forgets.lock);
    vs_list_each (f, &going, link) {
        meta_submit(f->fs->meta, &f->req);
    }
}

/* Close the handles of files that the kernel has forgotten or whose time is over, or all. */
static void kept_close(bool all)
{
    struct vs_list looking = VS_LIST_INIT(looking);
    unsigned closed = 0;
    struct kept *k;

    pthread_mutex_lock(&forgets.lock);
    vs_list_splice_tail(&looking, &forgets.kept);
    pthread_mutex_unlock(&forgets.lock);
    vs_list_each (k, &looking, link) {
        if (!all && ++k->looks < ORPHAN_KEEP_NS / ORPHAN_GATHER_NS &&
            inode_is_reachable(k->fs->inodes, k->inode->ino))
            continue;
        vs_list_del(&k->link);
        orphan_handle_closed(k->fs, k->inode);
        free(k);
        closed++;
    }
    VS_LOCK_SCOPE(&forgets.lock);
    vs_list_splice_tail(&forgets.kept, &looking);
    forgets.kept_count -= closed;
}

static void forgets_due(struct vs_job *job)
{
    kept_close(false);
    forgets_send();
    VS_LOCK_SCOPE(&forgets.lock);
    forgets.timed = forgets.kept_count > 0 || forgets.gathered_count > 0;
    if (forgets.timed)
        vs_exec_after(forgets.exec, job, ORPHAN_GATHER_NS);
    pthread_cond_broadcast(&forgets.changed);
}

/* The caller holds forgets.lock. */
static void forgets_schedule(struct vsfs *fs)
{
    if (forgets.timed)
        return;
    forgets.timed = true;
    forgets.exec = fs->ops;
    forgets.job.fn = forgets_due;
    vs_exec_after(forgets.exec, &forgets.job, ORPHAN_GATHER_NS);
}

/* Add an entry. True: there are enough entries to send them now. */
static bool forgets_gather(struct forget *f)
{
    VS_LOCK_SCOPE(&forgets.lock);
    while (forgets.count >= ORPHAN_FORGETS_MAX)
        pthread_cond_wait(&forgets.changed, &forgets.lock);
    forgets.count++;
    vs_list_add_tail(&forgets.gathered, &f->link);
    if (++forgets.gathered_count >= ORPHAN_GATHER_MAX)
        return true;
    forgets_schedule(f->fs);
    return false;
}

void orphan_forget(struct vsfs *fs, uint64_t ino)
{
    struct forget *f = calloc(1, sizeof(*f));

    /* This makes the media worker stop reading the film. */
    content_replaced(fs->meta, ino, UINT64_MAX);
    if (f == NULL) {
        vs_warn("inode %llu: out of memory -> its space is freed at the next start",
                (unsigned long long)ino);
        return;
    }
    f->fs = fs;
    f->entry = (struct ns_entry){
        .kind = NS_E_FORGET, .now = vsfs_now(fs), .ino = ino, .mount = fs->mount
    };
    f->req = (struct meta_req){ .op = META_CHANGE, .done = forget_done, .entry = &f->entry };
    if (forgets_gather(f))
        forgets_send();
}

void orphan_handle_closed(struct vsfs *fs, struct inode *i)
{
    bool last, provisional;

    pthread_mutex_lock(&i->lock);
    VS_ASSERT(i->opens > 0);
    i->opens--;
    last = i->opens == 0 && i->unlinked;
    provisional = i->provisional;
    pthread_mutex_unlock(&i->lock);
    if (last) {
        wfile_drop(i);
        if (!provisional)
            orphan_forget(fs, i->ino);
    }
    inode_put(fs->inodes, i);
}

/* False: there is no content to keep. */
static bool kept_open(struct inode *i)
{
    VS_LOCK_SCOPE(&i->lock);
    if (i->unlinked || S_ISDIR(i->told.mode))
        return false;
    i->opens++;
    return true;
}

void orphan_keep(struct vsfs *fs, struct inode *i)
{
    struct kept *k =
        i != NULL && inode_is_reachable(fs->inodes, i->ino) ? malloc(sizeof(*k)) : NULL;

    if (k == NULL || !kept_open(i)) {
        free(k);
        return;
    }
    *k = (struct kept){ .fs = fs, .inode = inode_ref(i, fs->inodes) };
    VS_LOCK_SCOPE(&forgets.lock);
    vs_list_add_tail(&forgets.kept, &k->link);
    forgets.kept_count++;
    forgets_schedule(fs);
}

void orphan_unlinked(struct vsfs *fs, uint64_t ino)
{
    struct inode *i = inode_find(fs->inodes, ino);
    bool is_open = false;

    if (i != NULL) { /* NULL means that the kernel does not know the inode. */
        VS_LOCK_SCOPE(&i->lock);
        i->unlinked = true;
        is_open = i->opens > 0;
        inode_save(i);
    }
    inode_put(fs->inodes, i);
    if (!is_open)
        orphan_forget(fs, ino);
}

void orphan_forget_unopened(struct vsfs *fs)
{
    uint64_t inos[ORPHANS_PAGE], after = 0;
    int count;

    if (handover_is_pending())
        return;
    do {
        count = meta_scan_u64(fs->meta, META_SCAN_ORPHANS, after, inos, ORPHANS_PAGE);
        for (int n = 0; n < count; n++) {
            after = inos[n];
            orphan_unlinked(fs, after);
        }
    } while (count == ORPHANS_PAGE); /* After an error the rest is reported the next time. */
}

void orphan_lost_name(struct vsfs *fs, const struct ns_attr *lost)
{
    struct inode *i;

    trash_keeper_note_replaced(fs->trash); /* A rename may have taken a name that was just lost. */
    if (lost->ino == 0 || lost->nlink > 0)
        return;
    i = inode_find(fs->inodes, lost->ino);
    orphan_keep(fs, i);
    orphan_unlinked(fs, lost->ino);
    inode_put(fs->inodes, i);
}

static bool is_unlinked(struct inode *i)
{
    VS_LOCK_SCOPE(&i->lock);
    return i->unlinked && !i->provisional;
}

/* Clear the mark if the metadata has a name for the inode. `is_likely` decides if it does not
 * respond. */
static void relink_if_named(struct vsfs *fs, struct inode *i, bool is_likely)
{
    struct meta_req req = { .op = META_GETATTR, .ino = i->ino };
    VS_LOCK_SCOPE(&i->names); /* It may be losing its name again. */
    int r = meta_call(fs->meta, &req);

    if (r == 0 ? req.attr.nlink > 0 : r != -ENOENT && is_likely) {
        VS_LOCK_SCOPE(&i->lock);
        i->unlinked = false;
    }
}

void orphan_relinked(struct vsfs *fs, uint64_t ino)
{
    struct inode *i = inode_find(fs->inodes, ino);

    if (i != NULL && is_unlinked(i)) {
        relink_if_named(fs, i, true);
        wfile_drop_if_closed(fs, i);
    }
    inode_put(fs->inodes, i);
}

void orphan_check_restored(struct vsfs *fs, struct inode *i)
{
    if (fs->shared && is_unlinked(i) && wfile_dirty(i))
        relink_if_named(fs, i, false);
}

void orphan_wait(void)
{
    kept_close(true);
    forgets_send();
    VS_LOCK_SCOPE(&forgets.lock);
    if (forgets.timed && vs_exec_cancel_after(forgets.exec, &forgets.job) == 1)
        forgets.timed = false;
    while (forgets.count > 0 || forgets.timed)
        pthread_cond_wait(&forgets.changed, &forgets.lock);
}
