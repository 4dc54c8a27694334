/* frag_lists: finds out which fragments of a chunk the stores have, by their lists.
 *
 * The list of each store is read page by page, from the requested key on, so a caller that asks in
 * ascending order of ids reads each list once. A fragment counts as present if its store is up and
 * lists it as intact, and the register has its checksums. The store knows of damage that a scrub or
 * a reader has found.
 *
 * A page may be outdated. A register must only be compared with lists that were read after it,
 * because a chunk that was written in between would seem lost. So read the registers, call
 * frag_lists_forget(), and check the chunks. Then read the registers of incomplete chunks once
 * more, because a chunk that was deleted in between seems lost, too.
 *
 * Threads: one at a time, which must be able to wait for the stores. */
#ifndef VS_META_INVENTORY_FRAG_LISTS_H
#define VS_META_INVENTORY_FRAG_LISTS_H

#include "meta/model/place_value.h"
#include "node/store/store_set.h"

#define FRAG_LISTS_PAGE_MIN 16
#define FRAG_LISTS_PAGE_MAX 1024

struct frag_list {
    struct chunk_store *store; /* not owned; NULL when the store is down */
    bool is_away;              /* the store is down, and may come back with its fragments */
    bool is_unlisted;          /* see struct store_health */
    bool is_bucket;
    uint32_t node;
    /* a page of the list: all keys behind `after` up to the last one in it */
    struct frag_key *keys;
    struct frag_key after;
    uint32_t count;
    bool read; /* whether a page was read */
    bool end;  /* whether it is the last page */
};

struct frag_lists {
    /* The caller may set this after the open, for a report: no bucket is asked for a listing (see
     * struct store_list). One that has not been listed yet counts as having all its fragments. */
    bool from_memory;
    unsigned count;
    unsigned losses; /* number of lost stores that a chunk on disks should survive */
    uint32_t page;
    struct frag_list *list; /* one for each entry of the store set */
};

/* Open the lists. `page` is the number of keys per page, within the limits above. -ENOMEM: there is
 * nothing to close. */
int frag_lists_open(struct frag_lists *l, struct store_set *stores, uint32_t page);
void frag_lists_close(struct frag_lists *l);
/* Forget all pages, so that the lists are read again. */
void frag_lists_forget(struct frag_lists *l);

enum chunk_left {
    CHUNK_WHOLE,
    /* The chunk is complete, but survives fewer losses than the stores allow. */
    CHUNK_WEAK,
    CHUNK_DEGRADED, /* Fragments are missing, but the chunk can be read. */
    CHUNK_LOST,     /* There are fewer than k fragments, or the register is a TOMB. */
};

/* Return the number of lost stores that a chunk on disks should survive. */
unsigned chunk_losses_wanted(struct store_set *stores);
/* Say whether a complete chunk on disks is CHUNK_WEAK. */
bool chunk_scheme_is_weak(const struct vs_redundancy *red, unsigned losses);

/* Which stores list a fragment of this id with one of the numbers 0 .. numbers-1, generation 1. */
struct node_set frag_lists_with(struct frag_lists *l, const struct vs_id *id, unsigned numbers);
/* Copy the keys that entry `i` lists for this chunk, of any number and generation. Returns how many
 * were copied. */
unsigned frag_lists_keys(struct frag_lists *l, unsigned i, const struct vs_id *chunk,
                         struct frag_key keys[FRAG_LISTS_PAGE_MIN]);
/* How many fragments of a chunk are listed where its placement says. */
unsigned frag_lists_count(struct frag_lists *l, const struct vs_id *chunk,
                          const struct place_value *v);
/* The same as a bit for each fragment number. */
uint64_t frag_lists_present(struct frag_lists *l, const struct vs_id *chunk,
                            const struct place_value *v);

/* Say whether a lost chunk can be read again when the stores that are down are back. */
bool frag_lists_returns(struct frag_lists *l, const struct vs_id *chunk,
                        const struct place_value *v);

enum chunk_left frag_lists_judge(struct frag_lists *l, const struct vs_id *chunk,
                                 const struct place_value *v);

#endif
