/* store_set: the stores this process can reach, by node number. Readers, uploads, garbage
 * collection and status reports share one set.
 *
 * A node keeps its entry for the life of the process; a new node gets the next one. When a node is
 * replaced or moves, its entry gets another store. The old store stays until the set is closed,
 * since requests may still be in flight on it.
 *
 * Threads: any; get and put of an entry are atomic, paths have a lock. */
#ifndef VS_NODE_STORE_STORE_SET_H
#define VS_NODE_STORE_STORE_SET_H

#include "common/base/clock.h"
#include "common/base/node_set.h"
#include "node/store/bad_frags.h"
#include "node/store/chunk_store.h"
#include "sched/plan/node_stats.h"
#include <stdatomic.h>

#define STORE_SET_MAX         NODES_MAX
#define STORE_SET_RETIRED_MAX NODES_MAX
#define STORE_SET_PATH_BYTES  4096 /* room for the longest path of Linux (PATH_MAX), or a URL */

/* Whether new fragments may go to a store. The store's own health decides as well. */
enum store_takes {
    STORE_TAKES_ALL = 0,
    STORE_TAKES_LAST,    /* The store may be down: use it only if there are too few others. */
    STORE_TAKES_NOTHING, /* The node of the store is being emptied. */
    STORE_REMOVED, /* The node of the store was removed, so the store counts as if it were not in
                      the set. */
};

/* Requests of this process to a store, also those that failed, and the bytes of the others. */
struct store_use {
    uint64_t gets, puts;
    uint64_t get_bytes, put_bytes;
};

struct store_set_entry {
    uint32_t node;         /* number of the node in the metadata; the first is 1 */
    _Atomic uint8_t takes; /* enum store_takes */
    /* number of the failure domain; 0 when the store is alone in its domain */
    _Atomic uint64_t domain;
    _Atomic uint8_t place; /* as it was last reported; see store_set_health() */
    char name[64];         /* name of the node, such as "n1" */
    char *path; /* directory or URL, owned, or NULL; read it with store_set_path() only */
    /* NULL when the store could not be opened, which counts as down */
    _Atomic(struct chunk_store *) store;
    /* reason why the store could not be opened, as a sentence; otherwise "" */
    char why[256];
    pthread_mutex_t stats_lock; /* guards `stats` and `use` */
    struct node_stats stats;
    struct store_use use;
};

struct store_set {
    /* It only grows until the close. An entry is complete before it is counted. */
    _Atomic unsigned count;
    struct store_set_entry entries[STORE_SET_MAX];
    /* replaced stores, which the set owns and stops when it is closed */
    struct chunk_store *retired[STORE_SET_RETIRED_MAX];
    unsigned retired_count;
    struct bad_frags bad_frags; /* reported by readers */
    /* Times the requests to the stores, and the reads that wait for them. NULL: vs_clock_system. */
    const struct vs_clock *clock;
    struct store_gate *gate; /* of every store in the set; may be NULL */
};

static inline int64_t store_set_now_ns(const struct store_set *set)
{
    return vs_now_ns(set->clock != NULL ? set->clock : &vs_clock_system);
}

static inline bool store_set_is_removed(const struct store_set *set, unsigned i)
{
    return atomic_load(&set->entries[i].takes) == STORE_REMOVED;
}

/* Say whether the redundancy of files depends on entry `i`, whose store is in `place`: not if it
 * was removed, or is a bucket that is being emptied. A disk that is being emptied counts, since
 * another one usually comes in its stead, and no file should lose redundancy until then. */
static inline bool store_set_counts(const struct store_set *set, unsigned i, enum vs_place place)
{
    return atomic_load(&set->entries[i].takes) <
           (place == VS_PLACE_BUCKET ? STORE_TAKES_NOTHING : STORE_REMOVED);
}

/* Return the store of a node, or NULL when the node is unknown or could not be opened. */
struct chunk_store *store_set_get(struct store_set *set, uint32_t node);
/* Return the entry of a node, or STORE_SET_MAX. */
unsigned store_set_index(const struct store_set *set, uint32_t node);

/* Copy the directory or URL of entry `i` to `path`, for messages; "" when unknown. Returns
 * `path`. */
const char *store_set_path(const struct store_set *set, unsigned i,
                           char path[STORE_SET_PATH_BYTES]);

/* Set the path of entry `i`, which need not be counted yet. Without memory it becomes unknown. */
void store_set_put_path(struct store_set *set, unsigned i, const char *path);
/* Free the paths of a set that only borrows its stores, and is therefore not closed. */
void store_set_free_paths(struct store_set *set);

/* Return the health of entry `i`. An entry without a store is STORE_DOWN with the entry's `why`. A
 * store that is down has the place that it has reported before. This also updates what
 * store_set_look() says of the disk. */
void store_set_health(struct store_set *set, unsigned i, struct store_health *ret);

/* Ask all stores for their health and wait for the answers. Afterwards store_set_health() is no
 * older than this call, except for stores that have not answered within the timeout. */
void store_set_refresh(struct store_set *set, int64_t timeout_ns);

/* Report each get and put of entry i, so that readers, writers and status share one opinion about
 * its store (sched/plan/node_stats.h). The times are those of store_set_now_ns(). */
void store_set_begin(struct store_set *set, unsigned i, struct node_call *call);
/* `status` is that of the request, or -VS_ECORRUPT if the reader has found wrong bytes. */
void store_set_end(struct store_set *set, unsigned i, const struct node_call *call, int status);
/* Return this shared opinion about the store of entry i, for a request of `bytes` bytes. */
void store_set_look(struct store_set *set, unsigned i, uint32_t bytes, bool is_put,
                    struct node_view *ret);

void store_set_use(struct store_set *set, unsigned i, struct store_use *ret);

/* Return the number of entries whose store is up and accepts puts. */
unsigned store_set_up_count(struct store_set *set);

/* Return the number of entries whose store serves reads. */
unsigned store_set_readable_count(struct store_set *set);

/* Add a node with its store, which the set owns from now on, also on failure. `store` is NULL if it
 * could not be opened; `why` has the reason then. Only one thread at a time may call this.
 * -ENOBUFS: the set is full; -EEXIST: the node is in it. */
int store_set_add(struct store_set *set, uint32_t node, const char *name, const char *path,
                  uint64_t domain, struct chunk_store *store, const char *why);

/* Put another store into entry `i`. The old one stays open until the set is closed. -ENOBUFS: too
 * many stores were replaced. */
int store_set_replace(struct store_set *set, unsigned i, struct chunk_store *store,
                      const char *path);

/* The store of entry `i` was reopened in `path`: forget the failures of its earlier requests. */
void store_set_reopened(struct store_set *set, unsigned i, const char *path);

/* Put a gate before every present and future store. No other thread may use the set meanwhile. */
void store_set_put_gate(struct store_set *set, struct store_gate *gate);

/* Call chunk_store_hurry() for all stores. A zeroed or closed set is allowed. */
void store_set_hurry(struct store_set *set);

/* Stop all stores, replaced ones too. A zeroed or closed set is allowed. */
void store_set_close(struct store_set *set);

#endif
