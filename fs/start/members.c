/* members: changes the record of a store in the metadata, then the store itself. */
#include "fs/start/members.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "fs/start/disk.h"
#include "fs/start/store.h"
#include "meta/model/placement.h"
#include "node/s3/place.h"
#include "node/store/retry_store.h"
#include <stdio.h>
#include <string.h>

#define STORES_WAIT_NS (10 * VS_NS_PER_S)

static pthread_mutex_t one_at_a_time = PTHREAD_MUTEX_INITIALIZER;

/* All nodes of the metadata, removed ones included. The caller frees `nodes`. */
struct members {
    struct ns_node *nodes;
    unsigned count;
};

static int members_read(struct vsfs *fs, struct members *m)
{
    struct meta_req req = { .op = META_NODES, .nodes_max = NS_NODE_NUMBER_MAX };
    int r;

    m->nodes = req.nodes = calloc(NS_NODE_NUMBER_MAX, sizeof(*m->nodes));
    r = m->nodes != NULL ? meta_call(fs->meta, &req) : -ENOMEM;
    m->count = r == 0 ? req.nodes_count : 0;
    return r;
}

/* Find the node of this name, and its index in the set of stores. */
static int member_find(struct vsfs *fs, const struct members *m, const char *name,
                       struct ns_node **ret, unsigned *ret_entry, char *why)
{
    unsigned n = 0, i = 0;

    while (n < m->count && strcmp(m->nodes[n].name, name) != 0)
        n++;
    while (n < m->count && i < fs->stores.count && fs->stores.entries[i].node != m->nodes[n].node)
        i++;
    if (n == m->count || i == fs->stores.count || m->nodes[n].state == NS_NODE_GONE)
        return vs_explain(-ENOENT, why, DATA_DIR_WHY_BYTES,
                          "no node %.100s; `vstackfs status` lists them", name);
    *ret = &m->nodes[n];
    *ret_entry = i;
    return 0;
}

/* Write what failed to `why`, unless it has a sentence already. Returns `r`. */
static int explain_else(int r, const char *doing, const char *what, char *why)
{
    return why[0] != '\0' ? r
                          : vs_explain(r, why, DATA_DIR_WHY_BYTES, "cannot %s %.300s: %s", doing,
                                       what, vs_err_text(r));
}

static int refuse_in_cluster(const struct vsfs *fs, const char *what, char *why)
{
    if (fs->nodes == NULL)
        return 0;
    return vs_explain(-EOPNOTSUPP, why, DATA_DIR_WHY_BYTES,
                      "the nodes of a cluster are separate processes, which a mount cannot start "
                      "or stop; on the machine of %.300s run: vstackfs node %s --cluster %.300s",
                      fs->opt.cluster_file, what, fs->opt.cluster_file);
}

/* ---- disks of this library ---- */

/* Return the node whose disk is in `path`, or NULL. */
static struct ns_node *member_in(const struct vsfs *fs, const struct members *m, const char *path)
{
    struct vs_id cluster, uuid;

    if (s3_place_is(path) || data_store_identify(path, &cluster, &uuid) < 0 ||
        vs_id_cmp(&cluster, &fs->cluster) != 0)
        return NULL;
    for (unsigned n = 0; n < m->count; n++)
        if (m->nodes[n].state != NS_NODE_GONE && vs_id_cmp(&m->nodes[n].uuid, &uuid) == 0)
            return &m->nodes[n];
    return NULL;
}

/* The disk of node `name` is in `path`: use it there, with its fragments. */
static int member_reattach(struct vsfs *fs, const struct members *m, const char *name,
                           const char *path, char *why)
{
    char old[STORE_SET_PATH_BYTES];
    struct store_health h;
    struct ns_node *node;
    unsigned i;
    int r = member_find(fs, m, name, &node, &i, why);

    if (r < 0)
        return r;
    store_set_refresh(&fs->stores, VS_NS_PER_S);
    store_set_health(&fs->stores, i, &h);
    store_set_path(&fs->stores, i, old);
    if (h.state != STORE_DOWN && data_store_is(old, &fs->cluster, &node->uuid))
        return vs_explain(-EBUSY, why, DATA_DIR_WHY_BYTES,
                          "%s holds node %s of this library, which is running in %s; nothing was "
                          "changed: keep its files",
                          path, name, old);
    r = data_store_place(fs, node, path);
    if (r == 0)
        r = data_store_record(fs, node);
    if (r < 0)
        return r;
    store_set_reopened(&fs->stores, i, path);
    retry_store_check(atomic_load(&fs->stores.entries[i].store));
    store_set_health(&fs->stores, i, &h);
    if (h.state == STORE_DOWN)
        return vs_explain(-VS_EDOWN, why, DATA_DIR_WHY_BYTES,
                          "%s holds node %s of this library, but cannot be opened (%s); keep its "
                          "files: it is retried every second",
                          path, name, h.why);
    vs_info("node %s: its disk is now in %s -> used with its fragments", name, path);
    return 0;
}

