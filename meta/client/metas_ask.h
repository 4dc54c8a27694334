/* metas_ask: requests the state of all metadata replicas of a cluster, and the list of its storage
 * nodes.
 *
 * Happy path: all replicas are asked for /health at the same time. One of them then sends the list
 * of nodes page by page: the leader if it answers, otherwise any other. Failure: a replica that
 * does not answer, or is another one than expected, is listed with the reason. The wait always ends
 * at its deadline. Each replica decides itself which nodes are up (docs/API.md), so no majority is
 * needed for the answer.
 *
 * Threads: any that may block, except those of the HTTP client. */
#ifndef VS_META_CLIENT_METAS_ASK_H
#define VS_META_CLIENT_METAS_ASK_H

#include "common/base/json.h"
#include "common/cluster/json.h"
#include "common/http/client.h"
#include "meta/client/ending.h"
#include "meta/client/repair_report.h"
#include <stdbool.h>

#define METAS_ASK_MS       1500 /* time for one answer */
#define METAS_ASK_NODES_MS 3000 /* time for all pages of one replica */

/* The state of one replica, as it reports it. The caller fills in `id` and `url`; `url` is "" if
 * the replica was never started. */
struct meta_replica_status {
    char id[CLUSTER_ID_BYTES], url[CLUSTER_URL_BYTES];
    bool reachable; /* whether the expected replica of this cluster has answered */
    char role[16];  /* "leader", "follower", "alone", or "" when unknown */
    char why[128];  /* reason why it is not reachable */
    bool is_full;   /* whether the disk of its metadata is full */
    bool has_applied;
    uint64_t applied;            /* last slot of the journal that it has applied */
    struct repair_report repair; /* progress of the repair; only the leader reports it */
    struct ending ending;        /* certificates that end soon */
};

/* Ask `count` replicas, at most CLUSTER_METAS_MAX. */
void metas_ask(struct http_client *client, const struct vs_id *cluster,
               struct meta_replica_status *metas, unsigned count);

/* Make a JSON array with id, url, state, role, applied, full and why of each replica. *ret_up is
 * the number of replicas that answered. */
struct vs_json *metas_ask_json(const struct meta_replica_status *metas, unsigned count,
                               unsigned *ret_up);

/* Add what the replicas say of certificates that end soon to the state of a cluster. */
void metas_ask_ending(const struct meta_replica_status *metas, unsigned count,
                      struct vs_json *state);

/* Write a sentence that says what to do: if only `up` of `count` replicas answer, which is no
 * majority; or if `missing` replicas do not answer, but a majority does. */
void metas_no_majority_text(unsigned up, unsigned count, char *text, size_t cap);
void metas_missing_text(unsigned missing, char *text, size_t cap);

/* Write the sentence about the first replica whose disk is full. False: there is none. */
bool metas_full_text(const struct meta_replica_status *metas, unsigned count, char *text,
                     size_t cap);

/* Read the list of nodes (meta/client/nodes_report.h) from a replica that has answered metas_ask().
 * -VS_EDOWN: none has; -EBADMSG: its list is invalid; -ETIMEDOUT; errors of http_client. */
int metas_ask_nodes(struct http_client *client, const struct meta_replica_status *metas,
                    unsigned count, struct vs_json **ret_nodes,
                    const struct meta_replica_status **ret_by);

#endif
