/* reach: keeps from the reader of a snapshot what the library no longer lets them reach.
 *
 * The kernel checks the permissions that a path had at the point. These functions add those of the
 * present, for the inodes whose permissions or places have changed since. For a deleted file they
 * are its last ones.
 *
 * The results are 0, -EACCES, or another error of fs/mount/trash/snapshot/snapshot.h. Threads: any
 * that may block. */
#ifndef VS_FS_MOUNT_TRASH_SNAPSHOT_REACH_H
#define VS_FS_MOUNT_TRASH_SNAPSHOT_REACH_H

#include "fs/mount/trash/snapshot/snapshot.h"

/* Check `access`, a set of R_OK and X_OK, against the present owner, mode and ACL of a node. */
int reach_inode(const struct snapshot_env *s, uint64_t node, unsigned access);
/* Check the place that an inode has gone to since it lost a name by this event. The reader must
 * already have reached the directory of that name. */
int reach_lost_name(const struct snapshot_env *s, const struct trash_event *loss);
/* Check the inode that has the content of `node`, if that has become a file of its own. */
int reach_restored_version(const struct snapshot_env *s, uint64_t node, uint64_t version_ino);

/* Returns 0 if the directory may be listed. */
typedef int reach_dir_fn(void *arg, uint64_t dir);
/* Follow an inode from the record `seq` on. If it has lost a name, one of the names that the log
 * knows it to have must be within reach, or without any, the place of its last deletion. */
int reach_follow(struct trash_index *index, uint64_t ino, uint64_t seq, reach_dir_fn *check,
                 void *arg);

#endif
