/* metas_ask: asks the metadata replicas for their state and for the storage nodes. */
#include "meta/report/metas_ask.h"
#include "common/base/cleanup.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/cluster/member_file.h"
#include "common/os/min_timeout.h"
#include "meta/report/http_ask.h"
#include "meta/report/nodes_report.h"
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SETTLE_PAUSE_US 50000

void metas_ask_read(struct meta_replica_status *m, const struct vs_id *cluster,
                    const struct vs_json *j)
{
    const char *of, *role, *disk = vs_json_get_text(j, "disk");
    const char *machine = vs_json_get_text(j, "machine");
    struct vs_id whose;
    bool has_majority = true;
    uint64_t id, moves = 0;

    of = vs_json_get_text(j, "cluster");
    if (of == NULL || vs_id_from_text(of, &whose) < 0 || vs_json_get_u64(j, "id", &id) < 0) {
        snprintf(m->why, sizeof(m->why), "the server there is not a metadata replica");
    } else if (vs_id_cmp(&whose, cluster) != 0) {
        snprintf(m->why, sizeof(m->why), "the replica there belongs to another cluster");
    } else if (strtoull(m->id, NULL, 10) != id) {
        snprintf(m->why, sizeof(m->why), "the replica there is number %llu",
                 (unsigned long long)id);
    } else {
        role = vs_json_get_text(j, "role");
        snprintf(m->role, sizeof(m->role), "%.15s", role != NULL ? role : "");
        vs_version_copy(m->version, vs_json_get_text(j, "version"));
        m->has_applied = vs_json_get_u64(j, "applied_slot", &m->applied) == 0;
        m->machine = machine != NULL ? strtoull(machine, NULL, 16) : 0;
        m->is_full = vs_json_get(j, "full") != NULL;
        (void)vs_json_get_bool(j, "majority", &has_majority);
        m->has_leader = has_majority;
        m->leads = has_majority && strcmp(m->role, "follower") != 0;
        m->disk_error = disk == NULL ? 0 : strcmp(disk, "hung") == 0 ? -ETIMEDOUT : -EIO;
        m->is_emptied = vs_json_get(j, "emptied") != NULL;
        m->has_other_history = vs_json_get(j, "other_history") != NULL;
        m->repair = repair_report_read(vs_json_get(j, "repair"));
        ending_from_json(j, &m->ending);
        if (m->has_other_history || member_set_from_json(j, &m->members) < 0)
            m->members = (struct member_set){ .count = 0 };
        (void)vs_json_get_u64(j, "address_changes", &moves);
        m->members.epoch += moves;
        maintenance_from_json(vs_json_get(j, "maintenance"), &m->maintenance);
        m->reachable = true;
    }
}

/* Ask all replicas, or with `again` only those that have responded and are not in step. */
static void ask_round(struct http_client *client, const struct vs_id *cluster,
                      struct meta_replica_status *metas, unsigned count, bool again)
{
    VS_AUTO_FREE struct http_ask *asks = calloc(CLUSTER_METAS_MAX, sizeof(*asks));
    struct meta_replica_status *asked[CLUSTER_METAS_MAX];
    unsigned n = 0;

    for (unsigned i = 0; asks != NULL && i < count; i++) {
        if (again && (!metas[i].reachable || metas[i].is_in_step))
            continue;
        asks[n].origin = metas[i].url;
        asks[n].path = "/health";
        asks[n].timeout_ms = METAS_ASK_MS;
        asked[n++] = &metas[i];
    }
    http_ask_all(client, asks, n);
    for (unsigned i = 0; i < n; i++) {
        struct meta_replica_status *m = asked[i];

        m->reachable = m->leads = m->has_leader = false;
        m->has_other_format = asks[i].status == -VS_EOTHER_FORMAT;
        if (asks[i].status < 0)
            snprintf(m->why, sizeof(m->why), "%s",
                     asks[i].status == -ENOENT ? "it was never started"
                                               : vs_err_text(asks[i].status));
        else
            metas_ask_read(m, cluster, asks[i].json);
        vs_json_free(asks[i].json);
    }
}

/* Set `is_in_step`. Returns whether asking again can change nothing. The leader is in step and is
 * not asked again, so the slot that the others must reach stays the same. */
