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
#ifndef VS_META_REPORT_METAS_ASK_H
#define VS_META_REPORT_METAS_ASK_H

#include "common/base/json.h"
#include "common/base/version.h"
#include "common/cluster/json.h"
#include "common/cluster/member_set.h"
#include "common/http/client.h"
#include "meta/client/maintenance.h"
#include "meta/report/ending.h"
#include "meta/report/repair_report.h"

#define METAS_ASK_MS       1500 /* time for one answer */
#define METAS_SETTLE_MS    1000
#define METAS_ASK_NODES_MS 3000 /* time for all pages of one replica */

/* The state of one replica, as it reports it. The caller fills in `id` and `url`; `url` is "" if
 * the replica was never started. */
struct meta_replica_status {
    char id[CLUSTER_ID_BYTES], url[CLUSTER_URL_BYTES];
    bool reachable; /* whether the expected replica of this cluster has answered */
    char role[16];  /* "leader", "follower", "alone", or "" when unknown */
    char why[128];  /* reason why it is not reachable */
    bool is_full;   /* whether the disk of its metadata is full */
    /* negative: the write check of that disk has failed; -ETIMEDOUT: it has not returned */
    int disk_error;
    bool is_emptied;        /* it has lost its state, and was started with --new */
    bool has_other_history; /* it is refused, because the others have another history */
    bool has_other_format;  /* it responds, but is not `reachable` for that reason */
    bool leads;             /* it is the leader of a majority, or the only replica */
    bool has_leader;        /* it votes, and hears from a leader */
    bool is_in_step;        /* it also has applied what the leader had when the inquiry began */
    char version[VS_VERSION_BYTES]; /* of its program; "" if it reports none */
    uint64_t machine;               /* its device_machine(); 0 if it reports none */
    bool has_applied;
    uint64_t applied;            /* last slot of the journal that it has applied */
    struct repair_report repair; /* progress of the repair; only the leader reports it */
    struct ending ending;        /* certificates that end soon */
    /* The replicas that it lists; none if it does not vote. The epoch includes address changes. */
    struct member_set members;
    struct maintenance maintenance; /* has no name if it knows of none */
};

/* Ask `count` replicas, at most CLUSTER_METAS_MAX. A follower is always a moment behind, and an
 * election takes a moment, so those that are not in step are asked again for METAS_SETTLE_MS. */
void metas_ask(struct http_client *client, const struct vs_id *cluster,
               struct meta_replica_status *metas, unsigned count);

/* The same for a list that may be outdated: if a replica reports that members were added, replaced
 * or moved, `metas` becomes its list. Returns the number of replicas. *ret_list is that list, or
 * has none. */
unsigned metas_ask_current(struct http_client *client, const struct vs_id *cluster,
                           struct meta_replica_status metas[CLUSTER_METAS_MAX], unsigned count,
                           struct member_set *ret_list);

/* Take the state of a replica, except `is_in_step`, from its report of GET /health. */
void metas_ask_read(struct meta_replica_status *m, const struct vs_id *cluster,
                    const struct vs_json *j);

/* Set the members `metas` (id, url, state, role, applied, full and why of each replica) and, if any
 * expire soon, `certificates` of a report. */
void metas_ask_to_json(const struct meta_replica_status *metas, unsigned count,
                       struct vs_json *report);

/* Return the certificates that expire soon, by the reports of all replicas. */
struct ending metas_ask_ending(const struct meta_replica_status *metas, unsigned count);

/* Return the maintenance that the leader reports, or else another replica; or NULL. */
const struct maintenance *metas_ask_maintenance(const struct meta_replica_status *metas,
                                                unsigned count);

/* Return the leader's report on the repair; `is_known` is false if there is none. */
struct repair_report metas_ask_repair(const struct meta_replica_status *metas, unsigned count);

/* Read the list of nodes (meta/report/nodes_report.h) from a replica that has answered metas_ask().
 * -VS_EDOWN: none has; -EBADMSG: its list is invalid; -ETIMEDOUT; errors of http_client. */
int metas_ask_nodes(struct http_client *client, const struct meta_replica_status *metas,
                    unsigned count, struct vs_json **ret_nodes,
                    const struct meta_replica_status **ret_by);

#endif
