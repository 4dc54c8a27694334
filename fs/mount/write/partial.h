/* partial: commits a file that its writer has not finished: periodically (a checkpoint), and after
 * an error. A partial commit never marks the file as complete, so in the inbox it is interrupted
 * until a writer closes it without an error. Until then it also has the hidden attribute
 * PARTIAL_XATTR, because NS_F_FLUSHED has a meaning only in the inbox.
 *
 * Threads: see fs/mount/write/state.h. */
#ifndef VS_FS_MOUNT_WRITE_PARTIAL_H
#define VS_FS_MOUNT_WRITE_PARTIAL_H

#include "fs/mount/write/checkpoints.h"

#define PARTIAL_XATTR "user.vstack.partial"

/* Default of -o commit. It leaves 10 s for the commit, so that a crash loses at most 30 s. */
#define PARTIAL_INTERVAL_S      20
#define PARTIAL_RETRY_S         5 /* pause before a partial commit is tried again */
/* A writer may append this much during a checkpoint before it has to wait. */
#define PARTIAL_APPEND_BYTES    (16u << 20)
/* With more staged bytes after its end the tail is ended: each checkpoint would copy them again. */
#define PARTIAL_AHEAD_BYTES_MAX (16u << 20)

/* A part of struct wfile, with the same locking. */
struct wfile_partial {
    struct checkpoint_timer timer;
    _Atomic bool is_due; /* whether there are changes that no commit has taken */
    int64_t changed_ns;  /* time of the first of them, by fs->clock */
    bool overwrites;     /* whether a committed version that has bytes was truncated to 0 */
    /* During a checkpoint: offset up to which a writer may append without ownership; otherwise 0.
     */
    uint64_t append_limit;
    /* From the tail's start up to this offset, the committed version has a copy of the tail. */
    uint64_t copied_end;
    /* whether the base consists of unchanged chunks of the tail's upload, whose SHA-256 is
     * therefore that of the file */
    bool tail_hashes_base;
    /* A write at `refused_offset` has failed without failing the write state, and was not repeated.
     * The file is incomplete, although it can be committed. */
    bool has_refused;
    uint64_t refused_offset;
    /* After an error: whether the stored bytes wait for their commit; whether that has ended. */
    bool keep_pending, keep_done;
    /* whether the last handle was closed and is held for `keep_pending`; under inode->lock */
    bool lingers;
    /* whether the next checkpoint must store all staged bytes; any thread may set this */
    _Atomic bool frees_staging;
    bool is_marked; /* whether the file has PARTIAL_XATTR; only the owner uses this */
};

/* Call this before each change of the file, to schedule its checkpoint. The caller holds the lock.
 */
void partial_note_change(struct vsfs *fs, struct wfile *w);
/* Record the result of a write. The caller holds the lock. */
void partial_note_write(struct wfile *w, uint64_t offset, size_t len, int result);

/* Say whether a checkpoint has work and the metadata answers; without an answer it is scheduled
 * again. The caller is not the owner, so that an outage does not delay the writer. This blocks. */
bool partial_can_begin(struct vsfs *fs, struct wfile *w);
/* Keep the checkpoints of a deleted file due, because the trash may give it a name again. */
void partial_await_name(struct vsfs *fs, struct wfile *w);
/* Commit all bytes that were written so far. A failure that has lost nothing returns 0, and the
 * checkpoint is scheduled again. Only the owner may call this, and it blocks. */
int partial_checkpoint(struct vsfs *fs, struct inode *i, struct wfile *w);
/* Make a checkpoint of every file that has staged bytes. The caller owns no write state. This
 * blocks. */
void partial_free_staging(struct vsfs *fs);
/* Say whether a commit would cost the version that the file replaces, or leave an empty new file,
 * although a write was refused. Only the owner may call this. */
bool partial_must_not_commit(struct inode *i, const struct wfile *w);
/* After an error, commit the bytes that were stored. `commit_error` is the error of a commit that
 * has just failed, or 0. 1: done; 0: there is nothing to commit, or it is impossible; -EAGAIN: the
 * metadata is unavailable, and this is scheduled again. Only the owner may call this, and it
 * blocks. */
int partial_keep_stored(struct vsfs *fs, struct inode *i, struct wfile *w, int commit_error);

/* Set or remove PARTIAL_XATTR after a commit. A failure is logged. Only the owner may call this,
 * and it blocks. */
void partial_mark(struct vsfs *fs, uint64_t ino, struct wfile *w, bool is_partial);
/* 1: the file has PARTIAL_XATTR; 0: it has not; or an error of the metadata. This blocks. */
int partial_is_marked(struct vsfs *fs, uint64_t ino);

#endif
