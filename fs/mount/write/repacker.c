/* repacker: the queue, the conditions of the library, and the pacing. */
#include "fs/mount/write/repacker.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/worker.h"
#include "fs/mount/trash/keeper/trash_keeper.h"
#include "fs/mount/write/parts.h"
#include "fs/mount/write/repack.h"
#include "meta/client/tree_walk.h"
#include "meta/fence/id_fence.h"
#include "meta/repair/heal_pace.h"
#include <sys/stat.h>

#define STEP_BYTES        (UINT64_C(8) << 20) /* the speed is measured over so many */
#define WALK_PAUSE_NS_MIN VS_NS_PER_S
#define WALK_PAUSE_NS_MAX (3600 * VS_NS_PER_S)

struct queued_file {
    struct inode *inode; /* has a reference, which keeps its name known */
    uint64_t version, bytes;
    int64_t due_ns;
    struct vs_list link;
};

struct repacker {
    struct vsfs *fs;
    struct vs_worker worker;
    /* Only the worker uses these. */
    struct repack repack;
    struct inode *current;
    struct heal_pace pace;
    uint64_t step_bytes;
    int64_t step_began_ns;
    int64_t walk_due_ns, walk_pause_ns;   /* of the walk for plain files; 0: none is needed */
    uint64_t encrypted_files, busy_files; /* of the current walk */
    pthread_mutex_t lock;                 /* guards the rest */
    struct vs_list queue;                 /* ordered by `due_ns` */
    unsigned queued;
};

static void queued_file_free(struct repacker *r, struct queued_file *f)
{
    if (f != NULL)
        inode_put(r->fs->inodes, f->inode);
    free(f);
}

/* ---- one file ---- */

static int on_progress(struct repack *p, uint64_t bytes)
{
    struct repacker *r = vs_container_of(p, struct repacker, repack);
    int64_t pause_ns;

    if (inode_state(r->current).has_wfile)
        return -EBUSY;
    r->step_bytes += bytes;
    if (r->step_bytes < STEP_BYTES)
        return 0;
    pause_ns =
        heal_pace_pause(&r->pace, r->step_bytes, vs_now_ns(&vs_clock_system) - r->step_began_ns, 1);
    if (!vs_worker_sleep(&r->worker, pause_ns))
        return -ECANCELED;
    r->step_bytes = 0;
    r->step_began_ns = vs_now_ns(&vs_clock_system);
    return 0;
}

static bool are_stores_up(struct store_set *set)
{
    for (unsigned n = 0; n < set->count; n++) {
        struct store_health h;

        store_set_health(set, n, &h);
        if (h.state != STORE_UP && atomic_load(&set->entries[n].takes) < STORE_TAKES_NOTHING)
            return false;
    }
    return true;
}

/* A repack must cost neither redundancy nor trash, and the old chunks must be deleted after it. */
static bool library_allows(struct vsfs *fs, uint64_t bytes)
{
    struct meta_req q = { .op = META_STATS };

    return id_fence_is_open(fs->fence) && are_stores_up(&fs->stores) &&
           trash_keeper_has_room(fs, bytes) && meta_call(fs->meta, &q) == 0 &&
           q.stats.brake[0] == '\0';
}

static int repack_inode(struct repacker *r, struct inode *i, uint64_t version)
{
    r->current = i;
    r->step_bytes = 0;
    r->step_began_ns = vs_now_ns(&vs_clock_system);
    return repack_run(r->fs, i, version, &r->repack);
}

static void repack_file(struct repacker *r, const struct queued_file *f)
{
    const struct inode_state at = inode_state(f->inode);
    int result;

    if (!library_allows(r->fs, f->bytes))
        return;
    result = repack_inode(r, f->inode, f->version);
    if (result == 1)
        vs_info("%.*s: was written in pieces, and is now stored like a copy", (int)at.len, at.name);
    else if (result < 0 && result != -EBUSY && result != -ESTALE && result != -ENOENT &&
             result != -ECANCELED)
        vs_info("%.*s: was written in pieces, and cannot be stored again now (%s) -> it is "
                "unchanged; the next attempt follows its next use",
                (int)at.len, at.name, vs_err_text(result));
}

/* ---- plain files of an encrypted library ---- */

static int encrypt_if_plain(void *arg, struct tree_walk_entry *entry)
{
    struct repacker *r = arg;
    const struct ns_dirent *e = entry->dirent;
    struct inode *i;
    int result;

    if (!vs_worker_sleep(&r->worker, 0))
        return -ECANCELED;
    if (!S_ISREG(e->attr.mode) || !repack_is_plain(r->fs, e->attr.content))
        return 0;
    if (!library_allows(r->fs, e->attr.size))
        return -EAGAIN;
    i = inode_get(r->fs->inodes, e->attr.ino);
    if (i == NULL)
        return -ENOMEM;
    if (inode_state(i).len == 0) /* The nodes keep the name with the chunk. */
        inode_set_name(i, entry->dir, e->name, e->name_len);
    result = repack_inode(r, i, e->attr.version);
    inode_put(r->fs->inodes, i);
    if (result == -EBUSY || result == -ESTALE || result == -ENOENT) {
        r->busy_files++;
        return 0;
    }
    r->encrypted_files += result == 1;
    return result < 0 ? result : 0;
}

