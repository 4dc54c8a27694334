/* film: a film made of noise, as a Matroska file (RFC 9559): head, a keyframe every FILM_CLUSTER_S
 * seconds, and at the end the index (Cues). Stores and players treat it as any film; no data of two
 * films is the same, and none can be compressed.
 *
 * It is made piece by piece, so that it needs no memory of its size. Pure. Threads: any. */
#ifndef VS_FS_ADMIN_BENCH_FILM_H
#define VS_FS_ADMIN_BENCH_FILM_H

#include <stddef.h>
#include <stdint.h>

#define FILM_CLUSTER_S   2
#define FILM_NOISE_BYTES (8u << 20)

struct film {
    const uint8_t *noise; /* FILM_NOISE_BYTES random bytes, shared by films */
    uint64_t seed;        /* another one for each film */
    uint64_t bytes;       /* of the whole file */
    size_t cluster_bytes, pieces;
};

/* Describe a film of about `bytes` (1 MiB or more), which plays at `bytes_per_s`. */
void film_init(struct film *f, uint64_t bytes, double bytes_per_s, const uint8_t *noise,
               uint64_t seed);
/* Size of the largest piece. */
size_t film_piece_bytes_max(const struct film *f);
/* Make piece `i` of f->pieces. Returns its size. */
size_t film_piece(const struct film *f, size_t i, uint8_t *ret);

#endif
