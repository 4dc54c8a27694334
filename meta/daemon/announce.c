/* announce: sends PUT /metas to each silent node in turn. */
#include "meta/daemon/announce.h"

#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/base/json.h"
#include "common/cluster/member_file.h"
#include "common/http/one_request.h"
#include "common/os/worker.h"
#include "meta/daemon/nodes.h"
#include "meta/daemon/server.h"
#include "node/remote/wire.h"

#include <stdio.h>
#include <stdlib.h>

#define PAUSE_NS   (2 * VS_NS_PER_S)
#define REQUEST_MS 2000

struct meta_announce {
    struct meta_server *m;
    struct vs_worker turn;
    struct one_request ask;
};

static char *announcement(const struct vs_id *cluster, const struct member_set *set)
{
    struct vs_json *j = vs_json_object();
    char *text;

    vs_json_set_id(j, "cluster", cluster);
    member_set_to_json(set, j);
    text = vs_json_print(j, false);
    vs_json_free(j);
    return text;
}

/* The result is ignored: the node's registration is the acknowledgement. */
static void send_to(struct meta_announce *a, const struct ns_node *node, const char *text)
{
    char name[HTTP_MEMBER_BYTES], why[VS_WHY_BYTES], body[16];
    const struct one_question q = { .origin = node->path,
                                    .member = name,
                                    .method = HTTP_PUT,
                                    .path = NODE_METAS_PATH,
                                    .text = text,
                                    .timeout_ms = REQUEST_MS };

    snprintf(name, sizeof(name), "node/%s", node->name);
    (void)one_request_ask(&a->ask, &q, body, sizeof(body), why);
}

static void announce(struct vs_worker *p)
{
    struct meta_announce *a = vs_container_of(p, struct meta_announce, turn);
    VS_AUTO_FREE struct meta_nodes_row *rows = NULL;
    VS_AUTO_FREE char *text = NULL;
    struct member_set set;
    unsigned count;

    /* Nodes never use the list of epoch 1. */
    if (!meta_peers_leads(&a->m->peers) || !meta_peers_publish(&a->m->peers, &set) ||
        set.epoch <= 1)
        return;
    rows = calloc(META_NODES_ROWS_MAX, sizeof(*rows));
    text = announcement(&a->m->meta->cluster, &set);
    if (rows == NULL || text == NULL)
        return;
    count = meta_nodes_list(a->m->nodes, rows, META_NODES_ROWS_MAX);
    for (unsigned i = 0; i < count; i++)
        if (rows[i].now.state == HEALTH_SUSPECT || rows[i].now.state == HEALTH_DOWN)
            send_to(a, &rows[i].node, text);
}

int meta_announce_start(struct meta_announce **ret, struct meta_server *m)
{
    struct meta_announce *a;
    int r;

    *ret = NULL;
    if (m->peers.replica == NULL)
        return 0;
    a = calloc(1, sizeof(*a));
    if (a == NULL)
        return -ENOMEM;
    a->m = m;
    r = one_request_open(&a->ask);
    if (r < 0) {
        meta_announce_stop(a);
        return r;
    }
    vs_worker_start(&a->turn, "vs-announce", PAUSE_NS, PAUSE_NS, announce);
    *ret = a;
    return 0;
}

void meta_announce_stop(struct meta_announce *a)
{
    if (a == NULL)
        return;
    one_request_cancel(&a->ask);
    vs_worker_stop(&a->turn);
    one_request_close(&a->ask);
    free(a);
}