static void encrypt_plain_files(struct repacker *r)
{
    const struct tree_walk library = {
        .meta = r->fs->meta, .with_attr = true, .visit = encrypt_if_plain, .arg = r
    };
    int result;

    r->encrypted_files = r->busy_files = 0;
    result = tree_walk_run(&library, NS_INO_ROOT);
    if (r->encrypted_files > 0)
        vs_info("%llu small files were in the metadata in plain -> encrypted on the nodes",
                (unsigned long long)r->encrypted_files);
    if (result == 0 && r->busy_files == 0) {
        r->walk_due_ns = 0;
        return;
    }
    r->walk_due_ns = vs_now_ns(&vs_clock_system) + r->walk_pause_ns;
    if (r->walk_pause_ns < WALK_PAUSE_NS_MAX)
        r->walk_pause_ns *= 2;
}

/* ---- the queue ---- */

/* Take the file whose turn it is. NULL: there is none, and the worker is woken for the next one. */
static struct queued_file *take_due(struct repacker *r)
{
    const int64_t now_ns = vs_now_ns(&vs_clock_system);
    VS_LOCK_SCOPE(&r->lock);
    struct queued_file *f = vs_list_first(&r->queue, struct queued_file, link);

    if (f == NULL)
        return NULL;
    if (f->due_ns > now_ns) {
        vs_worker_wake(&r->worker, f->due_ns - now_ns);
        return NULL;
    }
    vs_list_del(&f->link);
    r->queued--;
    return f;
}

static void repacker_run(struct vs_worker *w)
{
    struct repacker *r = vs_container_of(w, struct repacker, worker);
    struct queued_file *f;

    if (r->walk_due_ns != 0 && r->walk_due_ns <= vs_now_ns(&vs_clock_system))
        encrypt_plain_files(r);
    if (r->walk_due_ns != 0)
        vs_worker_wake(w, r->walk_due_ns - vs_now_ns(&vs_clock_system));
    while (vs_worker_sleep(w, 0) && (f = take_due(r)) != NULL) {
        repack_file(r, f);
        queued_file_free(r, f);
    }
}

/* Returns the entry that is not needed any more, or NULL. */
static struct queued_file *enqueue(struct repacker *r, struct queued_file *f, bool is_writer)
{
    const unsigned commit_s = r->fs->opt.commit_s > 0 ? r->fs->opt.commit_s : PARTIAL_INTERVAL_S;
    const int64_t quiet_ns = commit_s * VS_NS_PER_S * 3 / 2;
    struct queued_file *other, *earlier = NULL;

    VS_LOCK_SCOPE(&r->lock);
    vs_list_each (other, &r->queue, link) {
        earlier = other->inode == f->inode ? other : earlier;
    }
    if (earlier != NULL ? !is_writer && earlier->version >= f->version
                        : r->queued == REPACKER_QUEUE_MAX)
        return f;
    if (earlier != NULL)
        vs_list_del(&earlier->link);
    else
        r->queued++;
    f->due_ns = vs_now_ns(&vs_clock_system) + quiet_ns;
    vs_list_add_tail(&r->queue, &f->link);
    vs_worker_wake(&r->worker, quiet_ns);
    return earlier;
}

void repacker_note_close(struct repacker *r, struct inode *i, bool is_writer)
{
    struct queued_file *f = NULL;

    if (r == NULL)
        return;
    {
        VS_LOCK_SCOPE(&i->lock);
        if (i->content == NULL || i->unlinked || !repack_may_pay(i, i->content) ||
            (f = calloc(1, sizeof(*f))) == NULL)
            return;
        f->version = i->content->version;
        f->bytes = i->content->size;
    }
    f->inode = inode_ref(i, r->fs->inodes);
    queued_file_free(r, enqueue(r, f, is_writer));
}

int repacker_start(struct repacker **ret, struct vsfs *fs)
{
    struct repacker *r = calloc(1, sizeof(*r));

    if (r == NULL)
        return -ENOMEM;
    r->fs = fs;
    r->repack.progress = on_progress;
    r->walk_pause_ns = WALK_PAUSE_NS_MIN;
    if (fs->key != NULL && !fs->opt.read_only && !fs->opt.is_backup) /* That never was plain. */
        r->walk_due_ns = vs_now_ns(&vs_clock_system);
    vs_list_init(&r->queue);
    pthread_mutex_init(&r->lock, NULL);
    vs_worker_start(&r->worker, "vs-repack", VS_WORKER_NEVER, VS_WORKER_NEVER, repacker_run);
    if (r->walk_due_ns != 0)
        vs_worker_wake(&r->worker, WALK_PAUSE_NS_MIN);
    *ret = r;
    return 0;
}

void repacker_stop(struct repacker *r)
{
    struct queued_file *f;

    if (r == NULL)
        return;
    vs_worker_stop(&r->worker);
    vs_list_each (f, &r->queue, link) {
        queued_file_free(r, f);
    }
    pthread_mutex_destroy(&r->lock);
    free(r);
}
