/* removal: checks that no file depends on nodes that are about to be removed or replaced.
 *
 * Happy path: every chunk with a fragment on one of them has k fragments that other nodes list as
 * intact now. A placement alone is no evidence, because a repair may be unfinished. A chunk that
 * could not be read even if all missing nodes came back does not count, nor does one that belongs
 * to no file, such as the metadata snapshot. Failure: a node that cannot be listed counts as
 * missing, and an error of the metadata fails the check.
 *
 * Threads: any that may block. The check reads the placement of every chunk. */
#ifndef VS_META_INVENTORY_REMOVAL_H
#define VS_META_INVENTORY_REMOVAL_H

#include "common/base/err.h"
#include "meta/client/client.h"
#include "node/store/store_set.h"

struct removal {
    struct meta_client *meta;
    struct store_set *stores; /* NULL: connect to the nodes at their addresses */
    /* All nodes of the metadata, and their health. Those that are down are not listed. */
    const struct ns_node *nodes;
    const struct health_now *now;
    unsigned count;
    struct node_set leaving; /* indexes of `nodes` */
    const char *subject;     /* what leaves, for the message: a node or a machine */
};

/* 0: no file needs these nodes. -VS_ELOST: some do, and `why` names them. After other errors `why`
 * is a sentence, too. */
int removal_check(const struct removal *r, char why[VS_WHY_BYTES]);

/* Ask a node of a cluster how many fragments it holds now. -VS_EDOWN: it does not respond, or its
 * disk is down. After an error, *ret is unchanged. */
int removal_count_fragments(const struct ns_node *node, uint64_t *ret);
/* chunk_store_set_removed() for a node of a cluster. */
int removal_set_mark(const struct ns_node *node, bool is_removed);

#endif
