/* samples: how long each of many calls took, and their percentiles.
 *
 * Pure. Threads: none; each thread has its own, and they are merged. */
#ifndef VS_FS_ADMIN_BENCH_SAMPLES_H
#define VS_FS_ADMIN_BENCH_SAMPLES_H

#include <stddef.h>
#include <stdint.h>

#define SAMPLES_MAX 8192

struct samples {
    size_t count;
    int64_t ns[SAMPLES_MAX]; /* what comes after SAMPLES_MAX is not kept */
};

void samples_add(struct samples *s, int64_t ns);
/* The smallest sample that is not below `percent` (1 .. 100) of them: nearest rank. Sorts them. 0:
 * there is none. */
int64_t samples_percentile(struct samples *s, unsigned percent);

#endif
