/* nodes: the storage nodes as one metadata replica sees them. The registered nodes are in the
 * journal and the same on all replicas; each replica decides itself which of them are up
 * (meta/model/health.h).
 *
 * Happy path: a node registers when it starts, which makes a journal entry only if it is new or its
 * address or size has changed. Then it sends a heartbeat each second, which is answered from
 * memory. The list of registered nodes is read again each second. Failure: without a majority no
 * node can register, and everything else continues with the last list. A replica that starts
 * reports no node as down before it has waited for heartbeats for HEALTH_DOWN_MS.
 *
 * Threads: any. meta_nodes_register() and meta_nodes_put() wait for the metadata, the others never
 * wait. */
#ifndef VS_META_DAEMON_NODES_H
#define VS_META_DAEMON_NODES_H

#include "common/base/clock.h"
#include "common/base/err.h"
#include "meta/client/client.h"
#include "meta/inventory/node_admin.h"

#define META_NODES_REFRESH_MS 1000
#define META_NODES_ROWS_MAX   NS_NODE_NUMBER_MAX

struct meta_nodes;

/* `meta` must stay valid until the stop. `clock` may be NULL for the system's clock. -ENOMEM,
 * -EAGAIN. */
int meta_nodes_start(struct meta_nodes **ret, struct meta_client *meta,
                     const struct vs_clock *clock);
void meta_nodes_stop(struct meta_nodes *n); /* NULL is allowed. */

struct meta_nodes_row {
    struct ns_node node;
    struct health_now now;
    struct store_health report; /* from its last heartbeat */
    uint64_t started_ms;        /* when its process started, since 1970; 0 if unknown */
    uint64_t silent_ms;         /* time since its last message, without pauses of this replica */
};

/* A node has started. `said` has its name, uuid, domain, path (its URL) and capacity_bytes. *ret is
 * its row in the list, and *ret_boot the number that its heartbeats must have.
 *
 * Errors  -EEXIST the name belongs to another store, or the store to another name: *ret is that
 *         node; -ESTALE it was removed; -ENOBUFS too many; -EINVAL; -VS_EDOWN no majority */
int meta_nodes_register(struct meta_nodes *n, const struct ns_node *said,
                        const struct health_heartbeat *b, struct meta_nodes_row *ret,
                        uint32_t *ret_boot);

/* Note how long the registered node `number` has been running. */
void meta_nodes_note_uptime(struct meta_nodes *n, uint32_t number, uint64_t uptime_ms);

/* Take a heartbeat of the node `name`. `b->boot` is from the answer to its registration, and
 * b->node is not used. -ENOENT: the node, or this start of it, is unknown, so it must register;
 * -EEXIST: it has another store; -ESTALE: it was removed. */
int meta_nodes_heartbeat(struct meta_nodes *n, const char *name, const struct health_heartbeat *b,
                         struct meta_nodes_row *ret);

/* Drain a node, end its draining, or remove it for ever. -ENOENT: it is unknown; -EBUSY: it cannot
 * be removed, because it is neither drained and empty nor down; -VS_ELOST: files need it;
 * -ESTALE: it was removed; errors of the metadata. */
int meta_nodes_put(struct meta_nodes *n, const struct node_change *c, struct meta_nodes_row *ret,
                   char why[VS_WHY_BYTES]);

/* List up to `max` nodes, ordered by number, and return how many. */
unsigned meta_nodes_list(struct meta_nodes *n, struct meta_nodes_row *rows, unsigned max);

/* Fill in `nodes_now` of an answered META_NODES request. */
void meta_nodes_tell(struct meta_nodes *n, struct meta_req *r);

#endif
