/* trash_policy: finds the policy that applies in a directory now.
 *
 * Failure: what cannot be read counts as `auto`. Threads: any that may block. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_TRASH_POLICY_H
#define VS_FS_MOUNT_TRASH_KEEPER_TRASH_POLICY_H

#include "fs/mount/inode/vsfs.h"
#include "meta/model/trash_subtree.h"

/* Return the enum trash_policy of the directory itself, or an error. */
int trash_policy_own(struct meta_client *meta, uint64_t dir);
/* Return that of the nearest directory, from `dir` upwards, that has one. */
enum trash_policy trash_policy_above(struct meta_client *meta, uint64_t dir);
/* Return since when a valid CACHEDIR.TAG has been in the directory or above it, or INT64_MAX. It
 * says nothing about older files: whoever may delete them may also have added the tag. */
int64_t trash_policy_cache_since(struct meta_client *meta, uint64_t dir);

#endif
