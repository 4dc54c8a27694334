/* history: fits a commit into the snapshots that may have been read while its file was open.
 *
 * It keeps the version that a seal (fs/mount/trash/keeper/seal.h) has promised to `now`. And
 * although its entry has the time of the last write, it stays out of the snapshots of the minutes
 * that have begun since.
 *
 * Threads: only the owner of the write state. */
#ifndef VS_FS_MOUNT_WRITE_HISTORY_H
#define VS_FS_MOUNT_WRITE_HISTORY_H

#include "fs/mount/write/commit.h"

/* Adjust the CREATE or SWAP of the commit, and send it, which sets c->entry_sent and c->answer.
 * This blocks. Errors are those of the metadata and of the entry. */
int commit_send_in_history(struct commit *c, struct ns_entry *e);

#endif
