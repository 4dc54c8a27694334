/* census_walk: the walk over all chunks, for both the count and the repair. It compares each
 * register with the nodes' lists (meta/inventory/chunk_walk.h), and touches no data disk.
 *
 * Happy path: each chunk is shown to the listener, and then counted in the tally. Between two pages
 * the only state is an id, so a walk sees the nodes as they are now, and can be resumed. Chunks
 * that are written or deleted meanwhile do not count as lost.
 *
 * Failure: a page that fails can be repeated, but the tally is void then. So it is if a node goes
 * down or comes back.
 *
 * Threads: one at a time; a page waits for the metadata and the nodes. */
#ifndef VS_META_INVENTORY_CENSUS_WALK_H
#define VS_META_INVENTORY_CENSUS_WALK_H

#include "meta/inventory/census.h"
#include "meta/inventory/chunk_walk.h"

#define CENSUS_LOST_MAX (1u << 18)

/* A negative result fails the page. */
struct census_listener {
    /* Called for each LIVE chunk. If it corrects the register, it updates *v and *left. */
    int (*chunk)(void *arg, struct frag_lists *lists, const struct vs_id *id, struct place_value *v,
                 enum chunk_left *left);
    /* Called for each manifest segment, deleted ones too. */
    int (*segment)(void *arg, struct frag_lists *lists, const struct vs_id *id);
    void *arg;
};

struct census_tally {
    struct census census;
    uint64_t missing[NODES_MAX + 1]; /* fragments that were not listed, by node number */
    struct vs_buf lost;              /* ids of the first CENSUS_LOST_MAX lost chunks, ascending */
    bool is_void;
    /* private from here on */
    unsigned nodes_away;
    struct tolerance_map map;
};

struct census_walk {
    struct meta_client *meta;
    struct store_set *stores;
    const struct census_listener *listener; /* may be NULL */
    struct census_tally *tally;             /* may be NULL */
    bool from_memory;                       /* see struct frag_lists */
    bool catches_up;    /* `meta` is a replica, whose own registers are updated (catch_up.h) */
    struct vs_id after; /* all registers up to this id were checked */
};

/* Pair with vs_buf_close(&t->lost). */
void census_tally_init(struct census_tally *t, struct store_set *stores);

/* Check one page. Returns 1 if there are more, 0 if it was the last, or a negative code. */
int census_walk_page(struct census_walk *w);

#endif
