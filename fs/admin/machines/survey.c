/* survey: GET /health on all machines at the same time. */
#include "fs/admin/machines/survey.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "meta/fence/fence_client.h"
#include "meta/report/connection.h"
#include "meta/report/http_ask.h"
#include <string.h>

#define RESPONSE_MS 5000

struct probe {
    char url[CLUSTER_URL_BYTES];
    struct vs_json *health; /* NULL unless a daemon of the cluster has responded */
};

static bool is_of_cluster(const struct vs_json *health, const struct vs_id *cluster)
{
    const char *text = vs_json_get_text(health, "cluster");
    struct vs_id id;

    return text != NULL && vs_id_from_text(text, &id) == 0 && vs_id_cmp(&id, cluster) == 0;
}

static int probe_all(struct probe *probes, unsigned count, const struct vs_id *cluster)
{
    VS_AUTO_FREE struct http_ask *asks = calloc(count + 1, sizeof(*asks));
    struct http_client *client;
    int r = asks != NULL ? http_client_start(&client, NULL) : -ENOMEM;

    if (r < 0)
        return r;
    for (unsigned i = 0; i < count; i++) {
        asks[i].origin = probes[i].url;
        asks[i].path = "/health";
        asks[i].timeout_ms = RESPONSE_MS;
    }
    http_ask_all(client, asks, count);
    http_client_stop(client);
    for (unsigned i = 0; i < count; i++)
        if (asks[i].status == 0 && is_of_cluster(asks[i].json, cluster))
            probes[i].health = asks[i].json;
        else
            vs_json_free(asks[i].json);
    /* Such a member is running, so it must not be taken for lost. */
    for (unsigned i = 0; i < count; i++)
        if (asks[i].status == -VS_EOTHER_FORMAT)
            r = -VS_EOTHER_FORMAT;
    for (unsigned i = 0; r < 0 && i < count; i++)
        vs_json_free(vs_take(&probes[i].health));
    return r;
}

int survey_replicas(const struct machine_list *list, const struct vs_id *cluster,
                    struct surveyed_replica ret[MACHINES_MAX])
{
    VS_AUTO_FREE struct probe *probes = calloc(MACHINES_MAX, sizeof(*probes));
    int r;

    if (probes == NULL)
        return -ENOMEM;
    for (unsigned i = 0; i < list->machine_count; i++)
        machine_url(&list->machines[i], MACHINE_REPLICA_PORT, probes[i].url);
    r = probe_all(probes, list->machine_count, cluster);
    for (unsigned i = 0; r == 0 && i < list->machine_count; i++) {
        uint64_t id;

        ret[i] = (struct surveyed_replica){ .id = 0 };
        if (probes[i].health != NULL && vs_json_get_u64(probes[i].health, "id", &id) == 0) {
            ret[i].id = (unsigned)id;
            (void)vs_json_get_bool(probes[i].health, "majority", &ret[i].has_quorum);
        }
        vs_json_free(probes[i].health);
    }
    return r;
}

static bool serves_reads(const struct vs_json *health, const char *id)
{
    const char *name = vs_json_get_text(health, "id"), *state = vs_json_get_text(health, "state");

    return name != NULL && strcmp(name, id) == 0 && state != NULL && strcmp(state, "down") != 0;
}

int survey_nodes(const struct machine_list *list, const struct vs_id *cluster,
                 bool ret[CLUSTER_NODES_MAX])
{
    VS_AUTO_FREE struct probe *probes = calloc(CLUSTER_NODES_MAX, sizeof(*probes));
    int r;

    if (probes == NULL)
        return -ENOMEM;
    for (unsigned i = 0; i < list->disk_count; i++)
        machine_disk_url(list, &list->disks[i], probes[i].url);
    r = probe_all(probes, list->disk_count, cluster);
    for (unsigned i = 0; r == 0 && i < list->disk_count; i++) {
        ret[i] = probes[i].health != NULL && serves_reads(probes[i].health, list->disks[i].id);
        vs_json_free(probes[i].health);
    }
    return r;
}

int survey_metadata(const struct cluster_json *file, const char *path,
                    struct surveyed_metadata *ret)
{
    struct fence_state fence = { .mode = FENCE_UNARMED };
    struct meta_connection replicas;
    int r = meta_connection_open(&replicas, file, path);

    if (r == 0)
        r = fence_client_read(replicas.meta, &fence);
    if (r == 0)
        r = fence_client_is_behind(replicas.meta);
    meta_connection_close(&replicas);
    if (r < 0)
        return r;
    *ret = (struct surveyed_metadata){ .is_rejected = fence.mode == FENCE_REJECTED,
                                       .is_behind = r == 1,
                                       .next_seq = fence.next_seq };
    return 0;
}
