/* sources: which nodes have recently served a file, from the last fragment reads of this process.
 *
 * Threads: any. */
#ifndef VS_SCHED_FETCH_SOURCES_H
#define VS_SCHED_FETCH_SOURCES_H

#include "node/store/store_set.h"

#define FETCH_SOURCES_READS     4096 /* reads that are remembered */
#define FETCH_SOURCES_WINDOW_NS (60 * VS_NS_PER_S)

/* `entry` is the node's index in the store set. Times are monotonic. */
void fetch_sources_note(uint64_t ino, unsigned entry, uint32_t bytes, int64_t now_ns);
/* Sum the bytes of a file's reads within the window, by entry. */
void fetch_sources_sum(uint64_t ino, int64_t now_ns, uint64_t ret[STORE_SET_MAX]);

#endif
