/* sources: a ring of reads. It has no lock: a sum may miscount a read that is being noted. */
#include "sched/fetch/sources.h"
#include <string.h>

#define STORE(field, value) atomic_store_explicit(&(field), value, memory_order_relaxed)

static struct source_read {
    _Atomic uint64_t ino;
    _Atomic int64_t at_ns;
    _Atomic uint32_t entry, bytes;
} reads[FETCH_SOURCES_READS];
static _Atomic uint64_t reads_count;

void fetch_sources_note(uint64_t ino, unsigned entry, uint32_t bytes, int64_t now_ns)
{
    struct source_read *r = &reads[atomic_fetch_add(&reads_count, 1) % FETCH_SOURCES_READS];

    STORE(r->ino, ino);
    STORE(r->at_ns, now_ns);
    STORE(r->entry, entry);
    STORE(r->bytes, bytes);
}

void fetch_sources_sum(uint64_t ino, int64_t now_ns, uint64_t ret[STORE_SET_MAX])
{
    memset(ret, 0, STORE_SET_MAX * sizeof(ret[0]));
    for (const struct source_read *r = reads; r < reads + FETCH_SOURCES_READS; r++)
        if (r->ino == ino && now_ns - r->at_ns <= FETCH_SOURCES_WINDOW_NS)
            ret[r->entry % STORE_SET_MAX] += r->bytes;
}