/* ---- replace ---- */

/* Refuse to replace a store that works and holds fragments, because the name may be a typing
 * error. */
static int data_check_replaceable(struct vsfs *fs, unsigned i, const struct ns_node *node,
                                  char *why)
{
    const struct store_set_entry *e = &fs->stores.entries[i];
    char old[STORE_SET_PATH_BYTES];
    struct store_health h;

    store_set_health(&fs->stores, i, &h);
    if (h.state == STORE_DOWN || h.is_immutable || h.fragments == 0 ||
        !data_store_is(store_set_path(&fs->stores, i, old), &fs->cluster, &node->uuid))
        return 0;
    snprintf(why, DATA_DIR_WHY_BYTES,
             "%s is up and holds %llu fragments in %s, which would be lost; to relocate it, "
             "unmount, move that directory, and mount once with --disk NEWDIR",
             e->name, (unsigned long long)h.fragments, old);
    return -EBUSY;
}

/* Format a new store, record it in the metadata, open it, and use it as entry `i`. */
static int data_put_new_store(struct vsfs *fs, unsigned i, struct ns_node *node, const char *path,
                              char *why)
{
    struct chunk_store *store = NULL;
    int opened, r = data_check_replaceable(fs, i, node, why);

    if (r == 0)
        r = data_store_format(fs, node, path, why);
    if (r < 0)
        return r;
    r = data_store_place(fs, node, path);
    if (r == 0)
        r = data_store_record(fs, node);
    if (r < 0) {
        data_store_unformat(path, &fs->cluster);
        return r;
    }
    retry_store_retire(atomic_load(&fs->stores.entries[i].store));
    opened = data_disk_open(fs, node, path, &store, why);
    if (store == NULL)
        return opened;
    r = store_set_replace(&fs->stores, i, store, path);
    if (r < 0) {
        chunk_store_stop(store);
        return r;
    }
    data_dir_note_devices(fs);
    vs_info("node %s: replaced by %s, which is empty", node->name, path);
    return opened;
}

int data_member_replace(struct vsfs *fs, const char *name, const char *path,
                        char why[DATA_DIR_WHY_BYTES])
{
    struct members m = { NULL, 0 };
    struct ns_node *node, *owner;
    unsigned i;
    int r = refuse_in_cluster(fs, "replace ID DIR", why);

    if (r == 0)
        r = data_dir_check_path(path, why);
    if (r < 0)
        return r;
    VS_LOCK_SCOPE(&one_at_a_time);
    why[0] = '\0';
    r = members_read(fs, &m);
    if (r == 0)
        r = member_find(fs, &m, name, &node, &i, why);
    owner = member_in(fs, &m, path);
    if (r == 0 && owner == NULL)
        r = data_put_new_store(fs, i, node, path, why);
    else if (r == 0 && owner == node)
        r = member_reattach(fs, &m, name, path, why);
    else if (r == 0)
        r = vs_explain(-EEXIST, why, DATA_DIR_WHY_BYTES,
                       "%s holds node %s of this library, not %s; nothing was changed: keep its "
                       "files; if %s is down, `vstackfs node replace %s %s` uses it again",
                       path, owner->name, name, owner->name, owner->name, path);
    free(m.nodes);
    return r < 0 ? explain_else(r, "replace", name, why) : 0;
}

/* ---- add ---- */

/* Describe the next node. Its number and name were never used before. */
static int member_next(const struct vsfs *fs, const struct members *m, struct ns_node *ret,
                       char *why)
{
    uint32_t number = 0;

    for (unsigned n = 0; n < m->count; n++)
        number = m->nodes[n].node > number ? m->nodes[n].node : number;
    number++;
    if (fs->stores.count == STORE_SET_MAX || number > NS_NODE_NUMBER_MAX)
        return vs_explain(
            -ENOBUFS, why, DATA_DIR_WHY_BYTES,
            "a mount supports at most %d nodes; replace a small one with a larger one",
            STORE_SET_MAX);
    *ret = (struct ns_node){ .node = number };
    snprintf(ret->name, sizeof(ret->name), "n%u", number);
    snprintf(ret->domain, sizeof(ret->domain), "n%u", number);
    return 0;
}

