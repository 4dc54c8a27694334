/* nodes: keeps the list of storage nodes and their health.
 *
 * Happy path: a worker updates the health of the nodes, and once a second asks the metadata for
 * the registered nodes, without waiting for the answer. Failure modes: without an answer the list
 * stays as it is. If there are too many nodes to watch, the others are listed with the state that
 * the journal has. */
#include "meta/daemon/nodes.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/os/thread.h"
#include "common/os/worker.h"
#include "meta/names/rules.h"

#include <stdlib.h>
#include <string.h>

struct meta_nodes {
    struct meta_client *meta; /* not owned */
    const struct vs_clock *clock;
    struct vs_worker worker;
    pthread_mutex_t lock;
    pthread_cond_t wake; /* signalled when the list was read */
    /* `lock` guards the fields from here on. */
    bool stopping, reading;
    int64_t read_ns; /* time of the last request for the list; 0 when there was none */
    struct health health;
    struct ns_node *list;  /* the list from the last answer of the metadata */
    struct ns_node *moved; /* for each node of `list` its record with the former address, or zero */
    unsigned count;
    uint64_t started_ms[NS_NODE_NUMBER_MAX + 1]; /* by node number */
    /* The fields from here on belong to the request that reads the list. */
    struct meta_req req;
    struct ns_node *room;
};

static int64_t now_ns(const struct meta_nodes *n)
{
    return vs_now_ns(n->clock);
}

static const struct ns_node *find_locked(const struct meta_nodes *n, const char *name)
{
    for (unsigned i = 0; i < n->count; i++)
        if (strcmp(n->list[i].name, name) == 0)
            return &n->list[i];
    return NULL;
}

static struct meta_nodes_row row_locked(struct meta_nodes *n, const struct ns_node *node)
{
    const struct health_node *h = health_find(&n->health, node->node);
    struct meta_nodes_row row = { .node = *node, .now = { .known = true, .state = HEALTH_DOWN } };

    if (h != NULL) {
        row.now.state = (uint8_t)h->state;
        row.now.has_reported = h->has_reported;
        row.report = h->last.report;
        row.now.writable = store_health_is_writable(&row.report);
        row.now.free_bytes = row.report.free_bytes;
        row.now.total_bytes = row.report.total_bytes;
        row.now.fragments = row.report.fragments;
        row.started_ms = node->node <= NS_NODE_NUMBER_MAX ? n->started_ms[node->node] : 0;
        row.silent_ms = (uint64_t)((n->health.now_ns - h->last_message_ns) / VS_NS_PER_MS);
    }
    if (node->state == NS_NODE_GONE)
        /* A removed node stays removed, even if it still sends messages. */
        row.now.state = HEALTH_GONE;
    return row;
}

/* ---- the list of nodes ---- */

static void log_change_locked(struct meta_nodes *n, const struct health_change *c)
{
    const char *name = "?";

    for (unsigned i = 0; i < n->count; i++)
        if (n->list[i].node == c->node)
            name = n->list[i].name;
    if (c->from != c->to)
        vs_info("node %s: %s -> %s", name, health_state_text(c->from), health_state_text(c->to));
}

/* Pass the state in the journal on to the health of the node. The caller holds n->lock. */
static void apply_to_health_locked(struct meta_nodes *n, const struct ns_node *node)
{
    int64_t now = now_ns(n);
    struct health_change change;

    if (node->state != NS_NODE_GONE) {
        (void)health_load(&n->health, now, node->node, &node->uuid,
                          node->state == NS_NODE_DRAINING);
        return;
    }
    if (health_find(&n->health, node->node) == NULL)
        return;
    (void)health_drain(&n->health, now, node->node, true, &change);
    (void)health_remove(&n->health, now, node->node, &change);
}

/* Add the node to the list, or update it. No node ever leaves the list: a removed one stays as
 * GONE. The caller holds n->lock. */
static const struct ns_node *record_node_locked(struct meta_nodes *n, const struct ns_node *node)
{
    struct ns_node *at = NULL;

    for (unsigned i = 0; at == NULL && i < n->count; i++)
        if (n->list[i].node == node->node)
            at = &n->list[i];
    if (at == NULL && n->count < META_NODES_ROWS_MAX)
        at = &n->list[n->count++];
    if (at != NULL && at->node == node->node && strcmp(at->path, node->path) != 0)
        n->moved[at - n->list] = *at;
    if (at != NULL)
        *at = *node;
    apply_to_health_locked(n, node);
    return at;
}

