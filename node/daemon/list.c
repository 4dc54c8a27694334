/* list: DELETE of a fragment, and the list of all fragments.
 *
 * Happy path: a DELETE is answered with 204 once it is durable; a list is a page of keys in
 * ascending order, one per line. Failure modes: those of the store; an `after` that is not a key
 * and a `max` out of its range are answered with 400. */
#include "node/daemon/tickets.h"

#include "common/base/err.h"
#include "common/base/list.h"
#include "common/os/conf.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- deleting a fragment ---- */

struct delete_req {
    struct node_req req; /* must be the first member */
    struct store_del del;
};

static void delete_done(struct store_del *d)
{
    struct delete_req *r = vs_container_of(d, struct delete_req, del);

    if (d->status < 0)
        node_reply_err(&r->req, d->status);
    else
        http_reply(r->req.q, 204, NULL, "", 0);
}

static void delete_go(struct http_req *q)
{
    struct delete_req *r = http_req_state(q);

    r->del.key = r->req.key;
    r->del.done = delete_done;
    chunk_store_del(r->req.node->store, &r->del);
}

void node_delete_run(struct http_req *q)
{
    struct delete_req *r = node_req_new(q, sizeof(struct delete_req), NODE_OP_DELETE, true);

    if (r != NULL && node_tickets_allow(&r->req, TICKET_DELETE))
        node_req_go(&r->req, delete_go);
}

/* ---- listing fragments ---- */

struct list_req {
    struct node_req req; /* must be the first member */
    struct store_list list;
    char *text; /* part of the request's memory, like the keys before it */
};

static void list_done(struct store_list *l)
{
    struct list_req *r = vs_container_of(l, struct list_req, list);
    char *pos = r->text;

    if (l->status < 0) {
        node_reply_err(&r->req, l->status);
        return;
    }
    for (uint32_t i = 0; i < l->keys_count; i++) {
        frag_key_to_text(&l->keys[i], pos);
        pos += strlen(pos);
        if (l->sizes != NULL && l->sizes[i] > 0)
            pos += snprintf(pos, NODE_LIST_LINE_BYTES - FRAG_KEY_TEXT_BYTES, " %u", l->sizes[i]);
        *pos++ = '\n';
    }
    http_reply_lent(r->req.q, 200, "text/plain", r->text, (size_t)(pos - r->text));
}

/* Read the arguments of the query. If this returns false, the request has been answered. */
static bool query_take(struct list_req *r)
{
    const char *after = http_req_query(r->req.q, "after"), *max = http_req_query(r->req.q, "max");
    const char *damaged = http_req_query(r->req.q, "damaged");
    const char *memory = http_req_query(r->req.q, "memory");
    uint64_t n = NODE_LIST_MAX;

    if (after != NULL && after[0] != '\0' && frag_key_from_text(after, &r->list.after) < 0) {
        node_reply_error(
            r->req.q, -EINVAL,
            "'%.64s' is not a fragment name; set after to the last line of the previous page.",
            after);
        return false;
    }
    if (max != NULL && vs_conf_number(max, 1, NODE_LIST_MAX, &n) < 0) {
        node_reply_error(r->req.q, -EINVAL, "The limit max must be 1 to %u lines, not '%.32s'.",
                         NODE_LIST_MAX, max);
        return false;
    }
    r->list.keys_max = (uint32_t)n;
    r->list.damaged_only = damaged != NULL && strcmp(damaged, "1") == 0;
    r->list.intact_only = damaged != NULL && strcmp(damaged, "0") == 0;
    r->list.from_memory = memory != NULL && strcmp(memory, "1") == 0;
    return true;
}

static void list_go(struct http_req *q)
{
    struct list_req *r = http_req_state(q);
    const char *sizes = http_req_query(q, "sizes");
    size_t keys_bytes, sizes_bytes;

    if (!query_take(r))
        return;
    keys_bytes = r->list.keys_max * sizeof(struct frag_key);
    sizes_bytes = r->list.keys_max * sizeof(*r->list.sizes);
    r->list.keys =
        http_req_memory(q, keys_bytes + sizes_bytes + r->list.keys_max * NODE_LIST_LINE_BYTES);
    if (r->list.keys == NULL) {
        node_reply_err(&r->req, -EAGAIN);
        return;
    }
    if (sizes != NULL && strcmp(sizes, "1") == 0)
        r->list.sizes = memset(r->list.keys + r->list.keys_max, 0, sizes_bytes);
    r->text = (char *)r->list.keys + keys_bytes + sizes_bytes;
    r->list.done = list_done;
    chunk_store_list(r->req.node->store, &r->list);
}

void node_list_run(struct http_req *q)
{
    struct list_req *r = node_req_new(q, sizeof(struct list_req), NODE_OP_LIST, false);

    if (r != NULL)
        node_req_go(&r->req, list_go);
}
