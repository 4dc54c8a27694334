/* What the files of a fetch share. For this folder only.
 *
 * Locks: the fetch's own. Stores are called while it is held; their callbacks come without locks.
 */
#ifndef VS_SCHED_FETCH_IMPL_H
#define VS_SCHED_FETCH_IMPL_H

#include "sched/fetch/fetch.h"

/* Who takes the answer of a request: the fetch that sent it, or, if it was left behind, nobody. */
struct fetch_claim {
    _Atomic unsigned state;
};

/* One fragment's blocks [a, b) that are being read, or were. */
struct fetch_part {
    struct chunk_fetch *fetch;   /* valid while the answer is claimed by it */
    struct chunk_fetch_env *env; /* always valid */
    struct fetch_claim claim;
    struct store_get get;
    struct node_call call;
    struct chunk_store *store;
    unsigned entry;        /* the store's index in the set */
    uint32_t node;         /* its number */
    bool is_unread;        /* the placement has no `table_crc` */
    uint32_t table_crc;    /* what the placement says of the fragment */
    uint32_t frag_bytes;   /* the same */
    uint64_t ino;          /* for messages */
    bool is_place_checked; /* a majority has confirmed the placement */
    enum fetch_read state; /* under fetch->lock */
    bool is_stopped;       /* the same */
    int64_t retry_ns;      /* the same; as in struct fetch_plan_part */
    uint8_t *dst;
    struct pool_buf *mem; /* what holds dst: a reference */
};

/* ---- sched/fetch/loose.c ---- */

/* Both return whether the caller was first. After fetch_claim_leave() returned true, the request
 * counts in env->loose, and whoever gets its answer frees it and calls fetch_loose_end(). */
bool fetch_claim_take(struct fetch_claim *c);
bool fetch_claim_leave(struct fetch_claim *c, struct chunk_fetch_env *env);
void fetch_loose_begin(struct chunk_fetch_env *env);
void fetch_loose_end(struct chunk_fetch_env *env);

/* ---- sched/fetch/part.c ---- */

/* Index of a fragment's store in the set; STORE_SET_MAX: the node is unknown, or a guess. */
unsigned fetch_entry(const struct chunk_fetch *f, unsigned fragment);
/* Read a fragment's blocks of the group. -VS_EDOWN: it has no store; -ENOMEM. Under f->lock. */
int fetch_part_ask_locked(struct chunk_fetch *f, struct fetch_group *g, unsigned fragment);
/* The answer is not needed. Requests of stores that cannot cancel are left behind. */
void fetch_part_stop_locked(struct chunk_fetch *f, struct fetch_group *g, unsigned fragment);
void fetch_part_free(struct fetch_part *p);
/* Send a read that nobody waits for, to learn about the fragment's store. */
void fetch_probe_locked(struct chunk_fetch *f, unsigned fragment, uint32_t bytes);

/* ---- sched/fetch/disk.c ---- */

/* Read from the disk cache; if that fails, the stores are asked. False: it does not have the
 * chunk. */
bool fetch_disk_start(struct chunk_fetch *f);
/* The stores cannot answer. True: the disk cache has the chunk after all, and fetch_answered() or
 * fetch_end() will be called. */
bool fetch_disk_again(struct chunk_fetch *f);
/* The stores have answered: give a whole chunk to the disk cache. */
void fetch_disk_keep(const struct chunk_fetch *f);

/* ---- sched/fetch/place.c ---- */

/* Read the placement from the chunk's register, then call fetch_placed(). With `allow_stale` any
 * one replica may answer, without a majority. `f` may be gone when this returns 0. After -ENOMEM or
 * -ECANCELED nobody will call fetch_placed(). */
int fetch_place_read(struct chunk_fetch *f, bool allow_stale);
/* Read the placement again while the fetch goes on. If it has changed, the fetch begins again. */
void fetch_place_recheck_locked(struct chunk_fetch *f);
/* Do not wait for the placement any more. */
void fetch_place_stop_locked(struct chunk_fetch *f);

/* ---- sched/fetch/steer.c ---- */

/* Carry out what fetch_plan() says now. */
void fetch_steer_locked(struct chunk_fetch *f);
/* The result is known: stop what is in flight. Only the first call counts. */
void fetch_decide_locked(struct chunk_fetch *f, int status);
/* More extra bytes may be asked for, since `delivered` bytes were given to readers. */
void fetch_extra_grow(struct chunk_fetch_env *env, uint64_t delivered);

/* ---- sched/fetch/fetch.c ---- */

/* Ask the stores. */
void fetch_stores_start(struct chunk_fetch *f);
/* The result is known, and nothing is in flight: no other thread uses the fetch, but a cancel may
 * look at it. */
void fetch_end(struct chunk_fetch *f);
/* The fetch ends with these bytes, inside `mem`, whose reference it gets. */
void fetch_answered(struct chunk_fetch *f, struct pool_buf *mem, const uint8_t *data);
/* A request or the timer has ended: decide what follows, and finish the fetch if nothing does.
 * Releases f->lock, which the caller holds; `f` may be gone afterwards. */
void fetch_event_end_locked(struct chunk_fetch *f);
/* The placement was read, or could not be. */
void fetch_placed(struct chunk_fetch *f, int status);
/* Where a wanted fragment of the group belongs in the answer. */
uint8_t *fetch_place_in_answer(const struct chunk_fetch *f, const struct fetch_group *g,
                               unsigned i);

/* ---- sched/fetch/report.c ---- */

/* Log a fragment that could not be used, at most one line per store and second. */
void fetch_log_fragment(struct chunk_fetch_env *env, unsigned entry, const struct frag_key *key,
                        uint64_t ino, int status);
/* List such a fragment for repair, and log it. One that is missing may just have moved, so it is
 * logged only once its placement is confirmed. */
void fetch_report_part(const struct fetch_part *p, int status);
/* Too few fragments are left: log the stores that should have the missing ones. */
void fetch_report_lost(struct chunk_fetch *f);

#endif