static int member_make(struct vsfs *fs, struct ns_node *node, const char *path, char *why)
{
    struct chunk_store *store = NULL;
    int r = data_store_format(fs, node, path, why);

    if (r < 0)
        return r;
    r = data_store_place(fs, node, path);
    if (r == 0)
        r = data_store_record(fs, node);
    if (r < 0) {
        data_store_unformat(path, &fs->cluster);
        return r;
    }
    r = data_disk_open(fs, node, path, &store, why);
    return store_set_add(&fs->stores, node->node, node->name, path, placement_domain(node->domain),
                         store, r < 0 ? why : "");
}

int data_member_add(struct vsfs *fs, const char *path, const char *domain,
                    char name[DATA_MEMBER_NAME_BYTES], char why[DATA_DIR_WHY_BYTES])
{
    struct members m = { NULL, 0 };
    const struct ns_node *owner;
    struct ns_node node;
    int r = refuse_in_cluster(fs, "add DIR", why);

    if (r == 0)
        r = data_dir_check_path(path, why);
    if (r < 0)
        return r;
    VS_LOCK_SCOPE(&one_at_a_time);
    why[0] = '\0';
    r = members_read(fs, &m);
    owner = member_in(fs, &m, path);
    if (owner != NULL) {
        snprintf(name, DATA_MEMBER_NAME_BYTES, "%s", owner->name);
        r = member_reattach(fs, &m, name, path, why);
        free(m.nodes);
        return r < 0 ? explain_else(r, "add", path, why) : 0;
    }
    if (r == 0)
        r = member_next(fs, &m, &node, why);
    if (r == 0 && domain != NULL)
        snprintf(node.domain, sizeof(node.domain), "%s", domain);
    if (r == 0)
        r = member_make(fs, &node, path, why);
    free(m.nodes);
    if (r < 0)
        return explain_else(r, "add", path, why);
    snprintf(name, DATA_MEMBER_NAME_BYTES, "%s", node.name);
    store_set_refresh(&fs->stores, STORES_WAIT_NS); /* A bucket has not answered yet. */
    data_dir_note_devices(fs);
    vs_info("node %s: created in %s -> used from now on", name, path);
    return 0;
}

/* ---- drain, remove ---- */

static int check_removable(struct vsfs *fs, unsigned i, const struct ns_node *node, char *why)
{
    struct store_health h;

    store_set_refresh(&fs->stores, VS_NS_PER_S);
    store_set_health(&fs->stores, i, &h);
    if (h.state == STORE_DOWN || h.is_immutable ||
        (node->state == NS_NODE_DRAINING && h.fragments == 0))
        return 0;
    if (node->state == NS_NODE_DRAINING)
        return vs_explain(-EBUSY, why, DATA_DIR_WHY_BYTES,
                          "%s still holds %llu fragments, which are being moved to other nodes; "
                          "`vstackfs status` shows the progress",
                          node->name, (unsigned long long)h.fragments);
    return vs_explain(-EBUSY, why, DATA_DIR_WHY_BYTES,
                      "%s is in use; drain it first: vstackfs node drain %s", node->name,
                      node->name);
}

int data_member_set(struct vsfs *fs, const char *name, enum ns_node_state state,
                    char why[DATA_DIR_WHY_BYTES])
{
    static const enum store_takes takes[] = { [NS_NODE_IN] = STORE_TAKES_ALL,
                                              [NS_NODE_DRAINING] = STORE_TAKES_NOTHING,
                                              [NS_NODE_GONE] = STORE_REMOVED };
    static const char *const said[] = { [NS_NODE_IN] = "accepts new fragments",
                                        [NS_NODE_DRAINING] = "is being drained",
                                        [NS_NODE_GONE] = "was removed" };
    struct members m = { NULL, 0 };
    struct ns_node *node;
    unsigned i;
    int r =
        fs->metas != NULL && state == NS_NODE_GONE ? refuse_in_cluster(fs, "remove ID", why) : 0;

    if (r < 0)
        return r;
    VS_LOCK_SCOPE(&one_at_a_time);
    why[0] = '\0';
    r = members_read(fs, &m);
    if (r == 0)
        r = member_find(fs, &m, name, &node, &i, why);
    if (r == 0 && state == NS_NODE_GONE)
        r = check_removable(fs, i, node, why);
    if (r == 0 && node->state != state) {
        node->state = (uint8_t)state;
        r = data_store_record(fs, node);
    }
    free(m.nodes);
    if (r < 0)
        return explain_else(r, "change", name, why);
    atomic_store(&fs->stores.entries[i].takes, (uint8_t)takes[state]);
    if (state == NS_NODE_GONE)
        retry_store_retire(atomic_load(&fs->stores.entries[i].store));
    vs_info("node %s: %s", name, said[state]);
    return 0;
}
