/* heal_stores: tells a repair which stores are up, and where new fragments may go.
 *
 * Happy path: heal_stores_look() compares the health of all stores with that of the last time. A
 * store that has been down for `repair_after_ns` counts as gone: its fragments are made elsewhere.
 *
 * Threads: none; the owner serialises calls. */
#ifndef VS_META_REPAIR_HEAL_STORES_H
#define VS_META_REPAIR_HEAL_STORES_H

#include "meta/model/placement.h"
#include "node/store/store_set.h"

#define HEAL_AFTER_NS_DEFAULT (60 * VS_NS_PER_S)
#define HEAL_LEFT_NS          (10 * VS_NS_PER_S)

enum heal_store {
    HEAL_STORE_UP,
    HEAL_STORE_LEAVING, /* It answers, and is being emptied or was removed. */
    HEAL_STORE_AWAY,    /* It is down, perhaps only for a moment. */
    HEAL_STORE_GONE,    /* It has been down for too long. */
};

struct heal_stores {
    unsigned count;
    struct heal_store_now {
        uint32_t node;
        enum heal_store state;
        struct chunk_store *store; /* not owned; NULL if it could not be opened */
        bool takes_data;
        bool has_warning, has_failed; /* see common/base/disk_condition.h */
        uint64_t domain;
        uint64_t machine;      /* 0 if it is not known */
        int64_t down_since_ns; /* time since which the store is down, while it is AWAY or GONE */
        int64_t gone_at_ns;    /* when it becomes GONE, while it is AWAY; INT64_MAX: never */
        uint64_t left;         /* number of fragments, while it is LEAVING */
        int64_t left_since_ns; /* time since which it has been the same; 0: it was reported */
        uint64_t mark; /* digest of what decides the place of fragments; kept while it is AWAY */
        uint64_t corrupt_records; /* number of damaged records that the store reports */
    } at[STORE_SET_MAX];
    struct node_set damaged; /* entries that may have new damaged fragments; the owner clears it */
    /* entries that are new, back, or have another store; the owner clears it */
    struct node_set returned;
    bool has_away;      /* Some store is AWAY. */
    bool has_left_over; /* A store that is being emptied needs another pass; the owner clears it. */
    bool has_deletion_hold; /* set by the owner */
    uint8_t hold_cause;     /* likewise; enum hold_cause */
    /* No chunk has a fragment on a LEAVING store. The owner determines this only while segment
     * copies may wait for it (heal_segment_leaves_last()). */
    bool are_chunks_drained;
    /* entries that stay AWAY however long they are down; set by the owner */
    struct node_set expected_back;
    /* nodes (number - 1) that were GONE before a restart, and are so again without the wait; set by
     * the owner */
    struct node_set was_gone;
    struct placement_map map; /* the nodes, with their free space as weight */
    /* The same for whole copies, which are for many readers at once: a node that serves reads twice
     * as well has four times the weight. */
    struct placement_map copies;
    /* The same as `map`, without nodes that are almost full. */
    struct placement_map roomy;
};

/* Check the health of all stores. `s` is zeroed before the first call. Returns whether anything has
 * changed that may give a repair new work, or a new place for fragments. */
bool heal_stores_look(struct heal_stores *s, struct store_set *set, int64_t repair_after_ns,
                      int64_t now_ns);

/* Return a digest of the nodes, their states, domains and machines, and of the deletion hold. It is
 * not 0, fits into a JSON number, and stays the same when a store is AWAY for a while. */
uint64_t heal_stores_layout(const struct heal_stores *s);

/* Say whether a store went down less than HEAL_SETTLE_NS ago. It may be back at once, so a check of
 * all chunks can wait. */
#define HEAL_SETTLE_NS (5 * VS_NS_PER_S)
bool heal_stores_unsettled(const struct heal_stores *s, int64_t now_ns);

/* Return the store of a node. NULL means that the node is unknown, so it was removed. */
const struct heal_store_now *heal_stores_find(const struct heal_stores *s, uint32_t node);

#endif
