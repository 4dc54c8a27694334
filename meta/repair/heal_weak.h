/* heal_weak: finds new chunks that were stored with fewer fragments than new chunks should have, or
 * with too many on one machine, because the writer could not reach some nodes. The repair
 * (meta/repair/heal.h) may never see these nodes down, and would then have no reason to check all
 * chunks.
 *
 * Happy path: this process's acceptor reports each placement that it stores (meta_watch_places()),
 * so nothing depends on the writer's survival. Placements that survive fewer losses than usual
 * are queued for repair at once. Other short ones get their full scheme when their file is
 * committed (meta/repair/heal_files.h).
 *
 * Failure: while too few nodes can take fragments, the chunks wait here. If there are more than
 * HEAL_WEAK_MAX, all chunks must be checked. A placement that a majority decided without this
 * acceptor is found by the next check of all chunks.
 *
 * Threads: the owner serialises its calls; placements arrive on the acceptor's thread. */
#ifndef VS_META_REPAIR_HEAL_WEAK_H
#define VS_META_REPAIR_HEAL_WEAK_H

#include "meta/repair/heal_pass.h"
#include <pthread.h>

#define HEAL_WEAK_MAX 4096

struct heal_weak {
    struct meta_client *meta;
    _Atomic unsigned parity; /* losses that a new chunk should survive; 0 while that is unknown */
    pthread_mutex_t lock;
    /* `lock` guards the fields from here on. */
    struct placement_map map; /* a copy of that of the stores */
    struct vs_buf found;      /* of struct weak_chunk */
    bool has_overflowed;
};

/* `w` must not move until heal_weak_stop(). */
void heal_weak_start(struct heal_weak *w, struct meta_client *meta);
void heal_weak_stop(struct heal_weak *w);

/* Forget what was found, because a check of all chunks begins. */
void heal_weak_clear(struct heal_weak *w);

/* Queue the chunks that were found. Returns true if all chunks have to be checked, because some
 * were dropped. */
bool heal_weak_take(struct heal_weak *w, struct heal_context *ctx);
/* Say whether chunks wait for more nodes. */
bool heal_weak_is_waiting(struct heal_weak *w);

#endif
