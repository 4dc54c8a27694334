/* min_timeout: a lower bound for the timeouts after which a node, a replica or a helper process
 * counts as failed. It is for slow or overloaded machines, and for tests (TROUBLESHOOTING.md).
 *
 * The bound is VSTACK_MIN_TIMEOUT seconds, read from the environment at the first use. An invalid
 * value is logged and ignored. Timeouts that only start a retry or a hedged request must not use
 * it, because a hung server would then stall its clients.
 *
 * It raises these timeouts. Each has its default, and what happens when it expires.
 * - Connection to a node (1 s): the request fails.
 * - Health check or fragment list of a node; its first response when a mount starts (2 s): the node
 *   is down.
 * - A node is silent during an upload (2 s): the chunk is stored on the other nodes, and repaired
 *   later.
 * - Read from a node; write to a node (10 s; 30 s): another node is used.
 * - A hard disk spins up or pauses, before the timeouts above (30 s): the disk hangs.
 * - A read waits for a hard disk; for one that may be in standby, like the parity disks (1 s; 15
 *   s): the parity disks are read.
 * - Health check of a node whose disk may be in standby (0.25 s): the node gets no time for a
 *   spin-up.
 * - Request to the metadata; first response when a mount starts (5 s; 10 s): `EHOSTDOWN`; the mount
 *   fails.
 * - Health check of a replica by `status` and `nodes` (1.5 s): the replica is reported as down.
 * - A mount's status waits for the metadata and the disk checks; for the chunk count (2.5 s; 3 s):
 *   they are reported as not responding; the previous count is used.
 * - A command waits for the status of a mount (4.2 s; raised to four times the value): the mount is
 *   reported as not responding.
 * - A new mount waits for a response of the one on its mount point (10 s): the new mount is
 *   refused.
 * - Writes to the disk of a node or replica make no progress; to the hard disk of a node (5 s; 30
 *   s): the verdict names that disk.
 * - Requests of `doctor`; of `node` and `cluster` (2 s; 10 s): the clock is not compared; the
 *   command fails.
 * - Start of the video parser; its progress during an upload (4 s; 10 s): the video is cut by size,
 *   not at keyframes.
 * - A hung request of a program that is killed; that handles SIGINT or SIGTERM (1 s; 3 s or 30 s):
 *   the call returns early.
 * - Write to the log of a mount (0.5 s): lines are queued in memory.
 * - Describing a video; remuxing it for the web page (20 s): no duration or time map; playback
 *   fails.
 *
 * It does not raise:
 * - Those that only start a retry, a hedged read or an election.
 * - Heartbeats: a node is `suspect` after 2 s, and `down` after 5 s.
 * - The second that `status` gives a replica to catch up, and the 30 s after which a read of a
 *   fragment is given up.
 * - Requests to object stores.
 * - The 4 s in which a mount exits after `SIGTERM`; 34 s if a hard disk may be in standby.
 *
 * Threads: any. */
#ifndef VS_COMMON_OS_MIN_TIMEOUT_H
#define VS_COMMON_OS_MIN_TIMEOUT_H

#include <stdint.h>

#define MIN_TIMEOUT_S_MAX 3600

/* Return the given timeout, or the bound if that is longer. */
unsigned vs_timeout_ms(unsigned ms);
int64_t vs_timeout_ns(int64_t ns);

/* For tests: replace the bound. 0 means none. */
void vs_min_timeout_set_ms(unsigned ms);

#endif
