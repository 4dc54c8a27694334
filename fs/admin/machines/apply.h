/* apply: makes this machine's certificates, settings and units match the list of machines.
 *
 * Happy path: each listed node and replica gets a certificate and a settings file, and its unit is
 * enabled and started. A running one is restarted only if its own address has changed, or if the
 * only replica gets peers. One that has left the list is stopped, and its settings and certificate
 * are deleted; its data stays. Units that were configured by hand are left alone. A storage machine
 * that has left the list deletes the CA key and becomes a client. After a recovery, nodes and mount
 * are restarted without the superseded replicas (fs/admin/machines/fence.h).
 *
 * Failure: the other daemons are still handled, and the next call continues. Every step can be
 * repeated. The units start at boot without any of this.
 *
 * Threads: one; calls block, but do not wait until a daemon is ready. */
#ifndef VS_FS_ADMIN_MACHINES_APPLY_H
#define VS_FS_ADMIN_MACHINES_APPLY_H

#include "common/base/err.h"
#include "fs/admin/machines/local.h"

/* Takes machine_lock(). A list that is older than machines.json is ignored. */
int machine_apply(const struct machine_local *local, const struct machine_list *list,
                  char why[VS_WHY_BYTES]);

/* Check the directory of one of this machine's disks, unless its node was started before. */
int machine_check_new_disk(const struct machine_local *local, const struct vs_id *cluster,
                           const struct machine_disk *disk, char why[VS_WHY_BYTES]);

/* Create the certificate of a storage machine's mount and commands, or renew it if it is due. */
int machine_certify_client(const struct machine_local *local, char why[VS_WHY_BYTES]);

#endif
