/* metas: connects a mount to the metadata replicas of a cluster. */
#include "fs/mount/start/metas.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/log.h"
#include "common/cluster/file.h"
#include "common/cluster/member_file.h"
#include "common/http/cluster_format.h"
#include "fs/mount/inode/handover.h"
#include "fs/mount/start/cluster.h"
#include "fs/mount/start/store.h"
#include "meta/client/http.h"
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define THREADS        4 /* for callbacks, which decode answers and continue reads and uploads */
#define FORMAT_RETRY_S 2

struct data_metas {
    struct vs_exec *exec;
    struct http_client *client;
    const char *dir;    /* data directory of the mount, for messages; not owned */
    const char *pinned; /* the same, for access */
    pthread_mutex_t lock;
    /* the current replicas, under `lock`; `count` is 0 if they were not reported yet, and then
     * those of cluster.json are used */
    struct member_set now;
};

/* ---- open and close ---- */

static void explain(const struct vsfs *fs, int r, char *why)
{
    const char *file = fs->opt.cluster_file;

    if (r == -VS_EDOWN)
        vs_why_printf(why,
                      "no metadata replica of %.300s responds, or no majority does; start them "
                      "(%s) and mount again",
                      file, cluster_file_start_advice(file));
    else if (r == -ESTALE)
        vs_why_printf(
            why, "the metadata replicas in %.300s belong to another cluster; give the right file",
            file);
    else if (r == -VS_EOTHER_FORMAT)
        vs_why_printf(
            why,
            "the metadata replicas of %.300s have another cluster format; " CLUSTER_FORMAT_REMEDY,
            file);
    else if (r == -VS_ENEWER || r == -EOPNOTSUPP)
        vs_why_printf(
            why,
            "the metadata replicas of %.300s run another version of V-Stack; use the same version",
            file);
    else
        vs_why_printf(why, "cannot use the metadata replicas of %.300s: %s", file, vs_err_text(r));
}

/* The replicas have changed. Save the new set for the next mount, because cluster.json may be
 * older. */
static void replicas_changed(void *arg, const struct member_set *set)
{
    struct data_metas *dm = arg;
    int r;

    pthread_mutex_lock(&dm->lock);
    dm->now = *set;
    r = member_file_save(dm->pinned, set);
    pthread_mutex_unlock(&dm->lock);
    vs_info("metadata: the replicas of epoch %llu are used", (unsigned long long)set->epoch);
    if (r < 0)
        vs_warn("metadata: cannot write %s/" MEMBER_FILE_NAME
                ": %s -> the next mount will know only the replicas in cluster.json",
                dm->dir, vs_err_text(r));
}

static void add_origin(struct meta_http_config *c, const char *origins[META_HTTP_ORIGINS_MAX],
                       const char *url)
{
    for (unsigned i = 0; i < c->origin_count; i++)
        if (strcmp(origins[i], url) == 0)
            return;
    if (url[0] != '\0' && c->origin_count < META_HTTP_ORIGINS_MAX)
        origins[c->origin_count++] = url;
}

static int open_client(struct vsfs *fs, const struct cluster_json *file)
{
    const char *origins[META_HTTP_ORIGINS_MAX];
    struct data_metas *dm = fs->metas;
    struct meta_http_config config = {
        .origins = origins, .cluster = file->cluster, .moved = replicas_changed, .arg = dm
    };
    struct member_set kept = { .count = 0 };
    int r = vs_exec_start(&dm->exec, "meta", THREADS);

    if (r == 0)
        r = http_client_start(&dm->client, dm->exec);
    for (unsigned i = 0; i < file->metas_count; i++)
        add_origin(&config, origins, file->metas[i].url);
    (void)member_file_load(dm->pinned, &kept); /* If there is no readable file, `kept` is empty. */
    for (unsigned i = 0; i < kept.count; i++)
        add_origin(&config, origins, kept.member[i].url);
    if (r == 0 && config.origin_count == 0)
        r = -VS_EDOWN; /* No replica was ever started. */
    config.client = dm->client;
    config.exec = dm->exec;
    return r == 0 ? meta_http_open(&fs->meta, &config) : r;
}

/* Record the nodes of cluster.json that the metadata does not know yet; a node that was started
 * also registers itself. If the metadata knows none, the cluster is new, and all nodes must
 * answer. */
static int record_nodes(struct vsfs *fs, bool *ret_created, char *why)
{
    VS_AUTO_FREE struct ns_node *nodes = calloc(NS_NODE_NUMBER_MAX, sizeof(*nodes));
    struct meta_req req = { .op = META_NODES, .nodes = nodes, .nodes_max = NS_NODE_NUMBER_MAX };
    struct ns_node node;
    int r = nodes != NULL ? meta_call(fs->meta, &req) : -ENOMEM;

    *ret_created = r == 0 && req.nodes_count == 0;
    if (r < 0)
        explain(fs, r, why);
    if (fs->is_viewer)
        return r == 0 && *ret_created
                   ? vs_explain(-EROFS, why,
                                "%.300s is a new cluster, and this certificate is read-only; "
                                "mount it first with a client certificate",
                                fs->opt.cluster_file)
                   : r;
    for (unsigned n = 1; r == 0 && n <= data_cluster_file(fs)->nodes_count; n++) {
        const char *id = data_cluster_file(fs)->nodes[n - 1].id;
        unsigned known = 0;

        while (known < req.nodes_count && strcmp(nodes[known].name, id) != 0)
            known++;
        if (known < req.nodes_count)
            continue;
        r = data_cluster_node(fs, n, &node, why);
        if (r < 0 && req.nodes_count > 0) {
            vs_warn(
                "node %s: not recorded yet, and %s -> recorded by the next mount that reaches it",
                id, why);
            r = 0;
            continue;
        }
        if (r < 0)
            break;
        node.node = 0; /* The metadata chooses the number. */
        r = data_store_record(fs, &node);
        if (r < 0)
            explain(fs, r, why);
    }
    return r;
}

