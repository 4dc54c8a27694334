/* wfile: the write state of one inode, which all its handles share: the bytes that were written and
 * are not committed yet.
 *
 * The bytes of a file come from three layers. At the bottom is the base (the committed content).
 * The tail is an upload of the bytes after the base, which streams to the stores while they arrive.
 * On top are staged extents: bytes written out of order, in a sparse file in DATA/staging. A
 * sequential writer never needs the staging file. Happy path: after the writes a flush makes the
 * tail durable and writes a manifest, and one journal entry (CREATE for a provisional file, SWAP
 * for a stored one) makes the new content visible. A file that stays open is also committed
 * periodically (fs/mount/write/partial.c). Failure: if bytes cannot be stored, this flush and all
 * later calls return the errno, and the bytes that were stored before are committed as an
 * incomplete file. A SWAP whose base version is not the current one any more is -ESTALE.
 *
 * Threads: wfile_write(), wfile_getattr() and wfile_read_start() never block, and run on FUSE
 * threads; the others block, and run on ops threads. All take inode->lock, so callers must not hold
 * it. */
#ifndef VS_FS_MOUNT_WRITE_WFILE_H
#define VS_FS_MOUNT_WRITE_WFILE_H

#include "fs/mount/inode/inode_table.h"
#include "fs/mount/read/read_op.h"

/* Give a provisional inode, whose fields the caller has set, an empty write state with one handle,
 * that of the creator. WFILE_RELEASE ends this handle, like that of every wfile_open(). */
int wfile_create(struct vsfs *fs, struct inode *i);

/* Add a handle for writing, and load the base if there is no write state yet. `truncate` is set for
 * O_TRUNC; the committed version stays until the next commit. On an error no handle is counted.
 * This blocks. */
int wfile_open(struct vsfs *fs, struct inode *i, bool truncate);

/* For an open: if another mount has stored a newer version, use it as the base. This is not done if
 * bytes were written here, whose commit will fail with -ESTALE. This blocks. */
int wfile_refresh(struct vsfs *fs, struct inode *i);

/* Drop a replaced base, so that an idle writer does not keep that version. This does not ask for
 * the newest version, and does nothing if the write state is in use. It blocks only on the
 * metadata. */
void wfile_drop_outdated_base(struct vsfs *fs, struct inode *i);

/* an offset that means the end of the file at the time of the write (O_APPEND) */
#define WFILE_AT_END UINT64_MAX

/* Write bytes at an offset. 0: they were taken. 1: they were taken, but the writer must get its
 * answer only after `room->done`. -EINPROGRESS: this write must wait, because it is staged or needs
 * the base, so call wfile_write_wait() with the same arguments on an ops thread. Or another
 * negative errno. */
int wfile_write(struct vsfs *fs, struct inode *i, uint64_t offset, const void *bytes, size_t len,
                struct upload_room *room);
int wfile_write_wait(struct vsfs *fs, struct inode *i, uint64_t offset, const void *bytes,
                     size_t len);

/* Change the size. Without a handle for writing (truncate(2)) this is committed at once. This
 * blocks. */
int wfile_truncate(struct vsfs *fs, struct inode *i, uint64_t size);
/* Carry out fallocate(2): mode 0, KEEP_SIZE, PUNCH_HOLE and ZERO_RANGE; other modes are
 * -EOPNOTSUPP. An allocated range is a hole that st_blocks counts while the write state exists.
 * -ENOSPC if it would not fit. This blocks. */
int wfile_fallocate(struct vsfs *fs, struct inode *i, int mode, uint64_t offset, uint64_t len);

/* Carry out chmod, chown and utimens on a file with a write state. 0: it is a provisional file,
 * whose first commit stores them. 1: it is a stored file, or has no write state, so the caller must
 * change the metadata, too. If there are uncommitted bytes, their commit keeps the mtime. */
int wfile_setattr(struct vsfs *fs, struct inode *i, uint32_t set, const struct ns_attr *attr);
/* Replace size, times and blocks in `attr` by those of uncommitted changes, or of a commit since
 * `attr` was read. Does nothing without a write state. */
void wfile_getattr(struct inode *i, struct ns_attr *attr);

/* Read from a file with a write state. The results 1 and 0 are those of read_op_start()
 * (fs/mount/read/read_op.h). */
READ_OP_MUST_CHECK int wfile_read_start(struct vsfs *fs, struct inode *i, struct read_op *op);
/* Read from a file with a write state; short at its end. This blocks. */
int64_t wfile_read_wait(struct vsfs *fs, struct inode *i, uint64_t offset, void *dst, size_t len);
/* Return the size of the committed version on which the write state is based. This blocks. */
uint64_t wfile_stored_bytes(struct vsfs *fs, struct inode *i);
/* Find data or a hole in all layers. -ENXIO. This blocks. */
int64_t wfile_seek(struct vsfs *fs, struct inode *i, uint64_t offset, bool data);

enum wfile_flush { WFILE_FSYNC, WFILE_FLUSH, WFILE_RELEASE, WFILE_CHECKPOINT };
/* Commit the bytes that were written since the last commit, and wait until they are durable. If
 * there are none, this returns 0 at once, but FSYNC and RELEASE store an empty provisional file.
 * WFILE_FLUSH and WFILE_RELEASE mark a file in the inbox as complete. inode->names is held only for
 * the journal entry; a CREATE removes the provisional name. WFILE_CHECKPOINT is the periodic commit
 * (fs/mount/write/checkpoints.h); it returns only errors that the writer gets, too.
 *
 * RELEASE removes one handle; of several writers only the last one commits. Then the write state is
 * freed, except that of an unlinked inode, from which other handles may still read: it stays until
 * wfile_drop(). If nothing of a new file could be stored, the file is removed: its provisional name
 * is dropped and the inode is unlinked.
 *
 * Unlinked inodes are not committed, and the result is 0. After an error every later write and
 * flush of this write state returns that error. */
int wfile_flush(struct vsfs *fs, struct inode *i, enum wfile_flush how);

/* Free the write state of an unlinked file without a commit, when its last handle is closed. An
 * inode without a write state is allowed. */
void wfile_drop(struct inode *i);
/* The same for a restored file whose writers closed it while it was deleted. Nothing would commit
 * it. */
void wfile_drop_if_closed(struct vsfs *fs, struct inode *i);

/* Return the least size that the file will have when it is complete, by the sizes in its container.
 * 0: that is unknown, or it is complete. This blocks. */
uint64_t wfile_whole_bytes(struct vsfs *fs, struct inode *i);

/* Say whether the file was written or truncated since the last flush or fsync. */
bool wfile_dirty(struct inode *i);

/* Note for the next worker whether a crash would lose anything. Commits do this, too. This
 * blocks. */
void wfile_save(struct inode *i);
/* The handle that was just added wrote the file under an earlier worker, so its close() marks the
 * file as complete. */
void wfile_continue(struct inode *i);
/* An append has failed before it reached the write state, so the file is incomplete. */
void wfile_refuse_append(struct inode *i);
/* Say whether a file with a write state is marked as complete. */
bool wfile_is_complete(struct inode *i);

#endif
