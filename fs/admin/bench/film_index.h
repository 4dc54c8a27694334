/* film_index: where players find the index of a film: the moov box of mp4 and mov (ISO/IEC
 * 14496-12), the Cues of Matroska and WebM (RFC 9559).
 *
 * Pure. The bytes are not trusted: any input gives an answer, after at most FILM_INDEX_READS_MAX
 * reads. */
#ifndef VS_FS_ADMIN_BENCH_FILM_INDEX_H
#define VS_FS_ADMIN_BENCH_FILM_INDEX_H

#include <stddef.h>
#include <stdint.h>

#define FILM_INDEX_READS_MAX 64

struct film_range {
    uint64_t offset, bytes; /* within the film; bytes 0: no index is known */
};

/* Bytes of the film at `offset`; how many, fewer than `len` only at its end; negative: an error. */
typedef int64_t film_read_fn(void *arg, uint64_t offset, void *bytes, size_t len);

struct film_range film_index_find(uint64_t film_bytes, film_read_fn *read, void *arg);

#endif
