/* care: starts and ends the repair, as this replica becomes the leader or another one does. */
#include "meta/daemon/care.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/http/client.h"
#include "common/os/min_timeout.h"
#include "common/os/worker.h"
#include "meta/fence/id_fence.h"
#include "meta/inventory/node_follow.h"
#include "node/remote/store_http.h"
#include <stdio.h>

#define HTTP_THREADS   2
#define OPS_THREADS    1 /* for the list of nodes */
#define HEALTH_WAIT_NS (2 * VS_NS_PER_S)

/* What only the leader needs: connections to all storage nodes, and the repair. */
struct leader_work {
    struct vs_exec *http_exec, *ops;
    struct http_client *client;
    struct store_set stores;
    struct id_fence *fence;
    struct node_follow *follow;
    struct heal *heal;
};

struct meta_care {
    struct meta_care_config config;
    struct vs_worker turn;
    pthread_mutex_t lock;
    struct leader_work *work; /* NULL while this replica is not the leader; guarded by `lock` */
    pthread_mutex_t maintenance_lock; /* the repair takes it, so it is never held in a call */
    struct maintenance maintenance;
    _Atomic bool wants_health;
};

void meta_care_want_health(struct meta_care *c)
{
    if (c != NULL)
        c->wants_health = true;
}

void meta_care_set_maintenance(struct meta_care *c, const struct maintenance *m)
{
    if (c == NULL)
        return;
    VS_LOCK_SCOPE(&c->maintenance_lock);
    c->maintenance = *m;
}

static int change_node(void *arg, const struct node_change *change, char why[VS_WHY_BYTES])
{
    const struct meta_care *c = arg;
    const struct node_admin admin = { .meta = c->config.meta, .clock = &vs_clock_system };
    struct ns_node node;

    return node_admin_run(&admin, change, &node, why);
}

static bool is_expected_back(void *arg, const char *node)
{
    struct meta_care *c = arg;
    VS_LOCK_SCOPE(&c->maintenance_lock);

    return maintenance_covers(&c->maintenance, node);
}

static int open_node(void *arg, const struct ns_node *node, char path[256],
                     struct chunk_store **ret, char why[VS_WHY_BYTES])
{
    const struct leader_work *w = arg;
    struct store_http_config config = { .client = w->client,
                                        .exec = w->http_exec,
                                        .origin = node->path,
                                        .name = node->name,
                                        .store = &node->uuid };
    int r = store_http_new(ret, &config);

    snprintf(path, 256, "%.255s", node->path);
    if (r < 0)
        vs_why_printf(why, "node %.63s (%.100s): %s -> down", node->name, path, vs_err_text(r));
    return r;
}

static void leader_work_end(struct leader_work *w)
{
    if (w == NULL)
        return;
    store_set_hurry(&w->stores);
    heal_stop(w->heal);
    node_follow_stop(w->follow);
    vs_exec_stop(w->ops);
    id_fence_stop(w->fence);
    store_set_close(&w->stores);
    id_fence_free(w->fence);
    http_client_stop(w->client);
    vs_exec_stop(w->http_exec);
    free(w);
}

static struct leader_work *leader_work_begin(struct meta_care *c)
{
    struct leader_work *w = calloc(1, sizeof(*w));
    int r = w != NULL ? 0 : -ENOMEM;

    if (r == 0)
        r = vs_exec_start(&w->http_exec, "care-http", HTTP_THREADS);
    if (r == 0)
        r = vs_exec_start(&w->ops, "care", OPS_THREADS);
    if (r == 0)
        r = http_client_start(&w->client, w->http_exec);
    if (r == 0) {
        const struct node_follow_config follow = { .meta = c->config.meta,
                                                   .stores = &w->stores,
                                                   .exec = w->ops,
                                                   .open = open_node,
                                                   .arg = w };
        struct heal_config heal = { .meta = c->config.meta,
                                    .stores = &w->stores,
                                    .compute = w->http_exec,
                                    .clock = &vs_clock_system,
                                    .is_expected_back = is_expected_back,
                                    .change_node = change_node,
                                    .arg = c,
                                    .counts_tolerance = true,
                                    .repair_after_ns = c->config.repair_after_ns };
        const struct id_fence_config fence = { .meta = c->config.meta, .stores = &w->stores };

        r = id_fence_start(&w->fence, &fence);
        heal.fence = w->fence;
        if (r == 0)
            r = node_follow_start(&w->follow, &follow);
        if (r == 0)
            r = heal_start(&w->heal, &heal);
    }
    if (r == 0)
        return w;
    vs_warn("repair: cannot start: %s -> lost fragments are not rebuilt for now", vs_err_text(r));
    leader_work_end(w);
    return NULL;
}

/* Start the repair if this replica has become the leader; stop it if it is the leader no more. */
static void care_turn(struct vs_worker *p)
{
    struct meta_care *c = vs_container_of(p, struct meta_care, turn);
    bool leads = c->config.leads(c->config.arg);
    struct leader_work *w = NULL;

    /* Only this function changes c->work, so it may read it without the lock. */
    if (leads && c->work != NULL) {
        if (atomic_exchange(&c->wants_health, false))
            store_set_refresh(&c->work->stores, vs_timeout_ns(HEALTH_WAIT_NS));
        id_fence_poll(c->work->fence);
    }
    if (leads == (c->work != NULL))
        return;
    if (leads)
        w = leader_work_begin(c);
    {
        struct leader_work *old;
        VS_LOCK_SCOPE(&c->lock);

        old = c->work;
        c->work = w;
        w = old;
    }
    leader_work_end(w);
}

int meta_care_start(struct meta_care **ret, const struct meta_care_config *config)
{
    struct meta_care *c = calloc(1, sizeof(*c));

    if (c == NULL)
        return -ENOMEM;
    c->config = *config;
    pthread_mutex_init(&c->lock, NULL);
    pthread_mutex_init(&c->maintenance_lock, NULL);
    *ret = c;
    vs_worker_start(&c->turn, "care-lead", META_CARE_LOOK_MS * VS_NS_PER_MS,
                    META_CARE_LOOK_MS * VS_NS_PER_MS, care_turn);
    return 0;
}

void meta_care_report(struct meta_care *c, struct repair_report *ret)
{
    *ret = (struct repair_report){ .is_known = false };
    if (c == NULL)
        return;
    VS_LOCK_SCOPE(&c->lock);
    if (c->work == NULL)
        return;
    heal_get_report(c->work->heal, ret);
    ret->fence = id_fence_of_repair(c->work->fence);
    /* Every new leader waits for a moment. Nodes that stay away are reported as down. */
    if (ret->fence == REPAIR_FENCE_WAITING)
        ret->fence = REPAIR_FENCE_NONE;
}

void meta_care_stop(struct meta_care *c)
{
    if (c == NULL)
        return;
    vs_worker_stop(&c->turn);
    leader_work_end(c->work);
    pthread_mutex_destroy(&c->maintenance_lock);
    pthread_mutex_destroy(&c->lock);
    free(c);
}
