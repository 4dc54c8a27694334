/* routes: the routes of a storage node (docs/API.md), and what all of them do: read the key
 * from the path, count the request, and turn errors into sentences.
 *
 * Happy path: a request gets its state at its beginning, becomes a request to the store, and is
 * answered from the store's callback. Failure modes: each error code of the store has its HTTP
 * status, its word and its sentence here. */
#include "node/daemon/node.h"

#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/http/workers_route.h"
#include "node/daemon/mark_route.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void ping_run(struct http_req *q);
static void health_run(struct http_req *q);
static void scrub_run(struct http_req *q);
static void acknowledge_run(struct http_req *q);
static void mark_removed_run(struct http_req *q);
static void mark_in_use_run(struct http_req *q);
static void raise_version_run(struct http_req *q);

const struct http_route node_routes[] = {
    { .path = NODE_PING_PATH,
      .callers = HTTP_ROLE_ANY,
      .methods = HTTP_GET | HTTP_HEAD,
      .quick = true,
      .run = ping_run },
    { .path = NODE_HEALTH_PATH,
      .callers = HTTP_ROLE_ANY,
      .methods = HTTP_GET | HTTP_HEAD,
      .quick = true,
      .run = health_run },
    { .path = NODE_METRICS_PATH,
      .callers = HTTP_ROLE_ANY,
      .methods = HTTP_GET | HTTP_HEAD,
      .quick = true,
      .run = node_metrics_run },
    { .path = NODE_FAULTS_PATH,
      .callers = HTTP_ROLE_CLIENT,
      .methods = HTTP_GET,
      .quick = true,
      .run = node_faults_run },
    { .path = NODE_FAULTS_PATH,
      .callers = HTTP_ROLE_CLIENT,
      .methods = HTTP_PUT,
      .quick = true,
      .body_bytes_max = NODE_FAULTS_BYTES_MAX,
      .run = node_faults_run },
    { .path = NODE_CHUNK_PATH,
      .callers = HTTP_ROLE_CLIENT | HTTP_ROLE_META,
      .methods = HTTP_PUT,
      .body_bytes_max = FRAG_BYTES_MAX,
      .begin = node_put_begin,
      .body = node_put_body,
      .run = node_put_run,
      .end = node_put_end },
    { .path = NODE_CHUNK_PATH,
      .callers = HTTP_ROLE_CLIENT | HTTP_ROLE_VIEWER | HTTP_ROLE_META,
      .methods = HTTP_GET | HTTP_HEAD,
      .run = node_get_run,
      .end = node_get_end },
    { .path = NODE_CHUNK_PATH,
      .callers = HTTP_ROLE_CLIENT | HTTP_ROLE_META,
      .methods = HTTP_DELETE,
      .run = node_delete_run,
      .end = node_req_end },
    { .path = NODE_SCRUB_PATH,
      .callers = HTTP_ROLE_CLIENT,
      .methods = HTTP_POST,
      .run = scrub_run },
    { .path = WORKERS_ROUTE_PATH,
      .callers = HTTP_ROLE_CLIENT,
      .methods = HTTP_POST,
      .run = workers_route_run },
    { .path = NODE_ACKNOWLEDGE_PATH,
      .callers = HTTP_ROLE_CLIENT,
      .methods = HTTP_POST,
      .run = acknowledge_run },
    { .path = NODE_MARK_REMOVED_PATH,
      .callers = HTTP_ROLE_CLIENT | HTTP_ROLE_META,
      .methods = HTTP_POST,
      .run = mark_removed_run },
    { .path = NODE_MARK_IN_USE_PATH,
      .callers = HTTP_ROLE_CLIENT | HTTP_ROLE_META,
      .methods = HTTP_POST,
      .run = mark_in_use_run },
    { .path = NODE_RAISE_VERSION_PATH,
      .callers = HTTP_ROLE_CLIENT | HTTP_ROLE_META,
      .methods = HTTP_POST,
      .run = raise_version_run },
    { .path = NODE_METAS_PATH,
      .callers = HTTP_ROLE_META,
      .methods = HTTP_PUT,
      .body_bytes_max = NODE_METAS_BYTES_MAX,
      .run = node_metas_run },
    { .path = NODE_LIST_PATH,
      .callers = HTTP_ROLE_ANY,
      .methods = HTTP_GET,
      .run = node_list_run,
      .end = node_req_end },
};
const unsigned node_routes_count = sizeof(node_routes) / sizeof(node_routes[0]);

