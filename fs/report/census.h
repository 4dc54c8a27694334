/* census: checks whether the stores have all fragments that the registers name, and counts the
 * chunks with missing fragments (meta/inventory/frag_lists.h).
 *
 * The lists of registers and of fragments are both ascending, so one pass over both is enough for
 * all chunks. Chunks that are written or deleted meanwhile do not count as lost.
 *
 * Threads: those of fs->ops, because the functions block. */
#ifndef VS_FS_REPORT_CENSUS_H
#define VS_FS_REPORT_CENSUS_H

#include "fs/inode/vsfs.h"
#include "meta/inventory/tolerance.h"
#include "meta/model/form_sums.h"

struct census {
    uint64_t chunks; /* registers that are LIVE or cannot be read */
    /* chunks that can be read, but have fewer fragments than were written, or a weaker
     * redundancy */
    uint64_t degraded;
    uint64_t lost; /* chunks with fewer than k fragments */
    uint64_t gone; /* lost chunks that stay so when the stores that are down are back */
    /* degraded chunks that have all their fragments, but were coded for fewer stores */
    uint64_t weak;
    struct tolerance tolerates; /* of the worst-placed chunk */
    struct form_sums
        forms; /* the room that all chunks take, without those whose register is lost */
};

/* *ret_lost gets the ids of the first CENSUS_LOST_MAX lost chunks, ascending, one behind the other.
 * The caller closes it, even after an error. It may be NULL. */
#define CENSUS_LOST_MAX (1u << 18)
int census_take(struct vsfs *fs, struct census *ret, struct vs_buf *ret_lost);

/* The same for reports that are made again and again: return the last count, unless it is
 * CENSUS_REST times as old as it took to make it. So counting takes a small part of one thread,
 * however large the library is. */
#define CENSUS_REST 20
int census_recent(struct vsfs *fs, struct census *ret);
/* census_take(), whose result is kept as the last count. */
int census_renew(struct vsfs *fs, struct census *ret, struct vs_buf *ret_lost);
/* Return the last count and its age, without blocking. False: there is none, or a store has gone
 * down or come back since. */
bool census_last(struct vsfs *fs, struct census *ret, int64_t *ret_age_ns);

#endif
