/* standby: decides whether the hard disk of a store may have spun down. Asking the drive would need
 * CAP_SYS_RAWIO, so this goes by the I/O counter of its block device.
 *
 * Happy path: a disk without I/O for its standby timeout is idle. It stays idle while requests wait
 * for it to spin up, until one is answered. Failure: a disk that stops in the middle of its work
 * never becomes idle, so it is not mistaken for one that spins up.
 *
 * Pure; times are arguments. Threads: none; the owner serialises calls. */
#ifndef VS_NODE_DRIVE_STANDBY_H
#define VS_NODE_DRIVE_STANDBY_H

#include <stdint.h>

struct sb_standby {
    /* The owner keeps these three up to date. */
    uint64_t answered; /* requests that the store has answered, also from memory */
    uint64_t synced;   /* changes with each write that the store has made durable */
    int64_t busy_ns;   /* since when it has had unanswered requests; 0: it has none */
    bool is_idle;
    int64_t woke_ns; /* when it last stopped being idle */
    /* private from here */
    int64_t active_ns;
    uint64_t noted_io_count, noted_answered;
};

/* Call this about once a second. `standby_s` is 0 if the disk never spins down. `io_count` is the
 * number of sectors that the device has transferred, or 0 if that is unknown, as on ZFS. Then only
 * writes count as activity, because a read may have come from a cache. */
void sb_standby_note(struct sb_standby *s, unsigned standby_s, uint64_t io_count, int64_t now_ns);

#endif
