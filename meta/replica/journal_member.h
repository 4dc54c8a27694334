/* journal_member: a running replica of the journal. It connects the pure core
 * (meta/consensus/journal.h) with the disks, the other replicas and the callers.
 *
 * Happy path: one thread passes events to the core: messages, changes, strict reads, and finished
 * writes. It sends the resulting messages at once, and passes records to the acceptor's writer and
 * chosen entries to the applier. So a heartbeat never waits for a disk. Failure: an error of the
 * acceptor's disk ends the process; if the namespace fails, this replica does not vote until its
 * next start. If the queues are full, further messages are dropped, which the protocol tolerates,
 * and further changes get -EAGAIN.
 *
 * Threads: any thread may call every function, but `stop` only once. `done` of a change runs on the
 * thread of the applier, of the member or of another caller; it must be short and never wait for
 * another request. While the member's thread is idle, a thread that delivers a frame, a finished
 * write or an applied entry takes its place for that event. */
#ifndef VS_META_REPLICA_JOURNAL_MEMBER_H
#define VS_META_REPLICA_JOURNAL_MEMBER_H

#include "common/base/clock.h"
#include "common/cluster/member_set.h"
#include "meta/acceptor/writer.h"
#include "meta/client/client.h"
#include "meta/consensus/journal.h"

#define JOURNAL_MEMBER_MESSAGES_MAX 1024  /* waiting messages; further ones are dropped */
#define JOURNAL_MEMBER_CHANGES_MAX  4096  /* waiting changes; further ones get -EAGAIN */
#define JOURNAL_MEMBER_RING         65536 /* number of slots that are kept */
#define JOURNAL_MEMBER_RING_BYTES   (32u << 20)
/* slots below the last durable one that are kept for members that were down */
#define JOURNAL_MEMBER_KEPT         32768

struct feed;
struct journal_member;

/* Sends to the other replicas. The functions are called on the member's thread and must not
 * block. */
struct journal_link {
    /* Send a frame to the replica with the pid `to`. The bytes are valid only during the call. The
     * frame may be lost. */
    void (*send)(struct journal_link *l, uint32_t to, const void *frame, size_t len);
    /* Fetch a snapshot of the namespace from replica `from`. After a success this replica is
     * stopped and opened again; after a failure journal_member_no_snapshot() is called. Until then
     * nothing is applied. NULL if snapshots cannot be fetched. */
    void (*install)(struct journal_link *l, uint32_t from);
    /* Replica `from` knows the configuration of a newer epoch. This is called again until that
     * configuration is used. May be NULL. */
    void (*config)(struct journal_link *l, uint64_t epoch, uint32_t from);
};

struct journal_member_config {
    /* It was opened for this member. All pointers below must stay valid until the stop. */
    struct acceptor_store *store;
    struct acceptor_writer *writer;
    struct kv *ns;
    const struct vs_clock *clock;
    struct journal_link *link;
    struct member_set set; /* the first configuration */
    /* whether the epoch is fenced, so that nothing is answered until a new configuration comes */
    bool is_closed;
    /* slot of the snapshot that the namespace began with; 0 when there is none */
    uint64_t installed;
    uint32_t ring, kept;  /* 0 means JOURNAL_MEMBER_RING and JOURNAL_MEMBER_KEPT */
    struct feed *feed;    /* gets every change; may be NULL */
    struct feed *entries; /* gets every entry; may be NULL */
    struct feed *effects; /* gets their effects; may be NULL */
};

/* A strict read. The caller reads the applied state in `done`. */
struct journal_member_read {
    /* 0: read now; -EREMOTE: another replica is the leader; -EAGAIN: too many reads wait. Runs on
     * the member's thread. */
    void (*done)(struct journal_member_read *r, int status);
    struct vs_list link; /* private to the member */
};

/* Make an entry with a copy of the bytes and one reference. This is a journal_entry_fn, and `arg`
 * is not used. NULL when out of memory. */
struct journal_entry *journal_entry_make(void *arg, const uint8_t *bytes, uint32_t len);

/* Load the durable state and start. -VS_ECORRUPT, -VS_EFORGOT, -ENOMEM, -EAGAIN. */
int journal_member_open(struct journal_member **ret, const struct journal_member_config *config);
/* Leave the journal before a stop. This replica gives up leadership, does not vote any more, and
 * answers waiting requests, so that their callers can ask another replica at once. */
void journal_member_resign(struct journal_member *m);
/* Give up leadership and stop voting while this replica cannot write, or take part again. */
void journal_member_pause(struct journal_member *m, bool is_paused);
/* Stop the replica. Waiting requests get an answer. The namespace is not made durable, because the
 * next start can apply the entries again. */
void journal_member_stop(struct journal_member *m);

/* Carry out a META_CHANGE. Its status is that of the answer. -EREMOTE: nothing was done, and
 * journal_member_leader() may know the leader; -EAGAIN: nothing was done, so try again soon;
 * -ETIMEDOUT: it is unknown whether the change was applied, so repeat it with the same client and
 * request number, at any replica. */
void journal_member_change(struct journal_member *m, struct meta_req *r);
/* The same on the calling thread, which writes and applies the change if nobody else needs the
 * journal: a change alone then costs no change of thread. `done` may run before this returns, on
 * this thread. False: the journal is busy, and nothing was done. Only for a single replica, whose
 * heartbeats nobody waits for. */
bool journal_member_change_here(struct journal_member *m, struct meta_req *r);
void journal_member_read(struct journal_member *m, struct journal_member_read *r);

/* Take a frame from the replica `from`, as the link names it. -VS_ECORRUPT, -VS_ENEWER; -ENOBUFS:
 * the queue is full, and the frame is dropped; -ENOMEM. */
int journal_member_receive(struct journal_member *m, uint32_t from, const void *frame, size_t len);
/* The snapshot that `install` requested could not be fetched. */
void journal_member_no_snapshot(struct journal_member *m);

/* Use another configuration, whose epoch must not be older. If `open` is false, the epoch is
 * fenced, and nothing is accepted or answered any more. When this returns, the configuration is
 * used, and everything that was accepted before was passed to the writer. The member's own threads
 * must not call this. */
void journal_member_configure(struct journal_member *m, const struct member_set *set, bool open);

/* Return the pid of the leader; 0 if it is unknown. */
uint32_t journal_member_leader(struct journal_member *m);
uint64_t journal_member_applied(struct journal_member *m);
/* Return the error after which no change is applied any more; 0 when there is none. */
int journal_member_failed(struct journal_member *m);
/* Return the epoch of the configuration, and the last slot that this replica knows to be chosen. */
void journal_member_state(struct journal_member *m, uint64_t *ret_epoch, uint64_t *ret_commit);

#endif
