/* /nodes/...: storage nodes register and send a heartbeat each second; users and programs list
 * them.
 *
 * Happy path: a heartbeat is answered from memory, on a thread of the HTTP server; a request that
 * changes the journal waits on another thread. Failure modes: a wrong name, address or store is
 * answered with a sentence; 404 tells a node to register (again), and 410 that it was removed. */
#include "meta/daemon/server.h"

#include "common/base/err.h"
#include "common/cluster/json.h"
#include "common/cluster/member_file.h"
#include "meta/daemon/nodes.h"

#include "common/base/disk_json.h"
#include "meta/inventory/step.h"
#include "meta/report/disk_label.h"
#include "node/store/health_json.h"
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NODE_NAME_MAX 63

/* ---- reading the messages of nodes ---- */

static bool is_valid_name(const char *text, const char *more)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
    size_t n = text != NULL ? strlen(text) : 0;

    if (n == 0 || n > NODE_NAME_MAX)
        return false;
    for (size_t i = 0; i < n; i++)
        if (strchr(letters, text[i]) == NULL && strchr(more, text[i]) == NULL)
            return false;
    return true;
}

static uint64_t number_or_0(const struct vs_json *j, const char *key)
{
    uint64_t v = 0;

    (void)vs_json_get_u64(j, key, &v);
    return v;
}

/* Say whether a caller with a certificate is the node `name`, and no other. False: the request was
 * refused. */
static bool is_that_node(struct http_req *q, const char *name)
{
    const struct http_member *caller = http_req_caller(q);

    if (caller == NULL ||
        (caller->role == HTTP_ROLE_NODE && strcmp(strchr(caller->name, '/') + 1, name) == 0))
        return true;
    http_reply_error(q, 403, "role",
                     "%s is not authorized for node %s; start that node with its own --tls.",
                     caller->name, name);
    return false;
}

/* Read the fields that a registration and a heartbeat share. False: the request was answered with
 * an error. */
static bool read_heartbeat(struct http_req *q, const struct vs_json *j, struct health_heartbeat *b)
{
    const char *uuid = vs_json_get_text(j, "uuid");
    const char *code = vs_json_get_text(j, "error_code");
    bool is_writable = true;

    *b = (struct health_heartbeat){ .boot = (uint32_t)number_or_0(j, "boot"),
                                    .seq = number_or_0(j, "seq") };
    /* The short report of docs/API.md has no state, and other names for two members. */
    (void)store_health_from_message(j, &b->report);
    if (vs_json_get(j, "state") == NULL) {
        b->report.corrupt_records = number_or_0(j, "errors");
        (void)vs_json_get_bool(j, "writable", &is_writable);
        b->report.state = is_writable ? STORE_UP : STORE_READONLY;
    }
    /* A script may act as a node, but only V-Stack's programs state a version. */
    if (vs_json_get(j, "version") != NULL && !http_req_require_format(q))
        return false;
    if (code != NULL)
        snprintf(b->report.error_code, sizeof(b->report.error_code), "%.47s",
                 is_valid_name(code, "._-") ? code : "unknown");
    if (uuid != NULL && vs_id_from_text(uuid, &b->uuid) == 0 && !vs_id_is_zero(&b->uuid))
        return true;
    http_reply_error(q, 400, "invalid", "uuid must be the node's uuid: 32 hex digits.");
    return false;
}

static bool copy_text_or_refuse(struct http_req *q, const char *key, const char *text, char *to,
                                size_t cap)
{
    if (snprintf(to, cap, "%s", text) < (int)cap)
        return true;
    http_reply_error(q, 400, "invalid", "%s has more than %zu bytes.", key, cap - 1);
    return false;
}

/* Read name, address and domain of a node that registers. False: the request was answered with an
 * error. */
static bool read_node(struct http_req *q, const struct vs_json *j, struct ns_node *node)
{
    const char *id = vs_json_get_text(j, "id"), *url = vs_json_get_text(j, "url");
    const char *domain = vs_json_get_text(j, "domain");

    *node = (struct ns_node){ .capacity_bytes = number_or_0(j, "total_bytes") };
    if (!is_valid_name(id, "._-")) {
        http_reply_error(q, 400, "invalid",
                         "id must be the node's name: 1 to %d letters, digits and '.', '_', '-'.",
                         NODE_NAME_MAX);
        return false;
    }
    if (url == NULL || cluster_url_port(url) == 0) {
        http_reply_error(q, 400, "invalid", "url must be the node's address: http://HOST:PORT.");
        return false;
    }
    if (domain == NULL || domain[0] == '\0')
        domain = id;
    if (!is_valid_name(domain, "._-/")) {
        http_reply_error(q, 400, "invalid",
                         "domain must be the node's failure domain: 1 to %d letters, digits and "
                         "'.', '_', '-', '/'.",
                         NODE_NAME_MAX);
        return false;
    }
    return copy_text_or_refuse(q, "id", id, node->name, sizeof(node->name)) &&
           copy_text_or_refuse(q, "url", url, node->path, sizeof(node->path)) &&
           copy_text_or_refuse(q, "domain", domain, node->domain, sizeof(node->domain));
}

