/* survey: asks the machines of a list directly which daemons they run. It needs no metadata.
 *
 * A daemon that does not respond, has a revoked certificate, or belongs to another cluster counts
 * as absent. Threads: any; calls block until all have responded or timed out. */
#ifndef VS_FS_ADMIN_MACHINES_SURVEY_H
#define VS_FS_ADMIN_MACHINES_SURVEY_H

#include "fs/admin/machines/list.h"

struct surveyed_replica {
    unsigned id; /* 0: none responds. It need not be the listed one. */
    bool has_quorum;
};

/* ret[i] is the replica on list->machines[i]. Errors: -ENOMEM, -EMFILE, -EAGAIN. */
int survey_replicas(const struct machine_list *list, const struct vs_id *cluster,
                    struct surveyed_replica ret[MACHINES_MAX]);
/* ret[i] is whether the node of list->disks[i] serves reads. The same errors. */
int survey_nodes(const struct machine_list *list, const struct vs_id *cluster,
                 bool ret[CLUSTER_NODES_MAX]);

struct surveyed_metadata {
    bool is_rejected;  /* by the fence, as older than a node */
    bool is_behind;    /* see fence_client_is_behind() */
    uint64_t next_seq; /* It grows with every change that the log gets. */
};

/* Ask the replicas of a cluster.json. -VS_EDOWN: they have no quorum. */
int survey_metadata(const struct cluster_json *file, const char *path,
                    struct surveyed_metadata *ret);

#endif
