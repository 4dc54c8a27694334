/* store_health: what a chunk store says of its state, and of what it holds. Pure. */
#ifndef VS_NODE_STORE_STORE_HEALTH_H
#define VS_NODE_STORE_STORE_HEALTH_H

#include "common/base/disk_condition.h"
#include "common/base/disk_set.h"
#include "common/base/form.h"
#include "common/base/version.h"
#include "node/store/frag_sum.h"
#include <stdint.h>

#define STORE_SPIN_UP_MS 30000 /* A disk that takes longer to leave standby hangs. */

enum store_state {
    STORE_UP,
    STORE_READONLY, /* serves reads and deletes, refuses puts */
    STORE_DOWN,
    /* The first health request to its node or bucket has not ended. It cannot be used yet, but it
     * is no reason for a repair, an error in the log, or a report of a loss. */
    STORE_UNHEARD,
};

/* The chunk fragments of a store, for a comparison with the metadata. */
struct store_held {
    /* Changes whenever the store may have lost fragments without noticing, which is when it is
     * opened. 0: the store does not report what it holds. */
    uint64_t run;
    struct frag_sum sum;
    uint64_t damaged; /* those of `sum` that are known to be damaged */
};

/* Add a fragment if `sign` is 1, or remove it if it is -1. */
static inline void store_held_change(struct store_held *h, const struct frag_key *key,
                                     bool is_damaged, int sign)
{
    frag_sum_change(&h->sum, key, sign);
    if (is_damaged && frag_sum_counts(key))
        h->damaged += (uint64_t)sign;
}

struct store_health {
    enum store_state state;
    enum vs_place place; /* VS_PLACE_ANY: not known */
    char why[256];       /* reason as a sentence; "" when the store is up and not failing */
    /* It responds, but some requests fail, such as reads of archived objects. `why` has the error
     * code of the server. This ends when such a request succeeds. */
    bool is_failing;
    char error_code[48]; /* one word for that failure, or ""; only a bucket itself sets it */
    /* It is a versioned bucket with no known rule that expires old versions: deletes free nothing.
     */
    bool keeps_versions;
    /* It is a bucket that has not been listed since its start: the numbers below are too low, and
     * it cannot list `from_memory`. */
    bool is_unlisted;
    bool is_listing; /* That listing is under way. Only a store of this process reports it. */
    /* It is a bucket that is down only because it has not answered for a short time. It takes puts,
     * and sends them until it is back or their time is over. */
    bool may_return;
    bool is_immutable; /* It was opened on a read-only file system, and refuses deletes, too. */
    bool is_hung;      /* Its disk has not completed a write, or a write check, for some seconds. */
    bool should_reopen; /* That file system is writable now. */
    enum disk_type disk_type;
    /* Its hard disk may be in standby, so a request may take STORE_SPIN_UP_MS longer. This is false
     * for a node that does not respond, and after a request has waited for that time. */
    bool is_idle;
    bool is_waking; /* It is idle, and a request has been waiting for the disk. */
    uint64_t fragments, payload_bytes; /* number of live fragments, and the sum of their payloads */
    uint64_t total_bytes;              /* size of the file system that holds the store */
    uint64_t free_bytes;   /* that puts may use: without the reserve, with preallocated space */
    uint64_t device;       /* stores with the same number share a file system and its free space */
    struct disk_set disks; /* read it with store_health_disks() */
    uint64_t machine;      /* device_machine() of the node; 0: unknown, or a bucket of this mount */
    struct disk_condition condition; /* of a node that is down: the last known one */
    struct store_held held;
    uint64_t corrupt_records; /* damaged records found since the start of the store */
    uint64_t verified_s;      /* end of the last check of all bytes, in seconds since 1970, or 0 */
    uint64_t scrub_found;     /* damaged records that it has found, and a pass since then */
    bool is_scrub_overdue;    /* for so long that the owner must act */
    bool is_scrubbing;        /* a scrub pass is running */
    uint8_t scrub_percent;    /* of that pass */
    uint64_t scrub_left_s;    /* of reading, without pauses; 0: unknown */
    bool is_scrub_paused;     /* that pass waits for its time window */
    /* If a pass takes longer than its period: both in seconds. Otherwise 0. */
    uint64_t scrub_needs_s, scrub_period_s;
    char dir[256]; /* of a vstack-node, on its own machine; "" if unknown or none */
    char version[VS_VERSION_BYTES]; /* of the vstack-node that serves it; "" if unknown or none */
};

static inline uint8_t store_scrub_percent(uint64_t done_bytes, uint64_t total_bytes)
{
    return done_bytes < total_bytes ? (uint8_t)(done_bytes * 100 / total_bytes) : 99;
}

static inline bool store_health_is_readable(const struct store_health *h)
{
    return h->state == STORE_UP || h->state == STORE_READONLY;
}

static inline bool store_health_is_writable(const struct store_health *h)
{
    return h->state == STORE_UP && !h->is_hung;
}

/* Return the physical disks of a store. If they are unknown, its file system or bucket is one. */
static inline struct disk_set store_health_disks(const struct store_health *h)
{
    return h->disks.count > 0 ? h->disks : (struct disk_set){ 1, { h->device } };
}

#endif
