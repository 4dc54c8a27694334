/* point: the points in the log at which snapshots are cut, their names, and their node ids.
 *
 * A point is a minute, the seq of a change, or the cut of a seal (fs/mount/trash/keeper/seal.h),
 * which does not depend on clocks. It is written as a node id whose inode is 0; unless the point is
 * a minute, that node is the symlink `now`. */
#ifndef VS_FS_MOUNT_TRASH_SNAPSHOT_POINT_H
#define VS_FS_MOUNT_TRASH_SNAPSHOT_POINT_H

#include "fs/mount/trash/snapshot/snapshot.h"

#define POINT_NAME_BYTES 64

/* A point, as of the latest update of the index. */
struct point {
    uint64_t id;
    uint64_t cut;   /* seq of the first change that the snapshot does not have */
    int64_t time_s; /* INT64_MAX unless it is a minute */
    bool is_sealed; /* Writers have kept the content that their files had at the cut. */
};

/* Return the seq from which records can have events of a file. A seal has none, so `now` needs no
 * search until the library changes. */
static inline uint64_t point_first_change(const struct point *p)
{
    return p->cut + p->is_sealed;
}

/* The temporary names of a point are those with a lower cookie than this (struct trash_seal). Only
 * `now` has any. Without a seal it cannot tell, and the limit is UINT64_MAX. */
int point_cookie_limit(const struct snapshot_env *s, const struct point *p, uint64_t *ret);

/* Return the lowest seq that names a point. */
uint64_t point_oldest_seq(const struct trash_window *w);

/* Make the node id of an inode. -EOVERFLOW. */
int point_node(const struct point *p, uint64_t ino, uint64_t *ret);
/* Update the index, and find the point of a node. Call it after reading the live state. -ESTALE. */
int point_open(const struct snapshot_env *s, uint64_t node, struct point *ret);
/* Find the node that has this name in `snapshots`. -ENOENT. */
int point_lookup(const struct snapshot_env *s, const char *name, uint64_t *ret);
void point_name(const struct point *p, char ret[POINT_NAME_BYTES]);

/* Call `fn` for each point that `snapshots` lists, until it fails. */
typedef int point_fn(const struct point *p, void *arg);
int point_each(const struct snapshot_env *s, point_fn *fn, void *arg);

#endif
