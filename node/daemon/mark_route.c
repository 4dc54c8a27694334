/* mark_route: changes the mark on a thread that may wait for the disk or the bucket. */
#include "node/daemon/mark_route.h"

#include "common/base/err.h"
#include "common/os/thread.h"
#include "node/store/removed_mark.h"

static _Atomic bool is_running; /* limits the threads to one, even if the disk hangs */

static void reply(struct http_req *q, int r)
{
    const struct node *node = http_req_arg(q);

    if (r < 0)
        node_reply_error(q, r, "Node %s cannot change its mark: %s.", node->name, vs_err_text(r));
    else
        http_reply(q, 204, NULL, "", 0);
}

static void change_mark(struct http_req *q, bool is_removed)
{
    const struct node *node = http_req_arg(q);
    const int r = chunk_store_set_removed(node->store, is_removed);

    is_running = false;
    reply(q, r);
}

static void *set_mark(void *q)
{
    change_mark(q, true);
    return NULL;
}

static void *clear_mark(void *q)
{
    change_mark(q, false);
    return NULL;
}

void node_mark_run(struct http_req *q, bool is_removed)
{
    pthread_t thread;
    int r;

    if (atomic_exchange(&is_running, true)) {
        reply(q, -EAGAIN);
        return;
    }
    r = vs_thread_start(&thread, is_removed ? set_mark : clear_mark, q);
    if (r == 0) {
        pthread_detach(thread);
        return;
    }
    is_running = false;
    reply(q, r);
}
