/* fence_state: decides whether the metadata is older than a node, from the ids on that node.
 *
 * The journal reserves every id before it is written to a node, so each id on a node has a sequence
 * number below the journal's next one. An id at or above it is *ahead*: other metadata has
 * reserved it. docs/internals/FENCE.md explains the design; docs/FORMAT.md, "Fence", has the bytes.
 *
 * Pure. */
#ifndef VS_META_MODEL_FENCE_STATE_H
#define VS_META_MODEL_FENCE_STATE_H

#include "common/base/buf.h"
#include "meta/model/ns_entry.h"
#include "meta/model/schema.h"

/* Clients read the state as this attribute of NS_INO_TAIL. */
#define FENCE_XATTR "fence"

/* A raise puts the next sequence number at least this far above every id on the nodes. Inode and
 * session numbers are divided into blocks of the same size. */
#define FENCE_BLOCK      (UINT64_C(1) << 32)
/* A raise also passes this number, which version 1.0 never reaches. */
#define FENCE_SEQ_RAISED (UINT64_C(1) << 40)
/* No journal reaches this number, so an id at or above it is malformed. */
#define FENCE_SEQ_END    (UINT64_C(1) << 48)

#define FENCE_NODE_NAME_BYTES 64

enum fence_mode {
    FENCE_UNARMED = 0,  /* new, or last used by version 1.0 */
    FENCE_ARMED = 1,    /* an id that is ahead proves that this metadata is old */
    FENCE_RESTORED = 2, /* not raised since a restore; the nodes are expected to be newer */
    FENCE_SALVAGED = 3, /* not raised since a salvage; a node that was absent may be newer */
    FENCE_REJECTED = 4, /* found to be old; refuses every change */
};

/* Operations of NS_E_FENCE, in `flags`, and the fields of the entry that they use. */
enum fence_op {
    FENCE_OP_RAISE = 1,  /* count: the least next sequence number. Arms the fence. */
    FENCE_OP_DEFER = 2,  /* Unarmed metadata becomes like restored metadata. */
    FENCE_OP_REJECT = 3, /* value: the name of the node that is ahead */
    /* Begins a deletion hold, or gives it the reason that the node in `value` has changes of
     * another history. It needs cluster format 11. */
    FENCE_OP_BEHIND = 4,
};

/* What the reason of a deletion hold says about the nodes. */
enum hold_cause {
    HOLD_NONE,
    HOLD_PRECAUTION,    /* Nothing is known to be missing. */
    HOLD_OLDER_BACKUP,  /* The user has restored metadata that lacks changes. */
    HOLD_OTHER_HISTORY, /* A node has turned up with changes that the metadata lacks. */
};

/* Metadata of version 1.0 is treated like restored metadata if a node is ahead. */
#define HOLD_REASON_DEFERRED "a drill or newer metadata has left data on node"

enum hold_cause hold_cause_of(const char *reason);
/* Write the reason for one of the last two causes. */
void hold_reason_make(enum hold_cause cause, const char *node, char ret[NS_BRAKE_BYTES_MAX + 1]);

struct fence_state {
    uint8_t mode;         /* enum fence_mode */
    uint64_t known_seq;   /* RESTORED, SALVAGED: the metadata knows no id from here on */
    uint64_t rebuilt_seq; /* RESTORED, SALVAGED: `next_seq` when that mode began */
    char node[FENCE_NODE_NAME_BYTES]; /* REJECTED: the node that was ahead */
    uint64_t next_seq;                /* the journal's; it is not part of the stored record */
};

/* Return the key of the stored record. Unarmed metadata has none. */
struct ns_key fence_state_key(void);
/* Append the record to `ret`. -ENOMEM. */
int fence_state_encode(const struct fence_state *s, struct vs_buf *ret);
/* -VS_ECORRUPT, -VS_ENEWER. */
int fence_state_decode(const void *bytes, size_t len, struct fence_state *ret);

/* Return whether the metadata was restored or salvaged, and has not been raised since. */
bool fence_is_rebuilt(const struct fence_state *s);
/* Return whether it is rebuilt and has reserved no id yet. It then writes no snapshot. */
bool fence_is_deferred(const struct fence_state *s);
/* Return the first sequence number that is ahead. */
uint64_t fence_limit(const struct fence_state *s);

/* Return whether a journal can have reserved this id. Other ids on a node are ignored. */
bool fence_id_is_well_formed(const struct vs_id *id);

enum fence_finding {
    FENCE_CURRENT, /* the node has nothing that the metadata does not know */
    FENCE_BEHIND,  /* it has, but the metadata may be used under a deletion hold */
    FENCE_OLD,     /* the metadata must be rejected */
};
/* `highest_seq` is the highest sequence number that was found on a node. `s` must have been read
 * afterwards, because other mounts reserve and write ids meanwhile. */
enum fence_finding fence_judge(const struct fence_state *s, uint64_t highest_seq);

/* Return the `count` of FENCE_OP_RAISE. All ids on the nodes are below `seq_bound`. */
uint64_t fence_raise_target(const struct fence_state *s, uint64_t seq_bound);
/* Return the least inode and session number of a history whose next sequence number is `next_seq`.
 * The ids on the nodes thereby show which inode numbers were issued, without reading a record. */
uint64_t fence_first_number(uint64_t next_seq);

enum fence_change {
    /* Keep-alives, views and the like: any metadata may make them. */
    FENCE_CHANGE_BOOKKEEPING,
    /* Records of background work. They do not make a drill take the library over. */
    FENCE_CHANGE_BACKGROUND,
    /* A change of the nodes, which may be what brings an absent one back. */
    FENCE_CHANGE_NODE,
    /* A change that a user has made, or a reservation of numbers for one. */
    FENCE_CHANGE_USER,
};
enum fence_change fence_change_of(const struct ns_entry *e);

#endif
