/* files: open file handles, and attributes of files. FUSE calls this through
 * fs/mount/inbox/inbox.h, which adds the rules of the inbox.
 *
 * Happy path: files_open(), files_load(), then reads or writes. files_flush() makes the bytes
 * durable, files_close_writer() ends a writer, files_release() frees the handle. Failure: if the
 * first commit of a new file fails, close() returns the error, and the file loses its name when its
 * last writer has closed it.
 *
 * Threads: the functions block, so only ops threads may call them, without any lock.
 * files_flush_due(), files_release_waits() and files_may_have_privs() never block. */
#ifndef VS_FS_MOUNT_TREE_FILES_H
#define VS_FS_MOUNT_TREE_FILES_H

#include "common/base/err.h"
#include "fs/mount/jobs/view_report.h"
#include "fs/mount/tree/names.h"
#include "fs/mount/write/wfile.h"

struct control_file;

/* An open handle. */
struct file {
    /* The file that it reads and writes: a reference that counts in inode->opens. */
    _Atomic(struct inode *) inode;
    /* The published file that this handle had open before it began a new upload
     * (fs/mount/inbox/overwrite.c). A reference that counts in inode->opens, or NULL. */
    struct inode *left;
    struct inode *node; /* the inbox node through which it was opened, with a reference; or NULL */
    struct names_caller opener; /* set with `node` */
    /* set for a file of .vstack (fs/mount/fuse/file.c); `inode` is NULL then */
    struct control_file *control;
    /* position in the file at which the answer of the last command begins */
    uint64_t control_answer;
    struct read_cursor cursor;
    struct view_track track;        /* for the report of views */
    struct handover_record *record; /* of its handle (fs/mount/fuse/handles.h); may be NULL */
    bool writer;                    /* result of files_open_writes() */
    bool is_reader;                 /* whether it counts in inode->readers */
    _Atomic bool changed;           /* whether it has changed bytes or the size through `node` */
    _Atomic bool wrote; /* whether it has written bytes that a flush must make durable */
};

/* A program has opened this handle, and not the mount itself. Count it, if it only reads. */
void files_note_reader(struct vsfs *fs, struct file *f);

/* Translate the result `r` of the metadata for an inode that was found by its path. -ENOENT becomes
 * -ESTALE, because another inode of the same name may have replaced it, and Linux repeats the path
 * lookup after -ESTALE. */
static inline int files_found_gone(int r)
{
    return r == -ENOENT ? -ESTALE : r;
}

/* Say whether an open(2) with these flags needs write state. O_RDONLY with O_TRUNC does, too. */
bool files_open_writes(int flags);
/* Open a handle on an inode. An existing file needs files_load() before it is read or written.
 * -ESTALE: the file has lost its last name since the caller looked it up. The caller may hold
 * i->names. */
int files_open(struct vsfs *fs, struct inode *i, bool writer, struct file **ret);
/* Load the write state for a writer, or the current content for a reader. An error frees the
 * handle. *ret_keep_pages: the pages of the file that the kernel has cached are current. */
int files_load(struct vsfs *fs, struct file *f, bool truncate, bool *ret_keep_pages);
/* Say whether this handle has written bytes, or created a file, that a close() must make durable.
 * This never blocks. */
bool files_flush_due(struct file *f);
int files_flush(struct vsfs *fs, struct file *f);
int files_fsync(struct vsfs *fs, struct file *f);
/* A writer closes its handle: commit the file, then remove it from inode->writers. */
int files_close_writer(struct vsfs *fs, struct inode *i, bool *ret_last);
/* Say whether closing this handle may block, so that it must run on an ops thread. */
bool files_release_waits(struct file *f);
/* Free a handle. A writer must call files_close_writer() before. */
void files_release(struct vsfs *fs, struct file *f);

/* close() does not wait for the kernel's RELEASE, so the caller's next request may overtake it.
 * This is how long a request waits for that, since a release can hang with its disk. */
#define FILES_RELEASE_WAIT_NS (3 * VS_NS_PER_S)
/* Wait until no file is being released. The caller holds no inode->names. -ETIMEDOUT. */
int files_await_releases(struct vsfs *fs, int64_t timeout_ns);

/* Call wfile_flush(), then store the extended attributes that were set before the first commit. */
int files_commit(struct vsfs *fs, struct inode *i, enum wfile_flush how);

/* Free the write state, content and attributes of an inode object that is about to be freed. This
 * is an inode_drop_fn. */
void files_drop_state(struct inode *i);
/* Set mtime and ctime to the current time. truncate and fallocate do this even if the size does not
 * change. */
int files_touch(struct vsfs *fs, struct inode *i);
/* Make the kernel drop its cached pages of this file, because they differ from the content. */
void files_drop_pages(struct vsfs *fs, struct inode *i);

/* Carry out chmod, chown and utimens. For a new file the first commit stores the values. */
int files_setattr(struct vsfs *fs, struct inode *i, uint32_t set, const struct ns_attr *attr);
int files_fallocate(struct vsfs *fs, struct file *f, int mode, uint64_t offset, uint64_t len);

/* Clear suid, and also sgid if the group may execute the file. Called before a write by a process
 * without CAP_FSETID, and before a change of the owner (fs/mount/fuse/wire.h). */
int files_drop_privs(struct vsfs *fs, struct inode *i);
uint32_t files_mode_without_privs(uint32_t mode);
/* False: the file has no such bits. This never blocks. */
bool files_may_have_privs(struct inode *i);
/* Find data (SEEK_DATA) if `data` is true, otherwise a hole (SEEK_HOLE). -ENXIO. */
int64_t files_seek(struct vsfs *fs, struct file *f, uint64_t offset, bool data);

#endif