static bool mark_in_step(struct meta_replica_status *metas, unsigned count)
{
    const struct meta_replica_status *leader = NULL;
    unsigned up = 0, in_step = 0;

    for (unsigned i = 0; i < count; i++)
        if (metas[i].leads && (leader == NULL || metas[i].applied > leader->applied))
            leader = &metas[i];
    for (unsigned i = 0; i < count; i++) {
        struct meta_replica_status *m = &metas[i];

        m->is_in_step = leader != NULL && m->has_leader && m->applied >= leader->applied;
        up += m->reachable;
        in_step += m->is_in_step;
    }
    return in_step == up || up <= count / 2;
}

/* Ask those again that are not in step, until they are or the time is over. */
static void settle(struct http_client *client, const struct vs_id *cluster,
                   struct meta_replica_status *metas, unsigned count, int64_t began_ns)
{
    const int64_t latest_ns = began_ns + vs_timeout_ms(2 * METAS_SETTLE_MS) * VS_NS_PER_MS;
    int64_t until_ns = vs_now_ns(&vs_clock_system) + METAS_SETTLE_MS * VS_NS_PER_MS;

    until_ns = until_ns < latest_ns ? until_ns : latest_ns;
    for (unsigned n = 0; !mark_in_step(metas, count) && vs_now_ns(&vs_clock_system) < until_ns;
         n++) {
        usleep(n == 0 ? SETTLE_PAUSE_US / 10 : SETTLE_PAUSE_US);
        ask_round(client, cluster, metas, count, true);
    }
}

/* Make `metas` the newest list that a replica has reported. Returns whether that has changed it.
 * As in meta/client/http_follow.c, the list of epoch 1 is not used. */
static bool follow(struct meta_replica_status *metas, unsigned *count, struct member_set *list)
{
    unsigned known = 0;

    *list = (struct member_set){ .epoch = 1 };
    for (unsigned i = 0; i < *count; i++)
        if (metas[i].reachable && metas[i].members.epoch > list->epoch)
            *list = metas[i].members;
    for (unsigned i = 0; i < *count; i++) {
        int at = member_set_find(list, (uint32_t)strtoul(metas[i].id, NULL, 10));

        if (at >= 0 && list->member[at].url[0] == '\0')
            memcpy(list->member[at].url, metas[i].url, sizeof(list->member[at].url));
        known += at >= 0 && strcmp(list->member[at].url, metas[i].url) == 0;
    }
    if (list->count == 0 || (known == *count && known == list->count))
        return false;
    *count = list->count;
    for (unsigned i = 0; i < list->count; i++) {
        metas[i] = (struct meta_replica_status){ .reachable = false };
        snprintf(metas[i].id, sizeof(metas[i].id), "%u", list->member[i].pid);
        memcpy(metas[i].url, list->member[i].url, sizeof(metas[i].url));
    }
    return true;
}

unsigned metas_ask_current(struct http_client *client, const struct vs_id *cluster,
                           struct meta_replica_status metas[CLUSTER_METAS_MAX], unsigned count,
                           struct member_set *ret_list)
{
    int64_t began_ns = vs_now_ns(&vs_clock_system);

    ask_round(client, cluster, metas, count, false);
    if (follow(metas, &count, ret_list))
        ask_round(client, cluster, metas, count, false);
    settle(client, cluster, metas, count, began_ns);
    return count;
}

void metas_ask(struct http_client *client, const struct vs_id *cluster,
               struct meta_replica_status *metas, unsigned count)
{
    int64_t began_ns = vs_now_ns(&vs_clock_system);

    ask_round(client, cluster, metas, count, false);
    settle(client, cluster, metas, count, began_ns);
}

void metas_ask_to_json(const struct meta_replica_status *metas, unsigned count,
                       struct vs_json *report)
{
    const struct ending ending = metas_ask_ending(metas, count);
    const struct maintenance *maintenance = metas_ask_maintenance(metas, count);
    struct vs_json *arr = vs_json_array();

