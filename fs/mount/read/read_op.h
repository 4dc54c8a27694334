/* read_op: one read request: from content to chunk ranges to bytes, answered once.
 *
 * First the range is resolved into parts (holes, inline bytes, chunk ranges), which may have to
 * load a manifest segment. Then a chunk read is started for each chunk part, and the last one to
 * arrive finishes the op. If a chunk is gone because a commit has replaced the content, the op
 * starts again with the new content, a few times. It does the same if bytes are lost and the file
 * has been stored anew since, and, without it, if the probe chunk of the film cannot be read. What
 * follows is fetched ahead (fs/mount/read/read_ahead.h).
 *
 * Threads: start from any. `done` runs exactly once, on another thread, unless the start returned
 * 1: then the answer was in memory, the outputs are filled and `done` will not run. */
#ifndef VS_FS_MOUNT_READ_READ_OP_H
#define VS_FS_MOUNT_READ_READ_OP_H

#include "fs/mount/read/read_ahead.h"
#include <sys/uio.h>

#define READ_OP_BYTES_MAX (1u << 20)
#define READ_OP_PARTS_MAX 8192

struct vsfs;
struct inode;
struct read_op;
typedef void read_op_fn(struct read_op *op);

/* One piece of the answer. Chunk piece: read.chunk, read.offset (inside the chunk) and read.bytes
 * are set. Memory piece: read.bytes is 0 and the bytes are at op->mem + at. */
struct read_part {
    struct read_op *op;
    struct chunk_read read;
    uint32_t at, bytes; /* place in the answer */
};

struct read_op {
    uint64_t offset;
    uint32_t bytes;             /* <= READ_OP_BYTES_MAX */
    struct read_cursor *cursor; /* valid until `done` runs; may be NULL */
    read_op_fn *done;
    int status;         /* result: 0 or a negative code */
    uint32_t got_bytes; /* result: less than `bytes` at the end of the file */
    struct iovec *iov;  /* result: the bytes, valid until read_op_put() */
    int iovcnt;         /* result: number of elements of `iov` */
    /* private from here */
    struct vsfs *fs;
    struct inode *inode;
    unsigned section; /* meta/names/read_section.h: from the content's choice until read_op_put() */
    struct content *content;
    struct read_part *parts;
    unsigned part_count, part_cap;
    _Atomic unsigned waiting;
    _Atomic int failed;
    uint8_t *mem; /* memory pieces at their place in the answer; NULL when there are none */
    bool uses_probe_chunk; /* for one of the parts */
    unsigned retries;
    int lost; /* error of a version with lost bytes, or 0 */
    uint64_t lost_version;
    int64_t started_ns; /* when the read of stored content began; 0: it is none */
    uint32_t want;      /* bytes as asked, before the end of the file cut them */
    struct read_advice advice;
    struct content_load load;
    struct content_find find;
};

#define READ_OP_MUST_CHECK __attribute__((warn_unused_result))

/* Read from the stored content of an inode (no write state): inode->content, loaded when NULL. The
 * inode must stay referenced until the op is finished. */
READ_OP_MUST_CHECK int read_op_start(struct vsfs *fs, struct inode *i, struct read_op *op);

/* Let later reads use a loaded content, unless this mount has heard of a newer version. Under
 * i->lock. Returns the previous content or NULL, for the caller to put after the unlock. */
struct content *read_op_take_content(struct inode *i, struct content *c);

/* Give all memory back. The op need not have been started, and may be used again. */
void read_op_put(struct read_op *op);

/* ---- for files with write state (fs/mount/write/wfile.h), whose pieces come from several places
 * ---- */

/* Add a piece at the end; pieces must be added in order. Chunk piece: chunk != NULL. Memory piece:
 * chunk == NULL, the result is where to put the `bytes` bytes (zeroed). Both return NULL when out
 * of memory or beyond READ_OP_PARTS_MAX; a chunk piece returns a non-NULL dummy. */
void *read_op_add(struct read_op *op, const struct mf_chunk *chunk, uint32_t chunk_offset,
                  uint32_t bytes);
/* All pieces were added (none: end of file): fetch them and finish. 1 or 0 as read_op_start. */
READ_OP_MUST_CHECK int read_op_fetch(struct vsfs *fs, struct inode *i, struct read_op *op);

#endif
