/* spread: how evenly reads are spread over the storage nodes of a V-Stack mount. The mount counts
 * the bytes that each node has answered (`vstackfs status --json`).
 *
 * Failure: for another file system, and when the status cannot be read, nothing is known.
 *
 * Threads: any. */
#ifndef VS_FS_ADMIN_BENCH_SPREAD_H
#define VS_FS_ADMIN_BENCH_SPREAD_H

#include "node/store/store_set.h"

struct spread {
    unsigned count; /* of nodes; 0: not known */
    uint64_t bytes[STORE_SET_MAX];
};

/* Read the counters of the mount at `mountpoint`. */
void spread_read(struct spread *s, const char *mountpoint);

/* Subtract what was counted before. A node that began to count anew keeps its value. */
void spread_subtract(struct spread *s, const struct spread *before);

/* The standard deviation of the nodes' bytes, in percent of their mean. Negative: no bytes were
 * read from nodes, or it is not known. */
double spread_deviation(const struct spread *s);

#endif
