/* workers_route: POST /run-workers, by which a daemon finishes its background work now
 * (vs_workers_run()). A mount sends it for its request of that name.
 *
 * Happy path: 200 with {"ok": true} when all workers are idle. Failure: 503 `busy` names the worker
 * that has not finished in time, or says that another such request runs.
 *
 * Threads: the server's; the wait has a thread of its own. */
#ifndef VS_COMMON_HTTP_WORKERS_ROUTE_H
#define VS_COMMON_HTTP_WORKERS_ROUTE_H

#include "common/http/server.h"

#define WORKERS_ROUTE_PATH "/run-workers"
#define WORKERS_ROUTE_MS   50000 /* VSTACK_MIN_TIMEOUT raises it. */

void workers_route_run(struct http_req *q);

#endif
