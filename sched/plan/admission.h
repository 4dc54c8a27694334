/* admission: limits the bytes that are being fetched for waiting reads, and admits further fetches
 * in order of arrival.
 *
 * Without it, the fetches of many concurrent readers would pile up at the slowest nodes, each with
 * a buffer, and readers that happen to need other nodes would overtake them. Nothing here can fail.
 *
 * Pure. Threads: none; the owner serialises calls. */
#ifndef VS_SCHED_PLAN_ADMISSION_H
#define VS_SCHED_PLAN_ADMISSION_H

#include "common/base/list.h"
#include <stdbool.h>
#include <stdint.h>

/* No fetch is admitted while this much is in flight. */
#define ADMISSION_BYTES (64u << 20)

struct admission {
    uint64_t admitted_bytes;
    struct vs_list waiting; /* of admission_entry.link, oldest first */
};

/* Embedded in a fetch. A zeroed one may leave without having entered. */
struct admission_entry {
    uint32_t bytes;
    struct vs_list link;
};

void admission_init(struct admission *a);
/* True: the fetch may start. False: it waits until admission_leave() admits it. */
bool admission_enter(struct admission *a, struct admission_entry *e, uint32_t bytes);
/* An admitted fetch has finished. Those that may start now are appended to `admitted`. */
void admission_leave(struct admission *a, const struct admission_entry *e,
                     struct vs_list *admitted);

#endif
