/* cluster_new: the directory of a local cluster at its first start: checks that a cluster may be
 * made there, makes its folders, and keeps the mark that the first start has not finished.
 *
 * On failure `why` is a sentence for the user. Threads: any. */
#ifndef VS_FS_ADMIN_UP_CLUSTER_NEW_H
#define VS_FS_ADMIN_UP_CLUSTER_NEW_H

#include "common/base/err.h"
#include "fs/admin/up/cluster_run.h"

/* This file exists from the first `up` until all processes were ready once. */
#define CLUSTER_NEW_SETUP "metas/setup"

/* Check that a cluster may be made in `dir`, which has no cluster.json. Writes nothing. Returns 0
 * if `dir` is empty, or a first `up` was interrupted there; -EEXIST if it holds something else
 * (`why` says what, and what to do); or another negative errno if it cannot be read. */
int cluster_new_check(const char *dir, char why[VS_WHY_BYTES]);

/* Make the folders of the cluster that are missing. `metas` says whether it has metadata
 * replicas. */
int cluster_new_folders(const char *dir, bool metas, char why[VS_WHY_BYTES]);

/* Make and remove the mark CLUSTER_NEW_SETUP. When they return 0, the change is durable. */
int cluster_new_begin(const char *dir, char why[VS_WHY_BYTES]);
int cluster_new_end(const char *dir, char why[VS_WHY_BYTES]);

#endif
