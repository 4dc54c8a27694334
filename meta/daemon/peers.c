/* Connects this replica to the others of its cluster.
 *
 * Happy path: the options name the replicas, replica_http sends frames to them, and frame_server
 * receives theirs. Failure modes: meta_peers_end() ends everything that was begun. */
#include "meta/daemon/peers.h"

#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "common/base/version.h"
#include "common/cluster/member_file.h"
#include "common/http/cluster_format.h"
#include "meta/daemon/addresses.h"
#include "meta/daemon/server.h"
#include "meta/replica/history_gate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int meta_peers_begin(struct meta_peers *p, const struct meta_options *o)
{
    const struct meta_server *m = vs_container_of(p, struct meta_server, peers);
    struct replica_http_peer peers[META_REPLICAS_MAX];
    struct replica_http_config config = { .peers = peers,
                                          .peer_count = o->peer_count,
                                          .count = &p->count };
    struct vs_id cluster;
    int r;

    *p = (struct meta_peers){ .id = (uint16_t)o->id, .members = o->peer_count + 1 };
    snprintf(p->url, sizeof(p->url), "%s", o->url);
    p->member[0] = p->id;
    for (unsigned i = 0; i < o->peer_count; i++) {
        p->member[i + 1] = o->peer[i].id;
        peers[i] = (struct replica_http_peer){ o->peer[i].id, o->peer[i].url };
    }
    if (o->peer_count == 0)
        return 0;
    if (vs_id_from_text(o->cluster, &cluster) < 0)
        return -EINVAL;
    r = history_gate_new(&p->history, m->dir.path, &cluster, p->id);
    config.history = p->history;
    return r < 0 ? r : replica_http_open(&p->http, &config);
}

void meta_peers_ready(struct meta_peers *p, struct meta_replica *replica,
                      const struct vs_id *cluster)
{
    uint32_t others[META_REPLICAS_MAX];

    for (unsigned i = 1; i < p->members; i++)
        others[i - 1] = p->member[i];
    frame_server_init(&p->serve, cluster, others, p->members - 1, &p->count);
    p->serve.receive = replica != NULL ? meta_replica_receive : NULL;
    p->serve.replica = replica;
    p->serve.http = p->http;
    p->replica = replica;
}

void meta_peers_end(struct meta_peers *p)
{
    replica_http_stop(p->http);
    p->http = NULL;
    history_gate_free(p->history);
    p->history = NULL;
    if (p->serve.count != NULL)
        frame_server_close(&p->serve);
    p->serve.count = NULL;
}

/* Use the address from the command line, which may be newer than the one in the configuration. */
static void set_url(struct member *m, const char *url)
{
    if (url[0] != '\0' && strlen(url) <= MEMBER_URL_BYTES_MAX)
        snprintf(m->url, sizeof(m->url), "%s", url);
}

static int member_cmp(const void *a, const void *b)
{
    return (int)((const struct member *)a)->pid - (int)((const struct member *)b)->pid;
}

/* Fill in *ret, also if this replica does not vote. */
static bool members_now(struct meta_peers *p, struct member_set *ret, uint64_t *ret_moves)
{
    struct replica_http_peer_state state[REPLICA_HTTP_PEERS_MAX];
    unsigned count;
    bool votes;

    if (p->replica == NULL)
        return false;
    votes = meta_replica_members(p->replica, ret);
    count = replica_http_peers(p->http, state);
    for (unsigned i = 0; i < ret->count; i++) {
        if (ret->member[i].pid == p->id)
            set_url(&ret->member[i], p->url);
        for (unsigned k = 0; k < count; k++)
            if (state[k].pid == ret->member[i].pid)
                set_url(&ret->member[i], state[k].origin);
    }
    if (ret->epoch == 1) /* Each replica has stored itself first. */
        qsort(ret->member, ret->count, sizeof(ret->member[0]), member_cmp);
    *ret_moves = addresses_update(p->addresses, ret);
    return votes;
}

bool meta_peers_members(struct meta_peers *p, struct member_set *ret)
{
    uint64_t moves;

    return members_now(p, ret, &moves);
}

bool meta_peers_publish(struct meta_peers *p, struct member_set *ret)
{
    uint64_t moves;

    if (!members_now(p, ret, &moves))
        return false;
    ret->epoch += moves;
    return true;
}

/* ---- the report of this replica ---- */

/* Make the list of the other replicas. replica_http still knows those that were replaced, which are
 * left out. */
