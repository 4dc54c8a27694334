/* admission: limits the bytes that are being fetched for waiting reads, and admits further fetches
 * by deadline.
 *
 * Without a limit, the fetches of many readers would pile up at the slowest nodes, each with a
 * buffer. Waiting fetches are admitted in this order:
 *
 *   1. those that playback needs within ADMISSION_URGENT_NS, earliest deadline first;
 *   2. those without a deadline, in order of arrival: the first read of a video, and other files;
 *   3. the rest, earliest deadline first.
 *
 * So a new stream starts only while all running ones have a reserve, and under overload it waits
 * instead of stalling them. Nothing here can fail.
 *
 * Pure. Threads: none; the owner serialises calls. */
#ifndef VS_SCHED_PLAN_ADMISSION_H
#define VS_SCHED_PLAN_ADMISSION_H

#include "common/base/clock.h"
#include "common/base/list.h"
#include <stdint.h>

/* No fetch is admitted while this much is in flight. */
#define ADMISSION_BYTES      (32u << 20)
/* A player's small buffer and the kernel's readahead cover about this long. If it were shorter, new
 * streams would use up that reserve, and more would start than can be sustained. */
#define ADMISSION_URGENT_NS  (10 * VS_NS_PER_S)
/* A backlog counts for this long after the last fetch has waited. */
#define ADMISSION_BACKLOG_NS (2 * VS_NS_PER_S)

struct admission {
    uint64_t admitted_bytes;
    struct vs_list timed;   /* of admission_entry.link, earliest deadline first */
    struct vs_list untimed; /* the same, oldest first */
    int64_t backlog_end_ns;
};

/* Embedded in a fetch. A zeroed one may leave without having entered. */
struct admission_entry {
    uint32_t bytes;
    int64_t deadline_ns;
    struct vs_list link;
};

void admission_init(struct admission *a);
/* True: the fetch may start. False: it waits until admission_leave() admits it. deadline_ns: when
 * playback needs the bytes; 0: there is no deadline. */
bool admission_enter(struct admission *a, struct admission_entry *e, uint32_t bytes,
                     int64_t deadline_ns);
/* An admitted fetch has finished. Those that may start now are appended to `admitted`. */
void admission_leave(struct admission *a, const struct admission_entry *e, int64_t now_ns,
                     struct vs_list *admitted);
/* Say whether fetches wait, or did a moment ago. Then there is no capacity to spare for bytes that
 * nobody has requested. */
bool admission_has_backlog(const struct admission *a, int64_t now_ns);

#endif
