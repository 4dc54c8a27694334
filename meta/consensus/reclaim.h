/* reclaim: decides which registers an acceptor may replace by a range of final ids
 * (docs/CHUNKPAXOS.md, "Reclaiming registers").
 *
 * An id may become final (paxos_final()) as soon as no file can ever refer to it: its upload
 * session is closed, and a quorum read after that found a TOMB or nothing. Ranges also cover the
 * ids that were never used, so only live registers and open sessions separate them.
 *
 * Pure. */
#ifndef VS_META_CONSENSUS_RECLAIM_H
#define VS_META_CONSENSUS_RECLAIM_H

#include "common/base/id.h"
#include <stddef.h>

/* The ids from `first` to `last`, in the order of vs_id_cmp(), whose sequence number is below
 * `seq_limit`. The limit lets a range span owners that may still reserve ids. */
struct reclaim_range {
    struct vs_id first, last;
    uint64_t seq_limit;
};

/* The highest id, and the neighbours of an id, which wrap around at the ends. */
struct vs_id reclaim_id_max(void);
struct vs_id reclaim_id_next(const struct vs_id *id);
struct vs_id reclaim_id_prev(const struct vs_id *id);

/* Return the range of all ids of an owner with the sequence numbers `first` .. `last`. */
struct reclaim_range reclaim_range_of(uint16_t pid, uint32_t inc, uint64_t first, uint64_t last);
bool reclaim_covers(const struct reclaim_range *r, const struct vs_id *id);
/* Return the first id from r->first on that the range does not cover, or r->last if that is
 * lower. */
struct vs_id reclaim_covered_until(const struct reclaim_range *r);

/* ---- which ids may become final ---- */

/* The ids whose sessions are closed, according to any applied state of the journal. */
struct reclaim_horizon {
    uint64_t seq_limit;         /* lowest sequence number that was not reserved */
    struct reclaim_range *open; /* ids of the open sessions; not owned */
    size_t open_count;
};

bool reclaim_is_closed(const struct reclaim_horizon *h, const struct vs_id *id);

/* A page of the registers from `from` on. It must be listed after the horizon was read, by a
 * majority that votes in one epoch, so that it has every register of a committed session. */
struct reclaim_page {
    struct vs_id from;
    const struct vs_id *ids; /* ascending; none if there are no more registers */
    size_t count;
    size_t dead; /* number of leading ids for which a quorum read found a TOMB or nothing */
};

/* Find the longest range that begins at p->from and may become final. False: there is none. */
bool reclaim_extent(const struct reclaim_horizon *h, const struct reclaim_page *p,
                    struct reclaim_range *ret);

/* ---- adding a range to a set of ranges that do not overlap ---- */

/* The set afterwards covers exactly the ids that it or the new range covered before. The caller
 * passes each range of the set that overlaps the new one to reclaim_merge_old(), in descending
 * order, and then calls reclaim_merge_end(). */
struct reclaim_merge {
    struct reclaim_range rest; /* the new range, without what lies above the last old one */
    bool is_done;              /* whether nothing is left of it */
    void (*put)(void *arg, const struct reclaim_range *r);
    void (*remove)(void *arg, const struct reclaim_range *r);
    void *arg;
};

void reclaim_merge_old(struct reclaim_merge *m, const struct reclaim_range *old);
void reclaim_merge_end(struct reclaim_merge *m);

#endif
