/* node_admin: adds, replaces, drains and removes storage nodes, in every kind of library.
 *
 * Happy path: the request is checked against the nodes in the metadata and their health. Then the
 * host of the node creates or releases it, and the metadata records the result. Fragments are
 * rebuilt and moved in the background (meta/repair/heal.h). Failure: `why` is a sentence, and
 * nothing has changed. A replaced node is removed only after its successor exists. No node is
 * removed or replaced while a file needs it (meta/inventory/removal.h). A removed node that can be
 * reached is marked (node/store/removed_mark.h); the state NS_NODE_IN clears that mark.
 *
 * Threads: any that may block. */
#ifndef VS_META_INVENTORY_NODE_ADMIN_H
#define VS_META_INVENTORY_NODE_ADMIN_H

#include "common/base/err.h"
#include "meta/inventory/removal.h"

/* With `place` alone a node is added, with `name` alone it gets `state`, and with both it is
 * replaced. If `place` holds the disk of a node that is down, that node is used again. */
struct node_change {
    const char *name;
    const char *place;  /* an existing, empty directory, or a bucket */
    const char *domain; /* failure domain of a new node; NULL: the default */
    enum ns_node_state state;
    const char *machine; /* that has `place`, for a host with several; otherwise NULL */
    bool is_dry_run;     /* for a new state: only check */
    bool gives_up_files; /* remove or replace the node even if files need it */
};

/* A view of the metadata, and the host that runs the nodes. A NULL operation is not needed. */
struct node_admin {
    struct meta_client *meta;
    const struct vs_clock *clock;
    void *host;
    /* Fill in the health of a node if the metadata does not. True: its disk is read-only. */
    bool (*observe)(void *host, const struct ns_node *node, struct health_now *ret);
    /* Say whether `place` holds the disk of this node; and use it there, with its fragments. */
    bool (*is_in)(void *host, const struct ns_node *node, const char *place);
    int (*attach)(void *host, struct ns_node *node, const char *place, char *why);
    /* Check c->place, and create a registered node there, or nothing. *node has an unused number
     * and name. The host may choose another name, or keep the identity of `old`, which is NULL
     * unless a node is replaced. */
    int (*create)(void *host, const struct node_change *c, const struct ns_node *old,
                  struct ns_node *node, char *why);
    /* The metadata has recorded the state of this node. */
    int (*apply)(void *host, const struct ns_node *node, char *why);
    struct store_set *stores; /* see struct removal */
};

/* Carry out a change; *ret is the new or changed node. -ENOENT: there is no such node; -ESTALE: it
 * was removed; -EBUSY: it is up and has fragments, or was not drained; -EEXIST: `place` holds
 * another node; -ENOBUFS: too many nodes; -VS_ELOST: files need it; errors of the host and of the
 * metadata. */
int node_admin_run(const struct node_admin *a, const struct node_change *c, struct ns_node *ret,
                   char why[VS_WHY_BYTES]);

/* chunk_store_set_removed() for a node of `stores`. -VS_EDOWN: it is down, or its disk hangs. */
int node_admin_mark_store(struct store_set *stores, uint32_t node, bool is_removed);

#endif
