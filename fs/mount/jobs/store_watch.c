/* store_watch: checks the health of the stores at intervals. Failure: none; a late check logs the
 * change late. */
#include "fs/mount/jobs/store_watch.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/worker.h"
#include "fs/mount/point/mount_unit.h"
#include "meta/fence/id_fence.h"
#include "node/store/store_call.h"
#include <stdlib.h>
#include <sys/stat.h>

/* A store that was down for so many seconds may have fragments that were repaired elsewhere. */
#define AWAY_LONG_S 10
/* Fragments that should move or be repaired have stayed for so many seconds. */
#define STUCK_S     10

struct store_watch {
    struct vsfs *fs;
    struct vs_worker turn;
    uint8_t state[STORE_SET_MAX];    /* enum store_state of each store at the last check */
    bool was_failing[STORE_SET_MAX]; /* at the last check; deletes may have failed */
    unsigned away[STORE_SET_MAX];    /* number of checks in a row at which the store was down */
    /* the number of such fragments, and for how many checks in a row it has been the same */
    uint64_t left[STORE_SET_MAX];
    unsigned stuck[STORE_SET_MAX];
    /* the stores whose audit was started and has not succeeded yet */
    struct node_set audits_started;
    bool is_data_hidden; /* at the last check */
};

/* A node that has just joined is unheard for a moment, and then up. */
static bool is_news(enum store_state was, enum store_state is)
{
    return is != was && is != STORE_UNHEARD && !(was == STORE_UNHEARD && is == STORE_UP);
}

static void watch_log(const struct store_set *set, unsigned i, const struct store_health *h)
{
    const char *name = set->entries[i].name;
    char path[STORE_SET_PATH_BYTES];

    store_set_path(set, i, path);
    if (h->state == STORE_UP)
        vs_info("node %s (%s): it is up again", name, path);
    else if (h->state == STORE_READONLY)
        vs_warn("node %s (%s): %s -> still readable, new data goes to the other nodes; see "
                "vstackfs status",
                name, path, h->why);
    else
        vs_error("node %s (%s): %s -> the other nodes serve its videos; see vstackfs status", name,
                 path, h->why);
}

/* A store is up. Two kinds of fragments on it are not needed any more: those that were deleted
 * while it was down (perhaps for less than one interval), and those that were repaired on other
 * stores meanwhile. Remove them now. If that fails, the next try is when the store is up again. */
static void watch_audit(struct store_watch *w, unsigned i, bool is_back)
{
    const struct node_set unaudited = collect_unaudited(w->fs->collect);
    bool was_long_away = is_back && w->away[i] >= AWAY_LONG_S / STORE_WATCH_S;

    if (!was_long_away &&
        (!node_set_has(&unaudited, i) || (node_set_has(&w->audits_started, i) && !is_back)))
        return;
    node_set_add(&w->audits_started, i);
    collect_audit(w->fs->collect, i);
}

/* Fragments that nothing refers to are never moved or repaired. A store that is being emptied would
 * keep them, and a damaged one would count as a degraded chunk. Audit the store once when their
 * number does not fall any more. */
static void watch_leftovers(struct store_watch *w, unsigned i, const struct store_health *h)
{
    bool is_emptied = atomic_load(&w->fs->stores.entries[i].takes) == STORE_TAKES_NOTHING;
    uint64_t left = is_emptied ? h->fragments : h->held.damaged;

    w->stuck[i] = left > 0 && left == w->left[i] ? w->stuck[i] + 1 : 0;
    w->left[i] = left;
    if (w->stuck[i] == STUCK_S / STORE_WATCH_S)
        collect_audit(w->fs->collect, i);
}

static void watch_check(struct store_watch *w, bool say)
{
    const struct node_set unaudited =
        w->fs->collect != NULL ? collect_unaudited(w->fs->collect) : (struct node_set){ 0 };

    if (!say) /* The start of the mount has begun the audits that were due before. */
        w->audits_started = unaudited;
    for (unsigned i = 0; i < w->fs->stores.count; i++) {
        struct store_health h;

        if (!node_set_has(&unaudited, i))
            node_set_remove(&w->audits_started, i);
        store_set_health(&w->fs->stores, i, &h);
        if (say && is_news((enum store_state)w->state[i], h.state))
            watch_log(&w->fs->stores, i, &h);
        if (say && h.state == STORE_UP && w->fs->collect != NULL)
            watch_audit(w, i, w->state[i] != STORE_UP || (w->was_failing[i] && !h.is_failing));
        if (h.state == STORE_UP && w->fs->collect != NULL)
            watch_leftovers(w, i, &h);
        w->state[i] = (uint8_t)h.state;
        w->was_failing[i] = h.is_failing;
        w->away[i] = !store_health_is_readable(&h) ? w->away[i] + 1 : 0;
    }
}

/* In a cluster the leader of the metadata replicas repairs (meta/daemon/care.h). It learns of
 * damage from the nodes. So let the nodes check the fragments that readers of this mount have found
 * wrong. */
static void watch_let_nodes_verify(struct vsfs *fs)
{
    struct bad_frag bad;

    while (fs->heal == NULL && bad_frags_take(&fs->stores.bad_frags, &bad)) {
        struct store_call verify = { .stat = { .key = bad.key, .verify = true } };
        struct chunk_store *store = store_set_get(&fs->stores, bad.node);

        if (store == NULL)
            continue;
        store_call_stat(&verify, store);
        store_call_wait(&verify);
    }
}

/* Log when the data directory has lost its name, usually to a disk that was mounted too late. */
static void watch_data_dir(struct store_watch *w)
{
    const struct vsfs *fs = w->fs;
    struct stat pinned, named;
    bool was_hidden = w->is_data_hidden;

    if (fs->data_pinned == NULL || fs->is_viewer || stat(fs->data_pinned, &pinned) < 0)
        return;
    w->is_data_hidden = stat(fs->opt.data_dir, &named) < 0 || named.st_dev != pinned.st_dev ||
                        named.st_ino != pinned.st_ino;
    if (w->is_data_hidden && !was_hidden)
        vs_error("mount %s: %s was moved, or a disk was mounted over it -> the mount keeps using "
                 "the hidden directory; to use that disk, %s",
                 fs->opt.mountpoint, fs->opt.data_dir,
                 mount_unit_has_process(getpid()) ? "run " MOUNT_UNIT_RESTART
                                                  : "unmount and mount again");
}

static void watch_turn(struct vs_worker *p)
{
    struct store_watch *w = vs_container_of(p, struct store_watch, turn);

    id_fence_poll(w->fs->fence);
    watch_check(w, true);
    watch_data_dir(w);
    watch_let_nodes_verify(w->fs);
}

int store_watch_start(struct store_watch **ret, struct vsfs *fs)
{
    struct store_watch *w = calloc(1, sizeof(*w));

    if (w == NULL)
        return -ENOMEM;
    w->fs = fs;
    watch_check(w, false);
    *ret = w;
    vs_worker_start_on(&w->turn, fs->ops, STORE_WATCH_S * VS_NS_PER_S, STORE_WATCH_S * VS_NS_PER_S,
                       watch_turn);
    return 0;
}

void store_watch_stop(struct store_watch *w)
{
    if (w == NULL)
        return;
    vs_worker_stop(&w->turn);
    free(w);
}
