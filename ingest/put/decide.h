/* decide: the decisions of an upload, apart from its I/O: in which form and on which stores a
 * chunk is placed, what an answer or a missing answer of a store means, and when ids are reserved.
 *
 * The states of a chunk: once it is cut, it is QUEUED for a slot of the pipeline, then CODING,
 * PUTTING, PLACING (its register is being created) and PLACED. If a store fails or stays silent,
 * the chunk goes from PUTTING back to CODING, with a higher generation and without that store. It
 * has ENDED when it cannot be placed, or is no longer needed.
 *
 * Pure; times are arguments. Threads: none. */
#ifndef VS_INGEST_PUT_DECIDE_H
#define VS_INGEST_PUT_DECIDE_H

#include "common/base/disk_set.h"
#include "common/base/form.h"
#include "common/base/node_set.h"
#include <stdint.h>

#define UP_STORES_MAX NODES_MAX

/* A store is silent if it owes an answer and has answered nobody for this time ... */
#define UP_SILENT_MS 2000
/* ... or if one answer is missing for this time, whatever else the store answered. */
#define UP_STUCK_MS  10000
/* If there are too few stores without the silent ones, these are waited for; after this time:
 * -EIO. Buckets that take puts have no such limit: the line to them may be slow, and they end their
 * puts themselves. */
#define UP_STALL_MS  60000

/* Space that a put needs in addition to its payload: header block and padding. */
#define UP_RECORD_EXTRA_BYTES 8192

#define UP_IDS_FIRST 8
#define UP_IDS_MAX   256

enum up_state { UP_QUEUED, UP_CODING, UP_PUTTING, UP_PLACING, UP_PLACED, UP_ENDED };

/* Whether a chunk may go from one state to another; drivers assert it. */
bool up_state_may_follow(enum up_state from, enum up_state to);

/* What is known of a store when a chunk is placed. */
struct up_candidate {
    bool up;       /* The store accepts puts, by its own health report. */
    bool left_out; /* It has failed this chunk before. */
    bool silent;   /* It has owed an answer for too long, or is a bucket that may return. */
    bool full;     /* It has just refused a put because it is full. */
    /* The metadata has not heard from it for a moment, or requests of this mount got no answer. It
     * is only used if there are too few others. */
    bool suspect;
    /* It is being emptied, or the metadata counts it as down, so it gets no puts. */
    bool closed;
    /* It was removed, or is a bucket that is being emptied: the form does not depend on it. */
    bool is_leaving;
    enum vs_place place;
    enum disk_type disk_type;
    bool is_idle; /* Its disk may be spinning up, so it is not silent. */
    /* Its disk is almost full: it gets nothing that belongs elsewhere and would soon move. */
    bool is_filling;
    uint64_t domain;  /* number of its failure domain, or 0 if it is alone in one */
    uint64_t machine; /* 0 if it is not known */
    uint64_t free_bytes, used_bytes;
    /* The fragment of the file that it has, or takes as a spare, plus 1; 0: none. */
    uint8_t home, spare;
};

struct up_placement {
    struct vs_redundancy red;
    struct vs_redundancy reachable; /* what `red` would be if no store were full */
    /* Neither the requested nor the usual form was possible. A form that is only narrower because
     * stores are full is not weak, nor is the requested one with fewer data fragments. */
    bool is_weak;
    unsigned count;              /* k+m */
    uint16_t entry[VS_EC_N_MAX]; /* index of the store of each fragment */
};

/* Choose form and stores, with at most one fragment in each failure domain and, if the machines
 * that can be reached allow it, at most m on each machine. The form is `form`, if the usable
 * domains allow exactly that, or else what placement_narrow() makes of it. What belongs into a
 * bucket is written to disks first, if these have room and alone survive as many losses as usual:
 * whoever copies a video does not wait for the network, and repair (meta/repair/heal.h) moves
 * it. Otherwise, or if its kind is VS_RED_NONE, it is the usual one: 3+2, or the strongest form
 * that the domains and machines allow. If stores are full, it is a narrower one with the same fault
 * tolerance. Each fragment goes to its home or spare; for a new file, weighted rendezvous hashing
 * chooses among the emptiest stores (meta/model/placement.h). `turn` is its key, and decides which
 * of them gets fragment 0. Suspect stores are used if 3+2 is impossible without them; silent ones
 * only if no form is possible without them, and not at all if `may_wait` is false.
 *
 *   Errors  -ENOSPC  too few have space: no form, less fault tolerance where coding was
 *                    possible, or a crowded machine
 *           -EIO     too few are up */
int up_choose_stores(const struct up_candidate *stores, unsigned count, uint64_t turn,
                     uint32_t chunk_bytes, const struct vs_form *form, bool may_wait,
                     struct up_placement *ret);

/* Choose up to `want` stores for whole copies among those in `usable`, beginning at
 * entry `turn`, and on different machines as far as possible. The stores of the file come first.
 * Returns their number. */
unsigned up_choose_copies(const struct up_candidate *stores, unsigned count,
                          const struct node_set *usable, unsigned turn, unsigned want,
                          uint16_t ret[]);

enum up_put_state { UP_PUT_WAITING, UP_PUT_DURABLE, UP_PUT_FAILED };

enum up_next_step {
    UP_WAIT,    /* Some answers are missing. */
    UP_DURABLE, /* All k+m fragments are durable, so the register can be created. */
    UP_RECODE,  /* The chunk has to be coded again for other stores. */
    UP_FAIL,    /* The upload fails with -EIO. */
};

/* Decide what to do after an answer. */
enum up_next_step up_step_after_put(const enum up_put_state *puts, unsigned count);

/* Say whether a store counts as silent now. It was asked at asked_ns, and last answered anybody at
 * answered_ns, which is 0 if it never did. */
bool up_store_is_silent(int64_t asked_ns, int64_t answered_ns, int64_t now_ns);

/* Decide what to do with a chunk that has waited for a silent store since asked_ns. `replaceable`
 * says that up_choose_stores() finds a form without the silent stores; `only_buckets` that
 * all of these are buckets that take puts. */
enum up_next_step up_step_after_silence(bool replaceable, bool only_buckets, int64_t asked_ns,
                                        int64_t now_ns);

/* Return how many ids to reserve after a range of `last` ids, which is 0 for the first range. */
unsigned up_ids_to_reserve(unsigned last);
/* Say whether more ids should be reserved now, while `left` ids of the last range are unused. */
bool up_ids_are_low(unsigned left, unsigned last);

/* Return the file offset up to which the cut plan may cut. Normally that is as far as the demuxer
 * has parsed, so that cuts wait for keyframes. It is the end if the demuxer has ended, or if
 * hold_max bytes are held after the last cut. */
uint64_t up_cut_limit(uint64_t last_cut, uint64_t end, uint64_t parsed, bool over,
                      uint64_t hold_max);

/* Say whether a waiting writer may continue. It may below 15/16 of the budget, so that it can write
 * for a while. If nothing is in progress that could free more, the whole budget is the limit. */
bool up_budget_has_room(uint64_t used, uint64_t budget, bool idle);

#endif
