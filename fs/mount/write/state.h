/* state: the layers of a file that is being written, and the functions that the files of
 * fs/mount/write use on them.
 *
 *   offset 0            base_end              tail end            size
 *     |------ base -------|------ tail ---------|- - nothing yet - -|
 *         ===staged===          ==zeros==            ===staged===
 *
 *   base     the committed content, cut at base_end
 *   tail     one upload that begins at base_end and streams to the stores
 *   zeros    holes punched into base and tail; never after the tail's end
 *   staged   bytes in the staging file; they hide all other layers
 *
 * After the end of the tail, ranges without staged bytes are holes. If the file was truncated,
 * `size` may be before the end of the tail. Then the bytes after `size` are masked, and become
 * zeros before the file grows.
 *
 * Changes: a thread that must wait while it changes the state owns it (`busy`), from wfile_begin()
 * to wfile_end(). There is one owner at a time per file; commits own the state, too. Only the owner
 * writes the fields. It holds `lock` for that, because of readers, but may read them without it.
 * While there is no owner, a FUSE thread makes an append that need not wait, and holds `lock`. It
 * also does so during a checkpoint, up to `partial.append_limit`.
 * Readers choose a layer under `lock`, and hold a reference while they read. If a commit has
 * replaced that layer meanwhile (`epoch`), they choose again.
 *
 * Lock order: inode->names, inode->lock, wfile->lock, then the upload's. */
#ifndef VS_FS_MOUNT_WRITE_STATE_H
#define VS_FS_MOUNT_WRITE_STATE_H

#include "common/os/waiter.h"
#include "fs/mount/inode/handover.h"
#include "fs/mount/write/extent_set.h"
#include "fs/mount/write/partial.h"
#include "fs/mount/write/staging.h"
#include "fs/mount/write/wfile.h"

#define WFILE_BYTES_MAX         ((uint64_t)INT64_MAX)
#define WFILE_HOLE_BYTES_MIN    (64u << 10) /* A shorter gap costs less as zeros than as a hole. */
/* If the last chunk is shorter than this, an append continues in it. */
#define WFILE_MERGE_BYTES       (1u << 20)
/* A write up to this distance after the tail's end is staged until the gap is filled. */
#define WFILE_REORDER_BYTES     (8u << 20)
/* A truncated tail up to this size is uploaded again. */
#define WFILE_RESTART_BYTES_MAX (8u << 20)
#define WFILE_COPY_BYTES        (1u << 20) /* bytes that are copied at a time */

struct wfile {
    _Atomic unsigned refs;
    struct handover_record *record; /* of the inode; may be NULL */
    unsigned handles; /* handles that have not called WFILE_RELEASE; under inode->lock */
    /* The file's name when the state was made; it only helps to describe records and to choose a
     * cutter. */
    uint8_t name_len;
    char name[NS_NAME_BYTES_MAX];
    pthread_mutex_t lock;
    pthread_cond_t idle; /* signalled when `busy` becomes false */
    bool busy;
    int error;         /* after which written bytes are lost; every later call returns it */
    bool error_logged; /* whether `error` was logged; only the owner uses this */
    /* whether the file was changed since the last flush or fsync; a checkpoint leaves it set */
    bool dirty;
    bool changes_base; /* whether bytes of the base were overwritten, zeroed or truncated */
    struct extent_set overwritten; /* those ranges; empty if they are too many to list */
    /* whether all commits since the last open have only added to existing data, for which the trash
     * may have kept no version */
    bool has_only_added;
    /* whether the file is marked as complete (NS_F_FLUSHED); a change must clear that mark first */
    bool marked_complete;
    /* whether an fsync has committed the file, so that the next FLUSH must mark it as complete */
    bool complete_due;
    /* whether utimens() came after the last write, so that the commit keeps `mtime` */
    bool mtime_set;
    struct ns_time mtime;
    uint64_t own_version; /* committed since the last open, so not kept by the trash; or 0 */
    uint64_t epoch;       /* counts the replacements of the base */

    uint64_t size;
    /* size of the complete file by its container (fs/mount/write/whole.c), or 0; it is looked for
     * when the file has `whole_due_bytes` */
    uint64_t whole_bytes, whole_due_bytes;
    struct content *base; /* may be NULL */
    uint64_t base_end;
    uint64_t base_data_bytes;
    /* All chunks of the base, loaded when a change needs them. Only the owner uses this. */
    struct mf_chunk *base_chunks;
    size_t base_chunk_count;
    struct upload_session *session;
    /* form of the chunks; kind VS_RED_NONE: the usual one. `has_form`: it was looked for. */
    struct vs_form form;
    bool has_form;
    struct upload_disks disks;
    struct upload *tail;
    /* whether a commit without a name has flushed the tail, so that new bytes can only be staged */
    bool tail_closed;
    uint64_t tail_start;
    struct extent_set tail_holes;
    struct extent_set zeros, staged;
    struct staging *staging;
    struct wfile_partial partial;
};

/* Return the end of base and tail, where an append continues. The caller holds the lock or is the
 * owner. */
static inline uint64_t wfile_stream_end(const struct wfile *w)
{
    return w->tail != NULL ? upload_end(w->tail) : w->base_end;
}

/* Note a change of the bytes [start, end). The caller holds the lock and is the owner. */
static inline void wfile_note_overwrite(struct wfile *w, uint64_t start, uint64_t end)
{
    const bool has_overflowed = w->changes_base && w->overwritten.count == 0;

    if (w->base == NULL || start >= w->base->size || has_overflowed)
        return;
    w->changes_base = true;
    if (extent_set_add(&w->overwritten, start, end < w->base->size ? end : w->base->size) < 0)
        extent_set_close(&w->overwritten);
}

/* ---- functions of fs/mount/write/wfile.c ---- */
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

/* ---- functions of fs/mount/write/commit.c ---- */
/* Become the owner of the state and commit it, as wfile_flush() describes. This blocks. */
int wfile_commit(struct vsfs *fs, struct inode *i, struct wfile *w, enum wfile_flush how);

#endif
