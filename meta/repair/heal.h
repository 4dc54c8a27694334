/* heal: repairs chunks that have lost fragments, gives chunks another form, and keeps the stores
 * equally full, without being asked.
 *
 * Happy path: every HEAL_LOOK_NS the health of the stores is compared with that of the last time.
 * When a store is lost, is replaced, is to be emptied, or joins, all chunks are checked
 * (meta/repair/heal_pass.h), and those that are not as they should be are healed, the most
 * endangered first (meta/repair/heal_chunk.h). A chunk of which a reader got wrong bytes is healed
 * at once, and so is a new one that got too few fragments (meta/repair/heal_weak.h). When nothing
 * is left to repair, files get their scheme, and move to emptier disks or to one disk set
 * (meta/repair/heal_files.h). The metadata keep the progress (meta/repair/heal_state.h).
 *
 * A start, or a store that was down for a moment, causes no such check unless the count shows
 * damage (meta/repair/heal_count.h). Once a day an audit checks everything, slowly after its first
 * time slice; the work that is not urgent is done then, so disks sleep for the rest of the day.
 *
 * Failure: a chunk that cannot be healed now (a store is down or full, too few failure domains)
 * waits for the next change of the stores; after other errors it is tried again later.
 *
 * During a deletion hold, missing fragments are rebuilt and those of draining nodes are copied, but
 * the originals stay. All other work is only counted, and begins when the hold is released.
 *
 * Users go first: while they read or write, healing pauses for several times as long as it has
 * worked, unless the chunks would not survive another loss, or the repair would take longer than
 * two days (meta/repair/heal_pace.h).
 *
 * Threads: a worker (common/os/worker.h) does the work; any may call. */
#ifndef VS_META_REPAIR_HEAL_H
#define VS_META_REPAIR_HEAL_H

#include "common/base/clock.h"
#include "common/os/exec.h"
#include "meta/client/client.h"
#include "meta/inventory/node_admin.h"
#include "meta/repair/heal_stores.h"
#include "meta/report/repair_report.h"

#define HEAL_LOOK_NS (2 * VS_NS_PER_S)

struct census_keeper;
struct heal;
struct id_fence;

struct heal_config {
    struct meta_client *meta;
    struct store_set *stores;
    struct id_fence *fence; /* of `stores`; may be NULL */
    /* that of a mount, which must outlive the repair; NULL: the repair has its own */
    struct census_keeper *census;
    struct vs_exec *compute; /* runs the computations for reads of chunks */
    const struct vs_clock *clock;
    /* how long a store may be down before its fragments are made again elsewhere; 0 means
     * HEAL_AFTER_NS_DEFAULT */
    int64_t repair_after_ns;
    int64_t audit_delay_ns; /* from the start to the first page of an audit */
    int64_t look_ns;        /* time between two checks of the stores; 0 means HEAL_LOOK_NS */
    /* how many bytes two stores must differ by before fragments move to emptier ones; 0 means
     * BALANCE_BYTES_MIN */
    uint64_t balance_bytes;
    uint32_t queue_max;    /* 0 means HEAL_QUEUE_MAX, or less if memory is short */
    int64_t slice_ns;      /* 0 means WALK_SLICE_NS */
    bool counts_tolerance; /* for the report; a mount counts it itself */
    /* Called when these entries of the store set need an audit, because nothing
     * refers to some fragment there any more. May be NULL. */
    void (*leftover)(void *arg, const struct node_set *entries);
    /* Says whether a node is in maintenance: `repair_after_ns` does not apply. May be NULL. */
    bool (*is_expected_back)(void *arg, const char *node);
    /* Carries out a drain that the repair has decided on. May be NULL. */
    int (*change_node)(void *arg, const struct node_change *change, char why[VS_WHY_BYTES]);
    void *arg;
};

int heal_start(struct heal **ret, const struct heal_config *config);
void heal_get_report(struct heal *h, struct repair_report *ret);
/* Stop. Waits for the chunks that are being healed. NULL is allowed. */
void heal_stop(struct heal *h);

#endif
