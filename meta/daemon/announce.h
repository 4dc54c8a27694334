/* announce: the leader sends the member list to the storage nodes that it does not hear from.
 *
 * A node learns the list from the responses to its heartbeats. If every replica was moved or
 * replaced between two heartbeats, or while the node was off, it has no address left to ask.
 *
 * Happy path: the node accepts the list and registers. Failure modes: an announcement that fails is
 * repeated for as long as the node is silent.
 *
 * Threads: the main thread starts and stops it; it sends on its own thread. */
#ifndef VS_META_DAEMON_ANNOUNCE_H
#define VS_META_DAEMON_ANNOUNCE_H

struct meta_announce;
struct meta_server;

/* `m` must outlive the stop. *ret is NULL for a single replica, which has no member list, and after
 * an error: -ENOMEM, -EAGAIN, -EMFILE. */
int meta_announce_start(struct meta_announce **ret, struct meta_server *m);
void meta_announce_stop(struct meta_announce *a); /* NULL is allowed. */

#endif
