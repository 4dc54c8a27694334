/* calls: the callbacks of struct fuse_lowlevel_ops, grouped by the file that holds them. Their
 * contract is in <fuse_lowlevel.h>. */
#ifndef VS_FS_MOUNT_FUSE_CALLS_H
#define VS_FS_MOUNT_FUSE_CALLS_H

#include "fs/mount/fuse/handles.h"
#include "fs/mount/fuse/snapshot.h"

/* functions of fs/mount/fuse/lookup.c */
void fuse_call_lookup(fuse_req_t req, fuse_ino_t parent, const char *name);
void fuse_call_forget(fuse_req_t req, fuse_ino_t ino, uint64_t nlookup);
void fuse_call_forget_multi(fuse_req_t req, size_t count, struct fuse_forget_data *forgets);
void fuse_call_readlink(fuse_req_t req, fuse_ino_t ino);

/* Functions of fs/mount/fuse/announce.c. Calls of the child that causes inotify events
 * (fs/mount/inode/announce.h) are answered as if they had changed something. Calls of other
 * processes are passed to the functions below. */
void fuse_announce_lookup(fuse_req_t req, fuse_ino_t parent, const char *name);
void fuse_announce_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode);
void fuse_announce_symlink(fuse_req_t req, const char *link, fuse_ino_t parent, const char *name);
void fuse_announce_unlink(fuse_req_t req, fuse_ino_t parent, const char *name);
void fuse_announce_create(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
                          struct fuse_file_info *fi);
void fuse_announce_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void fuse_announce_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *attr, int to_set,
                           struct fuse_file_info *fi);

/* functions of fs/mount/fuse/names.c */
void fuse_call_mknod(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, dev_t rdev);
void fuse_call_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode);
void fuse_call_symlink(fuse_req_t req, const char *link, fuse_ino_t parent, const char *name);
void fuse_call_link(fuse_req_t req, fuse_ino_t ino, fuse_ino_t newparent, const char *newname);
void fuse_call_unlink(fuse_req_t req, fuse_ino_t parent, const char *name);
void fuse_call_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name);
void fuse_call_rename(fuse_req_t req, fuse_ino_t parent, const char *name, fuse_ino_t newparent,
                      const char *newname, unsigned int flags);
void fuse_call_create(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
                      struct fuse_file_info *fi);

/* Functions of fs/mount/fuse/ignore.c. True: the name is inbox/.ignore, and the request is taken.
 */
bool fuse_ignore_unlink(fuse_req_t req, fuse_ino_t parent, const char *name);
/* `fi` is NULL for mknod. */
bool fuse_ignore_create(fuse_req_t req, fuse_ino_t parent, const char *name,
                        const struct fuse_file_info *fi);
/* Rename c->name in c->ino to inbox/.ignore. 0: that is not the new name; 1: done. This blocks. */
int fuse_ignore_rename(struct fuse_call *c);

/* functions of fs/mount/fuse/attr.c */
void fuse_call_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void fuse_call_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *attr, int to_set,
                       struct fuse_file_info *fi);
void fuse_call_statfs(fuse_req_t req, fuse_ino_t ino);

/* function of fs/mount/fuse/ioctl.c */
void fuse_call_ioctl(fuse_req_t req, fuse_ino_t ino, unsigned cmd, void *arg,
                     struct fuse_file_info *fi, unsigned flags, const void *in, size_t in_len,
                     size_t out_len);

/* functions of fs/mount/fuse/dir.c */
void fuse_call_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void fuse_call_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
                       struct fuse_file_info *fi);
void fuse_call_readdirplus(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
                           struct fuse_file_info *fi);
void fuse_call_releasedir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void fuse_call_fsyncdir(fuse_req_t req, fuse_ino_t ino, int datasync, struct fuse_file_info *fi);

/* Return a directory for a handle; NULL when out of memory. fuse_dir_free() allows NULL. */
struct dir *fuse_dir_new(uint64_t ino, bool may_be_in_inbox);
void fuse_dir_free(struct dir *d);
/* Like fuse_dir_new(), for a handle that the previous worker has opened. */
struct dir *fuse_dir_restore(struct vsfs *fs, uint64_t ino);

/* functions of fs/mount/fuse/file.c */
/* Close a file that has no handle any more. */
void fuse_file_close(struct vsfs *fs, struct file *f);
/* Finish the open of c->file: O_TRUNC changes its times, and may have to clear suid and sgid. On an
 * error the file is closed again. This blocks. */
int fuse_file_opened(struct fuse_call *c);
/* Open the file c->ino of fs/mount/report/control.h as c->file. This blocks. */
int fuse_file_open_control(struct fuse_call *c);
void fuse_call_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void fuse_call_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t off,
                    struct fuse_file_info *fi);
void fuse_call_write(fuse_req_t req, fuse_ino_t ino, const char *buf, size_t size, off_t off,
                     struct fuse_file_info *fi);
void fuse_call_flush(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void fuse_call_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);
void fuse_call_fsync(fuse_req_t req, fuse_ino_t ino, int datasync, struct fuse_file_info *fi);
void fuse_call_fallocate(fuse_req_t req, fuse_ino_t ino, int mode, off_t offset, off_t length,
                         struct fuse_file_info *fi);
void fuse_call_lseek(fuse_req_t req, fuse_ino_t ino, off_t off, int whence,
                     struct fuse_file_info *fi);

/* Functions of fs/mount/fuse/acl.c. `flag` is that of acl_flag(); a NULL value removes the ACL. */
void fuse_acl_set(fuse_req_t req, fuse_ino_t ino, uint32_t flag, const char *value, size_t size);
/* The cached access ACL of the root. 1: it is unknown; -ENODATA: there is none. */
int fuse_acl_root_get(struct vs_buf *ret);
/* Cache the result of a request that was sent at fuse_acl_root_moment(), unless it is outdated. */
uint64_t fuse_acl_root_moment(void);
void fuse_acl_root_keep(uint64_t moment, int status, const struct vs_buf *acl);
void fuse_acl_root_forget(void);

/* functions of fs/mount/fuse/xattr.c */
void fuse_call_setxattr(fuse_req_t req, fuse_ino_t ino, const char *name, const char *value,
                        size_t size, int flags);
void fuse_call_getxattr(fuse_req_t req, fuse_ino_t ino, const char *name, size_t size);
void fuse_call_listxattr(fuse_req_t req, fuse_ino_t ino, size_t size);
void fuse_call_removexattr(fuse_req_t req, fuse_ino_t ino, const char *name);

#endif
