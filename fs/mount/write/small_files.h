/* small_files: a mount's copy of the decision whether new small files go to the nodes
 * (meta/client/small_files.h). It is renewed as such files are written, so an idle mount sends no
 * request for it.
 *
 * Failure: the last decision stays. Threads: any that may wait for the metadata. */
#ifndef VS_FS_MOUNT_WRITE_SMALL_FILES_H
#define VS_FS_MOUNT_WRITE_SMALL_FILES_H

#include "fs/mount/inode/vsfs.h"

/* Set fs->small_files_go_to_nodes. */
void small_files_refresh(struct vsfs *fs);
/* A file of this size is being committed. */
void small_files_note_commit(struct vsfs *fs, uint64_t size);

#endif
