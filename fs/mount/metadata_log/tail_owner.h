/* tail_owner: decides which of several mounts keeps the tail of the metadata copy
 * (fs/mount/metadata_log/meta_tail.h). The metadata has the sessions of all tails, and the mounts
 * whose leases are valid.
 *
 * Happy path: the mount with the newest session keeps the tail, as long as it renews its lease. It
 * stores its progress in an attribute of inode NS_INO_COPY. Failure: two mounts that begin at the
 * same time both write until they check again. The one that loses may overwrite the progress of the
 * other one, which stores it again after its next check.
 *
 * All functions block on the metadata. Threads: any. */
#ifndef VS_FS_MOUNT_METADATA_LOG_TAIL_OWNER_H
#define VS_FS_MOUNT_METADATA_LOG_TAIL_OWNER_H

#include "fs/mount/inode/vsfs.h"

/* 1: the mount `owner` keeps the tail, and its session is `session`, which is 0 if there is none.
 * 0: another mount keeps the tail. *ret_replaced: `session` was aborted, or there is a newer one.
 */
int tail_owner_is_us(struct vsfs *fs, uint64_t owner, uint64_t session, bool *ret_replaced);
/* Find the newest open session of a tail that is older than this one; 0 when there is none. */
int tail_owner_session_before(struct vsfs *fs, uint64_t session, uint64_t *ret);
/* Abort the sessions of tails that are older than this one. A newer one stays, because its mount
 * keeps the tail from now on. */
void tail_owner_abort_older(struct vsfs *fs, uint64_t session);

/* Store the progress: the tail of this session has all entries up to this slot. */
void tail_owner_store_progress(struct vsfs *fs, uint64_t session, uint64_t slot);
/* Read the progress of the newest tail. -ENODATA: it has not stored any yet. */
int tail_owner_load_progress(struct vsfs *fs, uint64_t *ret_slot);
/* Read the stored text. -ENODATA: it is no progress of this session. */
int tail_owner_parse_progress(const void *text, size_t len, uint64_t session, uint64_t *ret_slot);

#endif
