/* feed_follow: follows the change feed of the metadata. w->lock guards the fields that the thread
 * shares with callbacks and feed_follow_stop(). It is never held during messages to the kernel.
 * w->turn is held by whoever applies changes, and is taken first. */
#include "fs/mount/peers/feed_follow.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/thread.h"
#include "fs/mount/folders/usage.h"
#include "fs/mount/inbox/inbox.h"
#include "fs/mount/inode/announce.h"
#include "fs/mount/inode/cache_guard.h"
#include "fs/mount/inode/inode_table.h"
#include "fs/mount/inode/notify.h"
#include "fs/mount/read/held.h"
#include "fs/mount/trash/keeper/trash_keeper.h"
#include "fs/mount/trash/snapshot/snapshot.h"
#include "fs/mount/write/orphan.h"
#include "meta/model/feed_change.h"

#include <stdatomic.h>
#include <stdlib.h>

#define LATE_MAX              1024 /* inodes of answers that the kernel has not received yet */
#define LATE_NS               (5 * VS_NS_PER_MS)
#define LATE_ROUNDS           40
/* The metadata keeps fewer changes than so many answers hold. */
#define CATCH_UP_REQUESTS_MAX 64

struct late {
    uint64_t ino;
    unsigned rounds;
};

struct feed_follow {
    struct vsfs *fs;
    pthread_t thread;
    pthread_mutex_t lock;
    pthread_cond_t wake;
    /* `lock` guards the fields from here on. */
    bool stopping, answered, fenced;
    /* whether names may be cached only briefly, because the kernel cannot invalidate all names at
     * once */
    _Atomic bool names_short;
    pthread_mutex_t turn; /* guards the fields from here on */
    uint64_t slot;        /* this mount knows all changes up to this slot of the journal */
    struct meta_req req;
    bool asking;
    int64_t asked_ns, strict_ns, again_ns;
    uint64_t start_slot; /* later changes cause inotify events */
    int64_t known_ns;    /* the kernel is being told of all changes before this time */
    struct vs_job fence;
    bool fencing;
    struct late late[LATE_MAX];
    unsigned late_count;
};

bool feed_follow_names_long(const struct feed_follow *w)
{
    return w == NULL || !w->names_short;
}

/* ---- invalidating what one change concerns ---- */

/* Invalidate the attributes that the kernel has cached. If it does not know the inode, the answer
 * with its attributes may still be in flight, and invalidate_again() tries again. */
static void invalidate_attr(struct feed_follow *w, uint64_t ino)
{
    if (notify_attr(w->fs->notify, ino) == -ENOENT && inode_is_known(w->fs->inodes, ino) &&
        w->late_count < LATE_MAX)
        w->late[w->late_count++] = (struct late){ .ino = ino };
}

static void invalidate_again(struct feed_follow *w)
{
    unsigned kept = 0;

    for (unsigned n = 0; n < w->late_count; n++) {
        struct late l = w->late[n];

        if (++l.rounds < LATE_ROUNDS && inode_is_known(w->fs->inodes, l.ino) &&
            notify_attr(w->fs->notify, l.ino) == -ENOENT)
            w->late[kept++] = l;
    }
    w->late_count = kept;
}

/* Drop all cached data of an inode in this mount. `version` is its current version; 0 when
 * unknown. Returns whether the caller must invalidate the kernel's attributes. It must not during a
 * doubt about the size, if the file is open or a program holds a file lock. The kernel then has
 * none cached, and drops the ACLs whenever it asks for them. */
static bool drop_inode(struct feed_follow *w, uint64_t ino, uint8_t what, uint64_t version)
{
    struct inode *i = inode_find(w->fs->inodes, ino);
    struct content *old = NULL;
    const bool is_content = (what & FEED_CONTENT) != 0;
    bool is_doubted, invalidates;

    if (i == NULL)
        return true;
    pthread_mutex_lock(&i->lock);
    is_doubted = size_doubt_exists(&i->size_doubt);
    invalidates = is_content || !is_doubted || (i->opens == 0 && w->fs->lock_holders == 0);
    if (is_content || (is_doubted && invalidates))
        size_doubt_begin(&i->size_doubt, vs_now_ns(w->fs->clock));
    i->no_capability = i->no_xattrs = i->no_privs = false;
    if (is_content) {
        i->cached_version = 0;
        if (i->version < version)
            i->version = version;
        if (i->content != NULL && (version == 0 || i->content->version < version)) {
            old = i->content;
            i->content = NULL;
        }
    }
    pthread_mutex_unlock(&i->lock);
    content_put(old);
    inode_put(w->fs->inodes, i);
    return invalidates;
}