/* ---- answers to nodes ---- */

static void refuse_node(struct http_req *q, int err, const struct ns_node *said,
                        const struct meta_nodes_row *rival)
{
    const struct ns_node *r = &rival->node;
    bool same_name = strcmp(said->name, r->name) == 0;
    char uuid[VS_ID_TEXT_BYTES];

    vs_id_to_text(&r->uuid, uuid);
    if (err == -EEXIST && same_name && vs_id_cmp(&said->uuid, &r->uuid) == 0)
        http_reply_error(
            q, 409, "other-store",
            "Node %s is already running at %s, and this directory is a copy of it; stop one of "
            "the two.",
            r->name, r->path);
    else if (err == -EEXIST && same_name)
        http_reply_error(q, 409, "other-store",
                         "%s is the id of another node, with uuid %s, at %s; mount the right "
                         "disk, or give this one an --id of its own.",
                         said->name, uuid, r->path);
    else if (err == -EEXIST)
        http_reply_error(q, 409, "other-id",
                         "This directory belongs to node %s, not to %s; start it with --id %s.",
                         r->name, said->name, r->name);
    else if (err == -ESTALE)
        http_reply_error(q, 410, "gone",
                         "Node %s was permanently removed from this cluster; rejoin with an empty "
                         "directory and a new --id.",
                         said->name);
    else if (err == -ENOBUFS)
        http_reply_error(q, 409, "full",
                         "This cluster has reached its limit of %d storage nodes, including "
                         "removed ones.",
                         NS_NODES_MAX);
    else
        meta_api_error(q, err, "the list of nodes");
}

/* Add the list of metadata replicas, because a node sends its heartbeats to all of them. */
static void add_members(struct meta_server *m, struct vs_json *out)
{
    struct member_set set;

    if (meta_peers_publish(&m->peers, &set))
        member_set_to_json(&set, out);
}

void meta_node_register(struct meta_server *m, struct http_req *q)
{
    struct vs_json *j = meta_api_body(q), *out;
    struct meta_nodes_row row;
    struct health_heartbeat b;
    struct ns_node said;
    struct vs_id cluster;
    const char *text = vs_json_get_text(j, "cluster");
    uint32_t boot;
    int err;

    if (j == NULL)
        return;
    if (text != NULL && vs_id_from_text(text, &cluster) == 0 &&
        vs_id_cmp(&cluster, &m->meta->cluster) != 0) {
        char ours[VS_ID_TEXT_BYTES];

        vs_id_to_text(&m->meta->cluster, ours);
        http_reply_error(q, 421, "other-cluster",
                         "This is cluster %s, and the node belongs to cluster %.32s; mount the "
                         "right disk, or look up --metas in cluster.json.",
                         ours, text);
    } else if (text == NULL || vs_id_from_text(text, &cluster) < 0) {
        http_reply_error(q, 400, "invalid",
                         "cluster must be the uuid of the node's cluster: 32 hex digits.");
    } else if (read_heartbeat(q, j, &b) && read_node(q, j, &said) && is_that_node(q, said.name)) {
        uint64_t uptime_ms = UINT64_MAX;

        (void)vs_json_get_u64(j, "uptime_ms", &uptime_ms);
        said.uuid = b.uuid;
        err = meta_nodes_register(m->nodes, &said, &b, &row, &boot);
        if (err < 0) {
            refuse_node(q, err, &said, &row);
        } else {
            meta_nodes_note_uptime(m->nodes, row.node.node, uptime_ms);
            out = vs_json_object();
            vs_json_set_u64(out, "node", row.node.node);
            vs_json_set_text(out, "state", health_state_text(row.now.state));
            vs_json_set_u64(out, "boot", boot);
            vs_json_set_u64(out, "heartbeat_ms", HEALTH_BEAT_MS);
            add_members(m, out);
            http_reply_json(q, 200, out);
        }
    }
    vs_json_free(j);
}

/* ---- the routes /nodes/{id}/... ---- */

