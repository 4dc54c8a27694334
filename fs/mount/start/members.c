/* members: formats, opens and releases the stores of a mount for a change of its nodes. */
#include "fs/mount/start/members.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "fs/mount/start/disk.h"
#include "fs/mount/start/new_disk.h"
#include "fs/mount/start/store.h"
#include "meta/model/placement.h"
#include "node/s3/place.h"
#include "node/store/retry_store.h"
#include <stdio.h>
#include <string.h>

#define STORES_WAIT_NS (10 * VS_NS_PER_S)

static pthread_mutex_t one_at_a_time = PTHREAD_MUTEX_INITIALIZER;

/* Return the index of the node in the set of stores, or their count. */
static unsigned entry_of(const struct vsfs *fs, const struct ns_node *node)
{
    unsigned i = 0;

    while (i < fs->stores.count && fs->stores.entries[i].node != node->node)
        i++;
    return i;
}

static bool is_in(void *host, const struct ns_node *node, const char *place)
{
    return !s3_place_is(place) &&
           data_store_is(place, &((struct vsfs *)host)->cluster, &node->uuid);
}

static bool observe(void *host, const struct ns_node *node, struct health_now *ret)
{
    struct store_health h = { .state = STORE_DOWN };
    char path[STORE_SET_PATH_BYTES] = "";
    struct vsfs *fs = host;
    unsigned i = entry_of(fs, node);

    if (i < fs->stores.count) {
        store_set_health(&fs->stores, i, &h);
        store_set_path(&fs->stores, i, path);
    }
    *ret = (struct health_now){ .has_reported = true, .fragments = h.fragments };
    /* A store whose directory was deleted seems to be up until it is written to. */
    if (!store_health_is_readable(&h) ||
        (fs->nodes == NULL && !s3_place_is(path) && !is_in(fs, node, path)))
        ret->state = HEALTH_DOWN;
    return h.is_immutable;
}

static int record(struct vsfs *fs, struct ns_node *node, const char *place)
{
    int r = node->path[0] != '\0' ? new_disk_exclude(fs, node) : 0;

    if (r == 0)
        r = data_store_place(fs, node, place);
    return r < 0 ? r : data_store_record(fs, node);
}

static int attach(void *host, struct ns_node *node, const char *place, char *why)
{
    struct vsfs *fs = host;
    unsigned i = entry_of(fs, node);
    struct store_health h;
    int r = i < fs->stores.count ? record(fs, node, place) : -ENOENT;

    if (r < 0)
        return r;
    store_set_reopened(&fs->stores, i, place);
    retry_store_check(atomic_load(&fs->stores.entries[i].store));
    store_set_health(&fs->stores, i, &h);
    if (!store_health_is_readable(&h))
        return vs_explain(-VS_EDOWN, why,
                          "%s holds node %s of this library, but cannot be opened (%s); keep its "
                          "files: it is retried every second",
                          place, node->name, h.why);
    vs_info("node %s: its disk is now in %s -> used with its fragments", node->name, place);
    return 0;
}

/* The user may unmount or empty the disk as soon as the command returns. A hung disk must not
 * prevent its own replacement, so the wait is limited. */
static void close_disk(struct store_set_entry *entry)
{
    if (!retry_store_retire(atomic_load(&entry->store), STORES_WAIT_NS))
        vs_warn("node %s: its old disk is not responding -> closed when it responds", entry->name);
}

static int create(void *host, const struct node_change *c, const struct ns_node *old,
                  struct ns_node *node, char *why)
{
    struct chunk_store *store = NULL;
    struct vsfs *fs = host;
    unsigned i = old != NULL ? entry_of(fs, old) : fs->stores.count;
    int opened, r;

    *node = old != NULL ? *old : *node;
    node->state = NS_NODE_IN; /* A drain ends with the old disk. */
    r = i < STORE_SET_MAX ? data_store_format(fs, node, c->place, why) : -ENOBUFS;
    if (r < 0)
        return r;
    r = record(fs, node, c->place);
    if (r < 0) {
        data_store_unformat(c->place, &fs->cluster);
        return r;
    }
    if (i < fs->stores.count) {
        (void)node_admin_mark_store(&fs->stores, node->node, true); /* It has usually failed. */
        close_disk(&fs->stores.entries[i]);
    }
    opened = data_disk_open(fs, node, c->place, &store, why);
    if (i == fs->stores.count)
        r = store_set_add(&fs->stores, node->node, node->name, c->place,
                          placement_domain(node->domain), store, opened < 0 ? why : "");
    else if (store != NULL && (r = store_set_replace(&fs->stores, i, store, c->place)) < 0)
        chunk_store_stop(store);
    if (old != NULL && r == 0)
        atomic_store(&fs->stores.entries[i].takes, STORE_TAKES_ALL);
    store_set_refresh(&fs->stores, STORES_WAIT_NS); /* A bucket has not answered yet. */
    data_dir_note_devices(fs);
    vs_info("node %s: created in %s, empty -> used from now on", node->name, c->place);
    return r < 0 || old == NULL ? r : opened;
}

static int apply(void *host, const struct ns_node *node, char *why)
{
    static const enum store_takes takes[] = { [NS_NODE_IN] = STORE_TAKES_ALL,
                                              [NS_NODE_DRAINING] = STORE_TAKES_NOTHING,
                                              [NS_NODE_GONE] = STORE_REMOVED };
    struct vsfs *fs = host;
    unsigned i = entry_of(fs, node);

    (void)why;
    if (i < fs->stores.count)
        atomic_store(&fs->stores.entries[i].takes, (uint8_t)takes[node->state]);
    if (i < fs->stores.count && node->state == NS_NODE_GONE)
        close_disk(&fs->stores.entries[i]);
    return 0;
}

int data_member_change(struct vsfs *fs, const struct node_change *c, struct ns_node *ret,
                       char why[VS_WHY_BYTES])
{
    const struct node_admin admin = { .meta = fs->meta,
                                      .clock = fs->clock,
                                      .host = fs,
                                      .observe = observe,
                                      .is_in = is_in,
                                      .attach = attach,
                                      .create = create,
                                      .apply = apply,
                                      .stores = &fs->stores };
    const bool stops_daemon = fs->metas != NULL && c->state == NS_NODE_GONE && !c->is_dry_run;
    int r = c->place != NULL ? data_dir_check_path(c->place, why) : 0;
    VS_LOCK_SCOPE(&one_at_a_time);

    if (c->place != NULL ? fs->nodes != NULL : stops_daemon)
        return vs_explain(-EOPNOTSUPP, why,
                          "the nodes of a cluster are separate processes, which a mount cannot "
                          "start or stop; run this command with --cluster %.300s",
                          fs->opt.cluster_file);
    store_set_refresh(&fs->stores, VS_NS_PER_S); /* for observe() */
    /* Before a failed node is given up, observe() reads from each of the other disks. */
    if (r == 0 && c->name != NULL && (c->place != NULL || c->state == NS_NODE_GONE))
        data_disks_wake(fs);
    return r < 0 ? r : node_admin_run(&admin, c, ret, why);
}