static void apply_inode_change(struct feed_follow *w, const struct feed_change *c)
{
    struct vsfs *fs = w->fs;

    cache_guard_note_inode(fs->guard, c->ino);
    if (drop_inode(w, c->ino, c->what, c->version))
        invalidate_attr(w, c->ino);
    if (c->ino == NS_INO_ROOT && (c->what & FEED_XATTR) != 0)
        trash_keeper_note_query(fs->trash);
    if ((c->what & FEED_XATTR) != 0)
        usage_note_attribute(fs->usage);
    if ((c->what & FEED_GONE) != 0 && (c->what & FEED_ATTR) != 0 && fs->lease != NULL)
        orphan_unlinked(fs, c->ino); /* The inode is unlinked, and no FORGET was sent yet. */
    if ((c->what & FEED_CONTENT) != 0 && inode_is_reachable(fs->inodes, c->ino))
        notify_pages(fs->notify, c->ino);
    if (c->slot > w->start_slot && (c->what & (FEED_CONTENT | FEED_ATTR)) != 0 &&
        (c->what & FEED_GONE) == 0)
        announce_inode(fs->announce, c->ino, (c->what & FEED_CONTENT) != 0);
}

static void apply_name_change(struct feed_follow *w, const struct feed_change *c)
{
    struct vsfs *fs = w->fs;

    cache_guard_note_name(fs->guard, c->dir, c->name, c->name_len);
    inbox_name_changed_elsewhere(fs->inbox, c->dir, c->name, c->name_len);
    if (!inode_is_known(fs->inodes, c->dir) && c->dir != NS_INO_ROOT)
        return;
    notify_entry(fs->notify, c->dir, c->name, c->name_len);
    if (c->slot > w->start_slot)
        announce_name(fs->announce, c->dir, c->name, c->name_len, c->ino != 0);
}

/* Note that the kernel has dropped its names of an inode, so that the next lookup is no
 * revalidation, and may use a prefetched entry. */
static void note_names_dropped(struct feed_follow *w, uint64_t ino)
{
    struct inode *i = inode_find(w->fs->inodes, ino);

    if (i == NULL)
        return;
    pthread_mutex_lock(&i->lock);
    i->name_until_ns = 0;
    pthread_mutex_unlock(&i->lock);
    inode_put(w->fs->inodes, i);
}

/* Drop all cached names and attributes, in this mount and in the kernel, because any change may
 * have been missed. With `contents` drop all contents, too, because it is unknown which of them
 * were replaced. */
static void invalidate_all(struct feed_follow *w, bool contents)
{
    struct vsfs *fs = w->fs;
    uint64_t *inos = NULL;
    int64_t count;

    cache_guard_note_all(fs->guard);
    if (notify_names(fs->notify) == -EINVAL)
        w->names_short = true;
    if (contents)
        content_replaced(fs->meta, 0, UINT64_MAX);
    count = inode_list(fs->inodes, &inos);
    for (int64_t n = 0; n < count; n++) {
        if (snapshot_owns(inos[n])) /* It stays on its content. */
            continue;
        if (contents)
            orphan_relinked(fs, inos[n]);
        if (!w->names_short)
            note_names_dropped(w, inos[n]);
        if (drop_inode(w, inos[n], contents ? FEED_CONTENT : 0, 0))
            (void)notify_attr(fs->notify, inos[n]);
        if (contents)
            notify_pages(fs->notify, inos[n]);
    }
    if (count < 0)
        vs_error("mount: out of memory for kernel cache invalidation -> it may show old "
                 "attributes");
    free(inos);
}

/* ---- answers of the metadata ---- */

static bool is_own(struct feed_follow *w, const struct feed_change *c)
{
    const struct meta_client *meta = w->fs->meta;

    return c->client >= meta->own_first && c->client - meta->own_first < meta->own_count &&
           atomic_load(&w->fs->lost_answer_until_ns) < vs_now_ns(&vs_clock_system);
}

