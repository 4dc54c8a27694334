/* state: the layers of a file that is being written.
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
#include "meta/client/small_files.h"

#define WFILE_BYTES_MAX         ((uint64_t)INT64_MAX)
#define WFILE_HOLE_BYTES_MIN    (64u << 10) /* A shorter gap costs less as zeros than as a hole. */
/* A write up to this distance after the tail's end is staged until the gap is filled. */
#define WFILE_REORDER_BYTES     (8u << 20)
/* A truncated tail up to this size is uploaded again. */
#define WFILE_RESTART_BYTES_MAX (8u << 20)
#define WFILE_COPY_BYTES        (1u << 20) /* bytes that are copied at a time */

/* What st_blocks counts (fs/mount/write/blocks.c). Commits keep it. */
struct wfile_blocks {
    struct extent_set ranges;
    bool has_base;       /* whether the data of the base is among them */
    bool has_overflowed; /* whether a range is missing */
};

struct wfile {
    _Atomic unsigned refs;
    struct handover_record *record; /* of the inode; may be NULL */
    unsigned handles; /* handles that have not called WFILE_RELEASE; under inode->lock */
    /* The file's name when the state was made; it only helps to describe records and to choose a
     * cutter. */
    uint8_t name_len;
    char name[NS_NAME_BYTES_MAX];
    bool prefers_nodes; /* for a small file; as decided when the state was made */
    bool is_encrypted;  /* whether the library is */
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
    uint64_t seal_ns;     /* the seal that its commit has seen (fs/mount/write/history.h), or 0 */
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
    struct wfile_blocks blocks;
    struct wfile_partial partial;
};

/* Return the size up to which the file is stored in the metadata. One that is there already stays,
 * except in an encrypted library, because the metadata is not encrypted. The caller holds the lock
 * or is the owner. */
static inline uint32_t wfile_inline_max(const struct wfile *w)
{
    const bool is_in_metadata = w->base != NULL && w->base->kind == NS_CONTENT_INLINE &&
                                w->base->size > SMALL_FILES_TINY_BYTES;

    if (w->is_encrypted)
        return 0;
    return w->prefers_nodes && !is_in_metadata ? SMALL_FILES_TINY_BYTES : NS_INLINE_BYTES_MAX;
}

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

#endif