/* ---- the state of a request ---- */

/* Check that the request is meant for this node and this store, if it names them. Another process
 * may have the port by now, or the node a new disk. */
static bool is_for_this_node(struct http_req *q, const struct node *node)
{
    const char *name = http_req_header(q, NODE_HEADER_NODE);
    const char *store = http_req_header(q, NODE_HEADER_STORE);
    char uuid[VS_ID_TEXT_BYTES];

    vs_id_to_text(&node->uuid, uuid);
    if (name == NULL || strcmp(name, node->name) == 0) {
        if (store == NULL || strcmp(store, uuid) == 0)
            return true;
        http_reply_header(q, NODE_HEADER_ERROR, "other-store");
        http_reply_error(q, 421, "other-store",
                         "The uuid of node %s is %s, and the request is for %.64s; was its disk "
                         "replaced?",
                         node->name, uuid, store);
        return false;
    }
    http_reply_header(q, NODE_HEADER_ERROR, "other-node");
    http_reply_error(q, 421, "other-node",
                     "This is node %s, and the request is for node %.64s; look up the address of "
                     "that node.",
                     node->name, name);
    return false;
}

void *node_req_new(struct http_req *q, size_t bytes, enum node_op op, bool keyed)
{
    struct node *node = http_req_arg(q);
    struct node_req *r;
    struct frag_key key = { 0 };

    if (!is_for_this_node(q, node))
        return NULL;
    if (keyed && frag_key_from_text(http_req_tail(q), &key) < 0) {
        node_reply_error(q, -EINVAL,
                         "'%.64s' is not a fragment name; expected the chunk id (32 hex digits), "
                         "fragment number and generation (from 1): %s%032d.0.1",
                         http_req_tail(q), NODE_CHUNK_PATH, 0);
        return NULL;
    }
    r = calloc(1, bytes);
    if (r == NULL) {
        node_reply_error(q, -ENOMEM, "Node %s is out of memory.", node->name);
        return NULL;
    }
    *r = (struct node_req){ .node = node, .q = q, .key = key, .op = op };
    http_req_set_state(q, r);
    return r;
}

void node_req_go(struct node_req *r, http_req_fn *go)
{
    inject_request(r->node->inject, r->q, false, go, &r->fault);
}

void node_req_carry(struct node_req *r, uint64_t bytes, http_req_fn *go)
{
    inject_payload(r->node->inject, r->q, bytes, &r->fault, go);
}

static void report_go(struct http_req *q, http_req_fn *go)
{
    const struct node *node = http_req_arg(q);
    struct inject_verdict ignored; /* A report has no payload that this could concern. */

    inject_request(node->inject, q, true, go, &ignored);
}

static void ping_run(struct http_req *q)
{
    report_go(q, node_ping_run);
}

static void health_run(struct http_req *q)
{
    report_go(q, node_health_run);
}

static void acknowledge_run(struct http_req *q)
{
    struct node *node = http_req_arg(q);
    int r;

    if (!is_for_this_node(q, node))
        return;
    r = chunk_store_acknowledge(node->store);
    if (r == -EOPNOTSUPP)
        http_reply_error(q, 409, "no-disk", "Node %s is a bucket.", node->name);
    else if (r < 0)
        node_reply_error(q, r, "Node %s is down; see its log.", node->name);
    else
        http_reply(q, 204, NULL, "", 0);
}

static void mark_removed_run(struct http_req *q)
{
    if (is_for_this_node(q, http_req_arg(q)))
        node_mark_run(q, NODE_MARK_REMOVED);
}

static void mark_in_use_run(struct http_req *q)
{
    if (is_for_this_node(q, http_req_arg(q)))
        node_mark_run(q, NODE_MARK_IN_USE);
}

static void raise_version_run(struct http_req *q)
{
    if (is_for_this_node(q, http_req_arg(q)))
        node_mark_run(q, NODE_MARK_RAISED);
}