/* Read the name of the node, which stands before `suffix` in the path. */
static bool path_name(struct http_req *q, const char *suffix, char name[NODE_NAME_MAX + 1])
{
    const char *tail = http_req_tail(q), *slash = strchr(tail, '/');

    if (slash == NULL || strcmp(slash, suffix) != 0 || slash - tail > NODE_NAME_MAX)
        return false;
    snprintf(name, NODE_NAME_MAX + 1, "%.*s", (int)(slash - tail), tail);
    return true;
}

static void heartbeat_run(struct http_req *q, const char *name)
{
    struct meta_server *m = http_req_arg(q);
    struct vs_json *j = meta_api_body(q), *out;
    struct meta_nodes_row row;
    struct health_heartbeat b;
    int err;

    if (j == NULL)
        return;
    if (is_that_node(q, name) && read_heartbeat(q, j, &b)) {
        err = meta_nodes_heartbeat(m->nodes, name, &b, &row);
        if (err == 0) {
            out = vs_json_object();
            vs_json_set_text(out, "state", health_state_text(row.now.state));
            add_members(m, out);
            http_reply_json(q, 200, out);
        } else if (err == -ENOENT) {
            http_reply_error(q, 404, "missing",
                             "Node %s has not registered since it or this replica started; it "
                             "must register first.",
                             name);
        } else if (err == -EEXIST) {
            http_reply_error(q, 409, "other-store",
                             "%s is the id of another node, with another uuid; mount the right "
                             "disk, or give this one an --id of its own.",
                             name);
        } else {
            http_reply_error(q, 410, "gone", "Node %s was permanently removed from this cluster.",
                             name);
        }
    }
    vs_json_free(j);
}

static void state_answer(struct meta_server *m, struct http_req *q)
{
    static const char *const words[] = {
        [NS_NODE_IN] = "in", [NS_NODE_DRAINING] = "draining", [NS_NODE_GONE] = "gone"
    };
    struct vs_json *j = meta_api_body(q), *out;
    const char *text = vs_json_get_text(j, "state");
    char name[NODE_NAME_MAX + 1], why[VS_WHY_BYTES];
    struct node_change change = { .name = name };
    struct meta_nodes_row row;
    unsigned to = 0;
    int err;

    if (j == NULL)
        return;
    while (to <= NS_NODE_GONE && (text == NULL || strcmp(text, words[to]) != 0))
        to++;
    if (to > NS_NODE_GONE || !path_name(q, "/state", name)) {
        http_reply_error(q, 400, "invalid", "state must be \"in\", \"draining\" or \"gone\".");
        vs_json_free(j);
        return;
    }
    change.state = (enum ns_node_state)to;
    (void)vs_json_get_bool(j, "give_up_files", &change.gives_up_files);
    err = meta_nodes_put(m->nodes, &change, &row, why);
    if (err == -VS_ELOST) {
        http_reply_error(q, 409, "needed", "Not removed without \"give_up_files\":true: %s.", why);
    } else if (err == -EBUSY && collect_is_braked(&(struct collect_env){ .meta = m->meta }) > 0) {
        http_reply_error(q, 409, "busy", "Not removed: %s.", why);
    } else if (err == -EBUSY) {
        http_reply_error(q, 409, "busy",
                         "Node %s is %s, with %" PRIu64 " fragments; drain it and wait until it is "
                         "empty, or stop it permanently.",
                         name, health_state_text(row.now.state), row.now.fragments);
    } else if (err == -ESTALE) {
        http_reply_error(q, 410, "gone", "Node %s was permanently removed from this cluster.",
                         name);
    } else if (err < 0) {
        meta_api_error(q, err, "node %s", name);
    } else {
        out = vs_json_object();
        meta_node_set_row(out, &row);
        http_reply_json(q, 200, out);
    }
    vs_json_free(j);
}

static void state_run(struct http_req *q)
{
    const struct http_member *caller = http_req_caller(q);

    if (caller == NULL || caller->role == HTTP_ROLE_CLIENT)
        meta_api_start(q, state_answer);
    else
        http_reply_error(q, 403, "role", "%s may not change the state of nodes.", caller->name);
}

void meta_node_post_run(struct http_req *q)
{
    char name[NODE_NAME_MAX + 1];

    if (path_name(q, "/heartbeat", name))
        heartbeat_run(q, name);
    else if (path_name(q, "/state", name))
        state_run(q);
    else
        http_reply_error(q, 404, "path", "Not found: /nodes/%.100s.", http_req_tail(q));
}

/* ---- lists of nodes ---- */

