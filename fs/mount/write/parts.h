/* parts: the functions that the files of fs/mount/write call in each other. The terms "owner",
 * "base" and "tail" are defined in fs/mount/write/state.h. */
#ifndef VS_FS_MOUNT_WRITE_PARTS_H
#define VS_FS_MOUNT_WRITE_PARTS_H

#include "fs/mount/write/state.h"

/* ---- functions of fs/mount/write/wfile.c ---- */
/* Make a write state on the newest version that does not belong to the inode. This blocks. */
int wfile_new_private(struct vsfs *fs, struct inode *i, struct wfile **ret,
                      struct ns_attr *ret_attr);
struct wfile *wfile_get(struct inode *i); /* Returns a reference, or NULL. */
void wfile_put(struct wfile *w);          /* NULL is allowed. */
void wfile_begin(struct wfile *w);        /* Become the owner, after the previous one has ended. */
void wfile_end(struct wfile *w);
/* Say whether another mount has stored a newer version while nothing was written here. Then the
 * write state must begin again on that version. The caller holds the lock or is the owner. */
bool wfile_is_outdated(const struct wfile *w);
/* Call wfile_begin() before a change, and use the newest version if wfile_is_outdated(). Call
 * wfile_end() even after an error. This blocks. */
int wfile_begin_change(struct vsfs *fs, struct inode *i, struct wfile *w);
enum wfile_base {
    WFILE_BASE_WRITTEN,    /* the result of a flush or fsync; the kernel's pages are of it */
    WFILE_BASE_CHECKPOINT, /* the result of a checkpoint; the file stays dirty */
    WFILE_BASE_OTHER,      /* it differs from the bytes that were written here */
};
/* Start an empty write state on `base`, whose reference it takes. Only the owner may call this. */
void wfile_rebase(struct inode *i, struct wfile *w, struct content *base,
                  const struct ns_attr *attr, enum wfile_base kind);
/* Call this before a change of bytes or size. Returns 0 or w->error. Clears the mark that a file in
 * the inbox is complete. Only the owner may call this, and it blocks. */
int wfile_change(struct vsfs *fs, struct inode *i, struct wfile *w);
/* Set size and times after a change. The caller holds the lock. */
void wfile_changed(struct vsfs *fs, struct wfile *w, uint64_t size);
/* Add a handle. 1: there was a write state; 0: one was made and its base loaded. After an error
 * there is no handle. This blocks. */
int wfile_add_handle(struct vsfs *fs, struct inode *i);
/* Remove a handle. The last one commits, and frees the write state. */
int wfile_remove_handle(struct vsfs *fs, struct inode *i);
/* Make `base` the content that reads of the inode use. Returns the former one, which the caller
 * releases after the locks. The caller holds i->lock. */
struct content *wfile_inode_content(struct inode *i, struct content *base, bool is_cached);
/* Say whether the file is in the inbox; also true if this is unknown. This blocks. */
bool wfile_in_inbox(struct vsfs *fs, struct inode *i);

/* ---- functions of fs/mount/write/view.c ---- */
/* Read bytes at `offset`. Returns their number, which is less than `len` at the end of the file, or
 * an error. `whole` reads whole chunks, for sequential readers. The caller need not be the owner.
 * This blocks. */
int64_t wfile_view_read(struct vsfs *fs, struct inode *i, struct wfile *w, uint64_t offset,
                        void *dst, size_t len, bool whole);
/* Load the list of all chunks of the base into `base_chunks`. Only the owner may call this, and it
 * blocks. */
int wfile_load_chunks(struct wfile *w);
/* Return the chunk at `offset`, which is below `base_end`. */
const struct mf_chunk *wfile_base_chunk(const struct wfile *w, uint64_t offset);

/* ---- functions of fs/mount/write/seek.c ---- */
/* Say whether `offset`, which is below `size`, is in a hole. The answer is the same at least up to
 * *ret_end. Only the owner may call this, after wfile_load_chunks(). */
bool wfile_is_hole(const struct wfile *w, uint64_t offset, uint64_t *ret_end);

/* ---- functions of fs/mount/write/blocks.c; the caller holds the lock ---- */
void wfile_blocks_add(struct wfile *w, uint64_t start, uint64_t end);
void wfile_blocks_remove(struct wfile *w, uint64_t start, uint64_t end);
/* Like wfile_blocks_add(), for a range without data. The next worker is notified. */
void wfile_blocks_allocate(struct wfile *w, uint64_t start, uint64_t end);
uint64_t wfile_blocks_bytes(const struct wfile *w);
/* Count the data of the base, before a change. Only the owner may call this, without the lock, and
 * it blocks. */
void wfile_blocks_add_base(struct wfile *w);

/* ---- functions of fs/mount/write/tail.c, for the owner; they block ---- */
/* Begin the tail at the end of the base, or earlier to continue in its last chunk. */
int wfile_tail_start(struct vsfs *fs, struct inode *i, struct wfile *w);
/* Begin the tail of a file without a base, which need not wait for a read. The caller is the owner,
 * or holds the lock while there is no owner. */
int wfile_tail_start_empty(struct vsfs *fs, struct inode *i, struct wfile *w);
enum wfile_upload {
    WFILE_UPLOAD_TAIL,
    WFILE_UPLOAD_RUN,     /* stores chunks again for a commit */
    WFILE_UPLOAD_PARTIAL, /* the same for a partial commit, which does not wait for keyframes */
};
/* Make an upload for bytes from `start` on. */
int wfile_upload_new(struct vsfs *fs, struct inode *i, struct wfile *w, uint64_t start,
                     enum wfile_upload kind, struct upload **ret);
/* Append to an upload of this file, and wait for room. */
int wfile_upload_append(struct wfile *w, struct upload *u, const void *bytes, size_t len);
/* Append a gap of `bytes` bytes: a hole, or zeros if it is short. */
int wfile_upload_gap(struct wfile *w, struct upload *u, uint64_t bytes);
/* Append staged bytes, and holes between them, to the tail until it ends at `to`. */
int wfile_drain(struct vsfs *fs, struct inode *i, struct wfile *w, uint64_t to);
/* Replace the tail by a new upload of its bytes before `end`. */
int wfile_tail_restart(struct vsfs *fs, struct inode *i, struct wfile *w, uint64_t end);

/* ---- functions of fs/mount/write/form.c ---- */
/* Find the form and disks of the file, or only the disks, unless they are known. Call this before
 * the first chunk. Only the owner may call this, and it blocks. */
void wfile_disks_find(struct vsfs *fs, struct wfile *w);
void wfile_form_find(struct vsfs *fs, struct inode *i, struct wfile *w);

/* ---- functions of fs/mount/write/write.c ---- */
/* Make bytes zero that an earlier truncate has masked. Call this before the file grows to `to`.
 * Only the owner may call this. */
int wfile_unmask(struct wfile *w, uint64_t to);

/* ---- functions of fs/mount/write/flush.c ---- */
/* Become the owner of the state and commit it, as wfile_flush() describes. This blocks. */
int wfile_commit(struct vsfs *fs, struct inode *i, struct wfile *w, enum wfile_flush how);

#endif
