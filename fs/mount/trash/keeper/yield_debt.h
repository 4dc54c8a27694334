/* yield_debt: follows the space for which the trash has yielded, so that it does not yield for the
 * same space again. btrfs and ZFS free it only at their next commit, and never under a snapshot.
 *
 * The *capacity* of a file system is its free space plus the fragments on it. Uploads leave it as
 * it is, and so do deletions once their space has arrived. Other programs lower it too, so the
 * space counts as missing only if nobody has seen the free space grow either.
 *
 * Pure. */
#ifndef VS_FS_MOUNT_TRASH_KEEPER_YIELD_DEBT_H
#define VS_FS_MOUNT_TRASH_KEEPER_YIELD_DEBT_H

#include <stdint.h>

/* Less can be hidden by the headers of new fragments. */
#define YIELD_DEBT_BYTES_MIN        (UINT64_C(8) << 20)
/* btrfs counts a write only when it reaches the disk, so uploads in progress inflate the capacity.
 * They can hide a debt below this. */
#define YIELD_DEBT_MEASURABLE_BYTES (UINT64_C(128) << 20)
#define YIELD_DEBT_ARRIVAL_S        60 /* two commits of btrfs */

struct yield_reading {
    uint64_t capacity_bytes, free_bytes;
    /* A disk that is filled beyond its reserves shows no free space until they are refilled. This
     * is the most that they can take, or 0 if they are whole. */
    uint64_t hidden_bytes;
    int64_t time_s; /* by a monotonic clock */
};

/* Zeroed: nothing is owed. */
struct yield_debt {
    uint64_t device;         /* the file system that was low on space */
    uint64_t capacity_bytes; /* before the first yield */
    uint64_t hidden_bytes;   /* at that time */
    uint64_t owed_bytes;     /* what the yields should free there */
    uint64_t gained_bytes;   /* sum of the increases of the free space that were seen */
    uint64_t free_bytes;     /* of the last reading */
    int64_t yielded_s;       /* time of the last yield */
    bool is_overdue;         /* From then on, only a gain settles it. */
};

enum yield_debt_state {
    YIELD_DEBT_PAID,    /* The trash may yield. */
    YIELD_DEBT_PENDING, /* Its space may still be on its way. */
    YIELD_DEBT_OVERDUE,
};

/* Follow the debt with a reading of d->device, and forget it once it is settled. Do that every few
 * seconds until then, or what other programs write later would make it look unpaid. */
enum yield_debt_state yield_debt_update(struct yield_debt *d, const struct yield_reading *now);
/* The trash has yielded for `bytes` on a file system. */
void yield_debt_add(struct yield_debt *d, uint64_t device, const struct yield_reading *before,
                    uint64_t bytes);

#endif
