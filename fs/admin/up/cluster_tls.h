/* cluster_tls: the certificates of a local cluster, in DIR/tls (common/cluster/ca.h).
 *
 * On failure `why` is a sentence for the user. Threads: one. */
#ifndef VS_FS_ADMIN_UP_CLUSTER_TLS_H
#define VS_FS_ADMIN_UP_CLUSTER_TLS_H

#include "common/base/err.h"
#include "fs/admin/support/command.h"
#include "fs/admin/up/cluster_run.h"

/* Make the CA of a cluster and the certificate of the mounts and commands of this machine, and use
 * that in this process. What is there already stays, but certificates that are due are renewed: the
 * cluster may have been off until they had ended. */
int cluster_tls_make(struct cluster_run *c, char why[VS_WHY_BYTES]);

/* Switch to TLS or to plain HTTP, unless a member runs: all must use the same protocol. The caller
 * saves cluster.json before it starts one. With TLS this includes cluster_tls_make(). */
int cluster_tls_choose(struct cluster_run *c, bool wants_tls, char why[VS_WHY_BYTES]);

/* Use the certificate of cluster.json in this process. It may have expired, or be missing: `up`
 * replaces it, and `down` does not need it. */
int cluster_tls_load(const struct cluster_run *c, char why[VS_WHY_BYTES]);

/* Write the folder with the certificates of a member, such as "node/n3", to `folder`; make them if
 * there are none yet. */
int cluster_tls_member(const struct cluster_run *c, const char *name,
                       char folder[CLUSTER_RUN_DIR_BYTES_MAX + 128], char why[VS_WHY_BYTES]);

cli_fn cli_cluster_init, cli_cluster_member, cli_cluster_invite, cli_cluster_join,
    cli_cluster_revoke;

#endif
