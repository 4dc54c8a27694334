/* list: the machines of a cluster that `vstackfs setup` created, and the daemons that each should
 * run. The metadata stores it (fs/admin/machines/registry.h), and each machine makes its units
 * match (fs/admin/machines/apply.h). Client machines are not listed.
 *
 *   { "revision": 7, "last_replica": 3, "last_disk": 6,
 *     "machines": [{"name", "uuid", "address", "replica", "replaces", "pending"}],
 *     "disks":    [{"id", "machine", "path", "port", "domain", "error"}] }
 *
 * A recovery that rebuilds the metadata as replica N continues at revision N * 1,000,000. So its
 * list is newer than any that the superseded replicas have, or can make if they come back.
 *
 * Its values end up in the settings of units, so parsing and printing both validate every one.
 *
 * No I/O. Threads: any. On failure `why` is a sentence for the user. */
#ifndef VS_FS_ADMIN_MACHINES_LIST_H
#define VS_FS_ADMIN_MACHINES_LIST_H

#include "common/base/err.h"
#include "common/base/node_set.h"
#include "common/cluster/json.h"

#define MACHINES_MAX                NODES_MAX
#define MACHINE_NAME_BYTES          41
#define MACHINE_ADDRESS_BYTES       200
#define MACHINE_ERROR_BYTES         400
#define MACHINE_LIST_BYTES_MAX      65536
#define MACHINE_REPLICA_PORT        7100
#define MACHINE_NODE_PORT_FIRST     7001
#define MACHINE_FIRST_REPLICA       1   /* the one that `setup` creates */
#define MACHINE_REBUILT_REPLICA_MAX 255 /* highest id that salvage can give */

struct machine {
    char name[MACHINE_NAME_BYTES];
    struct vs_id uuid; /* distinguishes a machine from an earlier one of the same name */
    char address[MACHINE_ADDRESS_BYTES]; /* host name, or IPv4 or IPv6 address without brackets */
    unsigned replica;                    /* id of its metadata replica; 0: it has none */
    unsigned replaces;                   /* the replica whose place that one took; 0: none */
    bool is_pending; /* it has not followed the last recovery yet, and gets no replica */
};

struct machine_disk {
    char id[CLUSTER_ID_BYTES]; /* name of its node, such as "n3" */
    char machine[MACHINE_NAME_BYTES];
    char path[CLUSTER_DATA_BYTES]; /* absolute directory on that machine, or a bucket */
    char domain[CLUSTER_ID_BYTES]; /* explicit failure domain, or "" */
    unsigned port;
    char error[MACHINE_ERROR_BYTES]; /* why its machine does not start the node, or "" */
};

struct machine_list {
    uint64_t revision;                /* 0: the cluster has no list */
    unsigned last_replica, last_disk; /* highest numbers given out; none is used twice */
    unsigned machine_count, disk_count;
    struct machine machines[MACHINES_MAX];
    struct machine_disk disks[CLUSTER_NODES_MAX];
};

/* -EINVAL. The caller frees the printed text. */
int machine_list_parse(struct machine_list *ret, const char *text, size_t len,
                       char why[VS_WHY_BYTES]);
int machine_list_print(const struct machine_list *l, char **ret, char why[VS_WHY_BYTES]);

/* -EINVAL: the value may not be in a list. */
int machine_check_name(const char *name, char why[VS_WHY_BYTES]);
int machine_check_address(const char *address, char why[VS_WHY_BYTES]);
int machine_check_path(const char *path, char why[VS_WHY_BYTES]);

/* Each returns NULL if there is none. As with strchr(), the result is as writable as the list. */
struct machine *machine_list_find(const struct machine_list *l, const char *name);
struct machine_disk *machine_list_disk(const struct machine_list *l, const char *id);
struct machine_disk *machine_list_disk_at(const struct machine_list *l, const char *machine,
                                          const char *path);
unsigned machine_list_replica_count(const struct machine_list *l);
/* Return the replica that created the current metadata. Those with lower ids are superseded, and
 * those with higher ids have joined it. */
unsigned machine_list_first_replica(const struct machine_list *l);

/* Add a machine, unless the one with that name and uuid is listed. -EEXIST: another machine has the
 * name or the address; -ENOBUFS. */
int machine_list_add(struct machine_list *l, const struct machine *m, char why[VS_WHY_BYTES]);
/* Add a disk with a new id and a free port, unless that machine has one at `path`. Returns its
 * index. -ENOENT: no such machine; -EINVAL; -ENOBUFS. */
int machine_list_add_disk(struct machine_list *l, const char *machine, const char *path,
                          char why[VS_WHY_BYTES]);
/* Give `m` a replica with a new id, in the place of replica `replaces` unless that is 0. The
 * machine that had the replaced one has none afterwards. */
void machine_list_add_replica(struct machine_list *l, struct machine *m, unsigned replaces);
/* Go from one replica to three if three machines are not pending. Returns whether it did. */
bool machine_list_grow(struct machine_list *l);
/* Replace all replicas by one on `m`, with an id above `last_replica`. All other machines become
 * pending. */
void machine_list_recover(struct machine_list *l, struct machine *m, unsigned replica);
/* Record that a disk is now at `path` on the machine `to`. Its node keeps its id. */
void machine_list_move_disk(struct machine_list *l, struct machine_disk *disk,
                            const struct machine *to, const char *path);
/* Remove a disk, or a machine with its disks. One that is not listed is ignored. */
void machine_list_remove_disk(struct machine_list *l, const char *id);
void machine_list_remove(struct machine_list *l, const char *name);

/* Write "https://ADDRESS:PORT". */
void machine_url(const struct machine *m, unsigned port, char ret[CLUSTER_URL_BYTES]);
void machine_disk_url(const struct machine_list *l, const struct machine_disk *disk,
                      char ret[CLUSTER_URL_BYTES]);
/* Replace the replicas and nodes of `file` by those of the list. */
void machine_list_to_cluster(const struct machine_list *l, struct cluster_json *file);

#endif
