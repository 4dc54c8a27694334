/* space_watch: decides whether free space is low, and estimates how long it lasts (MONITORING.md).
 *
 * It keeps at most one sample per hour of the size of all files. The rate is their growth since the
 * oldest sample of the last week, so a new disk does not affect it.
 *
 * Pure. Threads: the owner serialises calls. */
#ifndef VS_FS_MOUNT_ALERTS_SPACE_WATCH_H
#define VS_FS_MOUNT_ALERTS_SPACE_WATCH_H

#include <stdint.h>

#define SPACE_WATCH_PERCENT_DEFAULT 10
#define SPACE_WATCH_SAMPLES         (7 * 24)

/* Zero it, and set `percent`. */
struct space_watch {
    unsigned percent; /* of the capacity, below which space is low; 0: it never is */
    bool is_low;
    unsigned count;
    struct space_sample {
        int64_t at_s;
        uint64_t file_bytes;
    } samples[SPACE_WATCH_SAMPLES]; /* the oldest first */
};

/* Sizes are bytes of files, without redundancy. */
struct space_facts {
    int64_t now_s; /* monotonic */
    uint64_t file_bytes, free_bytes, capacity_bytes;
    bool is_node_missing; /* Then free_bytes is too small, and the last decision stands. */
};

struct space_outlook {
    bool is_low;
    int64_t days_left; /* negative: unknown, or the library does not grow */
};

struct space_outlook space_watch_update(struct space_watch *w, const struct space_facts *f);

#endif
