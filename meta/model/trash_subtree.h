/* trash_subtree: the policy of a directory for its subtree (docs/guide/TRASH.md, "Policies"), and
 * the other records of its cluster format.
 *
 * Cluster format 5 adds these tables to those of meta/model/trash.h. Only old logs write `h` and
 * `i`, and read the times in `g` (meta/names/old_log.h).
 *
 *   g            struct trash_library
 *   h dir        struct trash_subtree
 *   i seq        struct trash_origin of an item that a hold may cover
 *   j dir name   seq of the record by which a video lost this name
 *   k ino        struct trash_successor of a video that still has another name
 *   l ino        empty: this deleted inode accepts one SWAP (TRASH_OP_REOPEN)
 *
 * Pure. */
#ifndef VS_META_MODEL_TRASH_SUBTREE_H
#define VS_META_MODEL_TRASH_SUBTREE_H

#include "meta/model/trash.h"

/* A mount that is up shows it at this interval, for TRASH_UPTIME_REPORTS times after a change. */
#define TRASH_UPTIME_S       21600 /* 6 h */
#define TRASH_UPTIME_REPORTS 6

/* The attribute of a directory that has the name of its policy. */
#define TRASH_POLICY_XATTR "user.vstack.trash"

enum trash_policy {
    TRASH_POLICY_INHERIT = 0,
    TRASH_POLICY_AUTO = 1,
    TRASH_POLICY_OFF = 2,
    TRASH_POLICY_NO_HOLD = 3,
    TRASH_POLICY_HOLD = 4,
};

struct trash_library {
    uint64_t seen_s; /* time of the last change */
    uint64_t off_s;  /* sum of all outages */
    /* After an upgrade the rule of format 3 decides until then, while histories are gathered. */
    uint64_t format_3_until_s;
    uint64_t hold_epoch;  /* counts the periods with a hold after a mass change */
    uint64_t first_seq;   /* of the first record of format 5 */
    uint64_t small_bytes; /* inline content of the items from `first_seq` on */
};

struct trash_subtree {
    uint64_t seen_s, off_s;              /* of the library, when this record was last updated */
    uint64_t uptime_s;                   /* time since its first update, without outages */
    uint64_t received[TRASH_MADE_SLOTS]; /* bytes, by hour of `uptime_s` */
    uint64_t missed_s, missed_until_s;   /* an outage, and until when it may be caught up on */
    uint64_t day_received, day_lost, day_lost_files; /* on the day of `seen_s` */
    uint64_t turnover_days;                          /* recent days that looked like a recorder's */
    uint64_t daily_bytes;                            /* what such a day has received */
    uint64_t received_s, lost_s;                     /* times of the last of each */
    uint64_t hold_epoch;                             /* of the library when it was held, or 0 */
    /* `library_bytes` is a lower bound of the subtree's size before these losses, or 0 */
    struct trash_loss losses[TRASH_LOSS_SLOTS];
};

struct trash_origin {
    uint64_t dir;     /* the top of its subtree */
    bool is_turnover; /* the history of that subtree has explained it */
};

struct trash_successor {
    uint64_t ino; /* has taken the name */
    struct ns_time time;
};

vs_fields_fn trash_library_fields, trash_subtree_fields, trash_origin_fields,
    trash_successor_fields;

const char *trash_policy_text(enum trash_policy policy);
/* Returns an enum trash_policy, or -EINVAL. */
int trash_policy_parse(const void *text, size_t len);

/* Say whether a directory is named after a date or a number. Recorders start such directories all
 * the time, so they and everything in them belong to the subtree above. */
bool trash_is_dated(const char *name, size_t len);

#endif