static void list_done(struct meta_req *r)
{
    struct meta_nodes *n = r->waiter;
    VS_LOCK_SCOPE(&n->lock);

    for (unsigned i = 0; r->status == 0 && i < r->nodes_count; i++)
        record_node_locked(n, &r->nodes[i]);
    n->reading = false;
    pthread_cond_broadcast(&n->wake);
}

/* Prepare a request for the list, unless one is in flight. True: submit n->req. The caller holds
 * n->lock. */
static bool read_begin_locked(struct meta_nodes *n)
{
    if (n->reading || n->stopping)
        return false;
    n->reading = true;
    n->read_ns = now_ns(n);
    n->req = (struct meta_req){ .op = META_NODES,
                                .done = list_done,
                                .allow_stale = true,
                                .nodes = n->room,
                                .nodes_max = META_NODES_ROWS_MAX,
                                .waiter = n };
    return true;
}

/* ---- the worker that updates health and list ---- */

static void tick_locked(struct meta_nodes *n)
{
    struct health_change changes[HEALTH_NODES_MAX];
    unsigned count = health_tick(&n->health, now_ns(n), changes, HEALTH_NODES_MAX);

    for (unsigned i = 0; i < count; i++)
        log_change_locked(n, &changes[i]);
}

static void nodes_run(struct vs_worker *w)
{
    struct meta_nodes *n = vs_container_of(w, struct meta_nodes, worker);
    bool reads;

    pthread_mutex_lock(&n->lock);
    tick_locked(n);
    reads = (n->read_ns == 0 || now_ns(n) - n->read_ns >= META_NODES_REFRESH_MS * VS_NS_PER_MS) &&
            read_begin_locked(n);
    pthread_mutex_unlock(&n->lock);
    if (reads)
        meta_submit(n->meta, &n->req);
}

int meta_nodes_start(struct meta_nodes **ret, struct meta_client *meta,
                     const struct vs_clock *clock)
{
    struct meta_nodes *n = calloc(1, sizeof(*n));

    if (n == NULL)
        return -ENOMEM;
    n->meta = meta;
    n->clock = clock != NULL ? clock : &vs_clock_system;
    pthread_mutex_init(&n->lock, NULL);
    vs_cond_init(&n->wake);
    health_init(&n->health, now_ns(n));
    n->list = calloc(META_NODES_ROWS_MAX, sizeof(*n->list));
    n->moved = calloc(META_NODES_ROWS_MAX, sizeof(*n->moved));
    n->room = calloc(META_NODES_ROWS_MAX, sizeof(*n->room));
    if (n->list == NULL || n->moved == NULL || n->room == NULL) {
        meta_nodes_stop(n);
        return -ENOMEM;
    }
    vs_worker_start(&n->worker, "vs-nodes", 0, HEALTH_TICK_MS * VS_NS_PER_MS, nodes_run);
    vs_worker_keep_pace(&n->worker); /* It measures the silence of the nodes. */
    *ret = n;
    return 0;
}

void meta_nodes_stop(struct meta_nodes *n)
{
    if (n == NULL)
        return;
    vs_worker_stop(&n->worker);
    pthread_mutex_lock(&n->lock);
    n->stopping = true;
    while (n->reading)
        pthread_cond_wait(&n->wake, &n->lock);
    pthread_mutex_unlock(&n->lock);
    free(n->list);
    free(n->moved);
    free(n->room);
    pthread_cond_destroy(&n->wake);
    pthread_mutex_destroy(&n->lock);
    free(n);
}

/* ---- registration of a node ---- */

/* Say whether the journal has this node exactly as it describes itself now. Then *ret is its
 * record. */
static bool is_known(struct meta_nodes *n, const struct ns_node *said, struct ns_node *ret)
{
    VS_LOCK_SCOPE(&n->lock);
    const struct ns_node *node = find_locked(n, said->name);

    if (node == NULL || vs_id_cmp(&node->uuid, &said->uuid) != 0 || node->state == NS_NODE_GONE ||
        strcmp(node->path, said->path) != 0 || strcmp(node->domain, said->domain) != 0 ||
        node->capacity_bytes != said->capacity_bytes)
        return false;
    *ret = *node;
    return true;
}

