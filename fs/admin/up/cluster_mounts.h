/* cluster_mounts: finds the mounts of a local cluster by their lock files, and keeps their list in
 * cluster.json.
 *
 *   DIR/lock               the only mount, which holds the metadata itself
 *   DIR/mounts/NAME/lock   a mount that uses metadata replicas; NAME is made from its mount point
 *
 * The process that holds such a lock has written its process number into the file
 * (fs/mount/start/dir.h). Threads: any. */
#ifndef VS_FS_ADMIN_UP_CLUSTER_MOUNTS_H
#define VS_FS_ADMIN_UP_CLUSTER_MOUNTS_H

#include "common/cluster/json.h"
#include <sys/types.h>

#define CLUSTER_MOUNTS_NAME_BYTES 64

/* Write the name of the data directory of the mount on `mountpoint` (an absolute path), relative to
 * DIR: "mounts/videos-1a2b3c4d". */
void cluster_mounts_name(const char *mountpoint, char name[CLUSTER_MOUNTS_NAME_BYTES]);

/* Return the process that holds DIR/NAME/lock, or 0. The name "." stands for DIR/lock. */
pid_t cluster_mounts_holder(const char *dir, const char *name);

/* List the processes of all mounts. Returns how many there are. */
unsigned cluster_mounts_all(const char *dir, pid_t pids[CLUSTER_MOUNTS_MAX]);

/* Mount the cluster of this cluster.json in another process of this program, which prints its own
 * errors. `opts` are -o options, `key_file` opens an encrypted store; each may be NULL. With
 * `quiet` it prints nothing else. Returns its exit code. */
int cluster_mounts_start(const char *cluster_file, const char *mountpoint, const char *opts,
                         const char *key_file, bool quiet);

/* ---- the list of mounts in cluster.json ---- */

/* Return the entry of `mountpoint` (an absolute path), or NULL. It belongs to `file`. */
struct cluster_mount *cluster_mounts_entry(struct cluster_json *file, const char *mountpoint);
/* Say whether a mount of the cluster in `dir` is on `mountpoint`, alive or dead. A mount of another
 * library that was made there later does not count. */
bool cluster_mounts_is_on(const char *dir, const char *mountpoint);
/* Remove the entries of mount points where this cluster is not mounted, because `vstackfs umount`
 * leaves them. */
void cluster_mounts_prune(const char *dir, struct cluster_json *file);
/* Record the process that serves `mountpoint`, in its entry or a new one. -ENOBUFS means that
 * CLUSTER_MOUNTS_MAX others are listed. */
int cluster_mounts_record(struct cluster_json *file, const char *mountpoint, pid_t pid);

#endif