static void scrub_run(struct http_req *q)
{
    struct node *node = http_req_arg(q);
    int r;

    if (!is_for_this_node(q, node))
        return;
    r = chunk_store_scrub(node->store);
    if (r == -EOPNOTSUPP)
        http_reply_error(q, 409, "no-scrub",
                         "Node %s does not scrub: it is a bucket, or its --scrub-rate is 0.",
                         node->name);
    else if (r < 0)
        node_reply_error(q, r, "Node %s is down; see its log.", node->name);
    else
        http_reply(q, 204, NULL, "", 0);
}

void node_req_end(struct http_req *q)
{
    struct node_req *r = http_req_state(q);
    int status = http_req_sent_status(q);
    struct node_metrics *m;

    if (r == NULL)
        return;
    m = &r->node->metrics;
    if (status == 0)
        vs_counter_add(&m->op[r->op].lost, 1);
    else if (status >= 400)
        vs_counter_add(&m->op[r->op].failed, 1);
    if (status >= 200 && status < 300) {
        vs_histogram_add(&m->op[r->op].latency,
                         vs_now_ns(&vs_clock_system) - http_req_started_ns(q));
        vs_counter_add(r->op == NODE_OP_PUT ? &m->put_bytes : &m->get_bytes, r->bytes);
    }
    free(r);
}

/* ---- errors ---- */

void node_reply_error(struct http_req *q, int err, const char *fmt, ...)
{
    char sentence[512];
    va_list args;

    va_start(args, fmt);
    vsnprintf(sentence, sizeof(sentence), fmt, args);
    va_end(args);
    http_reply_header(q, NODE_HEADER_ERROR, node_error_word(err));
    http_reply_error(q, (int)node_http_status(err), node_error_word(err), "%s", sentence);
}

/* Answer with the store's own reason for being down or read-only, or, if it gives none, with
 * `otherwise`. */
static void reply_store_why(struct node_req *r, int err, const char *otherwise)
{
    struct store_health h;

    chunk_store_health(r->node->store, &h);
    node_reply_error(r->q, err, "Node %s: %s", r->node->name, h.why[0] != '\0' ? h.why : otherwise);
}

void node_reply_err(struct node_req *r, int err)
{
    const char *name = r->node->name;
    char key[FRAG_KEY_TEXT_BYTES];

    frag_key_to_text(&r->key, key);
    switch (err) {
    case -ENOENT:
        node_reply_error(r->q, err, "Node %s has no fragment %s.", name, key);
        break;
    case -VS_EEXISTS_OTHER:
        node_reply_error(r->q, err,
                         "Node %s already has fragment %s with different content, and fragments "
                         "are immutable; write it with another generation.",
                         name, key);
        break;
    case -ENOSPC:
        node_reply_error(r->q, err,
                         "Node %s is full: only the reserve of %u %% is left. Reading and "
                         "deleting work; delete files, or add a node.",
                         name, r->node->reserve_percent);
        break;
    case -VS_ECORRUPT:
        node_reply_error(r->q, err,
                         "Fragment %s on node %s is damaged; read the chunk from other nodes, and "
                         "write the fragment again.",
                         key, name);
        break;
    case -EINVAL:
        node_reply_error(r->q, err,
                         "The description of fragment %s is invalid: its number, redundancy and "
                         "length must agree; compare its name, X-Vstack-Record and the body.",
                         key);
        break;
    case -EROFS:
        reply_store_why(r, err, "Reads and deletes work; writes are refused.");
        break;
    case -VS_EDOWN:
        reply_store_why(r, err, "The node is down.");
        break;
    default:
        node_reply_error(r->q, err, "Node %s is overloaded (%s); retry in a second.", name,
                         vs_err_text(err));
    }
}

void node_reply_table_crc(struct http_req *q, uint32_t table_crc)
{
    char text[FRAG_CRCS_TEXT_BYTES];

    frag_crcs_to_text(&table_crc, 1, text);
    http_reply_header(q, NODE_HEADER_TABLE_CRC, text);
}

void node_reply_table(struct http_req *q, const uint32_t crc[], uint32_t payload_bytes)
{
    char table[FRAG_CRCS_TEXT_BYTES];

    frag_crcs_to_text(crc, frag_blocks(payload_bytes), table);
    if (payload_bytes > 0)
        http_reply_header(q, NODE_HEADER_TABLE, table);
    node_reply_table_crc(q, frag_table_crc(crc, frag_blocks(payload_bytes)));
}
