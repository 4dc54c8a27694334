/* node: what the parts of the storage daemon share: its store, its name, its counters. Only for the
 * files of node/daemon. */
#ifndef VS_NODE_DAEMON_NODE_H
#define VS_NODE_DAEMON_NODE_H

#include "common/http/server.h"
#include "common/os/metrics.h"
#include "common/os/pinned_dir.h"
#include "node/daemon/inject.h"
#include "node/remote/wire.h"
#include "node/store/chunk_store.h"
#include "node/store/frag_text.h"
#include <stdatomic.h>

#define NODE_NAME_BYTES_MAX   63
#define NODE_DOMAIN_BYTES_MAX 127
#define NODE_FAULTS_BYTES_MAX 4096 /* longest body of a PUT /faults */
#define NODE_METAS_BYTES_MAX  4096 /* longest body of a PUT /metas */

enum node_op { NODE_OP_PUT, NODE_OP_GET, NODE_OP_HEAD, NODE_OP_DELETE, NODE_OP_LIST, NODE_OPS };

struct node_metrics {
    struct {
        /* time from the headers of a request to the last byte of the answer */
        struct vs_histogram latency;
        struct vs_counter failed; /* requests answered with a status of 400 or more */
        struct vs_counter lost;   /* requests whose client had gone, or was cut off */
    } op[NODE_OPS];
    struct vs_counter put_bytes, get_bytes; /* bytes of payload received and sent */
    struct vs_counter tickets_refused;
};

struct node_metas;
struct node_tickets;

struct node {
    char name[NODE_NAME_BYTES_MAX + 1];
    char domain[NODE_DOMAIN_BYTES_MAX + 1]; /* failure domain HOST/RACK; "" if not given */
    char data[256];                         /* path of the node's directory, for messages */
    struct pinned_dir dir; /* the same directory, for all access; locked. Unset for a bucket. */
    struct vs_id cluster, uuid;
    unsigned reserve_percent;
    struct chunk_store *store;
    /* The store is a superblock store, so the state of its scrub is known. */
    bool superblocks;
    struct http_server *http;     /* set before the first request is answered */
    struct inject *inject;        /* makes faults on purpose; NULL if that is not allowed */
    struct node_tickets *tickets; /* NULL: clients need no tickets (node/daemon/tickets.h) */
    struct node_metas *metas;     /* private to node/daemon/metas.c */
    /* number of this node in the metadata; 0 before it has registered */
    _Atomic uint32_t number;
    int64_t started_ns; /* monotonic time of the start */
    struct node_metrics metrics;
};

/* Return the path by which the node's own files are accessed. */
static inline const char *node_dir(const struct node *node)
{
    return node->dir.path[0] != '\0' ? node->dir.path : node->data;
}

/* The state of one request from its start to its end, when it is freed. The request to the store
 * follows it in memory. */
struct node_req {
    struct node *node;
    struct http_req *q;
    struct frag_key key;
    enum node_op op;
    uint64_t bytes; /* bytes of payload, received or sent */
    struct inject_verdict fault;
};

/* The routes of a node, served by http_server with the struct node as its argument. */
extern const struct http_route node_routes[];
extern const unsigned node_routes_count;

/* ---- node/daemon/routes.c ---- */

/* Make the state of a request: `bytes` in all, zeroed, with a struct node_req first. If `keyed`,
 * the key is read from the path. NULL means that the request was not valid or was meant for another
 * node, and has been answered. */
void *node_req_new(struct http_req *q, size_t bytes, enum node_op op, bool keyed);
/* Continue with go(q), now or later, unless a fault that is made on purpose prevents it. */
void node_req_go(struct node_req *r, http_req_fn *go);
/* Continue with go(q) when `bytes` of payload, received or sent, have passed an emulated slow line.
 * A fault that is made on purpose may prevent it. */
void node_req_carry(struct node_req *r, uint64_t bytes, http_req_fn *go);
/* Count the request in the metrics and free its state. */
void node_req_end(struct http_req *q);
/* Answer with an error of the store: status, word, and a sentence about the fragment. */
void node_reply_err(struct node_req *r, int err);
/* Answer with an error and a sentence. */
void node_reply_error(struct http_req *q, int err, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Add the headers that describe a payload: the checksum of its CRC table, and the table itself. */
void node_reply_table_crc(struct http_req *q, uint32_t table_crc);
void node_reply_table(struct http_req *q, const uint32_t crc[], uint32_t payload_bytes);

/* ---- node/daemon/put.c, get.c, list.c, report.c, inject_route.c, metas_route.c ---- */

void node_put_begin(struct http_req *q);
void node_put_body(struct http_req *q, const void *bytes, size_t len);
void node_put_run(struct http_req *q);
void node_put_end(struct http_req *q);
void node_get_run(struct http_req *q); /* serves GET and HEAD */
void node_get_end(struct http_req *q);
void node_delete_run(struct http_req *q);
void node_list_run(struct http_req *q);
void node_ping_run(struct http_req *q);
/* Return a number for the file system `device` that differs between machines. `host` names the
 * machine. */
uint64_t node_device(const char *host, uint64_t device);
/* Return the report that GET /health and the heartbeats share; the caller frees it. */
struct vs_json *node_report_new(const struct node *node, struct store_health *ret_health);
void node_health_run(struct http_req *q);
void node_metrics_run(struct http_req *q);
void node_faults_run(struct http_req *q);
void node_metas_run(struct http_req *q);

#endif
