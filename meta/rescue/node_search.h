/* node_search: finds nodes without metadata, for restore, salvage and recover.
 *
 * Happy path: each call looks in some places, and appends the nodes that the list lacks. They may
 * belong to any library. A directory is listed once, under the first path that led to it; two
 * directories with the same uuid, such as a disk and its clone, are both listed. Failure: a node
 * that cannot be read is listed with the reason.
 *
 * Calls block, spin up the disks that they look at, and write nothing. Threads: one at a time. */
#ifndef VS_META_RESCUE_NODE_SEARCH_H
#define VS_META_RESCUE_NODE_SEARCH_H

#include "common/base/err.h"
#include "common/base/id.h"
#include <sys/types.h>

#define NODE_SEARCH_MAX 4096

struct found_node {
    char *path; /* a directory, the full form of a bucket (node/s3/place.h), or a node's URL */
    int status; /* negative: it cannot be read, and the ids are zero */
    char *why;  /* the reason for a negative status; otherwise NULL */
    struct vs_id cluster, uuid;
    dev_t device; /* these two identify a directory; otherwise 0 */
    ino_t inode;
};

/* Begin with a zeroed struct. */
struct node_search {
    struct found_node *nodes;
    size_t count, cap;
};

void node_search_close(struct node_search *s); /* A zeroed or closed struct is allowed. */

/* Read the ids of the node at exactly this place. -ENOENT, -ENOTDIR: there is none. */
int node_identify(const char *place, struct vs_id *ret_cluster, struct vs_id *ret_uuid,
                  char why[VS_WHY_BYTES]);

/* Return whether a process on this machine, in any container, serves the node in this directory.
 * False if that cannot be found out, as on a network file system. */
bool node_is_served(const char *dir);

/* The searches return how many nodes they have seen, including those that were listed before; or
 * -ENOMEM, or -ENOBUFS beyond NODE_SEARCH_MAX. */

/* Look at exactly this place. A bucket or URL is always listed. */
int node_search_place(struct node_search *s, const char *place);
/* Look at `path`. If it is a directory but no node, look at nodes/NAME, .node, and NAME below. */
int node_search_path(struct node_search *s, const char *path);
/* Look at the directories whose path differs from the absolute `path` in its last name or the one
 * before: /mnt/disk6/.node for /mnt/disk1/.node. */
int node_search_siblings(struct node_search *s, const char *path);
/* Search each file system of a mountinfo file (MOUNT_TABLE_OWN) like node_search_path(), and also
 * look at node, .node and nodes/NAME in its top directories. Kernel and FUSE file systems are
 * skipped: a union of disks would show their files as another node. */
int node_search_mounts(struct node_search *s, const char *mountinfo);

#endif