static int change(struct meta_nodes *n, const struct ns_node *node, uint32_t *ret_number)
{
    struct ns_entry e = { .kind = NS_E_NODE_PUT, .node = *node };
    struct ns_answer answer;
    int err = meta_change(n->meta, n->clock, &e, &answer);

    if (err == 0)
        *ret_number = (uint32_t)answer.first;
    return err;
}

/* Read the list now, and wait for it. */
static int reload_list(struct meta_nodes *n)
{
    struct meta_req r = { .op = META_NODES, .nodes_max = META_NODES_ROWS_MAX };
    int err;

    r.nodes = calloc(META_NODES_ROWS_MAX, sizeof(*r.nodes));
    err = r.nodes == NULL ? -ENOMEM : meta_call(n->meta, &r);
    if (err == 0) {
        VS_LOCK_SCOPE(&n->lock);

        for (unsigned i = 0; i < r.nodes_count; i++)
            record_node_locked(n, &r.nodes[i]);
    }
    free(r.nodes);
    return err;
}

/* Say whether this node is a copy of a store that runs elsewhere. If both were accepted, each would
 * replace the address of the other, with a journal entry each time. So a node whose address was
 * replaced is refused until the other one is silent. The caller holds n->lock. */
static bool is_copied_store_locked(const struct meta_nodes *n, const struct ns_node *said,
                                   struct ns_node *ret)
{
    const struct ns_node *now = find_locked(n, said->name);
    const struct health_node *h = now != NULL ? health_find(&n->health, now->node) : NULL;

    if (h == NULL || h->state == HEALTH_SUSPECT || h->state == HEALTH_DOWN || !h->has_reported ||
        strcmp(now->path, said->path) == 0 || strcmp(n->moved[now - n->list].path, said->path) != 0)
        return false;
    *ret = *now;
    return true;
}

/* Check whether the journal would accept a node that registers. If not, *ret is the node that
 * conflicts with it. The caller holds n->lock. */
static int check_registration_locked(const struct meta_nodes *n, const struct ns_node *said,
                                     struct ns_node *ret)
{
    struct ns_node_search s = { .new = said };
    int r;

    for (unsigned i = 0; i < n->count; i++)
        ns_node_compare(&s, &n->list[i]);
    r = ns_node_judge(&s);
    if (r == 0 && is_copied_store_locked(n, said, ret))
        return -EEXIST;
    for (unsigned i = 0; r < 0 && i < n->count; i++) {
        const struct ns_node *node = &n->list[i];

        if (strcmp(node->name, said->name) != 0 && vs_id_cmp(&node->uuid, &said->uuid) != 0)
            continue;
        *ret = *node;
        break;
    }
    return r;
}

/* A registered node has started: reset its health. The caller holds n->lock. */
static int restart_health_locked(struct meta_nodes *n, const struct ns_node *node,
                                 const struct health_heartbeat *said, struct meta_nodes_row *ret,
                                 uint32_t *ret_boot)
{
    const struct ns_node *known = record_node_locked(n, node);
    const struct health_node *h = health_find(&n->health, node->node);
    struct health_heartbeat b = *said;
    struct health_change c;
    int r;

    if (h == NULL || known == NULL)
        return -ENOBUFS;
    b.node = node->node;
    /* This replica numbers the starts of a node, and sends the number to the node. */
    b.boot = h->last.boot + 1;
    b.seq = 0;
    r = health_register(&n->health, now_ns(n), &b, &c);
    if (r < 0)
        return r;
    log_change_locked(n, &c);
    *ret = row_locked(n, known);
    *ret_boot = b.boot;
    return 0;
}

/* Put the node into the journal, unless it is there with the same data. A refused node tries again
 * for ever, so a refusal must not write anything. If it is refused, *ret is the node that conflicts
 * with it. */
