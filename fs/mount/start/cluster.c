/* cluster: connects a mount to the storage nodes of a cluster. */
#include "fs/mount/start/cluster.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/cluster/file.h"
#include "common/cluster/identity_update.h"
#include "common/http/identity.h"
#include "common/os/min_timeout.h"
#include "meta/report/http_ask.h"
#include "node/remote/store_http.h"
#include <stdio.h>
#include <string.h>

#define HTTP_THREADS       4 /* threads for callbacks, which decode answers and compute hashes */
#define ASK_PATH           "/health"
#define ASK_SPARE_MS       1000 /* what the start needs besides the answers of the nodes */
#define WAIT_STEP_NS       (10 * VS_NS_PER_MS)
/* much longer than readers wait before they use other stores (chunk_fetch) */
#define GET_TIMEOUT_MS     10000
#define PUT_TIMEOUT_MS     30000
#define CONNECT_TIMEOUT_MS 1000

/* The answer of one node to the request for its identity. */
struct node_ask {
    bool answered;          /* whether the right node of the right cluster has answered */
    char why[VS_WHY_BYTES]; /* reason if it has not */
    struct vs_id store;     /* uuid of its store */
    uint64_t fragments;
};

struct data_cluster {
    struct cluster_json file;
    struct http_client *client;
    struct vs_exec *exec;
    struct identity_update *update;
    struct node_ask ask[CLUSTER_NODES_MAX];
};

/* ---- asking the nodes for their identity ---- */

static void ask_judge(struct node_ask *a, const struct vs_id *cluster,
                      const struct cluster_member *m, const struct http_ask *said)
{
    const struct vs_json *j = said->json;
    const char *id, *of, *uuid;
    struct vs_id whose;

    if (said->status < 0 && said->status != -EBADMSG) {
        snprintf(a->why, sizeof(a->why), "%.60s at %.100s does not respond (%s)", m->id, m->url,
                 said->status == -ENOENT ? "it was never started" : vs_err_text(said->status));
        return;
    }
    id = vs_json_get_text(j, "id");
    of = vs_json_get_text(j, "cluster");
    uuid = vs_json_get_text(j, "uuid");
    if (id == NULL || of == NULL || uuid == NULL || vs_id_from_text(of, &whose) < 0 ||
        vs_id_from_text(uuid, &a->store) < 0 || vs_json_get_u64(j, "fragments", &a->fragments) < 0)
        snprintf(a->why, sizeof(a->why), "the server at %.100s is not a storage node", m->url);
    else if (strcmp(id, m->id) != 0)
        snprintf(a->why, sizeof(a->why), "the node at %.100s is %.60s, not %.60s", m->url, id,
                 m->id);
    else if (vs_id_cmp(&whose, cluster) != 0)
        snprintf(a->why, sizeof(a->why), "%.60s at %.100s belongs to another cluster", m->id,
                 m->url);
    else
        a->answered = true;
}

static unsigned start_ms(void)
{
    return http_identity() != NULL ? DATA_CLUSTER_ASK_TLS_MS : DATA_CLUSTER_ASK_MS;
}

static int ask_all(struct data_cluster *dc)
{
    unsigned count = dc->file.nodes_count;
    VS_AUTO_FREE struct http_ask *asks = calloc(count, sizeof(*asks));

    if (asks == NULL)
        return -ENOMEM;
    for (unsigned i = 0; i < count; i++) {
        asks[i].origin = dc->file.nodes[i].url;
        asks[i].path = ASK_PATH;
        asks[i].timeout_ms = start_ms() - ASK_SPARE_MS;
    }
    http_ask_all(dc->client, asks, count);
    for (unsigned i = 0; i < count; i++) {
        ask_judge(&dc->ask[i], &dc->file.cluster, &dc->file.nodes[i], &asks[i]);
        vs_json_free(asks[i].json);
    }
    return 0;
}

/* ---- start and stop ---- */

/* Keep the certificates of the mount up to date, with the help of the metadata replicas. */
static int update_start(const struct vsfs *fs, struct data_cluster *dc)
{
    struct identity_update_config config = { .dir = fs->data_pinned };

    for (unsigned i = 0; i < dc->file.metas_count; i++)
        identity_update_add(&config, dc->file.metas[i].url);
    return identity_update_start(&dc->update, &config);
}

int data_cluster_start(struct vsfs *fs, char why[VS_WHY_BYTES])
{
    struct data_cluster *dc = calloc(1, sizeof(*dc));
    int r;

    if (dc == NULL) {
        vs_why_printf(why, "out of memory");
        return -ENOMEM;
    }
    fs->nodes = dc;
    r = cluster_file_load(fs->opt.cluster_file, &dc->file, why);
    if (r == 0) {
        r = vs_exec_start(&dc->exec, "http", HTTP_THREADS);
        if (r == 0)
            r = http_client_start(&dc->client, dc->exec);
        if (r == 0)
            r = update_start(fs, dc);
        if (r == 0)
            r = ask_all(dc);
        if (r < 0)
            vs_why_printf(why, "cannot start: %s", vs_err_text(r));
    }
    if (r < 0)
        data_cluster_stop(fs);
    return r;
}

void data_cluster_stop(struct vsfs *fs)
{
    struct data_cluster *dc = fs->nodes;

    if (dc == NULL)
        return;
    fs->nodes = NULL;
    identity_update_stop(dc->update);
    http_client_stop(dc->client);
    vs_exec_stop(dc->exec);
    free(dc);
}

/* ---- records of the nodes ---- */

