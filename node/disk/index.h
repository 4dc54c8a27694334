/* index: maps the key of every fragment of a store to the place of its record, in key order.
 *
 * It is a sorted array in leaves of up to 128 entries, with one array of the leaves' first keys
 * above them. A leaf stores each entry as its difference from the one before, which takes 5 bytes
 * within a run of a file's fragments (docs/internals/STORAGE.md). A look-up is a binary
 * search and a pass over one leaf; listings and checkpoints read the entries in order.
 *
 * Entries are copied in and out. Any change may need memory, even a removal, except for:
 *   - removing an entry with SB_BUSY, or replacing it by one without that flag, so that a put or a
 *     delete can always be completed once it is durable;
 *   - changing only flags other than SB_BUSY.
 *
 * Pure; allocates leaves. No lock: the owner serialises calls. */
#ifndef VS_NODE_DISK_INDEX_H
#define VS_NODE_DISK_INDEX_H

#include "node/store/frag.h"

#define SB_INDEX_ENTRIES_MAX (UINT32_C(1) << 30)

enum sb_entry_flag {
    /* The record is known to be damaged. It is still served, because readers check the bytes, and
     * the next put of the key replaces it. This flag is also on disk, in checkpoints. */
    SB_BAD = 1,
    /* The record is durable and visible. Without this flag the place must not be used. */
    SB_LIVE = 2,
    SB_BUSY = 4, /* a put or a delete of this key is in flight */
    SB_DEAD = 8, /* only during recovery: a TOMB with this `birth` deletes the key */
};

/* One fragment. */
struct sb_entry {
    struct vs_id chunk;
    uint32_t generation;
    uint32_t sb;            /* id of the superblock file */
    uint32_t offset_block;  /* offset of the record in the file, in blocks of 4 KiB */
    uint32_t payload_bytes; /* length of the payload without padding */
    uint32_t birth_low;
    /* 16 bits are enough, because `birth` is at most SB_SEQ_MAX, which has 48 bits */
    uint16_t birth_high;
    uint8_t fragment;
    uint8_t flags; /* set of enum sb_entry_flag */
};

static inline uint64_t sb_entry_birth(const struct sb_entry *e)
{
    return (uint64_t)e->birth_high << 32 | e->birth_low;
}

static inline void sb_entry_set_birth(struct sb_entry *e, uint64_t birth)
{
    e->birth_low = (uint32_t)birth;
    e->birth_high = (uint16_t)(birth >> 32);
}

static inline struct frag_key sb_entry_key(const struct sb_entry *e)
{
    return (struct frag_key){ e->chunk, e->fragment, e->generation };
}

/* Return the place of a record as one number. */
static inline uint64_t sb_place(uint64_t sb, uint64_t offset_block)
{
    return sb << 32 | offset_block;
}

/* A part of the entries in the order of their keys. The index is copied part by part, so that the
 * store can serve meanwhile. */
#define SB_SLICE_ENTRIES 256u
struct sb_slice {
    struct frag_key after; /* key of the last entry that was copied; all zero before the first */
    uint32_t count;
    struct sb_entry v[SB_SLICE_ENTRIES];
};

struct sb_index_slot;

struct sb_index {
    uint32_t count;              /* number of entries */
    struct sb_index_slot *slots; /* leaves in key order; private to index.c */
    uint32_t slots_count, slots_cap;
    /* Position of the last change, at which a search for a greater key in that leaf begins, so that
     * replaying a run does not decode its leaf again for each entry. Unset if the offset is 0. */
    uint32_t hint_slot, hint_offset;
    struct sb_entry hint_before;
};

/* Free all memory. The struct is an empty index then, as a zeroed one is. A closed index is
 * allowed. */
void sb_index_close(struct sb_index *x);

/* Copy the entry of `key`. False: there is none, and *ret has this key and zeros otherwise. */
bool sb_index_find(const struct sb_index *x, const struct frag_key *key, struct sb_entry *ret);

/* Add `e`, or replace the entry with its key. -ENOMEM; -ENOSPC: the index is full. */
int sb_index_set(struct sb_index *x, const struct sb_entry *e);

/* Remove the entry of `key`, if there is one. The only error is -ENOMEM. */
int sb_index_remove(struct sb_index *x, const struct frag_key *key);

/* Add many entries without SB_BUSY, much faster than one by one. -EINVAL: a key is zero, or not
 * greater than all before it; -ENOMEM; -ENOSPC. After an error, some may have been added. */
int sb_index_append(struct sb_index *x, const struct sb_entry *v, uint32_t count);

/* Copy up to `max` entries after `key`, or from the first one if it is NULL. Returns their
 * number. */
uint32_t sb_index_page(const struct sb_index *x, const struct frag_key *key, struct sb_entry *dst,
                       uint32_t max);

#endif
