/* nodes_report: makes a list of the storage nodes for users and programs, from the report of the
 * metadata or of a mount.
 *
 * Each node has id, state ("up", "suspect", "down", "draining", "gone"; a store of a mount also
 * "readonly"), address, and if they are known: domain, silent_ms (time since its last message),
 * free_bytes, total_bytes, fragments, and the members of common/base/disk_json.h. The flags
 * full, unwritable and unheard (it has sent no heartbeat yet) are present only if true.
 *
 * No I/O; threads: any. The report may come from an attacker. Each member must have its type, be
 * within its limit and have no control characters; otherwise the whole page is -EBADMSG. So is a
 * list that does not end. */
#ifndef VS_META_REPORT_NODES_REPORT_H
#define VS_META_REPORT_NODES_REPORT_H

#include "common/base/json.h"

#define NODES_REPORT_PAGE 16 /* so many of the longest rows fit into HTTP_ASK_BODY_BYTES */
#define NODES_REPORT_MAX  1024

/* Append a page of GET /nodes/all (docs/API.md), which begins at `offset`, to `nodes`. *ret_next is
 * the offset of the next page, or 0 after the last one. */
int nodes_report_page(const struct vs_json *page, uint64_t offset, struct vs_json *nodes,
                      uint64_t *ret_next);

/* Append one row of such a page. False: it is invalid. */
bool nodes_report_add(const struct vs_json *row, struct vs_json *nodes);

/* Make the same kind of list from the stores in the status of a mount. */
struct vs_json *nodes_report_stores(const struct vs_json *status);

/* Add to the `nodes` of a report how fast and reliable a mount finds them, from its status:
 * breaker, in_flight, and, once it has read from them, score, latency_us, p95_us
 * (sched/plan/node_stats.h). */
void nodes_report_add_speeds(struct vs_json *report, const struct vs_json *status);

/* Say whether there is too little room for a film: less than a hundredth of the disk or less than
 * 128 MiB. With 1 GiB there is enough on any disk. */
bool nodes_report_is_full(uint64_t free_bytes, uint64_t total_bytes);
/* Return the free space below which it is. */
uint64_t nodes_report_full_bytes(uint64_t total_bytes);
/* Say whether a disk is expected to be full before another one, by their sizes. */
static inline bool nodes_report_is_smaller(uint64_t total_bytes, uint64_t than_bytes)
{
    return total_bytes < than_bytes - than_bytes / 20;
}

#endif