static int register_in_journal(struct meta_nodes *n, struct ns_node *node, struct ns_node *ret)
{
    struct ns_node said = *node;
    int r;

    if (is_known(n, &said, node))
        return 0;
    r = reload_list(n);
    if (r < 0 || is_known(n, &said, node))
        return r;
    pthread_mutex_lock(&n->lock);
    r = check_registration_locked(n, &said, ret);
    pthread_mutex_unlock(&n->lock);
    if (r < 0)
        return r;
    r = change(n, node, &node->node);
    if (r == 0 || r == -EEXIST || r == -ESTALE)
        (void)reload_list(n); /* If this fails, `r` still describes the error well enough. */
    if (r < 0) {
        VS_LOCK_SCOPE(&n->lock);

        (void)check_registration_locked(n, &said, ret);
        return r;
    }
    vs_info("node %s: registered as number %u, at %s, in domain %s", node->name, node->node,
            node->path, node->domain);
    return 0;
}

int meta_nodes_register(struct meta_nodes *n, const struct ns_node *said,
                        const struct health_heartbeat *b, struct meta_nodes_row *ret,
                        uint32_t *ret_boot)
{
    struct ns_node node = *said, rival = { 0 };
    const struct ns_node *recorded;
    int r;

    node.node = 0;
    node.state = NS_NODE_IN;
    r = register_in_journal(n, &node, &rival);
    VS_LOCK_SCOPE(&n->lock);
    if (r < 0) {
        *ret = row_locked(n, &rival);
        return r;
    }
    recorded = find_locked(n, node.name);
    if (recorded != NULL && recorded->node == node.node)
        node.state = recorded->state;
    return restart_health_locked(n, &node, b, ret, ret_boot);
}

void meta_nodes_note_uptime(struct meta_nodes *n, uint32_t number, uint64_t uptime_ms)
{
    uint64_t now_ms = (uint64_t)(vs_real_ns(n->clock) / VS_NS_PER_MS);
    VS_LOCK_SCOPE(&n->lock);

    if (number <= NS_NODE_NUMBER_MAX)
        n->started_ms[number] = uptime_ms < now_ms ? now_ms - uptime_ms : 0;
}

int meta_nodes_heartbeat(struct meta_nodes *n, const char *name, const struct health_heartbeat *b,
                         struct meta_nodes_row *ret)
{
    VS_LOCK_SCOPE(&n->lock);
    const struct ns_node *node = find_locked(n, name);
    struct health_heartbeat beat = *b;
    struct health_change c;
    int r;

    if (node == NULL)
        return -ENOENT;
    beat.node = node->node;
    r = node->state == NS_NODE_GONE ? -ESTALE : health_heartbeat(&n->health, now_ns(n), &beat, &c);
    if (r == -ESTALE && node->state != NS_NODE_GONE)
        r = -ENOENT; /* The node has registered here since, and lost the answer. */
    if (r < 0)
        return r;
    log_change_locked(n, &c);
    *ret = row_locked(n, node);
    return 0;
}

/* ---- decisions of users: draining and removing nodes ---- */

static bool observe(void *host, const struct ns_node *node, struct health_now *ret)
{
    struct meta_nodes *n = host;
    VS_LOCK_SCOPE(&n->lock);

    (void)record_node_locked(n, node);
    *ret = row_locked(n, node).now;
    return false;
}

int meta_nodes_put(struct meta_nodes *n, const struct node_change *c, struct meta_nodes_row *ret,
                   char why[VS_WHY_BYTES])
{
    const struct node_admin admin = {
        .meta = n->meta, .clock = n->clock, .host = n, .observe = observe
    };
    struct ns_node node;
    int r = node_admin_run(&admin, c, &node, why);
    VS_LOCK_SCOPE(&n->lock);

    if (r == 0)
        (void)record_node_locked(n, &node);
    *ret = row_locked(n, &node);
    return r;
}

/* ---- lists and health for other files ---- */

unsigned meta_nodes_list(struct meta_nodes *n, struct meta_nodes_row *rows, unsigned max)
{
    VS_LOCK_SCOPE(&n->lock);
    unsigned count = 0;

    tick_locked(n); /* This updates the states to the current time. */
    for (unsigned i = 0; i < n->count && count < max; i++)
        rows[count++] = row_locked(n, &n->list[i]);
    return count;
}

void meta_nodes_tell(struct meta_nodes *n, struct meta_req *r)
{
    VS_LOCK_SCOPE(&n->lock);

    tick_locked(n);
    for (unsigned i = 0; r->nodes_now != NULL && i < r->nodes_count; i++)
        r->nodes_now[i] = row_locked(n, &r->nodes[i]).now;
}