static int apply_changes(struct feed_follow *w, const struct vs_buf *records)
{
    struct feed_walk walk = feed_walk_init(records->data, records->len);
    struct feed_change c;
    int r;

    while ((r = feed_walk_next(&walk, &c)) == 1) {
        bool is_new = !is_own(w, &c);

        if (c.slot <= w->slot) /* Another answer had it, too. */
            continue;
        if (c.what == FEED_NAME && c.ino != 0)
            orphan_relinked(w->fs, c.ino);
        if (is_new && c.what == FEED_NAME)
            apply_name_change(w, &c);
        else if (is_new)
            apply_inode_change(w, &c);
        /* The change may also be one by this mount. */
        if (c.what != FEED_NAME && (c.what & FEED_CONTENT) != 0)
            content_replaced(w->fs->meta, c.ino, c.version);
    }
    return r;
}

static void fence_passed(struct vs_job *job)
{
    struct feed_follow *w = vs_container_of(job, struct feed_follow, fence);
    VS_LOCK_SCOPE(&w->lock);

    w->fenced = true;
    pthread_cond_signal(&w->wake);
}

/* This mount knows all changes from before the strict request. Once the kernel has received the
 * messages about them, the mount is live, and may cache again. */
static void fence_start(struct feed_follow *w)
{
    if (w->fencing)
        return; /* The kernel has not received all messages yet. The next answer tries again. */
    w->known_ns = w->asked_ns;
    w->fencing = true;
    w->fence.fn = fence_passed;
    notify_fence(w->fs->notify, &w->fence);
}

/* Apply the answer to a request that has succeeded. */
static void take_changes(struct feed_follow *w, const struct meta_req *r)
{
    /* The journal returns to an earlier slot only if a backup was restored. */
    const bool has_gone_back = !r->allow_stale && r->slot < r->after;
    const bool is_reset = r->reset || has_gone_back || apply_changes(w, &r->bytes) < 0;

    if (is_reset) {
        cache_guard_renew(w->fs->guard, 0);
        invalidate_all(w, true);
        atomic_fetch_add(&w->fs->feed_resets, 1);
        usage_note_attribute(w->fs->usage);
    }
    if (!r->allow_stale && r->slot < w->start_slot)
        w->start_slot = r->slot; /* The start was unknown, or a backup was restored. */
    if (is_reset && w->slot == 0 && w->start_slot != 0 && w->start_slot < r->slot)
        w->slot = w->start_slot; /* The changes since the start still need their events. */
    else if (is_reset || r->slot > w->slot)
        w->slot = r->slot;
    atomic_store(&w->fs->feed_slot, w->slot);
}

static void take_answer(struct feed_follow *w)
{
    w->asking = false;
    if (w->req.status < 0) {
        w->again_ns = vs_now_ns(&vs_clock_system) + FEED_FOLLOW_AGAIN_NS;
        return;
    }
    take_changes(w, &w->req);
    if (!w->req.allow_stale)
        fence_start(w);
}

int feed_follow_catch_up(struct feed_follow *w, uint64_t slot)
{
    for (unsigned n = 0; n < CATCH_UP_REQUESTS_MAX; n++) {
        struct meta_req req = { .op = META_CHANGES, .after = atomic_load(&w->fs->feed_slot) };
        int r;

        if (req.after >= slot) {
            notify_wait(w->fs->notify);
            return 0;
        }
        r = meta_call(w->fs->meta, &req);
        if (r == 0) {
            VS_LOCK_SCOPE(&w->turn);
            take_changes(w, &req);
        }
        vs_buf_close(&req.bytes);
        if (r < 0)
            return r;
    }
    return -ESTALE; /* A backup was restored, which lacks that slot. */
}

/* ---- requests to the metadata ---- */

static void on_answer(struct meta_req *r)
{
    struct feed_follow *w = r->waiter;
    VS_LOCK_SCOPE(&w->lock);

    w->answered = true;
    pthread_cond_signal(&w->wake);
}

static void send_request(struct feed_follow *w, int64_t now_ns)
{
    bool is_strict = now_ns - w->strict_ns >= FEED_FOLLOW_STRICT_MS * VS_NS_PER_MS;

    vs_buf_close(&w->req.bytes);
    w->req = (struct meta_req){ .op = META_CHANGES,
                                .allow_stale = !is_strict,
                                .after = w->slot,
                                .wait_ms = is_strict ? 0 : FEED_FOLLOW_WAIT_MS,
                                .done = on_answer,
                                .waiter = w };
    w->asked_ns = now_ns;
    if (is_strict)
        w->strict_ns = now_ns;
    w->asking = true;
    meta_submit(w->fs->meta, &w->req);
}

