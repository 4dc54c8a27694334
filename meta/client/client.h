/* client: sends requests to the metadata, for mounts, nodes and commands. It is a vtable: the
 * metadata is a replica in this process (meta/replica/replica.h), or several replicas over HTTP
 * (meta/client/http.h).
 *
 * Asynchronous: the caller's request (meta/client/req.h) stays in place until `done` has run;
 * `done` runs exactly once, on a thread of the client, never inside meta_submit().
 *
 * A change is answered only after it is durable and applied. Reads see at least every change that
 * was answered before the read was submitted.
 *
 * Errors: `status` is the errno that the man page of the matching system call names; -VS_EDOWN when
 * the metadata cannot be reached: never an empty answer instead. */
#ifndef VS_META_CLIENT_CLIENT_H
#define VS_META_CLIENT_CLIENT_H

#include "common/base/clock.h"
#include "meta/client/req.h"

struct meta_client;

typedef void meta_place_fn(void *arg, const struct vs_id *chunk, const void *value, size_t len);

struct meta_client_ops {
    void (*submit)(struct meta_client *c, struct meta_req *r);
    void (*stop)(struct meta_client *c);
    /* See meta_answer(). NULL if the client does not support it. */
    bool (*answer)(struct meta_client *c, struct meta_req *r);
    /* See meta_client_owner(). NULL if `pid` and `inc` below are always the result. */
    void (*owner)(struct meta_client *c, uint16_t *ret_pid, uint32_t *ret_inc);
    /* See meta_client_is_full(). NULL if the metadata is in another process. */
    bool (*is_full)(struct meta_client *c);
    /* See meta_watch_places(). NULL if the client has no acceptor. */
    void (*watch_places)(struct meta_client *c, meta_place_fn *fn, void *arg);
};

/* Lets the owner of a client decide whether a change may be made. */
struct meta_gate {
    /* Return whether the entry may be submitted now. This must not wait. */
    bool (*is_open)(struct meta_gate *gate, const struct ns_entry *e);
    /* Take over a change for which the gate was not open. Later the gate passes it to the client's
     * `ops`, or ends it with an error. */
    void (*hold)(struct meta_gate *gate, struct meta_req *r);
};

struct meta_client {
    const struct meta_client_ops *ops;
    /* proposer id and incarnation of the replica that answered first; it owns the ids of a session
     * that is opened with pid 0 */
    uint16_t pid;
    uint32_t inc;
    struct vs_id cluster;
    bool encrypts; /* set before the first upload: the owner has the key of the store */
    /* The entries of this client have client ids from this range. `own_count` is 0 if they have
     * none. */
    uint64_t own_first, own_count;
    struct meta_gate *_Atomic gate; /* may be NULL */
};

void meta_submit(struct meta_client *c, struct meta_req *r);
/* Carry out a request on the calling thread, which saves two changes of thread. This waits for a
 * local disk at most, and does not call r->done. False: the request must be submitted. */
bool meta_answer(struct meta_client *c, struct meta_req *r);
/* Submit a request and wait for its result, which is r->status. r->done is overwritten. A thread of
 * the client must not call this. */
int meta_call(struct meta_client *c, struct meta_req *r);
/* Make a change with the time of `clock`, and wait for the answer. `ret` gets the whole answer and
 * may be NULL. */
int meta_change(struct meta_client *c, const struct vs_clock *clock, struct ns_entry *e,
                struct ns_answer *ret);
/* Read up to `max` items of a list after `after`. Returns their number or a negative code. */
int meta_scan_ids(struct meta_client *c, enum meta_scan scan, const struct vs_id *after,
                  struct vs_id *ids, uint32_t max);
int meta_scan_u64(struct meta_client *c, enum meta_scan scan, uint64_t after, uint64_t *items,
                  uint32_t max);
/* Find the probe chunk of a file (meta/model/manifest.h). 1: found; 0: it has none; or a negative
 * code. */
int meta_probe_chunk(struct meta_client *c, uint64_t ino, struct vs_id *ret);
/* Read the registers of ids[0 .. n). Each has its own status and value. Call meta_regs_close() also
 * after an error. */
int meta_regs_read(struct meta_client *c, const struct vs_id *ids, uint32_t n,
                   struct meta_reg *regs);
/* The same with tickets for deleting fragments of these chunks (struct meta_reg). */
int meta_regs_read_tickets(struct meta_client *c, const struct vs_id *ids, uint32_t n,
                           struct meta_reg *regs);
void meta_regs_close(struct meta_reg *regs, uint32_t n);
/* Return the best owner for the ids of a new session (SESSION_OPEN: pid, inc), which is the replica
 * that gets the requests now. It will propose the registers of these ids, and an owner needs only
 * one phase for that. Another owner would be correct, but cost more messages. */
void meta_client_owner(struct meta_client *c, uint16_t *ret_pid, uint32_t *ret_inc);
/* Say whether the metadata is in this process, and its disk is full (meta/replica/disk_space.h). */
bool meta_client_is_full(struct meta_client *c);
/* Have `fn` called with each value that the acceptor of this process is asked to accept for a
 * chunk, once that is durable there. The value may be repeated, or never be decided. `fn` runs on
 * the acceptor's thread and must be short. There is one watcher; NULL removes it, and waits for a
 * call in progress. A client over HTTP never calls `fn`. */
void meta_watch_places(struct meta_client *c, meta_place_fn *fn, void *arg);
/* Wait until all requests in flight are answered, and free the client. No request may be submitted
 * after this call. NULL is allowed. */
void meta_client_stop(struct meta_client *c);

#endif
