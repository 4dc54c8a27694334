/* names: the directory tree: create, mkdir, link, unlink, rmdir. A name is stored (in the metadata)
 * or provisional (a new file without a commit, fs/mount/inode/provisional.h). FUSE calls this
 * through fs/mount/inbox/inbox.h, which adds the rules of the inbox, and rename.
 *
 * Happy path: look up the name, then make one journal entry; a provisional file needs none.
 * Failure: the errno that the man page of the system call gives; nothing is changed. The caller has
 * checked the name: not empty, not too long, not reserved (control_check_name()).
 *
 * The kernel locks the directories of a call, so two calls never change one directory at the same
 * time. A commit or a publish runs without the kernel's locks, so inode->names excludes them.
 *
 * Threads: those of fs->ops, because the functions block; the caller holds no lock. */
#ifndef VS_FS_MOUNT_TREE_NAMES_H
#define VS_FS_MOUNT_TREE_NAMES_H

#include "fs/mount/inode/inode_table.h"

struct names_caller {
    uint32_t uid, gid;
    uint32_t umask; /* applies to a new inode unless its directory has a default ACL */
};

enum names_kind {
    NAMES_NONE,
    NAMES_STORED,
    NAMES_PROVISIONAL,
    NAMES_ALIAS, /* the name of a published film in the inbox; only inbox_find() returns this */
};

/* The result of a lookup. names_found_close() releases the reference; `kind` and `attr` stay
 * valid. */
struct names_found {
    enum names_kind kind;
    struct ns_attr attr; /* set for NAMES_STORED; for NAMES_ALIAS only `ino` is */
    /* a reference for a provisional name; for a stored one only if the inode table has it */
    struct inode *inode;
};
int names_find(struct vsfs *fs, uint64_t parent, const char *name, size_t len,
               struct names_found *ret);
void names_found_close(struct vsfs *fs, struct names_found *f);

/* Return the attributes of a file with its uncommitted changes. */
int names_attr(struct vsfs *fs, struct inode *i, struct ns_attr *ret);

/* Make a provisional file. *ret has a reference. -EEXIST: the name is taken. */
int names_create(struct vsfs *fs, const struct names_caller *who, uint64_t parent, const char *name,
                 size_t len, uint32_t mode, struct inode **ret);
/* Make a directory, device, pipe, socket, empty file or symbolic link (to `target`), which is
 * stored at once. The caller has checked that the name is free. */
int names_make(struct vsfs *fs, const struct names_caller *who, uint64_t parent, const char *name,
               size_t len, uint32_t mode, uint32_t rdev, const char *target, struct ns_attr *ret);
/* The same with the `flags` and `lock_holder` of a CREATE entry. */
int names_make_with(struct vsfs *fs, const struct names_caller *who, uint64_t parent,
                    const char *name, size_t len, uint32_t mode, uint32_t rdev, const char *target,
                    uint32_t flags, uint64_t lock_holder, struct ns_attr *ret);
/* Give a file another name. The caller has checked that the name is free. */
int names_link(struct vsfs *fs, uint64_t ino, uint64_t parent, const char *name, size_t len,
               struct ns_attr *ret);
int names_unlink(struct vsfs *fs, uint64_t parent, const char *name, size_t len);
/* The caller has checked that the directory has no provisional file. */
int names_rmdir(struct vsfs *fs, uint64_t parent, const char *name, size_t len);

/* Remove the stored name of the inode `ino`, which is 0 if unknown, even if a provisional file
 * hides it. */
int names_unlink_stored(struct vsfs *fs, uint64_t ino, uint64_t parent, const char *name,
                        size_t len);
/* Like names_unlink_stored(), but the caller holds inode->names of that inode. */
int names_unlink_locked(struct vsfs *fs, uint64_t parent, const char *name, size_t len);
/* Remove the name of a provisional file, which is then never committed. The caller holds i->names.
 * 1: the name hid a stored file, which the caller must remove; -ESTALE: the file was committed
 * meanwhile. */
int names_detach(struct vsfs *fs, struct inode *i);

#endif
