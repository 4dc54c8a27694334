/* workers_route: waits for the workers on a thread that may block. */
#include "common/http/workers_route.h"
#include "common/base/clock.h"
#include "common/base/json.h"
#include "common/os/min_timeout.h"
#include "common/os/thread.h"
#include "common/os/worker.h"
#include <stdatomic.h>

static _Atomic bool is_running; /* limits the threads to one */

static void *run_main(void *q)
{
    const int64_t until_ns =
        vs_now_ns(&vs_clock_system) + vs_timeout_ms(WORKERS_ROUTE_MS) * VS_NS_PER_MS;
    const char *busy;
    const int r = vs_workers_run(until_ns, &busy);
    struct vs_json *j;

    is_running = false;
    if (r < 0) {
        http_reply_error(q, 503, "busy", "The worker %s has not finished.", busy);
        return NULL;
    }
    j = vs_json_object();
    vs_json_set_bool(j, "ok", true);
    http_reply_json(q, 200, j);
    return NULL;
}

void workers_route_run(struct http_req *q)
{
    pthread_t thread;

    if (atomic_exchange(&is_running, true)) {
        http_reply_error(q, 503, "busy", "Another request runs the workers.");
    } else if (vs_thread_start(&thread, run_main, q) == 0) {
        pthread_detach(thread);
    } else {
        is_running = false;
        http_reply_error(q, 503, "busy", "No thread can be started.");
    }
}
