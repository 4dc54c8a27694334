/* store_http: a chunk store that uses a storage node over HTTP.
 *
 * Happy path: one request of the vtable is one HTTP request (a listing: one per page); bytes go
 * from and into the caller's memory.
 * Failure: a request ends with -VS_EDOWN if the node cannot be reached, is late or sends an invalid
 * answer: nobody knows whether the request was carried out, and another store may answer. Answers
 * are limited to the caller's memory and compared with the request; the reader checks the bytes
 * with frag_verify(). An answer about a fragment that contradicts itself is -VS_ECORRUPT.
 *
 * Health comes from the node's own report, asked for at an interval, and at once when a request
 * could not reach the node. chunk_store_health() answers from memory, with the last report.
 *
 * Threads: the calls from any thread; callbacks on the executor of the HTTP client. */
#ifndef VS_NODE_REMOTE_STORE_HTTP_H
#define VS_NODE_REMOTE_STORE_HTTP_H

#include "common/http/client.h"
#include "node/store/chunk_store.h"

#define STORE_HTTP_NAME_BYTES 64

struct store_http_config {
    struct http_client *client; /* not owned; it was started with `exec` */
    /* not owned; it runs the callbacks and the timer of health requests */
    struct vs_exec *exec;
    const char *origin; /* address of the node, such as "http://127.0.0.1:8101" */
    /* Id of the node, or NULL if it is unknown. If another node answers at this address, its
     * answers are refused. */
    const char *name;
    /* Uuid of the node's store, or NULL if it is unknown. If the node has another store, because
     * its disk was emptied or replaced, its answers are refused. */
    const struct vs_id *store;
    /* For each field from here on, 0 means the default. vs_timeout_ms() raises the timeouts. */
    unsigned connections_max;    /* default 16 */
    unsigned connect_timeout_ms; /* default 1000 */
    /* time for a get or stat until the whole answer has arrived; default 10000 */
    unsigned get_timeout_ms;
    unsigned put_timeout_ms; /* time for a put or delete until it is durable; default 30000 */
    unsigned health_ms;      /* pause between health requests; default 1000 */
    /* A node without a health report for this time is down. Pages of a listing have the same limit.
     * Default 2000. */
    unsigned health_timeout_ms;
};

/* Make a store. The node need not be reachable. -EINVAL: origin, name or a limit is invalid;
 * -ENOBUFS, -ENOMEM. */
int store_http_new(struct chunk_store **ret, const struct store_http_config *config);

#endif
