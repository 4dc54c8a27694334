/* node: the record of a storage node in the metadata. An entry of the journal writes it. It does
 * not say whether the node is up (meta/model/health.h does).
 *
 * Pure. */
#ifndef VS_META_MODEL_NODE_H
#define VS_META_MODEL_NODE_H

#include "common/base/id.h"
#include "common/base/node_set.h"
#include <stdint.h>

#define NS_NODES_MAX          NODES_MAX
/* Limit before cluster format 4. Removed nodes are not counted. */
#define NS_NODES_FORMAT_3_MAX 64
/* highest number of a node; a number is never used for another node */
#define NS_NODE_NUMBER_MAX    ((unsigned)NODES_MAX)

enum ns_node_state {
    NS_NODE_IN = 0,
    NS_NODE_DRAINING = 1, /* The node gets no new data and is being emptied. */
    /* The node was removed for ever: its number, name and uuid are never used again. */
    NS_NODE_GONE = 2,
};

/* A NODE_PUT with number 0 comes from a node that registers itself when it starts. If its store is
 * known, it keeps number and state and only gets the new address. Otherwise it gets the next
 * number. */
struct ns_node {
    uint32_t node;     /* number of the node; the first is 1 */
    struct vs_id uuid; /* uuid of its store */
    char name[64];     /* name of the node, such as "n1" */
    char domain[64];   /* name of its failure domain */
    /* URL of the node, or the directory of a store on the mount's own machine */
    char path[256];
    uint8_t state;           /* enum ns_node_state */
    uint64_t capacity_bytes; /* size of its disk; 0 when unknown */
};

#endif
