/* probe: reads from the disk of a store past the page cache, to notice a disk that dies while idle.
 *
 * Happy path: store.id is read every SB_PROBE_NS. A disk that may spin down is read only just after
 * other I/O, so the probe neither wakes it nor keeps it awake. Failure: if neither copy in store.id
 * can be read, the store goes down; a read that does not return makes it hung. */
#ifndef VS_NODE_DISK_PROBE_H
#define VS_NODE_DISK_PROBE_H

#include "common/base/clock.h"
#include "common/os/exec.h"
#include "common/os/file_io.h"

#define SB_PROBE_NS (15 * VS_NS_PER_S)

struct sb_store;

/* The store's `lock` guards it. */
struct sb_probe {
    struct vs_job job;
    bool is_queued;   /* or running */
    int64_t began_ns; /* of the read in progress; 0: there is none */
    int64_t due_ns;
};

/* Read one block from the disk of a store directory, which also spins it up. -EIO: the disk cannot
 * deliver it. Other errors say nothing about the disk. */
int sb_probe_read(struct vs_io *io);

/* Start a probe if one is due. `was_used`: the device has transferred data since the previous call.
 * Needs s->lock. */
void sb_probe_tick(struct sb_store *s, bool was_used, int64_t now_ns);

#endif
