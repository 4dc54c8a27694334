/* chunk_cache: ranges of chunks kept in memory within one budget, and which of them go first.
 *
 * The bytes of a chunk never change, so nothing is ever invalidated. Entries are embedded in the
 * owner's memory; the cache links and counts them. Evicted ones are returned on a list, for the
 * owner to free outside its lock.
 *
 * When room is needed, entries go in the order of enum chunk_use, and among equal ones the least
 * recently used first. What a reader needs soon (needed_ns) stays, and so does what the owner
 * still uses (is_pinned): freeing an entry would not free its memory. What has been read to its end
 * is in the kernel's page cache, too: only read_bytes_max of it stay, so that a copy recycles a few
 * buffers and does not fill the whole budget.
 *
 * Invariant: used_bytes == the sum of the entries' bytes and what is reserved <= cap_bytes.
 * Pure but for the hash table's buckets. Threads: none; the owner serialises calls. */
#ifndef VS_SCHED_PLAN_CHUNK_CACHE_H
#define VS_SCHED_PLAN_CHUNK_CACHE_H

#include "common/base/id.h"
#include "common/base/list.h"
#include "common/base/table.h"
#include <stddef.h>
#include <stdint.h>

#define CHUNK_CACHE_READ_BYTES (64u << 20)

enum chunk_use {
    CHUNK_PASSED, /* a player has played it, some seconds ago */
    CHUNK_COPIED, /* for a copy or a scan, which reads it once */
    CHUNK_PLAYED, /* for a player, which may skip back */
    CHUNK_USES
};

struct chunk_cache_entry {
    struct vs_id id;
    size_t bytes;
    enum chunk_use use;
    int64_t needed_ns;  /* not evicted before this time */
    struct vs_list lru; /* private from here; also links the list of evicted entries */
    UT_hash_handle hh;
};

struct chunk_cache {
    size_t cap_bytes, used_bytes;
    size_t read_bytes_max; /* CHUNK_CACHE_READ_BYTES, unless the owner changes it */
    bool (*is_pinned)(const struct chunk_cache_entry *e); /* NULL: none is */
    struct chunk_cache_entry *by_id;
    struct vs_list lru[CHUNK_USES]; /* oldest first */
    size_t use_bytes[CHUNK_USES];
};

/* The id under which a small part of a chunk is kept beside another one, which has the chunk's own
 * id. Parts that begin within the same CHUNK_PART_BYTES replace each other. Ids of chunks end with
 * a zero, and those of parts do not. */
#define CHUNK_PART_BYTES (64u << 10)
struct vs_id chunk_part_id(const struct vs_id *chunk, uint32_t offset);

void chunk_cache_init(struct chunk_cache *c, size_t cap_bytes);

/* Change the budget, and evict what is too much. What must stay may exceed it. */
void chunk_cache_set_cap(struct chunk_cache *c, size_t cap_bytes, int64_t now_ns,
                         struct vs_list *evicted);

/* The entry, which becomes the most recently used one; NULL when it is not there. */
struct chunk_cache_entry *chunk_cache_find(struct chunk_cache *c, const struct vs_id *id);

/* Make room for something that is being fetched, and count it as used. False: the rest is needed,
 * and nothing was evicted. */
bool chunk_cache_reserve(struct chunk_cache *c, size_t bytes, int64_t now_ns,
                         struct vs_list *evicted);
void chunk_cache_unreserve(struct chunk_cache *c, size_t bytes);

/* Add an entry and move those that must leave for it to `evicted`. An entry of the same id is
 * replaced. One that finds no room, here or in the hash table (out of memory), goes to `evicted`
 * itself. */
void chunk_cache_add(struct chunk_cache *c, struct chunk_cache_entry *e, int64_t now_ns,
                     struct vs_list *evicted);

/* The entry is used in another way from now on. */
void chunk_cache_set_use(struct chunk_cache *c, struct chunk_cache_entry *e, enum chunk_use use,
                         int64_t now_ns, struct vs_list *evicted);

/* Take an entry out; it is the owner's again. */
void chunk_cache_remove(struct chunk_cache *c, struct chunk_cache_entry *e);

/* Move all entries to `evicted`. */
void chunk_cache_clear(struct chunk_cache *c, struct vs_list *evicted);

#endif
