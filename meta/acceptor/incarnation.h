/* incarnation: the number that a replica gets at each start. Pure.
 *
 * Its high bits count the starts. Its low 14 bits are random, so that a copy of a replica's
 * directory issues other ids than the original has issued since (docs/internals/HISTORIES.md).
 * The first start is 1, and versions before 1.2 have only counted. */
#ifndef VS_META_ACCEPTOR_INCARNATION_H
#define VS_META_ACCEPTOR_INCARNATION_H

#include <stdint.h>

#define INCARNATION_RANDOM_BITS  14
/* Lower numbers are plain counts. */
#define INCARNATION_RANDOM_BEGIN (2u << INCARNATION_RANDOM_BITS)
/* From here on each start adds 1, so that a crash loop cannot use the numbers up. */
#define INCARNATION_RANDOM_END   (3u << 30)

/* Return how often the replica was started. */
static inline uint32_t incarnation_start_count(uint32_t inc)
{
    if (inc < INCARNATION_RANDOM_BEGIN)
        return inc;
    if (inc < INCARNATION_RANDOM_END)
        return inc >> INCARNATION_RANDOM_BITS;
    return (INCARNATION_RANDOM_END >> INCARNATION_RANDOM_BITS) + (inc - INCARNATION_RANDOM_END);
}

/* Return the incarnation that follows `inc`, which is below UINT32_MAX. It is always higher. */
static inline uint32_t incarnation_next(uint32_t inc, uint32_t random)
{
    uint32_t counted;

    if (inc == 0 || inc >= INCARNATION_RANDOM_END)
        return inc + 1;
    counted = (incarnation_start_count(inc) + 1) << INCARNATION_RANDOM_BITS;
    if (counted == INCARNATION_RANDOM_END)
        return counted;
    return counted + random % (1u << INCARNATION_RANDOM_BITS);
}

#endif
