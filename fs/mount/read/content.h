/* content: one version of a file's bytes as the metadata knows it: inline bytes, or a manifest head
 * with segments loaded as they are needed. Immutable and reference-counted; a swap makes a new one.
 *
 * Threads: any. */
#ifndef VS_FS_MOUNT_READ_CONTENT_H
#define VS_FS_MOUNT_READ_CONTENT_H

#include "common/base/list.h"
#include "common/os/exec.h"
#include "fs/mount/read/probe_pack.h"
#include "meta/client/client.h"
#include "meta/model/manifest.h"
#include "sched/fetch/reader.h"

/* What the media description says of a film: what is read to open it, and when each chunk begins to
 * play. */
struct content_times {
    struct probe_pack *pack;           /* owned by this struct; NULL: not known */
    struct mf_probe_chunk probe_chunk; /* only if it was made from this content */
    uint64_t bps;                      /* bytes per second of the whole film; 0: not known */
    uint64_t count;                    /* 0, or all chunks of the file */
    uint32_t start_ms[1];              /* UINT32_MAX: not known */
};

struct content {
    uint64_t ino, version, size;
    uint8_t kind;                /* enum ns_content */
    const uint8_t *inline_bytes; /* INLINE */
    struct mf_head head;         /* CHUNKS */
    /* NULL until content_take_media(); then owned and never changed. */
    _Atomic(struct content_times *) times;
    _Atomic bool probe_chunk_failed; /* reads do without it from now on */
    /* private from here */
    _Atomic int refs;
    struct meta_client *meta;
    struct content_segments *segments;
    struct vs_buf bytes;
    struct vs_list held;     /* fs/mount/read/held.c */
    _Atomic uint64_t newest; /* newest version of the file that this mount has heard of */
    bool is_loaded;          /* under the lock of fs/mount/read/held.c */
};

struct content_load;
typedef void content_load_fn(struct content_load *l);
struct content_load {
    uint64_t ino;
    content_load_fn *done;
    int status;              /* result: 0 or a negative code */
    struct ns_attr attr;     /* result: the attributes of the same version */
    struct content *content; /* result: a reference for the caller */
    struct meta_req req;     /* private from here */
};
void content_load(struct meta_client *meta, struct content_load *l);

/* Make the content of a version that was just committed, from its bytes (copied) and the answer of
 * the journal, without asking the metadata. -VS_ECORRUPT, -ENOMEM. */
int content_made(struct content **ret, struct meta_client *meta, const struct ns_attr *attr,
                 const struct ns_new_content *made);
/* Whether both are the same manifest. */
bool content_has_head(const struct content *c, const struct ns_new_content *made);

struct content *content_ref(struct content *c);
void content_put(struct content *c); /* NULL is allowed. */

/* The chunk (or hole) at file offset `offset` < size of a CHUNKS content. */
struct content_find;
typedef void content_find_fn(struct content_find *f);
struct content_find {
    struct content *content; /* The caller holds a reference until `done` runs. */
    uint64_t offset;
    content_find_fn *done;
    int status;            /* result: 0 or a negative code */
    struct mf_chunk chunk; /* result */
    struct meta_req req;   /* private from here */
    struct meta_reg reg;
};
/* A segment of the manifest is first read from any one replica, since it never changes: so an open
 * film plays on without a majority. 1: found at once, f is filled, `done` will not run. 0: `done`
 * will run. */
int content_find(struct content *c, struct content_find *f);
/* Find a chunk, and its number in the file, only in what is loaded. 1: found; 0: its segment is not
 * loaded; -ENOENT: beyond the end. */
int content_peek(const struct content *c, uint64_t offset, struct mf_chunk *ret,
                 uint64_t *ret_index);

/* Take the times of a film from its encoded struct mf_media. Without a time map, or with one for
 * another number of chunks, only the bit rate. A second call changes nothing. */
void content_take_media(struct content *c, const void *bytes, size_t len);

/* Blocking helpers for the write path and workers (never on a metadata or store thread). */
int content_load_wait(struct meta_client *meta, uint64_t ino, struct content **ret,
                      struct ns_attr *ret_attr);
/* The same with META_OPEN, which also loads what the first reads of a video need: its media
 * description, manifest segments, and chunk placements, which go to `reader`. */
int content_open_wait(struct meta_client *meta, struct chunk_reader *reader, uint64_t ino,
                      struct content **ret, struct ns_attr *ret_attr);
/* All chunks of the file, on the heap. */
int content_chunks_wait(struct content *c, struct mf_chunk **ret, size_t *ret_count);
/* Read [offset, offset+len) of the file, which lies in this chunk. `whole`: fetch the rest of the
 * chunk, too, for sequential readers. */
int chunk_read_wait(struct chunk_reader *cr, const struct mf_chunk *chunk, uint64_t ino,
                    uint64_t offset, void *dst, size_t len, bool whole);
/* Read [offset, offset+len) of a content; short at its end. Holes are zeros. */
int64_t content_read_wait(struct content *c, struct chunk_reader *cr, uint64_t offset, void *dst,
                          size_t len);
/* Find the chunk or hole that has this offset. This blocks. */
int content_find_wait(struct content *c, uint64_t offset, struct mf_chunk *ret);

#endif
