/* extent_set: a sorted set of disjoint byte ranges of a file. Ranges that touch are merged.
 *
 * It is a sorted array of blocks of up to EXTENT_BLOCK_MAX ranges. So for a writer that changes a
 * film in a million places, each write moves a few kilobytes and not the whole list.
 *
 * Blocks are on the heap (extent_set_close()). A zeroed struct is a valid empty set. Threads: none;
 * the owner serialises calls. Pure. */
#ifndef VS_FS_MOUNT_WRITE_EXTENT_SET_H
#define VS_FS_MOUNT_WRITE_EXTENT_SET_H

#include <stddef.h>
#include <stdint.h>

#define EXTENT_SET_MAX   (1u << 20)
#define EXTENT_BLOCK_MAX 256

/* The bytes [start, end); `start` is below `end`. */
struct extent {
    uint64_t start, end;
};

struct extent_block;

struct extent_set {
    struct extent_block **blocks; /* owned by the set; no block is empty */
    size_t block_count, block_cap;
    size_t count;   /* number of extents */
    uint64_t bytes; /* sum of the lengths of all extents */
};

/* Add the bytes [start, end). -ENOBUFS: the set would have more than EXTENT_SET_MAX extents;
 * -ENOMEM. On an error the set is unchanged. An empty range changes nothing. */
int extent_set_add(struct extent_set *s, uint64_t start, uint64_t end);

/* Remove the bytes [start, end). Like extent_set_add() this can fail, but only if it splits an
 * extent. */
int extent_set_remove(struct extent_set *s, uint64_t start, uint64_t end);

/* Return the first extent that ends after `offset`: the one that contains it, or the next one. */
bool extent_set_next(const struct extent_set *s, uint64_t offset, struct extent *ret);

/* Say whether the set has the byte at `offset`. If the answer changes before *end, *end is lowered
 * to that place. */
bool extent_set_has(const struct extent_set *s, uint64_t offset, uint64_t *end);

/* Return how many bytes of [start, end) are in the set. */
uint64_t extent_set_bytes_in(const struct extent_set *s, uint64_t start, uint64_t end);

/* Remove all extents. The set can be used again. A zeroed or closed set is allowed. */
void extent_set_close(struct extent_set *s);

#endif
