/* buf_pool: reference-counted buffers that are used again.
 *
 * Happy path: an unused buffer of about the right size is found. Failure modes: NULL when out of
 * memory. Large buffers are mapped one by one, so that freeing them returns their memory to the
 * system at once. */
#include "common/os/buf_pool.h"

#include "common/base/assert.h"
#include "common/base/cleanup.h"
#include "common/os/memory_size.h"

#include <sys/mman.h>

#define HUGE_PAGE_BYTES (2u << 20)

void buf_pool_init(struct buf_pool *p, size_t keep_bytes)
{
    *p = (struct buf_pool){ .keep_bytes = memory_is_tight() ? 0 : keep_bytes };
    pthread_mutex_init(&p->lock, NULL);
    vs_list_init(&p->unused);
}

/* The mapping of a buffer has room to begin at a huge page, which is only used where there is a
 * whole one. */
static size_t map_bytes(size_t cap)
{
    return cap + POOL_BUF_SLACK_BYTES + (cap < HUGE_PAGE_BYTES ? 0 : HUGE_PAGE_BYTES);
}

static void bufs_free(struct vs_list *bufs)
{
    struct pool_buf *b;

    vs_list_each (b, bufs, link) {
        if (b->cap == POOL_BUF_ROUND_BYTES)
            free(b->bytes);
        else
            munmap(b->map, map_bytes(b->cap));
        free(b);
    }
}

void buf_pool_close(struct buf_pool *p)
{
    bufs_free(&p->unused);
    pthread_mutex_destroy(&p->lock);
}

static struct pool_buf *buf_make(struct buf_pool *p, size_t cap)
{
    struct pool_buf *b = malloc(sizeof(*b));
    void *map;

    if (b == NULL)
        return NULL;
    if (cap == POOL_BUF_ROUND_BYTES)
        map = malloc(cap + POOL_BUF_SLACK_BYTES);
    else
        map =
            mmap(NULL, map_bytes(cap), PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (map == NULL || map == MAP_FAILED) {
        free(b);
        return NULL;
    }
    *b = (struct pool_buf){ .pool = p, .cap = cap, .bytes = map, .map = map };
    if (cap >= HUGE_PAGE_BYTES) {
        b->bytes += -(uintptr_t)map % HUGE_PAGE_BYTES;
        /* An error here is harmless: the buffer has small pages, which take longer to get. */
        (void)madvise(b->bytes, cap / HUGE_PAGE_BYTES * HUGE_PAGE_BYTES,
                      memory_is_tight() ? MADV_NOHUGEPAGE : MADV_HUGEPAGE);
    }
    return b;
}

/* Take an unused buffer of at least `bytes` and at most twice as many, or return NULL. */
static struct pool_buf *take_unused(struct buf_pool *p, size_t cap)
{
    struct pool_buf *b;

    VS_LOCK_SCOPE(&p->lock);
    vs_list_each (b, &p->unused, link) {
        if (b->cap < cap || b->cap > 2 * cap)
            continue;
        vs_list_del(&b->link);
        p->unused_bytes -= b->cap;
        return b;
    }
    return NULL;
}

struct pool_buf *pool_buf_new(struct buf_pool *p, size_t bytes)
{
    size_t units = (bytes + POOL_BUF_ROUND_BYTES - 1) / POOL_BUF_ROUND_BYTES;
    size_t cap = (units > 0 ? units : 1) * POOL_BUF_ROUND_BYTES;
    struct pool_buf *b = take_unused(p, cap);

    if (b == NULL)
        b = buf_make(p, cap);
    if (b == NULL)
        return NULL;
    b->used = 0;
    atomic_store(&b->refs, 1);
    return b;
}

struct pool_buf *pool_buf_ref(struct pool_buf *b)
{
    VS_ASSERT(atomic_fetch_add(&b->refs, 1) > 0);
    return b;
}

void pool_buf_put(struct pool_buf *b)
{
    struct vs_list gone = VS_LIST_INIT(gone);
    struct buf_pool *p;
    unsigned before;

    if (b == NULL)
        return;
    p = b->pool;
    before = atomic_fetch_sub(&b->refs, 1);
    VS_ASSERT(before > 0);
    if (before > 1)
        return;
    pthread_mutex_lock(&p->lock);
    /* Added at the front: the buffer that was used last may still be in the CPU cache. */
    vs_list_add(&p->unused, &b->link);
    p->unused_bytes += b->cap;
    while (p->unused_bytes > p->keep_bytes) {
        struct pool_buf *oldest = vs_container_of(p->unused.prev, struct pool_buf, link);

        p->unused_bytes -= oldest->cap;
        vs_list_del(&oldest->link);
        vs_list_add(&gone, &oldest->link);
    }
    pthread_mutex_unlock(&p->lock);
    bufs_free(&gone);
}