struct http_client *data_cluster_client(const struct vsfs *fs)
{
    return fs->nodes->client;
}

const struct cluster_json *data_cluster_file(const struct vsfs *fs)
{
    return &fs->nodes->file;
}

bool data_cluster_used(const struct vsfs *fs, char path[256])
{
    const struct data_cluster *dc = fs->nodes;

    for (unsigned i = 0; i < dc->file.nodes_count; i++) {
        if (!dc->ask[i].answered || dc->ask[i].fragments == 0)
            continue;
        snprintf(path, 256, "%.63s (%.150s)", dc->file.nodes[i].id, dc->file.nodes[i].url);
        return true;
    }
    return false;
}

int data_cluster_node(const struct vsfs *fs, unsigned n, struct ns_node *node,
                      char why[VS_WHY_BYTES])
{
    const struct cluster_member *m = &fs->nodes->file.nodes[n - 1];
    const struct node_ask *a = &fs->nodes->ask[n - 1];

    if (!a->answered) {
        vs_why_printf(why,
                      "storage node %s; the first mount of a cluster needs all of its nodes: start "
                      "vstack-node there, and mount again",
                      a->why);
        return -VS_EDOWN;
    }
    *node = (struct ns_node){ .node = n, .uuid = a->store };
    snprintf(node->name, sizeof(node->name), "%s", m->id);
    snprintf(node->domain, sizeof(node->domain), "%s", m->domain[0] != '\0' ? m->domain : m->id);
    snprintf(node->path, sizeof(node->path), "%s", m->url);
    return 0;
}

/* ---- stores of the nodes ---- */

void data_cluster_locate(const struct vsfs *fs, struct ns_node *node)
{
    const struct data_cluster *dc = fs->nodes;

    for (unsigned i = 0; i < dc->file.nodes_count; i++)
        if (strcmp(dc->file.nodes[i].id, node->name) == 0 && dc->ask[i].answered &&
            vs_id_cmp(&dc->ask[i].store, &node->uuid) == 0)
            snprintf(node->path, sizeof(node->path), "%s", dc->file.nodes[i].url);
}

int data_cluster_store(struct vsfs *fs, const struct ns_node *node, char path[256],
                       struct chunk_store **ret, char why[VS_WHY_BYTES])
{
    const struct cluster_member *m = cluster_json_node(&fs->nodes->file, node->name);
    /* If there are metadata replicas, the node has registered its address there, which is newer
     * than the one in the file. */
    bool told = fs->metas != NULL && http_origin_host(node->path) != NULL;
    const char *url = told ? node->path : m != NULL ? m->url : "";
    struct store_http_config config = {
        .client = fs->nodes->client,
        .exec = fs->nodes->exec,
        .name = node->name,
        .store = &node->uuid,
        .connect_timeout_ms = CONNECT_TIMEOUT_MS,
        .get_timeout_ms = GET_TIMEOUT_MS,
        .put_timeout_ms = PUT_TIMEOUT_MS,
    };
    int r;

    snprintf(path, 256, "%.255s", url);
    if (url[0] == '\0') {
        vs_why_printf(why, "node %.63s: %.150s has no address for it -> down", node->name,
                      fs->opt.cluster_file);
        return -ENOENT;
    }
    config.origin = url;
    r = store_http_new(ret, &config);
    if (r < 0)
        vs_why_printf(why, "node %.63s (%.100s): %s -> down", node->name, url, vs_err_text(r));
    return r;
}

/* Say whether this store will be up in a moment, because its node answered at the start. */
static bool store_expected(const struct data_cluster *dc, const struct store_set_entry *e)
{
    for (unsigned i = 0; i < dc->file.nodes_count; i++)
        if (strcmp(dc->file.nodes[i].id, e->name) == 0)
            return dc->ask[i].answered && atomic_load(&e->store) != NULL;
    return false;
}

/* Wait for the first health report of each expected store, or for the timeout of that request. */
static void await_first_reports(struct vsfs *fs)
{
    int64_t deadline_ns = vs_now_ns(&vs_clock_system) + vs_timeout_ms(start_ms()) * VS_NS_PER_MS;

    for (unsigned i = 0; i < fs->stores.count; i++) {
        struct store_set_entry *e = &fs->stores.entries[i];
        struct chunk_store *store = atomic_load(&e->store);
        struct store_health h;

        store_set_health(&fs->stores, i, &h);
        if (!store_health_is_readable(&h) && store_expected(fs->nodes, e))
            chunk_store_health_wait(store, chunk_store_health_ask(store), deadline_ns);
    }
}

unsigned data_cluster_wait(struct vsfs *fs)
{
    int64_t deadline_ns = vs_now_ns(&vs_clock_system) + start_ms() * VS_NS_PER_MS;
    bool late;

    await_first_reports(fs);
    do {
        late = false;
        for (unsigned i = 0; i < fs->stores.count; i++) {
            struct store_health h;

            store_set_health(&fs->stores, i, &h);
            late = late || (!store_health_is_readable(&h) &&
                            store_expected(fs->nodes, &fs->stores.entries[i]));
        }
        if (late)
            nanosleep(&(struct timespec){ .tv_nsec = WAIT_STEP_NS }, NULL);
    } while (late && vs_now_ns(&vs_clock_system) < deadline_ns);
    /* At boot, the nodes may have begun to listen since they were asked. */
    if (store_set_readable_count(&fs->stores) == 0)
        store_set_refresh(&fs->stores, vs_timeout_ms(start_ms()) * VS_NS_PER_MS);
    return store_set_readable_count(&fs->stores);
}
