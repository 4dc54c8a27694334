/* view: serves a granted folder by its inode, at a path that no rename changes
 * (docs/reference/VIEWS.md).
 *
 * The kernel allows a directory one dentry, and would move it between the library and a view at
 * each lookup. So the directories of a view have node ids of their own (fs/mount/fuse/view_node.h).
 * Files keep theirs, like hard links, and so share their pages, sizes and locks with the library.
 *
 * Happy path: fs/mount/fuse/view_wire.c puts the library's ids into a request before its callback,
 * and the view's into the reply. The kernel caches no name of a view, and a change through a view
 * invalidates what it has cached of the library. fs/mount/fuse/view_frame.c serves the directories
 * that lead to the views.
 * Failure modes: EROFS in a view for reading; EXDEV for a rename out of the views.
 *
 * One session per process. Threads: any. */
#ifndef VS_FS_MOUNT_FUSE_VIEW_H
#define VS_FS_MOUNT_FUSE_VIEW_H

#include "fs/mount/fuse/reply.h"
#include "fs/mount/fuse/view_node.h"

/* ---- fs/mount/fuse/view_wire.c ---- */

void fuse_views_start(struct vsfs *fs);

/* Translate a request in place. After an error it gets no callback, and that is its reply. */
int fuse_view_translate(void *request, size_t len);
/* Translate the reply to any request in place; `body` may be NULL. After a change this waits until
 * the library shows it. */
void fuse_view_translate_reply(uint64_t unique, int error, const struct iovec *body);

/* Return the directory of a view that an unanswered request was made for, or 0. */
uint64_t fuse_view_node(uint64_t unique);
/* Return the folder of that view if the directory is in a snapshot, or 0. */
uint64_t fuse_view_past_folder(uint64_t unique);

/* ---- fs/mount/fuse/view_frame.c: callbacks that pass on what is not theirs ---- */

/* Whether this node of `.vstack/trash` is the one in the directory of a person. */
bool fuse_view_is_trash(uint64_t node);

void fuse_view_lookup(fuse_req_t req, fuse_ino_t parent, const char *name);
void fuse_view_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void fuse_view_getxattr(fuse_req_t req, fuse_ino_t ino, const char *name, size_t size);
void fuse_view_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
                       struct fuse_file_info *fi);
void fuse_view_readdirplus(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
                           struct fuse_file_info *fi);

#endif
