/* membership: a running replica during a change of membership (docs/CHUNKPAXOS.md, "Membership").
 * It leaves an epoch when a new member fences it, and votes in the next epoch when that is open.
 *
 * Happy path: a FENCE message has the configuration that the journal has decided on. The journal
 * then accepts nothing more, and the answer FENCED is sent when it is durable that this replica has
 * left the epoch. Then the replica asks all members at intervals whether the next epoch is open,
 * and votes there if it belongs to F, whose members keep their records. The new member gets the
 * registers and journal records of the acceptor. Failure: a restart during the change continues it.
 * A replica that learns of a newer epoch in another way also leaves its own. A member outside F is
 * restarted, to copy the records of the others (meta_rejoin). A replica that was replaced never
 * votes again, and logs what to do.
 *
 * Threads: any. `done` of a frame runs on a thread of this module, or within membership_receive()
 * if too many frames wait. */
#ifndef VS_META_REPLICA_MEMBERSHIP_H
#define VS_META_REPLICA_MEMBERSHIP_H

#include "common/base/clock.h"
#include "meta/acceptor/writer.h"
#include "meta/replica/journal_member.h"
#include "meta/replica/reg_coord.h"
#include "meta/replica/reg_serve.h"
#include "meta/replica/replica.h"
#include "meta/replica/replica_link.h"

#define MEMBERSHIP_ASKS_MAX  64 /* waiting frames; further ones get -EAGAIN */
/* pause between two requests that ask whether the epoch is open */
#define MEMBERSHIP_POLL_NS   (100 * VS_NS_PER_MS)
/* pause between two tries to write that into the journal */
#define MEMBERSHIP_RECORD_NS (VS_NS_PER_S)
#define MEMBERSHIP_ASK_MS    1000

struct membership;

struct membership_config {
    struct acceptor_store *store; /* All pointers must stay valid until membership_free(). */
    struct acceptor_writer *writer;
    struct reg_serve *serve;
    struct reg_coord *coord;
    struct journal_member *journal;
    struct kv *ns;
    struct replica_link *link;
    const struct vs_clock *clock;
    struct vs_id cluster;
    uint32_t pid, inc;
    struct acceptor_members now; /* stored membership when the acceptor was opened */
    /* The replica votes in this configuration from now on. Runs on a thread of this module. */
    void (*changed)(void *arg, const struct member_set *set);
    /* The epoch was opened without this member. It may vote after it was restarted and has copied
     * the records of the others (meta_rejoin). Called once. */
    void (*must_reopen)(void *arg);
    void *arg;
};

/* -ENOMEM, -EAGAIN. */
int membership_new(struct membership **ret, const struct membership_config *config);
/* End all steps, which takes at most MEMBERSHIP_ASK_MS. Call this before the journal is stopped.
 * NULL is allowed. */
void membership_quit(struct membership *m);
/* NULL, and a struct without membership_quit(), are allowed. */
void membership_free(struct membership *m);

bool membership_votes(struct membership *m);
/* Return the stored membership. */
struct acceptor_members membership_now(struct membership *m);

/* Take a frame of the kind REPLICA_FRAME_MOVE. */
void membership_receive(struct membership *m, struct meta_replica_frame *f);
/* Replica `from` has reported a newer epoch. */
void membership_heard(struct membership *m, uint64_t epoch, uint32_t from);

#endif