static struct vs_json *peers_json(struct meta_peers *p, const struct member_set *set,
                                  unsigned *ret_reachable)
{
    struct replica_http_peer_state state[REPLICA_HTTP_PEERS_MAX];
    unsigned count = replica_http_peers(p->http, state);
    int64_t now_ns = vs_now_ns(&vs_clock_system);
    struct vs_json *list = vs_json_array();

    *ret_reachable = 0;
    for (unsigned i = 0; i < count; i++) {
        struct vs_json *j;

        if (member_set_find(set, state[i].pid) < 0)
            continue;
        j = vs_json_object();
        vs_json_set_u64(j, "id", state[i].pid);
        vs_json_set_text(j, "url", state[i].origin);
        vs_json_set_bool(j, "reachable", state[i].reachable);
        meta_api_set_known(j, "heard_ms_ago", state[i].answered_ns > 0,
                           (uint64_t)((now_ns - state[i].answered_ns) / VS_NS_PER_MS));
        vs_json_add(list, j);
        *ret_reachable += state[i].reachable;
    }
    return list;
}

bool meta_peers_leads(const struct meta_peers *p)
{
    struct meta_replica_state state = { .leading = true };

    if (p->replica != NULL)
        meta_replica_state(p->replica, &state);
    return state.leading;
}

unsigned meta_peers_count(const struct meta_peers *p)
{
    struct member_set set = { .count = 1 };

    if (p->replica != NULL)
        (void)meta_replica_members(p->replica, &set);
    return set.count;
}

bool meta_peers_report(struct meta_peers *p, struct vs_json *j)
{
    struct meta_replica_state state;
    struct member_set set, told;
    struct vs_json *peers;
    unsigned reachable;
    uint64_t moves;
    bool majority;

    vs_json_set_text(j, "version", vs_version());
    vs_json_set_u64(j, "format", CLUSTER_FORMAT);
    vs_json_set_u64(j, "max_format", CLUSTER_FORMAT);
    if (p->replica == NULL) {
        vs_json_set_text(j, "role", "alone");
        vs_json_set_bool(j, "majority", true);
        return true;
    }
    meta_replica_state(p->replica, &state);
    (void)meta_replica_members(p->replica, &set);
    peers = peers_json(p, &set, &reachable);
    majority = state.voting && state.leader != 0 && (reachable + 1) * 2 > set.count;
    vs_json_set_text(j, "role", state.leading ? "leader" : "follower");
    meta_api_set_known(j, "leader", state.leader != 0, state.leader);
    vs_json_set_bool(j, "majority", majority);
    vs_json_set_u64(j, "epoch", state.epoch);
    if (members_now(p, &told, &moves)) {
        member_set_to_json(&told, j);
        vs_json_set_u64(j, "address_changes", moves);
    }
    vs_json_set_u64(j, "applied_slot", state.applied_slot);
    vs_json_set_u64(j, "commit_slot", state.commit_slot);
    vs_json_set(j, "peers", peers);
    return majority;
}

void meta_peers_metrics(struct meta_peers *p, struct vs_metrics_text *t)
{
    struct meta_replica_state state = { 0 };

    message_count_text(&p->count, t);
    if (p->replica == NULL)
        return;
    meta_replica_state(p->replica, &state);
    vs_metrics_one(t, "vstack_meta_leader", "gauge",
                   "Id of the leader as known to this replica; 0 if there is none.", state.leader);
    vs_metrics_one(t, "vstack_meta_peers_reachable", "gauge", "Other replicas that respond.",
                   replica_http_reachable(p->http));
    vs_metrics_one(t, "vstack_meta_applied_slot", "gauge", "Journal slots applied here.",
                   state.applied_slot);
    vs_metrics_one(t, "vstack_meta_commit_slot", "gauge", "Journal slots known to be chosen.",
                   state.commit_slot);
}

/* ---- routes of the HTTP server ---- */

void meta_addresses_run(struct http_req *q)
{
    struct meta_server *m = http_req_arg(q);

    addresses_serve(m->peers.addresses, q);
}

void meta_px_run(struct http_req *q)
{
    struct meta_server *m = http_req_arg(q);

    frame_server_run(&m->peers.serve, q, false);
}

void meta_px_tell_run(struct http_req *q)
{
    struct meta_server *m = http_req_arg(q);

    frame_server_run(&m->peers.serve, q, true);
}
