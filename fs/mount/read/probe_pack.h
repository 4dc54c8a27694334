/* probe_pack: the byte ranges that players and media scanners read while they open a film, fetched
 * in one round trip.
 *
 * The ranges were recorded when the film was stored (struct mf_media): the head, the index, and the
 * first packet of every track. Happy path: a handle reads PROBE_FIRST_READ_BYTES at the start of a
 * video whose description is loaded, or began at the start and reads a second time. All ranges are
 * then fetched at once, so the next reads find their bytes in the cache or on their way. Failure:
 * what is not fetched here, because the cache has no room or a segment of the manifest is not
 * loaded, is fetched by the read that needs it.
 *
 * Threads: any. */
#ifndef VS_FS_MOUNT_READ_PROBE_PACK_H
#define VS_FS_MOUNT_READ_PROBE_PACK_H

#include "meta/model/manifest.h"

/* Limit of one pack. Ranges beyond it are left out. */
#define PROBE_PACK_BYTES_MAX (16u << 20)

/* The kernel's first request is at least this large for a program that reads 32 KiB, as libavformat
 * does, and smaller for one that reads a few KiB to detect the file type. */
#define PROBE_FIRST_READ_BYTES (64u << 10)

struct chunk_reader;
struct content;

/* The ranges that the kernel requests, sorted by offset, without overlaps. */
struct probe_pack {
    uint64_t head_end; /* end of the range that begins at offset 0; 0: there is none */
    uint64_t index_at; /* where the last range begins */
    unsigned count;
    struct mf_range at[]; /* a film in fragments has one for each of them */
};

/* Make the pack of a film of `file_bytes` bytes, for a kernel whose pages have `page_bytes` bytes
 * (4 to 64 KiB). NULL: nothing was recorded, or out of memory. The result is on the heap. */
struct probe_pack *probe_pack_new(const struct mf_media *media, uint64_t file_bytes,
                                  uint32_t page_bytes);

/* Start to fetch the ranges, without the bytes before `from`, which were read already. Call it
 * inside a read section that began before `c` was chosen. */
void probe_pack_fetch(const struct probe_pack *pack, const struct content *c,
                      struct chunk_reader *reader, uint64_t from);

/* Start to fetch the probe chunk of `c` (fs/mount/jobs/probe_chunk.h), and return the file offset
 * at which its last range ends. 0: there is none, or the film itself is in a cache. */
uint64_t probe_chunk_fetch(const struct content *c, struct chunk_reader *reader);

/* Return how many bytes from this file offset on the probe chunk has, and where it has them. */
uint32_t probe_chunk_find(const struct mf_probe_chunk *p, uint64_t offset, uint32_t *ret_at);

#endif