/* The metadata has not answered for too long: stop caching. */
static void expire(struct feed_follow *w)
{
    vs_warn("mount: the metadata does not respond -> nothing is cached until it does");
    cache_guard_renew(w->fs->guard, 0);
    invalidate_all(w, false);
}

/* Return the time at which the thread must run although nothing wakes it. */
static int64_t next_ns(const struct feed_follow *w, bool was_live)
{
    int64_t next = INT64_MAX;

    if (!w->asking)
        next = w->again_ns;
    if (was_live && cache_guard_until_ns(w->fs->guard) < next)
        next = cache_guard_until_ns(w->fs->guard);
    if (w->late_count > 0 && vs_now_ns(&vs_clock_system) + LATE_NS < next)
        next = vs_now_ns(&vs_clock_system) + LATE_NS;
    return next;
}

/* Sleep until an answer, a fence, or `until_ns`. True: the thread must end, and no request is in
 * flight. */
static bool follow_sleep(struct feed_follow *w, int64_t until_ns, bool *ret_answered,
                         bool *ret_fenced)
{
    bool is_time = false;
    VS_LOCK_SCOPE(&w->lock);

    while (!w->answered && !w->fenced && !is_time && !(w->stopping && !w->asking && !w->fencing))
        is_time = !vs_cond_wait_until(&w->wake, &w->lock, until_ns);
    *ret_answered = w->answered;
    *ret_fenced = w->fenced;
    w->answered = w->fenced = false;
    return w->stopping && !w->asking && !w->fencing;
}

static void *follow_main(void *arg)
{
    struct feed_follow *w = arg;
    bool answered, fenced, was_live = false, stopping = false;

    pthread_setname_np(pthread_self(), "vs-follow");
    while (!stopping) {
        int64_t now_ns = vs_now_ns(&vs_clock_system), until_ns;

        VS_LOCK_SCOPE(&w->turn);
        pthread_mutex_lock(&w->lock);
        stopping = w->stopping;
        pthread_mutex_unlock(&w->lock);
        if (!w->asking && !stopping && now_ns >= w->again_ns)
            send_request(w, now_ns);
        until_ns = next_ns(w, was_live);
        pthread_mutex_unlock(&w->turn);
        stopping = follow_sleep(w, until_ns, &answered, &fenced);
        pthread_mutex_lock(&w->turn);
        if (w->late_count > 0)
            invalidate_again(w);
        if (answered)
            take_answer(w);
        if (fenced) {
            w->fencing = false;
            cache_guard_renew(w->fs->guard, w->known_ns);
            was_live = was_live || cache_guard_is_live(w->fs->guard);
        }
        if (was_live && !cache_guard_is_live(w->fs->guard)) {
            was_live = false;
            expire(w);
        }
    }
    return NULL;
}

/* ---- start and stop ---- */

static void follow_free(struct feed_follow *w)
{
    vs_buf_close(&w->req.bytes);
    pthread_cond_destroy(&w->wake);
    pthread_mutex_destroy(&w->lock);
    pthread_mutex_destroy(&w->turn);
    free(w);
}

int feed_follow_start(struct feed_follow **ret, struct vsfs *fs)
{
    struct feed_follow *w = calloc(1, sizeof(*w));
    struct meta_req now = { .op = META_STATS };
    int r;

    if (w == NULL)
        return -ENOMEM;
    w->fs = fs;
    w->start_slot = meta_call(fs->meta, &now) == 0 ? now.stats.applied_slot : UINT64_MAX;
    w->strict_ns = -FEED_FOLLOW_STRICT_MS * VS_NS_PER_MS;
    pthread_mutex_init(&w->lock, NULL); /* These calls cannot fail on Linux. */
    pthread_mutex_init(&w->turn, NULL);
    vs_cond_init(&w->wake);
    w->names_short = notify_names(fs->notify) == -EINVAL;
    r = vs_thread_start(&w->thread, follow_main, w);
    if (r < 0) {
        follow_free(w);
        return r;
    }
    *ret = w;
    return 0;
}

void feed_follow_stop(struct feed_follow *w)
{
    if (w == NULL)
        return;
    pthread_mutex_lock(&w->lock);
    w->stopping = true;
    pthread_cond_signal(&w->wake);
    pthread_mutex_unlock(&w->lock);
    pthread_join(w->thread, NULL);
    follow_free(w);
}
