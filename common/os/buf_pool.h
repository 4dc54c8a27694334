/* buf_pool: reference-counted buffers for chunks and parts of them, which are recycled.
 *
 * New memory costs a page fault for each 4 KiB (on virtual machines seconds of CPU per GiB). A
 * stream that reuses the buffers of earlier chunks pays that only once. A pool keeps at most
 * `keep_bytes` of unused buffers; the oldest are returned to the system.
 *
 * If memory is tight (common/os/memory_size.h), nothing is recycled and huge pages are not used.
 * Budgets count the bytes in a buffer, and only a new buffer takes no more memory than those.
 *
 * Threads: any; the users of a buffer agree on who writes to it. */
#ifndef VS_COMMON_OS_BUF_POOL_H
#define VS_COMMON_OS_BUF_POOL_H

#include "common/base/list.h"
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>

#define POOL_BUF_ROUND_BYTES 65536u
/* Each buffer has this many bytes more than its `cap`, for the zeros that pad the last data
 * fragment of a chunk. */
#define POOL_BUF_SLACK_BYTES 64u

struct buf_pool {
    pthread_mutex_t lock;
    struct vs_list unused; /* unused buffers, the last used first; under `lock` */
    size_t unused_bytes;   /* sum of the sizes of the unused buffers; under `lock` */
    size_t keep_bytes;
};

struct pool_buf {
    _Atomic unsigned refs;
    struct buf_pool *pool;
    struct vs_list link;
    size_t cap;  /* at least the size that was requested */
    size_t used; /* bytes in use; the users of the buffer set it, and it is 0 in a new buffer */
    uint8_t *bytes;
    /* of a large buffer: its mapping, in which `bytes` begins at a huge page */
    void *map;
};

void buf_pool_init(struct buf_pool *p, size_t keep_bytes);
/* All buffers must have been given back. */
void buf_pool_close(struct buf_pool *p);

/* Return a buffer of at least `bytes` bytes with undefined content and one reference; NULL when out
 * of memory. */
struct pool_buf *pool_buf_new(struct buf_pool *p, size_t bytes);
struct pool_buf *pool_buf_ref(struct pool_buf *b);
void pool_buf_put(struct pool_buf *b); /* Drop one reference. NULL is allowed. */

#endif
