/* handles: the file and directory handles that the kernel has, by their number (fuse_file_info.fh).
 *
 * Numbers are never reused during a mount, and each handle has a record for the next worker
 * (fs/mount/inode/handover.h). Failure: every use of a handle fails with EIO if it is *lost*,
 * because acknowledged changes of its file died with a worker.
 *
 * One session per process. Threads: any. */
#ifndef VS_FS_MOUNT_FUSE_HANDLES_H
#define VS_FS_MOUNT_FUSE_HANDLES_H

#include "fs/mount/fuse/reply.h"
#include "fs/mount/inode/handover.h"

struct dir;

/* Register the open file of a call, or a directory, and set fi->fh. `node` is the node id that the
 * kernel opens. -ENOMEM. */
int fuse_handle_add_file(struct fuse_call *c, uint64_t node, bool is_created);
int fuse_handle_add_dir(struct dir *d, uint64_t node, struct fuse_file_info *fi);
/* Register the handle of an inherited record, with a file or a directory. Without either it is
 * lost. -ENOMEM. */
int fuse_handle_restore(struct handover_record *record, struct file *f, struct dir *d);

/* Return the file or directory of a request. NULL: the handle is lost, and the kernel got EIO. */
struct file *fuse_file(fuse_req_t req, const struct fuse_file_info *fi);
struct dir *fuse_dir(fuse_req_t req, const struct fuse_file_info *fi);
/* Return the file of a handle even if that is lost. NULL: it has none. */
struct file *fuse_handle_peek(uint64_t fh);

/* Update the record of a handle. Call this before the reply to a request that may change it. */
void fuse_handle_save(const struct file *f);
/* A command is sent to this control file. The next worker must not repeat it, and would not have
 * its response. */
void fuse_handle_note_command(const struct file *f);
/* Close a handle. An unknown one is allowed. This blocks if files_release_waits(). */
void fuse_handle_release(struct vsfs *fs, uint64_t fh);
/* Close the handle that an earlier worker opened for this request, whose reply was lost. */
void fuse_handle_release_unanswered(struct vsfs *fs, uint64_t unique);
/* Make the next worker open the file `to` for the handles of the file `from`. */
void fuse_handles_redirect(uint64_t from, uint64_t to);
/* Return the session (getsid(2)) of the process that has made a request; 0 when unknown. */
pid_t fuse_caller_session(fuse_req_t req);
/* List the files that are open for writing in this session or an unknown one, on the heap. Returns
 * their count, or -ENOMEM. */
int64_t fuse_handles_list_written(pid_t session, uint64_t **ret);
/* Say whether a command is using .vstack/control. Its state cannot be handed over. */
bool fuse_handles_have_command(void);
/* Free the handles that the kernel has not released when the session ends. Nothing is committed
 * here, because flush has already done what a close() promises. */
void fuse_handles_drop_all(void);

#endif
