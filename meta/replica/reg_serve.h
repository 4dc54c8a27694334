/* reg_serve: an acceptor's answers to frames of asks (meta/consensus/msg.h), from its own
 * coordinator and from other replicas.
 *
 * Happy path: a frame is a job of the acceptor's writer. Each ask is applied to its register
 * (paxos_acceptor), and changed registers are put into the batch. The answers are sent when this
 * batch and all earlier ones are synced, even answers that changed nothing (I4). Failure: a
 * register that cannot be read or stored gets no answer, as if the ask was lost, and this is
 * logged. A malformed frame, or one from another cluster, an unknown sender or an earlier
 * incarnation, gets an error status and no answers.
 *
 * Threads: any may call reg_serve_frame(); the answers are given on the writer's thread. */
#ifndef VS_META_REPLICA_REG_SERVE_H
#define VS_META_REPLICA_REG_SERVE_H

#include "meta/acceptor/writer.h"
#include "meta/consensus/acceptor.h"
#include "meta/replica/replica.h"

#define REG_SERVE_ASKS_MAX 256 /* asks in one frame; further ones get no answer */

struct reg_serve;

/* The writer and its store must stay valid until reg_serve_free(). `now` is the stored membership.
 * The only error is -ENOMEM. */
int reg_serve_new(struct reg_serve **ret, struct acceptor_writer *writer,
                  const struct acceptor_identity *id, const struct acceptor_members *now);
/* Call this when no frame can come any more and the writer has ended. NULL is allowed. */
void reg_serve_free(struct reg_serve *s);

/* Use another configuration. Nothing is answered in it before the acceptor votes there. Call this
 * on the writer's thread, in the `fill` of the job that stores the configuration. */
void reg_serve_configure(struct reg_serve *s, const struct acceptor_members *now);

/* While paused, frames get -EAGAIN instead of waiting for the writer. Any thread. */
void reg_serve_pause(struct reg_serve *s, bool is_paused);

/* See meta_watch_places(). */
void reg_serve_watch(struct reg_serve *s, meta_place_fn *fn, void *arg);

/* Answer a frame of the kind REPLICA_FRAME_ASKS; `done` is called as for meta_replica_receive(). */
void reg_serve_frame(struct reg_serve *s, struct meta_replica_frame *f);

#endif
