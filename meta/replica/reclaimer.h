/* reclaimer: replaces the deleted registers of this replica's acceptor by ranges of final ids
 * (docs/CHUNKPAXOS.md, "Reclaiming registers"). Every replica does this for itself, once the
 * cluster format allows it.
 *
 * Happy path: the acceptor queues each register that gets a TOMB. The range around a queued id is
 * extended in both directions, up to the next live register or open session. Registers whose
 * deletion this replica missed are queued when it applies the COLLECTED entry. If it cannot know
 * them (at first, and after a snapshot or a rejoin), a paced sweep reads all of its registers once.
 * Failure: without a majority, on a full disk or during a deletion hold the work waits; the queue
 * and the position of the sweep are durable.
 *
 * Threads: its own. */
#ifndef VS_META_REPLICA_RECLAIMER_H
#define VS_META_REPLICA_RECLAIMER_H

struct meta_replica;
struct reclaimer;

/* The replica must be open until the stop. -ENOMEM, -EAGAIN. */
int reclaimer_start(struct reclaimer **ret, struct meta_replica *m, unsigned pause_ms);
void reclaimer_stop(struct reclaimer *c); /* NULL is allowed. */

#endif
