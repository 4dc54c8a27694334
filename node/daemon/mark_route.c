/* mark_route: changes the mark on a thread that may wait for the disk or the bucket. */
#include "node/daemon/mark_route.h"

#include "common/base/err.h"
#include "common/os/thread.h"
#include "node/store/removed_mark.h"
#include "node/store/store_version.h"

static _Atomic bool is_running; /* limits the threads to one, even if the disk hangs */

static void reply(struct http_req *q, int r)
{
    const struct node *node = http_req_arg(q);

    if (r < 0)
        node_reply_error(q, r, "Node %s cannot change its mark: %s.", node->name, vs_err_text(r));
    else
        http_reply(q, 204, NULL, "", 0);
}

static enum node_mark running_mark; /* belongs to the request that has set `is_running` */

static void *change_mark(void *q)
{
    const struct node *node = http_req_arg(q);
    int r;

    if (running_mark == NODE_MARK_RAISED)
        r = chunk_store_raise_version(node->store);
    else
        r = chunk_store_set_removed(node->store, running_mark == NODE_MARK_REMOVED);
    is_running = false;
    reply(q, r);
    return NULL;
}

void node_mark_run(struct http_req *q, enum node_mark mark)
{
    pthread_t thread;
    int r;

    if (atomic_exchange(&is_running, true)) {
        reply(q, -EAGAIN);
        return;
    }
    running_mark = mark;
    r = vs_thread_start(&thread, change_mark, q);
    if (r == 0) {
        pthread_detach(thread);
        return;
    }
    is_running = false;
    reply(q, r);
}
