/* probe_pack: computes which ranges the kernel requests for a probe, and starts their fetches. */
#include "fs/mount/read/probe_pack.h"
#include "fs/mount/read/content.h"
#include "sched/fetch/piece.h"
#include <stdlib.h>

/* The kernel's read-ahead for a program that reads 32 KiB at a time, as libavformat does: the first
 * request has 64 KiB, and each further one twice as much as the one before, up to 384 KiB
 * (fs/daemon/mount.h). A request is sent when the program reaches the one before it. */
#define KERNEL_STEP_BYTES    (32u << 10)
#define KERNEL_REQUEST_BYTES (64u << 10)
#define KERNEL_REQUEST_MAX   (384u << 10)
/* libavformat reads a large frame at once, and the kernel then enlarges its next request to that
 * size, up to 1 MiB. The sizes of the reads are not recorded, so a long run is taken to have one.
 */
#define LONG_RUN_BYTES       (2u << 20)
#define LONG_RUN_EXTRA_BYTES ((1u << 20) + KERNEL_REQUEST_MAX)

/* How many bytes the kernel requests while a program reads `bytes` bytes in order. */
static uint64_t kernel_bytes(uint64_t bytes)
{
    uint64_t reached = KERNEL_STEP_BYTES, end = KERNEL_REQUEST_BYTES, request = end;

    if (bytes >= LONG_RUN_BYTES)
        return (bytes + LONG_RUN_EXTRA_BYTES) / KERNEL_REQUEST_BYTES * KERNEL_REQUEST_BYTES;
    while (bytes > reached) {
        reached = end;
        request = 2 * request < KERNEL_REQUEST_MAX ? 2 * request : KERNEL_REQUEST_MAX;
        end += request;
    }
    return end;
}

/* The range that the kernel requests for a recorded one. After a jump it requests the pages of the
 * first read alone, and reads ahead from the second one on. */
static struct mf_range kernel_range(const struct mf_range *r, uint64_t file_bytes,
                                    uint64_t page_bytes)
{
    uint64_t from = r->offset / page_bytes * page_bytes, bytes;
    uint64_t first_bytes = page_bytes > KERNEL_STEP_BYTES ? page_bytes : KERNEL_STEP_BYTES;

    if (from == 0)
        bytes = kernel_bytes(r->offset + r->bytes);
    else if (r->bytes > KERNEL_STEP_BYTES)
        bytes = first_bytes + kernel_bytes(r->bytes - KERNEL_STEP_BYTES);
    else
        bytes = (r->offset + r->bytes - from + page_bytes - 1) / page_bytes * page_bytes;
    return (struct mf_range){ from, bytes < file_bytes - from ? bytes : file_bytes - from };
}

struct probe_pack *probe_pack_new(const struct mf_media *media, uint64_t file_bytes,
                                  uint32_t page_bytes)
{
    size_t size = sizeof(struct probe_pack) + media->probe_pack_count * sizeof(struct mf_range);
    struct probe_pack *p = media->probe_pack_count > 0 ? calloc(1, size) : NULL;
    uint64_t sum = 0;

    for (uint32_t n = 0; p != NULL && n < media->probe_pack_count; n++) {
        struct mf_range *last = p->count > 0 ? &p->at[p->count - 1] : NULL, r;
        uint64_t end;

        if (media->probe_pack[n].offset >= file_bytes || sum == PROBE_PACK_BYTES_MAX)
            break;
        r = kernel_range(&media->probe_pack[n], file_bytes, page_bytes);
        end = r.offset + r.bytes;
        if (last != NULL && r.offset <= last->offset + last->bytes) {
            r.offset = last->offset + last->bytes;
            r.bytes = end > r.offset ? end - r.offset : 0;
        } else {
            last = &p->at[p->count++];
            last->offset = r.offset;
        }
        if (sum + r.bytes > PROBE_PACK_BYTES_MAX)
            r.bytes = PROBE_PACK_BYTES_MAX - sum;
        last->bytes += r.bytes;
        sum += r.bytes;
    }
    if (p == NULL || p->count == 0)
        return p;
    p->index_at = p->at[p->count - 1].offset;
    p->head_end = p->at[0].offset == 0 ? p->at[0].bytes : 0;
    return p;
}

void probe_pack_fetch(const struct probe_pack *pack, const struct content *c,
                      struct chunk_reader *reader, uint64_t from)
{
    uint64_t fetched_chunk_end = 0;

    for (unsigned n = 0; n < pack->count; n++) {
        uint64_t at = pack->at[n].offset, end = at + pack->at[n].bytes, index;
        struct mf_chunk chunk;

        at = at > from ? at : from;
        while (at < end && content_peek(c, at, &chunk, &index) == 1) {
            uint64_t chunk_end = chunk.offset + chunk.bytes, to = end < chunk_end ? end : chunk_end;
            struct mf_chunk piece;
            struct chunk_prefetch p = { .chunk = chunk,
                                        .offset = (uint32_t)(at - chunk.offset),
                                        .bytes = (uint32_t)(to - at),
                                        .is_beside = chunk_end == fetched_chunk_end,
                                        .ino = c->ino,
                                        .use = CHUNK_COPIED };

            if (piece_find(chunk_reader_env(reader), &chunk, at, &piece)) {
                at = piece.offset + piece.bytes; /* The disks of the nodes may sleep on. */
                continue;
            }
            if (!vs_id_is_zero(&chunk.id))
                chunk_reader_prefetch(reader, &p);
            at = fetched_chunk_end = chunk_end;
        }
    }
}

/* A film that begins in a cache must open without the stores, which may be out of reach. */
static bool head_is_cached(const struct content *c, struct chunk_reader *reader)
{
    struct disk_cache *disk = chunk_reader_env(reader)->disk;
    struct prefetch_chunk head = { .offset = 0 };
    struct mf_chunk chunk, piece;
    uint64_t index;

    if (content_peek(c, 0, &chunk, &index) != 1)
        return false;
    if (piece_find(chunk_reader_env(reader), &chunk, 0, &piece))
        return true;
    head.id = chunk.id;
    chunk_reader_look(reader, &head, 1, 0, CHUNK_COPIED, 0);
    return head.state == PREFETCH_CACHED || (disk != NULL && disk_cache_has(disk, &chunk.id));
}

uint64_t probe_chunk_fetch(const struct content *c, struct chunk_reader *reader)
{
    const struct mf_probe_chunk *p = &atomic_load(&c->times)->probe_chunk;
    const struct chunk_prefetch all = {
        .chunk = p->chunk, .bytes = (uint32_t)p->chunk.bytes, .ino = c->ino, .use = CHUNK_COPIED
    };

    if (p->range_count == 0 || c->probe_chunk_failed || head_is_cached(c, reader))
        return 0;
    chunk_reader_prefetch(reader, &all);
    return p->ranges[p->range_count - 1].offset + p->ranges[p->range_count - 1].bytes;
}

uint32_t probe_chunk_find(const struct mf_probe_chunk *p, uint64_t offset, uint32_t *ret_at)
{
    uint64_t before = 0;

    for (uint32_t n = 0; n < p->range_count && p->ranges[n].offset <= offset; n++) {
        uint64_t in = offset - p->ranges[n].offset;

        if (in < p->ranges[n].bytes) {
            *ret_at = (uint32_t)(before + in);
            return (uint32_t)(p->ranges[n].bytes - in);
        }
        before += p->ranges[n].bytes;
    }
    return 0;
}
