/* read_queue: the order in which a hard disk serves the reads that are not needed at once.
 *
 * The disk continues with the read that follows the last one, for up to READ_QUEUE_RUN_MAX reads.
 * Then, or when none follows, it seeks to the start of the run that holds the oldest read. A read
 * for a player counts as older than the last READ_QUEUE_OVERTAKE reads for copies, and interrupts
 * their run. So a burst costs one seek per run, and no read starves.
 *
 * Pure. Threads: none; the owner serialises calls. */
#ifndef VS_NODE_DRIVE_READ_QUEUE_H
#define VS_NODE_DRIVE_READ_QUEUE_H

#include "common/base/list.h"
#include <stdint.h>

#define READ_QUEUE_RUN_MAX     32
#define READ_QUEUE_OVERTAKE    256
#define READ_QUEUE_NEAR_BLOCKS 512 /* a gap of 2 MiB passes the head faster than a seek */

struct queued_read {
    uint64_t from, to; /* the record, in blocks; the file is in the high bits */
    bool is_for_player;
    uint64_t turn; /* private from here */
    struct vs_list link;
};

struct read_queue {
    struct vs_list reads; /* by `from` */
    uint64_t added;
    uint64_t head; /* `to` of the last read */
    unsigned run;  /* reads since the last seek */
};

void read_queue_init(struct read_queue *q);
/* `r` stays the caller's memory. */
void read_queue_add(struct read_queue *q, struct queued_read *r);
/* Remove and return the next read. NULL: there is none. */
struct queued_read *read_queue_take(struct read_queue *q);

#endif
