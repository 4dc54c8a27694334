/* orphan: deletes the content of inodes that have no name and no open handle.
 *
 * Happy path: a FORGET entry is sent to the journal in the background, and then the garbage
 * collector deletes the chunks. Failure: the next start of the mount finds orphans whose FORGET was
 * lost (collect_abort_old_sessions).
 *
 * Threads: any that may block. */
#ifndef VS_FS_MOUNT_WRITE_ORPHAN_H
#define VS_FS_MOUNT_WRITE_ORPHAN_H

#include "fs/mount/inode/vsfs.h"

#define ORPHAN_FORGETS_MAX 1024 /* unanswered entries; a caller with a further one waits */
/* A batch is sent when it has ORPHAN_GATHER_MAX entries, or ORPHAN_GATHER_NS after its first
 * one. */
#define ORPHAN_GATHER_MAX  64
#define ORPHAN_GATHER_NS   (10 * VS_NS_PER_MS)
/* The kernel may remember a removed file for ever, by a name that it had in the inbox. */
#define ORPHAN_KEEP_NS     VS_NS_PER_S

struct inode;

/* A file is about to lose its last name, and a call that has found it by that name may be on its
 * way. Hold a handle until the kernel has forgotten the file, at most for ORPHAN_KEEP_NS, so that
 * such a call succeeds. -ESTALE would not do, because the kernel repeats a lookup only once. `i`
 * may be NULL. */
void orphan_keep(struct vsfs *fs, struct inode *i);
/* Remove a handle from inode->opens, and release its reference. If a file without a name has no
 * handle left, its content is deleted. */
void orphan_handle_closed(struct vsfs *fs, struct inode *i);
/* Delete the content of this inode. */
void orphan_forget(struct vsfs *fs, uint64_t ino);
/* The last name of an inode was removed, by this mount or another one. Call orphan_forget() now, or
 * when its last handle on this mount is closed. */
void orphan_unlinked(struct vsfs *fs, uint64_t ino);
/* orphan_unlinked() for every inode without a name, whose unlink this process may have missed. Does
 * nothing until the open files of an earlier worker are known. */
void orphan_forget_unopened(struct vsfs *fs);
/* orphan_keep() and orphan_unlinked(), for an inode that lost a name by a journal entry, if that
 * was its last one. `lost` is from the answer of the journal; its `ino` is 0 if there is no such
 * inode. */
void orphan_lost_name(struct vsfs *fs, const struct ns_attr *lost);
/* The inode got a name, so it may have been restored from the trash. This may block. */
void orphan_relinked(struct vsfs *fs, uint64_t ino);
/* Call this before a commit, which is dropped if the file is unlinked. Another mount may have
 * restored the file, and the change feed reports that later. This may block. */
void orphan_check_restored(struct vsfs *fs, struct inode *i);
/* Wait until the journal has answered all entries. Call this before the garbage collector and
 * fs->ops stop, when orphan_forget() is not called any more. */
void orphan_wait(void);

#endif
