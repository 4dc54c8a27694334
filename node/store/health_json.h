/* health_json: the report of a node (struct store_health) as JSON. A new fact about a node is added
 * here, and then reaches the mounts, the metadata replicas, and their lists of nodes.
 *
 * It has two layouts, both part of the interface (docs/API.md). A *message* comes from the node, in
 * GET /health and in heartbeats. A *row* is an item of a list of nodes, in `status` and GET /nodes.
 *
 * No I/O. Threads: any. */
#ifndef VS_NODE_STORE_HEALTH_JSON_H
#define VS_NODE_STORE_HEALTH_JSON_H

#include "common/base/json.h"
#include "node/store/store_health.h"

/* "up", "readonly" or "down" */
const char *store_state_text(enum store_state state);

/* Set the members of a message, except for `scrub`, which has details that only the node knows. */
void store_health_to_message(const struct store_health *h, struct vs_json *message);

/* Read a message. -EINVAL: the state or a number is missing or
 * invalid. *h has all other members even then. */
int store_health_from_message(const struct vs_json *message, struct store_health *h);

/* Set the members of a row that are the same for every observer. */
void store_health_to_row(const struct store_health *h, struct vs_json *row);

#endif