void meta_node_set_row(struct vs_json *j, const struct meta_nodes_row *row)
{
    char uuid[VS_ID_TEXT_BYTES];

    vs_id_to_text(&row->node.uuid, uuid);
    vs_json_set_text(j, "id", row->node.name);
    vs_json_set_u64(j, "node", row->node.node);
    vs_json_set_text(j, "state", health_state_text(row->now.state));
    vs_json_set_text(j, "url", row->node.path);
    vs_json_set_text(j, "domain", row->node.domain);
    vs_json_set_text(j, "uuid", uuid);
    vs_json_set_bool(j, "heard", row->now.has_reported);
    vs_json_set_bool(j, "writable", row->now.writable);
    vs_json_set_u64(j, "silent_ms", row->silent_ms);
    store_health_to_row(&row->report, j);
    vs_json_set_u64(j, "errors", row->report.corrupt_records);
    if (row->report.error_code[0] != '\0')
        vs_json_set_text(j, "error_code", row->report.error_code);
}

/* Answer with a page of all nodes, or of those that are up. */
static void list_reply(struct meta_server *m, struct http_req *q, struct meta_nodes_row *rows,
                       unsigned count, bool healthy)
{
    struct vs_json *j, *list;
    uint64_t limit, offset, seen = 0, given = 0;

    if (!meta_api_page(q, &limit, &offset))
        return;
    j = vs_json_object();
    list = vs_json_array();
    for (unsigned i = 0; i < count; i++) {
        struct vs_json *one;

        if (healthy && rows[i].now.state != HEALTH_UP)
            continue;
        if (seen++ < offset || given == limit)
            continue;
        if (rows[i].now.state == HEALTH_DOWN)
            disk_label_recall(m->meta, rows[i].node.name, &rows[i].report.condition);
        one = vs_json_object();
        meta_node_set_row(one, &rows[i]);
        vs_json_add(list, one);
        given++;
    }
    vs_json_set_u64(j, "offset", offset);
    vs_json_set_u64(j, "limit", limit);
    vs_json_set_u64(j, "total", seen);
    vs_json_set(j, "nodes", list);
    meta_api_set_known(j, "next_offset", offset + given < seen, offset + given);
    http_reply_json(q, 200, j);
}

static void summary_reply(struct http_req *q, const struct meta_nodes_row *rows, unsigned count)
{
    uint64_t by_state[HEALTH_STATES] = { 0 }, free_bytes = 0, total_bytes = 0, fragments = 0;
    unsigned domains = 0;
    struct vs_json *j = vs_json_object();

    for (unsigned i = 0; i < count; i++) {
        bool new_domain = rows[i].now.state == HEALTH_UP;

        by_state[rows[i].now.state]++;
        if (rows[i].now.state == HEALTH_GONE)
            continue;
        free_bytes += rows[i].now.state == HEALTH_UP ? rows[i].now.free_bytes : 0;
        total_bytes += rows[i].now.total_bytes;
        fragments += rows[i].now.fragments;
        for (unsigned k = 0; new_domain && k < i; k++)
            new_domain = rows[k].now.state != HEALTH_UP ||
                         strcmp(rows[k].node.domain, rows[i].node.domain) != 0;
        domains += new_domain;
    }
    vs_json_set_u64(j, "nodes", count - by_state[HEALTH_GONE]);
    for (unsigned s = 0; s < HEALTH_STATES; s++)
        vs_json_set_u64(j, health_state_text((enum health_state)s), by_state[s]);
    vs_json_set_u64(j, "domains_up", domains);
    vs_json_set_u64(j, "free_bytes", free_bytes);
    vs_json_set_u64(j, "total_bytes", total_bytes);
    vs_json_set_u64(j, "fragments", fragments);
    http_reply_json(q, 200, j);
}

void meta_nodes_run(struct http_req *q)
{
    struct meta_server *m = http_req_arg(q);
    const char *which = http_req_tail(q);
    struct meta_nodes_row *rows = calloc(META_NODES_ROWS_MAX, sizeof(*rows));
    unsigned count;

    if (rows == NULL) {
        http_reply_error(q, 503, "busy", "Out of memory; retry in a second.");
        return;
    }
    count = meta_nodes_list(m->nodes, rows, META_NODES_ROWS_MAX);
    if (strcmp(which, "all") == 0)
        list_reply(m, q, rows, count, false);
    else if (strcmp(which, "healthy") == 0)
        list_reply(m, q, rows, count, true);
    else if (strcmp(which, "health-summary") == 0)
        summary_reply(q, rows, count);
    else
        http_reply_error(q, 404, "path",
                         "Not found: /nodes/%.100s; use all, healthy or health-summary.", which);
    free(rows);
}
