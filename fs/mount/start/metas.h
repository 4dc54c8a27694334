/* metas: the metadata of a mount whose cluster.json names metadata replicas ("metas").
 *
 * Happy path: a replica of this cluster answers, a majority answers a read, and the metadata knows
 * every node of cluster.json; an unknown node that answers is recorded now. Failure: a sentence.
 *
 * Other mounts may use the same replicas, so the directory of this mount never decides whether
 * metadata is made or removed. It only has metas.json, the last set of replicas that they have
 * reported. These are asked, too, because cluster.json may be older.
 *
 * Threads: only the one that starts and stops the mount. Any thread that may block can call
 * data_metas_ask(). */
#ifndef VS_FS_MOUNT_START_METAS_H
#define VS_FS_MOUNT_START_METAS_H

#include "common/base/err.h"
#include "common/cluster/json.h"
#include "fs/mount/start/dir.h"
#include "meta/report/metas_ask.h"

/* This sets fs->metas, fs->meta and fs->cluster. *ret_created: no node was recorded before. Call it
 * after data_cluster_start(). */
int data_metas_open(struct vsfs *fs, bool *ret_created, char why[VS_WHY_BYTES]);
/* Allowed without an open, and twice. */
void data_metas_close(struct vsfs *fs);

/* Ask all replicas for their state, for at most METAS_ASK_MS. Returns the number of replicas. */
unsigned data_metas_ask(struct vsfs *fs, struct meta_replica_status metas[CLUSTER_METAS_MAX]);

#endif