    for (unsigned i = 0; i < count; i++) {
        struct vs_json *j = vs_json_object();

        vs_json_set_text(j, "id", metas[i].id);
        vs_json_set_text(j, "url", metas[i].url);
        vs_json_set_text(j, "state", metas[i].reachable ? "up" : "down");
        if (metas[i].role[0] != '\0')
            vs_json_set_text(j, "role", metas[i].role);
        if (metas[i].version[0] != '\0')
            vs_json_set_text(j, "version", metas[i].version);
        if (metas[i].has_applied)
            vs_json_set_u64(j, "applied", metas[i].applied);
        if (metas[i].is_full)
            vs_json_set_bool(j, "full", true);
        if (metas[i].why[0] != '\0')
            vs_json_set_text(j, "why", metas[i].why);
        if (metas[i].is_emptied)
            vs_json_set_bool(j, "emptied", true);
        if (metas[i].has_other_history)
            vs_json_set_bool(j, "other_history", true);
        if (metas[i].reachable)
            vs_json_set_bool(j, "in_step", metas[i].is_in_step);
        vs_json_add(arr, j);
    }
    vs_json_set(report, "metas", arr);
    if (maintenance != NULL)
        vs_json_set(report, "maintenance", maintenance_to_json(maintenance));
    if (ending.count > 0)
        ending_to_json(&ending, report);
}

struct ending metas_ask_ending(const struct meta_replica_status *metas, unsigned count)
{
    struct ending all = { .count = 0 };

    for (unsigned i = 0; i < count; i++)
        ending_add(&all, &metas[i].ending);
    return all;
}

const struct maintenance *metas_ask_maintenance(const struct meta_replica_status *metas,
                                                unsigned count)
{
    const struct meta_replica_status *by = NULL;

    for (unsigned i = 0; i < count; i++)
        if (metas[i].reachable && (by == NULL || metas[i].leads))
            by = &metas[i];
    return by != NULL && by->maintenance.name[0] != '\0' ? &by->maintenance : NULL;
}

struct repair_report metas_ask_repair(const struct meta_replica_status *metas, unsigned count)
{
    struct repair_report repair = { .is_known = false };

    for (unsigned i = 0; i < count; i++)
        if (metas[i].repair.is_known)
            repair = metas[i].repair;
    return repair;
}

/* ---- the list of storage nodes ---- */

/* Read all pages of one replica into an array. */
static int nodes_of(struct http_client *client, const struct meta_replica_status *m,
                    struct http_ask *ask, struct vs_json *nodes)
{
    int64_t end = vs_now_ns(&vs_clock_system) + vs_timeout_ms(METAS_ASK_NODES_MS) * VS_NS_PER_MS;
    uint64_t offset = 0;
    char path[64];
    int r;

    do {
        int64_t left = (end - vs_now_ns(&vs_clock_system)) / VS_NS_PER_MS;

        if (left <= 0)
            return -ETIMEDOUT;
        snprintf(path, sizeof(path), "/nodes/all?limit=%d&offset=%" PRIu64, NODES_REPORT_PAGE,
                 offset);
        ask->origin = m->url;
        ask->path = path;
        ask->timeout_ms = left < METAS_ASK_MS ? (unsigned)left : METAS_ASK_MS;
        http_ask_all(client, ask, 1);
        if (ask->status < 0)
            return ask->status;
        r = nodes_report_page(ask->json, offset, nodes, &offset);
        vs_json_free(ask->json);
    } while (r == 0 && offset > 0);
    return r;
}

int metas_ask_nodes(struct http_client *client, const struct meta_replica_status *metas,
                    unsigned count, struct vs_json **ret_nodes,
                    const struct meta_replica_status **ret_by)
{
    VS_AUTO_FREE struct http_ask *ask = calloc(1, sizeof(*ask));
    int r = ask != NULL ? -VS_EDOWN : -ENOMEM;

    for (unsigned i = 0; ask != NULL && i < 2 * count; i++) { /* The leaders are asked first. */
        const struct meta_replica_status *m = &metas[i % count];
        struct vs_json *nodes;

        if (!m->reachable || (strcmp(m->role, "leader") == 0) != (i < count))
            continue;
        nodes = vs_json_array();
        r = nodes_of(client, m, ask, nodes);
        if (r == 0) {
            *ret_nodes = nodes;
            *ret_by = m;
            return 0;
        }
        vs_json_free(nodes);
    }
    return r;
}
