/* place_cache: the last placements that were read, so that a seek costs no metadata round trip.
 * They may be outdated: bytes of a chunk never change, and if fragments are not where the cached
 * placement says, the fetch reads it again.
 *
 * Bounded: the oldest goes first. Threads: any. */
#ifndef VS_SCHED_FETCH_PLACE_CACHE_H
#define VS_SCHED_FETCH_PLACE_CACHE_H

#include "common/base/list.h"
#include "common/base/table.h"
#include "meta/model/place_value.h"
#include <pthread.h>

#define PLACE_CACHE_MAX 8192

struct place_cache_entry;
struct place_cache {
    pthread_mutex_t lock;
    struct place_cache_entry *by_id;
    struct vs_list age; /* oldest first */
    unsigned count;
};

void place_cache_init(struct place_cache *c);
void place_cache_close(struct place_cache *c);
bool place_cache_get(struct place_cache *c, const struct vs_id *id, struct place_value *ret);
/* Add or replace a placement. Without memory nothing is added: the next fetch reads it again. */
void place_cache_put(struct place_cache *c, const struct vs_id *id, const struct place_value *v);
void place_cache_forget(struct place_cache *c, const struct vs_id *id);

#endif
