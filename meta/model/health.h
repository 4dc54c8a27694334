/* health: which storage nodes are up, since when, and what they may be used for.
 *
 * A node registers when it starts and sends a heartbeat each second. After 2 s without a heartbeat
 * it is SUSPECT (readers try other nodes much sooner), after 5 s it is DOWN, and a minute later its
 * fragments are rebuilt on other nodes. Safety does not depend on this: a wrong guess costs work,
 * never data.
 *
 *   UP        silent 2 s -> SUSPECT; drain requested -> DRAINING
 *   DRAINING  silent 2 s -> SUSPECT; drain cancelled -> UP; removed -> GONE
 *   SUSPECT   heartbeat -> UP or DRAINING; silent 5 s -> DOWN
 *   DOWN      heartbeat -> UP or DRAINING; removed -> GONE
 *   GONE      final
 *
 * A tick changes the state of a node by one step at most. An observer that was frozen must not
 * declare all nodes down when it runs again, so at most HEALTH_STALL_MS of each gap between two
 * calls count as silence.
 *
 * Pure: times are arguments, in monotonic ns; a time before the last one counts as the last one.
 * Threads: none. */
#ifndef VS_META_MODEL_HEALTH_H
#define VS_META_MODEL_HEALTH_H

#include "common/base/id.h"
#include "meta/model/node.h"
#include "node/store/store_health.h"
#include <stdint.h>

/* A removed node keeps its place, as it keeps its number. */
#define HEALTH_NODES_MAX NS_NODE_NUMBER_MAX

#define HEALTH_BEAT_MS    1000 /* interval of the heartbeats of a node */
#define HEALTH_SUSPECT_MS 2000 /* silence after which a node is SUSPECT */
#define HEALTH_DOWN_MS    5000 /* silence after which a node is DOWN */
#define HEALTH_TICK_MS    250  /* interval of the calls of health_tick() */
#define HEALTH_STALL_MS   1000

enum health_state {
    HEALTH_UP,
    HEALTH_SUSPECT,
    HEALTH_DOWN,
    HEALTH_DRAINING, /* The node answers, but gets no new fragments, because it is being emptied. */
    HEALTH_GONE,     /* The node was removed. Its number is never used again. */
};
#define HEALTH_STATES 5

/* What a node reports when it registers, and with each heartbeat. */
struct health_heartbeat {
    uint32_t node;     /* number of the node in the metadata; the first is 1 */
    struct vs_id uuid; /* uuid of its store */
    uint32_t boot;     /* number of times that the node was started */
    uint64_t seq;      /* number of the message since this start; the first is 1 */
    struct store_health report;
};

struct health_node {
    struct health_heartbeat last; /* the newest message of the node */
    enum health_state state;
    /* whether the node is to be emptied; it is DRAINING then while it answers */
    bool drain;
    /* whether this observer got a message of the node; false if only the journal names it */
    bool has_reported;
    /* time of the last message, plus the pauses of this observer since then */
    int64_t last_message_ns;
    /* time of the last change of state, plus the pauses of this observer since then */
    int64_t since_ns;
};

struct health {
    struct health_node nodes[HEALTH_NODES_MAX];
    unsigned count;
    int64_t now_ns;
};

/* The part of a node's health that the binary list of nodes (META_NODES) adds to its record. */
struct health_now {
    /* false when no metadata replica receives heartbeats; the other fields are unknown then */
    bool known;
    uint8_t state; /* enum health_state */
    /* false while the node has not sent a message; the fields below are unknown then */
    bool has_reported;
    bool writable;
    uint64_t free_bytes, total_bytes, fragments;
};

struct health_change {
    uint32_t node;
    enum health_state from, to; /* equal if the state did not change */
};

void health_init(struct health *h, int64_t now_ns);

/* Add a node that the journal names, when the observer starts. Like other nodes it counts as UP
 * until it is silent for too long: reads may try it, but it gets no new data before its first
 * message. For a known node only `drain` is changed. -ENOBUFS: there are too many nodes; -EINVAL:
 * the number is 0; -EEXIST: the number belongs to another store. */
int health_load(struct health *h, int64_t now_ns, uint32_t node, const struct vs_id *uuid,
                bool drain);

/* The functions below return 1 if the state of the node changed, and describe the change in *ret;
 * 0: it did not change. */

/* A node has started. If it is unknown, it is added as UP. A repeated message changes nothing.
 * -EINVAL: the number is 0; -ENOBUFS: there are too many nodes; -EEXIST: the number belongs to
 * another store; -ESTALE: the node was removed, or a later start of it is known. */
int health_register(struct health *h, int64_t now_ns, const struct health_heartbeat *b,
                    struct health_change *ret);

/* A node has sent a heartbeat. A late or repeated one changes nothing. -ENOENT: the node, or this
 * start of it, is unknown, so it must register; -EEXIST: the number belongs to another store;
 * -ESTALE: the node was removed, or a later start of it is known. */
int health_heartbeat(struct health *h, int64_t now_ns, const struct health_heartbeat *b,
                     struct health_change *ret);

/* Begin or end the draining of a node. -ENOENT: it is unknown; -ESTALE: it was removed. */
int health_drain(struct health *h, int64_t now_ns, uint32_t node, bool drain,
                 struct health_change *ret);

/* Remove a node that is DOWN, or DRAINING and empty, which the caller has checked. -ENOENT: it is
 * unknown; -ESTALE: it was removed before; -EBUSY: it must be drained first. */
int health_remove(struct health *h, int64_t now_ns, uint32_t node, struct health_change *ret);

/* Check all nodes for silence. Writes up to `max` changes to `ret` and returns their number;
 * further changes wait for the next tick. */
unsigned health_tick(struct health *h, int64_t now_ns, struct health_change *changes, unsigned max);

/* Return a node, or NULL if it is unknown. The pointer is valid until the next call that changes
 * `h`. */
const struct health_node *health_find(const struct health *h, uint32_t node);

/* Say whether this change of state is allowed. Every change is asserted with this function. */
bool health_may_move(enum health_state from, enum health_state to);

/* Return "up", "suspect", "down", "draining" or "gone", in static storage. */
const char *health_state_text(enum health_state s);

#endif