static int connect_replicas(struct vsfs *fs, bool *ret_created, char *why)
{
    int r;

    fs->metas = calloc(1, sizeof(*fs->metas));
    if (fs->metas == NULL) {
        vs_why_printf(why, "out of memory");
        return -ENOMEM;
    }
    fs->metas->dir = fs->opt.data_dir;
    fs->metas->pinned = fs->data_pinned;
    pthread_mutex_init(&fs->metas->lock, NULL);
    r = open_client(fs, data_cluster_file(fs));
    if (r < 0) {
        explain(fs, r, why);
        return r;
    }
    fs->cluster = fs->meta->cluster;
    fs->shared = true;
    if (http_identity() != NULL && http_identity()->member.role == HTTP_ROLE_VIEWER)
        fs->is_viewer = true;
    return record_nodes(fs, ret_created, why);
}

/* Return the replicas that were reported last, or those of cluster.json. */
static unsigned metas_now(struct vsfs *fs, struct meta_replica_status metas[CLUSTER_METAS_MAX])
{
    const struct cluster_json *file = data_cluster_file(fs);
    struct member_set now;

    pthread_mutex_lock(&fs->metas->lock);
    now = fs->metas->now;
    pthread_mutex_unlock(&fs->metas->lock);
    for (unsigned i = 0; i < CLUSTER_METAS_MAX; i++)
        metas[i] = (struct meta_replica_status){ .reachable = false };
    for (unsigned i = 0; i < now.count; i++) {
        snprintf(metas[i].id, sizeof(metas[i].id), "%u", now.member[i].pid);
        snprintf(metas[i].url, sizeof(metas[i].url), "%s", now.member[i].url);
    }
    for (unsigned i = 0; now.count == 0 && i < file->metas_count; i++) {
        snprintf(metas[i].id, sizeof(metas[i].id), "%s", file->metas[i].id);
        snprintf(metas[i].url, sizeof(metas[i].url), "%s", file->metas[i].url);
    }
    return now.count > 0 ? now.count : file->metas_count;
}

static bool has_replica_of_other_format(struct vsfs *fs)
{
    struct meta_replica_status metas[CLUSTER_METAS_MAX];
    const unsigned count = metas_now(fs, metas);

    metas_ask(fs->metas->client, &data_cluster_file(fs)->cluster, metas, count);
    for (unsigned i = 0; i < count; i++)
        if (metas[i].has_other_format)
            return true;
    return false;
}

/* A service waits for the other machines of an upgrade. A command that starts a mount in the
 * background has a user who waits, and gets the reason at once. */
int data_metas_open(struct vsfs *fs, bool *ret_created, char why[VS_WHY_BYTES])
{
    const bool may_wait = fs->opt.foreground && !handover_is_takeover();
    bool is_waiting = false;

    for (;;) {
        int r = connect_replicas(fs, ret_created, why);

        if (r == -VS_EDOWN && has_replica_of_other_format(fs)) {
            r = -VS_EOTHER_FORMAT;
            explain(fs, r, why);
        }
        /* The replicas are down for a moment while they are restarted. */
        if (!may_wait || (r != -VS_EOTHER_FORMAT && !(is_waiting && r == -VS_EDOWN)))
            return r;
        if (!is_waiting)
            vs_warn("mount %s: waiting, because %s", fs->opt.mountpoint, why);
        is_waiting = true;
        data_metas_close(fs);
        sleep(FORMAT_RETRY_S);
    }
}

void data_metas_close(struct vsfs *fs)
{
    struct data_metas *dm = fs->metas;

    if (dm == NULL)
        return;
    meta_client_stop(fs->meta);
    fs->meta = NULL;
    fs->metas = NULL;
    http_client_stop(dm->client);
    vs_exec_stop(dm->exec);
    pthread_mutex_destroy(&dm->lock);
    free(dm);
}

/* ---- state of the replicas ---- */

unsigned data_metas_ask(struct vsfs *fs, struct meta_replica_status metas[CLUSTER_METAS_MAX])
{
    unsigned count = fs->metas != NULL ? metas_now(fs, metas) : 0;
    struct member_set list;

    if (count == 0)
        return 0;
    count =
        metas_ask_current(fs->metas->client, &data_cluster_file(fs)->cluster, metas, count, &list);
    /* Once a report has shown a new replica, the user may stop the old ones. */
    meta_http_learn(fs->meta, &list);
    return count;
}
