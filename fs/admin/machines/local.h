/* local: this machine's files in the configuration directory, usually /etc/vstack.
 *
 *   machine.json     who this machine is
 *   machines.json    the newest list of machines that it has seen (fs/admin/machines/list.h)
 *   cluster.json     for its mount and commands; follows that list
 *   tls/             the CA (common/cluster/ca.h), and a directory for each of its members
 *   mount.conf, node-ID.conf, meta-N.conf   settings of the units (fs/admin/host/units.h)
 *   lock             held while any of them is being changed
 *
 * Threads: one. On failure `why` is a sentence for the user. */
#ifndef VS_FS_ADMIN_MACHINES_LOCAL_H
#define VS_FS_ADMIN_MACHINES_LOCAL_H

#include "fs/admin/host/config_dir.h"
#include "fs/admin/machines/list.h"

struct machine_local {
    char name[MACHINE_NAME_BYTES];
    struct vs_id uuid;
    char data[CLUSTER_DATA_BYTES]; /* holds the directories of its replica and its mount */
    bool is_client;                /* it only mounts, and is not in the list */
    bool is_viewer;                /* a client that only reads */
    bool is_founder;               /* it ran `setup`, not `join` */
    bool is_member;                /* false: setup or join stopped before it started any daemon */
};

/* -ENOENT: this machine was not set up. */
int machine_local_load(struct machine_local *ret, char why[VS_WHY_BYTES]);
int machine_local_save(const struct machine_local *local, char why[VS_WHY_BYTES]);
/* Write "client/NAME" or "viewer/NAME", the identity of this machine's mount and commands. */
void machine_local_member(const struct machine_local *local, char ret[CLUSTER_ID_BYTES]);
/* Write the directory of one of this machine's replicas. */
void machine_replica_dir(const struct machine_local *local, unsigned replica,
                         char ret[MACHINE_PATH_BYTES]);

/* Load machines.json. The revision is 0 if there is none. */
int machine_saved_list(struct machine_list *ret, char why[VS_WHY_BYTES]);
int machine_save_list(const struct machine_list *list, char why[VS_WHY_BYTES]);
/* Write cluster.json: `file`, with this machine's certificate. */
int machine_save_cluster(const struct machine_local *local, struct cluster_json *file,
                         char why[VS_WHY_BYTES]);
/* Load cluster.json, and with it the identity of this process. */
int machine_load_cluster(struct cluster_json *ret, char why[VS_WHY_BYTES]);

#endif
