/* cluster_run: the processes of a local cluster: one directory, its cluster.json, daemons on the
 * loopback.
 *
 *   DIR/cluster.json      its processes: addresses, directories, process numbers
 *   DIR/metas/1 .. N      the metadata, one directory per replica
 *   DIR/metas/setup       exists until all processes were ready once
 *   DIR/nodes/n1 .. nN    one store per node
 *   DIR/mounts/NAME       data directory of a mount (fs/admin/up/cluster_mounts.h)
 *   DIR/log/n1.log ..     one log per process
 *   DIR/tls/              the CA of the cluster and the certificates of its members, if it has any
 *                         (common/cluster/ca.h)
 *   DIR/up.lock           held by `vstackfs up` and `down`
 *
 * A cluster without metadata replicas has only one mount, which keeps DIR/lock and DIR/meta.
 *
 * Happy path: processes that do not run are started, at their old addresses if those are free, and
 * this waits for all of them together. cluster.json is saved before (addresses) and after (process
 * numbers). After the first start an empty data directory means a missing disk, and its process
 * does not start: a replica that forgot its promises must not vote, and has to be replaced
 * (cluster_run_replace()). Failure: the processes that this run started are ended; `why` is a
 * sentence for the user.
 *
 * Threads: one. Calls wait for the processes. */
#ifndef VS_FS_ADMIN_UP_CLUSTER_RUN_H
#define VS_FS_ADMIN_UP_CLUSTER_RUN_H

#include "common/base/err.h"
#include "common/cluster/file.h"
#include "fs/admin/up/cluster_proc.h"

#define CLUSTER_RUN_DIR_BYTES_MAX 190
#define CLUSTER_RUN_NODES_DEFAULT 5
#define CLUSTER_RUN_METAS_DEFAULT 3

struct cluster_run {
    char dir[CLUSTER_RUN_DIR_BYTES_MAX + 1];   /* absolute path */
    char path[CLUSTER_RUN_DIR_BYTES_MAX + 32]; /* path of cluster.json */
    struct cluster_json file;
    int lock_fd;
    bool allow_faults;       /* nodes that are started may make faults on purpose */
    unsigned nodes_made;     /* number of nodes, from the first on, that have a store already */
    unsigned repair_after_s; /* option for the replicas that are started; 0 for their default */
    const char *scrub_window, *scrub_period; /* the same for the nodes; NULL for their default */
    /* the metadata replicas, then the storage nodes */
    struct cluster_proc procs[CLUSTER_METAS_MAX + CLUSTER_NODES_MAX];
    unsigned count;
};

/* What `vstackfs up` asks for. The size applies only to a new cluster. */
struct cluster_run_new {
    unsigned metas; /* number of metadata replicas: 0, 1, 3 or 5 */
    unsigned nodes; /* number of storage nodes, 1 .. CLUSTER_NODES_MAX */
    bool tls;       /* whether its members have certificates, and speak HTTPS */
};

/* Lock DIR and read its cluster.json. If there is none, make a cluster of the size `fresh`, or
 * return -ENOENT if `fresh` is NULL. A cluster of which nothing runs is switched to TLS or to plain
 * HTTP, as `fresh` says. */
int cluster_run_open(struct cluster_run *c, const char *dir, const struct cluster_run_new *fresh,
                     char why[VS_WHY_BYTES]);
void cluster_run_close(struct cluster_run *c); /* Accepts a zeroed struct, and a second call. */
int cluster_run_save(struct cluster_run *c, char why[VS_WHY_BYTES]);

/* For the files of cluster_run: describe member number `n`, below DIR/FOLDER; list the processes
 * anew after members have changed. */
struct cluster_member cluster_run_member(const char *dir, const char *folder, const char *letter,
                                         unsigned n);
void cluster_run_list(struct cluster_run *c);

/* Give up replica `lost` for ever: record in cluster.json that a new replica, with a number never
 * used and a directory of its own, takes its place. The next cluster_run_start() starts it. Errors:
 * -ENOENT if there is no such replica, -EBUSY if it runs, -EINVAL if it is the only one. A repeated
 * call changes nothing. */
int cluster_run_replace(struct cluster_run *c, const char *lost, char why[VS_WHY_BYTES]);

/* Add and start a node in the empty directory or bucket `data`. `domain` may be NULL. Only node
 * `old` may have had the same `data`. Errors: -ENOBUFS, -ENOTEMPTY, -EEXIST, those of the start. */
int cluster_run_add_node(struct cluster_run *c, const char *id, const char *data,
                         const char *domain, const char *old, char why[VS_WHY_BYTES]);
/* Start the last node of the list, and wait until it serves. */
int cluster_run_start_last(struct cluster_run *c, char why[VS_WHY_BYTES]);
/* End the process of a node, and remove it from cluster.json. Its directory stays. */
int cluster_run_drop_node(struct cluster_run *c, const char *id, char why[VS_WHY_BYTES]);

/* Start the processes that do not run and wait until all serve. With `degraded`, go on without
 * those that do not start, as long as there is a node and a majority of the replicas. */
int cluster_run_start(struct cluster_run *c, bool degraded, char why[VS_WHY_BYTES]);
/* End the processes that this run started. */
void cluster_run_undo(struct cluster_run *c);
/* End all processes, nodes before replicas, by SIGTERM and, if that does not help, SIGKILL. Clears
 * their numbers in cluster.json. */
int cluster_run_stop(struct cluster_run *c, char why[VS_WHY_BYTES]);
/* Continue processes that were stopped with SIGSTOP, because a mount cannot end without them. */
void cluster_run_resume(struct cluster_run *c);

/* Return the process of the mount on `mountpoint` (an absolute path), or 0. A cluster without
 * metadata replicas has only one mount, and this returns its process wherever it is mounted. */
pid_t cluster_run_mount_pid(const struct cluster_run *c, const char *mountpoint);
/* Wait until the cluster has no mount left. Returns 0 or -ETIMEDOUT. */
int cluster_run_mounts_wait(const struct cluster_run *c, unsigned timeout_ms);

#endif
